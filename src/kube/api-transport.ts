import { createHash } from 'node:crypto';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { type Clock, pause } from '../base/clock.ts';
import { ClockDifference } from '../base/clock-difference.ts';
import { parseFields } from '../base/parse-json.ts';
import { version } from '../base/version.ts';
import type { Credentials, KubeConnection } from './contract.ts';
import { ApiError, type Status, TransportError } from './errors.ts';
import { othersTurn } from './event-loop.ts';

export interface ApiCall {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Path and query, beginning with `/`. */
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** Milliseconds until the response's headers (a stream) or its end (anything else). */
  readonly timeoutMs: number;
  /** May be sent again when the connection broke before an answer. */
  readonly repeatable: boolean;
}

/** What a kubeconfig or kubectl's flags add to a connection. */
export interface RequestSettings {
  /** The headers with which every request acts as another user. */
  readonly impersonation?: Readonly<Record<string, string[]>>;
  /** Takes the place of each call's own limit. */
  readonly timeoutMs?: number;
}

/** HTTP to the API server: connection pool, credentials, limits, and errors as ApiError or TransportError. */
export interface ApiTransport {
  json(call: ApiCall): Promise<unknown>;
  /** Resolves with a successful response whose body the caller reads (and destroys). */
  stream(call: ApiCall): Promise<IncomingMessage>;
  /** Like `stream`, but with the first response, whatever its status is: for a caller that passes it on. */
  relay(call: ApiCall): Promise<IncomingMessage>;
  readonly requests: number;
  readonly aheadMs: number;
  close(): void;
}

/** How many waits that a 429 asks for are honoured here. After that the caller gets the ApiError. */
const THROTTLED_TRIES = 4;
const MAX_BODY_BYTES = 256 * 1024 * 1024;
/** A text of this length takes milliseconds to parse. */
const LONG_CHARACTERS = 100_000;

export function createTransport(connection: KubeConnection & RequestSettings, clock: Clock): ApiTransport {
  const secure = connection.server.protocol === 'https:';
  let pool: { readonly digest: string; readonly agent: http.Agent } | undefined;
  let requests = 0;
  const difference = new ClockDifference(clock);
  let closed = false;
  /** How often the connection was told to forget its credentials. */
  let renewals = 0;
  const limit = (call: ApiCall): ApiCall => ({ ...call, timeoutMs: connection.timeoutMs ?? call.timeoutMs });

  const agentFor = (credentials: Credentials): http.Agent => {
    if (credentials.agent !== undefined) return credentials.agent;
    const { ca, cert, key, servername, rejectUnauthorized } = credentials.tls;
    const hash = createHash('sha256');
    for (const part of [ca, cert, key, servername, String(rejectUnauthorized)]) hash.update(part ?? '').update('\0');
    const digest = hash.digest('base64');
    if (pool?.digest === digest) return pool.agent;
    if (pool !== undefined) retire(pool.agent);
    const options = { keepAlive: true, keepAliveMsecs: 30_000, maxFreeSockets: 16, scheduling: 'lifo' as const };
    // Like kubectl, it trusts an intermediate CA without its root.
    const agent = secure
      ? new https.Agent({ ...options, ...credentials.tls, allowPartialTrustChain: true })
      : new http.Agent(options);
    pool = { digest, agent };
    return agent;
  };

  const once = async (call: ApiCall): Promise<IncomingMessage> => {
    if (closed) throw new TransportError(`${describe(call)}: the client is closed`);
    // Asking for credentials may start a login program.
    if (call.signal?.aborted) throw new TransportError(`${describe(call)}: aborted`, call.signal.reason);
    const credentials = await connection.credentials();
    // Checked after the last wait: an abort that came before the listener below is added would go unnoticed.
    if (call.signal?.aborted) throw new TransportError(`${describe(call)}: aborted`, call.signal.reason);
    const payload = call.body === undefined ? undefined : Buffer.from(JSON.stringify(call.body));
    return await new Promise<IncomingMessage>((resolve, reject) => {
      requests++;
      const sentAt = clock.monotonic();
      const request = (secure ? https : http).request(new URL(join(connection.server, call.path)), {
        method: call.method,
        agent: agentFor(credentials),
        headers: {
          accept: 'application/json',
          'user-agent': `raftsman/${version}`,
          ...call.headers,
          ...connection.impersonation,
          ...credentials.headers,
          ...(payload === undefined
            ? {}
            : { 'content-type': call.contentType ?? 'application/json', 'content-length': payload.length }),
        },
      });
      const giveUp = (error: TransportError): void => {
        request.destroy(error);
        // A request that still waits for its proxy reports nothing.
        reject(error);
      };
      const late = clock.after(call.timeoutMs, () =>
        giveUp(new TransportError(`${describe(call)}: no answer within ${call.timeoutMs} ms`)),
      );
      const abort = () => giveUp(new TransportError(`${describe(call)}: aborted`, call.signal?.reason));
      call.signal?.addEventListener('abort', abort, { once: true });
      const settled = (): void => {
        late();
        call.signal?.removeEventListener('abort', abort);
      };
      request.once('response', (response) => {
        late();
        difference.note(response.headers.date, sentAt);
        response.once('close', settled);
        resolve(response);
      });
      // `on`, not `once`: destroying a request whose answer is being read may report a second time.
      request.on('error', (error) => {
        settled();
        reject(
          error instanceof TransportError
            ? error
            : Object.assign(new TransportError(`${describe(call)}: ${reasonOf(error)}`, error), {
                retry: request.reusedSocket && (error as { code?: string }).code === 'ECONNRESET',
              }),
        );
      });
      request.end(payload);
    });
  };

  const renew = (): void => {
    renewals++;
    connection.forget();
  };

  /** A response with status 2xx. Failures that every caller would try again are tried again here. */
  const successful = async (call: ApiCall): Promise<IncomingMessage> => {
    let refused = false;
    let stale = false;
    const deadline = clock.monotonic() + call.timeoutMs;
    for (let attempt = 1; ; attempt++) {
      let response: IncomingMessage;
      const renewalsBefore = renewals;
      try {
        response = await once(call);
      } catch (error) {
        // The server closed an idle connection just when it was used: the request is not at fault.
        if (!stale && call.repeatable && (error as { retry?: boolean }).retry) {
          stale = true;
          continue;
        }
        throw error;
      }
      const status = response.statusCode ?? 0;
      if (status >= 200 && status < 300) return response;
      const error = await failure(call, response, clock);
      if (status === 401 && !refused) {
        refused = true;
        // Requests that were refused together share one new login.
        if (renewals === renewalsBefore) renew();
        continue;
      }
      const wait = status === 429 ? error.retryAfterMs : undefined;
      if (wait === undefined || attempt > THROTTLED_TRIES || clock.monotonic() + wait > deadline) throw error;
      await pause(clock, wait, call.signal);
    }
  };

  return {
    async json(given) {
      const call = limit(given);
      const text = await readAll(call, await successful(call), clock);
      // The first lists of all kinds arrive together, so other work needs a turn in between.
      if (text.length > LONG_CHARACTERS) await othersTurn();
      try {
        return JSON.parse(text) as unknown;
      } catch (error) {
        throw new TransportError(`${describe(call)}: the answer is not JSON: ${text.slice(0, 80)}`, error);
      }
    },
    stream: (call) => successful(limit(call)),
    relay: (call) => once(limit(call)),
    get requests() {
      return requests;
    },
    get aheadMs() {
      return difference.aheadMs;
    },
    close() {
      closed = true;
      pool?.agent.destroy();
      pool = undefined;
    },
  };
}

