/** Reads a log: its segments in order, which records replace earlier ones, and where writing goes on. */
import { join } from 'node:path';
import { type Disk, realDisk } from './disk.ts';
import { EntryReader, LeftEntry, type OnLent } from './left-entries.ts';
import { outlineInThreads } from './outline-threads.ts';
import { decodeEntry, decodeHardState, decodeSnapshotMark } from './payload.ts';
import {
  decodeOrReportDamage,
  type PlacedRecord,
  type ReadSegment,
  readSegment,
  type Segment,
  segmentAt,
  type WalPosition,
} from './segment.ts';
import { outlineSegment, recordsIn, type SegmentOutline } from './segment-outline.ts';
import { isSystemFailure, StorageError, WalCorruptError } from './storage-errors.ts';
import type { LogEntry, SnapshotMark, StoredHardState, WalContents, WalOptions } from './storage-types.ts';

const unreadable = (error: unknown): StorageError =>
  new StorageError(
    'WAL_UNREADABLE',
    `${(error as Error).message}; this member does not start without it: repair the disk or replace the member`,
    error,
  );

async function listSegments(disk: Disk, folder: string): Promise<Segment[]> {
  let names: string[];
  try {
    names = await disk.list(folder);
  } catch (error) {
    // The operator deletes the disk of a member whose log is missing.
    if (isSystemFailure(error)) throw unreadable(error);
    throw new StorageError('WAL_MISSING', `cannot read the log folder ${folder}`, error);
  }
  const segments: Segment[] = [];
  for (const name of names.sort()) {
    const segment = segmentAt(folder, name);
    if (segment) segments.push(segment);
    // A segment that was never finished.
    else if (name.endsWith('.tmp')) await disk.remove(join(folder, name));
  }
  if (segments.length === 0) throw new StorageError('WAL_MISSING', `the log folder ${folder} holds no segment`);
  return segments;
}

async function readFile(disk: Disk, path: string): Promise<Buffer> {
  try {
    return await disk.read(path);
  } catch (error) {
    throw unreadable(error);
  }
}

/** The state that the records leave behind, in the order in which they were written. */
class Replayed {
  hardState: StoredHardState | undefined;
  snapshots: SnapshotMark[];
  entries: LogEntry[] = [];
  /** Index of the last entry, or of the mark that replaced the log. */
  lastIndex: number;

  constructor(head: ReadSegment['head']) {
    this.hardState = head.hardState;
    this.snapshots = [...head.snapshots];
    this.lastIndex = head.firstIndex - 1;
  }

  /** Without marks beyond the commit index: nothing was built on those. */
  get committedSnapshots(): SnapshotMark[] {
    return this.snapshots.filter((mark) => mark.index <= (this.hardState?.commit ?? 0));
  }

  takeRecord(path: string, { type, payload, offset }: PlacedRecord): void {
    decodeOrReportDamage(path, offset, () => {
      if (type === 'entry') this.takeEntry(decodeEntry(payload));
      else if (type === 'hardState') this.hardState = decodeHardState(payload);
      else if (type === 'snapshot') this.takeMark(decodeSnapshotMark(payload));
      else throw new RangeError('a second head');
    });
  }

  takeEntry(entry: LogEntry): void {
    // The entries that this one replaces may have been in segments that were deleted. What is left of the log has no
    // gaps.
    if (entry.index > this.lastIndex + 1) {
      throw new RangeError(`entry ${entry.index} where entry ${this.lastIndex + 1} must follow`);
    }
    const first = this.entries[0];
    if (first === undefined || entry.index <= first.index) this.entries = [];
    else if (entry.index <= this.lastIndex) this.entries.length = entry.index - first.index;
    this.entries.push(entry);
    this.lastIndex = entry.index;
  }

  takeMark(mark: SnapshotMark): void {
    this.snapshots.push(mark);
    if (!mark.replacesLog) return;
    this.entries = [];
    this.lastIndex = mark.index;
  }
}

export interface ReadLog {
  readonly contents: WalContents;
  readonly position: WalPosition;
  /** The last batch, head included, as it is in the last segment. */
  readonly lastWrite: { readonly at: number; readonly bytes: Uint8Array };
}

/** About this much of the log's end stays in memory. The last segment always does, since it still changes. */
const defaultKeptBytes = 32 << 20;

/** Fewer segments are read in the time that threads take to start. */
const segmentsWorthThreads = 12;

/**
 * As much as a running member keeps for its followers (`maxKeptBytes`). By their number alone, trailing entries could
 * take gigabytes.
 */
const defaultTrailingBytes = 64 << 20;

/** Without entries. The last segment's head repeats the hard state and the marks of those before it. */
function replayEnd({ path }: Segment, { head, records }: ReadSegment): Replayed {
  const end = new Replayed(head);
  for (const record of records) if (record.type !== 'entry') end.takeRecord(path, record);
  return end;
}

/** The commit index, for which the last segment is enough. */
export async function readCommit(disk: Disk, folder: string): Promise<number | undefined> {
  const newest = (await listSegments(disk, folder)).at(-1)!;
  return replayEnd(newest, readSegment(newest.path, await readFile(disk, newest.path), newest.number, true)).hardState
    ?.commit;
}

