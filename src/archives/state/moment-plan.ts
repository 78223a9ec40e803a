/** What a moment is read from. */
import type { Reach } from '../changes/find-reach.ts';
import type { Nearest } from '../changes/nearest-moments.ts';
import type { PlannedChanges } from './apply-changes.ts';
import type { Candidate, Sample } from './cluster-past.ts';

export interface MomentPlan {
  /** The key of the archive that the history begins with. */
  readonly objects: readonly [string];
  /** The archived changes that lead from that archive to the moment. Absent if the archive itself has the moment. */
  readonly changes?: PlannedChanges;
  /** When revisions were reached, as other archives of the cluster tell. */
  readonly samples?: readonly Sample[];
  /** The time that the changes were chosen for. They are refused if the clocks leave in doubt which revision it means. */
  readonly time?: number;
  /** What a user has to know if this plan serves. */
  readonly notes?: readonly string[];
}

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
