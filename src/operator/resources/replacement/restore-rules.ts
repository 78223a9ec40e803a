/** What a restore does to leases and users. The operator decides it once, and the plugin's preview tells it. */
import { hasLostAllData, type NewClusterSpec, type RaftCluster } from '../../../api/cluster.ts';
import type { BackupUsersCause } from '../../../api/restore.ts';
import type { RestoreRules } from '../../../base/lineage.ts';
import { profileOf } from '../../../engines/register.ts';
import { compareVersions, orderedVersion, parseVersion } from '../../../engines/versions.ts';
import { counted } from '../words/units.ts';

/** Locks, elections and sessions have shorter leases. Longer ones hold data, such as the events of a Kubernetes. */
const SHORT_LEASE_SECONDS = 600;
export const SHORT_LEASES = `of up to ${SHORT_LEASE_SECONDS / 60} minutes`;

const FIRST_WITH_RULES = parseVersion('0.11.0')!;

interface Operator {
  /** Its own image. The plugin does not know it. */
  readonly image?: string;
}

/**
 * Whether the members act on the rules that are newer than 0.10.0. An etcd's data are made by the operator's own image.
 * Embedded members do not tell their release, but only the later ones report their limit on versions.
 */
export function followsRules({ spec, status }: RaftCluster, operator: Operator = {}): boolean {
  // During an update it is not known here which image the template has.
  const images = status?.image?.split(', ') ?? [];
  const isReported = images.length === 1 && status?.versionsPercent !== undefined;
  return spec.engine.type === 'Etcd' || images.every((image) => judgeImage(image, operator) ?? isReported);
}

/** The same for members that have not started yet. */
export const willFollowRules = ({ engine }: Pick<NewClusterSpec, 'engine'>, operator: Operator): boolean =>
  engine.type === 'Etcd' || engine.image === undefined || judgeImage(engine.image, operator) === true;

/** Undefined if the image does not tell its release. */
function judgeImage(image: string, operator: Operator): boolean | undefined {
  if (image === operator.image) return true;
  const tagged = parseVersion(orderedVersion({ image }, profileOf('Embedded')) ?? '');
  return tagged && compareVersions(tagged, FIRST_WITH_RULES) >= 0;
}

type LeaseEnds = Pick<RestoreRules, 'endsLeases' | 'endsLeasesUpTo'>;

/** `byDefault`: whether short leases end if the spec is silent. */
export function chooseLeaseEnds({ endLeasesOnRestore }: RaftCluster['spec'], byDefault: boolean): LeaseEnds {
  if (endLeasesOnRestore) return { endsLeases: true };
  return endLeasesOnRestore === undefined && byDefault ? { endsLeasesUpTo: SHORT_LEASE_SECONDS } : {};
}

/** Whether the archive was taken of a cluster with this namespace and name. */
export const isOfOwnName = ({ metadata: { namespace = 'default', name } }: RaftCluster, key = ''): boolean =>
  key.startsWith(`${namespace}/${name}/`);

/**
 * A lost cluster returns to clients that have gone on without it. Those of a move keep their locks, and a clone has
 * none.
 */
export const chooseFirstLeaseEnds = (cluster: RaftCluster, key: string, operator: Operator): LeaseEnds =>
  chooseLeaseEnds(cluster.spec, isOfOwnName(cluster, key) && willFollowRules(cluster.spec, operator));

/** A sentence for a result. None if no key was deleted. */
export function describeEndedKeys(keys: number | undefined, { endsLeases }: LeaseEnds): string[] {
  const which = endsLeases ? 'All leases' : `Leases ${SHORT_LEASES}`;
  return keys ? [`${which} have ended, which deleted ${counted(keys, 'key')}`] : [];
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
  operator?: Operator,
): BackupUsersCause | undefined {
  const { pastRestores = [] } = cluster.status ?? {};
  const undone = pastRestores.findLastIndex(({ name }) => name === undoOf);
  if (wantsBackupUsers) return 'Asked';
  if (hasLostAllData(cluster)) return 'NoData';
  if (isOfEarlierCluster) return 'CreatedAgain';
  // An undo takes back all later restores too.
  if (undone >= 0 && pastRestores.slice(undone).some(({ keptUsers }) => !keptUsers)) return 'Undo';
  return followsRules(cluster, operator) ? undefined : 'OldMembers';
}

const causes: Readonly<Record<BackupUsersCause, string>> = {
  Asked: 'the restore asks for that',
  NoData: 'no member has the present ones',
  CreatedAgain: 'the cluster was created again since',
  OnlyThenOn: 'authentication was on then, and is off now',
  Undo: 'the restore that is undone has replaced them',
  OldMembers: 'the members run 0.10.0',
};

/** Continues "Users, roles and passwords". `cause`: absent if the present ones stay. */
export const describeUsersRule = (cause: BackupUsersCause | undefined): string =>
  cause === undefined ? 'stay as they are now' : `go back to those of that time, since ${causes[cause]}`;

/** For a restore or a recovery that has recorded no rules. */
export const OLD_MEMBERS_KEEP_LEASES = 'Members of 0.10.0 do not end short leases, so an old lock may be back';
export const OLD_MEMBERS_MAY_FALL =
  'spec.engine.image may be of 0.10.0, whose members end no short leases, and may begin below a revision that this name has had';
