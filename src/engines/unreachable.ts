/** Why a member does not answer: what can be told from the outside. */
import { connect, isIP } from 'node:net';
import type { Unavailable } from '../base/engine-error.ts';
import { parseEndpoint } from '../etcd/endpoint.ts';
import type { EtcdError } from '../etcd/errors.ts';
import { status } from '../etcd/status.ts';

/** How long a member that has not answered in time may take to accept a TCP connection, in milliseconds. */
export const knockMs = 250;

/** The reason of a connection error, from the system's message. */
export function reasonOf(error: EtcdError): Unavailable {
  switch (error.code) {
    case 'ETCD_CANCELLED':
      return 'cancelled';
    case 'ETCD_DEADLINE_EXCEEDED':
      return 'timeout';
    case 'ETCD_TLS_REFUSED':
      return 'tls';
    case 'ETCD_UNREACHABLE':
      return reasonIn(error.message);
    case 'ETCD_STOPPED':
    case 'ETCD_SNAPSHOT_TRUNCATED':
      return 'interrupted';
    default:
      return 'noLeader';
  }
}

/**
 * Whether the member answers and refuses us for who we are: by a TLS alert about our certificate, or by a gRPC status
 * that means nothing else, whatever its message.
 */
export function isUnwelcome({ code, status: grpcStatus, message }: EtcdError): boolean {
  if (code === 'ETCD_TLS_REFUSED') return /alert .*(certificate|unknown ca|access denied)/i.test(message);
  return grpcStatus === status.PERMISSION_DENIED || grpcStatus === status.UNAUTHENTICATED;
}

function reasonIn(words: string): Unavailable {
  if (/ECONNREFUSED/.test(words)) return 'refused';
  if (/EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|ENOTFOUND|EAI_AGAIN|Name resolution failed|ETIMEDOUT/.test(words))
    return 'unreachable';
  return 'interrupted';
}

/**
 * Tells why a call ran into its deadline. While a process is suspended, the system still takes connections for it; when
 * it has ended, the system refuses them; and a machine that is gone does not answer at all.
 */
export function diagnoseTimeout(url: string): Promise<Unavailable> {
  const { host, port, path } = parseEndpoint(url);
  return new Promise((resolve) => {
    const socket = connect({ host, port, path });
    const done = (reason: Unavailable) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(reason);
    };
    const timer = setTimeout(() => done('unreachable'), knockMs);
    socket.once('connect', () => done('timeout'));
    socket.once('error', (error) => done(reasonIn(error.message)));
  });
}

/**
 * Whether an address leads back to the machine that uses it. Members that listen on all addresses, or only for their
 * own machine, report such addresses.
 */
export function leadsNowhere(url: string): boolean {
  if (!URL.canParse(url) || !/^https?:$/.test(new URL(url).protocol)) return true;
  const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
  return (
    host === 'localhost' ||
    host === '0.0.0.0' ||
    host === '::' ||
    host === '::1' ||
    (isIP(host) === 4 && host.startsWith('127.'))
  );
}
