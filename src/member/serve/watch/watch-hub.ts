/**
 * Tells watchers what has changed, in slices of time between other work.
 *
 * Watchers that are up to date are found by the key that changed, and are told of new changes as they are applied. For
 * all others, the history is read from where they are, together with others that are near. Nothing is kept for a
 * watcher but the revision from which to go on.
 */
import type { Change } from '../../mvcc/history.ts';
import type { MvccStore } from '../../mvcc/store.ts';
import { RangeIndex } from './range-index.ts';
import { RangeNews } from './watch-events.ts';
import type { Reader, Watcher } from './watcher.ts';

export type WatchedStore = Pick<MvccStore, 'revision' | 'compactRevision' | 'history'>;

export interface WatchLimits {
  /** How long to work before other work gets its turn. */
  readonly sliceMs: number;
  /** The clock is read after this many watchers. */
  readonly checkEvery: number;
  /** How much is sent at once. More would hold up other work, or fill the memory if a stream accepts none of it. */
  readonly pageChanges: number;
  readonly pageBytes: number;
  /** How many new changes are kept for watchers that are up to date. Further ones are read from the history. */
  readonly maxNews: number;
}

const usualLimits: WatchLimits = {
  sliceMs: 4,
  checkEvery: 32,
  pageChanges: 1_024,
  pageBytes: 262_144,
  maxNews: 16_384,
};

interface News {
  readonly changes: readonly Change[];
  /** `changes` are all changes from the news before up to this revision. */
  readonly through: number;
}

/** Lets other work run where it yields. */
type Work = Generator<undefined, void>;

/** Works until `until`, and at least one step. Returns the work that is left. */
function advance(work: Work, until: number): Work | undefined {
  do if (work.next().done) return undefined;
  while (performance.now() < until);
  return work;
}

export class WatchHub {
  /** Gives another store after a snapshot was installed. */
  readonly #look: () => WatchedStore;
  readonly #limits: WatchLimits;
  #store: WatchedStore;
  readonly #current = new RangeIndex<Watcher>();
  readonly #behind = new Set<Watcher>();
  /** New changes that up-to-date watchers have not been told yet. */
  #news: News[] = [];
  #newsCount = 0;
  /** `#store.revision` at the last look. */
  #revision: number;
  /** All changes up to this revision are in `#news`, or were. */
  #heard: number;
  /** Watchers that are up to date have been told everything up to this revision, or are about to be. */
  #notified: number;
  #telling: Work | undefined;
  #reading: Work | undefined;
  #scheduled: NodeJS.Immediate | undefined;
  /** Streams that want to know how far their watchers are. */
  readonly #asking = new Set<Reader>();

  watchers = 0;

  constructor(look: () => WatchedStore, limits = usualLimits) {
    this.#limits = limits;
    this.#look = look;
    this.#store = look();
    this.#revision = this.#store.revision;
    this.#heard = this.#revision;
    this.#notified = this.#revision;
  }

  get revision(): number {
    this.onApplied();
    return this.#revision;
  }

