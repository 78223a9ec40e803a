/** HTTP to the servers of a product. No request waits for ever, and no answer but an archive is large. */

import {
  type ClientRequest,
  Agent as HttpAgent,
  type IncomingMessage,
  request as overHttp,
  type ProxyEnv,
} from 'node:http';
import { Agent as HttpsAgent, request as overHttps } from 'node:https';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { createClientContext, expectName } from '../../base/client-tls.ts';
import { EngineError, type Unavailable } from '../../base/engine-error.ts';
import { parseJson } from '../../base/parse-json.ts';
import type { EndpointTls } from '../engine.ts';

export type ReplyJson = Readonly<Record<string, unknown>>;

export interface Reply {
  readonly status: number;
  /** Undefined if the body is no JSON. */
  readonly json: unknown;
  /** The server's own message, on one line. */
  readonly words: string;
  /** Where a redirect leads. */
  readonly location?: string | undefined;
}

export interface ProductRequest {
  readonly method: 'GET' | 'PUT' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: object | undefined;
  /** `chunks` is called when the server is ready to read them, and not at all if it refuses first. */
  readonly archive?: { readonly sizeBytes: number; chunks(): AsyncIterable<Uint8Array> };
  /** Fails with `NOT_KEPT`, and sends nothing, unless the connection of the request before is still open. */
  readonly needsSameConnection?: boolean;
  /** For how long the server may be silent. */
  readonly silentMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** How connections are made, beyond their certificates. */
export interface ProductTransport {
  /** Without it each request has a connection of its own, which a load balancer may give to another server. */
  readonly keepAlive?: boolean | undefined;
  /** Accepts any certificate. Only a variable of the product's own command asks for that. */
  readonly skipsVerify?: boolean | undefined;
  readonly proxyEnv?: ProxyEnv | undefined;
  /** The Unix socket that `SOCKET_URL` stands for. */
  readonly socketPath?: string | undefined;
}

export const SOCKET_URL = 'http://localhost';

const CONNECT_MS = 5_000;
/** Some proxies never say that they are ready for a body. */
const CONTINUE_MS = 5_000;
const MAX_BYTES = 2 ** 20;

/** Codes of our own, beside those of the system. */
export const NOT_KEPT = 'NOT_KEPT';
export const CERTIFICATES_UNUSABLE = 'CERTIFICATES_UNUSABLE';
export const CERTIFICATE_REFUSED = 'CERTIFICATE_REFUSED';
export const HANDSHAKE_REFUSED = 'HANDSHAKE_REFUSED';

/** What the alerts of TLS mean, by their numbers (RFC 8446 §6). */
const alerts: Readonly<Record<string, string>> = {
  ...Object.fromEntries([42, 43, 44, 45, 46, 48, 116].map((number) => [number, CERTIFICATE_REFUSED])),
  ...Object.fromEntries([40, 70, 71].map((number) => [number, HANDSHAKE_REFUSED])),
};

export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');

export class Connections {
  readonly #tls: EndpointTls;
  readonly #transport: ProductTransport;
  #http: HttpAgent | undefined;
  #https: HttpsAgent | undefined;
  #socket: Socket | undefined;
  #wasKept = false;

  constructor(tls: EndpointTls = {}, transport: ProductTransport = {}) {
    this.#tls = tls;
    this.#transport = transport;
  }

  /** Whether the last request went over the connection of the one before. */
  get wasKept(): boolean {
    return this.#wasKept;
  }

  async ask(url: URL, outgoing: ProductRequest): Promise<Reply> {
    return replyOf(url, await this.open(url, outgoing));
  }

