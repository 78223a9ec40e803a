/** Whether a majority of the members is left after the loss of one place, such as a node or a zone. */
import type { AnyCluster, MemberStatus } from '../../api/cluster.ts';
import { quorumOf } from '../../engines/engine.ts';

export interface Place {
  readonly name: string;
  readonly members: readonly MemberStatus[];
}

export const listVoters = ({ status }: AnyCluster): readonly MemberStatus[] =>
  (status?.members ?? []).filter(({ role, state }) => role !== 'Learner' && state !== 'Learning');

/** How many of these voters may fail. */
export const countSpare = (voters: readonly MemberStatus[]): number => voters.length - quorumOf(voters.length);

/** The fullest place comes first. Members without a place are left out. */
export function groupByPlace(
  members: readonly MemberStatus[],
  placeOf: (member: MemberStatus) => string | undefined,
): Place[] {
  return [...new Set(members.flatMap((member) => placeOf(member) ?? []))]
    .map((name) => ({ name, members: members.filter((member) => placeOf(member) === name) }))
    .sort((a, b) => b.members.length - a.members.length);
}

/** The node whose loss stops writes, in a cluster that could survive the loss of a member. */
export function findCrowdedNode(cluster: AnyCluster): Place | undefined {
  const voters = listVoters(cluster);
  const [fullest] = groupByPlace(voters, ({ node }) => node);
  return voters.length >= 3 && fullest && fullest.members.length > countSpare(voters) ? fullest : undefined;
}
