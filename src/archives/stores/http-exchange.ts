/** Sends the HTTP requests for Azure, Google and their logins. Each is tried several times, and none waits forever. */

import { Agent as HttpAgent, type IncomingHttpHeaders, type IncomingMessage, request as overHttp } from 'node:http';
import { Agent as HttpsAgent, request as overHttps } from 'node:https';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { cureWords } from '../../base/cure-words.ts';
import { proxyFrom } from '../../base/proxy.ts';
import { isPage } from './parse-answers.ts';
import type { RetryLimits } from './remote-store.ts';
import { type Read, startIn } from './resume-reading.ts';
import { StoreError } from './store.ts';
import {
  answerLimit,
  attempts,
  firstIdleMs,
  isLasting,
  readAnswer,
  readArchive,
  slices,
  timeoutError,
} from './store-transfer.ts';

export interface StoreRequest {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly url: URL;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: readonly Uint8Array[];
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Without `stream`, `body` is complete. */
export type Opened = HttpAnswer & { readonly stream?: Readable };

/** The server's name for messages, and the field that has its address. */
export interface Server {
  readonly name: string;
  readonly field: string;
}

export interface ExchangeOptions extends RetryLimits {
  /** How long the server may be silent while bytes should move. Doubles at each further try. Milliseconds. */
  readonly idleMs?: number;
  /** Before the second try; twice as long before the third. Milliseconds. */
  readonly pauseMs?: number;
  /** Ignores any proxy that the environment names. */
  readonly direct?: boolean;
}

export class Exchange {
  /**
   * Called when the server refuses the credentials, before one more try. It discards them, so that the next try can use
   * newer ones.
   */
  onRefused: (() => void) | undefined;
  /** Whether the answer is such a refusal. */
  isRefusal = ({ status }: HttpAnswer): boolean => status === 401;
  readonly #server: Server;
  readonly #idleMs: number;
  readonly #pauseMs: number;
  readonly #http: HttpAgent;
  readonly #https: HttpsAgent;

  constructor(server: Server, { idleMs = firstIdleMs, pauseMs = 250, direct = false }: ExchangeOptions = {}) {
    const agent = { keepAlive: true, ...(direct ? {} : { proxyEnv: proxyFrom(undefined, process.env, server.name) }) };
    this.#http = new HttpAgent(agent);
    this.#https = new HttpsAgent(agent);
    this.#server = server;
    this.#idleMs = idleMs;
    this.#pauseMs = pauseMs;
  }

  /** Returns the whole answer. `make` is called before each try, since tokens expire. */
  send(make: () => StoreRequest | Promise<StoreRequest>, signal?: AbortSignal, tries = attempts): Promise<HttpAnswer> {
    return this.#try(make, signal, (answer) => this.#read(answer), tries);
  }

