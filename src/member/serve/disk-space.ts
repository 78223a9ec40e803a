/**
 * Watches the free space on the data directory's disk. Raises this member's alarm while what it must still write fits
 * (RS-24), and ends it when there is room again. A write that finds the disk full all the same waits for room (ADR 10).
 */
import type { Log } from '../../base/log.ts';
import { OnceLog } from '../peers/once-log.ts';
import { defaultMaxUncommittedBytes } from '../raft/settings.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { AlarmAction } from '../state/alarms.ts';
import type { KeyValues } from '../state/kv.ts';
import type { DiskSize } from '../storage/disk.ts';
import { defaultAllocationBytes, defaultSegmentBytes, type Wal } from '../storage/wal.ts';

const checkEveryMs = 2000;
/** Also checks after this many bytes were written to the log, which is how often the log claims room on the disk. */
const checkEveryBytes = defaultAllocationBytes;
/**
 * Room for what may come before the alarm is active (a leader's uncommitted entries), and for what is still allowed
 * after that (deletes, compactions, members): a segment, and the zeros ahead of it. On a small disk, no more than a
 * quarter is kept free for this.
 */
export const logReserveBytes = defaultMaxUncommittedBytes + defaultSegmentBytes + defaultAllocationBytes;

export interface DiskSpaceOptions {
  readonly keyValues: Pick<KeyValues, 'alarms' | 'alarm' | 'sizeBytes'>;
  readonly driver: Pick<MemberDriver, 'memberId' | 'propose'>;
  readonly wal: Pick<Wal, 'isFull' | 'isStuck'>;
  readonly log: Log;
  /** Undefined if the file system does not tell. */
  readonly look: () => Promise<DiskSize | undefined>;
}

export class DiskSpace {
  readonly #options: DiskSpaceOptions;
  readonly #complaints: OnceLog;
  #timer: NodeJS.Timeout | undefined;
  #checking: Promise<void> | undefined;
  #unchecked = 0;
  #stopped = false;
  #size: DiskSize | undefined;
  #saidStuck = false;

  constructor(options: DiskSpaceOptions) {
    this.#options = options;
    this.#complaints = new OnceLog(options.log);
  }

  /** At the last check; undefined if it is not known. */
  get freeBytes(): number | undefined {
    return this.#size?.free;
  }

  /**
   * A write waits for room. Meanwhile, nothing that is proposed here is applied here, and nothing committed since can
   * be read here.
   */
  get isStuck(): boolean {
    return this.#options.wal.isStuck;
  }

  /** Whether this member's alarm is active for its disk, or is about to be. A client that disarms it frees no space. */
  get isFull(): boolean {
    const { keyValues, driver } = this.#options;
    return this.isStuck || keyValues.alarms.has(driver.memberId, 'disk') || this.#due()?.type === 'raise';
  }

  /**
   * With less free space than this, the alarm is raised: room for the log's reserve, and for a snapshot of the state,
   * own or received.
   */
  get floorBytes(): number {
    const quarter = (this.#size?.total ?? Number.POSITIVE_INFINITY) / 4;
    return Math.floor(Math.min(logReserveBytes, quarter)) + this.#options.keyValues.sizeBytes;
  }

  /**
   * With more free space than this, the alarm ends. It is above the floor, so that the alarm does not come and go with
   * every file.
   */
  get liftBytes(): number {
    return Math.ceil(this.floorBytes * 1.25);
  }

  start(): void {
    this.#timer = setInterval(() => void this.check(), checkEveryMs);
    void this.check();
  }

  stop(): void {
    this.#stopped = true;
    clearInterval(this.#timer);
  }

  /** This many bytes were written to the log. */
  onWritten(bytes: number): void {
    this.#unchecked += bytes;
    if (this.#unchecked < checkEveryBytes) return;
    this.#unchecked = 0;
    void this.check();
  }

  /** The log found the disk full. */
  onFull(error: Error): void {
    this.#tellStuck(error);
    void this.check();
  }

  /** Checks once; callers during a check share it. Resolves when what follows from the check is done, or has failed. */
  check(): Promise<void> {
    if (this.#stopped) return Promise.resolve();
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #check(): Promise<void> {
    const { keyValues, driver, log, look } = this.#options;
    try {
      this.#tellStuck();
      this.#size = await look();
      const action = this.#due();
      if (action === undefined || this.#stopped) return;
      await keyValues.alarm(driver, action);
      log.warn(action.type === 'raise' ? 'the disk runs out of space' : 'the disk has space again', {
        freeBytes: this.freeBytes,
        floorBytes: this.floorBytes,
      });
    } catch (error) {
      // Without a leader the alarm cannot be raised, but nothing is written then, either. The next check tries again.
      if (!this.#stopped)
        this.#complaints.warn('could not check the free space of the disk', { reason: (error as Error).message });
    }
  }

  #tellStuck(error?: Error): void {
    if (this.isStuck === this.#saidStuck) return;
    this.#saidStuck = this.isStuck;
    if (this.isStuck) this.#options.log.error('the disk is full: the log waits for room', { reason: error?.message });
    else this.#options.log.warn('the log goes on');
  }

  #due(): AlarmAction | undefined {
    const { keyValues, driver, wal } = this.#options;
    const { memberId } = driver;
    // A quota of the file system may leave less room than it tells. A file system that tells nothing has room until a
    // write finds none.
    const free = wal.isFull ? 0 : (this.freeBytes ?? Number.POSITIVE_INFINITY);
    const isRaised = keyValues.alarms.has(memberId, 'disk');
    if (!isRaised && free < this.floorBytes) return { type: 'raise', memberId, cause: 'disk' };
    if (isRaised && free > this.liftBytes) return { type: 'lift', memberId };
    return undefined;
  }
}
