/** Follows a cluster through one watch of one member. */

import { systemClock } from '../../base/clock.ts';
import { EngineError } from '../../base/engine-error.ts';
import { type ChangeFeed, type ChangeWatch, CompactedError } from '../../engines/change-feed.ts';
import { LeaseTimes } from './lease-times.ts';
import type { Ledger, Reading } from './ledger.ts';
import type { Outbox } from './outbox.ts';
import { Bell } from './waiting.ts';

export interface Limits {
  /** An idle cluster gets a marker this often. Without it, a dead pod would look like a quiet cluster. */
  readonly markerMs: number;
  /** An object is written before its time when its changes take this much memory. */
  readonly objectBytes: number;
  /** The same for the changes of all clusters together. */
  readonly allBytes: number;
  readonly spoolBytes: number;
  /** How long a watch may send nothing although the cluster is ahead of it. */
  readonly stallMs: number;
  /** For how long after SIGTERM members are watched that may be stopping too. */
  readonly lastMs: number;
  /** How long the store gets after SIGTERM. */
  readonly stopMs: number;
}

/** What the followers of a pod share. */
export interface Shared {
  readonly limits: Limits;
  /** The memory of all changes that are not packed yet. */
  openBytes: number;
}

export interface SessionOptions {
  readonly engine: string;
  readonly everyMs: number;
  readonly feed: ChangeFeed;
  readonly watch: ChangeWatch;
  readonly ledger: Ledger;
  readonly outbox: Outbox;
  readonly shared: Shared;
  readonly stallMs: number;
  /** The session ends when it has received a later revision. */
  readonly untilRevision: number;
  readonly stop: AbortSignal;
  /** Called at `stop`. Gives a watch of each member, which ends with that member or after `lastMs`. */
  readonly watchToEnd?: (() => readonly ChangeWatch['changes'][]) | undefined;
  /** Throws if the cluster has another history now. */
  readonly read: () => Promise<Reading>;
  /** Called when the ledger may have a new safe time. */
  readonly onSafe: () => void;
  readonly onGap: (afterRevision: number, nextRevision: number) => void;
}

/** The watch has sent nothing, although there are changes. */
export class StalledError extends EngineError {}

/** The revision is read at least this often. */
const longestTickMs = 5_000;
/** Smaller objects would save little memory. */
const MIN_OBJECT_BYTES = 256 * 1024;
const leaseMs = 5_000;
const never = Number.POSITIVE_INFINITY;

