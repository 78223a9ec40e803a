/** A gRPC call with many responses, and perhaps many requests. */
import type { CallListener, StreamingCall, StreamRoute } from '../routes.ts';
import { status } from '../status.ts';
import type { Http2Connection } from './connection.ts';
import { GrpcCall, grpcType, malformed, type ServedMethod } from './grpc-call.ts';
import { prefixed } from './grpc-messages.ts';
import type { RequestHeaders } from './request-headers.ts';
import type { Http2Stream } from './stream.ts';

/** About what a Buffer takes beside its bytes. A window may be filled with very small parts. */
const partOverheadBytes = 128;

export class StreamCall extends GrpcCall<StreamRoute<unknown, unknown>> {
  #listener: CallListener<unknown> | undefined;
  #isPaused = false;
  /** What the client sent while the call was paused. */
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  #isEndPending = false;
  #hasRequest = false;

  constructor(
    served: ServedMethod<StreamRoute<unknown, unknown>>,
    stream: Http2Stream,
    request: RequestHeaders,
    connection: Http2Connection,
  ) {
    super(served, stream, request, connection);
    this.#attempt(() => served.route.open(this.#streamingCall()));
  }

  protected get waitingBytes(): number {
    return this.#pendingBytes + this.#pending.length * partOverheadBytes;
  }

  onData(bytes: Buffer): void {
    // A copy: a part that is kept would keep the whole chunk in memory.
    this.#receive(Buffer.from(bytes));
  }

  #receive(bytes: Buffer): void {
    if (!this.#isPaused || this.isEnded) {
      this.#readRequests(bytes);
      return;
    }
    this.#pending.push(bytes);
    this.#pendingBytes += bytes.length;
    this.hold();
  }

  onEnd(): void {
    this.#isEndPending = this.#isPaused;
    if (this.#isPaused) return;
    this.#attempt(() => {
      const isMissing = !this.#hasRequest && !this.served.route.method.requestStream;
      if (isMissing || this.reader.bufferedBytes > 0) throw malformed('the message ends too early');
      this.#listener?.onHalfClose();
    });
  }

  onDrain(): void {
    this.#attempt(() => this.#listener?.onDrain());
  }

  protected override end(code: status): boolean {
    const isNew = super.end(code);
    this.#pending = [];
    this.#pendingBytes = 0;
    if (isNew) this.#listener?.onEnd();
    return isNew;
  }

  #readRequests(bytes: Buffer): void {
    this.read(bytes, (message) => {
      if (this.isEnded) return;
      if (this.#hasRequest && !this.served.route.method.requestStream) throw malformed('more than one message');
      this.#hasRequest = true;
      this.served.counts.messagesReceived++;
      this.#listener?.onRequest(this.decode(message));
    });
  }

  #streamingCall(): StreamingCall<unknown, unknown> {
    const { stream, connection } = this;
    const { route, counts, options } = this.served;
    const { responseSerialize, responseParts } = route.method;
    const encode = (response: unknown): readonly Buffer[] => {
      counts.messagesSent++;
      const [first, ...rest] = responseParts?.(response) ?? [responseSerialize(response)];
      const restBytes = rest.reduce((sum, { length }) => sum + length, 0);
      options.calls.sentBytes += first.length + restBytes;
      return [prefixed(first, restBytes), ...rest];
    };
    const write = (parts: readonly Buffer[], onSent?: () => void): boolean => {
      if (!stream.headersSent) stream.sendGrpcHeaders();
      return stream.write(parts, onSent);
    };
    return {
      caller: this,
      sendHeader: (name, value) => stream.sendHeaders([grpcType, [name, value]]),
      send: (response, onSent) => !this.isEnded && write(encode(response), onSent),
      sendAll: (responses, onSent) => !this.isEnded && write([Buffer.concat(responses.flatMap(encode))], onSent),
      // A call with one request cannot be paused.
      pause: () => {
        this.#isPaused = route.method.requestStream;
      },
      resume: () => this.#resume(),
      end: (error) => {
        if (error !== undefined) this.fail(error);
        else if (this.end(status.OK)) {
          if (!stream.headersSent) stream.sendGrpcHeaders();
          stream.end(() => connection.writer.hpack.grpcOkTrailers());
        }
      },
      listen: (listener) => {
        this.#listener = listener;
      },
    };
  }

  #resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    const pending = this.#pending;
    this.#pending = [];
    this.#pendingBytes = 0;
    for (const bytes of pending) this.#receive(bytes);
    if (this.#isEndPending) this.onEnd();
  }

  #attempt(act: () => void): void {
    if (this.isEnded) return;
    try {
      act();
    } catch (error) {
      this.fail(error);
    }
  }
}
