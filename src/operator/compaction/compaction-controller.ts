/** Reconciles RaftCompactions: one at a time for each cluster, under the cluster's one lock. */
import type { RaftCluster } from '../../api/cluster.ts';
import type { RaftCompaction } from '../../api/compaction.ts';
import { raftCluster, raftCompaction, raftRestore, raftSnapshot } from '../../api/kinds.ts';
import { targetName } from '../../api/restore.ts';
import type { ScheduledRun } from '../../api/scheduled.ts';
import { isConflict } from '../../kube/errors.ts';
import { type Key, keyOf, type Live } from '../../kube/objects.ts';
import { type Dependencies, selections } from '../resources/dependencies.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../runtime/runtime-types.ts';
import { act } from './compaction-actions.ts';
import { RunMemory } from './compaction-memory.ts';
import { observeCompaction } from './compaction-observe.ts';
import { hasEnded, planCompaction } from './compaction-plan.ts';
import type { RevisionMemory } from './revision-history.ts';
import type { SampleSource } from './revision-sampler.ts';

const COMPACTION_CONTROLLER = 'compaction';

const CONFLICT_RETRY_MS = 50;

/** `revisions`: which revision each cluster has reached at what time. */
export function compactionController(
  deps: Dependencies,
  revisions: RevisionMemory,
  members: SampleSource['members'],
): ControllerDefinition<RaftCompaction> {
  const { views } = deps;
  const runs = new Map<Key, RunMemory>();

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const compaction = views.compactions.get(key);
    if (!compaction) {
      runs.delete(key);
      return {};
    }
    const memory = runs.get(key) ?? new RunMemory();
    runs.set(key, memory);
    const observed = await observeCompaction(deps, memory, revisions, members, compaction, context.signal);
    const { actions, requeueAfterMs } = planCompaction(observed, new Date(context.now));
    try {
      await act(deps, memory, observed, actions, context);
    } catch (error) {
      if (isConflict(error)) return { requeueAfterMs: CONFLICT_RETRY_MS };
      throw error;
    }
    if (hasEnded(views.compactions.get(key) ?? compaction)) runs.delete(key);
    return { requeueAfterMs };
  }

  return {
    name: COMPACTION_CONTROLLER,
    kind: raftCompaction,
    selector: selections(deps.namespace).own,
    watches: watchesOf(deps),
    workers: deps.workers,
    reconcile,
  };
}

function watchesOf({ namespace, views }: Dependencies): Watch[] {
  const { own } = selections(namespace);
  const ofCluster = (cluster: Key): readonly Key[] =>
    views.compactions.cache
      .byIndex('cluster', cluster)
      .filter((compaction) => !hasEnded(compaction))
      .map(keyOf);
  const ended = (before: Live<ScheduledRun>, after: Live<ScheduledRun>) =>
    before.status?.completionTime !== after.status?.completionTime;
  return [
    watch({
      kind: raftCluster,
      selector: own,
      keys: (cluster) => ofCluster(keyOf(cluster)),
      changed: (before, after) => stage(before) !== stage(after),
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: ({ metadata, spec }) => ofCluster(keyOf({ namespace: metadata.namespace ?? '', name: spec.clusterName })),
      changed: ended,
    }),
    watch({
      kind: raftRestore,
      selector: own,
      keys: (restore) => ofCluster(keyOf({ namespace: restore.metadata.namespace ?? '', name: targetName(restore) })),
      changed: (before, after) => ended(before, after) || !before.status?.restored !== !after.status?.restored,
    }),
  ];
}

/** The fields of a cluster that matter to its compactions. */
function stage({ metadata, spec, status }: Live<RaftCluster>): string {
  const { holder, type } = status?.operation ?? {};
  return [metadata.deletionTimestamp, spec.paused, spec.replicas, status?.formed, status?.clusterId, holder, type].join(
    ' ',
  );
}