/**
 * How many of the oldest segments hold only entries that the newest snapshot covers. The rule is that of `Wal.release`.
 */
function countCovered(
  segments: readonly Segment[],
  last: ReadSegment,
  trailingEntries: number,
  trailingBytes: number,
): number {
  const newest = Math.max(...replayEnd(segments.at(-1)!, last).committedSnapshots.map(({ index }) => index));
  const countThrough = (index: number) => {
    let count = 0;
    while (count + 1 < segments.length && segments[count + 1]!.firstIndex <= index + 1) count++;
    return count;
  };
  // Finished segments have about the same size.
  const trailingSegments = 1 + Math.ceil(trailingBytes / Math.max(1, last.head.previousEnd));
  return Math.max(
    countThrough(newest - trailingEntries),
    Math.min(countThrough(newest), segments.length - trailingSegments),
  );
}

/** Verifies the segments in their order. Only the newest ones come with the data of their entries. */
async function* readSegments(
  disk: Disk,
  segments: readonly Segment[],
  last: ReadSegment,
  keptBytes: number,
): AsyncGenerator<SegmentOutline | ReadSegment> {
  const kept = [last];
  // A head tells how long the segment before it is.
  for (let bytes = last.head.previousEnd; kept.length < segments.length && bytes <= keptBytes;) {
    const { path, number } = segments.at(-1 - kept.length)!;
    kept.unshift(readSegment(path, await readFile(disk, path), number, false));
    bytes += kept[0]!.head.previousEnd;
  }
  const left = segments.slice(0, -kept.length);
  let done = 0;
  if (disk === realDisk && left.length >= segmentsWorthThreads) {
    for await (const outline of outlineInThreads(left)) {
      done++;
      yield outline;
    }
  }
  for (const segment of left.slice(done)) yield outlineSegment(segment, await readFile(disk, segment.path));
  yield* kept;
}

export interface ReadLogOptions extends Pick<WalOptions, 'keptBytes' | 'trailingEntries' | 'trailingBytes'> {
  /** Lets the state leave replayed values in their segments. */
  readonly onLent?: OnLent | undefined;
}

export async function readLog(
  disk: Disk,
  folder: string,
  { keptBytes = defaultKeptBytes, trailingEntries, trailingBytes = defaultTrailingBytes, onLent }: ReadLogOptions = {},
): Promise<ReadLog> {
  const segments = await listSegments(disk, folder);
  const newest = segments.at(-1)!;
  const file = await readFile(disk, newest.path);
  const last = readSegment(newest.path, file, newest.number, true);
  let next = trailingEntries === undefined ? 0 : countCovered(segments, last, trailingEntries, trailingBytes);
  let replayed: Replayed | undefined;
  let before: Bounds | undefined;
  const reader = new EntryReader(disk, onLent);
  for await (const read of readSegments(disk, segments.slice(next), last, keptBytes)) {
    const segment = segments[next++]!;
    const { path } = segment;
    replayed ??= new Replayed(read.head);
    if (before) checkFollows(path, before, read);
    if (read.head.firstIndex !== segment.firstIndex || segment.firstIndex !== replayed.lastIndex + 1) {
      throw new WalCorruptError(
        path,
        0,
        `it begins at index ${read.head.firstIndex}, where the log and its name say ${replayed.lastIndex + 1} and ${segment.firstIndex}`,
      );
    }
    const summed = 'blocks' in read ? { ...segment, blocks: read.blocks } : undefined;
    for (const record of 'records' in read ? read.records : recordsIn(read)) {
      if ('payload' in record) replayed.takeRecord(path, record);
      else decodeOrReportDamage(path, record.offset, () => replayed!.takeEntry(new LeftEntry(record, reader, summed!)));
    }
    before = read;
  }
  const { head, lastStart, end, lastBatch, tornBytes } = last;
  const { hardState, entries, snapshots, lastIndex } = replayed!;
  const contents: WalContents = {
    identity: { clusterId: head.clusterId, memberId: head.memberId },
    hardState,
    entries,
    snapshots: replayed!.committedSnapshots,
    tornBytes,
  };
  const { allocationBytes } = head;
  const allocated = file.length;
  return {
    contents,
    position: { segments, allocationBytes, allocated, end, lastBatch, lastIndex, hardState, snapshots },
    // A copy: the rest of the segment is not to be kept in memory.
    lastWrite: { at: lastStart, bytes: Uint8Array.from(file.subarray(lastStart, end)) },
  };
}

type Bounds = Pick<ReadSegment, 'head' | 'end'>;

function checkFollows(path: string, before: Bounds, read: Bounds): void {
  const { head } = read;
  if (head.segment !== before.head.segment + 1) {
    throw new WalCorruptError(
      path,
      0,
      `segment ${head.segment} follows segment ${before.head.segment}: one is missing`,
    );
  }
  if (head.previousEnd !== before.end) {
    throw new WalCorruptError(
      path,
      0,
      `the segment before it ends at ${before.end}, not at ${head.previousEnd}: records are missing there`,
    );
  }
  if (head.clusterId !== before.head.clusterId || head.memberId !== before.head.memberId) {
    throw new WalCorruptError(path, 0, 'the segment belongs to another member');
  }
}
