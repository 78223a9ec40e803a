/** Makes Azure's libraries send their requests through our exchange. */
import type { Readable } from 'node:stream';
import type { StoreRequest } from '../http-exchange.ts';
import type { Send } from '../library-call.ts';

/** What the requests of both libraries have in common. */
interface LibraryRequest {
  readonly url: string;
  readonly method: string;
  readonly body?: unknown;
  readonly headers: { toJSON(): Record<string, string> } | { toJson(): Record<string, string> };
}

/** Options for a client of either library. */
export function azureTransport(send: Send) {
  return {
    // The exchange tries again. Each library has its own name for this.
    retryOptions: { maxRetries: 0, maxTries: 1 },
    // Never used. Without it, the libraries parse the variables for proxies, and fail on forms that the exchange
    // ignores.
    proxyOptions: { host: 'http://unused.invalid', port: 80 },
    httpClient: {
      async sendRequest<Request extends LibraryRequest>(request: Request) {
        const { url, method, headers, body } = request;
        const answer = await send({
          method: method as StoreRequest['method'],
          url: new URL(url),
          headers: 'toJSON' in headers ? headers.toJSON() : headers.toJson(),
          body: await chunksOf(body),
        });
        // The packages do not export their classes for headers.
        const received = new (headers.constructor as new (raw: object) => Request['headers'])(answer.headers);
        return { request, status: answer.status, headers: received, bodyAsText: answer.body.toString() };
      },
    },
  };
}

/** A block comes as a function that streams its chunks, so that they are not copied. */
async function chunksOf(body: unknown): Promise<Uint8Array[]> {
  if (typeof body === 'function') return (body() as Readable).toArray();
  return body ? [Buffer.from(String(body))] : [];
}
