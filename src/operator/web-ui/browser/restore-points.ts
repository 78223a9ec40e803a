/** The points that a reader can choose on the timeline: snapshots that restore, and seconds of archived changes. */
import type { ClusterDetails } from '../../health/shown.ts';

export interface Point {
  /** In milliseconds. */
  readonly time: number;
  readonly snapshot?: string | undefined;
}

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

  has({ time, snapshot }: Point): boolean {
    if (snapshot !== undefined) return this.marks.some((mark) => mark.snapshot === snapshot);
    return this.#spans.some(([from, until]) => from <= time && time <= until);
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
    return [...this.marks, ...(this.has({ time }) ? [{ time }] : [])];
  }
}
