/**
 * Deletes the archives of snapshots that are already deleted. In the operator's own namespace, snapshots have no finalizer:
 * if that namespace is deleted, the operator may be gone first, and could never remove the finalizers. If the operator is not
 * running when such a snapshot is deleted, the archive stays in the store.
 */

import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { Log } from '../../../base/log.ts';
import { isAlreadyExists } from '../../../kube/errors.ts';
import { hasFinalizer } from '../../../kube/finalizers.ts';
import { type Job, jobs } from '../../../kube/kinds.ts';
import { type Key, keyOf, type Live, ownedBy, refOf } from '../../../kube/objects.ts';
import { anyCluster, type Dependencies } from '../../resources/dependencies.ts';
import { isAtWork } from '../../resources/jobs/job-state.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { ReconcileResult } from '../../runtime/runtime-types.ts';
import { ARCHIVE_FINALIZER, isHeldBack, owesDeletion } from '../store/archive-ownership.ts';
import { copiedBy } from './archive-readers.ts';
import { deleteJob } from './snapshot-jobs.ts';

const LOOK_AGAIN_MS = 60_000;
/** How long the Job and its log can still be read. */
const KEEP_SECONDS = 600;

export class Departed {
  readonly #deps: Dependencies;
  /** Deleted snapshots as they were last seen, by their keys. */
  readonly #left = new Map<Key, Live<RaftSnapshot>[]>();
  readonly close: () => void;

  constructor(deps: Dependencies) {
    this.#deps = deps;
    this.close = deps.views.snapshots.cache.subscribe((before, after) => {
      if (!before || after?.metadata.uid === before.metadata.uid) return;
      // If the snapshot had the finalizer, its archive was deleted first, or a user has removed the finalizer on purpose.
      if (!owesDeletion(before) || isHeldBack(before, deps.settings) || hasFinalizer(before, ARCHIVE_FINALIZER)) return;
      const key = keyOf(before);
      this.#left.set(key, [...(this.#left.get(key) ?? []), before]);
    });
  }

  /** Deletes the archive of a deleted snapshot of this name. */
  async tend(key: Key, log: Log): Promise<ReconcileResult> {
    const [snapshot, ...others] = this.#left.get(key) ?? [];
    if (!snapshot) return {};
    const { client, views, settings } = this.#deps;
    const next = (): ReconcileResult => {
      if (others.length > 0) this.#left.set(key, others);
      else this.#left.delete(key);
      return others.length > 0 ? { requeueAfterMs: REQUEUE_NOW } : {};
    };
    const { namespace = '' } = refOf(key);
    const store = views.stores.get(keyOf({ namespace, name: snapshot.spec.storeName }));
    if (!store || store.metadata.deletionTimestamp !== undefined) {
      log.info('an archive stays: its RaftSnapshotStore is gone', { archive: snapshot.status?.key });
      return next();
    }
    if (store.spec.readOnly) {
      log.info('an archive stays: its RaftSnapshotStore is read-only', { archive: snapshot.status?.key });
      return next();
    }
    // The store would refuse the deletion until the lock ends, and nothing remembers the archive for that long.
    if (Date.parse(snapshot.status?.lockedUntil ?? '') > this.#deps.clock.now()) {
      log.info('an archive stays: a lock protects it', { archive: snapshot.status?.key });
      return next();
    }
    // A Job that still writes would put the archive back. Kubernetes deletes it, since the snapshot owned it.
    const pods = views.pods.byIndex('snapshot', key);
    const now = new Date(this.#deps.clock.now());
    if (pods.some((pod) => isAtWork(pod, now)) || copiedBy(views, key).length > 0)
      return { requeueAfterMs: LOOK_AGAIN_MS };
    try {
      const cluster = anyCluster(views, keyOf({ namespace, name: snapshot.spec.clusterName }));
      const { spec, ...job } = deleteJob({ snapshot, cluster, jobs: [], pods: [], settings }, store, {
        ...ownedBy(store),
        blockOwnerDeletion: false,
      });
      // No object is left to record the Job's result, so the Job expires by itself.
      const ends: Job = { ...job, spec: { ...spec, ttlSecondsAfterFinished: KEEP_SECONDS } };
      views.jobs.wrote(await client.create<Job>(jobs, ends));
    } catch (error) {
      // The Job of an earlier snapshot of this name still exists. It expires.
      if (isAlreadyExists(error)) return { requeueAfterMs: LOOK_AGAIN_MS };
      if (!isApiRefusal(error)) throw error;
      log.warn('an archive stays: Kubernetes refuses the Job that would delete it', {
        archive: snapshot.status?.key,
        error,
      });
    }
    return next();
  }
}
