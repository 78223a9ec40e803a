/** The response to one unary call: headers, a message, and a status in the trailers. */

import { prefixBytes } from '../http2/grpc-messages.ts';
import type { Header } from '../http2/hpack-table.ts';
import { status } from '../status.ts';
import { CallError } from './call.ts';

/**
 * The largest response that the client accepts, since the server is not trusted. Usual ones have a few hundred bytes.
 */
export const maxMessageBytes = 4 * 1024 * 1024;

/** gRPC's status for an HTTP status. A proxy may answer instead of a gRPC server. */
const statusOfHttp: Readonly<Record<string, status>> = {
  400: status.INTERNAL,
  401: status.UNAUTHENTICATED,
  403: status.PERMISSION_DENIED,
  404: status.UNIMPLEMENTED,
  429: status.UNAVAILABLE,
  502: status.UNAVAILABLE,
  503: status.UNAVAILABLE,
  504: status.UNAVAILABLE,
};

export class UnaryResponse {
  readonly #headers = new Map<string, string>();
  #parts: Buffer[] = [];
  #bytes = 0;

  addHeaders(fields: readonly Header[]): void {
    for (const { name, value } of fields) this.#headers.set(name, value);
  }

  /** Returns an error when the response is too large. */
  add(part: Buffer): CallError | undefined {
    this.#parts.push(part);
    this.#bytes += part.length;
    if (this.#bytes <= prefixBytes + maxMessageBytes) return undefined;
    return new CallError(status.RESOURCE_EXHAUSTED, `Received message larger than max (${maxMessageBytes})`);
  }

  /** To be called at the end of the stream. */
  message(): Buffer | CallError {
    const http = this.#headers.get(':status');
    const grpc = this.#headers.get('grpc-status');
    if (grpc === undefined && http !== '200')
      return new CallError(statusOfHttp[http ?? ''] ?? status.UNKNOWN, `Received HTTP status code ${http}`);
    if (grpc !== '0') {
      const code = (Number(grpc ?? status.UNKNOWN) || status.UNKNOWN) as status;
      return new CallError(code, decoded(this.#headers.get('grpc-message') ?? 'Unknown Error'));
    }
    const body = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts);
    // The client has not offered to read compressed messages.
    if (body.length < prefixBytes || body[0] !== 0 || body.readUInt32BE(1) !== body.length - prefixBytes)
      return new CallError(status.INTERNAL, 'the answer is no message');
    return body.subarray(prefixBytes);
  }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
