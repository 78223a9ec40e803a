/**
 * The one TLS set-up for connections to etcd, to stores, and to Vault, Nomad and Consul. The same certificates mean the
 * same to each.
 */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  checkServerIdentity,
  createSecureContext,
  getCACertificates,
  type PeerCertificate,
  type SecureContext,
} from 'node:tls';
import { decodeText } from './saved-text.ts';

/** PEM. Without `ca` the public authorities that Node knows are trusted; `cert` and `key` go together. */
export interface ClientCertificates {
  readonly ca?: string | Uint8Array;
  /** The client's own, followed by intermediates where there are any. */
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
}

/** Node trusts its own list of CAs. Programs in Go trust those of the machine, where a company puts its own. */
export const readMachineAuthorities = (): string => [...getCACertificates(), ...getCACertificates('system')].join('\n');

/** Throws if the certificates cannot be used. `ecdhCurve`: the groups for the key exchange. */
export function createClientContext(given: ClientCertificates, ecdhCurve?: string): SecureContext {
  const [ca, cert, key] = [given.ca, given.cert, given.key].map((pem) =>
    typeof pem === 'object' ? decodeText(pem) : pem,
  );
  if ((cert === undefined) !== (key === undefined))
    throw new Error(`a certificate and its key are given together, and the ${cert ? 'key' : 'certificate'} is missing`);
  try {
    // OpenSSL accepts any bytes as CA certificates, and then trusts no server at all.
    if (ca !== undefined) new X509Certificate(ca);
    // The CA may be an intermediate one without its root, as for programs in Go.
    return createSecureContext({ ca, cert, key, ecdhCurve, minVersion: 'TLSv1.2', allowPartialTrustChain: true });
  } catch (error) {
    throw new Error(`the CA, certificate or key cannot be used: ${(error as Error).message}`, { cause: error });
  }
}

/** Options of a connection whose server must have a certificate for this host name or IP address. */
export function expectName(name: string) {
  return {
    // An IP address must not be sent as the server's name (RFC 6066 §3).
    servername: isIP(name) === 0 ? name : '',
    checkServerIdentity: (_: string, certificate: PeerCertificate) => checkServerIdentity(name, certificate),
  };
}
