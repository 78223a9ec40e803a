/** What a member serves: a route for each method, whichever protocol carries it. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { EtcdError } from './errors.ts';
import { status } from './status.ts';

/**
 * The client of a call. Token and name matter only where members have users, so they are looked up when they are read.
 */
export interface Caller {
  /** The token of a user who has signed in. */
  readonly token: string | undefined;
  /** The common name in the client's certificate: empty if it has none, undefined without a certificate. */
  readonly commonName: string | undefined;
  /** The client wants responses only while there is a leader, and streams to end when there is none. */
  readonly requiresLeader: boolean;
  /** The gRPC metadata of the call, by name. Absent for other protocols. */
  readonly metadata?: (name: string) => string | undefined;
  /** Calls `listener`, once at most, when the client has gone before it got the response. */
  onGone(listener: () => void): void;
  /** The call has ended, so work for it is wasted. */
  readonly isGone?: boolean;
  /** The same object for all calls on one connection. */
  readonly connection?: object;
}

/** A response that its route has encoded. Call `release` once: when it was sent, or never will be. */
export class EncodedResponse {
  readonly bytes: Buffer;
  readonly release: () => void;

  constructor(bytes: Buffer, release: () => void) {
    this.bytes = bytes;
    this.release = release;
  }
}

/** A call of a method that streams: the server sends many responses, and the client may send many requests. */
export interface StreamingCall<Q, R> {
  readonly caller: Caller;
  /**
   * False: the client accepts no more for now, and the next response has to wait for `onDrain`. This one is sent all
   * the same. `onSent` is called when it was sent.
   */
  send(response: R, onSent?: () => void): boolean;
  /** Sends several responses for little more than the cost of one. Only gRPC has this. */
  sendAll?(responses: readonly R[], onSent?: () => void): boolean;
  /**
   * Accepts no more requests until `resume`. Otherwise a client could go on asking for responses that it does not read.
   */
  pause?(): void;
  resume?(): void;
  /** Sends a header with the initial metadata. To be called before anything else is sent. */
  sendHeader(name: string, value: string): void;
  /** Without an error, the client gets the status OK. */
  end(error?: unknown): void;
  /** To be called once, before the handler returns. */
  listen(listener: CallListener<Q>): void;
}

export interface CallListener<Q> {
  onRequest(request: Q): void;
  /** The client sends no more requests. It may still read responses. */
  onHalfClose(): void;
  onDrain(): void;
  /** The call has ended. Called once, as the last of these. */
  onEnd(): void;
}

/**
 * Gets the outcome of a call without a promise. One of the two functions is called, once, perhaps before `performFast`
 * returns.
 */
export interface Responder {
  /** `message`: the encoded response. */
  respond(message: Buffer): void;
  reject(error: unknown): void;
}

export interface UnaryRoute<Q, R> {
  readonly kind: 'unary';
  readonly method: MethodDefinition<Q, R>;
  readonly perform: (request: Q, caller: Caller) => Promise<R | EncodedResponse>;
  /**
   * A faster `perform` for the most common requests, of which there are tens of thousands a second. False: it did
   * nothing, and `perform` has to serve the request. Throws where `perform` would reject.
   */
  readonly performFast?: ((message: Buffer, responder: Responder) => boolean) | undefined;
}

export interface StreamMethod<Q, R> extends MethodDefinition<Q, R> {
  /**
   * Replaces `responseSerialize` for long messages. The parts are not copied, so they must not change until the message
   * has left.
   */
  readonly responseParts?: (response: R) => readonly [first: Buffer, ...rest: Buffer[]];
}

export interface StreamRoute<Q, R> {
  readonly kind: 'stream';
  readonly method: StreamMethod<Q, R>;
  readonly open: (call: StreamingCall<Q, R>) => void;
}

// biome-ignore lint/suspicious/noExplicitAny: a list holds routes of all messages, and each was checked where it was made.
export type Route = UnaryRoute<any, any> | StreamRoute<any, any>;

/** `perform` rejects with an `EtcdError` where etcd has an error for the case. Any other error becomes INTERNAL. */
export function unary<Q, R>(
  method: MethodDefinition<Q, R>,
  perform: UnaryRoute<Q, R>['perform'],
  performFast?: UnaryRoute<Q, R>['performFast'],
): Route {
  return { kind: 'unary', method, perform, performFast };
}

export function stream<Q, R>(method: StreamMethod<Q, R>, open: StreamRoute<Q, R>['open']): Route {
  return { kind: 'stream', method, open };
}

/** The status and message that a client gets for an error. */
export function statusOf(error: unknown): { readonly code: status; readonly details: string } {
  if (error instanceof EtcdError) return { code: error.status, details: error.message };
  return { code: status.INTERNAL, details: error instanceof Error ? error.message : String(error) };
}

/** With the message of Go's gRPC, and so of etcd. */
export const tooLarge = (bytes: number, max: number): EtcdError =>
  new EtcdError(
    'ETCD_REQUEST_TOO_LARGE',
    status.RESOURCE_EXHAUSTED,
    `grpc: received message larger than max (${bytes} vs. ${max})`,
  );
