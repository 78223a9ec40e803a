/**
 * Whether two RaftClusters describe the same members. Their IDs alone do not tell, since all etcds that were started
 * without settings have the same ones. So the progress of the members at each of their answers is compared.
 */
import type { MemberStatus } from '../../../engines/engine.ts';

/** The progress of a member when it answered. */
export interface Heard extends Pick<MemberStatus, 'memberId' | 'term' | 'index'> {
  readonly at: number;
}

/** If one answer came this long before another, it had arrived before the other was requested. */
export const SURELY_BEFORE_MS = 2_500;
/**
 * How many answers of each member are kept: enough to have one of the other RaftCluster in between, and to notice that
 * the member was set up again.
 */
const KEPT = 4;
/**
 * Answers of one member that come closer together are dropped. Otherwise, a member with two addresses would have only
 * recent answers.
 */
const APART_MS = 2_000;
/**
 * If the members of one RaftCluster have not answered for this long, while those of the other did, it cannot be used
 * for a compaction.
 */
const SILENT_MS = 7_500;

type Place = Pick<MemberStatus, 'term' | 'index'>;

export function isBehind(place: Place, other: Place): boolean {
  return place.term === other.term ? place.index < other.index : place.term < other.term;
}

/** Adds an answer to `all`, oldest first. */
export function withAnswer(all: readonly Heard[], answer: Heard): readonly Heard[] {
  const own = all.filter(({ memberId }) => memberId === answer.memberId);
  if (answer.at - (own.at(-1)?.at ?? -APART_MS) < APART_MS) return all;
  return [...all.filter((earlier) => own.length < KEPT || earlier !== own[0]), answer];
}

/**
 * A member is never behind what it has reported before, whichever RaftCluster it answered. Undefined: not known yet.
 */
export function areSame(own: readonly Heard[], others: readonly Heard[]): boolean | undefined {
  const first = own[0]?.at ?? 0;
  const last = own.at(-1)?.at ?? 0;
  if (last - first > SILENT_MS && others.every(({ at }) => at < first)) return false;
  const common = others.find(({ memberId }) => own.some((answer) => answer.memberId === memberId));
  // Each RaftCluster may reach other members of one cluster.
  if (common === undefined) return own.length < KEPT || others.length < KEPT ? undefined : true;
  const isOfIt = ({ memberId }: Heard) => memberId === common.memberId;
  const mine = own.filter(isOfIt);
  const theirs = others.filter(isOfIt);
  // For a moment, a member that has just started is behind its earlier answers.
  if ([mine, theirs].some((all) => all.some((answer, at) => at > 0 && isBehind(answer, all[at - 1]!))))
    return undefined;
  let wasBetween = false;
  for (const answer of theirs) {
    const before = mine.findLast(({ at }) => answer.at - at > SURELY_BEFORE_MS);
    const after = mine.find(({ at }) => at - answer.at > SURELY_BEFORE_MS);
    if ((before && isBehind(answer, before)) || (after && isBehind(after, answer))) return false;
    wasBetween ||= before !== undefined && after !== undefined;
  }
  return wasBetween ? true : undefined;
}
