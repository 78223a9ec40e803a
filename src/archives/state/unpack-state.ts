import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { EngineType } from '../../api/engine.ts';
import { writeAll } from '../../base/durable-files.ts';
import { expectEngine } from '../format/check.ts';
import { openNameless, withPlace } from '../format/file.ts';
import type { ArchiveMeta, Keys } from '../format/types.ts';
import { stateForms } from './state-forms.ts';
import type { StateHistory } from './state-history.ts';
import { beginningOf, verifyFound } from './verify-found.ts';

export interface UnpackedState {
  readonly meta: ArchiveMeta;
  readonly history: StateHistory;
  close(): Promise<void>;
}

/** Verifies an archive, or a snapshot of another tool, and keeps its state in a temporary file. */
export async function unpackState(
  source: AsyncIterable<Uint8Array>,
  { keys, signal }: { readonly keys?: Keys | undefined; readonly signal?: AbortSignal } = {},
): Promise<UnpackedState> {
  const folder = tmpdir();
  const file = await openNameless(folder);
  try {
    const { form, whole } = await beginningOf(source);
    const { meta } = await verifyFound(whole, {
      keys,
      signal,
      folder,
      spool: () => file,
      onState: (chunk) => writeAll(file, chunk),
      checksum: false,
      // A snapshot of another tool has no hash of its keys to compare with.
      digest: form === undefined,
    });
    return { meta, history: await historyIn(file, meta), close: () => file.close() };
  } catch (error) {
    await file.close();
    throw withPlace(error, `the state of the archive in ${folder}`);
  }
}

const historyIn = (file: FileHandle, meta: ArchiveMeta): Promise<StateHistory> =>
  stateForms[expectEngine(meta, 'Etcd').engine as EngineType].openHistory(file);
