/**
 * The state of a Job, for every kind that has Jobs, and what helps a Job that is stuck. The state is that of its
 * container `job`: a sidecar may still run beside that, and a lost node reports nothing to Kubernetes.
 */
import { isVerb, type JobRequest, parseRequest, type Verb } from '../../../archives/contract/job-requests.ts';
import { type JobResult, parseFailure, parseResult } from '../../../archives/contract/job-result.ts';
import type { Job, Pod } from '../../../kube/kinds.ts';
import { controllerOf, isOwnedBy, type Live, type Manifest } from '../../../kube/objects.ts';
import { inShort } from '../../runtime/event-words.ts';
import { isAhead } from '../../schedule/index.ts';
import { STORE, TEMPLATE } from '../labels.ts';
import { formatSteps, isAttachedElsewhere, releaseVolumeSteps } from '../pods/dead-node.ts';
import { adviseMarks, demandsMarks } from '../pods/inheritance.ts';
import { findOwn, JOB_CONTAINER, obstacleOf, podEnded } from '../pods/pods.ts';
import type { PodSettings } from '../pods/restricted.ts';
import { concernsResources, makeNextTry } from '../scheduling/next-try.ts';
import { isMisplaced, type RefusedPods } from '../scheduling/refused-pods.ts';

/** Exit statuses that say that another try is pointless: a corrupt archive stays corrupt. */
export const POINTLESS = [2, 3];
/** How long a Job and its log can still be read after its result is recorded. */
const KEEP_DONE_SECONDS = 300;
/**
 * The standard alert KubeJobFailed fires after 15 minutes, even if a later Job has done the work. The status keeps the
 * cause.
 */
const KEEP_FAILED_SECONDS = 720;
/** How long after a Job's end its pod may still show up in the watch. */
const LAST_WORDS_MS = 10_000;
/**
 * A kubelet that works ends a pod by its deletion time. If the pod is still there this long after that, its node counts
 * as lost.
 */
const CUT_OFF_MS = 60_000;
/** A pod whose work has ended ends within a moment, unless it has sidecars that do not know of that. */
const IDLE_MS = 10_000;

type Success = {
  [Each in Verb]: { readonly kind: 'succeeded'; readonly verb: Each; readonly result: JobResult<Each> };
}[Verb];

/** What can be known of a Job by looking at it and at its pods. */
export type JobState =
  /** No pod is at work. */
  | {
      readonly kind: 'starting';
      /** What keeps the Job from starting, if anything does. */
      readonly obstacle?: string;
      /** The last try failed, as `obstacle` says. */
      readonly failedBefore?: true;
      /** Its pod is on a lost node. Kubernetes creates no other pod until it knows that this one has ended. */
      readonly isCutOff?: true;
      /** Its pod cannot get its claim on the node that it is meant for. */
      readonly isMisplaced?: true;
      /** Only its sidecars keep this pod alive. Kubernetes waits for its end before it tries again. */
      readonly idle?: Live<Pod>;
      /** Kubernetes refuses its resources. These actions replace it with a Job that has others. */
      readonly nextTry?: NextTry;
    }
  | { readonly kind: 'running' }
  /** The Job has ended, but the last status of its pod has not arrived yet. */
  | { readonly kind: 'ending' }
  | Success
  /** `permanent`: the program says that another try would end in the same way. */
  | { readonly kind: 'failed'; readonly code: string; readonly message: string; readonly permanent: boolean }
  /** It has ended well, but its result can no longer be read: its pod was removed, or left no message. */
  | { readonly kind: 'lost' };

/** What the plan for an object is told about the Jobs that it owns. */
export interface JobsObserved {
  readonly jobs: readonly Live<Job>[];
  readonly pods: readonly Live<Pod>[];
  /** Why Kubernetes refuses their pods. */
  readonly refusedPods?: RefusedPods;
  /** Why a Job, or another object, could not be created at the last try. */
  readonly refused?: string;
  readonly settings: PodSettings;
}

/** The Job with the first of these names that exists, and its state. */
export function currentJob(
  { jobs, pods, refusedPods }: JobsObserved,
  names: readonly string[],
  now: Date,
): [Live<Job>, JobState] | [undefined, undefined] {
  const job = names.map((name) => jobs.find(({ metadata }) => metadata.name === name)).find((job) => job !== undefined);
  return job ? [job, readJob(job, pods, now, refusedPods)] : [undefined, undefined];
}

