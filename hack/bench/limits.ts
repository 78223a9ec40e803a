/**
 * The three kinds of limits, what each makes of a figure, and the sum of a run. `figures.ts` gives each figure its
 * kind.
 */
import { median } from './table.ts';

/** Beyond it, users are harmed. Every round must keep it. */
export interface Promised {
  readonly kind: 'promise';
  readonly what: string;
  readonly bound: 'at most' | 'below';
  readonly value: number;
  /** The harm. */
  readonly because: string;
}

/** A ratio to a peer that ran in turn with us. It must not become clearly worse than it was recorded. */
export interface Regression {
  readonly kind: 'regression';
  readonly what: string;
  /** A speed is the inverse of a time, so more of it is better. */
  readonly of: 'time' | 'speed' | 'memory' | 'count';
  /** The ratio in ratios.yaml. */
  readonly value: number;
}

/** What we would like to reach. It depends on the machine, so the median is only compared with it. */
export interface Aim {
  readonly kind: 'aim';
  readonly what: string;
  readonly bound: 'at most' | 'at least';
  readonly value: number;
}

export type Limit = Promised | Regression | Aim;

/** The possible outcomes of each kind. Those in capitals fail the command. */
const outcomes = {
  promise: ['kept', 'BROKEN', 'NOT MEASURED'],
  regression: ['not worse', 'WORSE', 'not judged', 'NOT MEASURED'],
  aim: ['reached', 'missed', 'NOT MEASURED'],
} as const;
export type Outcome = (typeof outcomes)[Limit['kind']][number];
const failing: readonly Outcome[] = ['BROKEN', 'WORSE', 'NOT MEASURED'];

export interface Verdict {
  readonly kind: Limit['kind'];
  readonly what: string;
  readonly outcome: Outcome;
  /** The figure beside its limit, in words. */
  readonly found: string;
}

/** With fewer rounds, one disturbance of the machine can spoil all of them. */
export const MIN_ROUNDS = 3;
const tolerances = { time: 0.25, speed: 0.25, memory: 0.1, count: 0.1 } as const;
const nearAim = 0.15;

/** A figure for each round, or undefined where the measurement failed. */
export type Rounds = readonly (number | undefined)[];

const isComplete = (rounds: Rounds): rounds is readonly number[] => rounds.length > 0 && rounds.every(Number.isFinite);

/** The median of all rounds. Undefined if a round has no figure. */
export const medianOfAll = (rounds: Rounds): number | undefined => (isComplete(rounds) ? median(rounds) : undefined);

export function judge(limit: Limit, rounds: Rounds): Verdict {
  const [outcome, found] = finding(limit, rounds);
  return { kind: limit.kind, what: limit.what, outcome, found };
}

type Finding = readonly [Outcome, found: string];

function finding(limit: Limit, rounds: Rounds): Finding {
  if (!isComplete(rounds)) {
    const lost = rounds.filter((figure) => !Number.isFinite(figure)).length;
    return ['NOT MEASURED', lost < rounds.length ? `no figure in ${lost} of ${rounds.length} rounds` : 'no figure'];
  }
  if (limit.kind === 'promise') return ofPromise(limit, Math.max(...rounds));
  return limit.kind === 'regression' ? ofRegression(limit, rounds) : ofAim(limit, median(rounds));
}

function ofPromise({ bound, value, because }: Promised, worst: number): Finding {
  const isKept = bound === 'below' ? worst < value : worst <= value;
  return [isKept ? 'kept' : 'BROKEN', `${shown(worst)}, must be ${bound} ${shown(value)}, because ${because}`];
}

function ofRegression({ of, value }: Regression, ratios: readonly number[]): Finding {
  const found = `${ratios.map(shown).join(' ')}, ratios.yaml has ${shown(value)}`;
  if (ratios.length < MIN_ROUNDS) return ['not judged', `${found}; needs ${MIN_ROUNDS} rounds`];
  const factor = 1 + tolerances[of];
  const isWorse = (ratio: number) => exceeds(of === 'speed' ? value / ratio : ratio / value, factor);
  const edge = of === 'speed' ? `below ${shown(value / factor)}` : `above ${shown(value * factor)}`;
  return [ratios.every(isWorse) ? 'WORSE' : 'not worse', `${found}; fails if all are ${edge}`];
}

function ofAim({ bound, value }: Aim, figure: number): Finding {
  const distance = figure / value - 1;
  const percent = Math.round(Math.abs(distance) * 100);
  const where = percent === 0 ? 'at' : `${percent} % ${distance > 0 ? 'above' : 'below'}`;
  const isMissed = exceeds(bound === 'at most' ? distance : -distance, nearAim);
  return [isMissed ? 'missed' : 'reached', `${shown(figure)}, ${where} the aim of ${bound} ${shown(value)}`];
}

/** A figure that is exactly at its edge must not cross it by the rounding of a division. */
const exceeds = (figure: number, edge: number): boolean => figure > edge + 1e-9;

const shown = (figure: number): string =>
  `${Math.abs(figure) >= 100 ? Math.round(figure) : Number(figure.toPrecision(3))}`;

export const fails = (verdicts: readonly Verdict[]): boolean =>
  verdicts.some(({ outcome }) => failing.includes(outcome));

export const lineOf = ({ kind, outcome, what, found }: Verdict): string =>
  `${kind.padEnd(12)}${outcome.padEnd(14)}${what}: ${found}`;

/** The last line of a run. `stoppedIn`: the part that ended the run with an error. */
export function summary(verdicts: readonly Verdict[], stoppedIn?: string): string {
  const parts = Object.entries(outcomes).flatMap(([kind, possible]) => {
    const counts = possible.flatMap((outcome) => {
      const { length } = verdicts.filter((verdict) => verdict.kind === kind && verdict.outcome === outcome);
      return length === 0 ? [] : `${length} ${outcome}`;
    });
    return counts.length === 0 ? [] : `${kind}s: ${counts.join(', ')}`;
  });
  if (stoppedIn !== undefined) parts.push(`"${stoppedIn}" ended with an error, so its figures were NOT MEASURED`);
  const result = stoppedIn !== undefined || fails(verdicts) ? 'FAILED' : 'Passed';
  return `${result}. ${parts.join('; ') || 'No figure had a limit'}`;
}
