/**
 * Takes the member's own snapshots, beside all other work (HR-10). Each is written from a frozen view of the state,
 * made durable, and recorded in the log. Only then is the log before it deleted (HR-25). One at a time (HR-16), when it
 * is due or asked for.
 */
import type { Log } from '../../base/log.ts';
import type { Adoption, Snapshot } from '../mvcc/types.ts';
import {
  canSnapshotWait,
  snapshotDelay,
  snapshotDue,
  snapshotDueByApplied,
  snapshotDueByGrowth,
} from '../raft/compaction.ts';
import { type Index, RaftError, type SnapshotMeta } from '../raft/types.ts';
import type { SnapshotStore, StoredSnapshotMeta } from '../storage/storage-types.ts';

const pauseAfterFailureMs = 30_000;

export type SnapshotStep = 'take' | 'create' | 'persist' | 'compact';

type Frozen = Pick<Snapshot, 'header' | 'stream' | 'adopt' | 'release'>;

export interface Positions {
  readonly applied: Index;
  /** The log's last entry. */
  readonly last: Index;
  /** Last entry in the newest snapshot. */
  readonly snapshot: Index;
}

export interface SnapshotterOptions {
  readonly store: Pick<SnapshotStore, 'create'>;
  readonly log: Log;
  /**
   * How many entries make a snapshot due. With the timer: at least this many in the log (HR-12). Without it: more than
   * this many applied (RA-02). Growth of the log makes one due whatever this says.
   */
  readonly threshold: number;
  /** 0: checks after every applied batch, as etcd does (RA-03). Otherwise checks after one to two periods (HR-11). */
  readonly periodMs: number;
  readonly random: () => number;
  readonly positions: () => Positions;
  /** Throws a RaftError if no snapshot can be taken now (HR-18, HR-20). */
  readonly metaAt: (applied: Index) => SnapshotMeta;
  /** Size of the state. */
  readonly stateBytes: () => number;
  /** Whether new values pile up in memory. Only a snapshot frees that. */
  readonly isMemoryFilling: () => boolean;
  readonly freeze: () => Frozen;
  /** Writes the log's record of the snapshot. */
  readonly record: (meta: SnapshotMeta) => Promise<void>;
  /** Tells Raft, and deletes the log before the snapshot. */
  readonly compact: (meta: SnapshotMeta) => Promise<void>;
}

export interface SnapshotterCounters {
  taken: number;
  failed: number;
  lastSeconds: number;
}

class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly code:
    | 'SNAPSHOT_NOT_STARTED'
    | 'SNAPSHOT_NOT_CREATED'
    | 'SNAPSHOT_NOT_PERSISTED'
    | 'SNAPSHOT_NOT_CLOSED'
    /** The snapshot is stored and counts, but the log before it stays for now. */
    | 'SNAPSHOT_LOG_NOT_COMPACTED'
    | 'SNAPSHOT_STOPPED';

  constructor(code: SnapshotError['code'], what: string, cause?: unknown) {
    const why = cause instanceof Error ? `: ${cause.message}` : '';
    super(`${what}${why}`, { cause });
    this.code = code;
  }
}

const stopped = (): SnapshotError => new SnapshotError('SNAPSHOT_STOPPED', 'the member stops');

export class Snapshotter {
  readonly counters: SnapshotterCounters = { taken: 0, failed: 0, lastSeconds: 0 };
  /** Called with the duration of each step (HR-31). */
  onStep: (step: SnapshotStep, seconds: number) => void = () => {};
  readonly #options: SnapshotterOptions;
  #timer: NodeJS.Timeout | undefined;
  #running: Promise<StoredSnapshotMeta> | undefined;
  #next: Promise<StoredSnapshotMeta> | undefined;
  /** How much the log has grown since the last snapshot. */
  #growth = 0;
  /** Size of the last snapshot. */
  #lastBytes: number;
  #notBefore = 0;
  /** Until the member is ready: the last entry of the log that it started with, and the growth since that entry. */
  #starting: { readonly last: Index; growth: number } | undefined;
  #stopped = false;

