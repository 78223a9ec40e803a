/**
 * Plans the histories that a user looks at without naming one moment. Unlike the moment `last`, they skip no writes,
 * and take the newest history if two fit.
 */

import { coverRevisions } from '../changes/change-chain.ts';
import type { StoredChanges } from '../changes/list-changes.ts';
import { formatMoment } from '../changes/nearest-moments.ts';
import type { MomentPlan } from '../state/open-history.ts';
import { readFacts } from '../stores/archive-facts.ts';
import { findCold } from '../stores/cold-objects.ts';
import { judgeUse } from '../stores/judge-use.ts';
import type { Store } from '../stores/store.ts';
import { avoidDamaged } from './avoid-damaged.ts';
import { chooseHistory, findNamed, type HistoryHints } from './choose-history.ts';
import { type ClusterPast, expectNoNewerCold, findHistoryOf, type PastOptions, readPast } from './cluster-past.ts';
import { readExaminedPast } from './examined-past.ts';
import type { ClusterHistory } from './histories.ts';
import { describeEmptyStarts, withoutEmptyStarts } from './kubernetes-histories.ts';
import { withoutOtherClusters } from './other-clusters.ts';
import { findEnd, planBehind } from './plans.ts';
import { type Bound, isBefore, type Span } from './sample-snapshots.ts';

/**
 * One unbroken history that ends at `until`, or with the newest change, and goes back to `since` if it can. Without
 * archived changes it is the newest archive in the store's list, unless that is outvoted: a user has to learn that it
 * is bad, and can read one that another program has written. Undefined if there is no archive.
 */
export async function planSpan(
  store: Store,
  prefix: string,
  { since, until }: Span,
  options: PastOptions & HistoryHints,
): Promise<MomentPlan | undefined> {
  const past = await (until === undefined ? readExaminedPast : readPast)(store, prefix, options);
  const kept = withoutEmptyStarts(past.histories);
  const readable = past.histories.filter(({ snapshots }) => snapshots.length > 0);
  const named = findNamed(readable, options.clusterId);
  const own = options.running ? withoutOtherClusters(readable, options.running, until === undefined) : readable;
  const history =
    named ??
    findHistory(
      own.filter((history) => kept.includes(history)),
      until,
    );
  const others = readable.filter((other) => other !== history).map(({ id }) => id);
  const notes = [...past.notes, ...describeEmptyStarts(past.histories)];
  if (history && !named && others.length > 0)
    notes.push(
      `history ${history.id} is read. To see another one, add --cluster-id with ${others.slice(0, 5).join(' or ')}`,
    );
  const { folder, snapshots } = kept[0] ?? {};
  if (!named && until === undefined && folder && snapshots?.length === 0)
    notes.push(`no snapshot leads to the newest changes, in ${folder.folder}`);
  const { signal } = options;
  const { newestArchive: newest } = past;
  const isAlone = history === undefined || (others.length === 0 && past.histories.every((known) => !known.folder));
  if (isAlone && newest && judgeUse({ facts: await readFacts(store, newest, { signal }) }).moments !== 'No')
    return preferSound(past, { objects: [newest.key], notes });
  if (history === undefined) return undefined;
  const plan = await planWithin(past, history, { since, until }, notes, (some) => findCold(store, some, { signal }));
  if (until === undefined) expectNoNewerCold(past, plan, options.clusterId);
  return preferSound(past, plan);
}

async function preferSound(past: ClusterPast, plan: MomentPlan): Promise<MomentPlan> {
  const { found, notes, warnings } = await avoidDamaged(past, plan, { kind: 'last' }, async (opened) => opened);
  return { ...found, notes: [...(plan.notes ?? []), ...notes, ...warnings] };
}

/**
 * The plan of a moment, with the archived changes after it as far as they are unbroken, up to `until`. Undefined if
 * there are none.
 */
export async function extendPlan(
  store: Store,
  prefix: string,
  { objects: [key], changes }: MomentPlan,
  until: Bound,
  options: PastOptions,
): Promise<MomentPlan | undefined> {
  const past = await readPast(store, prefix, options);
  const { folder, snapshots = [] } = findHistoryOf(past, key) ?? {};
  const base = snapshots.find((snapshot) => snapshot.key === key);
  if (!folder || !base) return undefined;
  const reach = await past.reach(folder, base, ({ last, safeUntil }) =>
    'time' in until ? safeUntil >= until.time : last >= until.revision,
  );
  const last = 'time' in until ? reach.last : Math.min(reach.last, until.revision);
  return last > (changes?.until ?? base.revision) ? planBehind(base, reach, last) : undefined;
}

function findHistory(all: readonly ClusterHistory[], until: Bound | undefined): ClusterHistory | undefined {
  if (until === undefined || all.length === 0) return all[0];
  if ('time' in until) return all.find(({ first }) => first.time <= until.time) ?? all.at(-1);
  return chooseHistory(all, { kind: 'revision', ...until }, {})[0]!.history;
}

async function planWithin(
  past: ClusterPast,
  { snapshots, folder }: ClusterHistory,
  { since, until }: Span,
  notes: string[],
  selectCold: (objects: readonly StoredChanges[]) => Promise<StoredChanges[]>,
): Promise<MomentPlan> {
  if (folder === undefined)
    return {
      objects: [(snapshots.findLast((snapshot) => until && !isBefore(snapshot, until)) ?? snapshots[0]!).key],
      notes,
    };
  /** The newest snapshots, down to the first one before the bound. */
  const downTo = (bound: Bound | undefined) =>
    snapshots.slice(
      0,
      snapshots.findIndex((snapshot) => bound === undefined || isBefore(snapshot, bound)) + 1 || undefined,
    );
  const known = downTo(until);
  let base = known.at(-1)!;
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
    const all = downTo(since);
    const { revision } = base;
    const older = all.slice(known.length).filter((archive) => archive.revision <= revision);
    let coldKey: string | undefined;
    // From the oldest on, and past each gap and each cold object.
    for (let from = 0; older.length > 0;) {
      const candidate = older.pop()!;
      if (candidate.revision < from) continue;
      const its = await past.reach(folder, candidate, (some) => some.last >= last);
      from = its.last + 1;
      if (its.last < last) continue;
      const cold = (await selectCold(coverRevisions(its.objects, candidate.revision, last) ?? [])).at(-1);
      if (cold || candidate.isCold) {
        [from, coldKey] = [cold?.last ?? 0, (cold ?? candidate).key];
        continue;
      }
      [base, reach] = [candidate, its];
      break;
    }
    if (coldKey !== undefined)
      notes.push(
        `these changes begin at ${formatMoment(base)}. To see earlier ones, thaw the objects in cold storage, such as ${coldKey}`,
      );
    else if (!isBefore(base, since) && all.at(-1) !== base)
      notes.push(
        `these changes are unbroken from ${formatMoment(base)} on. To see earlier ones, add --until with an earlier time`,
      );
  }
  return { ...planBehind(base, reach, last), notes };
}
