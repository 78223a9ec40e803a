/**
 * The first half of a restore into an existing cluster: what it is to hold is found and verified, and a snapshot is taken of what it holds.
 * Until then clients notice nothing, and nothing has changed. Pure.
 */
import { hibernates, isExternal } from '../../api/cluster.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { apiVersion } from '../../api/meta.ts';
import { type Moment, targetName } from '../../api/restore.ts';
import { maxRunName } from '../../api/snapshot.ts';
import { currentJob, expiries } from '../../controllers/job-state.ts';
import { LINEAGE, RESTORE, RESTORE_UID } from '../../controllers/labels.ts';
import { holderName } from '../../controllers/lock.ts';
import { DISK, jobNames } from '../../controllers/names.ts';
import { notFound } from '../../controllers/not-found.ts';
import { counted, inUnits } from '../../controllers/units.ts';
import type { MomentResult } from '../../jobs/result.ts';
import { type KubeObject, type Manifest, ownedBy } from '../../kube/objects.ts';
import { quantity } from '../../kube/quantity.ts';
import { ends, restoreStatus, runs, VERIFIED_PERCENT, waits } from '../restore-status.ts';
import type { RestoreAction, RestoreObserved, RestorePlan } from '../restore-types.ts';
import { sourceOf } from '../source/named-archive.ts';
import { membersJob } from '../source/source-jobs.ts';
import { verifying } from '../source/verifying-archive.ts';
import { type Goal, mayHave, replacing } from './replacing-data.ts';

const RECHECK_MS = 1_000;

interface Obstacle {
  readonly reason: string;
  readonly message: string;
  /** It does not pass. */
  readonly final?: boolean;
}

/** The lineage of the data that a Job reads. */
const numberOn = ({ metadata }: KubeObject): number => Number(metadata.labels?.[LINEAGE] ?? 1);
const memberOf = (disk: string): string => disk.slice(DISK.length + 1);

const isObstacle = (found: object): found is Obstacle => 'message' in found;

export function restoringInto(observed: RestoreObserved, now: Date): RestorePlan {
  const { target, restore } = observed;
  const { status } = restore;
  // The restore would hold up the deletion of its namespace.
  if (status?.replacement && (!target || isGone(target, status.startTime)))
    return ends(
      observed,
      'Failed',
      `RaftCluster "${targetName(restore)}" was deleted while its data were replaced`,
      now,
    );
  const goal = goalOf(observed, now);
  if (status?.replacement) return replacing(observed, goal && !isObstacle(goal) ? goal : undefined, now);
  const held = obstacle(observed) ?? (goal && isObstacle(goal) ? goal : undefined);
  if (held) return stops(observed, held, now);
  if (goal === undefined) return reading(observed, now);
  return saving(observed, restore.spec.target.cluster?.safetyStoreName, now) ?? replacing(observed, goal as Goal, now);
}

/** A cluster that was created after the restore began is another one. */
function isGone({ metadata }: NonNullable<RestoreObserved['target']>, startTime = metadata.creationTimestamp): boolean {
  return metadata.deletionTimestamp !== undefined || Date.parse(metadata.creationTimestamp) > Date.parse(startTime);
}

function stops(observed: RestoreObserved, { reason, message, final }: Obstacle, now: Date): RestorePlan {
  const plan = final
    ? ends(observed, 'Rejected', `${message}. Nothing was changed`, now)
    : waits(observed, reason, message, now);
  const isHeld = observed.target?.status?.operation?.holder === holderName(observed.restore);
  return isHeld ? { actions: [...plan.actions, { kind: 'lock', operation: undefined }] } : plan;
}

