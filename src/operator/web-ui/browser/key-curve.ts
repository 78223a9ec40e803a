/**
 * What is known of the number of keys over time: from snapshots, from the drops that policies have dated, and from the
 * operator's counts.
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
  /** The newest one of a like size after that. A policy misses it if no snapshot has the keys' return. */
  readonly repeated: Fall | undefined;
}

export function traceKeys(past: Past, now: number): Curve {
  const { snapshots, drops = [], keyDrops: [notice] = [], keyCount } = past;
  // An outvoted snapshot has data that the cluster never served.
  const taken = snapshots
    .flatMap(({ time, keys, archive }) => (keys === undefined || archive === 'Outvoted' ? [] : { time, keys }))
    .reverse();
  let counts: Count[] = [...listFittingCounts(past), ...taken].sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
  const dated = new Map<Count, Fall>();
  for (const drop of drops) {
    const step = toStep(drop, past);
    if (step === undefined) continue;
    dated.set(step.before, step);
    const earlier = counts.filter(({ time }) => time <= step.before.time);
    counts = [
      ...earlier,
      step.before,
      step.after,
      ...counts.slice(earlier.length).filter(({ time }) => time >= drop.time),
    ];
  }
  if (keyCount) counts.push({ time: `${new Date(now).toISOString().slice(0, 19)}Z`, keys: keyCount.keys });
  const falls = counts
    .slice(1)
    .map((after, at): Fall => ({ before: counts[at]!, after, isExact: dated.get(counts[at]!)?.isExact === true }))
    .filter(({ before, after }) => dated.has(before) || after.keys < before.keys * (1 - FALL_SHARE))
    .reverse();
  const reported = notice && findLargest(falls, findTime(past, notice.snapshotName), notice.time);
  if (reported === undefined) return { counts, falls, reported, repeated: undefined };
  const repeated = falls
    .slice(0, falls.indexOf(reported))
    .find((fall) => fall.before.time >= notice!.time && 2 * countLost(fall) >= countLost(reported));
  return { counts, falls: [reported, ...falls.filter((fall) => fall !== reported)], reported, repeated };
}

const countLost = ({ before, after }: Fall) => before.keys - after.keys;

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

/**
 * A snapshot has the time of its end, so a count from while it ran would come before older data. And within a dated
 * drop, the policy knows better.
 */
function listFittingCounts({ keyCount, snapshots, drops = [] }: Past): Count[] {
  return (keyCount?.changes ?? []).filter(
    ({ time, revision }) =>
      !snapshots.some((taken) => time <= taken.time && revision > (taken.revision ?? revision)) &&
      !drops.some((drop) => drop.began && time <= drop.time && revision >= drop.began.revision),
  );
}

/** The policy compares only its own snapshots, so users' snapshots may lie between its two. */
function findLargest(falls: readonly Fall[], from: string | undefined, until: string): Fall | undefined {
  return falls
    .filter(({ before, after }) => from !== undefined && before.time >= from && after.time <= until)
    .sort((a, b) => countLost(b) - countLost(a))[0];
}
