/** How a connection to an endpoint is secured: from the endpoint's scheme and the certificates given for it. */
import { isIP } from 'node:net';
import type { SecureContext } from 'node:tls';
import { type ChannelCredentials, type ChannelOptions, credentials } from '@grpc/grpc-js';
import { type ClientCertificates, createClientContext, expectName } from '../base/client-tls.ts';
import type { EtcdAddress } from './endpoint.ts';
import { EtcdError } from './errors.ts';
import { status } from './status.ts';

export interface ClientTls extends ClientCertificates {
  /** The name that the server's certificate must have, if it is not the endpoint's host. */
  readonly serverName?: string;
}

interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
}

/** Groups for the TLS key exchange, by what a connection carries. */
const keyExchanges = {
  /**
   * Node's own list, but the second key share is for X25519. Node's is for P-384, which takes OpenSSL a millisecond for
   * each connection.
   */
  data: '*X25519MLKEM768:*X25519:P-256:P-384:P-521:SecP384r1MLKEM1024',
  /**
   * ML-KEM keeps recorded traffic secret for decades, which a status does not need. OpenSSL would keep 9 KB of it for
   * each connection.
   */
  status: 'X25519:P-256:P-384:P-521',
} as const;

/** A distribution's Node.js may use the system's OpenSSL. Before 3.5, that refuses our list for data. */
const isOlder = /^3\.[0-4]\./.test(process.versions.openssl);

/** Fails with `ETCD_TLS_INVALID`. */
export function secureContextOf(tls: ClientTls, carries: keyof typeof keyExchanges): SecureContext {
  try {
    return createClientContext(tls, isOlder ? 'auto' : keyExchanges[carries]);
  } catch (error) {
    throw new EtcdError('ETCD_TLS_INVALID', status.INVALID_ARGUMENT, (error as Error).message, { cause: error });
  }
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
  // An IP address must not be sent as the server's name (RFC 6066 §3), and gRPC would send it. So gRPC gets a
  // placeholder, and the certificate is checked for the address.
  const { checkServerIdentity } = expectName(name);
  return {
    credentials: credentials.createFromSecureContext(context!, { checkServerIdentity }),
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
