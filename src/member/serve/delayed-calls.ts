/** Makes calls wait before their route sees them: for a token that the member has not applied yet, or for its start. */
import type { Caller, CallListener, Route, StreamingCall } from '../../etcd/routes.ts';

/** Undefined: there is nothing to wait for. A stream has no `request` yet. */
export type Arrival = (caller: Caller, request?: unknown) => Promise<void> | undefined;

export function afterArrival(route: Route, arrival: Arrival): Route {
  if (route.kind === 'unary') {
    const { perform } = route;
    return {
      ...route,
      perform: (request, caller) =>
        arrival(caller, request)?.then(() => perform(request, caller)) ?? perform(request, caller),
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
    onRequest: (request) => say((target) => target.onRequest(request)),
    onHalfClose: () => say((target) => target.onHalfClose()),
    onDrain: () => say((target) => target.onDrain()),
    onEnd: () => say((target) => target.onEnd()),
  });
  // What has come already is kept; more may wait with the client.
  call.pause?.();
  const begin = (): void => {
    call.resume?.();
    let given: CallListener<Q> | undefined;
    open({
      ...call,
      listen: (added) => {
        given = added;
      },
    });
    listener = given;
    if (given === undefined) return;
    for (const event of said) event(given);
    said = [];
  };
  arriving.then(begin).catch((error: unknown) => call.end(error));
}
