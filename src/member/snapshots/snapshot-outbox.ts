/**
 * The one snapshot that is ready to be sent (ES-01..13). `get` never waits: it returns the snapshot, or undefined while
 * none is available. That is so while it is still being prepared (`ready` resolves when that has ended), and while it
 * is being sent to another follower (Raft asks again with the next heartbeat's answer).
 */

import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { OpenSnapshot } from '../storage/storage-types.ts';

/**
 * After this many milliseconds, a snapshot that was not fetched is dropped (ES-01): Raft asks again with each
 * heartbeat's answer, and etcd allows no longer time between heartbeats.
 */
export const clearUnusedAfterMs = 5000;

export interface SnapshotOutboxOptions {
  /** Opens a verified snapshot that reaches this index, and takes a new one if there is none. */
  readonly prepare: (atLeast: number) => Promise<OpenSnapshot>;
  /** Time, which tests control (ES-23). */
  readonly clock: Clock;
  readonly log: Log;
}

export class SnapshotOutbox {
  readonly #options: SnapshotOutboxOptions;
  #opened: OpenSnapshot | undefined;
  #inUse = false;
  /** From the start of a preparation to its end or, after a failure, until another attempt makes sense. */
  #preparing = false;
  #prepared = Promise.resolve();
  #cancelTimer = (): void => {};
  #stopped = false;

  constructor(options: SnapshotOutboxOptions) {
    this.#options = options;
  }

  /**
   * The snapshot, which is in use until `clearUsed`. Undefined while none is available (ES-03, ES-04). One that does
   * not reach `atLeast` is of no use any more, and is dropped.
   */
  get(atLeast: number): OpenSnapshot | undefined {
    if (this.#inUse || this.#stopped) return undefined;
    if (this.#opened && this.#opened.meta.index < atLeast) this.#clear();
    if (!this.#opened) {
      this.#prepare(atLeast);
      return undefined;
    }
    this.#cancelTimer();
    this.#inUse = true;
    return this.#opened;
  }

  /** Resolves when the preparation under way has ended, well or not; at once if there is none. */
  ready(): Promise<void> {
    return this.#prepared;
  }

  /** Releases the snapshot that `get` returned: it was sent, or will not be (ES-10). */
  clearUsed(): void {
    if (!this.#inUse) throw new Error('a snapshot was given back that is not in use');
    this.#clear();
  }

  /**
   * Drops a snapshot that is no newer than `index`, so that it is never sent again (D15), and returns whether it did
   * (ES-11). One in use stays until `clearUsed`.
   */
  closeBefore(index: number): boolean {
    if (!this.#opened || this.#inUse || this.#opened.meta.index > index) return false;
    this.#clear();
    return true;
  }

  /** From now on, `get` returns nothing. A snapshot in use stays open until `clearUsed`. */
  stop(): void {
    this.#stopped = true;
    if (this.#opened && !this.#inUse) this.#clear();
  }

  #prepare(atLeast: number): void {
    if (this.#preparing) return;
    this.#preparing = true;
    this.#prepared = this.#options.prepare(atLeast).then(
      (snapshot) => this.#hold(snapshot),
      (error: unknown) => {
        const { log, clock } = this.#options;
        if (!this.#stopped) log.warn('could not prepare a snapshot for sending', { index: atLeast, error });
        // Raft asks again with every heartbeat's answer, and each attempt reads a whole snapshot. So there is a pause.
        clock.after(clearUnusedAfterMs, () => {
          this.#preparing = false;
        });
      },
    );
  }

  #hold(snapshot: OpenSnapshot): void {
    this.#preparing = false;
    this.#opened = snapshot;
    if (this.#stopped) {
      this.#clear();
      return;
    }
    // `get` and `#clear` cancel the timer, so that it drops this snapshot only, and only while it is not in use (ES-08,
    // ES-09).
    this.#cancelTimer = this.#options.clock.after(clearUnusedAfterMs, () => this.#clear());
  }

  /** After this, no snapshot is held or in use, and the next can be prepared (ES-13). */
  #clear(): void {
    this.#cancelTimer();
    this.#cancelTimer = () => {};
    const opened = this.#opened!;
    this.#opened = undefined;
    this.#inUse = false;
    // The caller could do nothing about a failure, so it is logged, not returned (ES-12).
    opened.close().catch((error: unknown) => {
      this.#options.log.warn('could not close a snapshot', { id: opened.meta.id, error });
    });
  }
}
