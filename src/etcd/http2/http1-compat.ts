/**
 * Passes requests of browsers, curl and the like to a listener for Node's HTTP/1. Requests and responses look the same
 * to it.
 */
import type { IncomingMessage, OutgoingHttpHeaders, RequestListener, ServerResponse } from 'node:http';
import { Readable, Writable } from 'node:stream';
import type { BufferedRequests } from './buffered-requests.ts';
import type { Fields } from './hpack-encoder.ts';
import type { RequestHeaders } from './request-headers.ts';
import type { Http2Stream, StreamHandler } from './stream.ts';

class CompatRequest extends Readable {
  readonly httpVersion = '2.0';
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly #stream: Http2Stream;
  readonly #buffered: BufferedRequests;
  #unread = 0;

  constructor(stream: Http2Stream, { method, path, authority, headers }: RequestHeaders, held: BufferedRequests) {
    super();
    this.#stream = stream;
    this.#buffered = held;
    this.method = method;
    this.url = path;
    this.headers = { ...Object.fromEntries(headers), ...(authority === undefined ? {} : { host: authority }) };
  }

  get headersDistinct(): Record<string, string[]> {
    return Object.fromEntries(Object.entries(this.headers).map(([name, value]) => [name, [value]]));
  }

  receive(bytes: Buffer): void {
    this.#unread += bytes.length;
    if (this.push(bytes)) this._read();
    else if (!this.#stream.isClosed) this.#buffered.set(this.#stream, this.#unread);
  }

  override _read(): void {
    if (this.#unread === 0) return;
    this.#stream.consumed(this.#unread);
    this.#unread = 0;
    this.#buffered.set(this.#stream, 0);
  }
}

class CompatResponse extends Writable {
  headersSent = false;
  statusCode = 200;
  readonly #stream: Http2Stream;
  readonly #hasBody: boolean;
  readonly #headers = new Map<string, string>();
  #pendingWrite: (() => void) | undefined;

  constructor(stream: Http2Stream, hasBody: boolean) {
    super();
    this.#stream = stream;
    this.#hasBody = hasBody;
  }

  setHeader(name: string, value: number | string | readonly string[]): this {
    this.#headers.set(name.toLowerCase(), String(value));
    return this;
  }

  writeHead(code: number, headers: OutgoingHttpHeaders = {}): this {
    this.statusCode = code;
    for (const [name, value] of Object.entries(headers)) if (value !== undefined) this.setHeader(name, value);
    this.#sendHeaders();
    return this;
  }

  onDrain(): void {
    const done = this.#pendingWrite;
    this.#pendingWrite = undefined;
    done?.();
  }

  override _write(bytes: Buffer, _: BufferEncoding, done: () => void): void {
    this.#sendHeaders();
    if (!this.#hasBody || this.#stream.write([bytes])) done();
    else this.#pendingWrite = done;
  }

  override _final(done: () => void): void {
    this.#sendHeaders();
    this.#stream.end();
    done();
  }

  #sendHeaders(): void {
    if (this.headersSent) return;
    this.headersSent = true;
    const fields: Fields = [...this.#headers];
    this.#stream.sendHeaders(fields, this.statusCode);
  }
}

/** For each connection. Each response may have the largest size, so there are fewer than gRPC calls. */
const maxConcurrentRequests = 100;

/** Returns a function that makes the handlers of one connection. */
export function http1Handler(listener: RequestListener, held: BufferedRequests) {
  let open = 0;
  return (stream: Http2Stream, headers: RequestHeaders): StreamHandler => {
    const request = new CompatRequest(stream, headers, held);
    const response = new CompatResponse(stream, headers.method !== 'HEAD');
    open++;
    response.once('close', () => {
      open--;
      held.set(stream, 0);
    });
    if (open > maxConcurrentRequests) {
      response.writeHead(503).end();
      return {
        onData: (bytes) => stream.consumed(bytes.length),
        onEnd: () => {},
        onDrain: () => {},
        onAborted: () => {},
      };
    }
    // They have everything that our listeners use of these types.
    listener(request as unknown as IncomingMessage, response as unknown as ServerResponse);
    return {
      onData: (bytes) => request.receive(bytes),
      onEnd: () => void request.push(null),
      onDrain: () => response.onDrain(),
      onAborted: () => {
        request.destroy();
        response.destroy();
      },
    };
  };
}
