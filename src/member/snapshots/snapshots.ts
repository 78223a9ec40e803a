/**
 * All that a member does with snapshots: it takes its own, sends and receives them, installs them, and deletes the log
 * before them. The driver passes Raft's commands here. Their results go back as events.
 */

import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Restored } from '../mvcc/restore.ts';
import type { Channel } from '../peers/peer-channel.ts';
import type { TransferCounters } from '../peers/snapshot-header.ts';
import type { Raft } from '../raft/raft.ts';
import {
  type HardState,
  type Index,
  type MemberId,
  RaftError,
  type RaftEvent,
  type SnapshotMessage,
  type SnapshotMeta,
} from '../raft/types.ts';
import type { KeyValues } from '../state/kv.ts';
import type { FolderSnapshotStore } from '../storage/snapshots.ts';
import type { OpenSnapshot } from '../storage/storage-types.ts';
import type { Wal } from '../storage/wal.ts';
import { SnapshotOutbox } from './snapshot-outbox.ts';
import { type OfferVerdict, SnapshotReceiver } from './snapshot-receiver.ts';
import { BrokenError, pause, sendSnapshot } from './snapshot-sender.ts';
import { Snapshotter } from './snapshotter.ts';

const stops = { wanted: false, reason: 'the member stops' } as const satisfies OfferVerdict;
/**
 * How long connections to a follower may break without any progress. After that, another follower may have its turn.
 */
const giveUpAfterMs = 5000;
/**
 * The pause after the receiver refused, or gave no sign. Its disk may be full, and each attempt costs both sides a
 * whole snapshot.
 */
const sendAgainAfterMs = 1000;

export interface SnapshotsOptions {
  readonly self: MemberId;
  readonly store: FolderSnapshotStore;
  readonly wal: Wal;
  readonly keyValues: KeyValues;
  readonly log: Log;
  /** Last entry in the snapshot with which the state began. */
  readonly index: Index;
  readonly threshold: number;
  readonly periodMs: number;
  readonly random: () => number;
  readonly raft: Pick<Raft, 'snapshotMeta' | 'lastIndex' | 'status'>;
  readonly applied: () => Index;
  /**
   * The hard state to write with a mark in the log, which counts only up to the commit index. `commit` is known to be
   * committed.
   */
  readonly hardState: (commit: Index) => HardState;
  readonly step: (event: RaftEvent) => void;
  /**
   * How long to wait until Raft is told that a snapshot could not be sent, in milliseconds. It then asks again.
   * Default: 1000.
   */
  readonly sendAgainAfterMs?: number;
}

export interface SnapshotCounters extends TransferCounters {
  failedSnapshotSends: number;
  /** Snapshots that Raft wanted sent while none was ready, or while one was being sent to another follower. */
  unavailableSnapshots: number;
}

export class Snapshots {
  readonly snapshotter: Snapshotter;
  readonly counters: SnapshotCounters = {
    failedSnapshotSends: 0,
    unavailableSnapshots: 0,
    resumedSnapshots: 0,
    badStreams: 0,
    sentSnapshots: 0,
    receivedSnapshots: 0,
    sentBytes: 0,
    receivedBytes: 0,
  };
  readonly #options: SnapshotsOptions;
  /** Last entry in the newest snapshot. */
  #index: Index;
  #compacted = 0;
  #compaction = Promise.resolve();
  readonly #outbox: SnapshotOutbox;
  readonly #receiver: SnapshotReceiver;
  readonly #stopping = new AbortController();
  #openChannel: ((to: MemberId) => Promise<Channel>) | undefined;
  /** Snapshots that wait for Raft's decision. Raft passes back the very `meta` object about which it was asked. */
  readonly #pendingOffers = new Map<SnapshotMeta, (verdict: OfferVerdict) => void>();
  /** The states of received snapshots, by the same objects, until they are installed or refused. */
  readonly #received = new Map<SnapshotMeta, Restored>();

