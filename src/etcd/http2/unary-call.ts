/** A gRPC call with one request and one response. */
import { EncodedResponse, type Responder, type UnaryRoute } from '../routes.ts';
import { status } from '../status.ts';
import { GrpcCall, grpcType, malformed, trailersOf } from './grpc-call.ts';

export class UnaryCall extends GrpcCall<UnaryRoute<unknown, unknown>> implements Responder {
  #message: Buffer | undefined;
  #isRunning = false;
  /** Called when a response that had to wait was sent, or when the client has gone. */
  #onSent: (() => void) | undefined;

  protected get waitingBytes(): number {
    return this.stream.halfClosedRemote ? 0 : (this.#message?.length ?? 0);
  }

  onData(bytes: Buffer): void {
    this.read(bytes, (message) => {
      if (this.#message !== undefined) throw malformed('more than one message');
      this.#message = message;
    });
  }

  onEnd(): void {
    if (this.isEnded) return;
    try {
      const message = this.#message;
      if (message === undefined || this.reader.bufferedBytes > 0) throw malformed('the message ends too early');
      this.#message = undefined;
      this.hold();
      this.#isRunning = this.served.route.performFast?.(message, this) === true;
      if (this.#isRunning) this.served.options.calls.receivedBytes += message.length;
      else this.#perform(message);
    } catch (error) {
      this.fail(error);
    }
  }

  #perform(message: Buffer): void {
    const result = this.served.route.perform(this.decode(message), this);
    this.#isRunning = true;
    result.then(
      (response) => {
        if (this.isEnded && response instanceof EncodedResponse) response.release();
        this.#finish(() => this.#sendResponse(response));
      },
      (error: unknown) => this.reject(error),
    );
  }

  onDrain(): void {}

  override onAborted(): void {
    super.onAborted();
    this.#onSent?.();
  }

  protected override end(code: status): boolean {
    const isNew = super.end(code);
    // The call is still running on the member, although the client has gone.
    if (isNew && this.#isRunning) this.connection.abandoned++;
    return isNew;
  }

  respond(message: Buffer): void {
    this.#finish(() => this.#sendMessage(message));
  }

  reject(error: unknown): void {
    if (this.isEnded) this.connection.abandoned--;
    this.#isRunning = false;
    this.fail(error);
  }

  #finish(send: () => void): void {
    if (this.isEnded) {
      this.connection.abandoned--;
      return;
    }
    this.#isRunning = false;
    this.end(status.OK);
    const { connection } = this;
    const { unread } = this.served.options;
    const sendLate = (): void => {
      connection.postponed--;
      send();
    };
    if (unread.isFull && unread.postpone(connection, sendLate)) connection.postponed++;
    else send();
  }

  #sendResponse(response: unknown): void {
    if (response instanceof EncodedResponse) {
      this.#sendMessage(response.bytes, response.release);
      return;
    }
    let message: Buffer;
    try {
      message = this.served.route.method.responseSerialize(response);
    } catch (error) {
      this.stream.sendHeadersOnly([grpcType, ...trailersOf(error).fields]);
      return;
    }
    this.#sendMessage(message);
  }

  #sendMessage(message: Buffer, onSent?: () => void): void {
    const { options } = this.served;
    options.calls.sentBytes += message.length;
    if (this.stream.isClosed || this.stream.hasRoomFor(message.length)) {
      this.stream.sendGrpcResponse(message);
      onSent?.();
      return;
    }
    const release = options.unread.hold(this.connection, message.length);
    this.#onSent = () => {
      this.#onSent = undefined;
      release();
      onSent?.();
    };
    this.stream.sendGrpcResponse(message, () => this.#onSent?.());
  }
}
