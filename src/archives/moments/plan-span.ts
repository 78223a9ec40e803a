/** Plans the histories that a user looks at without naming one moment. Unlike the moment `last`, they skip and refuse nothing. */
import { formatMoment } from '../changes/nearest-moments.ts';
import type { MomentPlan } from '../state/open-history.ts';
import type { Store } from '../stores/store.ts';
import { survey } from '../stores/survey-archives.ts';
import { type Candidate, ClusterPast, type PastOptions } from './cluster-past.ts';
import { findEnd, planBehind } from './plans.ts';

type Bound = { readonly revision: number } | { readonly time: number };

export interface Span {
  readonly since?: Bound | undefined;
  readonly until?: Bound | undefined;
}

const isBefore = (one: Candidate, bound: Bound): boolean =>
  'time' in bound ? one.time <= bound.time : one.revision < bound.revision;

/**
 * One unbroken history that ends at `until`, or with the newest change, and goes back to `since` if it can. Without archived changes it is
 * the newest archive in the store's list: a user has to learn that it is bad, and can read one that another program has written. Undefined if
 * there is no archive.
 */
export async function planSpan(
  store: Store,
  prefix: string,
  { since, until }: Span,
  options: PastOptions,
): Promise<MomentPlan | undefined> {
  const past = await ClusterPast.open(store, prefix, options);
  const plan = past.folders.length === 0 ? undefined : await planWithChanges(past, { since, until });
  if (plan !== undefined) return plan;
  const [newest] = (await survey(store, { prefix, most: 1, signal: options.signal })).newest;
  return newest && { objects: [newest.key], notes: past.notes };
}

async function planWithChanges(past: ClusterPast, { since, until }: Span): Promise<MomentPlan | undefined> {
  const known = await past.readUntil((some) => until === undefined || isBefore(some.at(-1)!, until));
  let base = known.at(-1);
  const folder = base && past.findHome(base);
  if (base === undefined) return undefined;
  const [newest = folder] = past.folders;
  const notes =
    until === undefined && newest !== undefined && newest !== folder && newest.start.time > base.time
      ? [`no snapshot leads to the newest changes, in ${newest.folder}`]
      : [];
  if (folder === undefined) return { objects: [base.key], notes };
  const isEnough = ({ last, safeUntil }: { last: number; safeUntil: number }) =>
    until !== undefined && ('time' in until ? safeUntil >= until.time : last >= until.revision);
  let reach = await past.reach(folder, base, isEnough);
  const last =
    until && 'revision' in until ? Math.max(base.revision, Math.min(reach.last, until.revision)) : reach.last;
  if (!isEnough(reach) && reach.beyond.length > 0)
    notes.push(
      `the archived changes have a gap after ${formatMoment(findEnd(base, reach))}, so later ones are left out`,
    );
  if (since !== undefined && !isBefore(base, since)) {
    const all = await past.readUntil((some) => isBefore(some.at(-1)!, since));
    const { revision } = base;
    const older = all.slice(known.length).filter((one) => past.fits(one, folder) && one.revision <= revision);
    // From the oldest on, and past each gap.
    for (let from = 0; older.length > 0; ) {
      const candidate = older.pop()!;
      if (candidate.revision < from) continue;
      const its = await past.reach(folder, candidate, (some) => some.last >= last);
      from = its.last + 1;
      if (its.last < last) continue;
      [base, reach] = [candidate, its];
      break;
    }
    if (!isBefore(base, since) && all.at(-1) !== base)
      notes.push(
        `these changes are unbroken from ${formatMoment(base)} on. To see earlier ones, add --until with an earlier time`,
      );
  }
  return { ...planBehind(base, reach, last), notes };
}