  constructor(options: SnapshotsOptions) {
    this.#options = options;
    this.#index = options.index;
    const { self, store, log, threshold, periodMs, random, raft, applied, keyValues } = options;
    this.snapshotter = new Snapshotter({
      store,
      log,
      threshold,
      periodMs,
      random,
      positions: () => ({ applied: applied(), last: raft.lastIndex, snapshot: this.#index }),
      metaAt: (index) => {
        if (raft.status().snapshotIndex <= index) return raft.snapshotMeta(index);
        throw new RaftError(
          'RAFT_SNAPSHOT_REFUSED',
          'a snapshot of the leader is being installed: ask again after that',
        );
      },
      stateBytes: () => keyValues.sizeBytes,
      isMemoryFilling: () => keyValues.store.isMemoryFilling,
      freeze: () => keyValues.snapshot(),
      record: async (meta) => {
        await this.#mark(meta, false);
        if (meta.index > this.#index) this.#index = meta.index;
      },
      compact: (meta) => {
        options.step({ type: 'snapshotTaken', meta });
        return this.compact(Math.min(meta.index, raft.status().firstIndex - 1));
      },
    });
    this.#outbox = new SnapshotOutbox({ prepare: (atLeast) => this.#prepare(atLeast), clock: systemClock, log });
    this.#receiver = new SnapshotReceiver({
      self,
      store,
      log,
      counters: this.counters,
      offer: (message) => this.#ask(message, 'snapshotOffered'),
      // A member without data serves no client yet.
      load: (stored) => keyValues.beginRestore({ isAlone: keyValues.appliedIndex === 0, stored }),
      stored: async (message, state) => {
        this.#received.set(message.meta, state);
        const verdict = await this.#ask(message, 'snapshotReceived');
        if (!verdict.wanted) this.#received.delete(message.meta);
        return verdict;
      },
    });
  }

  start(openChannel: (to: MemberId) => Promise<Channel>): void {
    this.#openChannel = openChannel;
  }

  /** Resolves when nothing is written any more. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Error(stops.reason));
    this.#outbox.stop();
    for (const meta of [...this.#pendingOffers.keys()]) this.#answer(meta, stops);
    await Promise.all([this.snapshotter.stop(), this.#receiver.stop()]);
    await this.#compaction.catch(() => {});
  }

  onApplied(growth: number): void {
    this.snapshotter.onApplied(growth);
  }

  /**
   * `sendSnapshot`: ends with the event `snapshotSent`. If another follower is being sent to, that comes at once, and
   * Raft asks again. While a snapshot is being prepared, the request stays open, and Raft keeps the log that follows
   * that snapshot. So the log still fits when the snapshot is ready at last, however fast newer ones are taken (etcd
   * issue 5317).
   */
  async send(message: SnapshotMessage): Promise<void> {
    const { log, step } = this.#options;
    const { to } = message;
    const { index } = message.meta;
    let snapshot = this.#outbox.get(index);
    if (!snapshot) {
      this.counters.unavailableSnapshots++;
      await this.#outbox.ready();
      snapshot = this.#outbox.get(index);
    }
    if (!snapshot) {
      step({ type: 'snapshotSent', to, ok: false });
      return;
    }
    let ok = false;
    try {
      const { counters } = this;
      const { signal } = this.#stopping;
      const openChannel = this.#openChannel!;
      await sendSnapshot({ message, snapshot, openChannel, counters, giveUpAfterMs, clock: systemClock, signal });
      log.info('sent a snapshot', { to, index: snapshot.meta.index });
      ok = true;
    } catch (error) {
      // The receiver checks every byte. It may have found damage that is newer than this member's check.
      if (!(error instanceof BrokenError)) this.#options.store.forgetCheck(snapshot.meta.id);
      this.counters.failedSnapshotSends++;
      log.warn('could not send a snapshot', { to, error });
    }
    this.#outbox.clearUsed();
    // Does not wait if the member stops.
    if (!ok) await pause(this.#options.sendAgainAfterMs ?? sendAgainAfterMs, this.#stopping.signal).catch(() => {});
    step({ type: 'snapshotSent', to, ok });
  }

  /** Receives a snapshot that another member sends on this channel. */
  receive(from: MemberId, channel: Channel): void {
    void this.#receiver.receive(from, channel);
  }

  /** `receiveSnapshot`. */
  onWanted({ meta }: SnapshotMessage): void {
    this.#answer(meta, { wanted: true });
  }

  /** `refuseSnapshot`. */
  onRefused({ meta }: SnapshotMessage, reason: string): void {
    this.#options.log.info('refused a snapshot', { index: meta.index, reason });
    this.#answer(meta, { wanted: false, reason });
  }

  /** `installSnapshot`, the disk's part: resolves when the log's record of the snapshot is durable. */
  beginInstall(meta: SnapshotMeta): Promise<void> {
    this.#answer(meta, { wanted: true });
    return this.#mark(meta, true);
  }

  /** `installSnapshot`, the state machine's part. If it fails, the member stops (D18). */
  async install(meta: SnapshotMeta, durable: Promise<void>): Promise<void> {
    await durable;
    this.#stopping.signal.throwIfAborted();
    const { keyValues, log } = this.#options;
    keyValues.take(this.#received.get(meta)!);
    this.#received.delete(meta);
    log.info('replaced the state by a snapshot', { index: meta.index, term: meta.term, revision: keyValues.revision });
    // A failure is logged, and the next compaction tries again.
    await this.compact(meta.index).catch(() => {});
  }

  onInstalled(meta: SnapshotMeta): void {
    this.#index = meta.index;
    this.snapshotter.onInstalled();
  }

  /**
   * `compact`: deletes the log on disk that neither Raft nor the oldest kept snapshot needs. The older snapshot is
   * there in case the newest is damaged. Both Raft's command and callers that wait for a complete snapshot ask for
   * this; it is done once.
   */
  compact(through: number): Promise<void> {
    if (through > this.#compacted) {
      const { log } = this.#options;
      log.info('compacting the log', { from: this.#compacted + 1, through });
      this.#compacted = through;
      this.#outbox.closeBefore(through);
      this.#compaction = this.#release(through);
      this.#compaction.catch((error: unknown) => {
        this.#compacted = 0;
        log.warn('could not remove old log segments', { error });
      });
    }
    return this.#compaction;
  }

  async #release(through: number): Promise<void> {
    const { store, wal } = this.#options;
    const oldest = (await store.list()).at(-1);
    await wal.release(Math.min(through, oldest?.index ?? 0));
  }

  /** The newest stored snapshot that reaches `atLeast` and is not damaged. If there is none, a new one. */
  async #prepare(atLeast: number): Promise<OpenSnapshot> {
    const { store, log } = this.#options;
    for (const { id, index } of await store.list()) {
      if (index < atLeast) continue;
      try {
        return await store.open(id);
      } catch (error) {
        log.error('a stored snapshot cannot be sent', { id, error });
      }
    }
    return store.open((await this.snapshotter.take()).id);
  }

  #ask(message: SnapshotMessage, type: 'snapshotOffered' | 'snapshotReceived'): Promise<OfferVerdict> {
    if (this.#stopping.signal.aborted) return Promise.resolve(stops);
    return new Promise((resolve) => {
      this.#pendingOffers.set(message.meta, resolve);
      this.#options.step({ type, message });
    });
  }

  /**
   * Writes the log's record of a snapshot, with a commit index that makes it count (RA-07). Returns the log's own
   * promise: writes must be reported to Raft in their order, and one more step in between would let the next write of
   * the same batch overtake this one.
   */
  #mark(meta: SnapshotMeta, replacesLog: boolean): Promise<void> {
    const { wal, store, hardState } = this.#options;
    const durable = wal.append({ hardState: hardState(meta.index), snapshot: { ...meta, replacesLog } });
    durable.then(
      () => store.hold(meta),
      // The caller gets the error from `durable`.
      () => {},
    );
    return durable;
  }

  #answer(meta: SnapshotMeta, verdict: OfferVerdict): void {
    this.#pendingOffers.get(meta)?.(verdict);
    this.#pendingOffers.delete(meta);
  }
}
