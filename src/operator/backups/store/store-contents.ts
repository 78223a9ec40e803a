/**
 * Counts the archives in buckets whose credentials the operator may use, and looks for those of RaftSnapshots. It runs
 * beside the checks. The more a bucket holds, the less often it is counted.
 */

import type { RaftSnapshotStore } from '../../../api/store.ts';
import { countStore } from '../../../archives/changes/count-store.ts';
import type { RecentQuestion } from '../../../archives/stores/compare-listing.ts';
import type { Store } from '../../../archives/stores/store.ts';
import { parseStoredArchive } from '../../../archives/stores/survey-archives.ts';
import { backoffMs } from '../../../base/backoff.ts';
import type { Key, Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { Polls } from '../../runtime/polls.ts';
import { awaitedSince } from './existing-archives.ts';
import type { StoreTotals } from './own-archives.ts';
import type { StoreSecrets } from './store-credentials.ts';
import { openBucket } from './store-look.ts';
import type { ReadyFinding } from './store-plan.ts';
import { askStore } from './store-question.ts';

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

type Count = Pick<ReadyFinding, 'contents' | 'sightings' | 'lookedAt'> & { readonly pages?: number | undefined };

export class ContentsPolls {
  readonly #deps: Dependencies;
  readonly #secrets: StoreSecrets;
  readonly #totals: StoreTotals;
  readonly #polls: Polls<Count | undefined>;
  /** Changes are many more objects than archives, so they have their own pace. `dueAt`: on the monotonic clock. */
  readonly #changes = new Map<Key, { readonly generation?: number; readonly dueAt: number }>();

  constructor(deps: Dependencies, secrets: StoreSecrets, totals: StoreTotals, wake: (key: Key) => void) {
    this.#deps = deps;
    this.#secrets = secrets;
    this.#totals = totals;
    this.#polls = new Polls({
      clock: deps.clock,
      everyMs: ({ value, failures }) => {
        const usualMs = Math.max(MIN_MS, (value?.pages ?? 0) * PER_PAGE_MS);
        if (failures > 0) return backoffMs(usualMs, RETRY_MS, failures - 1);
        return value && !value.contents ? RETRY_MS : usualMs;
      },
      timeoutMs: TIMEOUT_MS,
      concurrency: CONCURRENCY,
      wake,
    });
  }

  /** The archives of a store as last counted. `version`: that of its Secret. */
  of(key: Key, store: Live<RaftSnapshotStore>, version: string, recent?: RecentQuestion): Count | undefined {
    const { uid, generation } = store.metadata;
    this.#polls.ask(key, [
      {
        id: 'contents',
        of: `${uid} ${generation} ${awaitedSince(store) !== undefined}`,
        again: version,
        ask: (signal) => this.#count(key, store, recent, signal),
      },
    ]);
    return this.#polls.answers(key).get('contents')?.value;
  }

  async #count(
    key: Key,
    store: Live<RaftSnapshotStore>,
    recent: RecentQuestion | undefined,
    signal: AbortSignal,
  ): Promise<Count | undefined> {
    const opened = await openBucket(this.#deps, store, this.#secrets, signal);
    if (!opened) return undefined;
    try {
      const { clock, views } = this.#deps;
      const [lookedAt, { generation }] = [clock.now(), store.metadata];
      this.#totals.noteCountStart(key, store);
      const question = askStore(store, views.snapshots.byIndex('store', key), recent);
      const last = this.#changes.get(key);
      const skipsChanges = last && last.generation === generation && clock.monotonic() < last.dueAt;
      const { contents, presence } = await countStore(opened, question, { signal, skipsChanges });
      const sightings = { keys: question.expected.map((archive) => archive.key), presence };
      if (contents === undefined) return { sightings };
      const pauseMs = Math.floor((contents.changeObjects ?? 0) / PAGE_SIZE) * PER_PAGE_MS;
      if (!skipsChanges) this.#changes.set(key, { generation, dueAt: clock.monotonic() + pauseMs });
      const elsewhere = question.before && contents.count === 0 ? await otherNamespaces(store, opened, signal) : [];
      return { contents: { ...contents, elsewhere }, pages: contents.pages, sightings, lookedAt };
    } finally {
      opened.close();
    }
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
