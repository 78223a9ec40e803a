/** Reconciles RaftSnapshotStores: checks whether each can be used and still has its archives, and reports it. */

import { isTrue } from '../../../api/conditions.ts';
import { raftRestore, raftSnapshot, raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { locationOf, type RaftSnapshotStore, type RaftSnapshotStoreStatus } from '../../../api/store.ts';
import { secretOf } from '../../../archives/stores/store-secret.ts';
import { jobs } from '../../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import { isMarkedMissing, usesWithKey } from '../../resources/backups/restorable.ts';
import { anyCluster, type Dependencies, selections } from '../../resources/dependencies.ts';
import { CHECK } from '../../resources/labels.ts';
import { losesArchive } from '../../resources/stores/expired-snapshots.ts';
import { type Reference, References } from '../../resources/stores/secret-references.ts';
import { describeStoreAccess, trustOf } from '../../resources/stores/store-access.ts';
import { isUsable } from '../../resources/stores/store-readiness.ts';
import { counted } from '../../resources/words/units.ts';
import { messageOf, note } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { Polls } from '../../runtime/polls.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../../runtime/runtime-types.ts';
import { writeStatus } from '../../runtime/writes.ts';
import { listExpected, planMarks, type Sightings } from './archive-marks.ts';
import { advanceSearch } from './earlier-search.ts';
import { listKeySecrets } from './encryption-keys.ts';
import { awaitedSince, listEarlierChanges, returnRecords } from './existing-archives.ts';
import { KeyChecks } from './key-checks.ts';
import { planUnrecorded } from './other-writers.ts';
import { StoreTotals } from './own-archives.ts';
import { Rewinds } from './rewinds.ts';
import { checkedStore, hashStore } from './store-check.ts';
import { type JobInputs, type Looked, type Report, StoreCheckJobs } from './store-check-jobs.ts';
import { ContentsPolls } from './store-contents.ts';
import type { StoreSecrets } from './store-credentials.ts';
import { addTrial, lookAt } from './store-look.ts';
import {
  archivesOf,
  countFailures,
  hasReachedPlace,
  isPlaceGone,
  nextLookMs,
  ownPace,
  planStore,
  type ReadyFinding,
  type StoreFinding,
} from './store-plan.ts';
import { StoreWaiters } from './waiting-for-store.ts';
import { writeMarks } from './write-marks.ts';

const STORE_CONTROLLER = 'store';
/** How many stores are checked at the same time. A store that never answers occupies its slot for ten seconds. */
const CONCURRENCY = 32;
/** Longer than the check of a bucket may take, in case another call hangs. */
const LOOK_TIMEOUT_MS = 30_000;
/** If the API server did not answer, nothing is known, and the last result stands. */
const UNKNOWN_RETRY_MS = 5_000;
/** Each archive that is written or deleted changes what a store holds, and all archives are summed up again. */
const SUMS_WAIT_MS = 1_000;

type FoundContents = NonNullable<ReadyFinding['contents']>;

export interface StoreControllerOptions {
  /** Default: `Any`. */
  readonly secrets?: StoreSecrets;
}

export interface StoreController {
  readonly definition: ControllerDefinition<RaftSnapshotStore>;
  /** Checks the stores of a snapshot now, because it has had trouble with one of them. */
  recheck(snapshot: Live<RaftSnapshot>): void;
  close(): void;
}

export function storeController(deps: Dependencies, { secrets = 'Any' }: StoreControllerOptions = {}): StoreController {
  const { client, views, clock } = deps;
  const { own, managed } = selections(deps.namespace);
  const wake = (key: Key) => deps.manager.enqueue(STORE_CONTROLLER, key);
  const references = new References(client, clock, wake);
  const statusPolls = new Polls<Looked>({
    clock,
    everyMs: ({ value, failures }) => (failures > 0 ? UNKNOWN_RETRY_MS : value?.afterMs),
    timeoutMs: LOOK_TIMEOUT_MS,
    concurrency: CONCURRENCY,
    wake,
  });
  const waiters = new StoreWaiters(views);
  const totals = new StoreTotals(views);
  const contents = new ContentsPolls(deps, secrets, totals, wake);
  const byJob = new StoreCheckJobs(deps, STORE_CONTROLLER, waiters, totals, reportJob);
  const keys = new KeyChecks(deps, secrets, wake);
  const countAgain = (key: Key) => {
    byJob.markStale(key);
    contents.forget(key);
    wake(key);
  };
  const rewinds = new Rewinds(deps, countAgain);
  const unsubscribe = views.snapshots.cache.subscribe((before, after) => {
    if (!before || after) return;
    const key = keyBeside(before, before.spec.storeName);
    totals.noteDeleted(key, before);
    if (leavesArchiveByHand(before)) countAgain(key);
  });
  /**
   * The version of each store, and of the objects that it names, at the last check. After a change, earlier results do
   * not count.
   */
  const lookedAt = new Map<Key, string>();
  /** Stores that a snapshot has had trouble with since their last check. */
  const stale = new Set<Key>();
  /** What has last asked for a check of each store out of turn. */
  const requests = new Map<Key, { readonly asked?: string; readonly failedAt?: string }>();

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const cached = views.stores.get(key);
    if (!cached || cached.metadata.deletionTimestamp !== undefined) {
      forget(key);
      return {};
    }
    const store = await rewinds.keepLedger(cached);
    const result = await check(key, store, context);
    await keys.report(key, new Date(context.now));
    return result;
  }

  async function check(key: Key, store: Live<RaftSnapshotStore>, context: ReconcileContext): Promise<ReconcileResult> {
    followRequests(key, store);
    const reference = referenceOf(store);
    const version = references.follow(
      key,
      [...(reference ? [reference] : []), ...trustReferences(store), ...listKeySecrets(store)],
      context.log,
    );
    if (version === undefined) return {};
    // The Secret with the keys is the last reference.
    if (keys.follow(key, store, version.split(',').at(-1))) byJob.markStale(key);
    keys.followAccess(key, store, version);
    if (!reference) {
      statusPolls.ask(key, []);
      return lookByJob(key, await recordAccessMode(store), context, { trust: version });
    }
    if (reference.kind === 'Secret') keys.poll(key, store);
    const { uid, generation } = store.metadata;
    statusPolls.ask(key, [
      { id: 'look', of: `${uid} ${generation}`, again: version, ask: (signal) => look(key, store, version, signal) },
    ]);
    const answer = statusPolls.answers(key).get('look');
    if (!answer?.value) {
      if (answer?.error === undefined) return {};
      const message = `${locationOf(store)} cannot be checked: ${messageOf(answer.error)}`;
      await report(store, { kind: 'checking', message }, 0, context);
      return {};
    }
    return applyLook(key, await recordAccessMode(store, answer.value.finding), version, answer.value, context);
  }

  /** It comes before `Ready`, so that every user of a ready store knows it. */
  async function recordAccessMode(
    store: Live<RaftSnapshotStore>,
    finding?: StoreFinding,
  ): Promise<Live<RaftSnapshotStore>> {
    const accessMode = finding && 'volume' in finding ? finding.volume?.accessMode : undefined;
    if (accessMode === store.status?.accessMode) return store;
    const status: RaftSnapshotStoreStatus = { ...store.status, accessMode };
    return writeStatus(client, raftSnapshotStore, views.stores, store, status);
  }

  async function applyLook(
    key: Key,
    store: Live<RaftSnapshotStore>,
    version: string,
    looked: Looked,
    context: ReconcileContext,
  ): Promise<ReconcileResult> {
    // That the claim exists says nothing about the volume.
    if (looked.finding.kind === 'ready' && looked.finding.volume)
      return lookByJob(key, store, context, { volume: looked.finding.volume });
    if (
      looked.finding.kind === 'refused' &&
      looked.finding.volume &&
      views.snapshots.byIndex('store', key).length > 0
    ) {
      await report(store, looked.finding, looked.afterMs, context);
      // Only a Job can tell which archives have lost their key too.
      return lookByJob(key, views.stores.get(key) ?? store, context, { volume: looked.finding.volume });
    }
    byJob.leave(key);
    if (looked.finding.kind === 'ready') {
      const finding = { ...looked.finding, ...contents.of(key, store, version, rewinds.ask(store)) };
      await report(store, finding, looked.afterMs, context);
      return {};
    }
    // The store may come back with other contents.
    contents.forget(key);
    if (waiters.isNewly(key)) statusPolls.refresh(key);
    await report(store, looked.finding, looked.afterMs, context);
    return {};
  }

  /** A user asks by an annotation. A restore that has failed may have missed an archive. */
  function followRequests(key: Key, { metadata }: Live<RaftSnapshotStore>): void {
    const failures = views.restores
      .byIndex('store', key)
      .flatMap(({ status }) => (isTrue(status?.conditions, 'Failed') ? [status?.completionTime] : []));
    const request = { asked: metadata.annotations?.[CHECK], failedAt: failures.sort().at(-1) };
    const before = requests.get(key) ?? request;
    if (before.asked !== request.asked) keys.readAgain(key);
    if (!same(before, request)) {
      markStale(key);
      contents.forget(key);
    }
    requests.set(key, request);
  }

  function markStale(key: Key): void {
    byJob.markStale(key);
    stale.add(key);
    statusPolls.refresh(key);
  }

  /** Between two checks, the RaftSnapshots tell which archives were written and deleted. */
  async function lookByJob(
    key: Key,
    store: Live<RaftSnapshotStore>,
    context: ReconcileContext,
    found: JobInputs,
  ): Promise<ReconcileResult> {
    keys.leaveToJob(key);
    const asked = { recent: rewinds.ask(store), keyQuestion: keys.questionOf(key) };
    const result = await byJob.reconcile(key, store, context, { ...found, ...asked });
    const now = views.stores.get(key);
    const sums = now && totals.now(key, now);
    const status: RaftSnapshotStoreStatus | undefined = now &&
      sums && { ...now.status, archives: archivesOf(sums, now) };
    if (now && status && !same(status, now.status))
      await writeStatus(client, raftSnapshotStore, views.stores, now, status);
    return result;
  }

  async function look(key: Key, store: Live<RaftSnapshotStore>, version: string, signal: AbortSignal): Promise<Looked> {
    const at = `${store.metadata.uid} ${store.metadata.generation} ${version}`;
    const last = lookedAt.get(key) === at ? statusPolls.answers(key).get('look')?.value : undefined;
    const reached = await lookAt(deps, store, secrets, signal, stale.delete(key) ? undefined : last?.finding);
    const finding = await addTrial(deps, store, secrets, signal, { finding: reached, id: hashStore(store, version) });
    const failures = countFailures(finding, last?.failures);
    lookedAt.set(key, at);
    const afterMs = nextLookMs(ownPace, failures, waiters.findNewest(key) !== '');
    return { finding, failures, afterMs };
  }

  async function report(
    store: Live<RaftSnapshotStore>,
    found: StoreFinding,
    afterMs: number,
    { now, log }: ReconcileContext,
  ): Promise<void> {
    const finding = found.kind === 'ready' ? withTotals(store, found) : found;
    let written = store;
    const actions = planStore(store, finding, afterMs, new Date(now));
    // Before the status is written: a CRD that was not upgraded drops `reachedGeneration`, and the next reconcile would
    // then mark no more.
    if (isPlaceGone(finding) && hasReachedPlace(store)) await markSnapshots(store, finding, new Date(now));
    for (const action of actions) {
      if (action.kind === 'status')
        written = await writeStatus(client, raftSnapshotStore, views.stores, written, action.status);
      else deps.events.record(written, action.event);
    }
    const settled = finding.kind === 'ready' ? await rewinds.settle(written, finding, log) : undefined;
    if (!isPlaceGone(finding)) await markSnapshots(store, finding, new Date(now), settled?.dropped);
    if (!settled || finding.kind !== 'ready' || finding.contents === undefined) return;
    const counted = await reportUnrecorded(settled.store, finding.contents);
    // The search goes on while a Job has no room for all archives that get their records back.
    if (finding.contents.recentLeft && settled.returned.length > 0) return;
    const recorded = new Set([...(finding.sightings?.keys ?? []), ...settled.returned]);
    await reportEarlier(counted, finding.contents, recorded, log);
  }

  function withTotals(store: Live<RaftSnapshotStore>, finding: ReadyFinding): ReadyFinding {
    const sums = totals.now(keyOf(store), store, finding.contents);
    return { ...finding, contents: sums && { ...finding.contents, ...sums } };
  }

  async function reportUnrecorded(
    store: Live<RaftSnapshotStore>,
    found: FoundContents,
  ): Promise<Live<RaftSnapshotStore>> {
    if (found.unrecorded === undefined) return store;
    const findCluster = (name: string) => anyCluster(views, keyBeside(store, name));
    const { unrecorded, events } = planUnrecorded(
      store,
      found.unrecorded,
      findCluster,
      views.snapshots.byIndex('store', keyOf(store)),
      found.recent,
    );
    const status: RaftSnapshotStoreStatus = { ...store.status, unrecorded };
    if (same(status, store.status)) return store;
    const written = await writeStatus(client, raftSnapshotStore, views.stores, store, status);
    for (const event of events) deps.events.record(written, event);
    return written;
  }

  async function reportEarlier(
    written: Live<RaftSnapshotStore>,
    { earlier, earlierLeft, elsewhere = [] }: FoundContents,
    recorded: ReadonlySet<string>,
    log: ReconcileContext['log'],
  ): Promise<void> {
    if (!earlier || awaitedSince(written) === undefined) return;
    // A record that existed when the search began may have been deleted since, with its archive.
    const unrecorded = earlier.filter(({ held }) => !recorded.has(held.key));
    const made = await returnRecords(deps, written, unrecorded, log);
    if (made > 0) {
      const text = `found ${counted(made, 'archive')} from before this store was created: kubectl get raftsnapshots lists them. spec.earlierArchives says what becomes of them`;
      deps.events.record(written, note('ArchivesFound', 'ReturnRecords', text));
    }
    if (elsewhere.length > 0) {
      const text = `there are no archives of namespace "${written.metadata.namespace}", but there are some of ${elsewhere.join(', ')}: to get those back, create the store there`;
      deps.events.record(written, note('ArchivesElsewhere', 'ReturnRecords', text));
    }
    const earlierChanges = listEarlierChanges(earlier);
    if (earlierChanges.length > 0) {
      const text = `found archived changes of ${counted(earlierChanges.length, 'cluster')} after the newest archive: status.earlierChanges says how far they go. A RaftRestore with spec.source.moment.last restores them`;
      deps.events.record(written, note('ChangesFound', 'ReturnRecords', text));
    }
    // A Job that had room for no archive would be followed by another like it.
    const left = earlier.length > 0 ? earlierLeft : undefined;
    const status: RaftSnapshotStoreStatus = { ...written.status, ...advanceSearch(written, earlierChanges, left) };
    if (status.earlierSearch?.left) byJob.markStale(keyOf(written));
    await writeStatus(client, raftSnapshotStore, views.stores, written, status);
  }

  async function markSnapshots(
    store: Live<RaftSnapshotStore>,
    finding: StoreFinding,
    now: Date,
    dropped?: ReadonlySet<string>,
  ): Promise<void> {
    const snapshots = views.snapshots
      .byIndex('store', keyOf(store))
      .filter(({ metadata }) => !dropped?.has(metadata.uid));
    const sightings = readSightings(finding, snapshots);
    if (sightings) await writeMarks(deps, planMarks(store, snapshots, sightings, now));
  }

  async function reportJob(...[store, finding, next, context]: Parameters<Report>): Promise<void> {
    const key = keyOf(store);
    if ('triedKeys' in finding) keys.leaveToJob(key, finding.triedKeys);
    else if (finding.kind === 'ready' && keys.needsAnotherJob(key, store)) byJob.markStale(key);
    // The operator's own verdict on a volume without a key stands.
    if (statusPolls.answer(key, 'look')?.value?.finding.kind === 'refused') return;
    return report(store, finding, next, context);
  }

  function forget(key: Key): void {
    references.forget(key);
    statusPolls.ask(key, []);
    for (const memory of [byJob, waiters, contents, totals, keys, rewinds]) memory.forget(key);
    for (const memory of [lookedAt, stale, requests]) memory.delete(key);
  }

  const isUsableNow = (key: Key): boolean => {
    const store = views.stores.get(key);
    return store !== undefined && isUsable(store);
  };
  const summarizeArchive = (snapshot: Live<RaftSnapshot>) =>
    `${snapshot.status?.completionTime} ${snapshot.metadata.deletionTimestamp} ${isMarkedMissing(snapshot)} ${usesWithKey(snapshot).isAbsent}`;
  const watches: Watch[] = [
    { kind: jobs, selector: managed, keys: checkedStore },
    // A new object that needs a faulty store has it checked at once.
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) => waiters.storesOf(snapshot).filter((key) => !isUsableNow(key)),
      changed: () => false,
    }),
    watch({
      kind: raftSnapshot,
      selector: own,
      keys: (snapshot) => waiters.storesOf(snapshot),
      changed: (before, after) => summarizeArchive(before) !== summarizeArchive(after),
      waitMs: SUMS_WAIT_MS,
    }),
    watch({
      kind: raftRestore,
      selector: own,
      keys: (restore) => waiters.storeOf(restore),
      changed: (before, after) => before.status?.completionTime !== after.status?.completionTime,
    }),
  ];
  return {
    definition: {
      name: STORE_CONTROLLER,
      kind: raftSnapshotStore,
      selector: own,
      watches,
      workers: deps.workers,
      reconcile,
    },
    recheck(snapshot) {
      for (const key of waiters.storesOf(snapshot)) {
        markStale(key);
        wake(key);
      }
    },
    close() {
      unsubscribe();
      references.close();
      statusPolls.close();
      contents.close();
      keys.close();
      byJob.close();
    },
  };
}

