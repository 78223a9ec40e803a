/** Verifies archives whose checksum was recorded: they are read whole before a restore, but not unpacked. */

import type { ArchiveResult } from '../../archives/contract/job-result.ts';
import { expectArchive, isTaken } from '../../archives/format/check.ts';
import { inBase64 } from '../../archives/format/checksum.ts';
import { readMeta } from '../../archives/format/file.ts';
import { Received } from '../../archives/format/received.ts';
import { ArchiveError, type ArchiveMeta, type ArchiveSummary } from '../../archives/format/types.ts';
import { changeFor } from '../../archives/state/convert-state.ts';
import { toArchiveResult } from './archive-result.ts';
import { SpooledState } from './spooled-state.ts';
import { verifyStored } from './verify-stored.ts';

/**
 * As `verifyStored`, for an archive whose checksum was recorded when it was written. If the checksum is the same, so is
 * the archive: it is read whole, but need not be unpacked. The restore unpacks it, and compares its data. Any other
 * archive is verified in full: it may be good as well, and if it is not, the error says so.
 */
export async function verifyKnown(
  work: Parameters<typeof verifyStored>[0],
  noted = work.expected.checksum,
): Promise<ArchiveResult> {
  const summary = noted === undefined ? undefined : await readIfUnchanged(work, inBase64(noted));
  if (summary === undefined) return verifyStored(work);
  expectArchive(summary, work.expected);
  return toArchiveResult(work.key, summary);
}

async function readIfUnchanged(
  { store, key, keys, tracker, signal, expected }: Parameters<typeof verifyStored>[0],
  noted: string,
): Promise<ArchiveSummary | undefined> {
  try {
    const meta = await readMeta((await store.get(key, { signal })).chunks, keys);
    if (meta === undefined || !hasAllFacts(meta, expected.engine)) return undefined;
    const { sizeBytes, chunks } = await store.get(key, { signal });
    const onBytes = () => tracker.at('Verifying', received.bytes, sizeBytes);
    const received = new Received(chunks, { signal, onBytes });
    for await (const _ of received.raw());
    const checksum = received.checksum();
    return checksum === noted ? { meta, sizeBytes: received.bytes, checksum } : undefined;
  } catch (error) {
    if (error instanceof ArchiveError && error.code !== 'ARCHIVE_READ_FAILED') return undefined;
    throw error;
  }
}

/** Whether `meta.json` says all that a restore has to know. If not, the archive has to be unpacked. */
function hasAllFacts(meta: ArchiveMeta, engine: string | undefined): boolean {
  // What an archive of Vault, Nomad or Consul holds is only in its state.
  if (meta.raftsman === undefined || !isTaken(meta.raftsman)) return false;
  const spooled = new SpooledState();
  spooled.onMeta(meta);
  return !spooled.isWanted && changeFor(engine, meta) === undefined;
}
