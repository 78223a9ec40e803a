/**
 * Metrics of the objects that this operator manages. An operator that stands by reports none: two that report the same
 * cluster would differ for a moment, and add up to twice as many.
 */

import type { Registry } from '@prometheus-io/client';
import { type AnyCluster, engineOf, hibernates } from '../../../api/cluster.ts';
import { deletesHistory } from '../../../api/compaction.ts';
import { isTrue } from '../../../api/conditions.ts';
import { isPutBack, type RaftRestore, targetName } from '../../../api/restore.ts';
import type { ScheduledPolicy, ScheduledRun } from '../../../api/scheduled.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { Clock } from '../../../base/clock.ts';
import { findLargestLag, type MemberStatus } from '../../../engines/engine.ts';
import { type Key, type KubeObject, keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import { good } from '../../backups/policy/policy-failures.ts';
import { changesRow } from '../../health/changes-row.ts';
import { listFindings } from '../../health/findings/list-findings.ts';
import type { ChangesRow } from '../../health/shown.ts';
import { findRelated } from '../../resources/backups/related.ts';
import { type ArchiveState, judgeArchive } from '../../resources/backups/restorable.ts';
import type { Views } from '../../resources/dependencies.ts';
import { isLasting } from '../../resources/labels.ts';
import { guardOf } from '../../resources/space/quota-guard.ts';
import type { Archived } from '../../resources/stores/archived-changes.ts';
import type { Latest } from '../../runtime/latest.ts';
import type { Cache } from '../../runtime/runtime-types.ts';
import { changesMeasures } from './changes-metrics.ts';
import {
  alarmMeasures,
  clusterInfo,
  clusterMeasures,
  findingMeasures,
  leaderInfo,
  memberInfo,
  memberMeasures,
} from './cluster-metrics.ts';
import { type Labels, type Measure, readCondition, register, type Subject, secondsOf } from './measures.ts';
import {
  type MeasuredPolicy,
  type MeasuredVerifications,
  policyMeasures,
  snapshotPolicyMeasures,
  verificationMeasures,
} from './policy-metrics.ts';

export interface MetricsSource {
  readonly views: Views;
  /** Whether this operator manages the objects of a namespace at the moment. */
  acts(namespace: string): boolean;
  /** The last answers of a cluster's members that still count, by name. */
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
  /** The last reports on a cluster's archived changes. */
  archived(cluster: Key): readonly Archived[];
  readonly clock: Pick<Clock, 'now'>;
}

export function registerMetrics(registry: Registry, source: MetricsSource): void {
  registerClusters(registry, source);
  registerMembers(registry, source);
  registerArchives(registry, source);
  registerUnknownFields(registry, source);
  const { views } = source;
  const snapshots = policiesOf(source, views.policies as unknown as Latest<ScheduledPolicy>, views.snapshots);
  register(registry, snapshots, [...policyMeasures('snapshot'), ...snapshotPolicyMeasures]);
  register(registry, provenPolicies(source), verificationMeasures);
  register(registry, archivingPolicies(source), changesMeasures);
  const compactionPolicies = views.compactionPolicies as unknown as Latest<ScheduledPolicy>;
  register(registry, policiesOf(source, compactionPolicies, views.compactions), policyMeasures('compaction'));
}

/** The objects that this operator manages. */
function own<T extends KubeObject>({ acts }: MetricsSource, { cache }: Latest<T>): readonly Live<T>[] {
  return cache.list().filter(({ metadata }) => acts(metadata.namespace ?? ''));
}

/** External clusters as well. Clusters that only exist for a verification are left out. */
function everyCluster(source: MetricsSource): readonly Live<AnyCluster>[] {
  return [...own(source, source.views.clusters), ...own(source, source.views.external)].filter(isLasting);
}

function labelsOf({ metadata }: Live<KubeObject>, raftcluster = metadata.name): Labels {
  return { namespace: metadata.namespace ?? '', raftcluster };
}

function registerClusters(registry: Registry, source: MetricsSource): void {
  const { clusters, external, snapshots } = source.views;
  const changes = new LeaderChanges(clusters.cache, external.cache);
  const all = () =>
    everyCluster(source).map((cluster) => {
      const name = cluster.status?.lastSnapshot?.name;
      const key = name === undefined ? undefined : keyBeside(cluster, name);
      const lastSnapshot = key === undefined ? undefined : snapshots.cache.get(key);
      const lag = findLargestLag(source.members(keyOf(cluster)));
      const compactsNearQuota = deletesHistory(guardOf(source.views, cluster)?.rule ?? {});
      return [
        labelsOf(cluster),
        { cluster, lastSnapshot, compactsNearQuota, leaderChanges: changes.of(cluster), lag },
      ] as const;
    });
  register(registry, all, clusterMeasures);

  const informed = () =>
    everyCluster(source).map((cluster) => {
      const version = cluster.status?.version ?? '';
      return [{ ...labelsOf(cluster), engine: engineOf(cluster), version }, cluster] as const;
    });
  register(registry, informed, clusterInfo);

  const led = () =>
    everyCluster(source).flatMap((cluster) => {
      const member = cluster.status?.leader;
      return member === undefined ? [] : [[{ ...labelsOf(cluster), member }, cluster] as const];
    });
  register(registry, led, leaderInfo);

  const alarmed = () =>
    everyCluster(source).flatMap((cluster) =>
      (cluster.status?.alarms ?? []).map(
        (alarm) => [{ ...labelsOf(cluster), member: alarm.member, type: alarm.type }, alarm] as const,
      ),
    );
  register(registry, alarmed, alarmMeasures);

  const found = () =>
    everyCluster(source).flatMap((cluster) => {
      const findings = listFindings(cluster, findRelated(source.views, keyOf(cluster)), source.clock.now());
      return [...new Map(findings.map(({ id, weight }) => [id, weight.health]))].map(
        ([id, health]) => [{ ...labelsOf(cluster), id, health }, id] as const,
      );
    });
  register(registry, found, findingMeasures);
}

function registerMembers(registry: Registry, source: MetricsSource): void {
  const all = () =>
    everyCluster(source)
      .filter((cluster) => !hibernates(cluster))
      .flatMap((cluster) => {
        const answers = source.members(keyOf(cluster));
        return (cluster.status?.members ?? []).map((member) => {
          return [
            { ...labelsOf(cluster), member: member.name },
            { cluster, member, answer: answers.get(member.name) },
          ] as const;
        });
      });
  register(registry, all, memberMeasures);
  const informed = () =>
    all().flatMap(([labels, member]) =>
      member.answer ? [[{ ...labels, version: member.answer.version }, member] as const] : [],
    );
  register(registry, informed, memberInfo);
}

function registerArchives(registry: Registry, source: MetricsSource): void {
  const stores = () =>
    own(source, source.views.stores).map((store) => {
      const { namespace = '', name } = store.metadata;
      return [{ namespace, store: name }, store] as const;
    });
  register(registry, stores, storeMeasures);
  const archives = () => {
    const all = own(source, source.views.snapshots).filter(isLasting);
    return [...Map.groupBy(all, (snapshot) => keyBeside(snapshot, snapshot.spec.clusterName)).values()].map(
      (some) => [labelsOf(some[0]!, some[0]!.spec.clusterName), some.map(judgeArchive)] as const,
    );
  };
  register(registry, archives, archiveMeasures);
  const restores = () =>
    lastRestores(own(source, source.views.restores).filter(isLasting)).map(
      (restore) => [labelsOf(restore, targetName(restore)), restore] as const,
    );
  register(registry, restores, restoreMeasures);
}

/** Objects whose spec this operator does not know whole. */
function registerUnknownFields(registry: Registry, source: MetricsSource): void {
  const { clusters, external, stores, snapshots, policies, fleets, restores, recoveries, clients } = source.views;
  const { compactions, compactionPolicies } = source.views;
  const backups = [stores, snapshots, policies, fleets, restores, recoveries];
  const views = [clusters, external, clients, ...backups, compactions, compactionPolicies];
  const all = () =>
    views
      .flatMap((view) => own(source, view as unknown as Latest<KubeObject>))
      .filter(({ metadata }) => metadata.unknownFields !== undefined)
      .map((object) => {
        const { kind, metadata } = object;
        return [{ namespace: metadata.namespace ?? '', kind, name: metadata.name }, object] as const;
      });
  const help = '1 for each object whose spec says what this operator does not know: nothing is deleted because of it.';
  register(registry, all, [{ name: 'raftsman_spec_not_known', help, of: () => true }]);
}

function policiesOf<R extends ScheduledRun>(
  source: MetricsSource,
  policies: Latest<ScheduledPolicy>,
  runs: Latest<R>,
): () => readonly Subject<MeasuredPolicy<R>>[] {
  return () =>
    own(source, policies).map((policy) => {
      const last = policy.status?.lastSuccessfulTime;
      const lastGood = runs.cache
        .byIndex('policy', keyOf(policy))
        .find((run) => run.status?.completionTime === last && good(run));
      return [
        { ...labelsOf(policy, policy.spec.clusterName), policy: policy.metadata.name },
        { policy, lastGood },
      ] as const;
    });
}

/** Policies that have archives proven. */
function provenPolicies(source: MetricsSource): () => readonly Subject<MeasuredVerifications>[] {
  const { policies, snapshots } = source.views;
  return () =>
    own(source, policies)
      .filter(({ spec }) => spec.verification !== undefined)
      .map((policy) => [
        { ...labelsOf(policy, policy.spec.clusterName), policy: policy.metadata.name },
        { policy, snapshots: snapshots.cache.byIndex('policy', keyOf(policy)) },
      ]);
}

/** Policies that archive changes. */
function archivingPolicies(source: MetricsSource): () => readonly Subject<ChangesRow>[] {
  return () =>
    own(source, source.views.policies).flatMap((policy) => {
      const { clusterName, changes } = policy.spec;
      const key = keyBeside(policy, clusterName);
      const known = { cluster: source.views.clusters.cache.get(key), reported: source.archived(key) };
      const row = changes && changesRow(policy, source.clock.now(), known);
      return row ? [[{ ...labelsOf(policy, clusterName), policy: row.policy }, row] as const] : [];
    });
}

/** Counts how often the leader of each cluster has changed, as the caches show it. */
class LeaderChanges {
  readonly #known = new Map<Key, { leader: string | undefined; changes: number }>();

  constructor(...caches: readonly Pick<Cache<AnyCluster>, 'subscribe'>[]) {
    for (const clusters of caches)
      clusters.subscribe((before, after) => {
        if (after) this.#look(after);
        else if (before) this.#known.delete(keyOf(before));
      });
  }

  of(cluster: Live<AnyCluster>): number {
    return this.#known.get(keyOf(cluster))?.changes ?? 0;
  }

  /** Between two leaders there is a moment without one, which is no change. */
  #look(cluster: Live<AnyCluster>): void {
    const leader = cluster.status?.leader;
    if (leader === undefined) return;
    const key = keyOf(cluster);
    const known = this.#known.get(key);
    if (known === undefined) this.#known.set(key, { leader, changes: 0 });
    else if (known.leader !== leader) this.#known.set(key, { leader, changes: known.changes + 1 });
  }
}

