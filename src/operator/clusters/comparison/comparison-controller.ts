/**
 * Compares the members of embedded clusters with a snapshot. It takes no lock, and the hashing runs beside the
 * reconciles.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { Comparison } from '../../../api/comparison.ts';
import { setCondition } from '../../../api/conditions.ts';
import { raftCluster, raftSnapshot } from '../../../api/kinds.ts';
import { OUTVOTED } from '../../../api/snapshot.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import { judgeArchive } from '../../resources/backups/restorable.ts';
import { writeRecord } from '../../resources/conditions/outcome.ts';
import { type Dependencies, selections, writeClusterStatus } from '../../resources/dependencies.ts';
import { podReady } from '../../resources/pods/pods.ts';
import { warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { Polls } from '../../runtime/polls.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  watch,
} from '../../runtime/runtime-types.ts';
import { askHashes } from './ask-hashes.ts';
import { findDueSnapshot, findOutvoted, recordOutcome } from './comparison-plan.ts';

const COMPARISON_CONTROLLER = 'comparison';
/** Many clusters take their snapshots at the same time, and may share nodes and disks. */
const MAX_CLUSTERS = 4;
const CERTIFICATES_RECHECK_MS = 2_000;

export function comparisonController(deps: Dependencies) {
  const { client, views, clock } = deps;
  const { own } = selections(deps.namespace);
  const attempts = new Polls<Comparison>({
    clock,
    everyMs: () => undefined,
    // Each call has a limit of its own, by the size of the data.
    timeoutMs: DAY_MS,
    concurrency: MAX_CLUSTERS,
    wake: (key) => deps.manager.enqueue(COMPARISON_CONTROLLER, key),
  });

  async function reconcile(key: Key, { now }: ReconcileContext): Promise<ReconcileResult> {
    const cluster = views.clusters.get(key);
    const due = cluster && findDueSnapshot(cluster, views.snapshots.byIndex('cluster', key), new Date(now));
    if (!due) attempts.ask(key, []);
    if (cluster) await markOutvoted(cluster, new Date(now));
    if (!due) return {};
    // An operator that has just started has not read them yet.
    if (deps.certificates.of(cluster) === undefined) return { requeueAfterMs: CERTIFICATES_RECHECK_MS };
    const before = cluster.status?.comparison;
    const ask = async (signal: AbortSignal) =>
      recordOutcome(before, due, await askHashes(deps.engine('Embedded'), findEndpoints(cluster), due, signal));
    // A newer snapshot does not end a running attempt, or none would finish where snapshots are frequent.
    attempts.ask(key, [{ id: key, of: `${cluster.metadata.uid} ${due.clusterId} ${before?.snapshotTime}`, ask }]);
    const comparison = attempts.answer(key, key)?.value;
    if (comparison === undefined) return {};
    await writeClusterStatus(deps, cluster, { ...cluster.status, comparison });
    const { obstacle, verdict } = comparison;
    if (obstacle === undefined && verdict?.oddMembers)
      deps.events.record(cluster, warning('MembersDiffer', 'CompareMembers', verdict.message));
    return {};
  }

  const findEndpoints = (cluster: Live<RaftCluster>) =>
    new Map(
      cluster.status?.members?.map(({ name }) => {
        const pod = views.pods.get(keyBeside(cluster, name));
        return [name, pod && podReady(pod) ? deps.certificates.endpoint(cluster, pod) : undefined];
      }),
    );

  async function markOutvoted(cluster: Live<RaftCluster>, now: Date): Promise<void> {
    const snapshots = views.snapshots.byIndex('cluster', keyOf(cluster));
    for (const [snapshot, message] of findOutvoted(cluster.status?.comparison, snapshots)) {
      const { metadata, status } = snapshot;
      const mark = { type: OUTVOTED, status: 'True', reason: 'MembersDiffer', message } as const;
      const conditions = [
        ...setCondition(status?.conditions, { ...mark, observedGeneration: metadata.generation }, now),
      ];
      await writeRecord(client, raftSnapshot, views.snapshots, snapshot, { ...status, conditions });
      deps.events.record(snapshot, warning(mark.reason, 'CompareMembers', message));
    }
  }

  const summarize = ({ metadata, status }: RaftCluster) => [
    metadata.generation,
    status?.clusterId,
    status?.operation?.type,
    status?.comparison,
  ];
  const definition: ControllerDefinition<RaftCluster> = {
    name: COMPARISON_CONTROLLER,
    kind: raftCluster,
    selector: own,
    changed: (before, after) => !same(summarize(before), summarize(after)),
    watches: [
      watch({
        kind: raftSnapshot,
        selector: own,
        keys: (snapshot) => [keyBeside(snapshot, snapshot.spec.clusterName)],
        changed: (before, after) => judgeArchive(before) !== judgeArchive(after),
      }),
    ],
    workers: deps.workers,
    reconcile,
  };
  return { definition, close: () => attempts.close() };
}
