/** Goes through the archives of a cluster that may have a moment, until one of them has it. */
import { describeNearest, MissingChanges } from '../changes/nearest-moments.ts';
import { type Moment, momentMissing } from '../format/moment.ts';
import type { MomentPlan } from '../state/open-history.ts';
import type { Store } from '../stores/store.ts';
import { narrowMoment } from './find-moment.ts';
import { isBadArchive, mostRead } from './newest-first.ts';
import { type PlanOptions, planMoment } from './plan-moment.ts';
import type { Shortfall } from './plans.ts';

export interface ClusterArchives extends PlanOptions {
  readonly store: Store;
  /** `namespace/cluster/`. */
  readonly prefix: string;
}

/**
 * `attempt` opens the history of a plan, and looks for the moment that it is given. If it finds that the archive is bad or lacks the moment, the
 * next plan is tried. `refusals` says why, for the plans before the one that served, and what else is in doubt. Throws `ARCHIVE_MOMENT_MISSING`
 * if none serves.
 */
export async function tryPlans<T>(
  archives: ClusterArchives,
  moment: Moment,
  attempt: (plan: MomentPlan, moment: Moment) => Promise<T>,
): Promise<{ readonly found: T; readonly refusals: readonly string[] }> {
  const refusals: string[] = [];
  const plans = planMoment(archives.store, archives.prefix, moment, archives);
  let wanted = moment;
  let missing: MissingChanges | undefined;
  let next = await plans.next();
  for (; next.done !== true; next = await plans.next()) {
    const plan = next.value;
    // It needs the same revision.
    if (missing !== undefined && plan.changes?.folder === missing.folder) continue;
    try {
      return { found: await attempt(plan, wanted), refusals: [...refusals, ...(plan.notes ?? [])] };
    } catch (error) {
      if (!isBadArchive(error)) throw error;
      // Any other plan would end earlier, or find an earlier deletion.
      if (error instanceof MissingChanges && (moment.kind === 'last' || moment.kind === 'beforeDeletion')) throw error;
      if (error instanceof MissingChanges) missing = error;
      wanted = narrowMoment(wanted, error);
      // The result of a Job has little room, so the last one takes the place of the one before it.
      refusals[Math.min(refusals.length, mostRead - 1)] =
        error instanceof MissingChanges ? error.reason : `${plan.objects[0]}: ${error.message}`;
    }
  }
  const shortfall = next.value;
  if (shortfall?.reason === undefined && missing === undefined)
    throw momentMissing(
      `${refusals.join('; ')}. kubectl raftsman snapshots lists the backups, and raftsman archive log (in the npm package) the changes in one`,
    );
  const { reason = missing?.reason, before = missing?.before, after }: Shortfall = shortfall ?? {};
  const others = refusals.filter((one) => one !== reason);
  throw momentMissing([`${reason}. ${describeNearest({ before, after })}`, ...others].join('; '));
}
