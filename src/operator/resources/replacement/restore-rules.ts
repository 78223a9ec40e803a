/** What a restore does to leases and users. The operator decides it once, and the plugin's preview tells it. */
import { hasLostAllData, type RaftCluster } from '../../../api/cluster.ts';
import type { BackupUsersCause } from '../../../api/restore.ts';
import type { RestoreRules } from '../../../base/lineage.ts';
import { counted } from '../words/units.ts';

/** Locks, elections and sessions have shorter leases. Longer ones hold data, such as the events of a Kubernetes. */
const SHORT_LEASE_SECONDS = 600;
export const SHORT_LEASES = `of up to ${SHORT_LEASE_SECONDS / 60} minutes`;

type LeaseEnds = Pick<RestoreRules, 'endsLeases' | 'endsLeasesUpTo' | 'sparesLeases'>;

/** `byDefault`: whether short leases end if the spec is silent. */
export function chooseLeaseEnds({ endLeasesOnRestore }: RaftCluster['spec'], byDefault = true): LeaseEnds {
  if (endLeasesOnRestore) return { endsLeases: true };
  return endLeasesOnRestore === undefined && byDefault ? { endsLeasesUpTo: SHORT_LEASE_SECONDS } : {};
}

/** Only the data of a running cluster show which leases still live. */
export function chooseLeaseEndsInPlace(cluster: RaftCluster): LeaseEnds {
  const ends = chooseLeaseEnds(cluster.spec);
  return ends.endsLeasesUpTo && !hasLostAllData(cluster) ? { ...ends, sparesLeases: true } : ends;
}

/** Whether the archive was taken of a cluster with this namespace and name. */
export const isOfOwnName = ({ metadata: { namespace = 'default', name } }: RaftCluster, key = ''): boolean =>
  key.startsWith(`${namespace}/${name}/`);

/**
 * A lost cluster returns to clients that have gone on without it. Those of a move keep their locks, and a clone has
 * none.
 */
export const chooseFirstLeaseEnds = (cluster: RaftCluster, key: string): LeaseEnds =>
  chooseLeaseEnds(cluster.spec, isOfOwnName(cluster, key));

/** Some libraries register a service only once, and do not notice that its key is gone. */
export const REGISTER_AGAIN = 'Restart services that register themselves under a lease';

/** Sentences for a result. None if no key was deleted. */
export function describeEndedKeys(keys: number | undefined, { endsLeases, sparesLeases }: LeaseEnds): string[] {
  const which = endsLeases ? 'All leases' : sparesLeases ? `Some leases ${SHORT_LEASES}` : `Leases ${SHORT_LEASES}`;
  return keys ? [`${which} have ended, which deleted ${counted(keys, 'key')}`, REGISTER_AGAIN] : [];
}

interface UsersFacts {
  readonly wantsBackupUsers?: boolean | undefined;
  readonly undoOf?: string | undefined;
  readonly isOfEarlierCluster?: boolean | undefined;
}

/** Why a restore in place takes the users of its data, as far as that is known before the members are asked. */
export function findUsersCause(
  cluster: RaftCluster,
  { wantsBackupUsers, undoOf, isOfEarlierCluster }: UsersFacts,
): BackupUsersCause | undefined {
  const { pastRestores = [] } = cluster.status ?? {};
  const undone = pastRestores.findLastIndex(({ name }) => name === undoOf);
  if (wantsBackupUsers) return 'Asked';
  if (hasLostAllData(cluster)) return 'NoData';
  if (isOfEarlierCluster) return 'CreatedAgain';
  // An undo takes back all later restores too.
  return undone >= 0 && pastRestores.slice(undone).some(({ keptUsers }) => !keptUsers) ? 'Undo' : undefined;
}

const causes: Readonly<Record<BackupUsersCause, string>> = {
  Asked: 'the restore asks for that',
  NoData: 'no member has the present ones',
  CreatedAgain: 'the cluster was created again since',
  OnlyThenOn: 'authentication was on then, and is off now',
  Undo: 'the restore that is undone has replaced them',
  OldMembers: 'the members ran 0.10.0',
};

/** Continues "Users, roles and passwords". `cause`: absent if the present ones stay. */
export const describeUsersRule = (cause: BackupUsersCause | undefined): string =>
  cause === undefined ? 'stay as they are now' : `go back to those of that time, since ${causes[cause]}`;
