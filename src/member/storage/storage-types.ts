/**
 * What a member keeps on its disk, for the rooms that use it. Storage knows no Raft: terms and indexes are plain
 * numbers here, and a configuration is JSON that it does not interpret.
 */

export type LogEntryKind = 'normal' | 'noop' | 'configuration';

export interface LogEntry {
  readonly term: number;
  readonly index: number;
  readonly kind: LogEntryKind;
  readonly data: Uint8Array;
}

export interface StoredHardState {
  readonly term: number;
  /** The member voted for in `term`, as lowercase hex; null when no vote was given. */
  readonly vote: string | null;
  readonly commit: number;
}

/**
 * Says in the log that a snapshot is complete in the snapshot directory (RA-07); only such a snapshot is loaded
 * (RA-19).
 */
export interface SnapshotMark {
  readonly index: number;
  readonly term: number;
  /** JSON. */
  readonly configuration: unknown;
  readonly configurationIndex: number;
  /**
   * True when the snapshot came from the leader and replaced the log: entries recorded before the mark are void,
   * and the log goes on at `index + 1`.
   */
  readonly replacesLog: boolean;
}

/** The member that the data belongs to. Written once, into the head of every segment. Both ids are lowercase hex. */
export interface LogIdentity {
  readonly clusterId: string;
  readonly memberId: string;
}

/** What becomes durable together: all of it or none of it survives a crash. */
export interface WalBatch {
  readonly hardState?: StoredHardState | undefined;
  /** Contiguous. The first entry's index supersedes every entry recorded with that index or a higher one. */
  readonly entries?: readonly LogEntry[] | undefined;
  readonly snapshot?: SnapshotMark | undefined;
}

/** What a log held when it was opened. */
export interface WalContents {
  readonly identity: LogIdentity;
  readonly hardState: StoredHardState | undefined;
  /**
   * Contiguous, oldest first: all that was not superseded, replaced, released or skipped. May begin before the newest
   * mark.
   */
  readonly entries: readonly LogEntry[];
  /** Oldest first. A mark beyond the commit index is left out: nothing was built on it. */
  readonly snapshots: readonly SnapshotMark[];
  /** Bytes of an unfinished last batch that were cut, 0 in the normal case. */
  readonly tornBytes: number;
}

export interface WalOptions {
  /** A new segment is begun when the current one has grown past this many bytes. Default 16 MiB. */
  readonly segmentBytes?: number;
  /** The file is extended with zeros by this many bytes at a time, ahead of writing. Default 1 MiB. */
  readonly allocationBytes?: number;
  /** When the log is opened, entries stay in memory only from about this many bytes of its end. Default 32 MiB. */
  readonly keptBytes?: number;
  /**
   * When the log is opened, segments are skipped if they end this many entries before the newest snapshot. Default: all
   * are read.
   */
  readonly trailingEntries?: number;
  /** Those entries count only within about this many bytes of the log's end. Default 64 MiB. */
  readonly trailingBytes?: number;
  /** Called after each durable write with its duration. */
  readonly onWritten?: (seconds: number, bytes: number) => void;
  /** Called once, with the reason, when a write or sync failed: the member must stop, nothing is retried. */
  readonly onFailure?: (error: Error) => void;
  /** Called whenever the disk had no room: for a write, which waits then, or for the zeros ahead of the next ones. */
  readonly onFull?: (error: Error) => void;
}

/** A stored snapshot's description (HR-01), the content of its `meta.json`. */
export interface StoredSnapshotMeta {
  /** Of this description only, never of the state. */
  readonly version: 1;
  /** `<term>-<index>-<unix milliseconds>`; opaque to callers (HR-02). */
  readonly id: string;
  readonly index: number;
  readonly term: number;
  /** JSON. */
  readonly configuration: unknown;
  readonly configurationIndex: number;
  /** Bytes of state.bin. */
  readonly size: number;
  /** CRC-64/ECMA (as in XZ) of state.bin, 16 lowercase hex digits. */
  readonly crc: string;
}

export interface NewSnapshot {
  readonly version: number;
  readonly index: number;
  readonly term: number;
  readonly configuration: unknown;
  readonly configurationIndex: number;
}

/** A snapshot being written: invisible until `close` has made it durable (HR-08). */
export interface SnapshotSink {
  readonly id: string;
  /** Of state.bin, until `close` renames its folder. */
  readonly path: string;
  /** Bytes written so far. */
  readonly size: number;
  /** `chunk` may be used again when it has resolved. `crc`: CRC-64 of the chunk alone, if the caller knows it. */
  write(chunk: Uint8Array, crc?: bigint): Promise<void>;
  /**
   * As `write`, but it only counts the chunk. The caller puts a synced file with all chunks at `path` before `close`.
   */
  count(chunk: Uint8Array, crc?: bigint): void;
  /** Call this last, if zeros have held the place of the first bytes. */
  fillHead(head: Uint8Array): Promise<void>;
  /** Of what was written so far; see `StoredSnapshotMeta.crc`. */
  checksum(): string;
  /** Makes it durable and visible, then removes what is beyond the retained number. Idempotent. */
  close(): Promise<StoredSnapshotMeta>;
  /** Leaves nothing behind. Idempotent; does nothing after `close`. */
  cancel(): Promise<void>;
}

export interface OpenSnapshot {
  readonly meta: StoredSnapshotMeta;
  /**
   * The bytes of state.bin from `offset` on. It can be called any number of times until `close`. A chunk's memory is
   * used again for the next one, so callers copy the bytes that they keep.
   */
  read(offset?: number): AsyncIterable<Uint8Array>;
  /** From now on, the snapshot is removed if it is beyond the retained number (HR-07). Idempotent. */
  close(): Promise<void>;
}

/** A snapshot whose state was not checked yet. A caller that loads it must not use it before the check has passed. */
export interface UncheckedSnapshot extends OpenSnapshot {
  /** Of state.bin. */
  readonly path: string;
  /** The whole state. Fails at the end with code SNAPSHOT_CORRUPT unless it is what was stored (HR-34). */
  read(): AsyncIterable<Uint8Array>;
  /**
   * For callers that read `path` themselves. Fails in the same way unless size and checksum are those of the stored
   * state.
   */
  expect(size: number, crc: string): void;
}

export interface SnapshotStore {
  /** An unknown version is refused with `unsupported snapshot version N` (HR-05). */
  create(snapshot: NewSnapshot): Promise<SnapshotSink>;
  /** Newest first by (term, index, id), at most the retained number (HR-06). */
  list(): Promise<StoredSnapshotMeta[]>;
  /** The first call reads the whole state to check it, and may fail with code SNAPSHOT_CORRUPT (HR-34). Close it. */
  open(id: string): Promise<OpenSnapshot>;
}
