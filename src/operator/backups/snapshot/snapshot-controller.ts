/** Reconciles RaftSnapshots: one Job each, its progress and its result. */

import { isExternal, type RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftCluster, raftSnapshot, raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../../kube/finalizers.ts';
import { jobs, pods } from '../../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live, refOf } from '../../../kube/objects.ts';
import { RevisionMemory } from '../../compaction/revision-history.ts';
import { writeRecord } from '../../resources/conditions/outcome.ts';
import {
  allClusters,
  anyCluster,
  byLabel,
  type Dependencies,
  selections,
  type Views,
} from '../../resources/dependencies.ts';
import { runningPods } from '../../resources/jobs/job-state.ts';
import { OwnedJobs } from '../../resources/jobs/owned-jobs.ts';
import { SNAPSHOT } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { ARCHIVE_FINALIZER, isOnlyMarked } from '../../resources/stores/expired-snapshots.ts';
import { changesUse } from '../../resources/stores/store-readiness.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../../runtime/runtime-types.ts';
import { deleteCascading } from '../../runtime/writes.ts';
import { copiedBy } from './archive-readers.ts';
import { askEnding } from './ask-ending.ts';
import { Departed } from './delete-orphan-archive.ts';
import { planSnapshot } from './snapshot-plan.ts';
import type { SnapshotObserved } from './snapshot-types.ts';

const SNAPSHOT_CONTROLLER = 'snapshot';

export interface SnapshotController {
  readonly definition: ControllerDefinition<RaftSnapshot>;
  close(): void;
}

/**
 * `recheckStores` makes the operator check the stores of a snapshot again that has failed. `revisions`: which revision
 * each cluster has reached at what time.
 */
export function snapshotController(
  deps: Dependencies,
  recheckStores: (snapshot: Live<RaftSnapshot>) => void,
  revisions: Pick<RevisionMemory, 'of'> = new RevisionMemory(),
): SnapshotController {
  const { client, views } = deps;
  const own = new OwnedJobs<RaftSnapshot>(deps, {
    controller: SNAPSHOT_CONTROLLER,
    index: 'snapshot',
    names: Object.values(jobNames),
    isDone: ({ metadata, status }) => status?.completionTime !== undefined && metadata.deletionTimestamp === undefined,
  });
  const departed = new Departed(deps);

  const release = (snapshot: Live<RaftSnapshot>, signal: AbortSignal): Promise<unknown> =>
    isOnlyMarked(snapshot)
      ? deleteCascading(client, raftSnapshot, refOf(keyOf(snapshot)), snapshot.metadata.uid, signal)
      : removeFinalizer(client, raftSnapshot, snapshot, ARCHIVE_FINALIZER);

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const { log, now, signal } = context;
    const snapshot = views.snapshots.get(key);
    if (!snapshot) {
      own.forget(key);
      return departed.tend(key, log);
    }
    const ending = awaitsArchiveDeletion(snapshot)
      ? await askEnding(client, snapshot.metadata.namespace, signal)
      : undefined;
    if (ending?.answer === 'yes') {
      log.info(`${ending.why}: the archive stays in its store`, { archive: snapshot.status?.key });
      await release(snapshot, signal);
      return {};
    }
    const mayBeEnding = ending?.answer === 'unclear' ? ending.why : undefined;
    const plan = planSnapshot(
      { ...observe(deps, own, revisions, snapshot, new Date(now)), mayBeEnding },
      new Date(now),
    );
    return own.carryOut(snapshot, plan, context, async (action, current) => {
      switch (action.kind) {
        case 'status':
          return writeRecord(client, raftSnapshot, views.snapshots, current, action.status);
        case 'addFinalizer': {
          const finalized = await addFinalizer(client, raftSnapshot, current, ARCHIVE_FINALIZER);
          views.snapshots.wrote(finalized);
          return finalized;
        }
        case 'removeFinalizer':
          await release(isOnlyMarked(snapshot) ? snapshot : current, signal);
          if (current.metadata.deletionTimestamp !== undefined) views.snapshots.gone(key);
          return current;
        case 'recheckStore':
          recheckStores(snapshot);
          return current;
      }
    });
  }

  return {
    definition: {
      name: SNAPSHOT_CONTROLLER,
      kind: raftSnapshot,
      selector: selections(deps.namespace).own,
      watches: watchesOf(deps),
      workers: deps.workers,
      reconcile,
    },
    close: () => {
      own.close();
      departed.close();
    },
  };
}

