/** Decides whether a cluster near its quota is compacted now, and what is reported if that does not help. */
import { type AnyCluster, engineTypeOf, isExternal, productOf, quotaOf } from '../../api/cluster.ts';
import {
  deletesHistory,
  type RaftCompaction,
  type RaftCompactionPolicy,
  type RaftCompactionSpec,
  type TriedNearQuota,
} from '../../api/compaction.ts';
import { type Explanation, findCondition, isTrue } from '../../api/conditions.ts';
import { timestamp } from '../../api/timestamp.ts';
import { backoffMs } from '../../base/backoff.ts';
import type { MemberStatus } from '../../engines/engine.ts';
import { profileOf } from '../../engines/register.ts';
import type { Live } from '../../kube/objects.ts';
import { identityOf } from '../resources/names.ts';
import { MORE_HEAP } from '../resources/pods/sizing.ts';
import type { QuotaRule } from '../resources/space/quota-guard.ts';
import {
  DISARM_BELOW_PERCENT,
  describeFullVolumes,
  findFullest,
  findQuota,
  hasSpaceAlarm,
  isAlmostFull,
  MAX_SPARING_PERCENT,
  type MemberSpace,
  percentOf,
  reportsSpaceAlarm,
} from '../resources/space/space.ts';
import { formatSize } from '../resources/words/units.ts';
import { hashOf } from '../runtime/manifests.ts';
import { hasEnded, raiseOf } from './compaction-plan.ts';
import { type Archiving, findSlowest, findTarget, sumDefragmentingMs } from './compaction-work.ts';
import type { Samples } from './revision-history.ts';

type Answers = ReadonlyMap<string, MemberStatus>;

/** A policy or the default, with what it has recorded. */
interface Guard {
  /** Absent for the default. */
  readonly policyName?: string;
  readonly tried?: TriedNearQuota | undefined;
  readonly trouble?: Explanation | undefined;
  readonly lastSuccessfulTime?: string | undefined;
}

export interface SpaceObserved {
  readonly cluster: AnyCluster;
  /** The last answers of the members that serve, by name. */
  readonly answers: Answers;
  /** The name of the policy that acts near this cluster's quota. Absent: the default does. */
  readonly actingPolicy?: string | undefined;
  readonly rule: QuotaRule;
  /** All of the cluster, also those of users and other policies. */
  readonly compactions: readonly Live<RaftCompaction>[];
  readonly archiving: readonly Archiving[];
  readonly samples: Samples;
}

export interface NearQuotaPlan {
  /** The compaction to create. */
  readonly run?: RaftCompactionSpec;
  /** For `status.nearQuota`. */
  readonly tried?: TriedNearQuota | undefined;
  readonly trouble?: Explanation | undefined;
  /** The plan may change by time alone, or with the members' next answers. */
  readonly looksAgain?: boolean;
}

export const LOOK_EVERY_MS = 2_000;
/** Members are polled every 3 seconds. For this long after a run, their answers may be from before it. */
const STALE_MS = 5_000;
/** An operator with very many clusters polls less often. */
const MAX_STALE_MS = 20_000;
/** The pause doubles with each run that leaves the cluster near its quota. */
const FIRST_PAUSE_MS = 10_000;
const MAX_PAUSE_MS = 3_600_000;
/** Or as long as the last run took, so that members serve reads for half of the time. */
const MAX_PAUSE_WHEN_FULL_MS = 30_000;
/** If the pressure returns sooner after a run, as the alarm of a full disk does, the pauses continue to grow. */
const RELIEF_MS = 60_000;
/** A run that waits for longer is reported. A snapshot may take minutes, and holds up no full cluster. */
const QUIET_WAIT_MS = { usual: 30_000, snapshot: 300_000 };
/** Less free space in a file is not worth the time for which its member stops. */
const MIN_FREE_PERCENT = 5;
/** A file that grows back further is too close to the alarm to be left alone. */
const MAX_STEADY_PERCENT = 90;
/** Less growth than this share of the quota does not end a pause. */
const MIN_GROWTH_SHARE = 0.02;

const isFull = (answers: Answers): boolean => answers.values().some(reportsSpaceAlarm);