/** Why the cluster's data cannot be replaced now. */
function obstacle({ restore, target, disks, kept = 0 }: RestoreObserved): Obstacle | undefined {
  const name = targetName(restore);
  const cluster = `RaftCluster "${name}"`;
  if (!target || target.metadata.deletionTimestamp !== undefined)
    return {
      reason: 'ClusterNotFound',
      message: `spec.target.cluster.name: ${notFound('RaftCluster', { ...restore.metadata, name })}. To create it from the snapshot, use spec.target.newCluster in another RaftRestore`,
    };
  if (isExternal(target))
    return {
      reason: 'ClusterIsExternal',
      message: `${cluster} runs outside of this operator, which cannot replace its data. Use spec.target.newCluster in another RaftRestore`,
      final: true,
    };
  const { metadata, spec, status } = target;
  if (metadata.beyond !== undefined) return { reason: 'SpecNotKnown', message: metadata.beyond };
  if (spec.paused)
    return { reason: 'ClusterPaused', message: `${cluster} is paused: the restore goes on once it is not` };
  if (hibernates(target))
    return {
      reason: 'ClusterHibernated',
      message: `${cluster} hibernates (spec.replicas is 0): the restore goes on once it runs`,
    };
  if (!status?.formed)
    return {
      reason: 'ClusterNotReady',
      message: `${cluster} is still being started or restored: the restore goes on after that`,
    };
  const { operation } = status;
  if (operation && operation.holder !== holderName(restore))
    return {
      reason: 'WaitingForOperation',
      message: `${operation.holder ?? cluster} is in progress (${operation.type}): the restore goes on after that`,
    };
  const available = findCondition(status.conditions, 'Available');
  if (available?.status !== 'True')
    return {
      reason: 'QuorumLost',
      message: `${cluster} does not serve, so its members cannot agree on anything: ${available?.message}. To have the data now, use spec.target.newCluster in another RaftRestore`,
    };
  const size = Math.min(...disks.flatMap((disk) => quantity(String(disk.status?.capacity?.storage ?? '')) ?? []));
  const needed = roomFor(target, kept);
  return size < needed
    ? {
        reason: 'VolumesTooSmall',
        message: `the members keep their present data beside the restored ones, and need up to ${inUnits(needed)} for that, while a volume of ${cluster} has ${inUnits(size)}: set spec.storage.size to more, and the restore goes on`,
      }
    : undefined;
}

const LOG_BYTES = 512 * 2 ** 20;

/**
 * Three states are on a volume at most: the present one, the restored one, and the present one again if something goes wrong. Those that earlier
 * restores have put aside come on top. The embedded engine has each state in up to two snapshots.
 */
function roomFor({ spec, status }: NonNullable<RestoreObserved['target']>, kept: number): number {
  return (3 + kept) * (spec.engine.type === 'Embedded' ? 2 : 1) * (status?.sizeBytes ?? 0) + LOG_BYTES;
}

/** What the cluster is to hold. Undefined: that has to be found out first. */
function goalOf(observed: RestoreObserved, now: Date): Goal | Obstacle | undefined {
  const { restore, target, undone, disks } = observed;
  const { source } = restore.spec;
  const { archive, conditions, moment, replacement } = restore.status ?? {};
  const current = target?.status?.lineage ?? 1;
  if (source.undoOf !== undefined) {
    const { origin } = replacement?.lineage ?? {};
    if (origin?.until !== undefined) return { origin, revision: origin.until };
    const { lineage, before, undoUntil } = undone?.status?.replacement ?? {};
    const name = `RaftRestore "${source.undoOf}"`;
    if (!undone)
      return {
        reason: 'RestoreNotFound',
        message: `spec.source.undoOf: ${notFound('RaftRestore', { ...restore.metadata, name: source.undoOf })}`,
      };
    if (undone.status?.completionTime === undefined)
      return { reason: 'WaitingForRestore', message: `${name} has not ended yet: it is undone after that` };
    const problem =
      before === undefined || undoUntil === undefined || targetName(undone) !== targetName(restore)
        ? `${name} has not replaced the data of RaftCluster "${targetName(restore)}"`
        : now.getTime() > Date.parse(undoUntil)
          ? `the members kept the data of before ${name} until ${undoUntil}`
          : lineage?.number !== current
            ? `the data of RaftCluster "${targetName(restore)}" were replaced again after ${name}, and only the last RaftRestore can be undone`
            : disks.length > 0 && !disks.some(({ metadata }) => mayHave(observed, memberOf(metadata.name)))
              ? `all volumes of RaftCluster "${targetName(restore)}" are newer than ${name}, so none has the data of before`
              : undefined;
    if (problem !== undefined) return { reason: 'NothingToUndo', message: problem, final: true };
    return { origin: { aside: before!.lineage, until: before!.revision }, revision: before!.revision };
  }
  if (!isTrue(conditions, 'Verified') || archive?.revision === undefined) return undefined;
  const { storeName, key, checksum, revision, keys, hash } = archive;
  const isFromMembers = storeName === undefined || key === undefined;
  // Another restore has replaced the data in which the moment was found.
  if (isFromMembers && replacement === undefined && (moment?.lineage ?? current) !== current) return undefined;
  const origin = isFromMembers
    ? { aside: moment?.lineage ?? current, until: revision }
    : { archive: { storeName, key, checksum }, ...(source.moment && !source.moment.last ? { until: revision } : {}) };
  return { origin, revision, keys, hash };
}