  /** Resolves when the answer begins. The caller reads it, or destroys it. */
  open(url: URL, outgoing: ProductRequest): Promise<IncomingMessage> {
    const { method, json, archive, needsSameConnection, silentMs, signal } = outgoing;
    const body = json && JSON.stringify(json);
    const headers = {
      ...outgoing.headers,
      ...(body && { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
      ...(archive && {
        'content-type': 'application/gzip',
        'content-length': archive.sizeBytes,
        expect: '100-continue',
      }),
    };
    return new Promise<IncomingMessage>((resolve, reject) => {
      const socketPath = url.origin === SOCKET_URL ? this.#transport.socketPath : undefined;
      // A listener of Vault may add headers of any size to its answers.
      const options = { method, headers, signal, socketPath, timeout: silentMs, maxHeaderSize: MAX_BYTES };
      const request =
        url.protocol === 'https:'
          ? overHttps(url, { ...options, agent: this.#secureAgent() })
          : overHttp(url, { ...options, agent: this.#plainAgent() });
      const giveUp = (ms: number, code: string) =>
        request.destroy(Object.assign(new Error(`no answer within ${ms / 1000} s`), { code }));
      request.once('socket', (socket) => {
        this.#wasKept = socket === this.#socket;
        this.#socket = socket;
        if (needsSameConnection && !this.#wasKept)
          request.destroy(
            Object.assign(new Error('the connection was closed between two requests'), { code: NOT_KEPT }),
          );
        if (!socket.connecting) return;
        const timer = setTimeout(giveUp, CONNECT_MS, CONNECT_MS, 'ETIMEDOUT');
        for (const event of ['connect', 'close']) socket.once(event, () => clearTimeout(timer));
      });
      request.setTimeout(silentMs, () => giveUp(silentMs, 'SILENT'));
      request.on('error', reject);
      request.once('response', resolve);
      if (archive) sendAfterContinue(request, archive.chunks);
      else request.end(body);
    }).catch((error: unknown) => {
      throw unavailable(url, error);
    });
  }

  /** Later requests make new connections. */
  close(): void {
    this.#http?.destroy();
    this.#https?.destroy();
    this.#http = this.#https = undefined;
  }

  #plainAgent(): HttpAgent {
    const { keepAlive, proxyEnv } = this.#transport;
    this.#http ??= new HttpAgent({ keepAlive, proxyEnv });
    return this.#http;
  }

  #secureAgent(): HttpsAgent {
    const { keepAlive, proxyEnv, skipsVerify } = this.#transport;
    const { serverName } = this.#tls;
    try {
      this.#https ??= new HttpsAgent({
        keepAlive,
        proxyEnv,
        secureContext: createClientContext(this.#tls),
        ...(serverName !== undefined && expectName(serverName)),
        ...(skipsVerify && { rejectUnauthorized: false }),
      });
    } catch (error) {
      throw Object.assign(error as Error, { code: CERTIFICATES_UNUSABLE });
    }
    return this.#https;
  }
}

function sendAfterContinue(request: ClientRequest, chunks: () => AsyncIterable<Uint8Array>): void {
  let timer: NodeJS.Timeout | undefined;
  const cancel = () => {
    clearTimeout(timer);
    request.off('continue', send);
  };
  function send() {
    cancel();
    // The request reports the error.
    pipeline(chunks(), request).catch(() => {});
  }
  request.once('continue', send).once('response', cancel).once('close', cancel);
  request.once('socket', (socket) => {
    const wait = () => {
      timer = setTimeout(send, CONTINUE_MS);
    };
    if (socket.connecting) socket.once('connect', wait);
    else wait();
  });
  request.flushHeaders();
}

export async function replyOf(url: URL, answer: IncomingMessage): Promise<Reply> {
  const parts: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of answer as AsyncIterable<Buffer>) {
      parts.push(chunk);
      size += chunk.length;
      if (size > MAX_BYTES) break;
    }
  } catch (error) {
    throw unavailable(url, error);
  }
  const text = Buffer.concat(parts).toString();
  const json = parseJson(text);
  const { errors } = objectIn(json);
  const detail = Array.isArray(errors) ? errors.join('; ') : /^\s*</.test(text) ? 'an HTML page' : text;
  const words = detail
    .slice(0, 1000)
    .replace(/^\d+ errors? occurred:/, '')
    .replace(/[\s\p{Cc}]+(\* )?/gu, ' ');
  const { statusCode: status = 0, headers } = answer;
  return { status, json, words: words.trim().slice(0, 300), location: headers.location };
}

/** Servers may be of any version, and strangers may answer in their place: no field is certain. */
export const objectIn = (value: unknown): ReplyJson =>
  typeof value === 'object' && value !== null ? (value as ReplyJson) : {};
export const textIn = (value: unknown, max = 64): string | undefined =>
  typeof value === 'string' && value !== '' ? value.slice(0, max) : undefined;
export const countIn = (value: unknown): number | undefined =>
  Number.isSafeInteger(value) && (value as number) >= 0 ? (value as number) : undefined;

export function unavailable({ origin }: URL, error: unknown): EngineError {
  const { code: given = '', message } = error as NodeJS.ErrnoException;
  // An alert that comes while Node writes has the code EPROTO, and its number only in OpenSSL's text.
  const code = alerts[/SSL alert number (\d+)/.exec(message)?.[1] ?? ''] ?? given;
  return new EngineError('ENGINE_UNAVAILABLE', `${origin}: ${describeConnectionError(code, message)}`, {
    cause: Object.assign(new Error(message, { cause: error }), { code }),
    reason: reasonOf(code),
  });
}

/** The code of the system's error for which a request has failed. */
export const findCode = ({ cause }: EngineError): string => (cause as NodeJS.ErrnoException | undefined)?.code ?? '';

export const isBroken = (code: string): boolean => code === 'ECONNRESET' || code === 'EPIPE';

function describeConnectionError(code: string, message: string): string {
  if (/wrong version number|packet length too long/.test(message)) return 'it does not speak TLS: use http://';
  if (isBroken(code)) return 'the connection was broken';
  // OpenSSL's `4012:error:0A000418:SSL routines:function:reason:file:line:SSL alert number 48`.
  const alert = /SSL routines:[^:]*:([^:]* alert [^:]*):/.exec(message)?.[1];
  // The URL of a proxy may have a password.
  return alert ?? (message.replace(/\/\/\S+@/g, '//').trim() || code);
}

function reasonOf(code: string): Unavailable {
  if (code === 'ABORT_ERR') return 'cancelled';
  if (code === 'ECONNREFUSED') return 'refused';
  if (code === 'SILENT') return 'timeout';
  if (/CERT|^UNABLE_TO_/.test(code) || code === HANDSHAKE_REFUSED) return 'tls';
  return /^(EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN|ETIMEDOUT)$/.test(code) ? 'unreachable' : 'interrupted';
}

/** For an answer that is neither what was asked for nor a refusal of the token. */
export const unexpected = ({ status, words }: Reply): EngineError =>
  new EngineError('ENGINE_UNAVAILABLE', `it answers with status ${status}${words && `: ${words}`}`, {
    reason: 'interrupted',
  });
