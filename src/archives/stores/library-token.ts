/** Gets a token from a cloud's library for logins. */
import { askForToken, deniedError, refusalError, type Token, type TokenServer } from './access-token.ts';
import type { ExchangeOptions } from './http-exchange.ts';
import { callLibrary, type LibraryCall, type Send } from './library-call.ts';
import type { StoreCallOptions } from './store.ts';

/** What messages say of a server. Its name is its origin by default. */
export interface TokenWords extends Omit<TokenServer, 'name'> {
  readonly name?: string;
  /** How the message begins if there is no token. */
  readonly refusal: string;
}

export interface LibraryToken {
  readonly value?: string | null;
  /** Milliseconds since 1970, by this machine's clock. */
  readonly expiresAt?: number | null;
}

/** `first.next`: the words for the second request, if another server gets it. */
export async function askLibrary(
  first: TokenWords & { readonly next?: TokenWords },
  options: StoreCallOptions & ExchangeOptions,
  ask: LibraryCall<LibraryToken>,
): Promise<Token> {
  let words: TokenWords | undefined;
  const send: Send = (request) => {
    words = (words && first.next) ?? first;
    // The exchange unpacks no answers.
    const { 'accept-encoding': _, ...headers } = request.headers ?? {};
    return askForToken({ name: request.url.origin, ...words }, { ...request, headers }, options);
  };
  const getToken: LibraryCall<Token> = async (through) => {
    const { value, expiresAt } = await ask(through);
    if (!value) throw new Error('the answer has no token');
    const lifetime = ((expiresAt || 0) - Date.now()) / 1000;
    return { value, lifetime: lifetime > 0 ? lifetime : 3600 };
  };
  return callLibrary(getToken, send, (message, last) => {
    options.signal?.throwIfAborted();
    const { refusal, kind } = words ?? first;
    // For a person's login, the library's message says more than the answer.
    return last && kind !== undefined ? refusalError(last, refusal) : deniedError(`${refusal}: ${message}`);
  });
}
