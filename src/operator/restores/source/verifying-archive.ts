/**
 * The first half of every restore of an archive: a Job reads all of it, and the result is compared with the request.
 * Nothing is created or changed yet.
 */

import { findCondition } from '../../../api/conditions.ts';
import {
  type MomentSpec,
  otherNamespaceOf,
  qualifiedName,
  type RaftRestoreStatus,
  storeNameOf,
} from '../../../api/restore.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { isArchiveResult } from '../../../archives/contract/job-outcome.ts';
import type { ArchiveResult, JobProgress } from '../../../archives/contract/job-result.ts';
import { OUTVOTED_WORDS } from '../../../archives/stores/judge-use.ts';
import { type Live, ownedBy } from '../../../kube/objects.ts';
import type { JobManifest } from '../../../kube/shapes.ts';
import { archiveFacts } from '../../backups/snapshot/snapshot-status.ts';
import { isOutvoted } from '../../resources/backups/restorable.ts';
import type { RunReason } from '../../resources/conditions/run-reasons.ts';
import { currentJob, expiries, remedy, withCure } from '../../resources/jobs/job-state.ts';
import { VERIFIED_SNAPSHOT } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { describeStoreAccess, whyUnreadable } from '../../resources/stores/store-access.ts';
import { storeFor } from '../../resources/stores/store-readiness.ts';
import { counted, describeContents } from '../../resources/words/units.ts';
import { inShort, note, warning } from '../../runtime/event-words.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import {
  describeFound,
  describeMembersRefusal,
  planEnd,
  planProgress,
  planWait,
  refuseArchive,
  restoreStatus,
  VERIFIED_PERCENT,
} from '../restore-status.ts';
import type {
  Archive,
  RestoreAction,
  RestoreObserved,
  RestorePlan,
  RestoreTarget,
  TargetPhrases,
} from '../restore-types.ts';
import { describeReach, findIncompatibility, isOfEarlierCluster, listRestoreWarnings } from './archive-fits.ts';
import { lookUpSource, planWithoutArchive, withSource } from './named-archive.ts';
import { chooseCpu, verifyJob } from './source-jobs.ts';
import { describeForTarget, takesUsers } from './target-facts.ts';

const RECHECK_MS = 1_000;
/** Failures that are about the archive or the request, not about the moment: a later try would end in the same way. */
export const isArchiveRefusal = (code: string): boolean =>
  /^(ARCHIVE_(?!READ_FAILED)|STORE_KEY_|ENGINE_UNKNOWN|JOB_USAGE)/.test(code);

/** How many copies are tried at most: there are as many names for the Jobs that read them. */
const MAX_COPIES = 3;

/** Verifies the archive that the source names. */
export function planSource(observed: RestoreObserved, receiver: RestoreTarget, now: Date): RestorePlan {
  const source = lookUpSource(observed);
  return source.kind === 'archive'
    ? planVerification(observed, receiver, source.archive, now)
    : planWithoutArchive(observed, source, now);
}

type Verifying = RestoreObserved & { readonly receiver: RestoreTarget };

const nothingDone = ({ receiver }: Verifying) => `Nothing was ${receiver.phrases.done}`;

