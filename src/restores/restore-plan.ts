/**
 * Plans what to do for a RaftRestore. Pure.
 *
 * The archive is verified whole before anything is created. After that, the data of every member are compared with it.
 * Success is reported only then, and once the cluster accepts writes.
 */
import { productOf } from '../api/cluster.ts';
import { isTrue } from '../api/conditions.ts';
import type { RaftRestore } from '../api/restore.ts';
import { expiries } from '../controllers/job-state.ts';
import { mayHaveRun, pastOf } from '../controllers/outcome.ts';
import { note } from '../runtime/event-words.ts';
import { restoringInto } from './in-place/in-place-plan.ts';
import { restoring } from './new-cluster/new-cluster-plan.ts';
import { restoringProduct } from './product/product-plan.ts';
import { ends, waits } from './restore-status.ts';
import type { RestoreAction, RestoreObserved, RestorePlan } from './restore-types.ts';
import { sourceOf, whatIsThere } from './source/named-archive.ts';
import { verifying } from './source/verifying-archive.ts';

export function planRestore(observed: RestoreObserved, now: Date): RestorePlan {
  const { restore } = observed;
  const past = pastOf<RaftRestore>(restore);
  if (past) return hasRun(observed, past, now);
  const doubt = restore.status?.conditions === undefined ? mayHaveRun(restore) : undefined;
  if (doubt !== undefined) {
    const message = `this restore may have run before, and how it ended is unknown: ${doubt}. Nothing was done, and ${whatIsThere(observed)}. To restore now, create another RaftRestore`;
    return ends(observed, 'Rejected', message, now);
  }
  const product = restore.spec.target.cluster && productOf(observed.target);
  if (product || restore.status?.sending) return restoringProduct(observed, product, now);
  if (restore.spec.target.cluster) return restoringInto(observed, now);
  const source = sourceOf(observed);
  if (source.kind === 'waits') return waits(observed, source.reason, source.message, now);
  if (source.kind === 'rejected') return ends(observed, 'Rejected', source.message, now);
  return isTrue(restore.status?.conditions, 'Verified')
    ? restoring(observed, source.archive, now)
    : verifying(observed, source.archive, now);
}

function hasRun(
  { jobs }: RestoreObserved,
  { kind, write }: NonNullable<ReturnType<typeof pastOf<RaftRestore>>>,
  now: Date,
) {
  const actions: RestoreAction[] = write ? [{ kind: 'status', status: write }] : [];
  if (kind === 'returned') {
    const text =
      'this restore ran before the object was deleted and created again. It has its status back, and nothing is restored. To restore again, create a RaftRestore with another name';
    actions.push({ kind: 'event', event: note('RestoreReturned', 'Restore', text) });
  }
  return { actions: [...actions, ...expiries(jobs, now)] };
}
