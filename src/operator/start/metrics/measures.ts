/** Metrics of objects, read from the caches whenever Prometheus asks: a deleted object disappears from them at once. */

import type { Metric, Registry } from '@prometheus-io/client';
import { type Condition, findCondition } from '../../../api/conditions.ts';

export interface Measure<T> {
  readonly name: string;
  readonly help: string;
  /** Undefined: this object has no value. */
  readonly of: (subject: T) => number | boolean | undefined;
}

export type Labels = Readonly<Record<string, string>>;

/** What is measured, with its labels. */
export type Subject<T> = readonly [labels: Labels, subject: T];

/**
 * Names that end in `_total` become counters, all others gauges. A Gauge of the library would keep each value under a
 * hash of its labels, and write out the labels again for each metric: with fifty clusters that is most of the work.
 */
export function register<T>(registry: Registry, subjects: () => Iterable<Subject<T>>, measures: readonly Measure<T>[]) {
  // The first metric finds the subjects for all, and the last lets them go. Scrapes may overlap: none gets subjects
  // from before it began.
  let found: readonly Subject<T>[] | undefined;
  for (const [at, { name, help, of }] of measures.entries()) {
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    const get = async () => {
      const all = (at > 0 && found) || [...subjects()];
      found = at < measures.length - 1 ? all : undefined;
      const values = all.flatMap(([sharedLabels, subject]) => {
        const value = of(subject);
        return value === undefined ? [] : [{ sharedLabels, value: Number(value) }];
      });
      return { name, help, type, values };
    };
    registry.registerMetric({ name, get } as unknown as Metric);
  }
}

/** Prometheus' time: seconds since 1970. */
export function secondsOf(time: string | undefined): number | undefined {
  return time === undefined ? undefined : Date.parse(time) / 1000;
}

/** From one time to another, in seconds. */
export function between(from: string | undefined, to: string | undefined): number | undefined {
  return from === undefined || to === undefined ? undefined : Math.max(0, Date.parse(to) - Date.parse(from)) / 1000;
}

/** What a condition of an object says. Undefined: the object does not have it, or it is Unknown. */
export function readCondition({ status }: Observed, type: string): boolean | undefined {
  const actual = findCondition(status?.conditions, type)?.status;
  return actual === 'True' ? true : actual === 'False' ? false : undefined;
}

interface Observed {
  readonly status?: { readonly conditions?: readonly Condition[] } | undefined;
}
