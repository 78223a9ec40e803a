/**
 * A client may sign in with one member and call another at once. That one may not have applied the token yet. The call then waits until it
 * has, before the user is checked.
 */
import type { Caller, CallListener, Route, StreamingCall } from '../../../etcd/routes.ts';

/** Undefined: there is nothing to wait for. */
export type Arrival = (caller: Caller) => Promise<void> | undefined;

export function afterArrival(route: Route, arrival: Arrival): Route {
  if (route.kind === 'unary') {
    const { perform } = route;
    return {
      ...route,
      perform: (request, caller) => arrival(caller)?.then(() => perform(request, caller)) ?? perform(request, caller),
    };
  }
  const { open } = route;
  return {
    ...route,
    open: (call) => {
      const arriving = arrival(call.caller);
      if (arriving === undefined) open(call);
      else openLater(call, arriving, open);
    },
  };
}

/** Requests and other events that come meanwhile are kept, and passed on when the call begins. */
function openLater<Q, R>(
  call: StreamingCall<Q, R>,
  arriving: Promise<void>,
  open: (call: StreamingCall<Q, R>) => void,
): void {
  let listener: CallListener<Q> | undefined;
  let said: ((listener: CallListener<Q>) => void)[] = [];
  const say = (event: (listener: CallListener<Q>) => void): void => {
    if (listener === undefined) said.push(event);
    else event(listener);
  };
  call.listen({
    onRequest: (request) => say((one) => one.onRequest(request)),
    onHalfClose: () => say((one) => one.onHalfClose()),
    onDrain: () => say((one) => one.onDrain()),
    onEnd: () => say((one) => one.onEnd()),
  });
  // What has come already is kept; more may wait with the client.
  call.pause?.();
  const begin = (): void => {
    call.resume?.();
    let given: CallListener<Q> | undefined;
    open({
      ...call,
      listen: (one) => {
        given = one;
      },
    });
    listener = given;
    if (given === undefined) return;
    for (const event of said) event(given);
    said = [];
  };
  arriving.then(begin).catch((error: unknown) => call.end(error));
}
