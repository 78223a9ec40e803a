import { afterEach, describe, expect, test } from '@jest/globals';
import { HealthCheckResponse_ServingStatus as Serving } from '../../../src/etcd/gen/health.ts';
import { healthMethods, methods } from '../../../src/etcd/methods.ts';
import { type Caller, type Route, type StreamingCall, stream, unary } from '../../../src/etcd/routes.ts';
import { Guard } from '../../../src/member/serve/call-guard.ts';

const state = { hasLeader: true, isLearner: false };
let guard: Guard;
afterEach(() => guard.stop());

const fresh = (): Guard => {
  Object.assign(state, { hasLeader: true, isLearner: false });
  guard = new Guard({ hasLeader: () => state.hasLeader, isLearner: () => state.isLearner, electionMs: 5 });
  return guard;
};

const caller = (requiresLeader: boolean): Caller => ({
  token: undefined,
  commonName: undefined,
  requiresLeader,
  onGone: () => {},
});

/** Opens a stream that only listens. Resolves to the way in which it ended. */
function open(route: Route, requiresLeader: boolean): Promise<unknown> {
  const ended = Promise.withResolvers<unknown>();
  let onEnd = (): void => {};
  const call: StreamingCall<unknown, unknown> = {
    caller: caller(requiresLeader),
    send: () => true,
    sendHeader: () => {},
    end: (error) => {
      onEnd();
      ended.resolve(error);
    },
    listen: (listener) => {
      onEnd = () => listener.onEnd();
    },
  };
  if (route.kind !== 'stream') throw new Error('not a stream');
  try {
    route.open(call);
  } catch (error) {
    ended.resolve(error);
  }
  return ended.promise;
}

const listening = (method: Parameters<typeof stream>[0] = healthMethods.watch as never): Route =>
  stream(method, (call) =>
    call.listen({ onRequest: () => {}, onHalfClose: () => {}, onDrain: () => {}, onEnd: () => {} }),
  );

describe('a client that requires a leader', () => {
  test('is answered while there is one, and refused without; other clients are always answered', async () => {
    const route = fresh().of(unary(healthMethods.check, async () => ({ status: Serving.SERVING })));
    const ask = async (requiresLeader: boolean): Promise<unknown> =>
      route.kind === 'unary' && route.perform({ service: '' }, caller(requiresLeader));
    expect(await ask(true)).toEqual({ status: 1 });
    state.hasLeader = false;
    await expect(ask(true)).rejects.toMatchObject({ code: 'ETCD_NO_LEADER' });
    expect(await ask(false)).toEqual({ status: 1 });
  });

  test('loses its streams after some election timeouts without a leader, and cannot open one', async () => {
    const route = fresh().of(listening());
    let isOpen = true;
    const indifferent = open(route, false).then(() => {
      isOpen = false;
    });
    const running = open(route, true);
    state.hasLeader = false;
    expect(await running).toMatchObject({ code: 'ETCD_NO_LEADER', message: 'etcdserver: no leader' });
    expect(await open(route, true)).toMatchObject({ code: 'ETCD_NO_LEADER' });
    expect(isOpen).toBe(true);
    void indifferent;
  });
});

test('a learner opens no stream except for a snapshot', async () => {
  const one = fresh();
  state.isLearner = true;
  expect(await open(one.of(listening()), false)).toMatchObject({ code: 'ETCD_NOT_SUPPORTED_FOR_LEARNER' });
  const snapshot = open(one.of(listening(methods.snapshot as never)), false);
  const still = Symbol('still open');
  expect(await Promise.race([snapshot, new Promise((resolve) => setImmediate(() => resolve(still)))])).toBe(still);
});
