/** The order in which a compaction's plan is carried out, and what happens when members refuse a step. */
import { expect, test } from '@jest/globals';
import { raftCompaction } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { EngineError } from '../../../src/base/engine-error.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import { ApiError } from '../../../src/kube/errors.ts';
import type { KubeObject, Live } from '../../../src/kube/objects.ts';
import { act } from '../../../src/operator/compaction/compaction-actions.ts';
import { RunMemory } from '../../../src/operator/compaction/compaction-memory.ts';
import type { CompactionSeen } from '../../../src/operator/compaction/compaction-observe.ts';
import type { CompactionAction } from '../../../src/operator/compaction/compaction-plan.ts';
import { contextOf, fakeDependencies } from '../resources/fake-dependencies.ts';
import { clusterOf, formedStatus, meta } from '../resources/objects.ts';

const compaction = { apiVersion, kind: raftCompaction.kind, metadata: meta('x'), spec: { clusterName: 'c' } } as Live;
const actions: readonly CompactionAction[] = [
  { kind: 'lock', operation: { type: 'Compaction', since: '2026-11-22T00:00:00Z' } },
  { kind: 'status', status: {} },
  { kind: 'step', step: { kind: 'compact', revision: 7, history: 'all is kept' } },
];

/** The requests to the API server and the calls to members. `refusal` is the members' error. */
async function carriedOut(memory: RunMemory, { refusal, locked }: { refusal?: EngineError; locked?: Error } = {}) {
  const done: string[] = [];
  const deps = fakeDependencies({
    client: {
      replace: async (_: unknown, object: KubeObject) => {
        done.push(`${object.kind} status`);
        if (locked && object.kind === 'RaftCluster') throw locked;
        return object;
      },
    },
  });
  const engine: Partial<Engine> = {
    compact: async (_, revision) => {
      done.push(`compact ${revision}`);
      if (refusal) throw refusal;
    },
  };
  const seen = { compaction, cluster: clusterOf('c', {}, formedStatus), live: { engine } } as unknown as CompactionSeen;
  await act(deps, memory, seen, actions, contextOf(deps)).catch((error) => done.push((error as Error).name));
  return done;
}

test('the lock names each step before it is done, and the run its result afterwards', async () => {
  const done = await carriedOut(new RunMemory());
  expect(done).toEqual(['RaftCluster status', 'RaftCompaction status', 'compact 7', 'RaftCompaction status']);
});

test('without the lock no step is taken', async () => {
  const locked = new ApiError('PUT raftclusters', 409);
  expect(await carriedOut(new RunMemory(), { locked })).toEqual(['RaftCluster status', 'ApiError']);
});

test('a refusal by the members is remembered, for the next plan to report', async () => {
  const memory = new RunMemory();
  const refusal = new EngineError('ENGINE_BUSY', 'another one');
  expect(await carriedOut(memory, { refusal })).toEqual(['RaftCluster status', 'RaftCompaction status', 'compact 7']);
  expect(memory.failure(0)).toMatchObject({ of: 'compact', refusal: 'MembersBusy' });
});
