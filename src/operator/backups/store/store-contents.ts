/**
 * Counts the archives in buckets whose credentials the operator may use, and looks for those of RaftSnapshots. It runs
 * beside the checks. The more a bucket holds, the less often it is counted.
 */
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { addEarlierChanges } from '../../../archives/changes/earlier-changes.ts';
import { type Contents, measureChanges, takeInventory } from '../../../archives/stores/namespace-contents.ts';
import type { RecentQuestion } from '../../../archives/stores/recent-archives.ts';
import type { Store } from '../../../archives/stores/store.ts';
import { parseStoredArchive, type StoredArchive } from '../../../archives/stores/survey-archives.ts';
import { backoffMs } from '../../../base/backoff.ts';
import { type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { keyOfArchive } from '../../resources/backups/archive-ownership.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { Polls } from '../../runtime/polls.ts';
import { listExpected, type Sightings } from './archive-marks.ts';
import { awaitedSince } from './existing-archives.ts';
import type { Counted, OwnArchives, StoreTotals } from './own-archives.ts';
import type { StoreSecrets } from './store-credentials.ts';
import { openBucket } from './store-look.ts';

/** How many buckets are counted at the same time. */
const CONCURRENCY = 4;
const TIMEOUT_MS = 600_000;
const MIN_MS = 300_000;
const PAGE_SIZE = 1000;
/** No store is asked for more than 2,400 pages of archives a day, and as many of changes. */
const PER_PAGE_MS = 36_000;
const RETRY_MS = 1_200_000;

/** How far a store is searched for other namespaces: one page of a list, and no more names than people read. */
const MAX_SEEN = 1000;
const MAX_NAMED = 5;

export interface Count {
  /** Absent if the credentials may not list. */
  readonly counted?: Counted & { readonly contents: Contents & { readonly elsewhere?: readonly string[] } };
  readonly sightings: Sightings;
  /** When it began, on the wall clock. */
  readonly lookedAt?: number;
}

export class ContentsPolls {
  readonly #deps: Dependencies;
  readonly #secrets: StoreSecrets;
  readonly #totals: StoreTotals;
  readonly #polls: Polls<Count | undefined>;
  /** Changes are many more objects than archives, so they have their own pace. `dueAt`: on the monotonic clock. */
  readonly #changes = new Map<Key, { readonly generation?: number; readonly bytes?: number; readonly dueAt: number }>();

  constructor(deps: Dependencies, secrets: StoreSecrets, totals: StoreTotals, wake: (key: Key) => void) {
    this.#deps = deps;
    this.#secrets = secrets;
    this.#totals = totals;
    this.#polls = new Polls({
      clock: deps.clock,
      everyMs: ({ value, failures }) => {
        const usualMs = Math.max(MIN_MS, (value?.counted?.contents.pages ?? 0) * PER_PAGE_MS);
        if (failures > 0) return backoffMs(usualMs, RETRY_MS, failures - 1);
        return value && !value.counted ? RETRY_MS : usualMs;
      },
      timeoutMs: TIMEOUT_MS,
      concurrency: CONCURRENCY,
      wake,
    });
  }

  /** The archives of a store as last counted. `version`: that of its Secret. */
  of(key: Key, store: Live<RaftSnapshotStore>, version: string, recent?: RecentQuestion): Count | undefined {
    const { uid, generation } = store.metadata;
    const before = awaitedSince(store);
    this.#polls.ask(key, [
      {
        id: 'contents',
        of: `${uid} ${generation} ${before !== undefined}`,
        again: version,
        ask: (signal) => this.#count(key, store, { before, recent }, signal),
      },
    ]);
    return this.#polls.answers(key).get('contents')?.value;
  }

  async #count(
    key: Key,
    store: Live<RaftSnapshotStore>,
    { before, recent }: { readonly before: Date | undefined; readonly recent: RecentQuestion | undefined },
    signal: AbortSignal,
  ): Promise<Count | undefined> {
    const opened = await openBucket(this.#deps, store, this.#secrets, signal);
    if (!opened) return undefined;
    try {
      const lookedAt = this.#deps.clock.now();
      const own = this.#totals.own(key, store);
      const only = (archive: StoredArchive) => !this.#isUnsettled(archive, store, own);
      const expected = listExpected(this.#deps.views.snapshots.byIndex('store', key));
      const { contents, presence } = await takeInventory(opened, store.metadata.namespace ?? '', expected, {
        before,
        recent,
        storeCreatedAt: new Date(store.metadata.creationTimestamp),
        only,
        signal,
      });
      const sightings = { keys: expected.map((archive) => archive.key), presence };
      if (contents === undefined) return { sightings };
      const sums = await addEarlierChanges(opened, contents, { signal });
      const changesBytes = await this.#measureChanges(store, opened, signal);
      const isEmpty = before !== undefined && sums.count === 0;
      const elsewhere = isEmpty ? await otherNamespaces(store, opened, signal) : [];
      return { counted: { contents: { ...sums, changesBytes, elsewhere }, sums, own }, sightings, lookedAt };
    } finally {
      opened.close();
    }
  }

  async #measureChanges(
    store: Live<RaftSnapshotStore>,
    opened: Store,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const { namespace = '', generation } = store.metadata;
    const last = this.#changes.get(keyOf(store));
    const now = this.#deps.clock.monotonic();
    if (last && last.generation === generation && now < last.dueAt) return last.bytes;
    const { bytes, objects = 0 } = (await measureChanges(opened, namespace, { signal })) ?? {};
    this.#changes.set(keyOf(store), { generation, bytes, dueAt: now + Math.floor(objects / PAGE_SIZE) * PER_PAGE_MS });
    return bytes;
  }

  /** Whether an archive is just being written or deleted. Its RaftSnapshot will tell when that is done. */
  #isUnsettled({ key, namespace, snapshot }: StoredArchive, store: Live<RaftSnapshotStore>, own: OwnArchives): boolean {
    const record = this.#deps.views.snapshots.get(keyOf({ namespace, name: snapshot }));
    if (record?.spec.storeName !== store.metadata.name || Object.hasOwn(own, record.metadata.uid)) return false;
    return keyOfArchive(record) === key;
  }

  forget(key: Key): void {
    this.#polls.ask(key, []);
    this.#changes.delete(key);
  }

  close(): void {
    this.#polls.close();
  }
}

/** The namespaces with archives in a store, for users who look for archives in the wrong one. */
async function otherNamespaces(
  { spec }: RaftSnapshotStore,
  store: Store,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const found = new Set<string>();
  if (spec.archives === 'OwnNamespace') return [];
  let seen = 0;
  try {
    for await (const object of store.list('', { signal })) {
      const totals = parseStoredArchive(object);
      if (totals) found.add(totals.namespace);
      seen += 1;
      if (seen === MAX_SEEN || found.size === MAX_NAMED) break;
    }
  } catch {
    // The store's credentials may only be allowed to list the archives of their own namespace.
    return [];
  }
  return [...found];
}