  constructor(options: SnapshotterOptions) {
    this.#options = options;
    this.#lastBytes = options.stateBytes();
    this.#schedule();
  }

  /**
   * Automatic snapshots wait for `ready`. One in the midst of a long log would slow the start down, and be out of date
   * at its end.
   */
  postponeUntil(ready: Promise<void>): void {
    this.#starting = { last: this.#options.positions().last, growth: 0 };
    void ready.then(() => {
      this.#starting = undefined;
      this.onApplied(0);
    });
  }

  onApplied(growth: number): void {
    if (this.#starting && this.#options.positions().applied > this.#starting.last) this.#starting.growth += growth;
    this.#growth += growth;
    if (this.#hasGrownEnough()) this.#start();
    else if (this.#options.periodMs === 0) this.#check();
  }

  /** A snapshot from the leader has replaced the state. */
  onInstalled(): void {
    this.#growth = 0;
    this.#lastBytes = this.#options.stateBytes();
  }

  /**
   * Takes a snapshot, whatever threshold and timer say (HR-15). While one is being taken, the caller waits for the next
   * one, so that it begins after the call. All callers meanwhile share it. Rejects with a `SnapshotError`, or with the
   * `RaftError` that says why none can be taken now. Every failure is logged, too.
   */
  take(): Promise<StoredSnapshotMeta> {
    if (!this.#running) return this.#run();
    this.#next ??= this.#afterRunning();
    return this.#next;
  }

  /**
   * Ends the snapshot under way, and those that callers wait for (HR-17). Resolves when nothing is being written any
   * more.
   */
  async stop(): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    await this.#running?.catch(() => {});
  }

  #hasGrownEnough(): boolean {
    if (!snapshotDueByGrowth(this.#growth, this.#lastBytes)) return false;
    const { positions, stateBytes, isMemoryFilling } = this.#options;
    const { applied, snapshot } = positions();
    // After a compaction, the state may be much smaller than its last snapshot.
    const bytes = Math.min(this.#lastBytes, stateBytes());
    return isMemoryFilling() || !canSnapshotWait(this.#growth, applied - snapshot, bytes);
  }

  /** Waiting must not fill the memory, nor the disk of a member that follows a leader and never catches up. */
  #isPostponed(): boolean {
    if (this.#starting === undefined || this.#options.isMemoryFilling()) return false;
    return !snapshotDueByGrowth(this.#starting.growth, this.#lastBytes);
  }

  #schedule(): void {
    const delay = snapshotDelay(this.#options.periodMs, this.#options.random);
    if (delay === null || this.#stopped) return;
    this.#timer = setTimeout(() => {
      this.#check();
      this.#schedule();
    }, delay);
  }

  #check(): void {
    const { positions, threshold, periodMs, log } = this.#options;
    let due: boolean;
    try {
      const { applied, last, snapshot } = positions();
      due =
        periodMs === 0 ? snapshotDueByApplied(applied, snapshot, threshold) : snapshotDue(last, snapshot, threshold);
    } catch (error) {
      // No snapshot is taken now, and the checks go on (HR-13).
      log.error('could not tell whether a snapshot is due', { error });
      return;
    }
    if (due) this.#start();
  }

  /** An automatic snapshot that fails is logged, and the member goes on (HR-14). */
  #start(): void {
    if (this.#running || this.#stopped || performance.now() < this.#notBefore || this.#isPostponed()) return;
    const { applied, snapshot } = this.#options.positions();
    if (applied <= snapshot) return;
    this.#run().catch(() => {});
  }

  async #afterRunning(): Promise<StoredSnapshotMeta> {
    // An automatic one may come in between.
    while (this.#running) await this.#running.catch(() => {});
    this.#next = undefined;
    return this.#run();
  }

  #run(): Promise<StoredSnapshotMeta> {
    this.#running = this.#measured('take', () => this.#take())
      .catch((error: unknown) => {
        this.#failed(error);
        throw error;
      })
      .finally(() => {
        this.#running = undefined;
      });
    // The log may have grown by much meanwhile. If no write follows, its values would stay in memory on a small disk.
    this.#running.then(
      () => this.#next === undefined && this.#hasGrownEnough() && this.#start(),
      () => {},
    );
    return this.#running;
  }

  #failed(error: unknown): void {
    const { log } = this.#options;
    if (this.#stopped) return;
    if (error instanceof RaftError && error.code === 'RAFT_SNAPSHOT_REFUSED') {
      log.info('no snapshot now', { reason: error.message });
      return;
    }
    this.counters.failed++;
    this.#notBefore = performance.now() + pauseAfterFailureMs;
    log.error('could not take a snapshot', { error });
  }

  async #take(): Promise<StoredSnapshotMeta> {
    if (this.#stopped) throw stopped();
    const { metaAt, positions, log, record, compact } = this.#options;
    const began = performance.now();
    const meta = metaAt(positions().applied);
    const frozen = this.#freeze(meta);
    try {
      log.info('taking a snapshot', { index: meta.index, term: meta.term, bytes: frozen.header.sizeBytes });
      const growthBefore = this.#growth;
      const { stored, adoption } = await this.#store(meta, frozen);
      await record(meta);
      for (const _ of adoption?.moveValues('older') ?? []) await new Promise((resolve) => setImmediate(resolve));
      this.#growth -= growthBefore;
      this.#lastBytes = stored.size;
      this.counters.taken++;
      this.counters.lastSeconds = (performance.now() - began) / 1000;
      log.info('took a snapshot', { index: meta.index, term: meta.term, seconds: this.counters.lastSeconds });
      await this.#measured('compact', () => compact(meta)).catch((error: unknown) => {
        throw new SnapshotError('SNAPSHOT_LOG_NOT_COMPACTED', 'log compaction failed', error);
      });
      return stored;
    } finally {
      frozen.release();
    }
  }

  /** The state must be at the very index that the snapshot's description names (ES-14). */
  #freeze(meta: SnapshotMeta): Frozen {
    let frozen: Frozen;
    try {
      frozen = this.#options.freeze();
    } catch (error) {
      throw new SnapshotError('SNAPSHOT_NOT_STARTED', 'failed to start snapshot', error);
    }
    const { index } = frozen.header;
    if (index === meta.index) return frozen;
    frozen.release();
    throw new SnapshotError(
      'SNAPSHOT_NOT_STARTED',
      `failed to start snapshot: the state is at index ${index}, not at ${meta.index}`,
    );
  }

