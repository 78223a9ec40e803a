/**
 * What is known of the number of keys over time: from snapshots, from the drops that policies have dated, and from the
 * count now.
 */
import type { ClusterDetails, DropRow } from '../../health/shown.ts';

/** A count that lacks more than this share of the keys of the one before stands out. */
const FALL_SHARE = 0.25;

export interface Count {
  readonly time: string;
  readonly keys: number;
}

export interface Fall {
  readonly before: Count;
  readonly after: Count;
  /** Whether keys were deleted from the first time to the second. Otherwise they went at some time between. */
  readonly isExact: boolean;
}

export type Past = Pick<ClusterDetails, 'snapshots' | 'drops' | 'keyDrops' | 'keyCount'>;

interface Curve {
  /** The oldest first. */
  readonly counts: readonly Count[];
  /** The newest first, after `reported`. */
  readonly falls: readonly Fall[];
  /** That of the first notice. */
  readonly reported: Fall | undefined;
}

export function traceKeys(past: Past, now: number): Curve {
  const { snapshots, drops = [], keyDrops: [notice] = [], keyCount } = past;
  // An outvoted snapshot has data that the cluster never served.
  let counts: Count[] = snapshots
    .flatMap(({ time, keys, archive }) => (keys === undefined || archive === 'Outvoted' ? [] : { time, keys }))
    .reverse();
  const exact = new Set<Count>();
  for (const drop of drops) {
    const step = toStep(drop, past);
    if (step === undefined) continue;
    if (step.isExact) exact.add(step.before);
    const earlier = counts.filter(({ time }) => time <= step.before.time);
    counts = [
      ...earlier,
      step.before,
      step.after,
      ...counts.slice(earlier.length).filter(({ time }) => time >= drop.time),
    ];
  }
  if (keyCount) counts.push(...traceUntilNow(keyCount, counts.at(-1), now));
  const falls = counts
    .slice(1)
    .map((after, at): Fall => ({ before: counts[at]!, after, isExact: exact.has(counts[at]!) }))
    .filter(({ before, after, isExact }) => isExact || after.keys < before.keys * (1 - FALL_SHARE))
    .reverse();
  const reported = notice && findLargest(falls, findTime(past, notice.snapshotName), notice.time);
  return { counts, falls: reported ? [reported, ...falls.filter((fall) => fall !== reported)] : falls, reported };
}

const findTime = ({ snapshots }: Past, snapshot: string) => snapshots.find(({ name }) => name === snapshot)?.time;

/** A policy leaves out keys with a lease, and the curve has them. */
function toStep({ snapshotName, time, began, keysAfter }: DropRow, past: Past): Fall | undefined {
  if (began === undefined) return undefined;
  const keys = past.snapshots.find((snapshot) => snapshot.time === time)?.keys ?? keysAfter;
  // A snapshot is complete some time after its data were read.
  const from = [began.time, findTime(past, snapshotName) ?? ''].sort()[1]!;
  const until = [from, began.endTime, time].sort()[1]!;
  return {
    before: { time: from, keys: began.keys + keys - keysAfter },
    after: { time: until, keys },
    isExact: began.isExact === true,
  };
}

function traceUntilNow(keyCount: NonNullable<Past['keyCount']>, last: Count | undefined, now: number): Count[] {
  const present = { time: `${new Date(now).toISOString().slice(0, 19)}Z`, keys: keyCount.keys };
  return [...keyCount.changes.filter(({ time }) => time > (last?.time ?? '')), present];
}

/** The policy compares only its own snapshots, so users' snapshots may lie between its two. */
function findLargest(falls: readonly Fall[], from: string | undefined, until: string): Fall | undefined {
  const size = ({ before, after }: Fall) => before.keys - after.keys;
  return falls
    .filter(({ before, after }) => from !== undefined && before.time >= from && after.time <= until)
    .sort((a, b) => size(b) - size(a))[0];
}
