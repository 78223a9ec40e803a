/** Gets a token from a library. Its requests go through our own client, so that a store's time limits, size limits and proxies apply. */
import { askForToken, deniedError, type Token } from '../../../archives/stores/access-token.ts';
import type { ExchangeOptions, HttpAnswer } from '../../../archives/stores/http-exchange.ts';
import { type StoreCallOptions, StoreError } from '../../../archives/stores/store.ts';

export type Send = (request: Request) => Promise<HttpAnswer>;

/** `expiresAt`: milliseconds since 1970. */
type Ask = (send: Send) => Promise<{ readonly value?: string | null; readonly expiresAt?: number | null }>;

/** `field`: what names the server. `refusal`: how the message begins if there is no token. */
export async function askLibrary(
  { field, refusal }: { readonly field: string; readonly refusal: string },
  options: StoreCallOptions & ExchangeOptions,
  ask: Ask,
): Promise<Token> {
  /** The libraries wrap such an error in their own, which say less. */
  let failure: StoreError | undefined;
  const send: Send = async (request) => {
    const url = new URL(request.url);
    const method = request.method === 'POST' ? 'POST' : 'GET';
    // Our client sets the length, and unpacks no answers.
    const { 'accept-encoding': _, 'content-length': __, ...headers } = Object.fromEntries(request.headers);
    const body = [await request.bytes()];
    try {
      return await askForToken({ name: url.origin, field }, { method, url, headers, body }, options);
    } catch (error) {
      if (error instanceof StoreError) failure = error;
      throw error;
    }
  };
  try {
    const { value, expiresAt } = await ask(send);
    if (!value) throw new Error('the answer has no token');
    return { value, lifetime: expiresAt ? (expiresAt - Date.now()) / 1000 : 3600 };
  } catch (error) {
    options.signal?.throwIfAborted();
    // No cause: the libraries' errors carry the request, with its secret.
    throw failure ?? deniedError(`${refusal}: ${(error as Error).message.trim().split(/\r?\n/)[0]?.slice(0, 300)}`);
  }
}
