/** The Jobs of a store with what their pods report, and which of these Jobs are still needed. */
import type { ClusterReport } from '../../archives/contract/follow-report.ts';
import type { Job } from '../../kube/kinds.ts';
import { controllerOf, type Live, type Manifest } from '../../kube/objects.ts';
import { type NextTry, readJob, runningPods } from '../resources/jobs/job-state.ts';
import { describeSilentNode } from '../resources/pods/dead-node.ts';
import { obstacleOf, podEnded } from '../resources/pods/pods.ts';
import { isMisplaced } from '../resources/scheduling/refused-pods.ts';
import { inShort, messageOf } from '../runtime/event-words.ts';
import { SILENT_AFTER } from '../runtime/polls.ts';
import { isAhead } from '../schedule/index.ts';
import type { ChangesAction, ChangesObserved } from './changes-types.ts';
import { readClusterNames } from './follow-job.ts';
import { byAge } from './wanted-changes.ts';

/** A Job that has ended is created again, but not faster than this. */
const ENDED_JOB_AGE_MS = 15_000;
/** A Job that loses its pod sooner than this has a fault, and is left to Kubernetes' back-off. */
const HEALTHY_JOB_AGE_MS = 600_000;
/** Two pods that both follow are ahead by turns. */
const CAUGHT_UP_SECONDS = 10;
/** How long an outdated Job stays for changes that only its pod has, counted from the last time that they were safe. */
const MAX_WAITING_SECONDS = 24 * 3600;

export interface Follower {
  readonly job: Live<Job>;
  /**
   * `unasked`: its pod runs, and the first polls have not ended. `podless`: it has no pod, not even one that is
   * starting.
   */
  readonly stage: 'podless' | 'starting' | 'unasked' | 'silent' | 'answering';
  /** Why its pod does not run, if that is known. */
  readonly obstacle?: string | undefined;
  /** Its pod cannot get its claim on the node that it is meant for. */
  readonly isMisplaced?: boolean;
  /** See `JobState`. */
  readonly nextTry?: NextTry | undefined;
  /** Why a silent pod's last poll failed. */
  readonly silence?: string;
  /** Set with its cure if a silent pod's node does not answer either. */
  readonly deadNode?: string | undefined;
  /** By the names of the clusters. Empty unless its pod answers. */
  readonly reports: ReadonlyMap<string, ClusterReport>;
  /** When the reports came, on the monotonic clock. */
  readonly reportedAt: number;
}

/** The newest comes first. */
export function listFollowers(observed: ChangesObserved, now: Date): readonly Follower[] {
  return observed.jobs
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .sort((a, b) => byAge(b, a))
    .map((job) => readFollower(observed, job, now));
}

function isOlder({ metadata }: Live<Job>, ms: number, now: Date): boolean {
  return now.getTime() - Date.parse(metadata.creationTimestamp) >= ms;
}

function readFollower({ pods, answers, refusedPods }: ChangesObserved, job: Live<Job>, now: Date): Follower {
  const without = { job, reports: new Map(), reportedAt: 0 };
  const live = pods.filter(
    (pod) =>
      controllerOf(pod)?.uid === job.metadata.uid && !podEnded(pod) && pod.metadata.deletionTimestamp === undefined,
  );
  // A pod whose container fails again and again is in the phase Running all the same.
  const blocked = live.map(obstacleOf).find((obstacle) => obstacle !== undefined);
  const [pod] = runningPods({ jobs: [job], pods: live }, now);
  if (pod === undefined || blocked !== undefined) {
    const state = readJob(job, pods, now, refusedPods);
    if (state.kind === 'starting' && state.nextTry) return { ...without, stage: 'podless', nextTry: state.nextTry };
    const [refusal] = [...live, job].flatMap(({ metadata }) => refusedPods?.[metadata.uid] ?? []);
    const reason = state.kind === 'failed' ? state.message : refusal;
    return {
      ...without,
      stage: live.length === 0 ? 'podless' : 'starting',
      obstacle: blocked ? inShort(blocked) : reason,
      isMisplaced: live.some((stuck) => isMisplaced(stuck, refusedPods)),
    };
  }
  const { value, at = 0, failures = 0, error } = answers.get(pod.metadata.name) ?? {};
  if (failures >= SILENT_AFTER)
    return { ...without, stage: 'silent', silence: messageOf(error), deadNode: describeSilentNode([pod]) };
  if (value === undefined) return { ...without, stage: 'unasked' };
  return {
    job,
    stage: 'answering',
    reports: new Map(value.clusters.map((cluster) => [cluster.name, cluster])),
    reportedAt: at,
  };
}

