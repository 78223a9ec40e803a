import { tmpdir } from 'node:os';
import type { ArchiveResult, Phase } from '../../archives/contract/job-result.ts';
import { type Expectation, expectArchive } from '../../archives/format/check.ts';
import { openNameless } from '../../archives/format/file.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { changeFor, isChanged, type StateChange } from '../../archives/state/convert-state.ts';
import { verifyAnyForm } from '../../archives/state/verify-any-form.ts';
import type { Store } from '../../archives/stores/store.ts';
import { toArchiveResult } from './archive-result.ts';
import type { ArchiveWork } from './job.ts';
import { SpooledState } from './spooled-state.ts';

/** Reads a whole archive from its store, and compares it with what is expected. */
export async function verifyStored(
  work: Omit<ArchiveWork, 'store'> & {
    readonly store: Pick<Store, 'get'>;
    readonly expected: Expectation;
    readonly phase?: Phase;
  },
): Promise<ArchiveResult> {
  const { store, key, tracker, signal, phase = 'Verifying' } = work;
  const { sizeBytes, chunks } = await store.get(key, { signal });
  tracker.at(phase, 0, sizeBytes);
  const spooled = new SpooledState();
  // For snapshots of other programs: they stay in this file, and are not read again for `held`. An archive needs no
  // file.
  const spool = await openNameless(tmpdir()).catch(() => undefined);
  try {
    let change: StateChange | undefined;
    const summary = await verifyAnyForm(chunks, {
      signal,
      keys: work.keys,
      spool: (engine) => (isChanged(engine, work.expected.engine) ? undefined : spool),
      onMeta: (meta) => {
        spooled.onMeta(meta);
        change = changeFor(work.expected.engine, meta);
      },
      onState: async (chunk) => {
        await spooled.onState(chunk);
        await change?.write(chunk);
      },
      onProgress: ({ bytes }) => tracker.at(phase, bytes, sizeBytes),
    });
    const found = toArchiveResult(key, summary);
    try {
      expectArchive(summary, work.expected);
    } catch (error) {
      throw addArchiveFacts(error, found);
    }
    const result = { ...found, ...(await spooled.facts(signal)) };
    // The size of the data as members will store them.
    return change === undefined ? result : { ...result, stateBytes: await change.end() };
  } finally {
    await spool?.close();
    await spooled.close();
  }
}

/** If it is another archive than requested, adds what that one holds, so that users see the difference. */
function addArchiveFacts(error: unknown, { sizeBytes, revision, keys, hash }: ArchiveResult): unknown {
  if (!(error instanceof ArchiveError) || error.code !== 'ARCHIVE_CHANGED' || revision === undefined) return error;
  const holds = `it has ${sizeBytes} bytes with revision ${revision}, ${keys} keys and hash ${hash}`;
  return new ArchiveError('ARCHIVE_CHANGED', `${error.message}; ${holds}`);
}
