/**
 * Plans the deletion of a RaftSnapshot whose archive is deleted with it. If something keeps the archive from being
 * deleted, a condition of the object says so, with the way out. The operator does not wait for what will not come back.
 */

import { findCondition, setCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotStatus } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { hasFinalizer } from '../../../kube/finalizers.ts';
import type { Job, Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { isArchiveKept, ownsArchive } from '../../resources/backups/archive-ownership.ts';
import { isMarkedMissing } from '../../resources/backups/restorable.ts';
import { currentJob, isAtWork, type JobState, remedy, withCure } from '../../resources/jobs/job-state.ts';
import { KEEP_ARCHIVE } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { ARCHIVE_FINALIZER, losesArchive } from '../../resources/stores/expired-snapshots.ts';
import { isFull, isUsable, readySince, whyNotReady } from '../../resources/stores/store-readiness.ts';
import { notFound } from '../../resources/words/not-found.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { nextTry } from '../../runtime/retry.ts';
import { isAhead } from '../../schedule/index.ts';
import { needsArchiveCheck } from '../store/record-ledger.ts';
import { deleteJob } from './snapshot-jobs.ts';
import type { SnapshotAction, SnapshotObserved, SnapshotPlan } from './snapshot-types.ts';

/** A missing store may be about to be created again, as when its manifest was changed. */
const STORE_GRACE_MS = 60_000;
/**
 * Watches wake the controller. If a watch has missed something, this makes sure that the object is not held for ever.
 */
const LOOK_AGAIN_MS = 600_000;
const ASK_AGAIN_MS = 15_000;

export function planDeletion(observed: SnapshotObserved, now: Date): SnapshotPlan {
  const { snapshot, store } = observed;
  if (!hasFinalizer(snapshot, ARCHIVE_FINALIZER)) return { actions: [] };
  // A policy's stored snapshot may still have the finalizer.
  if (!losesArchive(snapshot)) return { actions: [{ kind: 'removeFinalizer' }] };
  const [removal, state] = currentJob(observed, [jobNames.remove(snapshot.metadata.name)], now);
  // A Job that still writes would put the archive back.
  const others = observed.jobs.filter((job) => job !== removal && job.metadata.deletionTimestamp === undefined);
  if (others.length > 0)
    return { actions: others.map(({ metadata }) => ({ kind: 'deleteJob', name: metadata.name, uid: metadata.uid })) };
  const isOther = (pod: Live<Pod>) => pod.metadata.ownerReferences?.some(({ uid }) => uid !== removal?.metadata.uid);
  if (observed.pods.some((pod) => isOther(pod) && isAtWork(pod, now))) return { actions: [] };
  const key = snapshot.status?.key;
  // A user who accepts a loss does not mean to delete an archive that has come back since.
  if (key === undefined || isMarkedMissing(snapshot) || isArchiveKept(snapshot))
    return { actions: [{ kind: 'removeFinalizer' }] };
  // The record has come back from the past, and its archive is gone or has not been seen yet.
  if (needsArchiveCheck(store, snapshot)) return { actions: [{ kind: 'removeFinalizer' }] };
  const protection = planIfProtected(observed, key, now);
  if (protection) return protection;
  if (state?.kind === 'succeeded' || state?.kind === 'lost')
    return {
      actions: [...(store && isFull(store) ? [{ kind: 'recheckStore' } as const] : []), { kind: 'removeFinalizer' }],
    };
  if (!store || store.metadata.deletionTimestamp !== undefined) return withoutStore(observed, key, now);
  if (removal) return followRemoval(observed, { store, key, removal, state }, now);
  return startRemoval(observed, store, key, now);
}

/** Undefined if nothing protects the archive, for now or for good. */
function planIfProtected(observed: SnapshotObserved, key: string, now: Date): SnapshotPlan | undefined {
  const { snapshot, store } = observed;
  const unknown = snapshot.metadata.unknownFields ?? store?.metadata.unknownFields;
  if (unknown !== undefined) {
    const message = `archive "${key}" stays until this operator knows all fields that may protect it: ${unknown}. ${wayOut(observed)}`;
    return stuck(observed, 'SpecNotKnown', message, now);
  }
  const { copiedBy = [] } = observed;
  if (copiedBy.length > 0) {
    const message = `archive "${key}" is deleted once RaftSnapshot ${copiedBy.join(', ')} has been copied from it`;
    return stuck(observed, 'BeingCopied', message, now);
  }
  if (store?.spec.readOnly) return leave(observed, `spec.readOnly of its store protects archive "${key}"`);
  // An archive that another object wrote stays: that object may still exist, as when this one was created from a copy
  // of it.
  if (!ownsArchive(snapshot, store)) return leave(observed, `archive "${key}" was written by another object`);
  const lockedMs = Date.parse(snapshot.status?.lockedUntil ?? '') - now.getTime();
  if (lockedMs > 0) {
    const message = `a lock protects archive "${key}" until ${snapshot.status?.lockedUntil}. It is deleted then. ${wayOut(observed)}`;
    return stuck(observed, 'Locked', message, now, Math.min(lockedMs, LOOK_AGAIN_MS));
  }
  return undefined;
}

interface Removal {
  readonly store: Live<RaftSnapshotStore>;
  readonly key: string;
  readonly removal: Live<Job>;
  readonly state: JobState;
}

/** The Job that deletes the archive exists, and has not succeeded. */
function followRemoval(observed: SnapshotObserved, { store, key, removal, state }: Removal, now: Date): SnapshotPlan {
  if (state.kind === 'failed') {
    const next = nextTry(observed.snapshot.metadata.deletionTimestamp ?? '', removal, readySince(store), now);
    const waitMs = next.getTime() - now.getTime();
    if (waitMs <= 0)
      return { actions: [{ kind: 'deleteJob', name: removal.metadata.name, uid: removal.metadata.uid }] };
    const message = `archive "${key}" could not be deleted: ${state.message}. The operator tries again at ${timestamp(next)}. ${wayOut(observed)}`;
    return stuck(observed, 'ArchiveNotDeleted', message, now, waitMs);
  }
  const help = remedy(removal, state, deleteJob(observed, store));
  const obstacle = state.kind === 'starting' ? state.obstacle : undefined;
  if (obstacle === undefined) return { actions: help };
  const plan = stuck(observed, 'ArchiveNotDeleted', `${obstacle}. ${wayOut(observed)}`, now);
  return { ...plan, actions: [...plan.actions, ...help] };
}

function startRemoval(
  observed: SnapshotObserved,
  store: Live<RaftSnapshotStore>,
  key: string,
  now: Date,
): SnapshotPlan {
  if (!isUsable(store) && !isFull(store)) {
    const message = `archive "${key}" is deleted once RaftSnapshotStore "${store.metadata.name}" is ready: ${whyNotReady(store)}. ${wayOut(observed)}`;
    return stuck(observed, 'ArchiveNotDeleted', message, now);
  }
  if (observed.mayBeEnding !== undefined) {
    const message = `archive "${key}" stays for now, since ${observed.mayBeEnding}. ${wayOut(observed)}`;
    return stuck(observed, 'ArchiveNotDeleted', message, now, ASK_AGAIN_MS);
  }
  const create = { kind: 'createJob', job: deleteJob(observed, store) } as const;
  if (observed.refused === undefined) return { actions: [create] };
  const message = `archive "${key}" could not be deleted, and the operator tries again: ${withCure(observed.refused, store.metadata.name)}. ${wayOut(observed)}`;
  return { actions: [...stuck(observed, 'ArchiveNotDeleted', message, now).actions, create] };
}

/** How a user ends the wait, as a shell command. */
function wayOut({ snapshot }: SnapshotObserved): string {
  const { namespace = 'default', name } = snapshot.metadata;
  return `To keep the archive and delete only this object: kubectl -n ${namespace} annotate raftsnapshot ${name} ${KEEP_ARCHIVE}=true`;
}

function leave({ snapshot }: SnapshotObserved, why: string): SnapshotPlan {
  const text = `${why}: it stays in RaftSnapshotStore "${snapshot.spec.storeName}"`;
  return {
    actions: [{ kind: 'event', event: warning('ArchiveLeft', 'DeleteArchive', text) }, { kind: 'removeFinalizer' }],
  };
}

function withoutStore(observed: SnapshotObserved, key: string, now: Date): SnapshotPlan {
  const { snapshot } = observed;
  const { storeName } = snapshot.spec;
  const deleting = findCondition(snapshot.status?.conditions, 'Deleting');
  const since = deleting?.reason === 'StoreNotFound' ? Date.parse(deleting.lastTransitionTime) : now.getTime();
  const waitMs = isAhead(new Date(since), now) ? 0 : since + STORE_GRACE_MS - now.getTime();
  if (waitMs <= 0)
    return leave(observed, `archive "${key}" cannot be deleted without RaftSnapshotStore "${storeName}"`);
  const message = `${notFound('RaftSnapshotStore', { ...snapshot.metadata, name: storeName })}: unless it is created again by ${timestamp(new Date(since + STORE_GRACE_MS))}, archive "${key}" stays where it is and this RaftSnapshot is deleted`;
  return stuck(observed, 'StoreNotFound', message, now, waitMs);
}

function stuck(
  { snapshot }: SnapshotObserved,
  reason: 'ArchiveNotDeleted' | 'SpecNotKnown' | 'BeingCopied' | 'Locked' | 'StoreNotFound',
  message: string,
  now: Date,
  requeueAfterMs: number = LOOK_AGAIN_MS,
): SnapshotPlan {
  const before = snapshot.status?.conditions;
  const condition = {
    type: 'Deleting',
    // `Unknown` is for a missing store alone, so that lastTransitionTime tells since when it is missing.
    status: reason === 'StoreNotFound' ? ('Unknown' as const) : ('False' as const),
    reason,
    message,
    observedGeneration: snapshot.metadata.generation,
  };
  const conditions = setCondition(before, condition, now) as NonNullable<RaftSnapshotStatus['conditions']>;
  if (conditions === before) return { actions: [], requeueAfterMs };
  const actions: SnapshotAction[] = [{ kind: 'status', status: { ...snapshot.status, conditions } }];
  // A further try changes the condition, but is not worth an event of its own.
  if (findCondition(before, 'Deleting')?.reason !== reason)
    actions.push({
      kind: 'event',
      event: (reason === 'BeingCopied' || reason === 'Locked' ? note : warning)(reason, 'DeleteArchive', message),
    });
  return { actions, requeueAfterMs };
}