/** Retention marks such a snapshot first. So a user has deleted it, and `check` should soon count its archive. */
const leavesArchiveByHand = (snapshot: Live<RaftSnapshot>): boolean =>
  snapshot.spec.deletionPolicy === 'Delete' && !losesArchive(snapshot) && snapshot.status?.sizeBytes !== undefined;

function readSightings(finding: StoreFinding, snapshots: readonly RaftSnapshot[]): Sightings | undefined {
  if (finding.kind === 'ready') return finding.sightings;
  if (!isPlaceGone(finding)) return undefined;
  const keys = listExpected(snapshots).map(({ key }) => key);
  return { keys, presence: keys.map(() => 'Missing') };
}

function trustReferences({ metadata: { namespace = '' }, spec }: Live<RaftSnapshotStore>): readonly Reference[] {
  const source = trustOf(spec);
  return source ? [{ kind: source.kind, namespace, name: source.name }] : [];
}

/** The object with the store's credentials or volume. A store without one relies on the identity of its pods. */
function referenceOf({ metadata, spec }: Live<RaftSnapshotStore>): Reference | undefined {
  const namespace = metadata.namespace ?? '';
  const { claim } = describeStoreAccess(spec);
  const secret = secretOf(spec);
  if (claim !== undefined) return { kind: 'PersistentVolumeClaim', namespace, name: claim };
  return secret && { kind: 'Secret', namespace, name: secret.name };
}
