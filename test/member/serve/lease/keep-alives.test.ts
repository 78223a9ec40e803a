import { expect, test } from '@jest/globals';
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '../../../../src/etcd/gen/rpc.ts';
import type { CallListener, StreamingCall } from '../../../../src/etcd/routes.ts';
import { keepAlive } from '../../../../src/member/serve/lease/keep-alives.ts';

function converse() {
  const sent: string[] = [];
  const events: string[] = [];
  const renewing: PromiseWithResolvers<number>[] = [];
  let listener: CallListener<LeaseKeepAliveRequest> | undefined;
  let takes = true;
  const call: StreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> = {
    caller: { token: undefined, commonName: undefined, requiresLeader: false, onGone: () => {} },
    sendHeader: () => {},
    send: ({ ID, TTL }) => {
      sent.push(`${ID}: ${TTL}`);
      return takes;
    },
    pause: () => events.push('pause'),
    resume: () => events.push('resume'),
    end: (error) => events.push(error === undefined ? 'end' : 'failed'),
    listen: (given) => {
      listener = given;
    },
  };
  keepAlive(call, {
    header: () => ({ clusterId: '1', memberId: '1', revision: 1, raftTerm: 1 }),
    renew: () => {
      const renewed = Promise.withResolvers<number>();
      renewing.push(renewed);
      return renewed.promise;
    },
    onEnd: () => {},
  });
  return {
    sent,
    events,
    renewing,
    listener: listener!,
    fill: () => {
      takes = false;
    },
  };
}

const turn = (): Promise<void> => new Promise((done) => setImmediate(done));

test('keep-alives are answered in order, whichever is renewed first, and the stream ends after the last', async () => {
  const { sent, events, renewing, listener } = converse();
  for (const ID of ['1', '2', '3']) listener.onRequest({ ID });
  listener.onHalfClose();
  renewing[1]!.resolve(20);
  renewing[2]!.resolve(0);
  await turn();
  expect([sent, events]).toEqual([[], []]);
  renewing[0]!.resolve(10);
  await turn();
  expect([sent, events]).toEqual([['1: 10', '2: 20', '3: 0'], ['end']]);
});

test('a client that does not read its answers is read from again only when it does', async () => {
  const { events, renewing, listener, fill } = converse();
  fill();
  listener.onRequest({ ID: '1' });
  renewing[0]!.resolve(10);
  await turn();
  expect(events).toEqual(['pause']);
  listener.onDrain();
  expect(events).toEqual(['pause', 'resume']);
});

test('a client that asks faster than leases can be renewed is slowed down', async () => {
  const { events, renewing, listener } = converse();
  for (let n = 0; n < 10_000; n++) listener.onRequest({ ID: `${n}` });
  expect(events).toEqual(['pause']);
  for (const { resolve } of renewing) resolve(10);
  await turn();
  expect(events).toEqual(['pause', 'resume']);
});
