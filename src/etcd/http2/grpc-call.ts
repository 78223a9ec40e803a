/** What unary and streaming gRPC calls have in common: messages, metadata, deadline and status. */
import type { CallCounts, Calls } from '../call-counts.ts';
import { readClientCertificate } from '../client-certificate.ts';
import { EtcdError } from '../errors.ts';
import { type Caller, type Route, statusOf } from '../routes.ts';
import { status } from '../status.ts';
import type { Unread } from '../unread.ts';
import type { BufferedRequests, Holder } from './buffered-requests.ts';
import type { Http2Connection } from './connection.ts';
import { type Deadlines, timeoutMs } from './deadlines.ts';
import { acceptedEncodings, MessageReader } from './grpc-messages.ts';
import type { Fields } from './hpack-encoder.ts';
import type { RequestHeaders } from './request-headers.ts';
import type { Http2Stream, StreamHandler } from './stream.ts';

export interface GrpcOptions {
  readonly routes: readonly Route[];
  readonly calls: Calls;
  readonly unread: Unread;
  readonly held: BufferedRequests;
  readonly deadlines: Deadlines;
  readonly maxMessageBytes: number;
}

export interface ServedMethod<R extends Route> {
  readonly route: R;
  readonly counts: CallCounts;
  readonly options: GrpcOptions;
}

/** Percent-encodes what a header cannot hold (RFC 3986), as gRPC does. */
const percentEncoded = (text: string): string =>
  text.replace(/[^\x20-\x24\x26-\x7e]+/gu, (part) =>
    [...Buffer.from(part)].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(''),
  );

/** gRPC's status and message for an error, as trailers. */
export function trailersOf(error: unknown): { readonly code: status; readonly fields: Fields } {
  const { code, details } = statusOf(error);
  const fields: [string, string][] = [['grpc-status', String(code)]];
  if (details !== '') fields.push(['grpc-message', percentEncoded(details)]);
  if (code === status.UNIMPLEMENTED) fields.push(['grpc-accept-encoding', acceptedEncodings]);
  return { code, fields };
}

export const grpcType = ['content-type', 'application/grpc'] as const;

export const malformed = (why: string): EtcdError => new EtcdError('ETCD_MALFORMED', status.INTERNAL, `grpc: ${why}`);
const tooManyBufferedBytes = (): EtcdError =>
  new EtcdError('ETCD_REQUEST_TOO_LARGE', status.RESOURCE_EXHAUSTED, 'grpc: too much is on its way on this connection');
const evicted = (): EtcdError =>
  new EtcdError('ETCD_TOO_MANY_REQUESTS', status.RESOURCE_EXHAUSTED, 'grpc: too much is on its way to this member');
const deadlineExceeded = (): EtcdError =>
  new EtcdError('ETCD_DEADLINE_EXCEEDED', status.DEADLINE_EXCEEDED, 'context deadline exceeded');

export abstract class GrpcCall<R extends Route> implements StreamHandler, Caller, Holder {
  protected readonly served: ServedMethod<R>;
  protected readonly stream: Http2Stream;
  readonly connection: Http2Connection;
  protected readonly reader: MessageReader;
  readonly #headers: ReadonlyMap<string, string>;
  readonly #began: number;
  readonly #cancelDeadline: (() => void) | undefined;
  #onGone: (() => void) | undefined;
  #isEnded = false;
  /** This call's part of the connection's `heldBytes`. */
  #bufferedBytes = 0;

  constructor(served: ServedMethod<R>, stream: Http2Stream, { headers }: RequestHeaders, connection: Http2Connection) {
    this.served = served;
    this.stream = stream;
    this.connection = connection;
    this.#headers = headers;
    const { counts, options } = served;
    this.#began = counts.start();
    this.reader = new MessageReader(options.maxMessageBytes, headers.get('grpc-encoding'));
    const timeout = headers.get('grpc-timeout');
    const ms = timeout === undefined ? undefined : timeoutMs(timeout);
    this.#cancelDeadline =
      ms === undefined
        ? undefined
        : options.deadlines.add(ms, () => {
            this.fail(deadlineExceeded());
            this.#onGone?.();
          });
  }

  protected get isEnded(): boolean {
    return this.#isEnded;
  }

  get isGone(): boolean {
    return this.#isEnded;
  }

  get token(): string | undefined {
    return this.#headers.get('token') ?? this.#headers.get('authorization');
  }

  get commonName(): string | undefined {
    return readClientCertificate(this.connection.socket)?.commonName;
  }

  get requiresLeader(): boolean {
    return this.#headers.get('hasleader') === 'true';
  }

  readonly metadata = (name: string): string | undefined => this.#headers.get(name);

  onGone(listener: () => void): void {
    this.#onGone = listener;
  }

  onAborted(): void {
    if (this.end(status.CANCELLED)) this.#onGone?.();
  }

  evict(): void {
    this.fail(evicted());
    this.#onGone?.();
  }

  /** Bytes that the call keeps beside an incomplete message. */
  protected abstract get waitingBytes(): number;

  abstract onData(bytes: Buffer): void;
  abstract onEnd(): void;
  abstract onDrain(): void;

  /** Ends the call. False: it had ended before. */
  protected end(code: status): boolean {
    if (this.#isEnded) return false;
    this.#isEnded = true;
    this.connection.heldBytes -= this.#bufferedBytes;
    if (this.#bufferedBytes > 0) this.served.options.held.set(this, 0);
    // The stream outlives the call for as long as its client does not read.
    if (this.reader.bufferedBytes > 0) this.reader.clear();
    this.#cancelDeadline?.();
    this.served.counts.end(this.#began, code);
    return true;
  }

  protected fail(error: unknown): void {
    const { code, fields } = trailersOf(error);
    if (!this.end(code)) return;
    const { stream, connection } = this;
    if (stream.headersSent) stream.end(() => connection.writer.hpack.encode(fields));
    else stream.sendHeadersOnly([grpcType, ...fields]);
  }

  protected read(bytes: Buffer, onMessage: (message: Buffer) => void): void {
    this.stream.consumed(bytes.length);
    if (this.#isEnded) return;
    try {
      this.reader.push(bytes, onMessage);
    } catch (error) {
      this.fail(error);
      return;
    }
    this.hold();
  }

  /**
   * Counts the bytes of requests that are incomplete or wait for their turn. The call fails when its connection holds
   * too many.
   */
  protected hold(): void {
    const bytes = this.reader.bufferedBytes + this.waitingBytes;
    if (this.#isEnded || bytes === this.#bufferedBytes) return;
    this.connection.heldBytes += bytes - this.#bufferedBytes;
    this.#bufferedBytes = bytes;
    if (this.connection.heldBytes > this.served.options.unread.maxBytes) this.fail(tooManyBufferedBytes());
    else this.served.options.held.set(this, bytes);
  }

  protected decode(message: Buffer): unknown {
    this.served.options.calls.receivedBytes += message.length;
    return this.served.route.method.requestDeserialize(message);
  }
}
