/**
 * Puts our own exchange between a cloud's library and the network, so that a store's proxies, time limits and size
 * limits apply.
 */
import type { HttpAnswer, StoreRequest } from './http-exchange.ts';

export type Send = (request: StoreRequest) => Promise<HttpAnswer>;

/** A call of a library that sends all its requests through `send`. */
export type LibraryCall<T> = (send: Send) => Promise<T>;

/**
 * Throws the error of `send` as it is. If the library itself fails, `explain` gets the first line of its message and
 * the last answer. The library's error never leaves here, because it carries the request with its credentials.
 */
export async function callLibrary<T>(
  call: LibraryCall<T>,
  send: Send,
  explain: (message: string, last: HttpAnswer | undefined) => Error,
): Promise<T> {
  let failure: unknown;
  let last: HttpAnswer | undefined;
  try {
    return await call(async (request) => {
      try {
        last = await send(request);
        return last;
      } catch (error) {
        failure = error;
        throw error;
      }
    });
  } catch (error) {
    const [line = ''] = String((error as Error).message)
      .trim()
      .split(/\r?\n/);
    throw failure ?? explain(line.slice(0, 300), last);
  }
}

/**
 * The request that the call would send. For downloads, whose bytes `resume-reading.ts` reads and continues for all
 * stores alike.
 */
export function requestOf(call: LibraryCall<unknown>, explain: (message: string) => Error): Promise<StoreRequest> {
  return new Promise((resolve, reject) => {
    const take: Send = async (request) => {
      resolve(request);
      throw new Error('the store sends this request itself');
    };
    callLibrary(call, take, explain).catch(reject);
  });
}

/** Sends the path and the query of each request to `base`, which may have a path of its own. */
export const sendTo =
  (base: string, send: Send): Send =>
  (request) =>
    send({ ...request, url: new URL(`${base}${request.url.pathname}${request.url.search}`) });