export function readJob(
  job: Live<Job>,
  pods: readonly Live<Pod>[],
  now: Date,
  refusedPods: RefusedPods = {},
): JobState {
  const own = pods
    .filter((pod) => isOwnedBy(pod, job))
    .sort((a, b) => (a.metadata.creationTimestamp < b.metadata.creationTimestamp ? -1 : 1));
  const stages = own.map((pod) => stageOf(pod, now));
  const last = own.at(-1);
  // Kubernetes calls a Job complete some two seconds after its pod has ended well, and never as long as a sidecar runs
  // on.
  const success = findSuccess(readVerb(job), own);
  if (success) return success;
  if (conditionOf(job, 'Complete')) {
    const at = new Date(job.status?.completionTime ?? job.metadata.creationTimestamp);
    const isRecent = now.getTime() - at.getTime() < LAST_WORDS_MS && !isAhead(at, now);
    return { kind: isRecent ? 'ending' : 'lost' };
  }
  const isWaitedFor = stages.some((stage) => stage === 'starting' || stage === 'running');
  // Once Kubernetes knows that a Job has failed, it waits for the Job's pods to end, even for those that never do.
  const failed = conditionOf(job, 'Failed') ?? (isWaitedFor ? undefined : conditionOf(job, 'FailureTarget'));
  // Kubernetes 1.30 does not wait: it calls the Job failed while a pod that it has deleted may still write.
  const isStopping = own.some((pod) => pod.metadata.deletionTimestamp !== undefined && isAtWork(pod, now));
  if ((failed && !isStopping) || isLastTry(job, last, stages.at(-1))) return failureOf(failed);
  if (stages.includes('running')) return { kind: 'running' };
  if (last && stages.at(-1) === 'cutOff') return { kind: 'starting', obstacle: silenceOf(last), isCutOff: true };
  const next = job.metadata.deletionTimestamp ? undefined : makeNextTry(job, refusedPods[job.metadata.uid]);
  if (next) return { kind: 'starting', nextTry: [removalOf(job), { kind: 'createJob', job: next }] };
  const obstacle = obstacleOfJob();
  if (obstacle !== undefined) {
    const store = job.metadata.annotations?.[STORE];
    return {
      kind: 'starting',
      obstacle: store === undefined ? inShort(obstacle) : withCure(inShort(obstacle), store),
      ...(own.some((pod) => isMisplaced(pod, refusedPods)) && { isMisplaced: true }),
    };
  }
  const failure = lastFailure(own)?.message ?? deathOf(own);
  if (failure === undefined) return { kind: 'starting' };
  // Kubernetes needs a moment to call the Job failed.
  const isFinal = own.some(isPointless) || own.filter(podEnded).length > (job.spec.backoffLimit ?? 0);
  const retry = inShort(`the last try failed${isFinal ? '' : ', and another one follows'}: ${failure}`);
  const idle = last && stages.at(-1) === 'idle' ? { idle: last } : {};
  return { kind: 'starting', obstacle: retry, failedBefore: true, ...idle };

  function obstacleOfJob(): string | undefined {
    const obstacles = own.map((pod) => obstacleOf(pod) ?? refusedPods[pod.metadata.uid]);
    return obstacles.findLast((obstacle) => obstacle !== undefined) ?? refusedPods[job.metadata.uid];
  }

  function failureOf(condition: ReturnType<typeof conditionOf>): JobState {
    const failure = lastFailure(own);
    if (failure) {
      const { code, message, permanent } = failure;
      return { kind: 'failed', code, message: inShort(message), permanent };
    }
    const why = condition && (condition.message ?? `the Job ended: ${condition.reason ?? 'no reason given'}`);
    const silence = last && stages.at(-1) === 'cutOff' ? silenceOf(last) : undefined;
    const words = [why, obstacleOfJob(), deathOf(own), silence].filter((word) => word !== undefined);
    return {
      kind: 'failed',
      code: condition?.reason ?? 'JobFailed',
      message: inShort(words.join('; ')),
      permanent: false,
    };
  }
}

type Stage =
  | 'starting'
  | 'running'
  /** Its work has ended, and its sidecars run on. */
  | 'idle'
  | 'ended'
  /** It should have ended long ago, but its node does not confirm it. */
  | 'cutOff';

function stageOf(pod: Live<Pod>, now: Date): Stage {
  if (podEnded(pod)) return 'ended';
  if ((overdueInMs(pod, now) ?? 1) <= 0) return terminated(pod) ? 'idle' : 'cutOff';
  return pod.status?.phase === 'Running' ? 'running' : 'starting';
}

