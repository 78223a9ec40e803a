/** When the members of a cluster are asked for a compaction, and which of their answers count. */
import { expect, test } from '@jest/globals';
import { raftCompaction, withDefaults } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { EngineError } from '../../../src/base/engine-error.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { RunMemory } from '../../../src/operator/compaction/compaction-memory.ts';
import { observeCompaction } from '../../../src/operator/compaction/compaction-observe.ts';
import { RevisionMemory } from '../../../src/operator/compaction/revision-history.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';
import {
  clusterOf,
  condition,
  formedStatus,
  listOf,
  memberPod,
  meta,
  now,
  policyOf,
  snapshotOf,
  view,
  viewsOf,
} from '../resources/objects.ts';

/** Reconciles a cluster of three members once. */
async function look(
  views: object = {},
  engine: Partial<Engine> = {},
  work: object = { keepRevisions: 1 },
  polled: object = {},
) {
  const answers = new Map([...viewsOf('c')].map(([name, { status }]) => [name, { ...status!, ...polled }]));
  const statuses = [...viewsOf('c').values()].map(({ status }) => status!);
  let asked = 0;
  const deps = fakeDependencies({
    engine: {
      status: async ({ url }) => {
        asked++;
        return statuses[Number(/\.(\d):/.exec(url)![1]) - 1]!;
      },
      members: async () => listOf('c'),
      ...engine,
    },
    views: {
      clusters: view(clusterOf('c', {}, formedStatus)),
      pods: view(...[0, 1, 2].map((ordinal) => memberPod('c', ordinal))),
      ...views,
    },
  });
  const compaction = withDefaults(raftCompaction, {
    apiVersion,
    kind: raftCompaction.kind,
    metadata: meta('x', { creationTimestamp: timestamp(now) }),
    spec: { clusterName: 'c', ...work },
  }) as Parameters<typeof observeCompaction>[4];
  const { signal } = new AbortController();
  return {
    seen: await observeCompaction(deps, new RunMemory(), new RevisionMemory(), () => answers, compaction, signal),
    asked: () => asked,
  };
}

test('members are asked only if their answers decide the next step', async () => {
  const { seen, asked } = await look();
  expect(seen.live).toMatchObject({ leader: { name: 'c-0' }, present: { length: 3 } });
  expect(asked()).toBe(3);
});

test.each([
  ['there is no cluster', { clusters: view() }, []],
  [
    'a snapshot is being taken',
    { snapshots: view(snapshotOf('n', {}, { startTime: '2026-11-22T02:00:00Z' })) },
    ['RaftSnapshot "n"'],
  ],
])('and not when %s', async (_, views, readers) => {
  const { seen, asked } = await look(views);
  expect(seen).toMatchObject({ readers });
  expect([seen.live, asked()]).toEqual([undefined, 0]);
});

const urgent = { keepRevisions: 10, urgentBecause: 'it is near its quota' };
const using = (percent: number) => ({ revision: 100, sizeInUseBytes: percent, quotaBytes: 100 });
const alarmed = { ...using(50), alarms: [{ type: 'NoSpace', memberId: '0a' }] };
const ago = (seconds: number) => timestamp(new Date(now.getTime() - seconds * 1000));
const saver = (spec = {}, status = {}) =>
  policyOf(spec, { conditions: [condition('Ready', 'True', 'Scheduled')], ...status });
const taken = (revision: number, clusterId = formedStatus.clusterId) => {
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  const status = { conditions, completionTime: ago(9e5), key: 'a.snap', revision, clusterId };
  return snapshotOf('n', {}, status, { creationTimestamp: ago(9e5) });
};
const ordered = snapshotOf('n', {}, {}, { creationTimestamp: ago(0) });
const series = (first: number, last: number) => ({
  snapshotsNearQuota: { firstTime: ago(first), lastTime: ago(last) },
});

test.each<[string, { policy?: Live; snapshot?: Live; polled?: object; work?: object }, string | undefined]>([
  ['no snapshot has the old revisions', { snapshot: taken(89) }, 'p'],
  ['only one of other data has them', { snapshot: taken(500, 'other') }, 'p'],
  ['a snapshot has them', { snapshot: taken(90) }, undefined],
  ['one was tried for this run', { snapshot: snapshotOf('n', {}, { completionTime: ago(0) }) }, undefined],
  ['its own is not in the cache, although the pause has begun', { policy: saver({}, series(0, 0)) }, 'p'],
  ['its own has not begun, although the pause has', { policy: saver({}, series(0, 0)), snapshot: ordered }, 'p'],
  ['its own cannot begin, since the store is not ready', { policy: policyOf(), snapshot: ordered }, undefined],
  ['changes are archived', { policy: saver({ changes: {} }) }, undefined],
  ['the store is not ready', { policy: policyOf() }, undefined],
  ['the policy is suspended', { policy: saver({ suspend: true }) }, undefined],
  ['such snapshots pause', { policy: saver({}, series(900, 400)) }, undefined],
  ['their pause has ended', { policy: saver({}, series(900, 500)) }, 'p'],
  ['94 % are in use', { polled: using(94) }, 'p'],
  ['95 % are in use', { polled: using(95) }, undefined],
  ['the alarm is active', { polled: alarmed }, undefined],
  ['it deletes no revision', { work: { defragment: {}, urgentBecause: 'it is near its quota' } }, undefined],
  ['a user has ordered it', { work: { keepRevisions: 10 } }, undefined],
])('the snapshot that a compaction waits for, if %s', async (_, given, expected) => {
  const { policy = saver(), snapshot, polled = using(85), work = urgent } = given;
  const { seen } = await look(
    { policies: view(policy), snapshots: view(...(snapshot ? [snapshot] : [])) },
    {},
    work,
    polled,
  );
  expect([seen.awaitedPolicy, seen.live === undefined]).toEqual([expected, expected !== undefined]);
});

test.each([
  [using(94), ['RaftSnapshot "n"']],
  [using(95), []],
  [alarmed, []],
  [{ ...alarmed, leaderId: undefined }, ['RaftSnapshot "n"']],
])('an urgent compaction waits for a running snapshot only while there is room: %j', async (polled, readers) => {
  const running = snapshotOf('n', {}, { startTime: ago(5), conditions: [condition('Complete', 'False', 'Running')] });
  expect((await look({ snapshots: view(running) }, {}, urgent, polled)).seen.readers).toEqual(readers);
});

test('members measure their unused space when it decides the next step', async () => {
  let counted = 0;
  const countFreed = async () => {
    counted++;
  };
  await look({}, { countFreed });
  expect(counted).toBe(0);
  await look({}, { countFreed }, { defragment: { freeRatioPercent: 30, minReclaimBytes: 1 } });
  expect(counted).toBe(1);
});

test('a removed member that still runs does not count', async () => {
  const { seen } = await look({}, { members: async () => listOf('c', 2) });
  expect(seen.live).toMatchObject({ present: [{ name: 'c-0' }, { name: 'c-1' }] });
});

test('it waits for members that refuse the operator', async () => {
  const members = async () => {
    throw new EngineError('ENGINE_FORBIDDEN', 'permission denied');
  };
  expect((await look({}, { members })).seen.live).toMatchObject({ refusal: 'AuthenticationRequired' });
});
