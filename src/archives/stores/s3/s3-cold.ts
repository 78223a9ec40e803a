/** Tells from S3's storage classes which objects must be thawed before they can be read. */
import { DAY_MS } from '../../../base/time-units.ts';

const isColdClass = (name: string | undefined): boolean => name === 'GLACIER' || name === 'DEEP_ARCHIVE';

/** Intelligent-Tiering archives no object that is younger. */
const MIN_TIERED_MS = 90 * DAY_MS;

/** For a list, which names neither thawed copies nor the tier within Intelligent-Tiering. */
export function mayBeArchived(storageClass: string | undefined, modifiedAt: Date | undefined): boolean {
  if (storageClass !== 'INTELLIGENT_TIERING') return isColdClass(storageClass);
  return Date.now() - (modifiedAt?.getTime() ?? 0) >= MIN_TIERED_MS;
}

/** For the answer to HEAD. An object keeps its class while it has a thawed copy. */
export function isArchived(head: Partial<Record<'StorageClass' | 'ArchiveStatus' | 'Restore', string>>): boolean {
  const isThawed = head.Restore?.includes('ongoing-request="false"') === true;
  return !isThawed && (isColdClass(head.StorageClass) || head.ArchiveStatus !== undefined);
}
