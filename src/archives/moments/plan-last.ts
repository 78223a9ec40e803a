/** Plans the moment `last`: the highest revision of the newest history that no restore has given up. */
import { givenUpBy, type Restores } from '../../base/given-up.ts';
import { isMarker } from '../changes/change-keys.ts';
import type { Reach } from '../changes/find-reach.ts';
import { momentMissing } from '../format/moment.ts';
import type { MomentPlan } from '../state/open-history.ts';
import { type Candidate, CLOCKS_APART_MS, type ClusterPast, type Folder } from './cluster-past.ts';
import { mostRead } from './newest-first.ts';
import { findEnd, type Plans, planBehind } from './plans.ts';

/** Where the changes of one folder end. */
interface End {
  readonly folder: Folder;
  readonly base: Candidate;
  readonly reach: Reach;
  /** The last time at which the cluster is known to have had this history. */
  readonly time: number;
}

/** Refuses if later changes are known that no snapshot leads to: the user then names the revision before the gap, and knows what is lost. */
export async function* planLast(past: ClusterPast, restores: Restores | undefined): Plans {
  const findRestore = (one: Candidate) => givenUpBy(restores, { ...one, createdAt: new Date(one.time).toISOString() });
  const isKept = (one: Candidate) => findRestore(one) === undefined;
  const samples = await past.readUntil((known) => known.filter(isKept).length === mostRead);
  const [kept, givenUp] = [samples.filter(isKept), samples.filter((one) => !isKept(one))];
  const [newest] = kept;
  const notes = givenUp
    .filter(({ time }) => time >= (newest?.time ?? 0))
    .slice(0, 1)
    .map((one) => `${one.key} has a state that RaftRestore "${findRestore(one)}" gave up`);
  if (newest === undefined)
    throw momentMissing(`${notes[0]}, and so have all other archives. Name a revision or a time`);
  const alone = kept.map(({ key }): MomentPlan => ({ objects: [key], samples, notes }));

  const end = await findNewestEnd(past, kept);
  const until = end ? findLastKept(end, restores, givenUp) : newest.revision;
  const before = end && until === end.reach.last ? findEnd(end.base, end.reach) : end ? { revision: until } : newest;
  const orphan = await findOrphan(past, newest, end?.folder, restores);
  if (orphan !== undefined) return { reason: `no snapshot leads to the newest changes, in ${orphan.folder}`, before };
  if (end === undefined) {
    yield* alone;
    return undefined;
  }
  const { folder, base, reach } = end;
  const beyond = reach.beyond.at(-1);
  if (beyond !== undefined && until === reach.last && isKept({ ...base, revision: until + 1 }))
    return {
      reason: `the archived changes go on to revision ${beyond.last}, but they lack revision ${until + 1}, and no snapshot was taken since`,
      before,
    };
  yield { ...planBehind(base, reach, until), notes };
  // The changes may be of an earlier history under the same ID, which only their records show.
  if (until > base.revision && base.time > reach.safeUntil) yield alone[kept.indexOf(base)]!;
  for (const older of kept.filter((one) => one !== base && one.revision <= base.revision && past.fits(one, folder))) {
    const its = await past.reach(folder, older, ({ last }) => last >= until);
    if (its.last >= until) yield { ...planBehind(older, its, until), notes };
  }
  if (until === base.revision) yield* alone.filter(({ objects }) => objects[0] !== base.key);
  return undefined;
}

/** Undefined if the newest snapshot is newer than all changes. */
async function findNewestEnd(past: ClusterPast, kept: readonly Candidate[]): Promise<End | undefined> {
  const newest = kept[0]!;
  const seen = new Set<string>();
  let best: End | undefined;
  for (const folder of past.folders) {
    // Under one ID, only the last history counts.
    if (seen.has(folder.clusterId)) continue;
    seen.add(folder.clusterId);
    const base = kept.find((one) => past.fits(one, folder));
    if (base === undefined) continue;
    const reach = await past.reach(folder, base);
    const safeUntil = Math.max(reach.safeUntil, reach.beyond.at(-1)?.safeUntil ?? 0);
    if (reach.objects.length === 0) {
      // Either nothing was archived since the snapshot, or these changes ended long before it, and their revisions were used again.
      if (reach.beyond.length === 0 || (safeUntil > 0 && safeUntil < base.time - CLOCKS_APART_MS)) continue;
      // The snapshot is of the history before this one.
      if (past.findHome(base) !== folder) continue;
    }
    const time = Math.max(base.time, safeUntil);
    if (time >= newest.time && time > (best?.time ?? 0)) best = { folder, base, reach, time };
  }
  return best;
}

/** The highest revision behind the base that no restore has taken out. */
function findLastKept({ base, reach }: End, restores: Restores | undefined, givenUp: readonly Candidate[]): number {
  const createdAt = new Date(base.time).toISOString();
  const ends = [reach.last, ...(restores?.all ?? []).map(({ restored }) => restored)];
  const kept = ends.filter((revision) => revision <= reach.last && !givenUpBy(restores, { revision, createdAt }));
  const until = Math.max(base.revision, ...kept);
  // A note beside a snapshot does not tell where the changes begin that were given up.
  const isInDoubt = givenUp.some(
    ({ clusterId, revision }) => clusterId === base.clusterId && revision > base.revision && revision <= until,
  );
  return isInDoubt ? base.revision : until;
}

/** A history that began after the chosen one, and whose data cannot be had. */
async function findOrphan(
  past: ClusterPast,
  newest: Candidate,
  chosen: Folder | undefined,
  restores: Restores | undefined,
): Promise<Folder | undefined> {
  const [folder] = past.folders;
  if (folder === undefined || folder === chosen || folder === past.findHome(newest)) return undefined;
  if (folder.start.time <= Math.max(newest.time, chosen?.start.time ?? 0)) return undefined;
  if (restores === undefined) return folder;
  const { objects, beyond } = await past.reach(folder, folder.start);
  const isGivenUp = givenUpBy(restores, { ...folder.start, createdAt: new Date(folder.start.time).toISOString() });
  // Without a change of its own, it has the data that the restore brought back.
  return isGivenUp || (beyond.length === 0 && objects.every(isMarker)) ? undefined : folder;
}