export function planVerification(
  seen: RestoreObserved,
  receiver: RestoreTarget,
  archive: Archive,
  now: Date,
): RestorePlan {
  const observed = { ...seen, receiver };
  const [first, again] = namesOf(observed.restore);
  const [job, state] = currentJob(observed, [again, first], now);
  if (!job || !state) return startVerifying(observed, archive, first, now);
  const planReading = (message: string) => planProgress(observed, 'Verifying', message, now, { archive });
  switch (state.kind) {
    case 'starting': {
      const plan = planReading(state.obstacle ?? 'the Job that verifies the archive is starting');
      const { store } = observed;
      const today =
        store && chooseCpu(job, state, (isModest) => jobOf(observed, store, archive, job.metadata.name, isModest));
      return { ...plan, actions: [...plan.actions, ...remedy(job, state, today)] };
    }
    case 'running':
      return planProgress(observed, 'Verifying', 'the archive is being read and verified', now, {
        archive,
        ...readSoFar(observed.progress),
      });
    case 'ending':
      return { ...planReading('the archive has been read'), requeueAfterMs: RECHECK_MS };
    case 'lost': {
      if (job.metadata.name !== again) return startVerifying(observed, archive, again, now);
      const message = 'the Job that verified the archive ended, but its pod was removed before its result was read';
      return planEnd(
        observed,
        'Failed',
        `${message}. ${nothingDone(observed)}; to try again, create another RaftRestore`,
        now,
      );
    }
    case 'failed': {
      const where = describeArchive(observed.restore, archive);
      const why = `${state.message} (${state.code})${elsewhere(state.code, observed.store)}${describeMembersRefusal(observed)}. ${nothingDone(observed)}`;
      const copied = readCopy(observed, archive, `${where}: ${state.message}`, now);
      if (copied) return copied;
      return isArchiveRefusal(state.code)
        ? refuseArchive(observed, 'Rejected', `${where} is refused: ${why}`, now, state.code)
        : refuseArchive(
            observed,
            'Failed',
            `${where} could not be verified: ${why}; to try again, create another RaftRestore`,
            now,
            state.code,
          );
    }
    case 'succeeded':
      if (isArchiveResult(state.result))
        return (receiver.product || receiver.takesPart ? acceptAnySize : acceptArchive)(
          observed,
          archive,
          state.result,
          now,
        );
      if (observed.restore.spec.source.newest && state.verb === 'find') {
        const wanted = describeWanted(observed.restore.spec.source.newest, archive.storeName);
        const { notes = [] } = state.result;
        const why = notes.length === 0 ? '' : `: ${notes.join('; ')}`;
        const other = otherNamespaceOf(observed.restore);
        const message = `there is no good ${wanted}${why}. ${nothingDone(observed)}. kubectl get raftsnapshots${other ? ` -n ${other}` : ''} shows the clusters that have archives`;
        return planEnd(observed, 'Rejected', message, now);
      }
      return planEnd(observed, 'Failed', 'the Job left the result of another task', now);
  }
}

/**
 * A restore that names a RaftSnapshot reads a copy of it in another store, if the first store or archive fails.
 * Undefined if there is no other copy: the restore then waits or ends, as it would without copies.
 */
export function readCopy(
  { restore, copies = [] }: RestoreObserved,
  archive: Archive,
  why: string,
  now: Date,
): RestorePlan | undefined {
  const { passedOver = [] } = restore.status ?? {};
  const tried = [...passedOver, archive];
  const next = copies.find(
    ({ storeName, key }) => !tried.some((attempt) => attempt.storeName === storeName && attempt.key === key),
  );
  if (!next || passedOver.length >= MAX_COPIES) return undefined;
  const { storeName = '', key = '' } = archive;
  const message = inShort(`its copy in RaftSnapshotStore "${next.storeName}" is read instead: ${why}`);
  const status: RaftRestoreStatus = {
    ...restoreStatus(restore, [{ type: 'Complete', status: 'False', reason: 'Verifying', message }], now, {
      archive: next,
      started: true,
    }),
    passedOver: [...passedOver, { storeName, key, message: inShort(why) }],
  };
  return {
    actions: [
      { kind: 'status', status },
      { kind: 'event', event: warning('RestoreTakesCopy', 'VerifyArchive', message) },
    ],
  };
}

/**
 * The names of the Job that reads the archive, and of the one that reads it again if the first result was lost. Each
 * archive has its own names. The first four are those of Jobs that have looked for the moment in the members.
 */
function namesOf({ metadata, status }: RestoreObserved['restore']): readonly [string, string] {
  const { verify, verifyAgain } = jobNames;
  const tried = status?.notInMembers === undefined ? (status?.passedOver?.length ?? 0) : 2;
  return tried === 0
    ? [verify(metadata.name), verifyAgain(metadata.name)]
    : [`${verify(metadata.name)}-${2 * tried + 1}`, `${verify(metadata.name)}-${2 * tried + 2}`];
}