async function readAll(call: ApiCall, response: IncomingMessage, clock: Clock): Promise<string> {
  const late = clock.after(call.timeoutMs, () =>
    response.destroy(new TransportError(`${describe(call)}: the answer took longer than ${call.timeoutMs} ms`)),
  );
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > MAX_BODY_BYTES)
        throw new TransportError(`${describe(call)}: the answer exceeds ${MAX_BODY_BYTES} bytes`);
      chunks.push(chunk);
    }
  } catch (error) {
    if (error instanceof TransportError) throw error;
    throw new TransportError(`${describe(call)}: the answer was cut: ${reasonOf(error)}`, error);
  } finally {
    late();
  }
  return Buffer.concat(chunks).toString('utf8');
}

async function failure(call: ApiCall, response: IncomingMessage, clock: Clock): Promise<ApiError> {
  const text = await readAll(call, response, clock).catch(() => '');
  const parsed: Status = parseFields(text);
  const body = parsed.kind === 'Status' ? parsed : { message: text.slice(0, 200).trim() };
  return new ApiError(
    describe(call),
    response.statusCode ?? 0,
    body,
    retryAfter(response.headers['retry-after'], clock),
  );
}

/** `Retry-After` in milliseconds: seconds or a date. */
function retryAfter(header: string | undefined, clock: Clock): number | undefined {
  if (header === undefined) return undefined;
  if (/^\d+$/.test(header)) return Number(header) * 1000;
  const at = Date.parse(header);
  return Number.isNaN(at) ? undefined : Math.max(0, at - clock.now());
}

/** Lets requests under way finish and closes everything that falls idle. */
function retire(agent: http.Agent): void {
  agent.maxFreeSockets = 0;
  for (const sockets of Object.values(agent.freeSockets)) for (const socket of sockets ?? []) socket.destroy();
}

/** The server of a kubeconfig may have a path of its own (a gateway). */
function join(server: URL, path: string): string {
  return `${server.origin}${server.pathname.replace(/\/$/, '')}${path}`;
}

/** Without the query: it may be long, and the path says enough. */
function describe(call: ApiCall): string {
  return `${call.method} ${call.path.split('?')[0]}`;
}

function reasonOf(error: unknown): string {
  const { code, message } = error as { code?: string; message?: string };
  return message || code || String(error);
}
