/** Access tokens of a cloud's identity: where they come from, and how long one is used. */
import { readFile } from 'node:fs/promises';
import { decodeText } from '../../base/saved-text.ts';
import {
  Exchange,
  type ExchangeOptions,
  type HttpAnswer,
  isPassing,
  type Server,
  type StoreRequest,
} from './http-exchange.ts';
import { isPage, jsonOf } from './parse-answers.ts';
import { type StoreCallOptions, StoreError } from './store.ts';

export interface Token {
  readonly value: string;
  /** For how long, in seconds. */
  readonly lifetime: number;
}

export type TokenSource = (options?: StoreCallOptions) => Promise<Token>;

/** A new token is requested when the old one has this long left, or half its lifetime if that is less. Milliseconds. */
const spareMs = 300_000;
/** Pause after a failed request for a new token, while the old one is still valid. Milliseconds. */
const againMs = 30_000;

interface Kept {
  readonly value: string;
  readonly renewAt: number;
  readonly until: number;
}

/** Uses a token until it has nearly expired, or until a server refuses it. */
export class KeptToken {
  readonly #source: TokenSource;
  readonly #now: () => number;
  #kept: Kept | undefined;

  /** `now`: milliseconds of a clock that is never set. */
  constructor(source: TokenSource, now = () => performance.now()) {
    this.#source = source;
    this.#now = now;
  }

  async value(options?: StoreCallOptions): Promise<string> {
    const kept = this.#kept;
    if (kept && this.#now() <= kept.renewAt) return kept.value;
    this.#kept = await this.#renewed(kept, options);
    return this.#kept.value;
  }

  async authorize(request: StoreRequest, options?: StoreCallOptions): Promise<StoreRequest> {
    return { ...request, headers: { ...request.headers, authorization: `Bearer ${await this.value(options)}` } };
  }

  async #renewed(kept: Kept | undefined, options: StoreCallOptions | undefined): Promise<Kept> {
    try {
      const { value, lifetime } = await this.#source(options);
      const now = this.#now();
      const lifeMs = lifetime * 1000;
      return { value, renewAt: now + Math.max(lifeMs - spareMs, lifeMs / 2), until: now + lifeMs };
    } catch (error) {
      const isAway = error instanceof StoreError && error.code === 'STORE_UNREACHABLE';
      const renewAt = this.#now() + againMs;
      if (!isAway || kept === undefined || renewAt > kept.until) throw error;
      return { ...kept, renewAt };
    }
  }

  readonly forget = (): void => {
    this.#kept = undefined;
  };
}

/** OAuth's errors for a server that cannot answer just now. Their status varies. */
const notNow: ReadonlySet<unknown> = new Set(['temporarily_unavailable', 'server_error', 'internal_failure']);

/** A server that gives tokens. `kind`: what messages call it; present if all its answers are JSON. */
export interface TokenServer extends Server {
  readonly kind?: string;
}

/** Throws `STORE_UNREACHABLE` if the server, or a proxy in its place, cannot answer yet. */
export async function askForToken(
  server: TokenServer,
  request: StoreRequest,
  { signal, ...options }: StoreCallOptions & ExchangeOptions = {},
): Promise<HttpAnswer> {
  const exchange = new Exchange(server, options);
  try {
    const answer = await exchange.send(() => request, signal);
    const fields = jsonOf(answer.body);
    if (isPassing(answer.status) || notNow.has(fields['error']))
      throw new StoreError(
        'STORE_UNREACHABLE',
        `${server.name}, which gives tokens for the store, cannot answer just now (status ${answer.status}): try again later`,
      );
    const isOther =
      Object.keys(fields).length === 0 && (answer.status !== 200 || isPage(answer.body.toString('utf8', 0, 200)));
    if (server.kind !== undefined && isOther) throw exchange.stranger(server.kind, answer);
    return answer;
  } finally {
    exchange.close();
  }
}

/** The token in an answer of OAuth's form. Without one, throws `why` with the server's own message. */
export function tokenIn(answer: HttpAnswer, why: string): Token {
  const { access_token: value, expires_in: lifetime } = jsonOf(answer.body);
  if (answer.status === 200 && typeof value === 'string') return { value, lifetime: Number(lifetime) || 3600 };
  throw refusalError(answer, why);
}

/**
 * Shows only the error of a JSON answer, and never what may be half a token: the message appears in the status of a
 * store.
 */
export function refusalError({ status, body }: HttpAnswer, why: string): StoreError {
  if (status === 200)
    return new StoreError(
      'STORE_UNREACHABLE',
      'what should be a token for the store came without one, or cut: try again',
    );
  const answer = jsonOf(body);
  const { error, error_description: described } = answer;
  const text = Object.keys(answer).length === 0 ? body.toString('utf8') : undefined;
  const reason = described ?? (error as { message?: unknown } | undefined)?.message ?? error ?? text ?? '';
  const firstLine = String(reason).trim().split('\n')[0]?.slice(0, 300);
  return deniedError(`${why}: ${firstLine || `status ${status}`}`);
}

/** A file with credentials; `what` names it for people, with where it should come from. */
export async function readCredentials(path: string, what: string): Promise<string> {
  try {
    return decodeText(await readFile(path)).trim();
  } catch (cause) {
    throw deniedError(`${what} cannot be read: ${(cause as Error).message}`, cause);
  }
}

export function deniedError(message: string, cause?: unknown): StoreError {
  return new StoreError('STORE_ACCESS_DENIED', message, { cause });
}