  async #store(
    meta: SnapshotMeta,
    frozen: Frozen,
  ): Promise<{ stored: StoredSnapshotMeta; adoption: Adoption | undefined }> {
    const sink = await this.#measured('create', () => this.#options.store.create({ version: 1, ...meta })).catch(
      (error: unknown) => {
        throw new SnapshotError('SNAPSHOT_NOT_CREATED', 'failed to create snapshot', error);
      },
    );
    let adoption: Adoption | undefined;
    const cancel = () => Promise.all([adoption?.file.close(), sink.cancel()]);
    try {
      await this.#measured('persist', async () => {
        adoption = frozen.adopt(sink.path);
        for await (const slice of frozen.stream()) {
          if (this.#stopped) throw stopped();
          const writing = sink.write(slice);
          adoption?.file.append(slice);
          await writing;
        }
      });
    } catch (error) {
      await cancel();
      if (error instanceof SnapshotError) throw error;
      throw new SnapshotError('SNAPSHOT_NOT_PERSISTED', 'failed to persist snapshot', error);
    }
    try {
      return { stored: await sink.close(), adoption };
    } catch (error) {
      await cancel();
      throw new SnapshotError('SNAPSHOT_NOT_CLOSED', 'failed to close snapshot', error);
    }
  }

  async #measured<T>(step: SnapshotStep, action: () => Promise<T>): Promise<T> {
    const began = performance.now();
    try {
      return await action();
    } finally {
      this.onStep(step, (performance.now() - began) / 1000);
    }
  }
}
