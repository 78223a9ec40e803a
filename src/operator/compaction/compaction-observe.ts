/** Observes a compaction: reads the caches, and asks the members if they decide what is next. */
import { type AnyCluster, type ExternalCluster, engineTypeOf, isExternal } from '../../api/cluster.ts';
import type { RaftCompaction } from '../../api/compaction.ts';
import { findCondition } from '../../api/conditions.ts';
import type { PutBack } from '../../api/put-back.ts';
import { type RaftRestore, storeNameOf } from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { EngineError } from '../../base/engine-error.ts';
import { whoIsRefused } from '../../engines/missing-rights.ts';
import { profileOf } from '../../engines/register.ts';
import { type Key, keyOf, type Live } from '../../kube/objects.ts';
import { askExternal } from '../clusters/external/ask-external.ts';
import { twinOf } from '../clusters/external/twin.ts';
import { askMembers, type Maintained } from '../clusters/managed/members/ask-members.ts';
import { isReading } from '../resources/conditions/outcome.ts';
import { anyCluster, type Dependencies } from '../resources/dependencies.ts';
import { PUT_BACK_HISTORY_MS, STANDSTILL_MS } from '../resources/replacement/deadlines.ts';
import { hasSpaceAlarm, isCure, selectCurrent } from '../resources/space/space.ts';
import { findAwaitedPolicy } from './await-backup.ts';
import { describeEngineError, type RunMemory, refusalOf } from './compaction-memory.ts';
import { type CompactionObserved, type Unable, wantsMembers } from './compaction-plan.ts';
import { type Archiving, weighsFreeSpace } from './compaction-work.ts';
import { isPressed } from './near-quota-plan.ts';
import { merge, past, type RevisionMemory, runSamples, type Samples } from './revision-history.ts';
import type { SampleSource } from './revision-sampler.ts';

/** Includes the access to members that steps need. */
export interface CompactionSeen extends CompactionObserved {
  readonly live?: Maintained | Unable;
}

export async function observeCompaction(
  deps: Dependencies,
  memory: RunMemory,
  revisions: RevisionMemory,
  members: SampleSource['members'],
  compaction: Live<RaftCompaction>,
  signal: AbortSignal,
): Promise<CompactionSeen> {
  const { clock, views } = deps;
  const clusterKey = keyOf({ namespace: compaction.metadata.namespace ?? '', name: compaction.spec.clusterName });
  const cluster = anyCluster(views, clusterKey);
  const type = engineTypeOf(cluster);
  const samples = samplesOf(deps, revisions, compaction, cluster);
  const archiving = listArchiving(deps, clusterKey);
  const seen = cluster && {
    cluster,
    samples,
    archiving,
    answers: selectCurrent(cluster, members(clusterKey)),
    policies: views.policies.byIndex('cluster', clusterKey),
    snapshots: views.snapshots.byIndex('cluster', clusterKey).filter(({ spec }) => spec.copyOf === undefined),
  };
  const isUrgent = isCure(compaction, cluster);
  const known: Omit<CompactionSeen, 'live'> = {
    compaction,
    cluster,
    readers: readersOf(
      deps,
      clusterKey,
      cluster,
      isUrgent,
      seen && !(isUrgent && isPressed(seen)) ? seen.snapshots : [],
    ),
    awaitedPolicy: seen && findAwaitedPolicy(compaction, seen, new Date(clock.now())),
    quotaBounds: type ? profileOf(type).quotaBounds : 'sizeBytes',
    samples,
    archiving,
    failure: memory.failure(clock.monotonic()),
  };
  if (!cluster || !wantsMembers(known)) return known;
  const live = await askListed(deps, cluster, weighsFreeSpace(compaction), signal);
  if ('waitsFor' in live) return { ...known, live };
  return { ...known, live, inUseBefore: memory.inUseBefore(live.present, clock.monotonic()) };
}

/** Snapshots and restores that run, by kind and name. */
function readersOf(
  { views, clock }: Dependencies,
  key: Key,
  cluster: AnyCluster | undefined,
  isUrgent: boolean,
  awaitable: readonly Live<RaftSnapshot>[],
): readonly string[] {
  const snapshots = awaitable.filter((snapshot) => !isUrgent || !standsStill(snapshot, clock.now()));
  // Once a restore has compared its data, they may be compacted. It may even wait for that.
  const restores = views.restores.cache
    .byIndex('target', key)
    .filter((restore) => !isUrgent || !readsOnlyStore(restore))
    .filter(
      ({ status }) => !status?.restored && (!status?.putBack || keepsHistory(status.putBack, cluster, clock.now())),
    );
  return [...snapshots, ...restores].filter(isReading).map(({ kind, metadata }) => `${kind} "${metadata.name}"`);
}