  /** Entries were applied, or a snapshot was installed. */
  onApplied(): void {
    const store = this.#look();
    const { revision } = store;
    if (store === this.#store && revision === this.#revision) return;
    // New changes are taken at once if none is missing before them. They may have been compacted in the same turn, but
    // are still there now.
    const isHeard = store === this.#store && this.#heard === this.#revision && this.#newsCount < this.#limits.maxNews;
    this.#store = store;
    this.#revision = revision;
    if (this.#current.size === 0 && this.#telling === undefined) this.#skipNews();
    else if (isHeard) while (this.#heard < revision) this.#keepNews(this.#readNews());
    this.#schedule();
  }

  /** Watchers that have not been told everything. */
  get slowWatchers(): number {
    return this.watchers - this.#current.size;
  }

  /** Starts a watcher at `watcher.next`. */
  add(watcher: Watcher): void {
    this.watchers++;
    this.onApplied();
    if (watcher.next > this.#revision) this.#settle(watcher);
    else this.resume(watcher);
  }

  /** The watcher's stream accepts more again. */
  resume(watcher: Watcher): void {
    watcher.state = 'behind';
    this.#behind.add(watcher);
    this.#schedule();
  }

  remove(watcher: Watcher): void {
    if (watcher.state === 'over') return;
    this.watchers--;
    if (watcher.state === 'current') this.#current.remove(watcher.range, watcher);
    this.#behind.delete(watcher);
    watcher.state = 'over';
  }

  /** Calls `onUpToDate` until it returns true. */
  ask(reader: Reader): void {
    this.#asking.add(reader);
    this.onApplied();
    if (this.#telling === undefined && this.#notified === this.#revision) this.#answer();
  }

  forget(reader: Reader): void {
    this.#asking.delete(reader);
  }

  stop(): void {
    clearImmediate(this.#scheduled);
  }

  #schedule(): void {
    const isIdle = this.#notified === this.#revision && this.#behind.size === 0;
    if (isIdle && this.#telling === undefined && this.#reading === undefined) return;
    this.#scheduled ??= setImmediate(() => {
      this.#scheduled = undefined;
      this.#work();
      this.#schedule();
    });
  }

  #work(): void {
    const until = performance.now() + this.#limits.sliceMs;
    this.#telling = advance(this.#telling ?? this.#tell(), until);
    // Reading gets its part even if there is always something new.
    this.#reading = advance(
      this.#reading ?? this.#read(),
      Math.max(until, performance.now() + this.#limits.sliceMs / 4),
    );
    // Some watchers may have caught up.
    if (this.#telling === undefined) this.#answer();
  }

  #answer(): void {
    for (const reader of this.#asking) if (reader.onUpToDate(this.#notified)) this.#asking.delete(reader);
  }

  #skipNews(): void {
    this.#news = [];
    this.#newsCount = 0;
    this.#heard = this.#revision;
    this.#notified = this.#revision;
  }

  #keepNews(news: News): void {
    this.#news.push(news);
    this.#newsCount += news.changes.length;
  }

  #readNews(): News {
    const news = this.#page(this.#heard + 1);
    this.#heard = news.through;
    return news;
  }

  #page(from: number): News {
    const { pageChanges, pageBytes } = this.#limits;
    const { changes, isLast } = this.#store.history.since(from, pageChanges, pageBytes);
    return { changes, through: isLast ? this.#revision : changes.at(-1)!.modRevision };
  }

  /** The next changes for watchers that are up to date. */
  #nextNews(): News | undefined {
    const kept = this.#news.shift();
    if (kept !== undefined) {
      this.#newsCount -= kept.changes.length;
      return kept;
    }
    if (this.#heard === this.#revision) return undefined;
    if (this.#heard + 1 >= this.#store.compactRevision) return this.#readNews();
    // A part of the history is gone. Each watcher is told so, unless it began later.
    for (const watcher of [...this.#current.sets()].flatMap((watchers) => [...watchers])) {
      this.#current.remove(watcher.range, watcher);
      watcher.next = Math.max(watcher.next, this.#heard + 1);
      this.resume(watcher);
    }
    this.#skipNews();
    return undefined;
  }

  *#tell(): Work {
    for (let next = this.#nextNews(); next !== undefined; next = this.#nextNews()) {
      const { changes, through } = next;
      this.#notified = through;
      let count = 0;
      for (const [watchers, news] of this.#byRange(changes, this.#current)) {
        for (const watcher of watchers) {
          if (watcher.next <= through) this.#give(watcher, news, through);
          if (++count % this.#limits.checkEvery === 0) yield;
        }
      }
      this.#answer();
    }
  }

  /** The changes for the watchers of each range. */
  #byRange(changes: readonly Change[], index: RangeIndex<Watcher>): Map<ReadonlySet<Watcher>, RangeNews> {
    const found = new Map<ReadonlySet<Watcher>, RangeNews>();
    for (const change of changes) {
      index.visit(change.key, (watchers) => {
        let news = found.get(watchers);
        if (news === undefined) {
          news = new RangeNews(this.#store.compactRevision);
          found.set(watchers, news);
        }
        news.changes.push(change);
      });
    }
    return found;
  }

  /** False: the watcher's stream accepts no more. When it does again, the history is read for this watcher. */
  #give(watcher: Watcher, news: RangeNews, through: number): boolean {
    if (!watcher.reader.isReady) {
      if (watcher.state === 'current') this.#current.remove(watcher.range, watcher);
      watcher.next = Math.max(watcher.next, news.changes[0]!.modRevision);
      watcher.state = 'held';
      watcher.reader.hold(watcher);
      return false;
    }
    const events = news.eventsFrom(watcher.next, watcher.wanted);
    watcher.next = through + 1;
    if (events.count > 0) watcher.reader.tell(watcher, events, through);
    return true;
  }

  /** Reads the history one page at a time, for the watcher that has waited longest and all that are near. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
  *#read(): Work {
    for (const first of this.#behind) {
      const { compactRevision } = this.#store;
      const from = first.next;
      if (from > this.#revision) {
        this.#behind.delete(first);
        this.#settle(first);
      } else if (from < compactRevision) {
        this.remove(first);
        first.reader.tellCompacted(first, compactRevision);
      } else {
        const { changes, through } = this.#page(from);
        const near = this.#takeNear(from, through);
        const found = this.#byRange(changes, near);
        for (const watchers of near.sets())
          if (!found.has(watchers)) for (const watcher of watchers) this.#pass(watcher, through);
        let count = 0;
        for (const [watchers, news] of found) {
          for (const watcher of watchers) {
            if (watcher.state === 'behind' && this.#give(watcher, news, through)) this.#pass(watcher, through);
            if (++count % this.#limits.checkEvery === 0) yield;
          }
        }
      }
      yield;
    }
  }

  /** The watchers that can be told the same page. */
  #takeNear(from: number, through: number): RangeIndex<Watcher> {
    const near = new RangeIndex<Watcher>();
    for (const watcher of this.#behind) {
      if (watcher.next < from || watcher.next > through) continue;
      this.#behind.delete(watcher);
      near.add(watcher.range, watcher);
    }
    return near;
  }

  /** The watcher has been told everything up to `through`. */
  #pass(watcher: Watcher, through: number): void {
    watcher.next = through + 1;
    this.#settle(watcher);
  }

  #settle(watcher: Watcher): void {
    if (watcher.next <= this.#notified) {
      this.resume(watcher);
      return;
    }
    watcher.state = 'current';
    this.#current.add(watcher.range, watcher);
  }
}