/** Whether a compaction no longer waits for any backup. */
export const isPressed = ({ cluster, answers }: Pick<SpaceObserved, 'cluster' | 'answers'>): boolean =>
  answers.values().some((answer) => isAlmostFull(answer, quotaOf(cluster)));

/** The clock may have been set back since. */
const msSince = (time: string, now: Date): number => Math.abs(now.getTime() - Date.parse(time));

/** Why the cluster needs a compaction. Undefined if it has room. */
export function describePressure(
  { percent }: QuotaRule,
  fullest: MemberSpace | undefined,
  answers: Answers,
): string | undefined {
  if (isFull(answers)) return 'the alarm NoSpace is active';
  if (!fullest || percentOf(fullest) < percent) return undefined;
  const limit = fullest.isOfHeap ? 'limit on versions' : `quota of ${formatSize(fullest.quotaBytes)}`;
  return `${fullest.name} uses ${Math.floor(percentOf(fullest))} % of its ${limit}`;
}

export function planNearQuota(guard: Guard, observed: SpaceObserved, now: Date): NearQuotaPlan {
  const { cluster, answers, compactions, rule } = observed;
  const ignored = explainIgnored(guard, observed);
  if (ignored) return { trouble: { reason: 'NearQuotaIgnored', message: `spec.nearQuota has no effect: ${ignored}` } };
  const { tried } = guard;
  const unchanged = { tried, trouble: recallTrouble(guard) };
  // A member may be back so soon that `watchQuotas` never sees it away.
  if (answers.size === 0) return { ...unchanged, looksAgain: tried !== undefined || hasSpaceAlarm(cluster) };
  const fullest = findFullest(cluster, answers);
  const pressure = describePressure(rule, fullest, answers);
  if (pressure === undefined) {
    const isRecent = tried !== undefined && msSince(tried.lastRunTime, now) < RELIEF_MS;
    return { ...(isRecent && { tried, looksAgain: true }), trouble: fullest ? undefined : quotaUnknown };
  }
  const waiting = { ...unchanged, looksAgain: true };
  // Other runs that wait do not count: they may wait for an hour, or until a member is back.
  const open = compactions.find((run) => !hasEnded(run) && run.spec.urgentBecause !== undefined);
  if (open) return { ...waiting, trouble: findHoldUp(open, answers, now) ?? waiting.trouble };
  const last = compactions
    .filter(hasEnded)
    .sort((a, b) => msSince(a.status!.completionTime!, now) - msSince(b.status!.completionTime!, now))[0];
  if ((last && isStale(last, answers, now)) || cluster.status?.operation?.type === 'Compaction') return waiting;
  if (fullest && hasGrownBack(observed, fullest)) return { ...waiting, trouble: growsBack(cluster) };
  return { ...waiting, ...planNextRun(guard, observed, { fullest, pressure, last }, now) };
}

export function planPolicyNearQuota(policy: RaftCompactionPolicy, observed: SpaceObserved, now: Date): NearQuotaPlan {
  const { nearQuota: tried, conditions, lastSuccessfulTime } = policy.status ?? {};
  const recorded = { tried, trouble: findCondition(conditions, 'Degraded'), lastSuccessfulTime };
  return planNearQuota({ policyName: policy.metadata.name, ...recorded }, observed, now);
}

interface Shortage {
  readonly fullest: MemberSpace | undefined;
  readonly pressure: string;
  /** The compaction that has ended last. */
  readonly last: RaftCompaction | undefined;
}

