/** Decides once what the members do to the leases and users of the restored data. */
import type { BackupUsersCause, RaftRestoreStatus } from '../../../api/restore.ts';
import type { RestoreRules } from '../../../base/lineage.ts';
import { chooseLeaseEndsInPlace, findUsersCause } from '../../resources/replacement/restore-rules.ts';
import type { WithCluster } from '../existing-cluster/existing-cluster.ts';
import type { Goal } from './goal.ts';

export interface Decision extends Pick<RaftRestoreStatus, 'backupUsers'> {
  readonly rules: RestoreRules;
}

export function chooseRules(observed: WithCluster, goal: Goal): Decision {
  const { restore, target } = observed;
  const leases = chooseLeaseEndsInPlace(target);
  // After another restore or a loss, a lease may be absent although it never ended. Its keys may be all that a user
  // wants back.
  const isUnbroken = goal.origin.archive && restore.status?.archive?.clusterId === target.status?.clusterId;
  const backupUsers = findCause(observed, goal);
  const rules = {
    ...leases,
    ...(leases.endsLeasesUpTo && isUnbroken && { marksEndedLeases: true }),
    ...(backupUsers === undefined && { keepsUsers: true }),
  };
  return { rules, ...(backupUsers && { backupUsers }) };
}

function findCause(observed: WithCluster, { origin }: Goal): BackupUsersCause | undefined {
  const { restore, target, replaced } = observed;
  const { lineage: present = 1, pastRestores = [] } = target.status ?? {};
  // Old revisions have no users of their own.
  if (origin.aside === present) return undefined;
  const { archive } = restore.status ?? {};
  const replacing = pastRestores.find(({ from }) => from.lineage === origin.aside);
  const wasOn = origin.archive ? archive?.usersOn : replacing?.from.usersOn;
  const known = { wantsBackupUsers: restore.spec.target.cluster?.restoreUsers, undoOf: restore.spec.source.undoOf };
  const cause = findUsersCause(target, { ...known, isOfEarlierCluster: archive?.ofEarlierCluster });
  // In doubt the present users stay.
  return cause ?? (wasOn && replaced?.usersOn === false ? 'OnlyThenOn' : undefined);
}
