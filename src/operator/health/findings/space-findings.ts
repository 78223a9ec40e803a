/** Why compaction does not make room. */
import type { AnyCluster } from '../../../api/cluster.ts';
import { deletesHistory } from '../../../api/compaction.ts';
import { findCondition } from '../../../api/conditions.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import { findFullVolume } from '../disk-troubles.ts';
import type { Finding, Trouble } from '../finding.ts';
import { isBelowQuota, isFull } from '../member-troubles.ts';
import { nameWithKind } from '../related.ts';
import { findPolicyProblem, type Policy } from '../rows.ts';
import type { Run } from '../run-state.ts';

const spaceTitles: Readonly<Record<string, string>> = {
  DataFillQuota: 'compaction cannot free enough',
  CompactionHeldUp: 'compaction is held up',
  FileGrowsBack: 'its file grows back after each defragmentation',
};

export const isOfSpace = (reason: string): boolean => reason in spaceTitles;

/** Why compaction near the quota has not made room. Without a policy, the cluster's own status tells it. */
export function findSpaceTrouble(cluster: AnyCluster, policy?: Policy): Trouble | undefined {
  const { reason = '', message = '' } = (policy ? findPolicyProblem(policy) : cluster.status?.nearQuota?.trouble) ?? {};
  // A full volume has a cure of its own.
  if (!isOfSpace(reason) || findFullVolume(cluster)) return undefined;
  const teller = policy ?? cluster;
  return {
    id: 'NearQuota',
    title: `It is ${isFull(cluster) ? 'full' : 'near its quota'}, and ${spaceTitles[reason]}`,
    message,
    command:
      reason !== 'CompactionHeldUp'
        ? pluginCommand('usage', namedAs(cluster))
        : kubectlCommand('describe', teller.kind, namedAs(teller)),
    ...(policy && { about: nameWithKind(policy), tells: [`problem/${nameWithKind(policy)}`] }),
  };
}

/** A compaction that has left the alarm, if no key was deleted since. */
function findFutileCompaction(cluster: AnyCluster, runs: readonly Run[]): Trouble | undefined {
  const { clusterId, revision = 0 } = cluster.status ?? {};
  const futile = runs
    .filter((run) => run.kind === 'RaftCompaction')
    .filter(({ spec, status }) => deletesHistory(spec) && status?.disarmed === false)
    .find(({ status }) => status?.clusterId === clusterId && (status?.revision ?? 0) >= revision);
  if (futile === undefined || isBelowQuota(cluster)) return undefined;
  return {
    id: 'Full',
    title: `It is full, and ${spaceTitles['DataFillQuota']}`,
    message: findCondition(futile.status?.conditions, 'Complete')?.message ?? '',
    command: pluginCommand('usage', namedAs(cluster)),
    about: nameWithKind(futile),
  };
}

/** The usual advice for a full cluster is to compact it. That is wrong once a compaction has been tried. */
export function explainFull(
  cluster: AnyCluster,
  runs: readonly Run[],
  ofMembers: Trouble | undefined,
  { ofSpace, recorded }: { readonly ofSpace: Finding | undefined; readonly recorded: Finding | undefined },
): Finding | undefined {
  if (ofMembers === undefined || !isFull(cluster) || ofMembers.tells?.includes('heldAlarm')) return ofMembers;
  if (findFullVolume(cluster)) return ofMembers;
  const isOfCompaction = recorded?.id === 'Recorded' && recorded.about?.startsWith('RaftCompaction');
  const cause = ofSpace ?? findFutileCompaction(cluster, runs) ?? (isOfCompaction ? recorded : undefined);
  return cause ? { ...cause, id: 'Full', tells: ofMembers.tells, follows: [] } : ofMembers;
}
