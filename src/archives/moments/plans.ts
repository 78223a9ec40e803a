/** What the planners of all kinds of moments share. */
import type { RevisionTime } from '../../base/revision-times.ts';
import type { Reach } from '../changes/find-reach.ts';
import type { Nearest } from '../changes/nearest-moments.ts';
import type { MomentPlan } from '../state/open-history.ts';
import type { Candidate } from './histories.ts';

/**
 * What the pod that archives changes has last reported. The store learns that of a quiet cluster only every few
 * minutes.
 */
export interface SafePoint extends RevisionTime {
  readonly folder: string;
}

/** Why the archived changes lack a moment. */
export interface Shortfall extends Nearest {
  /** Absent if only a plan's own refusal can tell. */
  readonly reason?: string;
}

/**
 * The likeliest plan first. It ends with what a user is told if none has served, unless the cluster has no archived
 * changes.
 */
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

/** Adds the marker that the pod has not written yet. Only the names of markers are read. */
export function withReport(reach: Reach, safe: SafePoint | undefined): Reach {
  const { folder, last, objects } = reach;
  if (safe?.folder !== folder || safe.revision !== last || safe.time <= reach.safeUntil) return reach;
  const marker = { key: '', sizeBytes: 0, random: '', folder, first: last + 1, last, safeUntil: safe.time };
  return { ...reach, safeUntil: safe.time, objects: [...objects, marker] };
}
