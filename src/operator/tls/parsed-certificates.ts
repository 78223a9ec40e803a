/**
 * Parses and compares certificates and keys once each. A look at the Secrets of one cluster needs the same ones a dozen
 * times, and the operator may look at a thousand clusters in one go. Only the latest are kept: parsed certificates take
 * more memory than text.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import QuickLRU from 'quick-lru';

/** Enough for a few clusters that are reconciled side by side. The cache holds up to twice as many. */
const KEPT = 64;

/** Throws when the text is no certificate. */
export const certificateOf = lately((pem) => new X509Certificate(pem));

/** Throws when the text is no private key, or one that is encrypted. */
export const privateKeyOf = lately((pem) => createPrivateKey(pem));

export const belongsTo = ofPairs((key: KeyObject, certificate: X509Certificate) => certificate.checkPrivateKey(key));

export const issued = ofPairs(
  (ca: X509Certificate, child: X509Certificate) => child.checkIssued(ca) && child.verify(ca.publicKey),
);

function lately<T>(parse: (text: string) => T): (text: string) => T {
  const kept = new QuickLRU<string, T>({ maxSize: KEPT });
  return (text) => kept.getOrInsertComputed(text, parse);
}

function ofPairs<A extends object, B extends object>(holds: (a: A, b: B) => boolean): (a: A, b: B) => boolean {
  const kept = new WeakMap<A, WeakMap<B, boolean>>();
  return (a, b) => {
    const ofA = kept.get(a) ?? new WeakMap<B, boolean>();
    kept.set(a, ofA);
    const known = ofA.get(b) ?? holds(a, b);
    ofA.set(b, known);
    return known;
  };
}
