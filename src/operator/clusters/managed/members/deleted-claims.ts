/**
 * Kubernetes keeps a deleted claim only while a pod uses it. So the operator ends no such pod unless a majority has the
 * data without it.
 *
 * A restart needs a majority that serves without the member. Hibernation and a restore in place need a majority that
 * keeps its claims, and a scale-down such a majority of the members that stay. A recovery needs the claims of all
 * members that are left.
 */
import { quorumOf } from '../../../../engines/engine.ts';
import { profileOf } from '../../../../engines/register.ts';
import { kubectlCommand, namedAs } from '../../../health/cluster-state.ts';
import { advise } from '../../../resources/conditions/advice.ts';
import {
  describeDeletedClaims,
  findDeletedClaim,
  hasUsedClaim,
  listFatalClaims,
} from '../../../resources/members/used-claims.ts';
import { memberNames } from '../../../resources/names.ts';
import { endsOf, podReady } from '../../../resources/pods/pods.ts';
import type { ClusterFacts } from '../cluster-facts.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { Blocked, ClusterWork } from '../cluster-step.ts';
import type { MemberObserved } from './cluster-members.ts';
import { holdsDeletedClaim } from './listed-members.ts';

/** Every restart of a single member passes here, whatever its reason. `voters`: absent while no member tells them. */
export function withoutFatalRestart(
  members: readonly MemberObserved[],
  voters: readonly string[] | undefined,
  work: ClusterWork,
): ClusterWork {
  const { step, operation } = work;
  const member = step?.kind === 'replaceMember' ? members.find(({ name }) => name === step.pod) : undefined;
  if (!member?.isClaimDeleted) return work;
  const voting = members.filter(({ name }) => voters?.includes(name) ?? true);
  const others = voting.filter((other) => other !== member && other.ready && other.status !== undefined);
  if (others.length >= quorumOf(voting.length)) return work;
  const message = `${member.name} is not restarted: ${describeDeletedClaims([member.name])}, and no majority has the data without it. Take a snapshot, and replace that member`;
  // The update releases the lock, so that a restore need not wait for it.
  return {
    operation: operation?.type === 'Update' ? undefined : operation,
    waiting: { reason: 'ClaimDeleted', message },
  };
}

/** The operator does not ask the members of a cluster that is to hibernate, so this reads only their pods. */
export function findHibernationBlock(
  { cluster, pods, disks }: ClusterObserved,
  { formed, size }: ClusterFacts,
): Blocked | undefined {
  if (!formed || cluster.spec.replicas > 0) return undefined;
  const { crash } = profileOf(cluster.spec.engine.type);
  const holders = memberNames(cluster.metadata.name, size).map((name) => {
    const pod = pods.find(({ metadata }) => metadata.name === name);
    const crashes = pod && !podReady(pod) ? endsOf(pod).map(({ message }) => crash(message)) : [];
    const keepsData = hasUsedClaim(disks, name) && !crashes.some(({ verdict, isDiverged }) => verdict ?? isDiverged);
    const claim = holdsDeletedClaim(pod, disks) ? findDeletedClaim(disks, name) : undefined;
    return { name, claimDeletedTime: claim?.metadata.deletionTimestamp, ...(!keepsData && { state: 'Lost' as const }) };
  });
  const doomed = listFatalClaims(holders);
  if (doomed.length === 0) return undefined;
  const words = `the members keep running: ${describeDeletedClaims(doomed)}, so hibernation would lose the data. Delete no pod, and drain no node. Set spec.replicas back to ${size}, and then follow the status`;
  const command = `${kubectlCommand('scale', cluster.kind, namedAs(cluster))} --replicas=${size}`;
  return { reason: 'ClaimDeleted', ...advise(words, command) };
}