/** Milliseconds until a pod that should have ended counts as one that does not end. Undefined: it need not end. */
function overdueInMs(pod: Live<Pod>, now: Date): number | undefined {
  const end = terminated(pod);
  if (end) {
    const waitMs = Date.parse(end.finishedAt ?? '') + IDLE_MS - now.getTime();
    // The clock of its node may differ.
    return waitMs <= IDLE_MS ? waitMs : 0;
  }
  const { deletionTimestamp } = pod.metadata;
  return deletionTimestamp === undefined ? undefined : Date.parse(deletionTimestamp) + CUT_OFF_MS - now.getTime();
}

/** Whether the process of a Job's pod may still be at work, as far as can be known. */
export function isAtWork(pod: Live<Pod>, now: Date): boolean {
  const stage = stageOf(pod, now);
  return stage === 'starting' || stage === 'running';
}

/** The pods in which these Jobs are at work, and can say how far they are. */
export function runningPods({ jobs, pods }: Pick<JobsObserved, 'jobs' | 'pods'>, now: Date): readonly Live<Pod>[] {
  const uids = new Set(jobs.map(({ metadata }) => metadata.uid));
  return pods.filter((pod) => stageOf(pod, now) === 'running' && uids.has(controllerOf(pod)?.uid ?? ''));
}

/** `requeueAfterMs`, or sooner: no watch reports that a pod does not end. */
export function lookAgainMs(
  requeueAfterMs: number | undefined,
  pods: readonly Live<Pod>[],
  now: Date,
): number | undefined {
  const waits = pods.filter((pod) => isAtWork(pod, now)).flatMap((pod) => overdueInMs(pod, now) ?? []);
  return waits.length === 0 ? requeueAfterMs : Math.min(requeueAfterMs ?? Number.POSITIVE_INFINITY, ...waits);
}

/**
 * Whether Kubernetes would not try again. It counts a pod as failed only once all its containers have ended. The
 * container `job` tells before.
 */
function isLastTry({ spec, status }: Live<Job>, pod: Live<Pod> | undefined, stage: Stage | undefined): boolean {
  if (!pod || stage !== 'idle' || pod.metadata.deletionTimestamp !== undefined) return false;
  return isPointless(pod) || (status?.failed ?? 0) >= (spec.backoffLimit ?? 0);
}

const isPointless = (pod: Live<Pod>) => POINTLESS.includes(terminated(pod)?.exitCode ?? 0);

function conditionOf({ status }: Live<Job>, type: string) {
  return status?.conditions?.find((condition) => condition.type === type && condition.status === 'True');
}

/** The scheduler's words for a ReadWriteOncePod claim that another pod has. They differ between its versions. */
const CLAIM_IN_USE = /ReadWriteOncePod access mode/;

/**
 * A message of Kubernetes that refuses a Job or its pod, followed by its cure. That is mostly the field with which
 * users can change them.
 */
export function withCure(refusal: string, store: string): string {
  if (isAttachedElsewhere(refusal)) return `${refusal}. ${formatSteps(...releaseVolumeSteps)}`;
  if (CLAIM_IN_USE.test(refusal))
    return `${refusal}. It starts when the pod that has the claim of RaftSnapshotStore "${store}" has ended. "kubectl describe pvc" names that pod under "Used By"`;
  const change = concernsResources(refusal)
    ? 'Put what the namespace admits into spec.podTemplate.resources'
    : 'If its pod needs other settings, change spec.podTemplate';
  const cure = demandsMarks(refusal) ? adviseMarks() : change;
  return `${refusal}. ${cure} of RaftSnapshotStore "${store}": the operator then creates another Job at once`;
}

function silenceOf({ metadata, spec }: Live<Pod>): string {
  const node = spec.nodeName === undefined ? 'its node' : `node ${spec.nodeName}`;
  return `pod "${metadata.name}" should have ended by ${metadata.deletionTimestamp}, but ${node} has not confirmed it`;
}

function terminated(pod: Live<Pod>) {
  return pod.status?.containerStatuses?.find((container) => container.name === JOB_CONTAINER)?.state?.terminated;
}

function findSuccess(verb: Verb | undefined, pods: readonly Live<Pod>[]): Success | undefined {
  for (const end of pods.map(terminated)) {
    const result = verb && end?.exitCode === 0 && parseResult(verb, end.message);
    if (result) return { kind: 'succeeded', verb, result } as Success;
  }
  return undefined;
}

const lastFailure = (pods: readonly Live<Pod>[]) =>
  pods.map((pod) => parseFailure(terminated(pod)?.message)).findLast((failure) => failure !== undefined);