const storeMeasures: readonly Measure<RaftSnapshotStore>[] = [
  {
    name: 'raftsman_store_ready',
    help: '1 while the store can be used.',
    of: (store) => readCondition(store, 'Ready'),
  },
];

const archiveMeasures: readonly Measure<readonly (ArchiveState | undefined)[]>[] = [
  {
    name: 'raftsman_archives_missing',
    help: 'How many RaftSnapshots of a cluster name an archive that their store no longer has.',
    of: (states) => states.filter((state) => state === 'Missing').length,
  },
  {
    name: 'raftsman_archives_cold',
    help: 'How many name an archive that must be thawed before a restore.',
    of: (states) => states.filter((state) => state === 'Cold').length,
  },
];

const restoreMeasures: readonly Measure<RaftRestore>[] = [
  {
    name: 'raftsman_restore_succeeded',
    help: 'Whether the last restore into a cluster of this name succeeded: 1 or 0.',
    of: ({ status }) => isTrue(status?.conditions, 'Complete'),
  },
  {
    name: 'raftsman_restore_completion_timestamp_seconds',
    help: 'When it ended, well or not.',
    of: ({ status }) => secondsOf(status?.completionTime),
  },
];

/**
 * For each name of a target, the restore of all data that ended last. Keys that were put back must not hide its
 * failure.
 */
function lastRestores(restores: readonly Live<RaftRestore>[]): readonly Live<RaftRestore>[] {
  const last = new Map<string, Live<RaftRestore>>();
  for (const restore of restores) {
    const end = restore.status?.completionTime;
    if (end === undefined || isPutBack(restore)) continue;
    const target = `${restore.metadata.namespace}/${targetName(restore)}`;
    if (end >= (last.get(target)?.status?.completionTime ?? '')) last.set(target, restore);
  }
  return [...last.values()];
}
