/** What the planners of all kinds of moments share. */
import type { Reach } from '../changes/find-reach.ts';
import type { Nearest } from '../changes/nearest-moments.ts';
import type { MomentPlan } from '../state/open-history.ts';
import type { Candidate } from './histories.ts';

/** Why the archived changes lack a moment. */
export interface Shortfall extends Nearest {
  /** Absent if only a plan's own refusal can tell. */
  readonly reason?: string;
}

/** The likeliest plan first. It ends with what a user is told if none has served, unless the cluster has no archived changes. */
export type Plans = AsyncGenerator<MomentPlan, Shortfall | undefined, undefined>;

/** The base, and the changes behind it up to a revision. */
export function planBehind(base: Candidate, { folder, objects }: Reach, until: number): MomentPlan {
  return { objects: [base.key], ...(until > base.revision && { changes: { folder, objects, until } }) };
}

/** The last moment that a base and its changes give. */
export const findEnd = (base: Candidate, { last, safeUntil }: Reach) => ({
  revision: last,
  time: last === base.revision ? Math.max(base.time, safeUntil) : safeUntil,
});
