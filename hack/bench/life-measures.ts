/** The measures of a cluster's life and the rows of the table with their verdicts. */
import type { EngineName } from './bare.ts';
import { life, promises } from './figures.ts';
import { judge, medianOfAll, type Verdict } from './limits.ts';
import { median } from './table.ts';

export const engineNames: readonly EngineName[] = ['Embedded', 'Etcd'];

interface Measure {
  readonly key: keyof (typeof life)[EngineName];
  readonly words: string;
  readonly unit: 's' | 'ms';
  /** The bare StatefulSet to compare with: one with the same engine, or with etcd. */
  readonly beside?: 'same' | 'Etcd';
}

/** The figures of one round, by measure. Outages are in milliseconds, and everything else is in seconds. */
export type Figures = Map<string, number>;

/** The figures of one round. A measure that failed has no figure, nor do those after it that depend on it. */
export interface Round {
  readonly bare: Readonly<Partial<Record<EngineName, Figures>>>;
  readonly ours: Readonly<Partial<Record<EngineName, Figures>>>;
}

const measures: readonly Measure[] = [
  { key: 'start', words: 'apply to three Ready', unit: 's', beside: 'same' },
  { key: 'up', words: '3 to 5', unit: 's' },
  { key: 'down', words: '5 to 3', unit: 's' },
  { key: 'follower', words: 'deleted follower back', unit: 's', beside: 'same' },
  { key: 'move', words: 'outage: planned move', unit: 'ms', beside: 'same' },
  { key: 'delete', words: 'outage: leader pod deleted', unit: 'ms', beside: 'same' },
  { key: 'kill', words: "outage: leader's kill -9", unit: 'ms', beside: 'Etcd' },
  { key: 'hung', words: 'hung member shown', unit: 's' },
  { key: 'dead', words: 'dead member shown', unit: 's' },
];

export const measureNames: readonly string[] = measures.map(({ key }) => key);

/** Everything begins with a cluster, so its start is always measured. */
export const isWanted = (key: string, wanted: ReadonlySet<string> | undefined): boolean =>
  key === 'start' || wanted === undefined || wanted.has(key);

/** The bare StatefulSets that a round needs. The embedded engine's election is compared with etcd's. */
export function bareEngines(
  engines: readonly EngineName[],
  wanted: ReadonlySet<string> | undefined,
): readonly EngineName[] {
  return engines.includes('Etcd') || !isWanted('kill', wanted) ? engines : [...engines, 'Etcd'];
}

export interface LifeRow {
  readonly engine: EngineName;
  readonly words: string;
  readonly ours: string;
  readonly beside: string;
  readonly ratio: string;
  readonly verdict: Verdict;
}

/** One row for each measure, whether it succeeded or not. */
export function lifeRows(
  rounds: readonly Round[],
  engines: readonly EngineName[],
  wanted?: ReadonlySet<string>,
): LifeRow[] {
  return engines.flatMap((engine) =>
    measures.filter(({ key }) => isWanted(key, wanted)).map((measure) => lifeRow(rounds, engine, measure)),
  );
}

function lifeRow(rounds: readonly Round[], engine: EngineName, { key, words, unit, beside }: Measure): LifeRow {
  const own = rounds.map(({ ours }) => ours[engine]?.get(key));
  const others = rounds.map(({ bare }) => beside && bare[beside === 'same' ? engine : beside]?.get(key));
  const ratios = own.map((figure, n) => ratioOf(figure, others[n]));
  const limit = life[engine][key];
  const show = (value: number) => (unit === 's' ? value.toFixed(2) : Math.round(value).toString());
  const known = own.filter((figure) => figure !== undefined);
  const knownRatios = ratios.filter((ratio) => ratio !== undefined);
  const knownOthers = others.filter((figure, n) => figure !== undefined && ratios[n] !== undefined) as number[];
  return {
    engine,
    words,
    ours: known.length === 0 ? '' : `${show(median(known))} (${show(Math.max(...known))}) ${unit}`,
    beside: knownOthers.length === 0 ? '' : `${show(median(knownOthers))} ${unit}`,
    ratio: knownRatios.length === 0 ? '' : median(knownRatios).toFixed(2),
    verdict: judge(limit, limit.kind === 'regression' ? ratios : own),
  };
}

/** Seconds of each round, or undefined if the start failed. */
export interface Crowd {
  readonly alone: readonly (number | undefined)[];
  readonly crowded: readonly (number | undefined)[];
}

export interface CrowdRow {
  readonly alone: string;
  readonly crowded: string;
  readonly ratio: string;
  /**
   * The ratio for the bare StatefulSet: Kubernetes itself, above all its scheduler, has work with the pods of forty
   * clusters.
   */
  readonly beside: string;
  readonly verdict: Verdict;
}

/** The operator is only responsible for what goes beyond the ratio of the bare StatefulSet. */
export function crowdRow(engine: EngineName, ours: Crowd, bare: Crowd): CrowdRow {
  const [ratio, beside] = [ours, bare].map(({ alone, crowded }) =>
    medianOfAll(crowded.map((seconds, n) => ratioOf(seconds, alone[n]))),
  );
  // Single starts differ by seconds, so the medians count.
  const beyond = ratioOf(ratio, beside && Math.max(1, beside));
  const show = (figure: number | undefined) => figure?.toFixed(2) ?? '';
  return {
    alone: show(medianOfAll(ours.alone)),
    crowded: show(medianOfAll(ours.crowded)),
    ratio: show(ratio),
    beside: show(beside),
    verdict: judge({ ...promises.crowd, what: `${engine}, ${promises.crowd.what}` }, [beyond]),
  };
}

const ratioOf = (figure: number | undefined, other: number | undefined): number | undefined =>
  figure === undefined || other === undefined ? undefined : figure / other;
