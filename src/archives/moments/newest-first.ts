/**
 * Goes through the archives of a cluster from the newest on, and tells which errors let a search continue with the next
 * one.
 */
import { ArchiveError } from '../format/types.ts';
import { type Store, type StoreCallOptions, StoreError } from '../stores/store.ts';
import { type KnownArchive, type StoredArchive, withFacts } from '../stores/survey-archives.ts';

/** How many archives are looked at, and how many bad ones are read before the choice is left to the user. */
export const MAX_SEEN = 1000;
export const MAX_READ = 5;
/**
 * How far two times of an archive may be apart: its name has the scheduled time, and the list has the time of writing,
 * by the store's clock.
 */
export const MARGIN_MS = 3_600_000;
/** For how many archives the facts beside them are read at once. */
const step = 8;

/**
 * The archives from the newest on, each with the facts beside it, which say when it was taken. No archive was taken
 * after it was written. So those that were written long before the newest known one need not be looked at yet.
 */
export async function* newestFirst(
  store: Store,
  archives: readonly StoredArchive[],
  options: StoreCallOptions = {},
): AsyncGenerator<KnownArchive> {
  const latest = ({ takenAt, modifiedAt = new Date(8.64e15) }: StoredArchive) =>
    Math.max(takenAt.getTime(), modifiedAt.getTime()) + MARGIN_MS;
  const left = archives.toSorted((a, b) => latest(b) - latest(a));
  const known: KnownArchive[] = [];
  for (;;) {
    const [next] = left;
    const newest = known[0];
    if (newest && (!next || newest.held.takenAt.getTime() > latest(next))) yield known.shift() as KnownArchive;
    else if (next) {
      for await (const archive of withFacts(store, left.splice(0, step), options)) known.push(archive);
      known.sort((a, b) => b.held.takenAt.getTime() - a.held.takenAt.getTime());
    } else return;
  }
}

/**
 * Whether the error is about the archive, and not about the moment or the keys. If a key is missing, an older archive
 * would hide that. An archive that is gone meanwhile was deleted with its RaftSnapshot.
 */
export function isBadArchive(error: unknown): error is ArchiveError | StoreError {
  if (error instanceof StoreError) return error.code === 'STORE_KEY_MISSING';
  return error instanceof ArchiveError && !/^ARCHIVE_(READ_FAILED|KEY_)/.test(error.code);
}

/** Whether an archive cannot be read because of its encryption key. */
export const isKeyError = (error: unknown): boolean =>
  error instanceof ArchiveError && error.code.startsWith('ARCHIVE_KEY_');
