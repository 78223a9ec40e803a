/**
 * Finds when the number of keys fell: roughly by the operator's counts, and exactly by the notes of the Job for
 * changes.
 */
import { type KeyDrop, makesUpFor } from '../../../api/key-drop.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { DeletionRun } from '../../../archives/contract/follow-report.ts';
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
}

/** The largest fall that began by revision `until`, and went on after revision `after`. */
export function findFall(counts: readonly KeyCount[], after: number, until: number): Fall | undefined {
  const depth = ({ highest, lowest }: Fall) => highest.keys - lowest.keys;
  return listFalls(counts)
    .filter(({ highest, lowest }) => highest.revision < until && lowest.revision > after)
    .sort((a, b) => depth(b) - depth(a))[0];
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
}

/** Undefined unless the deletions from then on explain the drop: their put-back has to end it. */
export function findBeginning(drop: DropFacts, fall: Fall | undefined, runs: readonly DeletionRun[]): KeyDrop['began'] {
  const { keysBefore, keysAfter, after, until, leasedBefore, leasedAfter } = drop;
  const explains = (keys: number) => makesUpFor({ keysBefore, keysAfter }, keys);
  const roughKeys = (fall?.highest.keys ?? 0) - Math.max(leasedBefore, leasedAfter);
  const rough = fall?.before && explains(roughKeys) ? { ...fall, before: fall.before } : undefined;
  const first = Math.max(after, rough?.before.revision ?? 0) + 1;
  const all = runs.filter(
    ({ revision, keys }) => revision >= first && revision <= until && keys >= countNotable(keysBefore),
  );
  const countBefore = (some: readonly DeletionRun[]) => some.reduce((sum, run) => sum + run.keys, keysAfter);
  const together = selectAroundLargest(all);
  const own = [together, all].find((some) => some.length > 0 && explains(countBefore(some)));
  if (own) {
    const endedLeases = Math.max(0, Math.min(leasedBefore - leasedAfter, countBefore(own) - keysBefore));
    const began = { revision: own[0]!.revision, ...toBounds(own[0]!.time, own.at(-1)!.endTime) };
    return { ...began, keys: countBefore(own) - endedLeases, ...(own === together && { isExact: true }) };
  }
  return (
    rough && {
      revision: Math.min(first, until),
      ...toBounds(rough.before.time, rough.lowest.countedTime),
      keys: roughKeys,
    }
  );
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
