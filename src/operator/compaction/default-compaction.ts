/** Compacts the clusters that we run and that have no policy, when they near their quota. */
import type { RaftCluster } from '../../api/cluster.ts';
import { raftCluster, raftCompaction } from '../../api/kinds.ts';
import { isAlreadyExists, isConflict } from '../../kube/errors.ts';
import { type Key, keyBeside, keyOf, type Live, refOf } from '../../kube/objects.ts';
import { type Dependencies, selections, writeClusterStatus } from '../resources/dependencies.ts';
import { carryOut } from '../runtime/carry-out.ts';
import { Refusals } from '../runtime/refusals.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  watch,
} from '../runtime/runtime-types.ts';
import { deleteCascading } from '../runtime/writes.ts';
import { type DefaultAction, type DefaultObserved, planDefaultCompaction } from './default-compaction-plan.ts';

export const DEFAULT_COMPACTION_CONTROLLER = 'defaultcompaction';

const CONFLICT_RETRY_MS = 50;

export function defaultCompactionController(
  deps: Dependencies,
  observe: (cluster: Live<RaftCluster>) => DefaultObserved['space'],
): ControllerDefinition<RaftCluster> {
  const { client, views } = deps;
  const { own } = selections(deps.namespace);
  const refusals = new Refusals(deps.clock);

  async function act(cluster: Live<RaftCluster>, action: DefaultAction, signal: AbortSignal): Promise<void> {
    switch (action.kind) {
      case 'create':
        views.compactions.wrote(await client.create(raftCompaction, action.run, { signal }));
        return;
      case 'delete':
        return deleteCascading(client, raftCompaction, refOf(keyOf(action.run)), action.run.metadata.uid, signal);
      case 'status':
        return writeClusterStatus(deps, cluster, action.status);
      case 'event':
        return deps.events.record(cluster, action.event);
    }
  }

  async function reconcile(key: Key, { now, signal }: ReconcileContext): Promise<ReconcileResult> {
    const cluster = views.clusters.get(key);
    if (!cluster) {
      refusals.forget(key);
      return {};
    }
    const observed = { cluster, space: observe(cluster), ...refusals.of(key) };
    const { actions, requeueAfterMs } = planDefaultCompaction(observed, new Date(now));
    try {
      await carryOut(actions, (action) => act(cluster, action, signal));
    } catch (error) {
      if (isConflict(error) || isAlreadyExists(error)) return { requeueAfterMs: CONFLICT_RETRY_MS };
      return refusals.note(key, error);
    }
    refusals.forget(key);
    return { requeueAfterMs };
  }

  return {
    name: DEFAULT_COMPACTION_CONTROLLER,
    kind: raftCluster,
    selector: own,
    // `watchQuotas` wakes a cluster when the default begins or ends to apply, and when it passes the threshold.
    changed: () => false,
    watches: [
      watch({
        kind: raftCompaction,
        selector: own,
        keys: (run) => [keyBeside(run, run.spec.clusterName)],
        changed: (before, after) => before.status?.completionTime !== after.status?.completionTime,
      }),
    ],
    workers: deps.workers,
    reconcile,
  };
}
