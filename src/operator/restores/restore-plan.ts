/**
 * Plans what to do for a RaftRestore: chooses its kind, whose folder has the plan.
 *
 * The archive is verified whole before anything is created. After that, the data of every member are compared with it.
 * Success is reported only then, and once the cluster accepts writes.
 */

import { productOf } from '../../api/cluster.ts';
import { isPutBack, type RaftRestore } from '../../api/restore.ts';
import { deleteServers } from '../archive-server/server-plan.ts';
import { mayHaveRun, pastOf } from '../resources/conditions/outcome.ts';
import { note } from '../runtime/event-words.ts';
import type { ExistingObserved } from './existing-cluster/existing-cluster.ts';
import { planInPlace } from './in-place/in-place-plan.ts';
import { whatIsThere } from './new-cluster/cluster-name.ts';
import { isForFirstStart, planFirstStart } from './new-cluster/first-start.ts';
import { planNewCluster } from './new-cluster/new-cluster-plan.ts';
import type { NewClusterObserved } from './new-cluster/new-cluster-types.ts';
import { planIntoProduct } from './product/product-plan.ts';
import { planPutBackRestore } from './put-back/put-back-plan.ts';
import { expireJobs } from './put-back/put-back-status.ts';
import type { PutBackFacts } from './put-back/put-back-types.ts';
import { planEnd, planWait } from './restore-status.ts';
import type { RestoreAction, RestoreObserved, RestorePlan } from './restore-types.ts';
import { askAfterDrop } from './source/after-drop.ts';
import { freeDeletedDisks } from './source/deleted-disks.ts';

/** The controller observes the facts of one kind. Those of the others are empty. */
export type AnyRestoreObserved = NewClusterObserved & ExistingObserved & PutBackFacts;

export function planRestore(observed: AnyRestoreObserved, now: Date): RestorePlan {
  const plan = planByKind(observed, now);
  const needed = plan.actions.find((action) => action.kind === 'createServer')?.server.name;
  return {
    ...plan,
    actions: [...plan.actions, ...deleteServers(observed, needed), ...freeDeletedDisks(observed, now)],
  };
}

function planByKind(observed: AnyRestoreObserved, now: Date): RestorePlan {
  const { restore } = observed;
  const past = pastOf<RaftRestore>(restore);
  if (past) return planAfterEnd(observed, past, now);
  const earlierRun = restore.status?.conditions === undefined ? mayHaveRun(restore) : undefined;
  if (earlierRun !== undefined) {
    const message = `this restore may have run before, and how it ended is unknown: ${earlierRun}. Nothing was done${isPutBack(restore) ? '' : `, and ${whatIsThere(observed)}`}. To restore now, create another RaftRestore`;
    return planEnd(observed, 'Rejected', message, now);
  }
  if (isPutBack(restore)) return planPutBackRestore(observed, now);
  // With a part of its source, it might take other data than the user means. Once it has its archive, it continues.
  const { unknownFields } = restore.metadata;
  if (unknownFields !== undefined && (restore.status?.archive ?? restore.status?.replacement) === undefined)
    return planWait(observed, 'SpecNotKnown', unknownFields, now);
  const question = askAfterDrop(observed, now);
  if (question) return question;
  if (!restore.spec.target.cluster) return planNewCluster(observed, now);
  if (isForFirstStart(restore, observed.target)) return planFirstStart(observed, now);
  const product = productOf(observed.target);
  return product || restore.status?.sending ? planIntoProduct(observed, product, now) : planInPlace(observed, now);
}

function planAfterEnd(
  { restore, jobs }: RestoreObserved,
  { kind, write }: NonNullable<ReturnType<typeof pastOf<RaftRestore>>>,
  now: Date,
) {
  const actions: RestoreAction[] = write ? [{ kind: 'status', status: write }] : [];
  if (kind === 'returned') {
    const text =
      'this restore ran before the object was deleted and created again. It has its status back, and nothing is restored. To restore again, create a RaftRestore with another name';
    actions.push({ kind: 'event', event: note('RestoreReturned', 'Restore', text) });
  }
  return { actions: [...actions, ...expireJobs(restore, jobs, now)] };
}
