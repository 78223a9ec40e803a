/** Reads the data of a member that does not run on them, such as those of an earlier lineage. It changes no file. */

import { dirname } from 'node:path';
import type { ValueFile } from '../mvcc/slabs.ts';
import { genesisFrom } from '../peers/member-ids.ts';
import type { Entry } from '../raft/types.ts';
import { KeyValues } from '../state/kv.ts';
import { piecesOfStored } from '../state/state-pieces.ts';
import { dataPaths } from '../storage/data-dir.ts';
import { type Disk, realDisk } from '../storage/disk.ts';
import { recoverSnapshot } from '../storage/recover.ts';
import { readLog } from '../storage/replay.ts';
import { FolderSnapshotStore } from '../storage/snapshots.ts';
import { existsOnDisk } from './bootstrap.ts';
import { applyAll } from './force-new-cluster.ts';

const refuse = () => Promise.reject(new Error('data that are kept aside are only read'));
const readOnlyDisk: Disk = {
  ...realDisk,
  ...{ makeFolder: refuse, create: refuse, writeNew: refuse, rename: refuse },
  ...{ remove: refuse, syncFolder: refuse, openAppend: refuse },
};

/**
 * The state in a member's folder with all that was committed, in the form of a snapshot. `values` must stay open until
 * it is read.
 */
export async function readCommittedState(folder: string, values?: ValueFile): Promise<Iterable<Uint8Array>> {
  const paths = dataPaths(dirname(folder), folder);
  const { contents } = await readLog(readOnlyDisk, paths.wal);
  // A stored folder may have no such file. Keys do not depend on the list of members.
  const written = (await existsOnDisk(readOnlyDisk, paths.genesis)) ? await readOnlyDisk.read(paths.genesis) : '{}';
  const { members = [] } = genesisFrom(JSON.parse(written.toString()).genesis) ?? {};
  const keyValues = new KeyValues({ genesis: members });
  if (values) keyValues.leaveValuesTo(values);
  const retain = Number.POSITIVE_INFINITY;
  const store = new FolderSnapshotStore({ folder: paths.snapshots, retain, now: Date.now, disk: readOnlyDisk });
  await recoverSnapshot(store, contents, {
    load: (snapshot) =>
      keyValues.restore(piecesOfStored(snapshot), {
        isAlone: true,
        stored: { path: snapshot.path, size: snapshot.meta.size },
      }),
    warn: () => {},
  });
  const commit = contents.hardState?.commit ?? 0;
  await applyAll({ keyValues, restored: { entries: contents.entries as readonly Entry[] } }, commit);
  await keyValues.swept();
  return keyValues.snapshot().slices(true);
}