/** The archive, or a description of the one that is looked for. */
function describeArchive({ spec }: RestoreObserved['restore'], { storeName, key }: Archive): string {
  const { newest, moment } = spec.source;
  if (moment) return `${describeMoment(moment)} in RaftSnapshotStore "${storeName}"`;
  if (key !== undefined || !newest) return `archive "${key}" in RaftSnapshotStore "${storeName}"`;
  return `the newest ${describeWanted(newest, storeName)}`;
}

function describeWanted(
  newest: NonNullable<RestoreObserved['restore']['spec']['source']['newest']>,
  storeName?: string,
): string {
  const proven = newest.verified ? 'verified ' : '';
  const until = newest.notAfter === undefined ? '' : ` and not later than ${newest.notAfter}`;
  return `${proven}archive of cluster "${qualifiedName(newest)}" in RaftSnapshotStore "${storeName}"${until}`;
}

function describeMoment({ revision, time, before, ...source }: MomentSpec): string {
  const cluster = `cluster "${qualifiedName(source)}"`;
  if (revision !== undefined) return `revision ${revision} of ${cluster}`;
  if (time !== undefined) return `${cluster} as it was at ${time}`;
  if (before !== undefined) return `${cluster} as it was before key ${JSON.stringify(before.deletionOf)} was deleted`;
  return `the newest state of ${cluster}`;
}

export function readSoFar(progress: JobProgress | undefined) {
  if (!progress) return {};
  const { percent = 0, bytes, totalBytes } = progress;
  return {
    percent: Math.floor((percent * VERIFIED_PERCENT) / 100),
    bytes,
    totalBytes,
  };
}

/** The store from which a Job can read the archive, or what the restore does instead. */
export function findReadableStore(
  observed: RestoreObserved,
  archive: Archive,
  { done }: TargetPhrases,
  now: Date,
): { readonly store: Live<RaftSnapshotStore> } | RestorePlan {
  const { restore } = observed;
  const [storeName = '', key] = [storeNameOf(archive), archive.key];
  const found = storeFor('read', observed.store, { ...restore.metadata, name: storeName }, observed.others);
  if (found.reason === 'StoreNotFound') {
    const copied = readCopy(observed, archive, found.message, now);
    return copied ?? planWait(observed, found.reason, `${found.message}: create it, and the restore continues`, now);
  }
  const { store } = found;
  const unreadable =
    whyClosed(store, otherNamespaceOf(restore)) ?? (key === undefined ? undefined : whyUnreadable(store, key));
  if (unreadable !== undefined)
    return planEnd(observed, 'Rejected', `${unreadable}. Nothing was ${done}; then create another RaftRestore`, now);
  if (found.reason) {
    const isRefused = findCondition(store.status?.conditions, 'Ready')?.status === 'False';
    const copied = isRefused && readCopy(observed, archive, found.message, now);
    return copied || planWait(observed, found.reason, `${found.message}. The restore continues once it is`, now);
  }
  return { store };
}

/** Why the store gives nothing of that other namespace. Undefined if it does. */
function whyClosed({ metadata, spec }: RaftSnapshotStore, other: string | undefined): string | undefined {
  if (other === undefined || spec.archives !== 'OwnNamespace') return undefined;
  return `spec.source names namespace "${other}", but RaftSnapshotStore "${metadata.name}" reads only the archives of its own namespace (spec.archives: OwnNamespace). Set spec.archives of the store to AnyNamespace`;
}

function startVerifying(observed: Verifying, archive: Archive, name: string, now: Date): RestorePlan {
  const { restore, refused } = observed;
  const { storeName = '', key } = archive;
  const found = findReadableStore(observed, archive, observed.receiver.phrases, now);
  if ('actions' in found) return found;
  const { store } = found;
  const [reason, message]: [RunReason, string] =
    refused === undefined
      ? [
          'Verifying',
          `${describeArchive(restore, archive)} is ${key === undefined ? 'looked for and ' : ''}verified before anything is ${observed.receiver.phrases.done}`,
        ]
      : [
          'JobRefused',
          `the Job that verifies the archive cannot be created, and the operator tries again: ${withCure(refused, storeName)}`,
        ];
  const plan = planProgress(observed, reason, message, now, { archive, started: true });
  return { actions: [...plan.actions, { kind: 'createJob', job: jobOf(observed, store, archive, name) }] };
}

