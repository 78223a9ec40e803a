/**
 * What the facts beside an archive say of the RaftSnapshot that wrote it. A restore of Kubernetes can lose that object.
 */
import * as Type from 'typebox';
import { flag, text, time } from '../../api/schema.ts';

export const recordNote = Type.Object({
  store: text('The UID of its RaftSnapshotStore.', 64),
  account: Type.Optional(text("The UID of the operator's ServiceAccount, which no other Kubernetes has.", 64)),
  time: time('When it was created.'),
  policy: Type.Optional(text('The RaftSnapshotPolicy that created it.', 253)),
  deletes: Type.Optional(flag('Whether its deletionPolicy was Delete.')),
  copyOf: Type.Optional(text('The key of the archive that it has copied.', 1024)),
  isBase: Type.Optional(flag('Whether archived changes may have had no other snapshot to build on.')),
  isInterim: Type.Optional(flag('Whether it was taken only to make restores shorter.')),
  isBeforeCompaction: Type.Optional(flag('Whether it has saved revisions that a compaction then deleted.')),
  lockedUntil: Type.Optional(time('When the lock of the archive ends.')),
});
export type RecordNote = Type.Static<typeof recordNote>;
