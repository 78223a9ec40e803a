/** What a verified archive means for the cluster that gets it: its first revision, and whose users it has. */
import type { RaftRestore } from '../../../api/restore.ts';
import type { ArchiveResult } from '../../../archives/contract/job-result.ts';
import { restoredRevision } from '../../../archives/format/restored-revision.ts';
import { raisedAbove } from '../../../base/lineage.ts';
import { isLasting } from '../../resources/labels.ts';
import { findUsersCause, isOfOwnName } from '../../resources/replacement/restore-rules.ts';
import type { Archive, RestoreObserved, RestoreTarget } from '../restore-types.ts';
import { isOfEarlierCluster } from './archive-fits.ts';

export function describeForTarget(
  { restore, target, earlierRestores = [] }: RestoreObserved,
  receiver: RestoreTarget,
  result: ArchiveResult,
): Archive {
  const { revision = 0, key, users } = result;
  // A cluster may be lost before any store has a backup of its restored data.
  const seen = Math.max(result.highestRevision ?? 0, ...earlierRestores.map(findFirstRevision));
  const first = raisedAbove(Math.max(1, revision), seen);
  const isRaised = isLasting(restore) && first > restoredRevision(revision);
  if (!receiver.isInPlace || !target) return isRaised ? { firstRevision: first } : {};
  return {
    ...(isRaised && { highestRevision: seen }),
    ...(users?.enabled && { usersOn: true }),
    ...(isOfOwnName(target, key) && isOfEarlierCluster(target, result) && { ofEarlierCluster: true }),
  };
}

const findFirstRevision = ({ status }: RaftRestore): number =>
  status?.replacement?.lineage?.revision ?? status?.restored?.revision ?? 0;

/** Whether it is known by now that the target gets the archive's users. */
export function takesUsers({ restore, target }: RestoreObserved, receiver: RestoreTarget, facts: Archive): boolean {
  if (!receiver.isInPlace || !target) return true;
  const known = {
    wantsBackupUsers: restore.spec.target.cluster?.restoreUsers,
    isOfEarlierCluster: facts.ofEarlierCluster,
  };
  return findUsersCause(target, known) !== undefined;
}
