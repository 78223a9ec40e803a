/**
 * What `raftsman job put-back` does. The model has no keys, so a plan is one write, and its hash follows from the two
 * histories.
 */
import type { RequestOf } from '../../../../src/archives/contract/job-requests.ts';
import type { PutBackResult } from '../../../../src/archives/contract/job-result.ts';
import { upTo } from './history.ts';
import { hasRevision, type State } from './state.ts';

/** One in so many writes of clients changes a selected key, and with it the plan. */
const SELECTED_EVERY = 4;

/** `write`: writes the plan with this hash, and returns the cluster's revision afterwards. */
export function putBack(
  { acknowledge: acknowledged }: RequestOf<'put-back'>,
  source: Omit<PutBackResult, 'putBack'> & { readonly revision: number },
  live: State,
  write: (plan: string) => number,
): PutBackResult {
  const { revision, key, checksum, lineage } = source;
  const base = acknowledged && hasRevision(live, acknowledged.base) ? acknowledged.base : live.revision;
  const acknowledge = `${revision}-${Math.floor(upTo(live.history, base).keys / SELECTED_EVERY)}`;
  const comesBack = revision === base ? [] : [{ kind: 'Created', count: 1 }];
  const plan = { revision, base, acknowledge, isAtomic: true, comesBack, leftOut: [], warnings: [] };
  const where = { key, ...(checksum !== undefined && { checksum }), ...(lineage !== undefined && { lineage }) };
  if (acknowledged?.plan !== acknowledge) return { ...where, putBack: plan };
  const counts = { count: 1, alreadyThere: 0, keptNewer: 0, goneAgain: 0, changedByOthers: 0 };
  return { ...where, putBack: { ...plan, written: { ...counts, lastRevision: write(acknowledge) } } };
}
