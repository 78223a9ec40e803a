/** Asks a store for the backups of a cluster by a Job, and asks again when the answer is old. */
import type { RaftCluster } from '../../api/cluster.ts';
import { findCondition } from '../../api/conditions.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import type { FoundBackups } from '../../archives/contract/found-backups.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import type { Job, Pod } from '../../kube/kinds.ts';
import { type Live, ownedBy } from '../../kube/objects.ts';
import type { JobManifest } from '../../kube/shapes.ts';
import { takenAt } from '../resources/backups/cluster-backups.ts';
import { automaticName } from '../resources/backups/first-data.ts';
import { newestFirst, usesWithKey } from '../resources/backups/restorable.ts';
import { type JobInput, jobManifest } from '../resources/jobs/job-manifest.ts';
import { type JobAction, readJob, remedy, withCure } from '../resources/jobs/job-state.ts';
import { TEMPLATE } from '../resources/labels.ts';
import { jobNames } from '../resources/names.ts';
import type { RefusedPods } from '../resources/scheduling/refused-pods.ts';
import { storeFor } from '../resources/stores/store-readiness.ts';
import { hashOf } from '../runtime/manifests.ts';
import { type StoreAnswer, toAnswer, toFound } from './choose-backup.ts';
import { isNamed, type SearchedStore } from './searched-stores.ts';

/** With the pause between two plans, a silent copy delays a restore by less than two minutes. */
const PATIENCE_MS = 100_000;
const VALID_MS = 10 * MINUTE_MS;

export interface SurveysObserved {
  readonly stores: readonly SurveyedStore[];
  /** The Jobs that survey stores for this cluster. */
  readonly jobs: readonly Live<Job>[];
  readonly jobPods: readonly Live<Pod>[];
}

export interface Surveyor {
  readonly cluster: Live<RaftCluster>;
  readonly backups: SurveysObserved;
  readonly snapshots: readonly RaftSnapshot[];
  readonly settings: JobInput['settings'];
  readonly refused?: string;
  readonly refusedPods?: RefusedPods;
}

interface SurveyedStore extends SearchedStore {
  readonly store: Live<RaftSnapshotStore> | undefined;
  /** For so long, the cluster still waits for the answer of this unnamed store. */
  readonly dueInMs?: number | undefined;
}

export interface Survey extends StoreAnswer, Pick<SurveyedStore, 'store'> {
  readonly actions: readonly JobAction[];
  readonly job?: Live<Job> | undefined;
  readonly hasFailed?: boolean | undefined;
}

export const surveyStore = (surveyor: Surveyor, surveyed: SurveyedStore, now: Date): Survey =>
  isNamed(surveyed) ? askStore(surveyor, surveyed, now) : askUnnamedStore(surveyor, surveyed, now);

/** It is waited for only while it is checked or listed, and only for a short time. */
function askUnnamedStore(surveyor: Surveyor, surveyed: SurveyedStore, now: Date): Survey {
  const { silence, ...survey } = askStore(surveyor, surveyed, now);
  const { name, store, dueInMs } = surveyed;
  if (survey.found || surveyed.wasOffered) return { ...survey, silence };
  const isUnready = findCondition(store?.status?.conditions, 'Ready')?.status === 'False';
  if (silence && (isUnready || survey.hasFailed || silence.isDenied || silence.isRefused))
    return { ...survey, silence };
  if (dueInMs) return survey;
  const [newest] = listKnown(surveyor.snapshots, name).sort(newestFirst);
  const found = newest && toFound({ ...newest.status, time: takenAt(newest) });
  if (found) return { ...survey, found };
  return { ...survey, silence: silence ?? { reason: 'StoreNotListed', message: 'it has not answered in time' } };
}

function askStore(surveyor: Surveyor, surveyed: SurveyedStore, now: Date): Survey {
  const { cluster, backups, snapshots, refused } = surveyor;
  const usable = storeFor('read', surveyed.store, { ...cluster.metadata, name: surveyed.name });
  if (usable.reason) {
    const isOverdue = now.getTime() - findUnusableSince(surveyed, now) >= PATIENCE_MS;
    return { ...surveyed, actions: [], silence: { reason: usable.reason, message: usable.message, isOverdue } };
  }
  const wanted = surveyJob(surveyor, usable.store);
  const job = backups.jobs.find(({ metadata }) => metadata.name === wanted.metadata.name);
  const { found, obstacle, ...progress } = followJob(surveyor, wanted, job, findRetryMs(cluster, surveyed), now);
  const refusal = job || refused === undefined ? undefined : withCure(refused, surveyed.name);
  const message = findContradiction(snapshots, surveyed, found) ?? refusal ?? obstacle;
  if (message === undefined) return { ...surveyed, ...progress, job, ...toAnswer(found) };
  const isOverdue = now.getTime() - (job ? createdAt(job) : (surveyed.namedAt ?? 0)) >= PATIENCE_MS;
  const isRefused = (job ? surveyor.refusedPods?.[job.metadata.uid] : refused) !== undefined;
  return { ...surveyed, ...progress, job, silence: { reason: 'StoreNotListed', message, isOverdue, isRefused } };
}

