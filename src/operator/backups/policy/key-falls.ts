/** Finds when the number of keys fell: roughly by the operator's counts, and exactly by the notes of the Job for changes. */
import { BACK_PERCENT, type KeyDrop } from '../../../api/key-drop.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { DeletionRun } from '../../../archives/contract/follow-report.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { KeyCount } from '../../resources/key-drops/key-counts.ts';

/** A person may delete with several commands. */
const SAME_FALL_MS = 5 * MINUTE_MS;
/** A smaller share of the keys comes and goes in everyday work. */
const NOTABLE_SHARE = 0.01;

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
  const notable = NOTABLE_SHARE * Math.max(...counts.map(({ keys }) => keys));
  const falls: Fall[] = [];
  for (const [at, count] of counts.entries()) {
    const previous = counts[at - 1];
    if (previous === undefined || previous.keys - count.keys < Math.max(1, notable)) continue;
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
  /** Those of the earlier snapshot. A count cannot tell which keys have a lease. */
  readonly leasedKeys: number;
}

/** Undefined unless the deletions from then on explain the drop: their put-back has to end it. */
export function findBeginning(drop: DropFacts, fall: Fall | undefined, runs: readonly DeletionRun[]): KeyDrop['began'] {
  const { keysBefore, keysAfter, after, until, leasedKeys } = drop;
  const explains = (keys: number) => (keys - keysAfter) * 100 >= (keysBefore - keysAfter) * BACK_PERCENT;
  const rough = fall?.before && explains(fall.highest.keys - leasedKeys) ? { ...fall, before: fall.before } : undefined;
  const first = Math.max(after, rough?.before.revision ?? 0) + 1;
  const own = runs.filter(
    ({ revision, keys }) => revision >= first && revision <= until && keys >= NOTABLE_SHARE * keysBefore,
  );
  const keys = own.reduce((sum, run) => sum + run.keys, keysAfter);
  if (own[0] && explains(keys))
    return { revision: own[0].revision, ...toBounds(own[0].time, own.at(-1)!.endTime), keys, isExact: true };
  return (
    rough && {
      revision: Math.min(first, until),
      ...toBounds(rough.before.time, rough.lowest.countedTime),
      keys: rough.highest.keys - leasedKeys,
    }
  );
}

/** A status has whole seconds. */
const toBounds = (time: number, endTime: number) => ({
  time: timestamp(new Date(time)),
  endTime: timestamp(new Date(endTime + 999)),
});
