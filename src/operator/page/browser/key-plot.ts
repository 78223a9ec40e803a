/** The number of keys in each snapshot, as a curve above the timeline. A steep fall shows when a mistake was made. */
import { nothing, svg } from 'lit-html';
import type { ClusterDetails, SnapshotRow } from '../../overview/shown.ts';
import { formatUtc } from '../../overview/time-words.ts';
import { halfWidth, type Label } from './labels.ts';
import type { Shown } from './parts.ts';

/** The line that names falls and restores, in pixels from the top. */
export const HEADING_Y = 14;
/** Numbers need room above the highest count, and below zero. */
const HIGHEST_Y = 42;
const ZERO_Y = 122;
const HEIGHT = 136;
/** A snapshot that lacks more than this share of the keys of the one before stands out. */
const FALL_SHARE = 0.25;

interface Count {
  readonly time: string;
  readonly keys: number;
  readonly x: number;
  readonly y: number;
}

type Fall = readonly [before: Count, after: Count];

interface KeyPlot {
  readonly height: number;
  readonly drawing: Shown;
  /** The one that matters most comes first. */
  readonly labels: readonly Label[];
  /** For a screen reader. */
  readonly sentences: readonly string[];
}

const format = (keys: number) => keys.toLocaleString('en');
const formatKeys = (keys: number) => `${format(keys)} ${keys === 1 ? 'key' : 'keys'}`;
const trace = (counts: readonly Count[]) => counts.map(({ x, y }) => `${x},${y}`).join(' ');
const fillBelow = (counts: readonly Count[]) =>
  `${counts[0]!.x},${ZERO_Y} ${trace(counts)} ${counts.at(-1)!.x},${ZERO_Y}`;

type Past = Pick<ClusterDetails, 'snapshots' | 'keyDrops'>;

export function keyPlot(past: Past, toX: (time: string) => number): KeyPlot {
  const { snapshots } = past;
  const counts = listCounts(snapshots, toX);
  if (counts.length === 0) return { height: HEADING_Y, drawing: nothing, labels: [], sentences: [] };
  const all = listFalls(counts);
  const reported = findReported(past, all);
  const falls = reported ? [reported, ...all.filter((fall) => fall !== reported)] : all;
  const numbered = listApart(counts, [...falls.slice(0, 1).flat(), counts.at(-1)!]);
  return {
    height: HEIGHT,
    drawing: svg`<line class="tick" x1="0" x2="100%" y1=${ZERO_Y} y2=${ZERO_Y} />
      <polygon class="area" points=${fillBelow(counts)} /><polyline class="line" points=${trace(counts)} />
      ${falls.map((fall) => svg`<polygon class="fall" points=${fillBelow(fall)} /><polyline class="fall" points=${trace(fall)} />`)}
      ${numbered.map(({ x, y }) => svg`<circle class="count" cx=${x} cy=${y} r="3" />`)}`,
    labels: [...falls.map(labelFall), ...numbered.map((count) => labelCount(count, counts))],
    sentences: falls.slice(0, 3).map(describeFall),
  };
}

/** The policy compares only its own snapshots, and leaves out keys with a lease. A notice beside the picture takes the picture's figures. */
export function describeReportedFall(past: Past): string | undefined {
  const fall = findReported(past, listFalls(listCounts(past.snapshots, () => 0)));
  return fall && describeFall(fall);
}

/** The largest fall between the two snapshots of the first drop that a policy reports. */
function findReported({ snapshots, keyDrops: [drop] = [] }: Past, falls: readonly Fall[]): Fall | undefined {
  const from = snapshots.find(({ name }) => name === drop?.snapshotName)?.time;
  if (drop === undefined || from === undefined) return undefined;
  const size = ([before, after]: Fall) => before.keys - after.keys;
  return falls
    .filter(([before, after]) => before.time >= from && after.time <= drop.time)
    .sort((a, b) => size(b) - size(a))[0];
}

/** The oldest first. An outvoted snapshot has data that the cluster never served. */
function listCounts(snapshots: readonly SnapshotRow[], toX: (time: string) => number): Count[] {
  const known = snapshots.flatMap(({ time, keys, archive }) =>
    keys === undefined || archive === 'Outvoted' ? [] : { time, keys },
  );
  const most = Math.max(1, ...known.map(({ keys }) => keys));
  return known
    .map(({ time, keys }) => ({ time, keys, x: toX(time), y: ZERO_Y - (keys / most) * (ZERO_Y - HIGHEST_Y) }))
    .reverse();
}

/** The newest first. */
const listFalls = (counts: readonly Count[]): Fall[] =>
  counts
    .slice(1)
    .map((after, at): Fall => [counts[at]!, after])
    .filter(([before, after]) => after.keys < before.keys * (1 - FALL_SHARE))
    .reverse();

/** Those that get a dot and a number: `notable` ones, and then others that lie so far apart that the curve stays calm. */
function listApart(counts: readonly Count[], notable: readonly Count[]): Count[] {
  const chosen = [...new Set(notable)];
  for (const count of counts.toReversed())
    if (chosen.every(({ x }) => Math.abs(x - count.x) > 4 * halfWidth(format(count.keys)) + 16)) chosen.push(count);
  return chosen;
}

/** In a dip, the curve would run through a number above its dot. */
function labelCount(count: Count, counts: readonly Count[]): Label {
  const { keys, x, y } = count;
  const at = counts.indexOf(count);
  const text = at === counts.length - 1 ? formatKeys(keys) : format(keys);
  const riseTo = (other = count) => (y - other.y) * Math.min(1, halfWidth(text) / Math.abs(x - other.x));
  const isInDip = riseTo(counts[at - 1]) + riseTo(counts[at + 1]) > 6;
  return { kind: 'count', text, x, y: isInDip ? y + 16 : y - 8 };
}

const labelFall = ([before, after]: Fall): Label => ({
  kind: 'fall',
  text: `−${formatKeys(before.keys - after.keys)}`,
  x: (before.x + after.x) / 2,
  y: HEADING_Y,
});

const describeFall = ([before, after]: Fall): string =>
  `It had ${formatKeys(before.keys)} at ${formatUtc(before.time)}, and only ${format(after.keys)} at ${formatUtc(after.time)}`;
