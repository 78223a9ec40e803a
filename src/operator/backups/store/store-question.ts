/** What a count of a store is told, whether the operator counts or a Job. */
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { RecentQuestion, StoreQuestion } from '../../../archives/stores/compare-listing.ts';
import type { Live } from '../../../kube/objects.ts';
import { keyOfArchive } from '../../resources/backups/archive-ownership.ts';
import { listExpected } from './archive-marks.ts';
import { awaitedSince } from './existing-archives.ts';
import { listBusy } from './own-archives.ts';

/** `snapshots`: those of this store. `recent`: from its ledger. */
export function askStore(
  store: Live<RaftSnapshotStore>,
  snapshots: readonly Live<RaftSnapshot>[],
  recent: RecentQuestion | undefined,
): StoreQuestion {
  return {
    namespace: store.metadata.namespace ?? '',
    expected: listExpected(snapshots),
    busy: listBusy(store, snapshots).map(keyOfArchive),
    before: awaitedSince(store),
    storeCreatedAt: new Date(store.metadata.creationTimestamp),
    recent,
  };
}
