/** Which archive a restore reads. Pure. */

import { findCondition } from '../../../api/conditions.ts';
import { baseKeyOf, storeNameIn } from '../../../api/restore.ts';
import { notFound } from '../../resources/not-found.ts';
import { planEnd, planWait } from '../restore-status.ts';
import type { Archive, RestoreObserved, RestorePlan } from '../restore-types.ts';

export type Source =
  | { readonly kind: 'waits'; readonly reason: string; readonly message: string }
  | { readonly kind: 'rejected'; readonly message: string }
  | { readonly kind: 'archive'; readonly archive: Archive };

/** Once the archive is in the status it stays, whatever happens to the snapshot that named it. */
export function sourceOf({ restore, snapshot, copies = [], others }: RestoreObserved): Source {
  const known = restore.status?.archive;
  if (known?.storeName !== undefined && baseKeyOf(known) !== undefined) return { kind: 'archive', archive: known };
  const { source } = restore.spec;
  if (source.archive) return { kind: 'archive', archive: source.archive };
  // The Job that reads the archive finds out which one it is.
  const storeName = storeNameIn(source) ?? (source.moment && known?.storeName);
  if (storeName !== undefined) return { kind: 'archive', archive: { storeName } };
  const name = source.snapshotName ?? '';
  // A copy may outlive the original.
  if (!snapshot && copies[0]) return { kind: 'archive', archive: copies[0] };
  if (!snapshot)
    return {
      kind: 'waits',
      reason: 'SnapshotNotFound',
      message: `spec.source.snapshotName: ${notFound('RaftSnapshot', { ...restore.metadata, name }, others)}: create it, or name the archive in spec.source.archive of another RaftRestore`,
    };
  const { status, spec, metadata } = snapshot;
  if (metadata.deletionTimestamp !== undefined && spec.deletionPolicy === 'Delete')
    return { kind: 'rejected', message: `RaftSnapshot "${name}" is being deleted, and its archive with it` };
  const complete = findCondition(status?.conditions, 'Complete');
  if (complete?.status !== 'True' && status?.completionTime !== undefined)
    return {
      kind: 'rejected',
      message: `RaftSnapshot "${name}" holds no archive: ${complete?.message ?? 'it failed'}`,
    };
  if (complete?.status !== 'True' || status?.key === undefined)
    return {
      kind: 'waits',
      reason: 'SnapshotNotComplete',
      message: `RaftSnapshot "${name}" is not complete yet: ${complete?.message ?? 'it has not begun'}. The restore continues once it is. To restore earlier data now, create another RaftRestore with an older RaftSnapshot, or with an archive in spec.source.archive`,
    };
  const { checksum } = status;
  return {
    kind: 'archive',
    archive: { storeName: spec.storeName, key: status.key, checksum },
  };
}

export function planWithoutArchive(
  observed: RestoreObserved,
  source: Exclude<Source, { kind: 'archive' }>,
  now: Date,
): RestorePlan {
  return source.kind === 'waits'
    ? planWait(observed, source.reason, source.message, now)
    : planEnd(observed, 'Rejected', source.message, now);
}
