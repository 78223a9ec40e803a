/** Turns gRPC's errors into `EtcdError`s. */

import type { ServiceError } from '@grpc/grpc-js';
import { cureWords } from '../base/cure-words.ts';
import { codeOfMessage, EtcdError, type EtcdErrorCode } from './errors.ts';
import { lastErrorIn, refusalIn } from './security.ts';
import { status } from './status.ts';

export const closedMessage = 'the client is closed';

/** Whether the call never left this process. Then it can be made at another endpoint without running twice. */
export function neverSent({ code, details }: ServiceError): boolean {
  return code === status.UNAVAILABLE && /^(No connection established|Name resolution failed)/.test(details);
}

/**
 * Whether a member refused a change of members because it was not connected to enough other members lately. Nothing was
 * changed, and another member may accept the call: etcd keeps a peer marked as inactive when an error of the old
 * connection arrives after the new one has begun.
 */
export function seesTooFew({ details }: ServiceError): boolean {
  return codeOfMessage(details) === 'ETCD_UNHEALTHY';
}

/**
 * Plain words for gRPC's messages and the system's error codes. The code stays in the message for readers who know it.
 */
const plainly: readonly (readonly [RegExp, string])[] = [
  [/^Failed to connect$/, 'it was closed at once'],
  [/disconnected before secure TLS/, 'it was closed before it was secure. Members without certificates are at http://'],
  [/^Protocol error$/, 'what answers there is no member'],
  [/ECONNRESET/, 'it was cut (ECONNRESET)'],
  [/ETIMEDOUT/, 'the host does not answer (ETIMEDOUT)'],
  [/EHOSTUNREACH/, 'there is no way to the host (EHOSTUNREACH)'],
  [/ENETUNREACH/, 'there is no way to the host (ENETUNREACH)'],
  [/^Name resolution failed/, 'there is no host of this name, or the DNS does not answer (Name resolution failed)'],
];

function inPlainWords(why: string, endpoint: string): string {
  if (/ECONNREFUSED/.test(why))
    return `no process listens there, or a ${cureWords().refuser} forbids it (ECONNREFUSED)`;
  const said = plainly.find(([met]) => met.test(why))?.[1] ?? why;
  // A server that expects a TLS handshake closes the connection when it gets anything else.
  const mayBeSecure = said === 'it was closed at once' && endpoint.startsWith('http:');
  return mayBeSecure ? `${said}. Members with certificates are at https://` : said;
}

export function toEtcdError(error: ServiceError, endpoint: string): EtcdError {
  const options = { cause: error };
  const known = codeOfMessage(error.details);
  if (known !== undefined) return new EtcdError(known, error.code, error.details, options);
  const where = (code: EtcdErrorCode, what: string): EtcdError =>
    new EtcdError(code, error.code, `${endpoint}: ${what}`, options);
  switch (error.code) {
    case status.UNAVAILABLE: {
      if (error.details === 'Channel closed before call started') return where('ETCD_CANCELLED', closedMessage);
      const refusal = refusalIn(error.details);
      if (refusal !== undefined) return where('ETCD_TLS_REFUSED', `no secure connection: ${refusal}`);
      const why = lastErrorIn(error.details);
      const said = inPlainWords(why ?? error.details, endpoint);
      return where('ETCD_UNREACHABLE', why === undefined ? said : `no connection: ${said}`);
    }
    case status.DEADLINE_EXCEEDED:
      return where('ETCD_DEADLINE_EXCEEDED', 'no answer within the deadline');
    case status.CANCELLED:
      return where('ETCD_CANCELLED', error.details);
    case status.UNIMPLEMENTED:
      return where('ETCD_UNIMPLEMENTED', error.details);
    case status.RESOURCE_EXHAUSTED:
      if (!/^Received message (larger than|that decompresses)/.test(error.details)) break;
      return where('ETCD_ANSWER_TOO_LARGE', `its answer is larger than any should be: ${error.details}`);
  }
  return where('ETCD_OTHER', error.details);
}

export const isServiceError = (error: unknown): error is ServiceError =>
  error instanceof Error && typeof (error as Partial<ServiceError>).code === 'number';
