/**
 * Counts the unpacked bytes of a history's changes, and tells when they have outgrown a snapshot. The sizes in the
 * store do not tell that: a value that is rewritten packs to almost nothing.
 */

/** Fewer changes than this add only seconds to a restore. */
const MIN_OUTGROWN_BYTES = 64 << 20;
const MIN_PORTION_BYTES = 2 << 20;
/** Every object of changes carries them. */
const MAX_PORTIONS = 32;

/** The bytes of the changes from revision `first` up to the next portion. */
export interface Portion {
  readonly first: number;
  readonly bytes: number;
}

/** The oldest portion comes first. Older ones are larger, so that the count since any revision is about as exact. */
export function addPortion(portions: readonly Portion[], next: Portion): Portion[] {
  const all = [...portions, next];
  if ((portions.at(-1)?.bytes ?? MIN_PORTION_BYTES) < MIN_PORTION_BYTES) return joinAt(all, portions.length - 1);
  if (all.length <= MAX_PORTIONS) return all;
  const shares = portions.map(({ bytes }, at) => (bytes + all[at + 1]!.bytes) / sumBytes(all.slice(at)));
  return joinAt(all, shares.indexOf(Math.min(...shares)));
}

/** Never too many: the portion around the revision is left out. */
export const countBytesAfter = (portions: readonly Portion[], revision: number): number =>
  sumBytes(portions.filter(({ first }) => first > revision));

/** Whether the changes after the newest of these snapshots are larger than its data. */
export function hasOutgrown(
  portions: readonly Portion[],
  bases: readonly { readonly revision: number; readonly stateBytes?: number | undefined }[],
): boolean {
  const newest = bases.toSorted((a, b) => a.revision - b.revision).at(-1);
  if (newest === undefined) return false;
  return countBytesAfter(portions, newest.revision) > Math.max(MIN_OUTGROWN_BYTES, newest.stateBytes ?? 0);
}

const sumBytes = (portions: readonly Portion[]): number => portions.reduce((sum, { bytes }) => sum + bytes, 0);

const joinAt = (portions: readonly Portion[], at: number): Portion[] =>
  portions.toSpliced(at, 2, { first: portions[at]!.first, bytes: sumBytes(portions.slice(at, at + 2)) });
