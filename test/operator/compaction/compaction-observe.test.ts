/** When the members of a cluster are asked for a compaction, and which of their answers count. */
import { expect, test } from '@jest/globals';
import { raftCompaction, withDefaults } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { EngineError } from '../../../src/base/engine-error.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import { RunMemory } from '../../../src/operator/compaction/compaction-memory.ts';
import { observeCompaction } from '../../../src/operator/compaction/compaction-observe.ts';
import { RevisionMemory } from '../../../src/operator/compaction/revision-history.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';
import { clusterOf, formedStatus, listOf, memberPod, meta, snapshotOf, view, viewsOf } from '../resources/objects.ts';

/** Reconciles a cluster of three members once. */
async function look(views: object = {}, engine: Partial<Engine> = {}, work: object = { keepRevisions: 1 }) {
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
    metadata: meta('x'),
    spec: { clusterName: 'c', ...work },
  }) as Parameters<typeof observeCompaction>[3];
  const { signal } = new AbortController();
  return {
    seen: await observeCompaction(deps, new RunMemory(), new RevisionMemory(), compaction, signal),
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
