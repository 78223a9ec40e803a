/** The points that a reader can choose on the timeline: snapshots that restore, and seconds of archived changes. */
import type { ClusterDetails } from '../../health/shown.ts';
import { type Past, traceKeys } from './key-curve.ts';

export interface Point {
  /** In milliseconds. */
  readonly time: number;
  readonly snapshot?: string | undefined;
}

/** Its parameters in the page's address. */
export const toParameters = ({ time, snapshot }: Point) =>
  new URLSearchParams({ at: `${time}`, ...(snapshot && { snapshot }) });

const compare = (a: Point, b: Point) => a.time - b.time || (a.snapshot ?? '').localeCompare(b.snapshot ?? '');

export class RestorePoints {
  readonly #spans: readonly (readonly [number, number])[];
  /** The snapshots and the ends of the spans, the oldest first. */
  readonly marks: readonly Point[];

  constructor({ snapshots, restorableSpans = [] }: Pick<ClusterDetails, 'snapshots' | 'restorableSpans'>) {
    this.#spans = restorableSpans.map(({ from, until }) => [Date.parse(from), Date.parse(until)]);
    const sound = snapshots.filter(({ restoresFrom }) => restoresFrom.length > 0);
    this.marks = [
      ...sound.map(({ name, time }) => ({ time: Date.parse(time), snapshot: name })),
      ...this.#spans.flat().map((time) => ({ time })),
    ].sort(compare);
  }

  /** Undefined if it cannot be restored. A snapshot has its own time, whatever an address says. */
  find({ time, snapshot }: Point): Point | undefined {
    if (snapshot !== undefined) return this.marks.find((mark) => mark.snapshot === snapshot);
    return this.#spans.some(([from, until]) => from <= time && time <= until) ? { time } : undefined;
  }

  /** `distance`: from the pointer, in radii of a snapshot's dot. A snapshot under the pointer wins. */
  findNearest(time: number, distance: (point: Point) => number): Point | undefined {
    // A restore takes whole seconds.
    const near = this.#marksAnd(Math.round(time / 1000) * 1000).sort((a, b) => distance(a) - distance(b));
    return near.find((point) => point.snapshot !== undefined && distance(point) <= 1) ?? near[0];
  }

  /** Stops at each mark on its way, and jumps over what cannot be restored. */
  step(from: Point, milliseconds: number): Point {
    const all = this.#marksAnd(from.time + milliseconds).sort(compare);
    const next =
      milliseconds > 0
        ? all.find((point) => compare(point, from) > 0)
        : all.findLast((point) => compare(point, from) < 0);
    return next ?? from;
  }

  #marksAnd(time: number): Point[] {
    return [...this.marks, ...(this.find({ time }) ? [{ time }] : [])];
  }
}

/**
 * Undefined if no keys are lost. Otherwise no point is safe: even the last whole second before a deletion may lack a
 * write.
 */
export function warnOfDrop(past: Past, point: Point, now: number): string | undefined {
  const [drop] = past.keyDrops ?? [];
  if (drop === undefined) return undefined;
  const cure = drop.listsChanges
    ? ' The first command of this notice finds their last values, and keeps later writes.'
    : '';
  const held = past.snapshots.find(({ name }) => name === drop.snapshotName);
  const { counts, repeated } = traceKeys(past, now);
  const count = counts.findLast(({ time }) => Date.parse(time) <= point.time);
  const isBack =
    repeated && count && count.time >= drop.time && 2 * count.keys > repeated.before.keys + repeated.after.keys;
  const { time = held?.time ?? '', endTime = drop.time } = isBack
    ? { time: repeated.before.time, endTime: repeated.after.time }
    : (drop.began ?? {});
  const loss = `between it and the deletion: newer keys stay lost, and changed keys get older values.${cure}`;
  const isBefore = point.time < Date.parse(time);
  if (point.snapshot !== undefined && (isBefore || point.snapshot === held?.name))
    return `This snapshot lacks all writes ${loss}`;
  if (isBefore) return `This point lacks any writes ${loss}`;
  if (point.time >= Date.parse(endTime)) return `At this point, the keys are gone already.${cure}`;
  return `At this point, the keys may be gone already, or have older values.${cure}`;
}
