import type { FileHandle } from 'node:fs/promises';
import { isTaken } from '../format/check.ts';
import type { ArchiveMeta } from '../format/types.ts';
import { EtcdFile } from './embedded/etcd-file.ts';

/** Converts an archive's state, while it is read, into the data with which members of another engine start. */
export interface StateChange {
  write(chunk: Uint8Array): Promise<void>;
  /** To be called after the archive was verified. Resolves to the size of the result in bytes. */
  end(): Promise<number>;
}

/**
 * Undefined when members of this engine read the state as it is; those of the embedded engine also read an etcd's.
 * Without `file` nothing is written, and `end` only tells the size.
 */
export function changeFor(engine: string | undefined, meta: ArchiveMeta, file?: FileHandle): StateChange | undefined {
  const { raftsman: facts } = meta;
  const isOurs = facts !== undefined && isTaken(facts) && isChanged(facts.engine, engine);
  return isOurs ? new EtcdFile(meta, file) : undefined;
}

/** Whether a state of the engine `from` has to be converted for members of `to`. */
export const isChanged = (from: string, to: string | undefined): boolean => from === 'Embedded' && to === 'Etcd';
