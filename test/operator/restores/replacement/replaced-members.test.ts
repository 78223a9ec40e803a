import { expect, test } from '@jest/globals';
import { formatDisarmed, notShutWords } from '../../../../src/base/lineage.ts';
import { findCure, replacedMembers } from '../../../../src/operator/restores/replacement/replaced-members.ts';
import { manualClock, settle } from '../../../base/manual-clock.ts';

test('the data of a large member are read whole, even if that takes five minutes, and only once', async () => {
  const clock = manualClock();
  const asked: string[] = [];
  const engine = {
    status: async () => ({ memberId: 'a', revision: 7, isLearner: false, alarms: [], members: [] }),
    recordsHash: async () => ({ hash: asked.push('hash') }),
    fingerprint: (_: unknown, __: number, { signal, timeoutMs }: { signal: AbortSignal; timeoutMs: number }) =>
      new Promise((resolve, reject) => {
        asked.push('whole');
        clock.after(300_000, () => resolve({ hash: 'all keys' }));
        clock.after(timeoutMs, reject);
        signal.addEventListener('abort', reject);
      }),
  };
  const certificates = { endpoint: () => ({ url: 'https://c-0:2379' }) };
  const polls = replacedMembers({ clock, engine: () => engine, certificates } as never, () => {});
  const cluster = { spec: { engine: { type: 'Etcd' } } } as never;
  const pods = [{ metadata: { name: 'c-0', uid: 'u' }, spec: {} }] as never;
  const said = () => polls.poll('ns/r', { step: 'Renewing', revision: 7, isWhole: true }, cluster, pods);
  said();
  await settle();
  await clock.advance(300_000);
  expect(said().members.map(({ data }) => data?.content)).toEqual(['all keys']);
  expect(asked).toEqual(['whole']);
  polls.close();
});

test('a member is asked for its hash as soon as it answers, and not before, without another reconcile', async () => {
  const clock = manualClock();
  const asked: number[] = [];
  const engine = {
    status: async () => {
      if (clock.monotonic() < 1_000) throw new Error('it still makes its data');
      return { memberId: 'a', revision: 7, isLearner: false, alarms: [], members: [] };
    },
    recordsHash: async () => ({ hash: asked.push(clock.monotonic()) }),
  };
  const certificates = { endpoint: () => ({ url: 'https://c-0:2379' }) };
  const polls = replacedMembers({ clock, engine: () => engine, certificates } as never, () => {});
  const cluster = { spec: { engine: { type: 'Etcd' } } } as never;
  polls.poll('ns/r', { step: 'Replacing', revision: 7 }, cluster, [
    { metadata: { name: 'c-0', uid: 'u' }, spec: {} },
  ] as never);
  await clock.advance(2_000);
  expect(asked).toEqual([1_000]);
  polls.close();
});

test('an etcd that still takes writes is not asked for its hash', async () => {
  const clock = manualClock();
  const alarms: object[] = [];
  let asked = 0;
  const engine = {
    status: async () => ({ memberId: 'a', revision: 9, isLearner: false, alarms, members: [] }),
    shut: async () => {},
    recordsHash: async () => ({ hash: ++asked }),
  };
  const certificates = { endpoint: () => ({ url: 'https://c-0:2379' }) };
  const polls = replacedMembers({ clock, engine: () => engine, certificates } as never, () => {});
  const cluster = { spec: { engine: { type: 'Etcd' } } } as never;
  const pods = [{ metadata: { name: 'c-0', uid: 'u' }, spec: {} }] as never;
  const countAsked = async () => {
    for (let round = 0; round < 2; round++) {
      polls.poll('ns/r', { step: 'Shutting', move: 'Shutting', revision: 7 }, cluster, pods);
      await clock.advance(1_000);
    }
    return asked;
  };
  expect(await countAsked()).toBe(0);
  alarms.push({ type: 'Shut', memberId: '73687574' });
  expect(await countAsked()).toBe(1);
  polls.close();
});

test.each([
  [formatDisarmed(2), { kind: 'disarmed', keptLineage: 2 }],
  [notShutWords, { kind: 'notShut' }],
  ['no space left on device', undefined],
])('a member has the verdict of its last message: %s', (message, verdict) => {
  const certificates = { endpoint: () => undefined };
  const polls = replacedMembers({ clock: manualClock(), engine: () => ({}), certificates } as never, () => {});
  const cluster = { spec: { engine: { type: 'Etcd' } } } as never;
  const crashed = {
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, message } },
  };
  const pods = [{ metadata: { name: 'c-0', uid: 'u' }, spec: {}, status: { containerStatuses: [crashed] } }] as never;
  expect(polls.poll('ns/r', { step: 'Returning' }, cluster, pods).members[0]!.alarmVerdict).toEqual(verdict);
  polls.close();
});

test.each([
  [false, 'Raise spec.engine.quotaBytes'],
  [true, 'Raise spec.podTemplate.resources.limits.memory'],
])('the cure of full members whose heap is full (%s) begins with: %s', (lacksHeap, words) => {
  const members = [{ name: 'c-0', status: { isFull: true, hasLeader: true, lacksHeap } }];
  expect(findCure({ members } as never, 'c')).toContain(words);
});