export class FollowSession {
  readonly #options: SessionOptions;
  readonly #changed = new Bell();
  readonly #tickMs: number;
  #leases: LeaseTimes;
  #isOver = false;
  #isCutDue = false;
  /** The last cut that was made for its time. */
  #cutAt = Number.NEGATIVE_INFINITY;
  /** Since when the watch owes changes. */
  #owesSince: number | undefined;
  /** The watch is not read, since the spool is full. */
  #isHeld = false;
  /** How many watches of `watchToEnd` have not ended. */
  #lastWatches = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#tickMs = options.everyMs / Math.ceil(options.everyMs / longestTickMs);
    this.#leases = this.#beginLeases();
  }

  /**
   * Resolves when it was stopped, or needs a new watch. Whatever ends it, all that was received is in the outbox then.
   */
  async run(first: Reading): Promise<void> {
    const { watch, ledger, everyMs, stop, watchToEnd } = this.#options;
    const onStop = () => {
      this.#changed.ring();
      for (const changes of watchToEnd?.() ?? []) void this.#receiveLast(changes);
    };
    stop.addEventListener('abort', onStop);
    let failure: unknown;
    try {
      await Promise.race([this.#receive(watch.changes, () => this.#isOver), this.#tick(first)]);
    } catch (error) {
      failure = error;
    }
    this.#isOver = true;
    stop.removeEventListener('abort', onStop);
    this.#changed.ring();
    watch.close();
    // The cluster may be gone for good: the store is to know until when nothing is missing.
    await this.#cut(0);
    while (this.#lastWatches > 0 || ledger.bytes > 0) {
      await this.#changed.until(() => this.#lastWatches === 0, everyMs);
      await this.#cut(never);
    }
    if (failure instanceof CompactedError && failure.revision >= ledger.revision) this.#skipTo(failure.revision);
    ledger.forgetReadings();
    if (failure !== undefined && !(failure instanceof CompactedError)) throw failure;
  }

  async #receiveLast(changes: ChangeWatch['changes']): Promise<void> {
    this.#lastWatches++;
    // Each ends by an error, and the next pod asks for what is missing.
    await this.#receive(changes, () => false).catch(() => {});
    this.#lastWatches--;
    this.#changed.ring();
  }

  async #receive(watched: ChangeWatch['changes'], isOver: () => boolean): Promise<void> {
    const { ledger, shared, untilRevision, onSafe } = this.#options;
    const { objectBytes, allBytes } = shared.limits;
    for await (const told of watched) {
      if (isOver()) return;
      this.#owesSince = undefined;
      // At the end, several members tell the same changes.
      const changes = told.filter(({ revision }) => revision > ledger.revision);
      const first = changes[0]?.revision;
      if (first === undefined) continue;
      if (first !== ledger.revision + 1) {
        void this.#cut(never);
        this.#skipTo(first - 1);
      }
      const before = ledger.bytes;
      ledger.add(changes, systemClock.now());
      shared.openBytes += ledger.bytes - before;
      for (const { lease } of changes) if (lease !== 0) this.#leases.note(BigInt(lease));
      onSafe();
      this.#changed.ring();
      if (ledger.revision > untilRevision) return;
      if (ledger.bytes < (shared.openBytes < allBytes ? objectBytes : MIN_OBJECT_BYTES)) continue;
      this.#isHeld = true;
      await this.#cut(never);
      this.#isHeld = false;
    }
  }

  async #tick(first: Reading): Promise<void> {
    const { feed, ledger, everyMs, stop, read, onSafe } = this.#options;
    const tickMs = this.#tickMs;
    for (let reading = first, isLast = false; ;) {
      const { revision, at } = reading;
      ledger.noteReading(reading);
      onSafe();
      // An object is safe until this reading only if it has the reading's revision.
      const waitMs = isLast ? 3_000 : Math.min(1_000, tickMs / 2);
      await this.#changed.until(() => this.#isOver || ledger.revision >= revision, waitMs);
      if (this.#isOver || isLast || revision - ledger.revision > feed.maxBehind) return;
      if (ledger.revision < revision) this.#expectChanges();
      if (at - this.#cutAt > everyMs - tickMs / 2) void this.#cutWhenFree(at);
      // All clusters are asked at the same moments, so that an idle pod wakes up seldom.
      const next = (Math.floor((performance.now() + 5) / tickMs) + 1) * tickMs;
      await this.#changed.until(() => this.#isOver || stop.aborted, next - performance.now());
      if (this.#isOver) return;
      isLast = stop.aborted;
      reading = await read();
      if (this.#isOver) return;
    }
  }

  #expectChanges(): void {
    const { stallMs } = this.#options;
    if (this.#isHeld) return;
    this.#owesSince ??= performance.now();
    if (performance.now() - this.#owesSince < stallMs) return;
    const message = `the member has sent no changes for ${stallMs / 1000} s, although there are some`;
    throw new StalledError('ENGINE_UNAVAILABLE', message, { reason: 'timeout' });
  }

  /** A slow store gets fewer and larger objects, so that it does not fall behind further and further. */
  async #cutWhenFree(at: number): Promise<void> {
    const { outbox, shared } = this.#options;
    if (this.#isCutDue) return;
    this.#isCutDue = true;
    await outbox.emptied();
    this.#isCutDue = false;
    if (this.#isOver) return;
    const adding = this.#cut(shared.limits.markerMs);
    if (adding !== undefined) this.#cutAt = at;
  }

  /** Undefined if there is nothing to store. */
  #cut(markerMs: number): Promise<void> | undefined {
    const { engine, ledger, outbox, shared } = this.#options;
    shared.openBytes -= ledger.bytes;
    const cut = ledger.cut(markerMs);
    if (cut === undefined) return undefined;
    const named = this.#leases;
    this.#leases = this.#beginLeases(named);
    return outbox.add(named.finish().then((leases) => ({ ...cut, engine, leases })));
  }

  #skipTo(revision: number): void {
    const { ledger, onGap } = this.#options;
    onGap(ledger.revision, revision + 1);
    ledger.skipTo(revision);
  }

  #beginLeases(before?: LeaseTimes): LeaseTimes {
    return new LeaseTimes((id) => this.#options.feed.readLease(id, leaseMs), before);
  }
}
