/** Certificates that the operator does not issue: users with groups, and chains of CAs. */
import { createPrivateKey } from 'node:crypto';
import { BasicConstraints, id_ce_basicConstraints, id_ce_keyUsage, KeyUsage, KeyUsageFlags } from '@peculiar/asn1-x509';
import {
  buildName,
  extension,
  type Lifetime,
  listLeafExtensions,
  newKey,
  type Pair,
  pemOf,
  signCertificate,
} from '../../src/operator/tls/x509.ts';

export type { Pair };

export interface Authority extends Pair {
  readonly name: string;
}

export interface Subject {
  readonly commonName: string | undefined;
  /** Kubernetes takes these for the user's groups. */
  readonly organizations?: readonly string[];
  /** DNS names and addresses. A certificate with any of them can be used by a server. */
  readonly hosts?: readonly string[];
}

const YEAR = 365 * 24 * 3600 * 1000;

/** From an hour ago, since clocks differ, and for ten years, since a local cluster renews no certificate. */
const newLifetime = (): Lifetime => ({ notBefore: Date.now() - 3600_000, notAfter: Date.now() + 10 * YEAR });

const issuerOf = ({ name, key }: Omit<Authority, 'certificate'>) => ({
  name: buildName(name),
  privateKey: createPrivateKey(key),
});

/** A root CA, or one that `parent` has signed. */
export function newAuthority(name: string, parent?: Authority): Authority {
  const { privateKey, publicKey } = newKey();
  const key = pemOf(privateKey);
  const subject = { name: buildName(name), publicKey, lifetime: newLifetime() };
  const certificate = signCertificate(subject, issuerOf(parent ?? { name, key }), [
    extension(id_ce_basicConstraints, new BasicConstraints({ cA: true }), true),
    extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign), true),
  ]);
  return { name, key, certificate };
}

/** A certificate for a client. If the subject has hosts, a server can use it too. */
export function issue(authority: Authority, { commonName, organizations, hosts = [] }: Subject): Pair {
  const { privateKey, publicKey } = newKey();
  const subject = { name: buildName(commonName, organizations), publicKey, lifetime: newLifetime() };
  const extensions = listLeafExtensions(hosts, hosts.length > 0 ? ['client', 'server'] : ['client']);
  return { key: pemOf(privateKey), certificate: signCertificate(subject, issuerOf(authority), extensions) };
}

/** The key pair that signs tokens of ServiceAccounts. */
export function newSigningKey(): { key: string; publicKey: string } {
  const { privateKey, publicKey } = newKey();
  return { key: pemOf(privateKey), publicKey: publicKey.export({ type: 'spki', format: 'pem' }).toString() };
}
