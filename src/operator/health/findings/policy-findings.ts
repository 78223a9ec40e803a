/** What is wrong with a cluster's policies, beyond their snapshots. */
import type { AnyCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { findIgnoredInPolicy } from '../../../api/ignored-settings.ts';
import { kubectlCommand, namedAs, pluginCommand, spelledOut } from '../cluster-state.ts';
import type { Trouble } from '../finding.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind } from '../related.ts';
import { findChangesProblem, findPolicyProblem, type Policy } from '../rows.ts';
import { blameStore, waitsForStore } from '../store-troubles.ts';
import { isOfSpace } from './space-findings.ts';
import { describeIgnored } from './spec-findings.ts';

export const listPolicyFindings = (cluster: AnyCluster, policies: readonly Policy[], patience: Patience) => [
  ...policies.flatMap((policy) => [findPolicyTrouble(cluster, policy), findChangesTrouble(cluster, policy, patience)]),
  ...policies.map((policy) => describeIgnored(policy, findIgnoredInPolicy(policy, cluster))),
];

/** A policy only waits for these, or other findings are made of them. */
const NOT_ITS_OWN = ['ClusterNotReady', 'ClusterNotFound', 'ArchiveMissing'];

/** Problems that the condition `BackedUp` leaves out: with copies, retention and compaction. */
function findPolicyTrouble({ status }: AnyCluster, policy: Policy): Trouble | undefined {
  const { reason, message = '' } = findPolicyProblem(policy) ?? {};
  if (reason === undefined || policy.spec.suspend || NOT_ITS_OWN.includes(reason) || isOfSpace(reason))
    return undefined;
  const takesSnapshots = policy.kind === 'RaftSnapshotPolicy';
  // A cluster that has never served has no data to back up, and its store may come in the same file.
  if (takesSnapshots && !status?.formed && findCondition(status?.conditions, 'BackedUp')?.status === 'False')
    return undefined;
  const about = nameWithKind(policy);
  return {
    id: 'PolicyFails',
    title: `Policy ${policy.metadata.name}: ${spelledOut(reason).toLowerCase()}`,
    message,
    command: kubectlCommand('describe', policy.kind, namedAs(policy)),
    about,
    tells: [`policy/${about}`, `problem/${about}`],
    follows: takesSnapshots ? ['backups'] : [],
  };
}

/** A pod is replaced within seconds. The snapshot that a policy takes for its changes may need minutes. */
function findChangesTrouble(cluster: AnyCluster, policy: Policy, patience: Patience): Trouble | undefined {
  const problem = findChangesProblem(policy);
  if (problem === undefined || !cluster.status?.formed) return undefined;
  const { reason, message, lastTransitionTime } = problem;
  // A restore or a recovery shuts the Job out like each client, and the Job needs a moment to return.
  const available = reason === 'ClusterAway' ? findCondition(cluster.status.conditions, 'Available') : undefined;
  if (available?.reason === 'Restoring') return undefined;
  const limitMs = reason === 'NeedsSnapshot' ? limitsMs.step : limitsMs.settling;
  if (!patience.hasRunOut(limitMs, lastTransitionTime, available?.lastTransitionTime)) return undefined;
  const isOfStore =
    ['StoreAway', 'StoreNotReady'].includes(reason) && policy.kind === 'RaftSnapshotPolicy' && waitsForStore(policy);
  const about = nameWithKind(policy);
  return {
    id: 'ChangesNotArchived',
    title: `Changes are not archived: ${spelledOut(reason).toLowerCase()}`,
    message,
    command: adviseOnChanges(reason, cluster, policy),
    ...(isOfStore && {
      ...blameStore(policy, policy.spec.storeName),
      brief: { cause: `store/${policy.spec.storeName}`, message: 'the store takes no snapshots either' },
    }),
    about,
    tells: findPolicyProblem(policy) ? [] : [`problem/${about}`],
    // Such a policy takes no snapshots either.
    follows: [`policy/${about}`, ...(reason === 'StoreNotFound' ? ['backups' as const] : [])],
  };
}

function adviseOnChanges(reason: string, cluster: AnyCluster, policy: Policy): string {
  if (reason === 'NeedsSnapshot') return pluginCommand('snapshots', namedAs(cluster));
  if (['StoreAway', 'ClusterAway', 'Behind', 'PodNotAnswering'].includes(reason))
    return pluginCommand('logs', namedAs(cluster));
  return kubectlCommand('describe', policy.kind, namedAs(policy));
}
