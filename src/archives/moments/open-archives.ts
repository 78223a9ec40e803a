/** Opens a moment, or a span of changes, among the archives of a cluster: for the command line, the plugin and Jobs. */
import type { Moment } from '../format/moment.ts';
import type { MomentPlan } from '../state/open-history.ts';
import type { FoundRevision } from './find-moment.ts';
import { isBadArchive } from './newest-first.ts';
import { type MomentOptions, type OpenedPlan, openMoment, openPlan, type PlanOptions } from './open-moment.ts';
import { extendPlan, planSpan } from './plan-span.ts';
import type { Bound, Span } from './sample-snapshots.ts';
import { type ClusterArchives, tryPlans } from './try-plans.ts';

type Opening = ClusterArchives & MomentOptions;

/**
 * The notes are about the moment, and then about the archives. Throws as `tryPlans` does.
 * `until`: the history goes on to there, as far as the archived changes are unbroken.
 */
export async function openAmongArchives(
  opening: Opening,
  moment: Moment,
  until?: Bound,
): Promise<OpenedPlan & FoundRevision> {
  const { found, refusals, warnings } = await tryPlans(opening, moment, (plan, wanted) =>
    openMoment(opening.store, plan, wanted, opening),
  );
  const opened = until ? await extend(opening, found, until) : found;
  return { ...opened, notes: [...(opened.notes ?? []), ...refusals, ...warnings] };
}

async function extend(opening: Opening, found: OpenedPlan & FoundRevision, until: Bound) {
  const { store, prefix } = opening;
  const { plan, revision, notes = [] } = found;
  const longer = await extendPlan(store, prefix, plan, until, opening).catch((error) =>
    found.close().then(() => Promise.reject(error)),
  );
  if (longer === undefined) return found;
  // Each history takes as much temporary space as the cluster has data.
  await found.close();
  const timesFor = 'time' in until ? toMoment(until) : undefined;
  const reopen = async (tried: MomentPlan, ...more: string[]) => ({
    ...(await openMoment(store, tried, toMoment({ revision }), { ...opening, timesFor })),
    notes: [...notes, ...more],
  });
  return reopen(longer).catch((error) => (isBadArchive(error) ? reopen(plan, error.message) : Promise.reject(error)));
}

/**
 * The history that `planSpan` chooses. Undefined if there is no archive. `tell` gets its notes before it is read, since
 * they may explain a failure.
 */
export async function openSpan(
  opening: ClusterArchives & PlanOptions,
  span: Span,
  tell: (note: string) => void,
): Promise<OpenedPlan | undefined> {
  const { store, prefix } = opening;
  const plan = await planSpan(store, prefix, span, opening);
  for (const note of plan?.notes ?? []) tell(note);
  // A list keeps few of its times in memory, and only that of its beginning stays exact.
  const timesFor: Moment = span.since ? toMoment(span.since) : { kind: 'last' };
  return plan && openPlan(store, plan, { ...opening, timesFor });
}

export const toMoment = (bound: Bound): Moment =>
  'time' in bound ? { kind: 'time', time: bound.time } : { kind: 'revision', revision: bound.revision };