/**
 * Creates the wanted Job beside the others, and deletes each of these once it does nothing that a newer one does not.
 * `wanted`: undefined if no Job is needed, or none can be created now. `clusters`: the names of those whose changes are
 * to be archived.
 */
export function planJobs(
  followers: readonly Follower[],
  wanted: Manifest | undefined,
  clusters: readonly string[],
  now: Date,
): readonly ChangesAction[] {
  const current = followers.find(({ job }) => job.metadata.name === wanted?.metadata.name);
  const kept = current ? [current] : [];
  const deleted = current && (current.isMisplaced || isSpent(current, now)) ? [current] : [];
  const isMissing = current === undefined || deleted.length > 0;
  const outdated = followers.filter((follower) => follower !== current);
  for (const [at, follower] of outdated.entries()) {
    const own = readClusterNames(follower.job).filter((name) => clusters.includes(name));
    // Without a wanted Job, such as while the store is away, the last one has to do.
    const isLast = wanted === undefined && kept.length === 0 && own.length > 0;
    (isLast || isNeeded(follower, own, kept, outdated.slice(at + 1)) ? kept : deleted).push(follower);
  }
  return [
    ...deleted.map(({ job: { metadata } }) => ({ kind: 'deleteJob', name: metadata.name, uid: metadata.uid }) as const),
    ...(wanted && isMissing ? [{ kind: 'createJob', job: wanted } as const] : (current?.nextTry ?? [])),
  ];
}

/**
 * Kubernetes gives a Job that has ended no further pod. And after each drain it waits twice as long as before, up to
 * minutes.
 */
function isSpent({ job, stage }: Follower, now: Date): boolean {
  const { status } = job;
  const hasEnded = status?.conditions?.some(
    (condition) => condition.status === 'True' && ['Complete', 'Failed'].includes(condition.type),
  );
  if (hasEnded) return isOlder(job, ENDED_JOB_AGE_MS, now) || isAhead(new Date(job.metadata.creationTimestamp), now);
  return stage === 'podless' && (status?.failed ?? 0) > 0 && isOlder(job, HEALTHY_JOB_AGE_MS, now);
}

/** `own`: its clusters that are still wanted. `newer`: the Jobs before it that stay. */
function isNeeded(
  { stage, reports }: Follower,
  own: readonly string[],
  newer: readonly Follower[],
  older: readonly Follower[],
): boolean {
  // The oldest pod with waiting changes also has those of the newer ones.
  const holdsAlone = (report: ClusterReport) =>
    holdsChanges(report) && !older.some((other) => holdsChanges(other.reports.get(report.name)));
  const isTakenOver = (name: string) => newer.some((other) => hasCaughtUp(other.reports.get(name), reports.get(name)));
  switch (stage) {
    case 'podless':
    case 'starting':
      return false;
    case 'unasked':
      return true;
    case 'silent':
      // It may be at work. If the operator can reach no pod at all, a newer one that runs has to be enough.
      return own.some((name) => !isTakenOver(name)) && !newer.some((other) => other.stage === 'silent');
    case 'answering':
      return [...reports.values()].some(
        (report) =>
          !isTakenOver(report.name) && (holdsAlone(report) || (own.includes(report.name) && isAtWork(report, newer))),
      );
  }
}

const isFollowing = ({ state }: ClusterReport): boolean => state === 'Following' || state === 'NeedsSnapshot';

/** A successor that has yet to read what the older pod has stored could still lose it to a compaction. */
function hasCaughtUp(successor: ClusterReport | undefined, older: ClusterReport | undefined): boolean {
  if (successor === undefined || !isFollowing(successor) || successor.safeUntil === undefined) return false;
  const isSameHistory = older !== undefined && older.folder === successor.folder;
  return !isSameHistory || successor.atRiskSeconds <= older.atRiskSeconds + CAUGHT_UP_SECONDS;
}

/** Its cluster may have lost these changes, or may be gone. */
function holdsChanges(report: ClusterReport | undefined): boolean {
  return report?.state === 'StoreAway' && report.waitingBytes > 0 && report.atRiskSeconds < MAX_WAITING_SECONDS;
}

/** A pod that reaches neither cluster nor store still waits for them, until a newer pod does that. */
function isAtWork(report: ClusterReport, newer: readonly Follower[]): boolean {
  return isFollowing(report) || !newer.some((other) => other.reports.has(report.name));
}