/** The archive is read whole, as for a new cluster. */
export function reading(observed: RestoreObserved, now: Date): RestorePlan {
  const { moment } = observed.restore.spec.source;
  if (moment && moment.storeName === undefined) return readingMembers(observed, moment, now);
  const source = sourceOf(observed);
  if (source.kind === 'waits') return waits(observed, source.reason, source.message, now);
  if (source.kind === 'rejected') return ends(observed, 'Rejected', source.message, now);
  const { actions, ...rest } = verifying(observed, source.archive, now);
  return { ...rest, actions: actions.map(inWordsOfExisting) };
}

/** A Job asks the members for their history, and finds the moment in it. They keep it since the last compaction. */
function readingMembers(observed: RestoreObserved, moment: Moment, now: Date): RestorePlan {
  const { restore, target, settings, revisions, refused } = observed;
  const { name } = restore.metadata;
  if (moment.clusterName !== targetName(restore)) {
    const message = `spec.source.moment.storeName: the data of RaftCluster "${moment.clusterName}" can only come from an archive. Name the RaftSnapshotStore with its archives in another RaftRestore. Nothing was changed`;
    return ends(observed, 'Rejected', message, now);
  }
  const [first, again] = [jobNames.verify(name), jobNames.verifyAgain(name)];
  const looks = (message: string) => runs(observed, 'Verifying', message, now, { started: true });
  const start = (jobName: string): RestorePlan => {
    const why = refused === undefined ? '' : `: Kubernetes refuses the Job, and the operator tries again: ${refused}`;
    const job = membersJob({
      name: jobName,
      restore,
      owner: ownedBy(restore),
      cluster: target!,
      moment,
      revisions,
      settings,
    });
    const { actions } = looks(`the moment is looked for in the history of the members${why}`);
    return { actions: [...actions, { kind: 'createJob', job }] };
  };
  const [job, state] = currentJob(observed, [again, first], now);
  if (!job || !state) return start(first);
  // It has read data that another restore has replaced since.
  if (numberOn(job) !== (target?.status?.lineage ?? 1)) {
    const { name, uid } = job.metadata;
    return { actions: [{ kind: 'deleteJob', name, uid }], requeueAfterMs: RECHECK_MS };
  }
  switch (state.kind) {
    case 'starting':
    case 'running':
    case 'ending': {
      const obstacle = state.kind === 'starting' ? state.obstacle : undefined;
      return { ...looks(obstacle ?? 'a member sends its history'), requeueAfterMs: RECHECK_MS };
    }
    case 'lost':
      return job.metadata.name === again
        ? ends(observed, 'Failed', 'the Job that read the members’ history left no result. Nothing was changed', now)
        : start(again);
    case 'failed': {
      const reason = state.code === 'ARCHIVE_MOMENT_MISSING' ? 'Rejected' : 'Failed';
      return ends(observed, reason, `${state.message} (${state.code}). Nothing was changed`, now, {
        failureCode: state.code,
      });
    }
    case 'succeeded':
      return found(observed, state.result as MomentResult, numberOn(job), now);
  }
}

