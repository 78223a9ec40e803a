/** How much a restore puts back, for its status and for lists. */
import { isPutBack, type RaftRestore } from '../../../api/restore.ts';
import { counted } from './units.ts';

/** `29 objects`, or `keys` unless a plan writes some. Undefined for a restore of all data. */
export function describePart(run: RaftRestore, putBack = run.status?.putBack): string | undefined {
  if (!isPutBack(run)) return undefined;
  const what = run.spec.target.keys ? 'key' : 'object';
  const planned = putBack?.comesBack?.reduce((sum, { count }) => sum + count, 0);
  return planned ? counted(planned, what) : `${what}s`;
}
