/**
 * Two pods may write the archive of one snapshot: a node that was cut off or asleep comes back after another pod has
 * taken over. The first archive that is whole stays, since its checksum is recorded, and both pods report that one.
 */

import type { ArchiveResult } from '../../archives/contract/job-result.ts';
import type { Expectation } from '../../archives/format/check.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { type Store, type StoredObject, StoreError } from '../../archives/stores/store.ts';
import type { ArchiveWork } from './job.ts';
import { verifyStored } from './verify-stored.ts';

/**
 * `write` gets a `put` that stores nothing if another pod has written the archive meanwhile. It is not called if a good
 * archive exists.
 */
export async function writeOnce(
  work: ArchiveWork & { readonly expected: Expectation },
  write: (put: Store['put']) => Promise<ArchiveResult>,
): Promise<ArchiveResult> {
  const { store, key, signal } = work;
  const look = () =>
    store.head(key, { signal }).catch((error: unknown) => {
      // If the credentials may write but not read, the archive is written without this check.
      if (!(error instanceof StoreError) || error.code !== 'STORE_ACCESS_DENIED') throw error;
      return null;
    });
  const before = await look();
  const earlier = await findEarlierArchive(work);
  if (earlier !== undefined) return earlier;
  // If there was no archive, the store itself refuses a second one. But not all stores can do that, and a bad archive
  // has to be replaced. So this looks again.
  const guarded = async function* (chunks: AsyncIterable<Uint8Array>) {
    yield* chunks;
    if (isAnother(before, await look()))
      throw new StoreError('STORE_KEY_TAKEN', `another pod has written "${key}" meanwhile`);
  };
  try {
    return await write((name, source, options) =>
      store.put(name, guarded(source), { ...options, isNew: before === undefined }),
    );
  } catch (error) {
    const isTaken = error instanceof StoreError && error.code === 'STORE_KEY_TAKEN';
    const taken = isTaken ? await findEarlierArchive(work) : undefined;
    if (taken === undefined) throw error;
    return taken;
  }
}

/**
 * The archive that an earlier pod of the same Job has written whole before its node died. To save again would overwrite
 * it with later data, and with those of an empty cluster if the old one was lost meanwhile. Undefined if there is none,
 * or none that is good.
 */
async function findEarlierArchive(
  work: ArchiveWork & { readonly expected: Expectation },
): Promise<ArchiveResult | undefined> {
  try {
    const found = await verifyStored(work);
    // That pod may have ended before the store told it that it locks nothing.
    if (work.lockUntil) await work.store.confirmLock(work.key, { signal: work.signal });
    return found;
  } catch (error) {
    const cause = error instanceof ArchiveError && error.code === 'ARCHIVE_READ_FAILED' ? error.cause : error;
    const isNone = cause instanceof StoreError && ['STORE_KEY_MISSING', 'STORE_ACCESS_DENIED'].includes(cause.code);
    // Without its encryption key, it is unknown whether the archive is good.
    const lacksKey = cause instanceof ArchiveError && cause.code.startsWith('ARCHIVE_KEY_');
    if (isNone || (cause instanceof ArchiveError && !lacksKey)) return undefined;
    throw error;
  }
}

function isAnother(before: StoredObject | null | undefined, after: StoredObject | null | undefined): boolean {
  return after != null && (before?.sizeBytes !== after.sizeBytes || before.etag !== after.etag);
}
