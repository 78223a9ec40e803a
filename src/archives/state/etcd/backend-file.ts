/** Reads etcd's backend file, as a member sends it. */

import { EngineError } from '../../../base/engine-error.ts';
import { type BackendFacts, factsIn } from '../../format/etcd/backend-facts.ts';
import type { ReadAt } from '../../format/etcd/bolt.ts';
import { ArchiveError } from '../../format/types.ts';

/** Makes an EngineError of the error about a damaged file, so that the next member is asked. */
export async function withEngineErrors<T>(reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    throw new EngineError('ENGINE_SNAPSHOT_CORRUPT', error.message, { cause: error });
  }
}

export function readBackendFacts(read: ReadAt): Promise<BackendFacts> {
  return withEngineErrors(factsIn(read));
}
