/**
 * Keeps one Job for each store into which policies archive changes, asks its pod how far it is, and carries out the
 * plan (changes-plan.ts).
 */
import { CHANGES_ARCHIVED } from '../../api/changes.ts';
import { type AnyCluster, isExternal } from '../../api/cluster.ts';
import { findCondition } from '../../api/conditions.ts';
import { raftCluster, raftRestore, raftSnapshot, raftSnapshotPolicy, raftSnapshotStore } from '../../api/kinds.ts';
import { isFleet, type RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { type FollowReport, parseFollowReport, REPORT_PATH } from '../../archives/contract/follow-report.ts';
import { secretOf } from '../../archives/stores/store-secret.ts';
import { NOTABLE_SECONDS } from '../../base/clock-difference.ts';
import { progressPort } from '../../engines/member-containers.ts';
import { isConflict, isNotFound, namespaceEnds } from '../../kube/errors.ts';
import { jobs, networkPolicies, type Pod, pods, type Secret } from '../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live, type Manifest, refOf } from '../../kube/objects.ts';
import { usesOf } from '../resources/backups/restorable.ts';
import { anyCluster, byLabel, type Dependencies, selections } from '../resources/dependencies.ts';
import { runningPods } from '../resources/jobs/job-state.ts';
import { deleteLeftWork } from '../resources/jobs/left-work.ts';
import { CHANGES, isMember } from '../resources/labels.ts';
import { createJob } from '../resources/scheduling/claim-node.ts';
import { PodRefusals, withoutPods } from '../resources/scheduling/refused-pods.ts';
import { type Reference, References } from '../resources/stores/secret-references.ts';
import { carryOut } from '../runtime/carry-out.ts';
import { hashOf } from '../runtime/manifests.ts';
import { Polls, type Question } from '../runtime/polls.ts';
import { Refusals } from '../runtime/refusals.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../runtime/runtime-types.ts';
import { deleteCascading, writeStatus } from '../runtime/writes.ts';
import { planChanges } from './changes-plan.ts';
import type { ChangesAction, ChangesObserved, ObservedCluster } from './changes-types.ts';
import { nameNetworkPolicy, prefixOfJobs } from './follow-job.ts';

const NAME = 'changes';
const POLL_EVERY_MS = 2_000;
const POLL_TIMEOUT_MS = 5_000;
/** A report takes about a kilobyte for each cluster. */
const MAX_REPORT_BYTES = 1 << 20;
/** In one URL. The next poll has the rest. */
const MAX_STAMPS = 50;
/** Policies come by the hundred from one that selects clusters, and each new set of clusters is another Job. */
const REST_MS = 1_000;

export interface ChangesController {
  readonly definition: ControllerDefinition<RaftSnapshotStore>;
  close(): void;
}

/** Its keys are those of stores, also of stores that policies name and that do not exist. */
export function changesController(deps: Dependencies): ChangesController {
  const { client, clock, manager, views } = deps;
  const reports = new Polls<FollowReport>({
    clock,
    everyMs: () => POLL_EVERY_MS,
    timeoutMs: POLL_TIMEOUT_MS,
    concurrency: 32,
    wake: (key) => manager.enqueue(NAME, key),
  });
  const secrets = new References(client, clock, (key) => manager.enqueue(NAME, key), hashContent);
  const refusals = new Refusals(clock);
  const refusedPods = new PodRefusals(deps, NAME);
  /**
   * By store: the Job or NetworkPolicy that Kubernetes has refused, and when to try it again, on the monotonic clock.
   */
  const retries = new Map<Key, { readonly name: string; readonly at: number }>();
  /** By store: the last Job that was created. The cache may not show it yet. */
  const created = new Map<Key, Key>();

  function observe(key: Key, now: Date): ChangesObserved {
    const { namespace = '', name: storeName } = refOf(key);
    const beside = (name: string) => keyOf({ namespace, name });
    const policies = views.policies.byIndex('store', key).filter(concernsChanges);
    const storeNames = [...new Set([storeName, ...policies.flatMap(listCopyStoreNames)])];
    const jobKeys = new Set([...views.jobs.cache.byIndex('changes', key).map((job) => keyOf(job)), created.get(key)]);
    const own = [...jobKeys].flatMap((each) => (each && views.jobs.get(each)) || []);
    if (own.length === 0) created.delete(key);
    const theirPods = views.pods.byIndex('changes', key);
    reports.ask(
      key,
      runningPods({ jobs: own, pods: theirPods }, now).flatMap((pod) => makeQuestion(key, pod)),
    );
    return {
      namespace,
      storeName,
      stores: collect(storeNames, (name) => views.stores.get(beside(name))),
      policies,
      clusters: collect(
        policies.flatMap(({ spec }) => spec.clusterName ?? []),
        (name) => observeCluster(deps, beside(name)),
      ),
      snapshotsOf: (cluster) => listSnapshots(deps, key, cluster),
      restores: storeNames.flatMap((name) => views.restores.byIndex('store', beside(name))),
      networkPolicy: views.networkPolicies.get(beside(nameNetworkPolicy(storeName))),
      jobs: own,
      pods: theirPods,
      refusedPods: refusedPods.of(key, withoutPods(own, theirPods, true), theirPods),
      ...refusals.of(key),
      settings: deps.settings,
      answers: reports.answers(key),
      recorded: deps.changes.recordedFor(key),
      monotonic: clock.monotonic(),
    };
  }

  function makeQuestion(store: Key, { metadata: { name }, status }: Live<Pod>): Question<FollowReport>[] {
    const ip = status?.podIP;
    if (ip === undefined) return [];
    const url = `http://${ip.includes(':') ? `[${ip}]` : ip}:${progressPort}${REPORT_PATH}`;
    const ask = async (signal: AbortSignal) => {
      const askedAt = clock.now();
      const report = parseFollowReport(await deps.fetchProgress(url, signal, MAX_REPORT_BYTES));
      if (!report) throw new Error('its answer is no report');
      const compared = compareClocks(report, askedAt, clock.now());
      const news = report.clusters.flatMap(({ name: cluster, snapshotsStamp: known }): [string, string][] => {
        const stamp = known === undefined ? undefined : stampSnapshots(deps, store, cluster);
        return stamp === undefined || stamp === known ? [] : [[cluster, stamp]];
      });
      if (news.length > 0)
        await deps.fetchProgress(`${url}?${new URLSearchParams(news.slice(0, MAX_STAMPS))}`, signal, MAX_REPORT_BYTES);
      return compared;
    };
    return [{ id: name, of: url, ask }];
  }

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const now = new Date(context.now);
    await deleteLeftWork(deps, 'changes', key, [prefixOfJobs(refOf(key).name)], context.signal);
    const seen = observe(key, now);
    const named = seen.policies.some(({ spec }) => spec.changes) ? listSecrets(seen) : [];
    const contents = secrets.follow(key, named, context.log);
    // Their first answer wakes the store.
    if (contents === undefined) return {};
    if (named.length === 0) secrets.forget(key);
    const observed = { ...seen, credentials: named.length === 0 ? undefined : hashOf(contents) };
    const { actions, recorded, requeueAfterMs } = planChanges(observed, now);
    deps.changes.record(key, recorded);
    if (!actions.some(({ kind }) => kind === 'createJob')) refusals.forget(key);
    if (requeueAfterMs === undefined) retries.delete(key);
    await carryOut(actions, (action) => act(key, observed, action, context));
    return { requeueAfterMs };
  }

  async function act(
    key: Key,
    observed: ChangesObserved,
    action: ChangesAction,
    { log, signal }: ReconcileContext,
  ): Promise<void> {
    const { namespace, storeName } = observed;
    switch (action.kind) {
      case 'status':
        try {
          await writeStatus(client, raftSnapshotPolicy, views.policies, action.policy, action.status);
        } catch (error) {
          // The next look has the policy as it is now. The Jobs must not wait for that.
          if (isConflict(error) || isNotFound(error)) return;
          throw error;
        }
        for (const event of action.events) deps.events.record(action.policy, event);
        return;
      case 'createJob':
        return tryJob(key, observed.stores.get(storeName)!, action.job, log);
      case 'deleteJob':
        await deleteCascading(client, jobs, { namespace, name: action.name }, action.uid, signal);
        views.jobs.gone(keyOf({ namespace, name: action.name }));
        return log.info('a Job for changes was deleted', { job: action.name });
      case 'applyNetworkPolicy':
        await deps.applier.apply(networkPolicies, action.manifest, observed.networkPolicy);
        return;
      case 'deleteNetworkPolicy':
        return deleteCascading(client, networkPolicies, { namespace, name: action.name }, action.uid, signal);
    }
  }

  /**
   * Reports wake the controller every few seconds. A Job that Kubernetes refuses is tried less and less often all the
   * same.
   */
  async function tryJob(
    key: Key,
    store: Live<RaftSnapshotStore>,
    job: Manifest,
    log: ReconcileContext['log'],
  ): Promise<void> {
    const { name } = job.metadata;
    const retry = retries.get(key);
    if (retry?.name === name && clock.monotonic() < retry.at) return;
    try {
      await createJob(deps, store, job);
    } catch (error) {
      if (namespaceEnds(error)) return void retries.set(key, { name, at: Number.POSITIVE_INFINITY });
      retries.set(key, { name, at: clock.monotonic() + refusals.note(key, error).requeueAfterMs });
      return manager.enqueue(NAME, key);
    }
    created.set(key, keyOf(job));
    retries.delete(key);
    refusals.forget(key);
    log.info('a Job for changes was created', { job: name });
  }

  return {
    definition: {
      name: NAME,
      kind: raftSnapshotStore,
      selector: selections(deps.namespace).own,
      watches: listWatches(deps),
      workers: deps.workers,
      restMs: REST_MS,
      reconcile,
    },
    close() {
      reports.close();
      secrets.close();
      refusedPods.close();
    },
  };
}