const listKnown = (snapshots: readonly RaftSnapshot[], storeName: string) =>
  snapshots.filter((snapshot) => snapshot.spec.storeName === storeName && usesWithKey(snapshot).restores);

/** A list can end early, and a store that may not list can still have an archive that the operator knows of. */
function findContradiction(
  snapshots: readonly RaftSnapshot[],
  { name, copyOf }: SurveyedStore,
  found: FoundBackups | undefined,
): string | undefined {
  const known = listKnown(snapshots, name);
  if (found?.kind === 'None' && known[0])
    return `its list lacks the archive of RaftSnapshot "${known[0].metadata.name}"`;
  if (found?.kind !== 'Denied' || copyOf) return undefined;
  const written = known.find(({ status }) => (status?.revision ?? 0) > 1);
  return written && `it has the archive of RaftSnapshot "${written.metadata.name}", but ${found.why}`;
}

/** A cluster that can write to none of its stores may run beside the one whose backups they hold. */
export const isRehearsal = ({ stores }: SurveysObserved): boolean =>
  stores.some(isNamed) && stores.filter(isNamed).every(({ store }) => store?.spec.readOnly);

/** A Job has listed its store at this time or later. */
export const createdAt = ({ metadata }: Live<Job>): number => Date.parse(metadata.creationTimestamp);

/** A store that was just created or edited has no condition yet. */
function findUnusableSince({ store, namedAt = 0 }: SurveyedStore, now: Date): number {
  if (store === undefined) return namedAt;
  return Date.parse(findCondition(store.status?.conditions, 'Ready')?.lastTransitionTime ?? now.toISOString());
}

/** The failed Job of a copy has to stay until it is overdue. Once the members serve, there is no hurry. */
function findRetryMs({ status }: RaftCluster, { copyOf }: SurveyedStore): number {
  if (status?.formed) return VALID_MS;
  return copyOf ? 5 * MINUTE_MS : MINUTE_MS;
}

interface Progress extends Pick<Survey, 'actions' | 'found' | 'hasFailed'> {
  /** Why there is no answer, unless the Job is only at work. */
  readonly obstacle?: string | undefined;
}

function followJob(
  surveyor: Surveyor,
  wanted: JobManifest,
  job: Live<Job> | undefined,
  retryMs: number,
  now: Date,
): Progress {
  if (!job) return { actions: [{ kind: 'createJob', job: wanted }] };
  const again = { actions: removeJobs([job]) };
  const isOutdated = job.metadata.annotations?.[TEMPLATE] !== wanted.metadata.annotations?.[TEMPLATE];
  if (isOutdated || job.metadata.deletionTimestamp !== undefined) return again;
  const ageMs = now.getTime() - createdAt(job);
  const retry = ageMs < retryMs ? [] : again.actions;
  const slow = ageMs < PATIENCE_MS ? undefined : `Job "${job.metadata.name}" has no answer yet`;
  const state = readJob(job, surveyor.backups.jobPods, now, surveyor.refusedPods);
  switch (state.kind) {
    case 'starting':
      return { actions: remedy(job, state, wanted), obstacle: state.obstacle ?? slow };
    case 'running':
    case 'ending':
      return { actions: [], obstacle: slow };
    case 'lost':
      return again;
    case 'failed':
      return { actions: retry, obstacle: `${state.message} (${state.code})`, hasFailed: true };
    case 'succeeded': {
      const found = state.verb === 'survey' ? state.result.backups : undefined;
      if (found?.kind === 'Denied') return { actions: retry, found };
      return found && ageMs < VALID_MS ? { actions: [], found } : again;
    }
  }
}

export const removeJobs = (jobs: readonly Live<Job>[]): JobAction[] =>
  jobs.flatMap(({ metadata: { name, uid, deletionTimestamp } }) =>
    deletionTimestamp === undefined ? [{ kind: 'deleteJob', name, uid }] : [],
  );

/** The actions of these surveys. Jobs that none of them needs are deleted. */
export const listActions = ({ jobs }: SurveysObserved, surveys: readonly Survey[]): JobAction[] => [
  ...removeJobs(jobs.filter((candidate) => !surveys.some(({ job }) => job === candidate))),
  ...surveys.flatMap(({ actions }) => actions),
];

/** What the names of a cluster's surveys begin with. */
export const surveyName = (cluster: Live<RaftCluster>): string => jobNames.find(automaticName(cluster));

function surveyJob({ cluster, settings }: Surveyor, store: Live<RaftSnapshotStore>): JobManifest {
  const { name, namespace = 'default' } = cluster.metadata;
  return jobManifest({
    name: `${surveyName(cluster)}-${hashOf(store.metadata.name).slice(0, 5)}`,
    namespace,
    owner: ownedBy(cluster),
    cluster: name,
    component: 'restore',
    labels: {},
    request: { verb: 'survey', prefix: `${namespace}/${name}/` },
    store: store.spec,
    storeName: store.metadata.name,
    worksFor: cluster.spec,
    settings,
  });
}
