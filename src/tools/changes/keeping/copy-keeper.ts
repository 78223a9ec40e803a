/** Copies a cluster's changes to a further store as they are stored, and keeps them there by that store's own rules. */
import type { StoredChanges } from '../../../archives/changes/list-changes.ts';
import type { ReportedCopy } from '../../../archives/contract/follow-report.ts';
import { formatOrigin, readOrigins, writeOrigin } from '../../../archives/stores/history-origins.ts';
import type { Clock } from '../../../base/clock.ts';
import { HOUR_MS } from '../../../base/time-units.ts';
import type { KeptStore } from './kept-store.ts';
import { planCopies, type UnreadableReason } from './plan-keeping.ts';
import { Rounds } from './rounds.ts';
import { type KeeperOptions, StoreKeeper } from './store-keeper.ts';

/** `number`: the name of the store in the report. */
export type CopyStore = KeptStore & { readonly number: number };

/** If more objects wait, the lists of both stores tell which. */
const MAX_WAITING = 100;

const codes: Readonly<Record<UnreadableReason, string>> = {
  damaged: 'ARCHIVE_CHANGES_INVALID',
  sealed: 'ARCHIVE_KEY_MISSING',
  cold: 'STORE_KEY_COLD',
  newer: 'ARCHIVE_VERSION_UNSUPPORTED',
};

export class CopyKeeper {
  readonly #copy: CopyStore;
  readonly #home: StoreKeeper;
  readonly #homeStore: KeptStore['store'];
  readonly #keeper: StoreKeeper;
  readonly #options: KeeperOptions;
  readonly #copying: Rounds;
  readonly #tidying: Rounds;
  #waiting: StoredChanges[] = [];
  /** When the lists of both stores were last compared. Undefined if objects may be missing that do not wait. */
  #comparedAt: number | undefined;
  /** The highest revision that the store has of each folder. */
  #reached = new Map<string, number>();
  #areOriginsDue = false;
  #failure: string | undefined;
  /** Why an object was left out. */
  #skipped: string | undefined;

  constructor(copy: CopyStore, home: KeptStore, homeKeeper: StoreKeeper, options: KeeperOptions, clock: Clock) {
    // As for archives: changes that are encrypted stay so in a store without keys of its own.
    const packing = async () => {
      const own = await copy.packing();
      return own.key === undefined ? { ...own, key: (await home.packing()).key } : own;
    };
    this.#copy = copy;
    this.#home = homeKeeper;
    this.#homeStore = home.store;
    this.#keeper = new StoreKeeper({ ...copy, keys: copy.keys ?? home.keys, packing }, options);
    this.#options = options;
    this.#copying = new Rounds(clock);
    this.#tidying = new Rounds(clock);
  }

  noteStored(object: StoredChanges): void {
    if (this.#waiting.push(object) > MAX_WAITING) this.#forgetWaiting();
    this.#copying.wake();
  }

  /** A restore may have written an origin. */
  lookForOrigins(): void {
    this.#areOriginsDue = true;
    this.#copying.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { log } = this.#options;
    const store = this.#copy.store.location;
    const onCopyError = (error: unknown) => {
      this.#forgetWaiting();
      this.#failure = (error as { readonly code?: string }).code ?? 'STORE_FAILED';
      this.#keeper.isFull = this.#failure === 'STORE_FULL';
      if (this.#keeper.isFull) this.#tidying.wake();
      log.warn('changes cannot be copied', { store, error });
    };
    await Promise.all([
      this.#copying.run(() => this.#copyMissing(signal), onCopyError, signal),
      this.#tidying.run(
        () => this.#tidy(signal),
        (error) => log.warn('copies of changes cannot be listed', { store, error }),
        signal,
      ),
    ]);
  }

  report(folder: string | undefined): ReportedCopy {
    const archivedRevision = folder === undefined ? undefined : this.#reached.get(folder);
    return { store: this.#copy.number, archivedRevision, code: this.#failure ?? this.#skipped };
  }

  forgetFacts(): void {
    this.#keeper.bases.forget();
  }

  #forgetWaiting(): void {
    this.#waiting = [];
    this.#comparedAt = undefined;
  }

  async #copyMissing(signal: AbortSignal): Promise<number> {
    const { now } = this.#options;
    // Comparing also finds what either store has merged or lost.
    if (this.#comparedAt === undefined || Math.abs(now() - this.#comparedAt) >= HOUR_MS) await this.#compare(signal);
    for (let next = this.#waiting.shift(); next; next = this.#waiting.shift()) {
      if (!this.#reached.has(next.folder)) await this.#copyOrigins(signal);
      await this.#copyOne(next, signal);
    }
    if (this.#areOriginsDue) await this.#copyOrigins(signal);
    this.#failure = undefined;
    this.#keeper.isFull = false;
    return this.#comparedAt === undefined ? 0 : Math.min(HOUR_MS, this.#comparedAt + HOUR_MS - now());
  }

  async #compare(signal: AbortSignal): Promise<void> {
    const { store, keepDays } = this.#copy;
    const { now, prefix } = this.#options;
    this.#waiting = [];
    this.#comparedAt = now();
    await store.check({ signal, first: true, within: prefix.slice(0, prefix.indexOf('/') + 1) });
    const home = await this.#home.list(signal);
    const copy = await this.#keeper.list(signal);
    const own = { ...home, objects: this.#home.withoutForeign(home.objects) };
    const missing = planCopies(own, { ...copy, keepDays, bases: await this.#keeper.bases.list(signal) }, now());
    this.#reached = new Map();
    for (const object of copy.objects) this.#noteReached(object);
    this.#skipped = undefined;
    await this.#copyOrigins(signal);
    for (const object of missing) await this.#copyOne(object, signal);
    if (missing.length > 0 || copy.objects.length > 0) this.#tidying.wake();
  }

  /** Before the changes of a folder: without its origin, a restore may take a snapshot of another history for them. */
  async #copyOrigins(signal: AbortSignal): Promise<void> {
    const { store } = this.#copy;
    const { prefix } = this.#options;
    this.#areOriginsDue = false;
    const origins = await readOrigins(this.#homeStore, prefix, { signal });
    if (origins.size === 0) return;
    const cold = new Set<string>();
    const copied = [...(await readOrigins(store, prefix, { signal, onCold: (id) => cold.add(id) })).values()].map(
      formatOrigin,
    );
    for (const origin of origins.values())
      if (!cold.has(origin.id) && !copied.includes(formatOrigin(origin)))
        await writeOrigin(store, prefix, origin, { signal });
  }

  async #copyOne(object: StoredChanges, signal: AbortSignal): Promise<void> {
    const isNewer = this.#home.troubles.get(object.key) === 'newer';
    if (!isNewer && (await this.#keeper.copyFrom(this.#home, object, signal))) return this.#noteReached(object);
    const trouble = this.#home.troubles.get(object.key);
    if (trouble !== undefined) this.#skipped = codes[trouble];
  }

  #noteReached({ folder, last }: StoredChanges): void {
    this.#reached.set(folder, Math.max(last, this.#reached.get(folder) ?? 0));
  }

  /**
   * Beside the copying, which a long merge would hold up. It follows each comparison, so that it need not merge what
   * was just copied.
   */
  async #tidy(signal: AbortSignal): Promise<number> {
    if (this.#reached.size > 0) {
      const { objects } = await this.#keeper.list(signal);
      await this.#keeper.tidy(objects, await this.#keeper.bases.list(signal), signal);
    }
    return Number.POSITIVE_INFINITY;
  }
}
