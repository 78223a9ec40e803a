/**
 * Reports the state of external clusters, whose members the operator does not run. It only looks, and writes nothing
 * but their status.
 */

import type { ExternalCluster } from '../../../api/cluster.ts';
import {
  raftCompaction,
  raftCompactionPolicy,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
} from '../../../api/kinds.ts';
import { targetName } from '../../../api/restore.ts';
import type { MemberStatus } from '../../../engines/engine.ts';
import { isConflict } from '../../../kube/errors.ts';
import { type Key, type KubeObject, keyBeside, keyOf, type ResourceType, refOf } from '../../../kube/objects.ts';
import { changesHealth, changesProblem, recordHealth } from '../../health/health.ts';
import { findDueTime } from '../../resources/backups/cluster-backups.ts';
import { findRelated, watchRelated } from '../../resources/backups/related.ts';
import { type Dependencies, externalCluster, selections, writeClusterStatus } from '../../resources/dependencies.ts';
import type { Seen } from '../../resources/external-members/external-members.ts';
import { holderEnded } from '../../resources/replacement/lock.ts';
import { Growth } from '../../resources/space/growth.ts';
import { findFullest } from '../../resources/space/space.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../../runtime/runtime-types.ts';
import { clusterEvents, worthWriting } from '../managed/shared-status.ts';
import { externalStatus, isTwinRecorded, scaleEvent } from './external-status.ts';
import { twinOf } from './twin.ts';

export const EXTERNAL_CONTROLLER = 'external';

/** How often to look if nothing happens: no event reports that the operator's certificate ends soon. */
const CALM_MS = 3_600_000;
/** No event reports that another RaftCluster with the same members is gone. */
const TWIN_MS = 60_000;
const UNCERTAIN_MS = 3_000;

export function externalController(deps: Dependencies): ControllerDefinition<ExternalCluster> {
  const { events, external, settings, views } = deps;
  const revisionWrittenAt = new Map<Key, number>();
  const growths = new Map<Key, Growth>();

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
  async function reconcile(key: Key, { now }: ReconcileContext): Promise<ReconcileResult> {
    const cluster = views.external.get(key);
    if (!cluster || cluster.metadata.deletionTimestamp !== undefined) {
      external.forget(key);
      revisionWrittenAt.delete(key);
      growths.delete(key);
      return {};
    }
    const seen = external.seen(cluster);
    // After a restart the old status stays until a member has been asked.
    if ('obstacle' in seen && seen.obstacle.reason === 'Asking' && cluster.status?.conditions !== undefined) return {};
    // Only members that are compacted must not have two RaftClusters.
    const twin = 'clusterId' in seen && seen.led === undefined ? twinOf(deps, cluster, seen.clusterId) : undefined;
    // While the twin is not certain, the old status stays as well.
    const isReported = twin !== undefined && (twin.isCertain || isTwinRecorded(twin.name, cluster));
    const backups = {
      cluster,
      snapshots: views.snapshots.cache.byIndex('cluster', key),
      policies: views.policies.cache.byIndex('cluster', key),
    };
    const report = externalStatus(
      {
        ...backups,
        seen,
        twin: isReported ? twin.name : undefined,
        certificate: external.access(cluster)?.tls?.cert,
        operator: settings.operator,
        holderEnded: holderEnded(cluster, views),
      },
      new Date(now),
    );
    const written = { cluster, revisionWrittenAt: revisionWrittenAt.get(key) };
    const snapshotDueTime = findDueTime(backups, report.status.clusterId);
    const growth = growths.get(key) ?? new Growth();
    growths.set(key, growth);
    const forecast = growth.note(findFullest(cluster, answersIn(seen)), now);
    const reported = {
      ...report.status,
      ...(snapshotDueTime && { snapshotDueTime }),
      ...(forecast && { fullTime: forecast.fullTime }),
    };
    const { status, changesAt = Number.POSITIVE_INFINITY } = recordHealth(
      cluster,
      reported,
      findRelated(views, key),
      now,
      deps.client.aheadMs,
    );
    const { toWrite, waitMs } = worthWriting(written, status, new Date(now));
    const usualMs = twin === undefined ? CALM_MS : twin.isCertain ? TWIN_MS : UNCERTAIN_MS;
    const againMs = Math.min(usualMs, changesAt - now, forecast ? forecast.endsAt - now : usualMs);
    if (!toWrite) return { requeueAfterMs: waitMs ?? againMs };
    try {
      await writeClusterStatus(deps, cluster, toWrite);
    } catch (error) {
      if (!isConflict(error)) throw error;
      return { requeueAfterMs: 50 };
    }
    revisionWrittenAt.set(key, now);
    // The people who run the members decide how many there are.
    for (const event of clusterEvents(cluster.status, report))
      if (event.reason !== 'EvenReplicas') events.record(cluster, event);
    const notScaled = scaleEvent(cluster);
    if (notScaled) events.record(cluster, notScaled);
    return { requeueAfterMs: againMs };
  }

  return {
    name: EXTERNAL_CONTROLLER,
    kind: externalCluster,
    selector: selections(deps.namespace).own,
    watches: watchesOf(deps),
    workers: deps.workers,
    reconcile,
  };
}

/** The last answers of an external cluster's members, by name. */
export function externalMembers({ external, views }: Dependencies, key: Key): ReadonlyMap<string, MemberStatus> {
  const cluster = views.external.get(key);
  return answersIn(cluster && external.seen(cluster));
}

function answersIn(seen: Seen | undefined): ReadonlyMap<string, MemberStatus> {
  const members = seen === undefined || 'obstacle' in seen ? [] : seen.members;
  return new Map(members.flatMap(({ name, status }) => (status ? [[name, status] as const] : [])));
}

function watchesOf({ namespace, views, clock }: Dependencies): Watch[] {
  const { own } = selections(namespace);
  // A policy with a clusterSelector has no clusterName.
  type Of = KubeObject & { readonly spec: { readonly clusterName?: string } };
  const ofCluster = <T extends Of>(kind: ResourceType<T>): Watch =>
    watch({
      kind,
      selector: own,
      keys: (policy) =>
        policy.spec.clusterName === undefined
          ? []
          : [keyOf({ ...refOf(keyOf(policy)), name: policy.spec.clusterName })],
    });
  return [
    ...watchRelated({ namespace, views }),
    ofCluster(raftSnapshot),
    ofCluster(raftSnapshotPolicy),
    ofCluster(raftCompaction),
    watch({
      kind: raftCompactionPolicy,
      selector: own,
      keys: (policy) => [keyBeside(policy, policy.spec.clusterName)],
      changed: changesProblem,
    }),
    // A restore that is deleted leaves its lock.
    watch({
      kind: raftRestore,
      selector: own,
      keys: (restore) => [keyBeside(restore, targetName(restore))],
      changed: (before, after) => after.status?.sending !== undefined || changesHealth(before, after, clock.now()),
    }),
  ];
}