/** Starts a run, unless it could not help, or the pause after the last one has not ended. */
function planNextRun(guard: Guard, observed: SpaceObserved, shortage: Shortage, now: Date): NearQuotaPlan {
  const { tried } = guard;
  const { cluster, answers, rule } = observed;
  const { fullest, pressure, last } = shortage;
  // The size that would fill the heap changes with every write.
  const quotaBytes = fullest && findQuota(cluster, answers.get(fullest.name)!);
  // Only the first alarm is news: one that comes and goes must not end every pause.
  const hashSituation = (hadAlarm: boolean) =>
    hashOf([rule, cluster.status?.clusterId, answers.size, quotaBytes, hadAlarm]);
  const next: TriedNearQuota = {
    runs: (tried?.runs ?? 0) + 1,
    lastRunTime: timestamp(now),
    situation: hashSituation(isFull(answers) || tried?.situation === hashSituation(true)),
    removable: hashRemovable(observed, fullest, now),
  };
  // The policy's status may not tell of the last run yet.
  const successes = [
    guard.lastSuccessfulTime,
    isTrue(last?.status?.conditions, 'Complete') ? last?.status?.completionTime : undefined,
  ];
  const hasSucceeded = tried !== undefined && successes.some((time = '') => time >= tried.lastRunTime);
  if (tried?.situation === next.situation && !(hasSucceeded && hasGrown(observed, fullest, last))) {
    const isFutile = hasSucceeded && tried.removable === next.removable;
    if (isFutile || isPaused(tried, last, answers, now))
      return { trouble: hasSucceeded ? explainPressure(guard, observed, fullest, now) : undefined };
  }
  // The last run may have been deleted at once, so that only the status tells of it.
  if (tried && msSince(tried.lastRunTime, now) < STALE_MS) return {};
  return { tried: next, run: specifyRun(observed, pressure) };
}

function isPaused(tried: TriedNearQuota, last: RaftCompaction | undefined, answers: Answers, now: Date): boolean {
  const pauseMs = backoffMs(FIRST_PAUSE_MS, isFull(answers) ? MAX_PAUSE_WHEN_FULL_MS : MAX_PAUSE_MS, tried.runs - 1);
  // Only the time for which members stopped counts. The run may also have waited, for a backup or for the operator.
  const ended = (isFull(answers) && last?.status) || {};
  return (
    msSince(tried.lastRunTime, now) < pauseMs || msSince(ended.completionTime ?? '', now) < sumDefragmentingMs(ended)
  );
}

function specifyRun(
  { cluster, rule: { percent: _, ...work } }: SpaceObserved,
  urgentBecause: string,
): RaftCompactionSpec {
  // The policy's own thresholds could skip a member whose file is about to reach the quota.
  const defragment = countsFile(cluster) ? { freeRatioPercent: MIN_FREE_PERCENT, minReclaimBytes: 0 } : work.defragment;
  return { clusterName: cluster.metadata.name, ...work, defragment, urgentBecause };
}

/** In base 36, the seconds fit after the longest name of a policy or a cluster. */
export const nameUrgentRun = (maker: string, now: Date): string =>
  `${maker}-q${Math.floor(now.getTime() / 1000).toString(36)}`;

/** Each try has another name. In the status, that would cause the next try at once. */
export const describeRefusal = (refusal: string): Explanation =>
  describeBlocked(`no RaftCompaction can be created: ${refusal.replaceAll(/-q[0-9a-z]{6}\b/g, '-q…')}`);

const countsFile = (cluster: AnyCluster): boolean => profileOf(engineTypeOf(cluster)!).quotaBounds === 'sizeBytes';

/**
 * Whether clients have passed the threshold again, or used half of the room that the last run left. Then a pause could
 * end in an outage.
 */
function hasGrown({ cluster, rule }: SpaceObserved, fullest?: MemberSpace, last?: RaftCompaction): boolean {
  const { inUseBytesAfter: after, sizeBytesAfter = 0 } =
    last?.status?.members?.find(({ name }) => name === fullest?.name) ?? {};
  if (!fullest || after === undefined) return false;
  const { inUseBytes, quotaBytes } = fullest;
  const threshold = (quotaBytes / 100) * rule.percent;
  const hasPassed = (countsFile(cluster) ? sizeBytesAfter : after) < threshold && fullest.countedBytes >= threshold;
  return inUseBytes - after >= Math.max(hasPassed ? 0 : (quotaBytes - after) / 2, quotaBytes * MIN_GROWTH_SHARE);
}

/**
 * Whether the file has only regained space that an earlier run freed. Clients that compact by themselves fill and free
 * the same pages in turn, so another defragmentation would only stop the members again. It does help once the file
 * holds clearly less data than that run left.
 */
