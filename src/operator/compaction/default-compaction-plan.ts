/** Plans the compactions of a cluster that has no policy. Its own status records what was tried. */
import type { RaftCluster, RaftClusterStatus } from '../../api/cluster.ts';
import type { RaftCompaction, RaftCompactionSpec } from '../../api/compaction.ts';
import { type Explanation, findCondition, isTrue, upTo } from '../../api/conditions.ts';
import { apiVersion } from '../../api/meta.ts';
import type { EventInput } from '../../kube/contract.ts';
import { type Live, ownedBy } from '../../kube/objects.ts';
import { CLUSTER, MANAGED_BY, POLICY } from '../resources/labels.ts';
import type { Plan } from '../runtime/carry-out.ts';
import { note } from '../runtime/event-words.ts';
import { same } from '../runtime/manifests.ts';
import { hasEnded } from './compaction-plan.ts';
import {
  describeBlocked,
  describeRefusal,
  LOOK_EVERY_MS,
  nameUrgentRun,
  planNearQuota,
  type SpaceObserved,
} from './near-quota-plan.ts';

export interface DefaultObserved {
  readonly cluster: Live<RaftCluster>;
  /** Absent if the default does not apply to this cluster now. */
  readonly space?: SpaceObserved | undefined;
  /** Why Kubernetes refused the last compaction. */
  readonly refused?: string | undefined;
}

export type DefaultAction =
  | { readonly kind: 'create'; readonly run: RaftCompaction }
  | { readonly kind: 'delete'; readonly run: Live<RaftCompaction> }
  | { readonly kind: 'status'; readonly status: RaftClusterStatus }
  | { readonly kind: 'event'; readonly event: EventInput };

/** As many as a policy keeps by default. */
const KEPT_RUNS = 3;

export function planDefaultCompaction({ cluster, space, refused }: DefaultObserved, now: Date): Plan<DefaultAction> {
  if (!space) return { actions: record(cluster, {}) };
  const before = cluster.status?.nearQuota;
  const { run, tried, trouble, looksAgain } = planNearQuota(before ?? {}, space, now);
  const ended = listEnded(space.compactions);
  const expired = ended.slice(KEPT_RUNS).map((old) => ({ kind: 'delete', run: old }) as const);
  const requeueAfterMs = looksAgain ? LOOK_EVERY_MS : undefined;
  const failure = tried && findFailure(ended[0], tried.lastRunTime);
  if (!run)
    return { actions: [...record(cluster, { tried, trouble: trouble ?? failure }), ...expired], requeueAfterMs };
  const create = { kind: 'create', run: makeRun(cluster, run, now) } as const;
  const story = `${create.run.metadata.name}, because ${run.urgentBecause}`;
  return {
    actions: [
      ...(refused === undefined ? [] : record(cluster, { tried: before?.tried, trouble: describeRefusal(refused) })),
      create,
      // Before the status, whose write can meet the run's own lock.
      { kind: 'event', event: note('CompactionScheduled', 'Schedule', story) },
      // If this write is lost, the open run still keeps a second one from starting.
      ...(refused === undefined ? record(cluster, { tried, trouble }) : []),
    ],
    requeueAfterMs,
  };
}

/** The default's own runs, newest first. Found by labels, because a backup tool may have dropped their owner. */
function listEnded(compactions: readonly Live<RaftCompaction>[]): Live<RaftCompaction>[] {
  return compactions
    .filter(({ metadata: { labels } }) => labels?.[MANAGED_BY] === 'raftsman' && labels[POLICY] === undefined)
    .filter((run) => run.spec.urgentBecause !== undefined && hasEnded(run))
    .sort((a, b) => (a.status!.completionTime! < b.status!.completionTime! ? 1 : -1));
}

function findFailure(run: RaftCompaction | undefined, since: string): Explanation | undefined {
  const { completionTime = '', conditions } = run?.status ?? {};
  if (completionTime < since || isTrue(conditions, 'Complete')) return undefined;
  return describeBlocked(findCondition(conditions, 'Complete')?.message ?? 'the compaction failed');
}

function makeRun(cluster: Live<RaftCluster>, spec: RaftCompactionSpec, now: Date): RaftCompaction {
  const { name, namespace } = cluster.metadata;
  const labels = { [MANAGED_BY]: 'raftsman', [CLUSTER]: name };
  const metadata = { name: nameUrgentRun(name, now), namespace, labels, ownerReferences: [ownedBy(cluster)] };
  return { apiVersion, kind: 'RaftCompaction', metadata, spec };
}

function record(
  { status }: RaftCluster,
  { tried, trouble }: NonNullable<RaftClusterStatus['nearQuota']>,
): DefaultAction[] {
  const story = trouble && { reason: trouble.reason, message: upTo(1024, trouble.message) };
  const nearQuota = (tried || story) && { ...(tried && { tried }), ...(story && { trouble: story }) };
  return same(nearQuota, status?.nearQuota) ? [] : [{ kind: 'status', status: { ...status, nearQuota } }];
}
