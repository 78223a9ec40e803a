/**
 * Calls the services of this very member, as a client would do over the network, with the rights of the client that
 * caused the call.
 */
import type { MethodDefinition } from '@grpc/grpc-js';
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '../../../etcd/gen/rpc.ts';
import { methods } from '../../../etcd/methods.ts';
import {
  type Caller,
  type CallListener,
  EncodedResponse,
  type Route,
  type StreamRoute,
  type UnaryRoute,
} from '../../../etcd/routes.ts';

/** How many answers may wait before the watch is held back. */
const MAX_WAITING = 16;

export class LocalClient {
  readonly #routes: ReadonlyMap<string, Route>;

  constructor(routes: readonly Route[]) {
    this.#routes = new Map(routes.map((route) => [route.method.path, route]));
  }

  /** Rejects with an `EtcdError`. */
  async call<Q, R>(method: MethodDefinition<Q, R>, request: Q, caller: Caller): Promise<R> {
    const route = this.#routes.get(method.path) as UnaryRoute<unknown, R>;
    // It omits `isGone`: a lock's key is removed after its client has gone, and that takes the answers.
    const { token, commonName, requiresLeader } = caller;
    const local: Caller = { token, commonName, requiresLeader, onGone: (listener) => caller.onGone(listener) };
    // Some services want the request's bytes as well.
    const response = await route.perform(route.method.requestDeserialize(method.requestSerialize(request)), local);
    if (!(response instanceof EncodedResponse)) return response;
    response.release();
    return method.responseDeserialize(response.bytes);
  }

  /** Ends without an error when `signal` is aborted. Fails with an `EtcdError`. */
  async *watch(create: WatchCreateRequest, caller: Caller, signal: AbortSignal): AsyncGenerator<WatchResponse, void> {
    const route = this.#routes.get(methods.watch.path) as StreamRoute<WatchRequest, unknown>;
    const waiting: { readonly response: unknown; readonly onSent: (() => void) | undefined }[] = [];
    let listener: CallListener<WatchRequest> | undefined;
    let wake = (): void => {};
    let isOver = false;
    let failure: unknown;
    const over = (error?: unknown): void => {
      if (isOver) return;
      isOver = true;
      failure = error;
      wake();
      listener?.onEnd();
    };
    const onAbort = (): void => over();
    signal.addEventListener('abort', onAbort);
    try {
      route.open({
        caller,
        sendHeader: () => {},
        send: (response, onSent) => {
          waiting.push({ response, onSent });
          wake();
          return waiting.length < MAX_WAITING;
        },
        end: over,
        listen: (given) => {
          listener = given;
        },
      });
      listener?.onRequest({ requestUnion: { $case: 'createRequest', value: create } });
      while (!signal.aborted) {
        const next = waiting.shift();
        if (next !== undefined) {
          next.onSent?.();
          // The service has its own form for events, which are encoded once for many watches.
          yield methods.watch.responseDeserialize(route.method.responseSerialize(next.response));
          if (waiting.length === 0 && !isOver) listener?.onDrain();
        } else if (isOver) {
          break;
        } else {
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        }
      }
      if (failure !== undefined) throw failure;
    } finally {
      signal.removeEventListener('abort', onAbort);
      over();
    }
  }
}