const listSecrets = ({ namespace, stores }: ChangesObserved): Reference[] =>
  [...stores.values()]
    .flatMap(({ spec }) => secretOf(spec)?.name ?? [])
    .sort()
    .map((name) => ({ kind: 'Secret', namespace, name }));

/** With its uid, so that the hash on a Job helps no one to guess a key. */
const hashContent = (secret: Live): string => hashOf([secret.metadata.uid, (secret as Live<Secret>).data]);

/**
 * The report was made between `from` and `until`. A pod that cannot reach the API server dates changes by its node's
 * clock.
 */
function compareClocks({ clusters, now }: FollowReport, from: number, until: number): FollowReport {
  const seconds = Math.round((now - Math.min(until, Math.max(from, now))) / 1000);
  if (Math.abs(seconds) < NOTABLE_SECONDS) return { clusters, now };
  return { clusters: clusters.map((cluster) => ({ ...cluster, datesAheadSeconds: seconds })), now };
}

function listSnapshots({ views }: Dependencies, store: Key, cluster: string) {
  const { namespace, name } = refOf(store);
  return views.snapshots.cache
    .byIndex('cluster', keyOf({ namespace, name: cluster }))
    .filter(({ spec }) => spec.storeName === name);
}

/**
 * Changes when a snapshot of the cluster begins or ends, or its archive goes or returns. The pod then looks at the
 * store at once.
 */
