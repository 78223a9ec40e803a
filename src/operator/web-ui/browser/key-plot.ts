/** The number of keys in each snapshot and now, as a curve above the timeline. A step shows when a mistake was made. */
import { nothing, svg } from 'lit-html';
import { formatUtc } from '../../health/time-words.ts';
import { type Count, type Fall, type Past, traceKeys } from './key-curve.ts';
import { halfWidth, type Label } from './labels.ts';
import type { Shown } from './parts.ts';

/** The line that names falls and restores, in pixels from the top. */
export const HEADING_Y = 14;
/** Numbers need room above the highest count, and below zero. */
const HIGHEST_Y = 42;
const ZERO_Y = 122;
const HEIGHT = 136;

interface Dot extends Count {
  readonly x: number;
  readonly y: number;
}

interface KeyPlot {
  readonly height: number;
  readonly drawing: Shown;
  /** The one that matters most comes first. */
  readonly labels: readonly Label[];
  /** For a screen reader. */
  readonly sentences: readonly string[];
  readonly hasUnknownFall: boolean;
}

const format = (keys: number) => keys.toLocaleString('en');
const formatKeys = (keys: number) => `${format(keys)} ${keys === 1 ? 'key' : 'keys'}`;
const trace = (dots: readonly Dot[]) => dots.map(({ x, y }) => `${x},${y}`).join(' ');
const fillBelow = (dots: readonly Dot[]) => `${dots[0]!.x},${ZERO_Y} ${trace(dots)} ${dots.at(-1)!.x},${ZERO_Y}`;

export function keyPlot(past: Past, toX: (time: string) => number, now: number): KeyPlot {
  const { counts, falls } = traceKeys(past, now);
  if (counts.length === 0)
    return { height: HEADING_Y, drawing: nothing, labels: [], sentences: [], hasUnknownFall: false };
  const most = Math.max(1, ...counts.map(({ keys }) => keys));
  const dots = counts.map((count) => ({
    ...count,
    x: toX(count.time),
    y: ZERO_Y - (count.keys / most) * (ZERO_Y - HIGHEST_Y),
  }));
  const dotsOf = ({ before, after }: Fall) => [dots[counts.indexOf(before)]!, dots[counts.indexOf(after)]!] as const;
  const numbered = listApart(dots, [...falls.slice(0, 1).flatMap(dotsOf), dots.at(-1)!]);
  const unknown = new Set(falls.filter(({ isExact }) => !isExact).map((fall) => dotsOf(fall)[1]));
  return {
    height: HEIGHT,
    drawing: svg`<line class="tick" x1="0" x2="100%" y1=${ZERO_Y} y2=${ZERO_Y} />
      ${splitBefore(dots, unknown).map((part) => svg`<polygon class="area" points=${fillBelow(part)} /><polyline class="line" points=${trace(part)} />`)}
      ${falls.map((fall) => svg`<g><title>${describeFall(fall)}</title>${drawFall(...dotsOf(fall), fall.isExact)}</g>`)}
      ${numbered.map(({ x, y }) => svg`<circle class="count" cx=${x} cy=${y} r="3" />`)}`,
    labels: [...falls.map((fall) => labelFall(...dotsOf(fall))), ...numbered.map((dot) => labelCount(dot, dots))],
    sentences: falls.slice(0, 3).map(describeFall),
    hasUnknownFall: unknown.size > 0,
  };
}

/** A slope would claim that the keys went little by little. The box says only that they went somewhere in it. */
function drawFall(before: Dot, after: Dot, isExact: boolean): Shown {
  if (isExact) return svg`<polyline class="fall" points=${trace([before, after])} />`;
  return svg`<rect class="unknown" x=${before.x} y=${before.y} width=${Math.max(2, after.x - before.x)} height=${after.y - before.y} />`;
}

function splitBefore(dots: readonly Dot[], firsts: ReadonlySet<Dot>): Dot[][] {
  const parts: Dot[][] = [];
  for (const dot of dots)
    if (parts.length === 0 || firsts.has(dot)) parts.push([dot]);
    else parts.at(-1)!.push(dot);
  return parts;
}

/**
 * Those that get a dot and a number: `notable` ones, and then others that lie so far apart that the curve stays calm.
 */
function listApart(dots: readonly Dot[], notable: readonly Dot[]): Dot[] {
  const chosen = [...new Set(notable)];
  for (const dot of dots.toReversed())
    if (chosen.every(({ x }) => Math.abs(x - dot.x) > 4 * halfWidth(format(dot.keys)) + 16)) chosen.push(dot);
  return chosen;
}

/** In a dip, the curve would run through a number above its dot. */
function labelCount(dot: Dot, dots: readonly Dot[]): Label {
  const { keys, x, y } = dot;
  const at = dots.indexOf(dot);
  const text = at === dots.length - 1 ? formatKeys(keys) : format(keys);
  const riseTo = (other = dot) => (y - other.y) * Math.min(1, halfWidth(text) / Math.abs(x - other.x));
  const isInDip = riseTo(dots[at - 1]) + riseTo(dots[at + 1]) > 6;
  return { kind: 'count', text, x, y: isInDip ? y + 16 : y - 8 };
}

const labelFall = (before: Dot, after: Dot): Label => ({
  kind: 'fall',
  text: `−${formatKeys(before.keys - after.keys)}`,
  x: (before.x + after.x) / 2,
  y: HEADING_Y,
});

export const describeFall = ({ before, after }: Fall): string =>
  Date.parse(after.time) - Date.parse(before.time) <= 1000
    ? `It fell from ${formatKeys(before.keys)} to ${format(after.keys)} at ${formatUtc(before.time)}`
    : `It had ${formatKeys(before.keys)} at ${formatUtc(before.time)}, and only ${format(after.keys)} at ${formatUtc(after.time)}`;
