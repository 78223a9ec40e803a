/** Goes through the archives of a cluster that may have a moment, until one of them has it. */
import { type Moment, momentMissing } from '../format/moment.ts';
import type { Keys } from '../format/types.ts';
import { isBadArchive } from '../state/newest-first.ts';
import { type MomentPlan, planMoment } from '../state/plan-moment.ts';
import type { Store } from '../stores/store.ts';
import { narrowMoment } from './find-moment.ts';

export interface ClusterArchives {
  readonly store: Store;
  /** `namespace/cluster/`. */
  readonly prefix: string;
  /** For archives that are encrypted. */
  readonly keys?: Keys | undefined;
  readonly signal: AbortSignal;
}

/**
 * `attempt` opens the history of a plan, and looks for the moment that it is given. If it finds that the archive is bad or lacks the moment, the
 * next plan is tried. `refusals` says why, for each plan before the one that served. Throws `ARCHIVE_MOMENT_MISSING` if none serves.
 */
export async function tryPlans<T>(
  archives: ClusterArchives,
  moment: Moment,
  attempt: (plan: MomentPlan, moment: Moment) => Promise<T>,
): Promise<{ readonly found: T; readonly refusals: readonly string[] }> {
  const refusals: string[] = [];
  let wanted = moment;
  for (const plan of await planMoment(archives.store, archives.prefix, moment, archives)) {
    try {
      return { found: await attempt(plan, wanted), refusals };
    } catch (error) {
      if (!isBadArchive(error)) throw error;
      wanted = narrowMoment(wanted, error);
      refusals.push(`${plan.objects[0]}: ${error.message}`);
    }
  }
  throw momentMissing(
    `${refusals.join('; ')}. kubectl raftsman snapshots lists the backups, and raftsman archive log (in the npm package) the changes in one`,
  );
}
