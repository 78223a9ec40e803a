/** What the preview of a restore in place says that it will do. */
import { type AnyCluster, isOwn, type RaftCluster } from '../../../api/cluster.ts';
import {
  chooseLeaseEndsInPlace,
  describeUsersRule,
  findUsersCause,
  REGISTER_AGAIN,
  SHORT_LEASES,
} from '../../../operator/resources/replacement/restore-rules.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import type { Fact } from '../consent.ts';
import { describeAffected } from './affected-clients.ts';
import type { DescribedSource } from './restore-source.ts';

export function describeEffects(
  cluster: AnyCluster,
  { source, revision, laterWrites }: DescribedSource,
  isOwnHistory: boolean,
  wantsBackupUsers: boolean | undefined,
): Fact[] {
  const present = cluster.status?.revision;
  // A restore raises the revision by a billion, so a difference across one counts no writes.
  const behind = revision === undefined || present === undefined ? 0 : present - revision;
  const count = laterWrites ?? (behind > 0 && behind < 500_000_000 && `at least ${counted(behind, 'revision')}`);
  const own = isOwn(cluster) ? cluster : undefined;
  return [
    [
      'Loses',
      isOwnHistory
        ? `all that was written later${count ? `: ${count}` : ''}`
        : 'all present data that this history did not have then',
    ],
    ['Clients', 'wait for some seconds'],
    ...describeAffected(cluster),
    ['Leases', own && `${describeLeases(own)}. ${REGISTER_AGAIN}`],
    ['Users', own && describeUsers(own, source.undoOf, wantsBackupUsers)],
    ['Undo', 'possible for 24 hours'],
  ];
}

function describeLeases(cluster: RaftCluster): string {
  const { endsLeases, endsLeasesUpTo, sparesLeases } = chooseLeaseEndsInPlace(cluster);
  if (endsLeases) return 'all end, and their keys go. So locks and elections start again';
  if (endsLeasesUpTo === undefined) return 'each one that loses or gains a key ends, and its keys go';
  if (sparesLeases) return 'each one that has expired, or loses or gains a key, ends. Its keys go';
  return `those ${SHORT_LEASES} end, and so does each that loses or gains a key. Their keys go, so locks and elections start again`;
}

function describeUsers(
  cluster: RaftCluster,
  undoOf: string | undefined,
  wantsBackupUsers: boolean | undefined,
): string {
  const cause = findUsersCause(cluster, { wantsBackupUsers, undoOf });
  const unless = cause || undoOf ? '' : ', unless the backup is of an earlier cluster, or only it has them on';
  return `${describeUsersRule(cause)}${unless}`;
}
