/** Makes the data of an Etcd member from an archive. */
import { dirname } from 'node:path';
import { withPlace } from '../../../archives/format/file.ts';
import { syncedMeanwhile } from '../../../base/durable-files.ts';
import type { Log } from '../../../base/log.ts';
import type { Env } from '../command-io.ts';
import { extractState } from '../extract-state.ts';
import { runWithProgress } from '../run-with-progress.ts';
import { keysFrom, storeFrom } from '../store-from-env.ts';
import { makeMember, type NewMember } from './new-member.ts';

export interface RestoreOrder extends NewMember {
  readonly key: string;
  /** If it is given, the archive was verified before. */
  readonly checksum?: string;
  /** The revision that the data are taken back to. */
  readonly until?: number;
}

/** Makes the data of a member from the archive, whole and verified. */
export async function restoreInto(folder: string, order: RestoreOrder, env: Env, log: Log): Promise<void> {
  const stop = new AbortController();
  const store = storeFrom(env);
  const { key, checksum } = order;
  const work = { store, key, keys: keysFrom(env), expected: { engine: 'Etcd', checksum }, signal: stop.signal };
  try {
    await runWithProgress(stop, env, log, (tracker) =>
      makeMember(folder, order, (database) =>
        syncedMeanwhile(database, extractState({ ...work, tracker }, database, dirname(folder))),
      ),
    );
  } catch (error) {
    throw withPlace(error, folder);
  } finally {
    store.close();
  }
}
