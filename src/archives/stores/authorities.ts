/**
 * Reads the CA certificates for a store's server, which users put into a ConfigMap or Secret. Explains what is wrong
 * with them: TLS would only say that a certificate does not match.
 */
import { X509Certificate } from 'node:crypto';
import { getCACertificates, type SecureContext } from 'node:tls';
import type { S3Spec } from '../../api/store.ts';
import { createClientContext } from '../../base/client-tls.ts';
import { decodeText } from '../../base/saved-text.ts';
import { StoreError } from './store.ts';

const block = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g;
/** `-----BEGIN CERT` in base64. */
const twiceEncoded = /^LS0tLS1CRUdJTiBDRVJU/;

/** Where they are mounted in pods. */
export const AUTHORITIES_FOLDER = '/store-ca';
export const authoritiesFile = 'ca.crt';

export interface AuthoritiesSource {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly key: string;
}

export function findAuthoritiesSource({ configMap, secret }: NonNullable<S3Spec['ca']>): AuthoritiesSource {
  const { name, key } = configMap ?? (secret as { readonly name: string; readonly key: string });
  return { kind: configMap ? 'ConfigMap' : 'Secret', name, key };
}

/** Names the field and its source in messages. */
const describeSource = ({ kind, name, key }: AuthoritiesSource) => `spec.s3.ca: ${kind} ${name}, key ${key}`;

/** The certificates, each on its own. */
export function readAuthorities(bytes: Uint8Array | undefined, source: AuthoritiesSource): readonly string[] {
  const wrong = (why: string) => new StoreError('STORE_SPEC_INVALID', `${describeSource(source)}, ${why}`);
  if (bytes === undefined) throw wrong('does not exist: create it, or name the one with the certificate of the CA');
  // These bytes begin a certificate in DER, and never a text.
  if (bytes[0] === 0x30 && (bytes[1] ?? 0) >= 0x80)
    throw wrong('holds a certificate in DER: PEM is needed, as openssl x509 -inform der makes it');
  const text = decodeText(bytes).trim();
  if (text === '') throw wrong('is empty: put in the certificate of the CA, in PEM');
  const found = text.match(block) ?? [];
  if (found.length === 0) {
    if (twiceEncoded.test(text)) throw wrong('holds a certificate that was encoded in base64 twice');
    const what = /PRIVATE KEY-----/.test(text) ? 'a private key' : 'no certificate';
    throw wrong(`holds ${what}: put in the certificate of the CA, in PEM`);
  }
  for (const [at, pem] of found.entries()) {
    const which = found.length === 1 ? 'the certificate' : `certificate ${at + 1} of ${found.length}`;
    let certificate: X509Certificate;
    try {
      certificate = new X509Certificate(pem);
    } catch {
      throw wrong(`${which} cannot be read: it is damaged or cut off`);
    }
    // A self-signed certificate is its own CA.
    if (!certificate.ca && !certificate.verify(certificate.publicKey))
      throw wrong(
        `${which} is that of a server and signs no others: put in the certificate of the CA that signed it, ${joinLines(certificate.issuer)}`,
      );
  }
  return found;
}

/** The last result, which most stores share: reading the public CAs takes a moment. */
let made: { readonly of: string; readonly context: SecureContext } | undefined;

/** Trusts these CAs besides the public ones. Any certificate of the server's chain may be among them. */
export function makeSecureContext(authorities: readonly string[]): SecureContext {
  const of = authorities.join('\n');
  if (made?.of === of) return made.context;
  const ca = [...getCACertificates('default'), ...authorities].join('\n');
  made = { of, context: createClientContext({ ca }) };
  return made.context;
}

function joinLines(name: string): string {
  return name.replaceAll('\n', ', ').slice(0, 200);
}
