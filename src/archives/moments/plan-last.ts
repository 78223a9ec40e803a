/** Plans the moment `last`: the highest revision of a history that no restore has given up. */
import type { Restores } from '../../base/given-up.ts';
import type { RevisionTime } from '../../base/revision-times.ts';
import type { Reach } from '../changes/find-reach.ts';
import { momentMissing } from '../format/moment.ts';
import { findLead } from '../state/clock-skew.ts';
import type { MomentPlan } from '../state/open-history.ts';
import { findGivingUp } from './choose-history.ts';
import { CLOCKS_APART_MS, type ClusterPast } from './cluster-past.ts';
import type { Candidate, ClusterHistory, Folder } from './histories.ts';
import { MAX_READ } from './newest-first.ts';
import { findEnd, type Plans, planBehind, type SafePoint, withReport } from './plans.ts';

/**
 * Refuses if later changes are known that no snapshot leads to: the user then names the revision before the gap, and
 * knows what is lost.
 */
export async function* planLast(
  past: ClusterPast,
  { snapshots: samples, folder }: ClusterHistory,
  restores: Restores | undefined,
  noOlder = false,
  reported?: SafePoint,
): Plans {
  const isKept = (archive: Candidate) => findGivingUp(restores, archive) === undefined;
  const kept = samples.filter(isKept).slice(0, MAX_READ);
  const givenUp = samples.filter((sample) => !isKept(sample));
  const [base] = kept;
  const notes = givenUp
    .filter(({ time }) => time >= (base?.time ?? 0))
    .slice(0, 1)
    .map((archive) => `${archive.key} has a state that RaftRestore "${findGivingUp(restores, archive)}" gave up`);
  if (base === undefined) throw momentMissing(`${notes[0]}, and so have all other archives. Name a revision or a time`);
  const reach = folder && (await past.reach(folder, base));
  const end = findProvenEnd(base, folder, reach && withReport(reach, reported));
  const alone = kept
    .filter(({ revision }) => !noOlder || revision >= base.revision)
    .map(({ key }): MomentPlan => ({ objects: [key], samples, notes, end }));

  if (folder === undefined || reach === undefined || !continuesAfter(base, reach)) {
    yield* alone;
    return undefined;
  }
  const until = findLastKept(base, reach, restores, givenUp);
  const beyond = reach.beyond.at(-1);
  if (beyond !== undefined && until === reach.last && isKept({ ...base, revision: until + 1 }))
    return {
      reason: `the archived changes go on to revision ${beyond.last}, but they lack revision ${until + 1}, and no snapshot was taken since`,
      before: findEnd(base, reach),
    };
  yield { ...planBehind(base, reach, until), notes, end };
  // The changes may be of an earlier history under the same ID, which only their records show.
  if (!noOlder && until > base.revision && base.time > reach.safeUntil) yield alone[0]!;
  for (const older of kept.filter((archive) => archive !== base && archive.revision <= base.revision)) {
    const its = await past.reach(folder, older, ({ last }) => last >= until);
    if (its.last >= until) yield { ...planBehind(older, its, until), notes, end };
  }
  if (until === base.revision) yield* alone.filter(({ objects }) => objects[0] !== base.key);
  return undefined;
}

/**
 * A quiet cluster has its last revision long after its last write, and people take the time of their data for the start
 * of their loss.
 */
function findProvenEnd(base: Candidate, folder: Folder | undefined, reach: Reach | undefined): RevisionTime {
  const own = { revision: base.revision, time: base.time };
  if (folder === undefined || reach === undefined) return own;
  // Without a change to apply, nothing shows that a snapshot from before the folder has the same history.
  if (reach.last === base.revision && base.time < folder.opening.time) return own;
  return findEnd(base, { ...reach, safeUntil: reach.safeUntil - findLead(reach.objects) });
}

/**
 * False if nothing was archived since the snapshot, or if the changes ended long before it, and their revisions were
 * used again.
 */
function continuesAfter(base: Candidate, { objects, beyond }: Reach): boolean {
  const { safeUntil } = beyond.at(-1) ?? {};
  return objects.length > 0 || safeUntil === 0 || (safeUntil ?? 0) >= base.time - CLOCKS_APART_MS;
}

/** The highest revision behind the base that no restore has taken out. */
function findLastKept(
  base: Candidate,
  reach: Reach,
  restores: Restores | undefined,
  givenUp: readonly Candidate[],
): number {
  const ends = [reach.last, ...(restores?.all ?? []).map(({ restored }) => restored)];
  const kept = ends.filter(
    (revision) => revision <= reach.last && !findGivingUp(restores, { revision, time: base.time }),
  );
  const until = Math.max(base.revision, ...kept);
  // A note beside a snapshot does not tell where the changes begin that were given up.
  return givenUp.some(({ revision }) => revision > base.revision && revision <= until) ? base.revision : until;
}