/**
 * Why the process of the last pod ended, if it could not say so itself (killed for memory, an unknown flag). Or why an
 * init container ended that another program has added.
 */
function deathOf(pods: readonly Live<Pod>[]): string | undefined {
  for (const { metadata, status } of pods.toReversed()) {
    const own = status?.containerStatuses?.filter(({ name }) => name === JOB_CONTAINER) ?? [];
    for (const { name, state } of [...own, ...(status?.initContainerStatuses ?? [])]) {
      const { exitCode = 0, reason, message } = state?.terminated ?? {};
      if (exitCode === 0) continue;
      const who = name === JOB_CONTAINER ? '' : `container ${name} of `;
      const words = message ? `: ${message.trim().slice(-500)}` : '';
      return `${who}pod "${metadata.name}" ended with status ${exitCode}${reason ? ` (${reason})` : ''}${words}`;
    }
  }
  return undefined;
}

export interface ExpireJob {
  readonly kind: 'expireJob';
  readonly name: string;
  /** How long it stays after its end. */
  readonly seconds: number;
  /** For a Job that has not ended: how long it may run in all. */
  readonly activeSeconds?: number;
}

export type JobAction =
  | { readonly kind: 'createJob'; readonly job: Manifest }
  | { readonly kind: 'deleteJob'; readonly name: string; readonly uid: string }
  /** Kubernetes continues with the Job once this pod has ended. */
  | { readonly kind: 'endPod'; readonly name: string; readonly uid: string }
  /** The result is recorded: the Job and its log may be deleted after this time. */
  | ExpireJob;

export type NextTry = readonly Extract<JobAction, { kind: 'deleteJob' | 'createJob' }>[];

const removalOf = ({ metadata: { name, uid } }: Live<Job>) => ({ kind: 'deleteJob', name, uid }) as const;

/**
 * What helps a Job that is stuck. `wanted`: the Job as it would be created today, if it can be. A Job that is at work
 * is left alone, whatever has changed since.
 */
export function remedy(job: Live<Job>, state: JobState, wanted: Manifest | undefined): readonly JobAction[] {
  const { metadata } = job;
  if (state.kind !== 'starting' || metadata.deletionTimestamp !== undefined) return [];
  if (state.nextTry) return state.nextTry;
  const removal = removalOf(job);
  const isOutdated = wanted && wanted.metadata.annotations?.[TEMPLATE] !== metadata.annotations?.[TEMPLATE];
  const needsOtherNode = state.isCutOff ?? state.isMisplaced;
  if (wanted && (isOutdated || needsOtherNode)) return [removal, { kind: 'createJob', job: wanted }];
  if (needsOtherNode) return [removal];
  const pod = state.idle?.metadata;
  return pod && pod.deletionTimestamp === undefined ? [{ kind: 'endPod', name: pod.name, uid: pod.uid }] : [];
}

/**
 * Jobs expire only after their result is recorded, since an operator that was away must still find them. If only
 * sidecars still run, the Job gets a time limit too.
 */
export function expiries(jobs: readonly Live<Job>[], now: Date): ExpireJob[] {
  return jobs
    .filter(({ spec, metadata }) => spec.ttlSecondsAfterFinished === undefined && !metadata.deletionTimestamp)
    .map((job): ExpireJob => {
      const failed = conditionOf(job, 'Failed');
      const seconds = failed ? KEEP_FAILED_SECONDS : KEEP_DONE_SECONDS;
      const expiry = { kind: 'expireJob', name: job.metadata.name, seconds } as const;
      if (failed || conditionOf(job, 'Complete')) return expiry;
      const ranMs = now.getTime() - Date.parse(job.status?.startTime ?? job.metadata.creationTimestamp);
      return { ...expiry, activeSeconds: Math.max(0, Math.ceil(ranMs / 1000)) + seconds };
    });
}

/** Those behind `job`. */
const readArguments = ({ spec }: Live<Job>) => findOwn(spec.template?.spec?.containers)?.args?.slice(1) ?? [];

export function readVerb(job: Live<Job>): Verb | undefined {
  const [word] = readArguments(job);
  return isVerb(word) ? word : undefined;
}

/** What the Job was asked to do. Undefined if another release has created it, and has asked in other words. */
export function readRequest<Chosen extends Verb>(job: Live<Job>, verb: Chosen): JobRequest<Chosen> | undefined {
  // Kubernetes turns each `$$` back into `$`.
  const request = parseRequest(readArguments(job).map((argument) => argument.replaceAll('$$', '$')));
  return typeof request === 'object' && request.verb === verb ? (request as JobRequest<Chosen>) : undefined;
}