/** No pod of it is at work. One that starts later reads the data as they are then. */
function standsStill({ status }: RaftSnapshot, nowMs: number): boolean {
  const isRunning = findCondition(status?.conditions, 'Complete')?.reason === 'Running';
  return !isRunning && Math.abs(nowMs - Date.parse(status?.startTime ?? '')) >= STANDSTILL_MS;
}

/** A restore in place of an archive needs nothing of the members before it has the lock. */
function readsOnlyStore({ spec, status }: RaftRestore): boolean {
  const isOfStore = spec.source.moment === undefined || storeNameOf(status?.archive) !== undefined;
  return spec.target.cluster !== undefined && status?.replacement === undefined && isOfStore;
}

/** By the policies' specs: an operator that has just begun has no report yet. */
export function listArchiving({ views, changes }: Dependencies, key: Key): readonly Archiving[] {
  return views.policies
    .byIndex('cluster', key)
    .filter(({ metadata, spec }) => spec.changes && !spec.suspend && metadata.deletionTimestamp === undefined)
    .map(({ metadata, spec }) => {
      const { clusterId, archivedRevision } =
        changes.inStores(key).find(({ storeName }) => storeName === spec.storeName) ?? {};
      return { policy: metadata.name, clusterId, archivedRevision };
    });
}

/**
 * A restore of keys or objects may wait for its answer for days. And a full cluster takes no writes until it is
 * compacted.
 */
function keepsHistory({ since }: PutBack, cluster: AnyCluster | undefined, nowMs: number): boolean {
  return !hasSpaceAlarm(cluster) && nowMs - Date.parse(since) < PUT_BACK_HISTORY_MS;
}

function samplesOf(
  { clock, views }: Dependencies,
  revisions: RevisionMemory,
  { spec, status }: Live<RaftCompaction>,
  cluster: Live<AnyCluster> | undefined,
): Samples {
  const id = cluster?.status?.clusterId;
  if (spec.keepSeconds === undefined || !cluster || id === undefined) return [];
  const policies = views.compactionPolicies.cache
    .byIndex('cluster', keyOf(cluster))
    .flatMap((policy) => (policy.status?.clusterId === id ? [policy.status.revisions ?? []] : []));
  return merge(past([revisions.of(cluster), ...policies, runSamples(status, id)].flat(), new Date(clock.now())));
}

/**
 * The members on the cluster's list: a removed one may still run. `countsFreed`: members first count their free space,
 * which decides next.
 */
async function askListed(
  deps: Dependencies,
  cluster: Live<AnyCluster>,
  countsFreed: boolean,
  signal: AbortSignal,
): Promise<Maintained | Unable> {
  try {
    const live = isExternal(cluster) ? await askTheirs(deps, cluster, signal) : await askMembers(deps, cluster, signal);
    if ('waitsFor' in live) return live;
    if (countsFreed) await live.engine.countFreed?.(live.endpoints, { signal });
    const listed = new Set(live.list.map(({ id }) => id));
    return { ...live, present: live.present.filter(({ status }) => listed.has(status.memberId)) };
  } catch (thrown) {
    const error = isExternal(cluster) ? whoIsRefused(thrown, 'compact', deps.external.access(cluster)) : thrown;
    if (error instanceof EngineError) return { waitsFor: describeEngineError(error), refusal: refusalOf(error) };
    throw error;
  }
}

/**
 * Asks an external cluster. If two RaftClusters have the same members, only the first may compact them, because each
 * has a lock of its own.
 */
async function askTheirs(
  deps: Dependencies,
  cluster: Live<ExternalCluster>,
  signal: AbortSignal,
): Promise<Maintained | Unable> {
  const { engine, external } = deps;
  const twin = twinOf(deps, cluster, cluster.status?.clusterId);
  if (twin?.isCertain)
    return {
      waitsFor: `RaftCluster "${twin.name}" has the same members`,
      cure: 'compact that one instead. This compaction waits as long as both exist',
    };
  if (twin)
    return {
      waitsFor: `RaftCluster "${twin.name}" has the same cluster id`,
      cure: 'the operator finds out within 15 seconds whether it has the same members',
    };
  return askExternal(engine(engineTypeOf(cluster)!), external, cluster, signal);
}
