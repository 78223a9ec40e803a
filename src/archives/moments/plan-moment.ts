/** Chooses the objects in a store that lead to a moment of a cluster: a snapshot, and the changes behind it. `openHistory` reads them. */
import type { Restores } from '../../base/given-up.ts';
import { revisionStep } from '../../base/lineage.ts';
import { formatMoment, type NearMoment } from '../changes/nearest-moments.ts';
import { type Moment, momentMissing } from '../format/moment.ts';
import { findLead } from '../state/clock-skew.ts';
import type { MomentPlan } from '../state/open-history.ts';
import type { Store } from '../stores/store.ts';
import { type Candidate, ClusterPast, type Folder, type PastOptions } from './cluster-past.ts';
import { mostRead } from './newest-first.ts';
import { planLast } from './plan-last.ts';
import { findEnd, type Plans, planBehind, type Shortfall } from './plans.ts';

export interface PlanOptions extends PastOptions {
  /** For the moment `last`: what the cluster remembers, if it still exists. */
  readonly restores?: Restores | undefined;
}

/** How many snapshots before a moment are tried as the base of its changes. */
const mostBases = 3;

/**
 * Only its history shows whether a plan has the moment, or whether that was compacted. So each plan is made when the one before it has failed.
 * `prefix`: `namespace/cluster/`. Throws `ARCHIVE_MOMENT_MISSING` if no archive can have the moment.
 */
export async function* planMoment(store: Store, prefix: string, moment: Moment, options: PlanOptions): Plans {
  const past = await ClusterPast.open(store, prefix, options);
  if ((await past.readUntil(() => true)).length === 0)
    throw momentMissing(`${store.location} has no archive of ${prefix.slice(0, -1)}`);
  const plans = choosePlans(past, moment, options);
  for (;;) {
    const next = await plans.next();
    if (next.done === true) return next.value;
    yield { ...next.value, notes: [...past.notes, ...(next.value.notes ?? [])] };
  }
}

function choosePlans(past: ClusterPast, moment: Moment, { restores }: PlanOptions): Plans {
  switch (moment.kind) {
    case 'revision':
      return planRevision(past, moment.revision);
    case 'time':
      return planTime(past, moment.time);
    case 'beforeDeletion':
      return planDeletion(past);
    case 'last':
      return planLast(past, restores);
  }
}

const planAlone = (archives: readonly Candidate[], samples: MomentPlan['samples']): MomentPlan[] =>
  archives.slice(0, mostRead).map(({ key }) => ({ objects: [key], samples }));

async function* planRevision(past: ClusterPast, revision: number): Plans {
  const contains = (one: Candidate) => one.revision >= revision;
  // A cluster that was created again begins with low revisions. So archives before it may contain a higher one.
  const readAround = () => past.readUntil((known) => !contains(known.at(-1)!) && known.some(contains));
  const folder = await findFolder(past, revision);
  if (folder === undefined) {
    const known = await readAround();
    if (!known.some(contains)) return refuseTooNew(past, known[0]!, `revision ${revision}`);
    // The older an archive is, the less was compacted after the moment.
    yield* planAlone(known.filter(contains).toReversed(), known);
    const reason = `revision ${revision} is before the archived changes begin`;
    const before = contains(known.at(-1)!) ? undefined : known.at(-1);
    return past.folders.length === 0
      ? undefined
      : { reason, before, after: findBeginning(known.findLast(contains), revision) };
  }
  const isBase = (one: Candidate) => !contains(one) && past.fits(one, folder);
  const known = await past.readUntil((some) => some.filter(isBase).length === mostBases);
  // In a history that has ended, the same number meant other data.
  const isEarlier = (one: Candidate) => one.time < folder.start.time && past.findHome(one) !== folder;
  const isLater = (one: Candidate) =>
    one.time > folder.start.time && past.findHome(one) !== folder && one.revision - revision < revisionStep / 2;
  const containing = known.filter((one) => contains(one) && !isEarlier(one));
  const later = containing.filter(isLater);
  if (later.length > 0) {
    yield* planAlone(later.toReversed(), known);
    return undefined;
  }
  const uncompacted = containing.filter(({ oldest = 0 }) => oldest <= revision).toReversed();
  const exact = uncompacted.filter((one) => one.revision === revision).slice(-1);
  yield* planAlone(exact, known);
  let before: NearMoment | undefined;
  let isReached = false;
  for (const base of known.filter(isBase)) {
    const reach = await past.reach(folder, base, ({ last }) => last >= revision);
    if (reach.last < revision) {
      // An older snapshot would need the same revisions.
      before = findEnd(base, reach);
      break;
    }
    isReached = true;
    yield planBehind(base, reach, revision);
  }
  yield* planAlone(
    uncompacted.filter((one) => one !== exact[0]),
    known,
  );
  const after = findBeginning(containing.at(-1), revision);
  return isReached ? { after } : describeShortfall(`revision ${revision}`, before, after);
}

