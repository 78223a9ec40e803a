/**
 * When a snapshot is due, and how much of the log may be deleted after it. Functions of log positions, with hashicorp's
 * arithmetic (HR-11, HR-12, HR-27..30, HR-36) and raftexample's rule (RA-02).
 */
import { asIndex, type Entry, type Index } from './types.ts';

/** Due at exactly the threshold (HR-12). Never due if the log ends before the snapshot (HR-36, D12). */
export function snapshotDue(lastIndex: Index, snapshotIndex: Index, threshold: number): boolean {
  return lastIndex > snapshotIndex && lastIndex - snapshotIndex >= threshold;
}

/** Due when more than `count` entries were applied after the last snapshot (RA-02). */
export function snapshotDueByApplied(appliedIndex: Index, snapshotIndex: Index, count: number): boolean {
  return appliedIndex - snapshotIndex > count;
}

/** Bytes that an entry counts besides its data: even a small one takes time when the next start reads it. */
const bytesPerEntry = 256;
/** Less growth than this makes no snapshot due, so that a small state is not written all the time. */
export const MIN_GROWTH = 16 << 20;
/** This much growth makes a snapshot due, unless `canSnapshotWait`. It limits how long a start takes. */
const MAX_GROWTH = 128 << 20;

export const growthBy = (entry: Entry): number => (entry.size ?? entry.data.length) + bytesPerEntry;

/**
 * Due once the log has grown by the size of the last snapshot (RA-23). So each put costs the same share of a snapshot,
 * however large the state is.
 */
export function snapshotDueByGrowth(grownBytes: number, snapshotBytes: number): boolean {
  return grownBytes >= Math.min(Math.max(snapshotBytes, MIN_GROWTH), MAX_GROWTH);
}

/** A start keeps a note of each entry in memory. */
const MAX_WAITING_ENTRIES = 250_000;

/**
 * A large state waits until the log has a quarter of its size. Otherwise a member with 5 GB would write 40 bytes of
 * snapshots for each byte of its clients.
 */
export function canSnapshotWait(grownBytes: number, grownEntries: number, snapshotBytes: number): boolean {
  return grownBytes < snapshotBytes / 4 && grownEntries < MAX_WAITING_ENTRIES;
}

/**
 * Milliseconds until the next automatic check, drawn from [interval, 2 * interval). Null if the interval is 0: never
 * (HR-11).
 */
export function snapshotDelay(intervalMilliseconds: number, random: () => number): number | null {
  return intervalMilliseconds <= 0 ? null : intervalMilliseconds + random() * intervalMilliseconds;
}

/**
 * The last position that may be deleted, or null if none may (HR-27, HR-28, HR-30, RA-09). At least `trailing` entries
 * stay, and nothing after the snapshot is ever deleted (HR-29).
 */
export function compactThrough(first: Index, last: Index, snapshot: Index, trailing: number): Index | null {
  if (last <= trailing) return null;
  const through = Math.min(snapshot, last - trailing);
  return through < first ? null : asIndex(through);
}