function found(observed: RestoreObserved, result: MomentResult, lineage: number, now: Date): RestorePlan {
  const { restore, jobs } = observed;
  const { revision, keys, hash, recordsHash, reachedAt, notes = [] } = result;
  const reached = reachedAt === undefined ? '' : `, which was reached by ${reachedAt}`;
  const message = [
    `the members still have revision ${revision}${reached}, with ${counted(keys, 'key')}`,
    ...notes,
  ].join('; ');
  const status = restoreStatus(
    restore,
    [
      { type: 'Verified', status: 'True', reason: 'MomentFound', message },
      { type: 'Complete', status: 'False', reason: 'Verifying', message },
    ],
    now,
    {
      archive: { revision, keys, hash },
      moment: { revision, lineage, recordsHash, ...(reachedAt === undefined ? {} : { time: reachedAt }) },
      percent: VERIFIED_PERCENT,
    },
  );
  return { actions: [{ kind: 'status', status }, ...expiries(jobs, now)], requeueAfterMs: 1 };
}

/** The same texts as for a new cluster, with the names of the fields that this one has. */
function inWordsOfExisting(action: RestoreAction): RestoreAction {
  const words = (text: string) =>
    text
      .replaceAll('spec.target.newCluster.spec.', 'spec.')
      .replaceAll('Nothing was created', 'Nothing was changed')
      .replaceAll('before anything is created', 'before anything is changed')
      .replaceAll('its cluster is created', 'it replaces the data of the cluster');
  if (action.kind === 'event') return { ...action, event: { ...action.event, note: words(action.event.note) } };
  if (action.kind !== 'status') return action;
  const conditions = action.status.conditions?.map((one) => ({ ...one, message: words(one.message) }));
  return { ...action, status: { ...action.status, ...(conditions && { conditions }) } };
}

const SUFFIX = '-before';

/** The name of the snapshot that is taken before a restore of this name. */
export const safetyName = (restore: string): string => `${restore.slice(0, maxRunName - SUFFIX.length)}${SUFFIX}`;

/** The snapshot that is taken first, if there is a store for it. Undefined: there is none, or it is complete. */
export function saving(observed: RestoreObserved, storeName: string | undefined, now: Date): RestorePlan | undefined {
  const { restore, safety } = observed;
  if (storeName === undefined) return undefined;
  const name = safetyName(restore.metadata.name);
  const says = (message: string) => runs(observed, 'Saving', message, now, { started: true });
  if (safety === undefined) {
    const plan = says(`RaftSnapshot "${name}" is taken first`);
    return {
      actions: [...plan.actions, { kind: 'createSnapshot', snapshot: safetySnapshot(observed, name, storeName) }],
    };
  }
  if (safety.metadata.annotations?.[RESTORE_UID] !== restore.metadata.uid)
    return ends(
      observed,
      'Rejected',
      `RaftSnapshot "${name}" exists already, and is of something else. Nothing was changed`,
      now,
    );
  if (isTrue(safety.status?.conditions, 'Complete')) return undefined;
  const why = findCondition(safety.status?.conditions, 'Complete')?.message ?? 'it has not begun yet';
  if (safety.status?.completionTime === undefined) return says(`RaftSnapshot "${name}" is taken first: ${why}`);
  return ends(observed, 'Failed', `the snapshot of the present data failed: ${why}. Nothing was changed`, now);
}

function safetySnapshot({ restore }: RestoreObserved, name: string, storeName: string): Manifest {
  return {
    apiVersion,
    kind: 'RaftSnapshot',
    metadata: {
      name,
      namespace: restore.metadata.namespace ?? 'default',
      annotations: { [RESTORE]: restore.metadata.name, [RESTORE_UID]: restore.metadata.uid },
    },
    spec: { clusterName: targetName(restore), storeName },
  };
}