function jobOf(
  observed: Verifying,
  store: Live<RaftSnapshotStore>,
  { key, checksum }: Archive,
  name: string,
  isModest = false,
): JobManifest {
  const { restore, settings } = observed;
  const receiver = observed.receiver;
  return verifyJob({
    name,
    restore,
    receiver,
    newestOf: observed.newestOf,
    target: observed.target,
    report: observed.report,
    owner: ownedBy(restore),
    store,
    key,
    settings,
    checksum,
    isModest,
  });
}

/** The archive is good. Its facts are recorded, and then the cluster is created, if it can hold the data. */
function acceptArchive(observed: Verifying, archive: Archive, result: ArchiveResult, now: Date): RestorePlan {
  const { restore } = observed;
  const key = archive.key ?? result.key;
  const { revision, keys, hash, sizeBytes, stateBytes } = result;
  if (revision === undefined || keys === undefined || hash === undefined) {
    const message = `archive "${key}" was written by another program. It does not say what its data must be, so a restore could not be checked. ${nothingDone(observed)}`;
    return refuseArchive(observed, 'Rejected', message, now);
  }
  const { checksum } = result;
  if (archive.checksum !== undefined && archive.checksum !== checksum) {
    const message = `archive "${key}" is not the one asked for: its SHA-256 is ${checksum}, not ${archive.checksum}. ${nothingDone(observed)}`;
    return refuseArchive(observed, 'Rejected', message, now, 'ARCHIVE_CHANGED');
  }
  const { receiver, target } = observed;
  if (restore.status?.notInMembers !== undefined && target && isOfEarlierCluster(target, result)) {
    const message = `RaftSnapshotStore "${archive.storeName}" has the moment only in archive "${key}", which is of an earlier cluster with this name${describeMembersRefusal(observed)}. ${nothingDone(observed)}. If you mean that cluster, ${adviseEarlier(restore, archive, result)}`;
    return refuseArchive(observed, 'Rejected', message, now, 'ARCHIVE_MOMENT_MISSING');
  }
  const facts: Archive = {
    // The key as the store has it. Users may have written it as the bucket lists it.
    ...withSource(archive, result),
    sizeBytes,
    ...(stateBytes !== undefined && { stateBytes }),
    ...(result.recordsHash !== undefined && { recordsHash: result.recordsHash }),
    ...archiveFacts(result),
    ...describeForTarget(observed, receiver, result),
  };
  const hasItsUsers = takesUsers(observed, receiver, facts);
  const { newest, moment } = restore.spec.source;
  const { reachedAt, notes = [] } = result;
  const reached = reachedAt === undefined ? '' : `, which was reached by ${reachedAt}`;
  const whole = moment
    ? `${describeFound(facts)}${reached}, with ${counted(keys, 'key')}`
    : `archive "${key}" is whole: revision ${revision}, ${counted(keys, 'key')}`;
  const chosen = newest && archive.key === undefined ? `; it is ${describeArchive(restore, archive)}` : '';
  const passedOver = notes.length === 0 ? '' : `. ${newest ? 'Newer ones were skipped: ' : ''}${notes.join('; ')}`;
  const users = moment && hasItsUsers ? '; users and roles are those of the archive' : '';
  const summary = `${whole}${users}${chosen}${passedOver}${sealOf(result)}`;
  const wrong = findIncompatibility(receiver, result);
  if (wrong !== undefined)
    return planEnd(observed, 'Rejected', `${wrong}. ${nothingDone(observed)}; create another RaftRestore`, now, {
      verified: { status: 'True', reason: 'ArchiveWhole', message: summary },
      archive: facts,
    });
  const mind = [
    ...(result.warnings ?? (observed.snapshot && isOutvoted(observed.snapshot) ? [`it ${OUTVOTED_WORDS}`] : [])),
    ...listRestoreWarnings(receiver, result, restore.metadata.labels?.[VERIFIED_SNAPSHOT] !== undefined, hasItsUsers),
    ...(newest && result.changesReach ? [describeReach(restore, result.changesReach)] : []),
  ];
  const status = restoreStatus(
    restore,
    [
      { type: 'Verified', status: 'True', reason: 'ArchiveWhole', message: [summary, ...mind].join('. Note: ') },
      { type: 'Complete', status: 'False', reason: 'Restoring', message: `${whole}; ${receiver.phrases.next}` },
    ],
    now,
    {
      archive: facts,
      percent: VERIFIED_PERCENT,
      ...(moment
        ? {
            moment: {
              revision,
              recordsHash: result.recordsHash,
              ...(reachedAt === undefined ? {} : { time: reachedAt }),
            },
          }
        : {}),
    },
  );
  const warnings = mind.map(
    (text): RestoreAction => ({ kind: 'event', event: warning('RestoreMayNeedYou', 'VerifyArchive', text) }),
  );
  return {
    actions: [
      { kind: 'status', status },
      { kind: 'event', event: note('RestoreVerified', 'VerifyArchive', summary) },
      ...warnings,
      ...expiries(observed.jobs, now),
    ],
  };
}

