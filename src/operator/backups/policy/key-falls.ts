/**
 * Finds when the number of keys fell: roughly by the operator's counts, and exactly by the notes of the Job for
 * changes.
 */
import { type KeyDrop, makesUpFor } from '../../../api/key-drop.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { DeletionRun, SeenDeletions } from '../../../archives/contract/follow-report.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { KeyCount } from '../../resources/key-drops/key-counts.ts';

/** A person may delete with several commands. */
const SAME_FALL_MS = 5 * MINUTE_MS;
/** Fewer of so many keys come and go in everyday work. */
const countNotable = (keys: number): number => Math.min(100, Math.max(1, keys / 100));

export interface Fall {
  /** The last count that is known to be from before it. Absent if the fall was under way at the first count. */
  readonly before: KeyCount | undefined;
  readonly highest: KeyCount;
  readonly lowest: KeyCount;
  /** The counts show no other fall between the two revisions. */
  readonly isAlone?: boolean;
}

/** The largest fall that began by revision `until`, and went on after revision `after`. */
export function findFall(counts: readonly KeyCount[], after: number, until: number): Fall | undefined {
  const depth = ({ highest, lowest }: Fall) => highest.keys - lowest.keys;
  const [largest, another] = listFalls(counts)
    .filter(({ highest, lowest }) => highest.revision < until && lowest.revision > after)
    .sort((a, b) => depth(b) - depth(a));
  return largest && { ...largest, isAlone: another === undefined };
}

function listFalls(counts: readonly KeyCount[]): Fall[] {
  const notable = countNotable(Math.max(...counts.map(({ keys }) => keys)));
  const falls: Fall[] = [];
  for (const [at, count] of counts.entries()) {
    const previous = counts[at - 1];
    if (previous === undefined || previous.keys - count.keys < notable) continue;
    const open = falls.at(-1);
    if (open && previous.keys < open.highest.keys && previous.time - open.lowest.countedTime < SAME_FALL_MS)
      falls[falls.length - 1] = { ...open, lowest: count.keys < open.lowest.keys ? count : open.lowest };
    // A loop may have deleted its first keys just before the highest count.
    else falls.push({ before: previous.isQuiet ? previous : counts[at - 2], highest: previous, lowest: count });
  }
  return falls;
}

export interface DropFacts extends Pick<KeyDrop, 'keysBefore' | 'keysAfter'> {
  /** The revisions of the snapshots on both sides. */
  readonly after: number;
  readonly until: number;
  /** The keys with a lease in those snapshots. Neither a count nor a deletion tells which keys have one. */
  readonly leasedBefore: number;
  readonly leasedAfter: number;
  /** When the first began, and when the second was complete. */
  readonly times: { readonly time: string; readonly endTime: string };
}

/**
 * The deletions from then on must explain the drop, even if all leases that may have ended are among them: their
 * put-back has to end it. Otherwise it counts from the earlier snapshot on.
 */
export function findBeginning(drop: DropFacts, fall: Fall | undefined, seen: SeenDeletions): KeyDrop['began'] {
  const { keysBefore, keysAfter, after, until, leasedBefore, leasedAfter } = drop;
  const { deletionRuns = [], noLeaseAfter = Number.POSITIVE_INFINITY } = seen;
  const explains = (keys: number) => makesUpFor({ keysBefore, keysAfter }, keys);
  const runs = deletionRuns.filter(
    ({ revision, keys }) => revision > after && revision <= until && keys >= countNotable(keysBefore),
  );
  const whole = fall || runs.length > 0 ? { revision: after + 1, ...drop.times, keys: keysBefore } : undefined;
  const roughKeys = (fall?.highest.keys ?? 0) - Math.max(leasedBefore, leasedAfter);
  const before = explains(roughKeys) ? fall?.before : undefined;
  const first = Math.min(until, Math.max(after, before?.revision ?? 0) + 1);
  const rough = before && { revision: first, ...toBounds(before.time, fall!.lowest.countedTime), keys: roughKeys };
  const all = runs.filter(({ revision }) => revision >= first);
  // Any number of leases may have come and gone. If keys fell only once, that still tells the time.
  if (noLeaseAfter > after) {
    if (!rough || !fall?.isAlone || all.length < runs.length) return whole;
    // If the Job has seen leases, the keys that came since the snapshot may all have had one.
    return { ...rough, revision: after + 1, ...(seen.noLeaseAfter && { keys: Math.min(roughKeys, keysBefore) }) };
  }

  const countBefore = (some: readonly DeletionRun[]) => some.reduce((sum, run) => sum + run.keys, keysAfter);
  const leasedGone = Math.max(0, leasedBefore - leasedAfter);
  const together = selectAroundLargest(all);
  const own = [together, all].find((some) => some.length > 0 && explains(countBefore(some) - leasedGone));
  if (own === undefined) return rough ?? whole;
  const endedLeases = Math.max(0, Math.min(leasedGone, countBefore(own) - keysBefore));
  const began = { revision: own[0]!.revision, ...toBounds(own[0]!.time, own.at(-1)!.endTime) };
  return { ...began, keys: countBefore(own) - endedLeases, ...(own === together && { isExact: true }) };
}

/** The runs that belong to the same fall as the largest one. */
function selectAroundLargest(runs: readonly DeletionRun[]): DeletionRun[] {
  const falls: DeletionRun[][] = [];
  for (const [at, run] of runs.entries())
    if (at > 0 && run.time - runs[at - 1]!.endTime < SAME_FALL_MS) falls.at(-1)!.push(run);
    else falls.push([run]);
  const largest = Math.max(...runs.map(({ keys }) => keys));
  return falls.find((fall) => fall.some(({ keys }) => keys === largest)) ?? [];
}

/** A status has whole seconds. */
const toBounds = (time: number, endTime: number) => ({
  time: timestamp(new Date(time)),
  endTime: timestamp(new Date(endTime + 999)),
});
