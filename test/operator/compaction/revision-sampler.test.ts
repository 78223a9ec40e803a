import { expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../src/api/cluster.ts';
import { findAtTime } from '../../../src/archives/moments/find-moment.ts';
import { createLog } from '../../../src/base/log.ts';
import type { MemberStatus } from '../../../src/engines/engine.ts';
import type { ConfigMap } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { openRevisionMemory, RevisionSampler } from '../../../src/operator/compaction/revision-sampler.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { namespaceIsTerminating } from '../../kube/terminating.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';

/** An operator with one cluster, whose member is asked every three seconds. */
function world(spec: object = {}) {
  const clock = manualClock();
  const metadata = { name: 'c', namespace: 'ns', uid: 'uid' };
  const cluster = { metadata, spec, status: { clusterId: 'id' } } as Live<RaftCluster>;
  const state = { revision: 2, answer: {} as Partial<MemberStatus>, writes: 0, refusal: undefined as unknown };
  const lines: string[] = [];
  let stored: ConfigMap | undefined;
  const write = async (map: ConfigMap) => {
    if (state.refusal) throw state.refusal;
    state.writes++;
    stored = map;
    return map;
  };
  const deps = fakeDependencies({
    clock,
    client: {
      create: (_: unknown, map: ConfigMap) => write(map),
      patch: (_: unknown, __: unknown, patch: ConfigMap) => write({ ...stored, ...patch }),
    },
    views: { clusters: { cache: { list: () => [cluster] } }, configMaps: { get: () => stored, wrote: () => {} } },
  });
  const poll = () => {
    state.answer = { clusterId: 'id', leaderId: 'm', revision: state.revision };
    clock.after(3_000, poll);
  };
  poll();
  const source = { acts: () => true, members: () => new Map([['c-0', state.answer as MemberStatus]]) };
  const start = () => {
    const memory = openRevisionMemory(deps);
    const stop = new AbortController();
    const done = new RevisionSampler(deps, memory, source, createLog({ write: (line) => lines.push(line) })).run(
      stop.signal,
    );
    return {
      find: (time: number) =>
        findAtTime(
          memory.ofAllLineages(cluster).map((one) => ({ ...one, time: Date.parse(one.time) })),
          time,
        ),
      stop: () => {
        stop.abort();
        return done;
      },
    };
  };
  return { clock, state, lines, start };
}

test('a time is resolved within one poll, also after a restart, with one write a minute', async () => {
  const { clock, state, start } = world();
  const first = start();
  const begun = clock.now();
  // A client writes every second.
  for (let second = 0; second < 200; second++) {
    await clock.advance(1_000);
    state.revision++;
  }
  expect(state.writes).toBe(3);
  await first.stop();
  const second = start();
  for (let seconds = 1; seconds < 200; seconds++) {
    const found = second.find(begun + seconds * 1000);
    expect(found).not.toHaveProperty('notes');
    expect([0, 1, 2, 3, 4]).toContain(2 + seconds - found.revision);
  }
  await second.stop();
});

test('a quiet cluster costs no write, and its times are known across a restart', async () => {
  const { clock, state, start } = world();
  const first = start();
  await clock.advance(61_000);
  expect(state.writes).toBe(1);
  await clock.advance(900_000);
  await first.stop();
  await clock.advance(600_000);
  const second = start();
  await clock.advance(120_000);
  expect(state.writes).toBe(1);
  const quiet = clock.now();
  state.revision = 3;
  await clock.advance(5_000);
  // The first change after a quiet time is saved at once.
  expect(state.writes).toBe(2);
  for (const ago of [0, 600_000, 1_500_000]) expect(second.find(quiet - ago)).toEqual({ revision: 2 });
  await second.stop();
});

test('a write that is refused is tried again a minute later', async () => {
  const { clock, state, lines, start } = world();
  state.refusal = new Error('refused');
  const operator = start();
  await clock.advance(90_000);
  expect(lines).toEqual([expect.stringContaining('cannot save the times of revisions')]);
  state.refusal = undefined;
  await clock.advance(20_000);
  expect(state.writes).toBe(0);
  await clock.advance(20_000);
  expect(state.writes).toBe(1);
  await operator.stop();
});

test('a namespace that is being deleted is no reason for a warning', async () => {
  const { clock, state, lines, start } = world();
  state.refusal = namespaceIsTerminating;
  const operator = start();
  await clock.advance(90_000);
  await operator.stop();
  expect(lines).toEqual([]);
});

test('nothing is written for a paused cluster', async () => {
  const { clock, state, start } = world({ paused: true });
  const operator = start();
  await clock.advance(90_000);
  expect(operator.find(clock.now() - 30_000)).toEqual({ revision: 2 });
  await operator.stop();
  expect(state.writes).toBe(0);
});