/** How to ask for the same moment in the history of that archive. */
function adviseEarlier(
  { metadata, spec }: RestoreObserved['restore'],
  { storeName }: Archive,
  { clusterId, revision }: ArchiveResult,
): string {
  const cluster = `${spec.source.moment!.clusterName} -n ${metadata.namespace ?? 'default'}`;
  // The ID comes from a file, and a user pastes this into a shell.
  const history = /^\w+$/.test(clusterId ?? '') ? ` --cluster-id ${clusterId}` : '';
  const command = `kubectl raftsman restore ${cluster} revision ${revision} --store ${storeName}${history}`;
  return `set spec.source.moment.storeName in another RaftRestore, or type: ${command}`;
}

/** No members start from this archive. The Job has refused one of another product, and one with another checksum. */
function acceptAnySize(
  { restore, jobs }: RestoreObserved,
  archive: Archive,
  result: ArchiveResult,
  now: Date,
): RestorePlan {
  const { key, sizeBytes, createdAt, notes = [] } = result;
  const facts = [describeContents(result), createdAt && `taken at ${createdAt}`].filter(Boolean).join(', ');
  const message = [`archive "${key}" is whole${facts && `: ${facts}`}`, ...notes].join('; ');
  const status = restoreStatus(
    restore,
    [
      { type: 'Verified', status: 'True', reason: 'ArchiveWhole', message },
      { type: 'Complete', status: 'False', reason: 'Verifying', message },
    ],
    now,
    { archive: { ...archive, key, sizeBytes, ...archiveFacts(result) }, percent: VERIFIED_PERCENT },
  );
  const event = note('RestoreVerified', 'VerifyArchive', message);
  return {
    actions: [{ kind: 'status', status }, { kind: 'event', event }, ...expiries(jobs, now)],
    requeueAfterMs: REQUEUE_NOW,
  };
}

/** Says how far a file from another program can be trusted. Raftsman's own archives have hashes of everything. */
function sealOf({ sealed }: ArchiveResult): string {
  if (sealed === undefined) return '';
  return sealed
    ? '; it is a snapshot file of etcd, and its own checksum is right'
    : '; it is a file of etcd without the checksum that "etcdctl snapshot save" adds: its structure is whole, but a damaged value would not show';
}

/** Where a missing key may be after all. */
function elsewhere(code: string, store: RestoreObserved['store']): string {
  const prefix = code === 'STORE_KEY_MISSING' && store ? describeStoreAccess(store.spec).prefix : undefined;
  return prefix === undefined
    ? ''
    : `. RaftSnapshotStore ${store?.metadata.name} reads only what is below ${prefix}/. For anything else there, create a store without this prefix`;
}