function hasGrownBack({ cluster, answers, compactions, rule }: SpaceObserved, fullest: MemberSpace): boolean {
  const othersCompact = !deletesHistory(rule) || findCompacted(answers) > findOwnCompacted(compactions);
  if (!othersCompact || !countsFile(cluster) || isFull(answers)) return false;
  const { countedBytes, inUseBytes, quotaBytes } = fullest;
  const minGrowth = quotaBytes * MIN_GROWTH_SHARE;
  return compactions
    .flatMap((run) => (run.spec.urgentBecause === undefined ? [] : (run.status?.members ?? [])))
    .filter(
      ({ result, sizeBytesBefore }) =>
        result === 'Defragmented' && sizeBytesBefore <= (quotaBytes / 100) * MAX_STEADY_PERCENT,
    )
    .filter(({ inUseBytesAfter = 0 }) => inUseBytesAfter - inUseBytes < (quotaBytes / 100) * MIN_FREE_PERCENT)
    .some(
      ({ sizeBytesBefore, sizeBytesAfter = 0 }) =>
        countedBytes > sizeBytesAfter + minGrowth && countedBytes <= sizeBytesBefore + minGrowth,
    );
}

const growsBack = (cluster: AnyCluster) => ({
  reason: 'FileGrowsBack',
  message: `the file has grown back after a defragmentation. etcd reuses the free space in it, so the next one begins only if the file outgrows its earlier size, or holds less data. For more room, delete keys, let clients compact sooner, or ${raiseOf(cluster)}`,
});

/** Whether the members' answers may be from before the end of this run. */
function isStale({ status }: RaftCompaction, answers: Answers, now: Date): boolean {
  const { completionTime = '', revision = 0, members = [] } = status ?? {};
  const showsOldSize = members.some(({ name, sizeBytesAfter, inUseBytesAfter }) => {
    const answer = answers.get(name);
    return (
      answer &&
      answer.revision <= revision &&
      (answer.sizeBytes !== sizeBytesAfter || answer.sizeInUseBytes !== inUseBytesAfter)
    );
  });
  return msSince(completionTime, now) < (showsOldSize ? MAX_STALE_MS : STALE_MS);
}

export const newestRevision = (answers: Answers): number =>
  Math.max(...answers.values().map(({ revision }) => revision));

const findCompacted = (answers: Answers): number =>
  Math.max(...answers.values().map(({ compactRevision = 0 }) => compactRevision));

const findOwnCompacted = (compactions: readonly RaftCompaction[]): number =>
  Math.max(0, ...compactions.map(({ status }) => status?.compactedRevision ?? 0));

/** While this stays the same, another run would free nothing, and end no alarm. */
function hashRemovable(observed: SpaceObserved, fullest: MemberSpace | undefined, now: Date): string {
  const { cluster, answers, archiving, rule } = observed;
  const target = findTarget(rule, newestRevision(answers), observed.samples, now);
  const archived = findSlowest(isPressed(observed) ? [] : archiving, cluster.status?.clusterId)?.archived ?? target;
  const free = Math.max(
    ...[...answers.values()].map(({ sizeBytes, sizeInUseBytes }) => 100 - (100 * sizeInUseBytes) / sizeBytes),
  );
  // Clients or members may compact by themselves. A full etcd does not count what they free, so each deletion may have
  // helped.
  const mayHaveFreed = isFull(answers) || (countsFile(cluster) && free >= MIN_FREE_PERCENT);
  return hashOf([
    target,
    Math.min(target, archived),
    mayHaveFreed && [
      newestRevision(answers),
      Math.floor(free / MIN_FREE_PERCENT),
      Math.max(target, findCompacted(answers)),
      rule.disarm && isFull(answers) && fullest && percentOf(fullest) <= DISARM_BELOW_PERCENT,
    ],
  ]);
}

function explainIgnored({ policyName }: Guard, { cluster, actingPolicy }: SpaceObserved): string | undefined {
  const product = productOf(cluster);
  if (product) return `${product} has no quota. Delete this policy`;
  if (actingPolicy === policyName) return undefined;
  return `RaftCompactionPolicy "${actingPolicy}" already watches the quota of this cluster. Remove the field from one of them`;
}

