/** All changes of a cluster, as one member tells them. */
import type { ChangeEntry } from '../archives/changes/change-object.ts';
import { EngineError } from '../base/engine-error.ts';

export interface WatchedChange extends ChangeEntry {
  /** 0: none. */
  readonly lease: number | bigint;
}

export interface Position {
  readonly clusterId: string;
  readonly revision: number;
  /** Behind a proxy, each call may reach another member. */
  readonly memberId: string;
}

/** How far a member's Raft log is committed. */
export interface LogPosition {
  readonly memberId: string;
  readonly index: number;
}

export interface UsersStamp {
  readonly isOn: boolean;
  /** Changes with users and roles, as far as the member tells them. Empty while authentication is off. */
  readonly digest: string;
}

export interface WatchOptions {
  /** The watch fails if the member is of another cluster. */
  readonly clusterId: string;
  /**
   * Lifts the limit of 64 MiB for one answer. etcd takes quadratic time to split an answer, so use it only after
   * `ENGINE_TOO_LARGE`.
   */
  readonly inFragments: boolean;
  /** The revision `after` is the present one, and may be too large to fetch. */
  readonly isFromNow?: boolean;
  /** See `lastingWatchId`. */
  readonly isLasting?: boolean;
  /** Until the watch has begun. */
  readonly timeoutMs: number;
}

export interface ChangeWatch {
  /**
   * Each list has whole revisions that follow one another. An empty one shows only that the member is sending. It never
   * ends but by an error: `CompactedError`, `ENGINE_TOO_LARGE`, or `ENGINE_UNAVAILABLE`, also when the member has lost
   * its leader.
   */
  readonly changes: AsyncIterable<readonly WatchedChange[]>;
  close(): void;
}

/** Every call rejects with an `EngineError`. */
export interface ChangeFeed {
  /** From further behind than this many revisions, a watch costs the member more than a snapshot does. */
  readonly maxBehind: number;
  isLeader(timeoutMs: number): Promise<boolean>;
  /** Linearizable: a member that is cut off does not answer. */
  readPosition(timeoutMs: number): Promise<Position>;
  /** Undefined if the member does not tell it to this user, or is no etcd. */
  readLog(timeoutMs: number): Promise<LogPosition | undefined>;
  readUsers(timeoutMs: number): Promise<UsersStamp>;
  /**
   * The key's record at a revision, or at the present one for 0. `ENGINE_REVISION_UNAVAILABLE` if that is compacted.
   */
  readRecord(key: Uint8Array, revision: number, timeoutMs: number): Promise<Buffer | undefined>;
  /** For how many seconds the lease was granted. Undefined if it has ended. */
  readLease(id: bigint, timeoutMs: number): Promise<number | undefined>;
  /** The changes after this revision. */
  watch(after: number, options: WatchOptions): Promise<ChangeWatch>;
  /** Also ends the calls that are under way. */
  close(): void;
}

/** The member can tell only the changes after `revision`. */
export class CompactedError extends EngineError {
  readonly revision: number;

  constructor(revision: number) {
    super('ENGINE_REVISION_UNAVAILABLE', `old revisions are compacted up to revision ${revision}`);
    this.revision = revision;
  }
}

/** A revision or an answer has more changes than fit into memory. Fragments would not help. */
export class TooManyChangesError extends EngineError {
  constructor() {
    super('ENGINE_TOO_LARGE', 'the member sends more changes at once than fit into memory');
  }
}
