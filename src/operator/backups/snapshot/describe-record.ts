/** What a Job notes beside an archive, so that its RaftSnapshot can be built again. */
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { RecordNote } from '../../../archives/stores/record-note.ts';
import type { Live } from '../../../kube/objects.ts';
import { BASE, BEFORE_COMPACTION, COPIED_BY, INTERIM, POLICY } from '../../resources/labels.ts';
import type { SnapshotObserved } from './snapshot-types.ts';

export function describeRecord(
  { snapshot: { metadata, spec }, first, settings }: Pick<SnapshotObserved, 'snapshot' | 'first' | 'settings'>,
  store: Live<RaftSnapshotStore>,
): RecordNote {
  const { labels = {}, annotations = {} } = metadata;
  return {
    store: store.metadata.uid,
    account: settings.accountUid,
    time: metadata.creationTimestamp,
    policy: labels[spec.copyOf === undefined ? POLICY : COPIED_BY],
    deletes: spec.deletionPolicy === 'Delete' || undefined,
    copyOf: first?.status?.key,
    isBase: BASE in annotations || undefined,
    isInterim: INTERIM in annotations || undefined,
    isBeforeCompaction: annotations[INTERIM] === BEFORE_COMPACTION || undefined,
  };
}
