import type { FileHandle } from 'node:fs/promises';
import { type Expectation, expectArchive } from '../../archives/format/check.ts';
import { ArchiveError, type ArchiveMeta, type ArchiveSummary, type Keys } from '../../archives/format/types.ts';
import { changeFor, isChanged, type StateChange } from '../../archives/state/convert-state.ts';
import { PaddedState } from '../../archives/state/rebuild/padded-state.ts';
import { verifyAnyForm } from '../../archives/state/verify-any-form.ts';
import type { Store } from '../../archives/stores/store.ts';
import { writeAll } from '../../base/durable-files.ts';
import type { Tracker } from './job-report.ts';

export interface Extraction {
  readonly store: Pick<Store, 'get'>;
  readonly key: string;
  readonly keys?: Keys;
  readonly expected: Expectation;
  readonly tracker: Tracker;
  readonly signal: AbortSignal;
  /** A state of the embedded engine becomes a `RoomyState`. */
  readonly leavesRoom?: boolean;
}

/**
 * Writes only the state of an archive into an empty file, in the format of the expected engine. The file is good once
 * this resolves. `folder`: for data that fit neither into memory nor into the file.
 */
export async function extractState(
  { store, key, keys, expected, tracker, signal, leavesRoom }: Extraction,
  file: FileHandle,
  folder: string,
): Promise<ArchiveSummary> {
  const { sizeBytes, chunks } = await store.get(key, { signal });
  tracker.at('Fetching', 0, sizeBytes);
  let announced = false;
  let change: StateChange | undefined;
  const summary = await verifyAnyForm(chunks, {
    signal,
    keys,
    onProgress: ({ bytes }) => tracker.at('Fetching', bytes, sizeBytes),
    onMeta: (meta: ArchiveMeta) => {
      announced = true;
      change = changeFor(expected.engine, meta, file);
      if (leavesRoom && meta.raftsman?.engine === 'Embedded') change ??= new PaddedState(file);
    },
    onState: async (chunk) => {
      if (change !== undefined) await change.write(chunk);
      // Before meta.json, it is unknown how large the state may be, so nothing is written.
      else if (announced) await writeAll(file, chunk);
    },
    // A member only has room on its own disk, and only for one copy of the state.
    spool: (engine) => (isChanged(engine, expected.engine) || (leavesRoom && engine === 'Embedded') ? undefined : file),
    folder,
    // If the checksum is given, the archive was verified before. Its checksum is compared below.
    digest: expected.checksum === undefined,
  });
  expectArchive(summary, expected);
  const size = change === undefined ? summary.meta.size : await change.end();
  if ((await file.stat()).size !== size)
    throw new ArchiveError('ARCHIVE_META_INVALID', 'meta.json comes after state.bin: Raftsman writes no such archive');
  return summary;
}