/** Collects what the plan of a snapshot needs: from the caches, and the progress of its running Job. */
function observe(
  { external, views }: Dependencies,
  own: OwnedJobs<RaftSnapshot>,
  revisions: Pick<RevisionMemory, 'of'>,
  snapshot: Live<RaftSnapshot>,
  now: Date,
): SnapshotObserved {
  const { metadata, spec, status } = snapshot;
  const key = keyOf(snapshot);
  const jobs = own.of(snapshot);
  const ended = status?.completionTime !== undefined || metadata.deletionTimestamp !== undefined;
  const cluster = anyCluster(views, keyBeside(snapshot, spec.clusterName));
  const store = views.stores.get(keyBeside(snapshot, spec.storeName));
  const first = spec.copyOf === undefined ? undefined : views.snapshots.get(keyBeside(snapshot, spec.copyOf));
  return {
    ...jobs,
    snapshot,
    cluster,
    restores: views.restores.cache.byIndex('target', keyBeside(snapshot, spec.clusterName)),
    urls: cluster && isExternal(cluster) ? external.urls(cluster) : undefined,
    // Only a Job that is created now takes them along.
    revisions: jobs.jobs.length > 0 || ended ? [] : revisions.of(cluster),
    store,
    others: ended
      ? []
      : [
          ...(cluster ? [] : allClusters(views)),
          ...(store ? [] : views.stores.cache.list()),
          ...(spec.copyOf === undefined || first ? [] : views.snapshots.cache.list()),
        ],
    first,
    firstStore: first && views.stores.get(keyBeside(snapshot, first.spec.storeName)),
    copiedBy: copiedBy(views, key),
    progress: own.progress(key, ended ? [] : runningPods(jobs, now)),
  };
}

/**
 * The copies of a snapshot, and the snapshot that it is a copy of. A copy starts when its original is complete, and the
 * original is only deleted once the copy is made.
 */
function copiesAround(views: Views, snapshot: Live<RaftSnapshot>): Key[] {
  const { copyOf } = snapshot.spec;
  const copies = views.snapshots.cache.byIndex('copyOf', keyOf(snapshot)).map(keyOf);
  return copyOf === undefined ? copies : [...copies, keyBeside(snapshot, copyOf)];
}

function watchesOf({ namespace, views }: Dependencies): Watch[] {
  const { own, managed } = selections(namespace);
  const ofSnapshot = { selector: managed, keys: byLabel(SNAPSHOT) };
  const where = (index: string) => (object: Live) => views.snapshots.cache.byIndex(index, keyOf(object)).map(keyOf);
  return [
    { kind: jobs, ...ofSnapshot },
    { kind: pods, ...ofSnapshot },
    watch({
      kind: raftCluster,
      selector: own,
      keys: where('cluster'),
      changed: (before, after) => summarizeReadiness(before) !== summarizeReadiness(after),
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) => copiesAround(views, snapshot),
      changed: (before, after) => stage(before) !== stage(after),
    }),
    watch({
      kind: raftSnapshotStore,
      selector: own,
      keys: (store) =>
        views.snapshots.cache
          .byIndex('store', keyOf(store))
          .flatMap((snapshot) => [keyOf(snapshot), ...copiesAround(views, snapshot)]),
      changed: changesUse,
    }),
  ];
}

/** Whether the snapshot is deleted, and waits for the operator to delete its archive. */
function awaitsArchiveDeletion(snapshot: Live<RaftSnapshot>): boolean {
  return snapshot.metadata.deletionTimestamp !== undefined && hasFinalizer(snapshot, ARCHIVE_FINALIZER);
}

/** What a snapshot's copies, and the snapshot that it is a copy of, have to react to. */
function stage({ metadata, status }: Live<RaftSnapshot>): string {
  return [metadata.deletionTimestamp, status?.startTime, status?.completionTime].join(' ');
}

/** What the snapshots of a cluster, and the pods of their Jobs, have to react to. */
function summarizeReadiness({ metadata, status }: Live<RaftCluster>): string {
  const compacts = status?.operation?.type === 'Compaction';
  const available = findCondition(status?.conditions, 'Available');
  return [
    metadata.deletionTimestamp,
    metadata.generation,
    status?.formed,
    status?.readyReplicas,
    available?.status,
    available?.reason,
    compacts,
    status?.pastRestores?.at(-1)?.uid,
  ].join(' ');
}
