/** Writes one revision of a state, of either engine, as etcd's own snapshot file. */
import type { FileHandle } from 'node:fs/promises';
import { writeAll } from '../../base/durable-files.ts';
import type { Fingerprint } from '../../base/fingerprint.ts';
import { Bolt } from '../format/etcd/bolt.ts';
import { BoltWriter } from '../format/etcd/bolt-writer.ts';
import { piecesOf, readAt } from '../format/file.ts';
import { ArchiveError, type ArchiveMeta } from '../format/types.ts';
import type { DigestOptions } from './digest/digest-file.ts';
import { EtcdFile } from './embedded/etcd-file.ts';
import { cutDatabase } from './etcd/cut-database.ts';
import { openEtcdHistory } from './etcd/etcd-history.ts';
import { shrinkDatabase } from './etcd/shrink-database.ts';
import { sealDatabase } from './rebuild/etcd-end.ts';
import { raiseDatabase } from './rebuild/raise-database.ts';
import type { StateHistory } from './state-history.ts';

interface ExportedState {
  readonly file: FileHandle;
  readonly meta: ArchiveMeta;
  readonly history: StateHistory;
  readonly revision: number;
  /** The revision at which an etcd begins with the file. Default: that of the data. */
  readonly raisedTo?: number | undefined;
}

/** `target`: an empty file. Its keys are read again, and compared with those of the state. */
export async function exportState(
  state: ExportedState,
  target: FileHandle,
  options: DigestOptions,
): Promise<Fingerprint> {
  const { history, revision } = state;
  await writeDatabase(state, target, options.signal);
  await cutDatabase(target, revision);
  await dropAlarms(target);
  if (state.raisedTo !== undefined) await raiseDatabase(target, state.raisedTo, options);
  const expected = await history.fingerprint(revision, options);
  const exported = await openEtcdHistory(target);
  if ((await exported.fingerprint(exported.newest, options)).hash !== expected.hash)
    throw new ArchiveError(
      'ARCHIVE_HASH_MISMATCH',
      `the new file does not have the keys of revision ${revision}: check its disk, and try again`,
    );
  await sealDatabase(target);
  return expected;
}

async function writeDatabase(
  { file, meta, revision }: ExportedState,
  target: FileHandle,
  signal: AbortSignal | undefined,
): Promise<void> {
  const converted = meta.raftsman?.engine === 'Embedded' ? new EtcdFile(meta, target, revision) : undefined;
  if (converted === undefined && (await shrinkDatabase(file, target, revision, signal))) return;
  for await (const piece of piecesOf(file)) {
    signal?.throwIfAborted();
    await (converted ? converted.write(piece) : writeAll(target, piece));
  }
  await converted?.end();
}

/** They are about the old members, and would keep the new ones from taking writes. */
async function dropAlarms(file: FileHandle): Promise<void> {
  const writer = new BoltWriter(file, await Bolt.open((position, length) => readAt(file, position, length)));
  writer.bucket('alarm');
  await writer.end();
}