function stampSnapshots(deps: Dependencies, store: Key, cluster: string): string {
  const own = listSnapshots(deps, store, cluster);
  const stamp = hashOf(
    own
      .map((snapshot) => `${snapshot.metadata.uid} ${snapshot.status?.completionTime} ${usesOf(snapshot).isBase}`)
      .sort(),
  );
  // The pod reads the notes beside archives again when this part changes. It covers all stores, since the pod also
  // keeps the copies.
  const noted = deps.views.snapshots.cache
    .byIndex('cluster', keyOf({ ...refOf(store), name: cluster }))
    .flatMap(({ metadata, status }) => (status?.outvoted || status?.damaged ? [metadata.uid] : []));
  return noted.length === 0 ? stamp : `${stamp}.${hashOf(noted.sort())}`;
}

/** Whether the policy has `spec.changes`, or its status still tells of them. */
function concernsChanges({ spec, status }: RaftSnapshotPolicy): boolean {
  return (spec.changes ?? status?.changes ?? findCondition(status?.conditions, CHANGES_ARCHIVED)) !== undefined;
}

const listCopyStoreNames = ({ spec }: RaftSnapshotPolicy) => (spec.copies ?? []).map(({ storeName }) => storeName);

function collect<T>(names: readonly string[], find: (name: string) => T | undefined): ReadonlyMap<string, T> {
  const found = names.map((name) => [name, find(name)] as const);
  return new Map(found.filter((entry): entry is [string, T] => entry[1] !== undefined));
}

function observeCluster({ views }: Dependencies, key: Key): ObservedCluster | undefined {
  const cluster = anyCluster(views, key);
  if (cluster === undefined) return undefined;
  const secrets = isExternal(cluster) ? (cluster.spec.external.secretNames ?? []) : [];
  const archiving = views.policies.byIndex('cluster', key).filter(({ spec }) => spec.changes && !spec.suspend);
  return {
    cluster,
    hasPods: views.pods.byIndex('cluster', key).some(isMember),
    missingSecrets: secrets.filter((name) => views.credentials.get(keyBeside(cluster, name)) === undefined),
    storeNames: archiving.map(({ spec }) => spec.storeName),
  };
}

/**
 * A store whose changes are archived is looked at every few seconds anyway. These watches start that, and spare people
 * the wait.
 */
function listWatches({ namespace, views }: Dependencies): readonly Watch[] {
  const { own, managed } = selections(namespace);
  const ofPolicy = (policy: Live<RaftSnapshotPolicy>): readonly Key[] =>
    !isFleet(policy) && concernsChanges(policy) ? [keyBeside(policy, policy.spec.storeName)] : [];
  const describeStage = ({ metadata, status }: Live<AnyCluster>) =>
    [metadata.generation, metadata.deletionTimestamp, status?.formed].join();
  return [
    watch({
      kind: raftSnapshotPolicy,
      selector: own,
      keys: ofPolicy,
      changed: (before, after) => before.metadata.generation !== after.metadata.generation,
    }),
    watch({
      kind: raftCluster,
      selector: own,
      keys: (cluster) => views.policies.cache.byIndex('cluster', keyOf(cluster)).flatMap(ofPolicy),
      changed: (before, after) => describeStage(before) !== describeStage(after),
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) =>
        views.policies.cache.byIndex('cluster', keyBeside(snapshot, snapshot.spec.clusterName)).flatMap(ofPolicy),
      changed: (before, after) => usesOf(before).isBase !== usesOf(after).isBase,
    }),
    watch({
      kind: raftRestore,
      selector: own,
      keys: (restore) => {
        const storeName = restore.status?.archive?.changes?.storeName;
        return storeName === undefined ? [] : [keyBeside(restore, storeName)];
      },
    }),
    watch({ kind: jobs, selector: managed, keys: byLabel(CHANGES) }),
    watch({ kind: pods, selector: managed, keys: byLabel(CHANGES) }),
  ];
}
