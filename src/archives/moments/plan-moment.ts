/**
 * Chooses the objects of one history that lead to a moment: a snapshot, and the changes behind it. `openHistory` reads
 * them.
 */

import type { RevisionTime } from '../../base/revision-times.ts';
import type { Reach } from '../changes/find-reach.ts';
import { formatMoment, type NearMoment } from '../changes/nearest-moments.ts';
import { type Moment, momentMissing } from '../format/moment.ts';
import { findLead } from '../state/clock-skew.ts';
import type { MomentPlan } from '../state/open-history.ts';
import type { ChosenHistory } from './choose-history.ts';
import { type ClusterPast, findHistoryOf } from './cluster-past.ts';
import type { Candidate, ClusterHistory } from './histories.ts';
import { MAX_READ } from './newest-first.ts';
import { planLast } from './plan-last.ts';
import { findEnd, type Plans, planBehind, type SafePoint, type Shortfall, withReport } from './plans.ts';

/** How many snapshots before a moment are tried as the base of its changes. */
const MAX_BASES = 3;

/**
 * Only its records show whether a plan has the moment, or whether that was compacted. So each plan is made when the one
 * before it has failed. Throws `ARCHIVE_MOMENT_MISSING` if no archive can have the moment.
 */
export function planMoment(
  past: ClusterPast,
  { history, restores }: ChosenHistory,
  moment: Moment,
  safe?: SafePoint,
): Plans {
  if (moment.kind === 'beforeDeletion') return planDeletion(past, history);
  if (history.snapshots.length === 0) throw momentMissing('no snapshot leads to that moment');
  switch (moment.kind) {
    case 'revision':
      return planRevision(past, history, moment.revision);
    case 'time':
      return planTime(past, history, moment.time, safe);
    case 'last':
      return planLast(past, history, restores, moment.noOlder, safe);
  }
}

const planAlone = (archives: readonly Candidate[], samples: MomentPlan['samples']): MomentPlan[] =>
  archives.slice(0, MAX_READ).map(({ key }) => ({ objects: [key], samples }));

async function* planRevision(past: ClusterPast, { snapshots, folder }: ClusterHistory, revision: number): Plans {
  // The older an archive is, the less was compacted after the moment.
  const containing = snapshots.filter((snapshot) => snapshot.revision >= revision).toReversed();
  const bases = snapshots.filter((snapshot) => snapshot.revision < revision).slice(0, MAX_BASES);
  const after = findBeginning(containing[0], revision);
  if (folder === undefined || revision <= folder.after) {
    if (containing.length === 0) return refuseTooNew(past, snapshots[0]!, `revision ${revision}`);
    yield* planAlone(containing, snapshots);
    return folder && { reason: `revision ${revision} is before the archived changes begin`, before: bases[0], after };
  }
  const uncompacted = containing.filter(({ oldest = 0 }) => oldest <= revision);
  const exact = uncompacted.filter((archive) => archive.revision === revision).slice(-1);
  yield* planAlone(exact, snapshots);
  let before: NearMoment | undefined;
  let isReached = false;
  for (const base of bases) {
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
    uncompacted.filter((archive) => archive !== exact[0]),
    snapshots,
  );
  return isReached ? { after } : describeShortfall(`revision ${revision}`, before, after);
}

async function* planTime(
  past: ClusterPast,
  { snapshots, folder }: ClusterHistory,
  time: number,
  reported?: SafePoint,
): Plans {
  const later = snapshots.filter((snapshot) => snapshot.time > time).toReversed();
  const earlier = snapshots.filter((snapshot) => snapshot.time <= time).slice(0, MAX_BASES);
  const what = new Date(time).toISOString();
  let end: RevisionTime | undefined;
  let isReached = false;
  // A refusal offers the times of snapshots as the nearest moments.
  for (const archive of earlier) if (archive.time === time) yield { objects: [archive.key], samples: [archive] };
  if (folder !== undefined)
    for (const base of earlier) {
      const isEnough = (some: Reach) => some.safeUntil >= time + findLead(some.objects);
      const reach = withReport(await past.reach(folder, base, isEnough), reported);
      // By a clock that was ahead, the moment may be later.
      const latest = Math.max(time, Math.min(reach.safeUntil, time + findLead(reach.objects)));
      const safe = reach.objects.filter(({ safeUntil }) => safeUntil >= latest);
      if (safe.length === 0) {
        const its = findEnd(base, reach);
        if (reach.objects.length + reach.beyond.length > 0 && its.time > (end?.time ?? 0)) end = its;
        continue;
      }
      isReached = true;
      const until = safe.reduce((least, { last }) => Math.min(least, last), reach.last);
      // Nothing has changed from the snapshot until then.
      const samples = [base, { ...base, time: safe.find(({ last }) => last === until)!.safeUntil }];
      // Without a change to apply, a snapshot from before the folder is still compared with it.
      const compared = base.time < folder.opening.time && {
        changes: { folder: folder.folder, objects: reach.objects, until },
      };
      const more = until === base.revision ? { samples, ...compared } : { datedBy: later[0]?.key };
      yield { ...planBehind(base, reach, until), time, ...more };
    }
  if (!isReached && end === undefined) {
    const [first, ...newer] = later;
    if (first === undefined) return refuseTooNew(past, snapshots[0]!, 'that time');
    // At the requested time, nothing may have changed since the archive before.
    yield* planAlone([first, ...earlier.slice(0, 1), ...newer], snapshots);
    return folder && describeShortfall(what, earlier[0], first);
  }
  // Where the archived changes fall short, only the own history of a later snapshot has the moment. The end of the
  // changes must not stand in for it.
  yield* planAlone(later, []).map((plan) => ({ ...plan, time }));
  const after = findBeginning(later[0], end?.revision ?? Number.POSITIVE_INFINITY);
  return isReached ? { after } : describeShortfall(what, end, after);
}

/** The newest deletion counts. So each snapshot is read with the changes up to the next one, from the newest on. */
async function* planDeletion(past: ClusterPast, history: ClusterHistory, after?: string, notes: string[] = []): Plans {
  const { snapshots, folder } = history;
  const from = snapshots.findIndex(({ key }) => key === after) + 1;
  for (const [at, base] of snapshots.entries().drop(from)) {
    if (base.isSample) {
      const whole = await past.readWhole!();
      return yield* planDeletion(
        whole,
        findHistoryOf(whole, base.key) ?? { ...history, snapshots: [] },
        snapshots[at - 1]?.key,
        notes,
      );
    }
    const next = snapshots[at - 1]?.revision ?? Number.POSITIVE_INFINITY;
    const reach = folder && (await past.reach(folder, base, ({ last }) => last >= next));
    const until = Math.min(reach?.last ?? 0, next);
    if (reach !== undefined && until < next && reach.beyond.length > 0)
      notes.push(
        `the archived changes have a gap after ${formatMoment(findEnd(base, reach))}, which may hide a later deletion`,
      );
    if (reach !== undefined && until > base.revision) yield { ...planBehind(base, reach, until), notes };
    else if (at < MAX_READ) yield { objects: [base.key], samples: snapshots, notes };
    else if (folder === undefined || base.time < folder.opening.time) break;
  }
  return undefined;
}

/**
 * The first moment of a snapshot after a revision. Its own history goes back to its compaction, whose time is not known
 * here.
 */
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
