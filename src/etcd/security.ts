/** How a connection to an endpoint is secured: from the endpoint's scheme and the certificates given for it. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext, type PeerCertificate, type SecureContext } from 'node:tls';
import { type ChannelCredentials, type ChannelOptions, credentials } from '@grpc/grpc-js';
import { asBuffer } from './as-buffer.ts';
import type { EtcdAddress } from './endpoint.ts';
import { EtcdError } from './errors.ts';
import { status } from './status.ts';

/** PEM. Without `ca` the public authorities that Node knows are trusted; `cert` and `key` go together. */
export interface ClientTls {
  readonly ca?: string | Uint8Array;
  /** The client's own, followed by intermediates where there are any. */
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  /** The name that the server's certificate must have, if it is not the endpoint's host. */
  readonly serverName?: string;
}

interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
}

const bytesOf = (pem: string | Uint8Array | undefined): Buffer | undefined =>
  typeof pem === 'string' ? Buffer.from(pem) : pem && asBuffer(pem);

/** Groups for the TLS key exchange, by what a connection carries. */
const keyExchanges = {
  /** Node's own list, but the second key share is for X25519. Node's is for P-384, which takes OpenSSL a millisecond for each connection. */
  data: '*X25519MLKEM768:*X25519:P-256:P-384:P-521:SecP384r1MLKEM1024',
  /** ML-KEM keeps recorded traffic secret for decades, which a status does not need. OpenSSL would keep 9 KB of it for each connection. */
  status: 'X25519:P-256:P-384:P-521',
} as const;

/** The plugin runs on the user's own Node.js. Before OpenSSL 3.5, that refuses our list for data. */
const isOlder = /^3\.[0-4]\./.test(process.versions.openssl);

/** Fails with `ETCD_TLS_INVALID`. */
export function secureContextOf({ ca, cert, key }: ClientTls, carries: keyof typeof keyExchanges): SecureContext {
  const ecdhCurve = isOlder ? 'auto' : keyExchanges[carries];
  if ((cert === undefined) !== (key === undefined)) {
    throw invalid(`a certificate and its key are given together, and the ${cert ? 'key' : 'certificate'} is missing`);
  }
  const given = { ca: bytesOf(ca), cert: bytesOf(cert), key: bytesOf(key) };
  try {
    // OpenSSL accepts any bytes as CA certificates, and then trusts no server at all.
    if (given.ca) new X509Certificate(given.ca);
    // The CA may be an intermediate one without its root, as for etcd's own clients.
    const how = { minVersion: 'TLSv1.2', allowPartialTrustChain: true, ecdhCurve } as const;
    return createSecureContext({ ...given, ...how });
  } catch (error) {
    throw invalid(`the CA, certificate or key cannot be used: ${(error as Error).message}`, error);
  }
}

function invalid(message: string, cause?: unknown): EtcdError {
  return new EtcdError('ETCD_TLS_INVALID', status.INVALID_ARGUMENT, message, { cause });
}

/** `context`: for https endpoints only. */
export function securityOf(
  { isSecure, host }: EtcdAddress,
  context: SecureContext | undefined,
  serverName: string | undefined,
): ChannelSecurity {
  if (!isSecure) return { credentials: credentials.createInsecure(), options: {} };
  const name = serverName ?? host;
  if (isIP(name) === 0) {
    const options = serverName === undefined ? {} : { 'grpc.ssl_target_name_override': serverName };
    return { credentials: credentials.createFromSecureContext(context!), options };
  }
  // An IP address must not be sent as the server's name (RFC 6066 §3), and gRPC would send it. So gRPC gets a placeholder, and the
  // certificate is checked for the address.
  const checkAddress = (_: string, certificate: PeerCertificate): Error | undefined =>
    checkServerIdentity(name, certificate);
  return {
    credentials: credentials.createFromSecureContext(context!, { checkServerIdentity: checkAddress }),
    options: { 'grpc.ssl_target_name_override': 'address.invalid' },
  };
}

/** The reason in gRPC's message about a failed connection, without what surrounds it, such as the time. */
export function lastErrorIn(details: string): string | undefined {
  return /^No connection established\. Last error: (?:\w*Error(?: \[\w+\])?: )?(.*?)(?: \([^()]*Z\))?\. Resolution note:/s.exec(
    details,
  )?.[1];
}

/** The TLS error in gRPC's message. Undefined when the connection failed for another reason. */
export function refusalIn(details: string): string | undefined {
  const what = lastErrorIn(details);
  if (what === undefined || !/certificate|SSL routines/.test(what)) return undefined;
  // OpenSSL's `4012:error:0A000418:SSL routines:function:reason:file:line:SSL alert number 48`.
  return /SSL routines:[^:]*:([^:]*):/.exec(what)?.[1] ?? what;
}
