/** Opens the history of an earlier lineage, which a member keeps aside on its volume. Nothing there is changed. */
import { type FileHandle, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { EngineType } from '../../../api/engine.ts';
import { openNameless } from '../../../archives/format/file.ts';
import { stateForms } from '../../../archives/state/state-forms.ts';
import type { StateHistory } from '../../../archives/state/state-history.ts';
import { writeAll } from '../../../base/durable-files.ts';
import { asideName } from '../../../member/storage/aside-folders.ts';
import { databaseIn } from '../prepare/etcd-damage.ts';

export interface AsideState {
  readonly history: StateHistory;
  close(): Promise<void>;
}

/** For each engine: opens the state in a member's folder of data as one file. */
const openers: Readonly<Record<EngineType, (folder: string) => Promise<FileHandle>>> = {
  Embedded: async (folder) => {
    const { readCommittedState } = await import('../../../member/start/read-aside.ts');
    const { ValueFile } = await import('../../../member/storage/value-file.ts');
    await using values = new ValueFile({ folder: tmpdir(), dataBytes: 0 });
    const file = await openNameless(tmpdir());
    try {
      for (const slice of await readCommittedState(folder, values)) await writeAll(file, slice);
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  },
  // Members make new data from the database alone, too, and do not read the log.
  Etcd: (folder) => open(databaseIn(folder), 'r'),
};

export async function openAside(engine: EngineType, volume: string, lineage: number): Promise<AsideState> {
  const file = await openers[engine](join(volume, asideName(lineage)));
  try {
    return { history: await stateForms[engine].openHistory(file), close: () => file.close() };
  } catch (error) {
    await file.close();
    throw error;
  }
}
