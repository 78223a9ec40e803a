/**
 * Deletes the archives of single snapshots that a user has deleted, where they have no finalizer (see
 * `isKeptByFinalizer`). If the operator is not running then, the archive stays in the store. If the user keeps the
 * archive, the store gets a note of that instead.
 */

import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { Log } from '../../../base/log.ts';
import { isAlreadyExists } from '../../../kube/errors.ts';
import { hasFinalizer } from '../../../kube/finalizers.ts';
import { type Job, jobs } from '../../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live, ownedBy, refOf } from '../../../kube/objects.ts';
import { isArchiveKept, isKeptByFinalizer, ownsArchive } from '../../resources/backups/archive-ownership.ts';
import { isMarkedMissing } from '../../resources/backups/restorable.ts';
import { anyCluster, type Dependencies } from '../../resources/dependencies.ts';
import { isAtWork } from '../../resources/jobs/job-state.ts';
import { placeJob } from '../../resources/scheduling/claim-node.ts';
import { ARCHIVE_FINALIZER, isSingleToDelete } from '../../resources/stores/expired-snapshots.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import type { ReconcileResult } from '../../runtime/runtime-types.ts';
import { needsArchiveCheck } from '../store/record-ledger.ts';
import { copiedBy } from './archive-readers.ts';
import { askEnding, type Ending } from './ask-ending.ts';
import { deleteJob, keepJob } from './snapshot-jobs.ts';

const LOOK_AGAIN_MS = 60_000;
/** How long the Job and its log can still be read. */
const KEEP_SECONDS = 600;

type Task = 'delete' | 'keep';

interface Left {
  /** As it was last seen. */
  readonly snapshot: Live<RaftSnapshot>;
  readonly task: Task;
  /** Asked at once: later, the namespace or the CRD may have been created again. */
  readonly ending: Promise<Ending>;
}

export class Departed {
  readonly #deps: Dependencies;
  /** By their keys. */
  readonly #left = new Map<Key, Left[]>();
  readonly close: () => void;

  constructor(deps: Dependencies) {
    this.#deps = deps;
    // A snapshot that is only missing from a list may have gone with its namespace, or in a restore of Kubernetes.
    this.close = deps.views.snapshots.cache.subscribe((snapshot, _after, isWitnessed) => {
      const task = snapshot && isWitnessed && chooseTask(snapshot, deps);
      if (!task) return;
      const key = keyOf(snapshot);
      const ending = askEnding(deps.client, snapshot.metadata.namespace);
      this.#left.set(key, [...(this.#left.get(key) ?? []), { snapshot, task, ending }]);
    });
  }

  /** Tends the archive of a deleted snapshot of this name. */
  async tend(key: Key, log: Log): Promise<ReconcileResult> {
    const [first, ...others] = this.#left.get(key) ?? [];
    if (!first) return {};
    const { snapshot, task } = first;
    const ending = await first.ending;
    const { client, views, settings } = this.#deps;
    const next = (): ReconcileResult => {
      if (others.length > 0) this.#left.set(key, others);
      else this.#left.delete(key);
      return others.length > 0 ? { requeueAfterMs: REQUEUE_NOW } : {};
    };
    const { namespace = '' } = refOf(key);
    const store = views.stores.get(keyOf({ namespace, name: snapshot.spec.storeName }));
    const why = ending.answer === 'no' ? findWhyItStays(first, store, this.#deps.clock.now()) : ending.why;
    if (why !== undefined || !store) {
      log.info(`an archive stays: ${why}`, { archive: snapshot.status?.key });
      return next();
    }
    // A Job that still writes would put the archive back. Kubernetes deletes it, since the snapshot owned it.
    const pods = views.pods.byIndex('snapshot', key);
    const now = new Date(this.#deps.clock.now());
    if (pods.some((pod) => isAtWork(pod, now)) || copiedBy(views, key).length > 0)
      return { requeueAfterMs: LOOK_AGAIN_MS };
    try {
      const cluster = anyCluster(views, keyOf({ namespace, name: snapshot.spec.clusterName }));
      const { spec, ...job } = (task === 'keep' ? keepJob : deleteJob)(
        { snapshot, cluster, jobs: [], pods: [], settings },
        store,
        {
          ...ownedBy(store),
          blockOwnerDeletion: false,
        },
      );
      // No object is left to record the Job's result, so the Job expires by itself.
      const ends: Job = { ...job, spec: { ...spec, ttlSecondsAfterFinished: KEEP_SECONDS } };
      views.jobs.wrote(await client.create<Job>(jobs, await placeJob(this.#deps, ends)));
    } catch (error) {
      // The Job of an earlier snapshot of this name still exists. It expires.
      if (isAlreadyExists(error)) return { requeueAfterMs: LOOK_AGAIN_MS };
      if (!isApiRefusal(error)) throw error;
      log.warn('an archive stays: Kubernetes refuses the Job that would delete it, or note that it is kept', {
        archive: snapshot.status?.key,
        error,
      });
    }
    return next();
  }
}

function chooseTask(snapshot: Live<RaftSnapshot>, { settings, views }: Dependencies): Task | undefined {
  const { metadata, spec, status } = snapshot;
  if (spec.deletionPolicy !== 'Delete' || isMarkedMissing(snapshot)) return undefined;
  if (needsArchiveCheck(views.stores.get(keyBeside(snapshot, spec.storeName)), snapshot)) return undefined;
  const usesFinalizer = isKeptByFinalizer(snapshot, settings);
  const hasIt = hasFinalizer(snapshot, ARCHIVE_FINALIZER);
  // A user who removes the finalizer before the deletion keeps the archive too.
  const isKept = isArchiveKept(snapshot) || (usesFinalizer && !hasIt && metadata.deletionTimestamp === undefined);
  if (isKept) return status?.sizeBytes === undefined || status.kept ? undefined : 'keep';
  // If the snapshot had the finalizer, its archive was deleted first.
  return isSingleToDelete(snapshot) && !usesFinalizer && !hasIt ? 'delete' : undefined;
}

function findWhyItStays(
  { snapshot, task }: Left,
  store: Live<RaftSnapshotStore> | undefined,
  now: number,
): string | undefined {
  if (!store || store.metadata.deletionTimestamp !== undefined) return 'its RaftSnapshotStore is gone';
  if (store.spec.readOnly) return 'its RaftSnapshotStore is read-only';
  if (!ownsArchive(snapshot, store)) return 'its RaftSnapshot has not written it';
  if (task === 'keep') return undefined;
  if (snapshot.metadata.unknownFields ?? store.metadata.unknownFields)
    return 'a field of a newer version may protect it';
  // The store would refuse the deletion until the lock ends, and nothing remembers the archive for that long.
  return Date.parse(snapshot.status?.lockedUntil ?? '') > now ? 'a lock protects it' : undefined;
}