/** The newest history that had this revision, or whose changes end nearest before it. */
async function findFolder(past: ClusterPast, revision: number): Promise<Folder | undefined> {
  const begun = past.folders.filter(({ start }) => start.revision < revision);
  for (const folder of begun) {
    const { objects, beyond } = await past.reach(folder, { revision, time: 0 }, () => true);
    if (objects.length + beyond.length > 0) return folder;
  }
  return begun[0];
}

async function* planTime(past: ClusterPast, time: number): Plans {
  const isBefore = (one: Candidate) => one.time <= time;
  const bases = past.folders.length === 0 ? 1 : mostBases;
  const known = await past.readUntil((some) => some.filter(isBefore).length === bases);
  const later = known.filter((one) => !isBefore(one)).toReversed();
  const earlier = known.filter(isBefore);
  const what = new Date(time).toISOString();
  let end: (NearMoment & { readonly time: number; readonly clusterId: string }) | undefined;
  let isReached = false;
  for (const base of earlier)
    for (const folder of past.folders.filter((one) => past.fits(base, one))) {
      const reach = await past.reach(folder, base, (some) => some.safeUntil >= time + findLead(some.objects));
      // By a clock that was ahead, the moment may be later.
      const latest = Math.max(time, Math.min(reach.safeUntil, time + findLead(reach.objects)));
      const safe = reach.objects.filter(({ safeUntil }) => safeUntil >= latest);
      if (safe.length === 0) {
        const { revision, time: safeUntil } = findEnd(base, reach);
        const isFollowed = reach.objects.length + reach.beyond.length > 0;
        if (isFollowed && safeUntil > (end?.time ?? 0))
          end = { revision, time: safeUntil, clusterId: folder.clusterId };
        continue;
      }
      isReached ||= past.findHome(base) === folder;
      const until = safe.reduce((least, { last }) => Math.min(least, last), reach.last);
      // Nothing has changed from the snapshot until then.
      const samples = [{ ...base, time: safe.find(({ last }) => last === until)!.safeUntil }];
      yield { ...planBehind(base, reach, until), time, ...(until === base.revision && { samples }) };
    }
  if (!isReached && end === undefined) {
    const [first, ...newer] = later;
    if (first === undefined) return refuseTooNew(past, known[0]!, 'that time');
    // At the requested time, nothing may have changed since the archive before.
    yield* planAlone([first, ...earlier.slice(0, 1), ...newer], known);
    return past.folders.length === 0 ? undefined : describeShortfall(what, earlier[0], first);
  }
  // Where the archived changes fall short, only the own history of a later snapshot has the moment. The end of the changes must not stand in for it.
  yield* planAlone(later, []);
  const after = findBeginning(later[0], end?.revision ?? Number.POSITIVE_INFINITY);
  return isReached ? { after } : describeShortfall(what, end, after);
}

/** The newest deletion counts. So each snapshot is read with the changes up to the next one, from the newest on. */
async function* planDeletion(past: ClusterPast): Plans {
  const samples = await past.readUntil((known) => known.length === mostRead);
  const notes: string[] = [];
  let newer: Candidate | undefined;
  for await (const base of past.snapshots()) {
    const folder = past.findHome(base);
    const next = newer && past.findHome(newer) === folder ? newer.revision : Number.POSITIVE_INFINITY;
    const reach = folder && (await past.reach(folder, base, ({ last }) => last >= next));
    const until = Math.min(reach?.last ?? 0, next);
    newer = base;
    if (reach !== undefined && until < next && reach.beyond.length > 0)
      notes.push(
        `the archived changes have a gap after ${formatMoment(findEnd(base, reach))}, which may hide a later deletion`,
      );
    if (reach !== undefined && until > base.revision) yield { ...planBehind(base, reach, until), notes };
    else if (samples.includes(base)) yield { objects: [base.key], samples, notes };
    else if (base.time < (past.folders.at(-1)?.start.time ?? Number.POSITIVE_INFINITY)) break;
  }
  return undefined;
}

/** The first moment of a snapshot after a revision. Its own history goes back to its compaction, whose time is not known here. */
function findBeginning(snapshot: Candidate | undefined, revision: number): NearMoment | undefined {
  const { oldest = 0, revision: newest = 0 } = snapshot ?? {};
  return oldest > revision && oldest < newest ? { revision: oldest } : snapshot;
}

function describeShortfall(what: string, before: NearMoment | undefined, after: NearMoment | undefined): Shortfall {
  const where =
    before === undefined
      ? 'before the first snapshot that the archived changes follow'
      : after === undefined
        ? 'after the last archived change that a snapshot leads to'
        : 'in a gap of the archived changes';
  return { reason: `${what} is ${where}`, before, after };
}

function refuseTooNew({ notes }: ClusterPast, { key, time, revision }: Candidate, what: string): never {
  throw momentMissing(
    [
      `no archive was taken after ${what}: the newest one, "${key}", has revision ${revision} of ${new Date(time).toISOString()}. If the cluster still runs, take a snapshot of it first`,
      ...notes,
    ].join('; '),
  );
}