const quotaUnknown = {
  reason: 'QuotaUnknown',
  message:
    'spec.nearQuota acts only once the alarm NoSpace is raised, because no member reports a quota. Before etcd 3.6, the operator reads it from /metrics on the client port. Name endpoints that serve this path, or remove spec.nearQuota',
};

/** These stay until the members show otherwise, so that the cluster's health does not change with each run. */
function recallTrouble({ trouble }: Guard): NearQuotaPlan['trouble'] {
  const { reason = '', message = '' } = trouble ?? {};
  return ['QuotaUnknown', 'DataFillQuota', 'HistoryFillsQuota', 'FileGrowsBack', 'CompactionHeldUp'].includes(reason)
    ? { reason, message }
    : undefined;
}

export const describeBlocked = (why: string) => ({
  reason: 'CompactionHeldUp',
  message: `the cluster is short of space, but ${why}`,
});

function findHoldUp({ metadata, status }: Live<RaftCompaction>, answers: Answers, now: Date): NearQuotaPlan['trouble'] {
  const complete = findCondition(status?.conditions, 'Complete');
  if (!complete || ['Running', 'Settling'].includes(complete.reason)) return undefined;
  const isOfSnapshot = ['WaitingForSnapshot', 'WaitingForBackup'].includes(complete.reason) && !isFull(answers);
  if (msSince(metadata.creationTimestamp, now) < QUIET_WAIT_MS[isOfSnapshot ? 'snapshot' : 'usual']) return undefined;
  return describeBlocked(`RaftCompaction "${metadata.name}" waits: ${complete.message}`);
}

/** Why the last run has not helped. The message has no sizes, since each change of it costs a write. */
function explainPressure(
  { policyName }: Guard,
  observed: SpaceObserved,
  fullest: MemberSpace | undefined,
  now: Date,
): NearQuotaPlan['trouble'] {
  const { cluster, answers, archiving, rule } = observed;
  const shortOfSpace = [...answers].flatMap(([name, { room }]) => (room?.isDiskFull ? name : []));
  if (shortOfSpace.length > 0) return describeBlocked(describeFullVolumes(shortOfSpace));
  const slowest = findSlowest(archiving, cluster.status?.clusterId);
  const newest = newestRevision(answers);
  if (!isPressed(observed) && slowest && slowest.archived < findTarget(rule, newest, observed.samples, now))
    return describeBlocked(
      `RaftSnapshotPolicy "${slowest.policy}" has not archived all old changes: read its condition ChangesArchived. At ${MAX_SPARING_PERCENT} % of the quota they are compacted anyway`,
    );
  const learners = [...answers.values()]
    .flatMap(({ members }) => members.filter(({ isLearner }) => isLearner))
    .map((member) => identityOf(cluster, member)?.name ?? member.name);
  const learning = learners.find((name) => answers.has(name));
  if (learning && countsFile(cluster))
    return describeBlocked(`members are not defragmented until ${learning} has caught up`);
  const absent = cluster.status?.members?.find(({ name }) => !answers.has(name) && !learners.includes(name));
  if (absent && countsFile(cluster))
    return describeBlocked(`members are not defragmented while ${absent.name} does not answer. Bring that member back`);
  if (fullest && percentOf(fullest) < rule.percent)
    return describeBlocked(
      rule.disarm
        ? 'no member is near its quota. Check whether a volume is full, or a client sends a write that does not fit'
        : 'spec.disarm is false, so the alarm NoSpace stays. Run: etcdctl alarm disarm',
    );
  const where = policyName === undefined ? 'with a RaftCompactionPolicy' : '(spec.nearQuota of the policy)';
  const cure =
    deletesHistory(rule) || !isExternal(cluster) ? `keep fewer old revisions ${where}` : 'let clients compact sooner';
  const [limit, raise] = fullest?.isOfHeap ? ['the heap', `raise ${MORE_HEAP}`] : ['the quota', raiseOf(cluster)];
  const oldest = Math.max(findCompacted(answers), findOwnCompacted(observed.compactions));
  return {
    reason: isFull(answers) && oldest < newest ? 'HistoryFillsQuota' : 'DataFillQuota',
    message: `a compaction has not freed enough: live keys, and the old revisions that must stay, fill ${limit}. Delete keys, ${cure}, or ${raise}`,
  };
}