  /** Returns an answer whose body is a stream. An answer that reports an error is read whole. */
  open(make: () => StoreRequest | Promise<StoreRequest>, signal?: AbortSignal): Promise<Opened> {
    return this.#try(make, signal, async (answer) => {
      const { statusCode: status = 0, headers } = answer;
      if (status >= 300) return this.#read(answer);
      // The reader of an archive may pause, so the socket gets no timeout: `readArchive` watches the server from here
      // on.
      answer.socket.setTimeout(0);
      return { status, headers, body: Buffer.alloc(0), stream: answer };
    });
  }

  /** `what` names the object in messages. */
  readObject({ headers, stream }: Opened, what: string): Read {
    const { etag, 'content-length': length, 'content-range': range } = headers;
    const sizeBytes = length === undefined ? undefined : Number(length);
    return { sizeBytes, etag, start: startIn(range), chunks: this.#chunksOf(stream, sizeBytes, what) };
  }

  async *#chunksOf(stream: Readable | undefined, sizeBytes: number | undefined, what: string) {
    try {
      if (stream) yield* readArchive(stream, { sizeBytes, idleMs: this.#idleMs, what });
    } catch (error) {
      throw this.#unreachable(error);
    }
  }

  close(): void {
    this.#http.destroy();
    this.#https.destroy();
  }

  /** The error for an answer that does not come from such a store. */
  stranger(kind: string, { status, headers, body }: HttpAnswer): StoreError {
    const { name, field } = this.#server;
    const { location } = headers;
    if (status >= 300 && status < 400)
      return new StoreError(
        'STORE_REDIRECTED',
        `${name} answers with a redirect (status ${status}), which is not followed; ${location === undefined ? `check ${field}` : `it names ${location.slice(0, 255)}: if that is right, set ${field}`}`,
      );
    const content =
      body.length === 0 ? 'nothing' : isPage(body.toString('utf8', 0, 200)) ? 'an HTML page' : 'something else';
    return new StoreError(
      'STORE_ANSWER_INVALID',
      `${name} is no ${kind}, or a proxy answers in its place: it answers with ${content} and status ${status}; check ${field}`,
    );
  }

  /** The error if a library fails by itself: it cannot read the answer, or cannot even make the request. */
  libraryError(kind: string, message: string, answer?: HttpAnswer): StoreError {
    if (answer) return this.stranger(kind, answer);
    const { name, field } = this.#server;
    return new StoreError('STORE_FAILED', `cannot make a request for ${name}; check ${field}: ${message}`);
  }

  async #try<T extends HttpAnswer>(
    make: () => StoreRequest | Promise<StoreRequest>,
    signal: AbortSignal | undefined,
    take: (answer: IncomingMessage) => Promise<T>,
    tries = attempts,
  ): Promise<T> {
    let renews = this.onRefused !== undefined;
    for (let attempt = 1; ; attempt += 1) {
      const outgoing = await make();
      try {
        const taken = await take(await this.#exchange(outgoing, this.#idleMs * 2 ** (attempt - 1), signal));
        if (renews && this.isRefusal(taken)) {
          renews = false;
          this.onRefused?.();
          continue;
        }
        if (!isPassing(taken.status) || attempt >= tries) return taken;
      } catch (error) {
        if (signal?.aborted === true || error instanceof StoreError) throw error;
        if (attempt >= tries) throw this.#unreachable(error);
      }
      // The random part keeps clients that were refused together from returning together.
      await sleep(this.#pauseMs * 2 ** (attempt - 1) * (0.5 + Math.random()), undefined, { signal });
    }
  }

  #exchange(outgoing: StoreRequest, timeout: number, signal?: AbortSignal): Promise<IncomingMessage> {
    const { method, url, body = [] } = outgoing;
    const length = body.reduce((sum, { length }) => sum + length, 0);
    const headers = {
      ...outgoing.headers,
      ...(method === 'PUT' || method === 'POST' ? { 'content-length': length } : {}),
    };
    return new Promise((resolve, reject) => {
      const secure = url.protocol === 'https:';
      const options = { method, headers, timeout, signal, agent: secure ? this.#https : this.#http };
      const request = secure ? overHttps(url, options) : overHttp(url, options);
      let answer: IncomingMessage | undefined;
      request.on('response', (begun: IncomingMessage) => {
        answer = begun;
        resolve(begun);
      });
      request.on('error', reject);
      request.on('timeout', () => (answer ?? request).destroy(timeoutError()));
      Readable.from(slices(body), { objectMode: false }).pipe(request);
    });
  }

  async #read(answer: IncomingMessage): Promise<HttpAnswer> {
    const { statusCode: status = 0, headers } = answer;
    const { bytes, whole } = await readAnswer(answer);
    if (whole) return { status, headers, body: bytes };
    const { name, field } = this.#server;
    throw new StoreError(
      'STORE_ANSWER_INVALID',
      `${name} answers with more than ${answerLimit / 1024 / 1024} MiB and status ${status}; check ${field}`,
    );
  }

  #unreachable(cause: unknown): StoreError {
    if (cause instanceof StoreError) return cause;
    const { name, field } = this.#server;
    const { message, code } = cause as { readonly message?: string; readonly code?: string };
    const what =
      code === 'ENOTFOUND' || code === 'EAI_AGAIN'
        ? `the name of ${name} was not resolved; check ${field} and ${cureWords().clusterDns}`
        : `${name} does not answer or broke the connection; check ${field} and the network`;
    return new StoreError('STORE_UNREACHABLE', `${what}: ${message || code}`, { cause, lasting: isLasting(code) });
  }
}

/** Whether another try may help: the server cannot answer just now, or is overloaded. */
export const isPassing = (status: number) => status >= 500 || status === 429 || status === 408;
