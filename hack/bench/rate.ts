/** Prints and judges requests per second and their p99, beside those of etcd. */
import type { Rate } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { medianOf, type Pair, ratioOf, ratiosOf, row } from './table.ts';

interface Figures {
  readonly perSecond: number;
  /** In milliseconds. */
  readonly p99: number;
}

export function rateRow(name: string | number, found: readonly Pair<Figures>[], limits: Rate): readonly Verdict[] {
  const [perSecond, p99] = [(of: Figures) => of.perSecond, (of: Figures) => of.p99];
  row(
    name,
    Math.round(medianOf(found, 'ours', perSecond)),
    Math.round(medianOf(found, 'theirs', perSecond)),
    ratioOf(found, perSecond).toFixed(2),
    medianOf(found, 'ours', p99).toFixed(1),
    medianOf(found, 'theirs', p99).toFixed(1),
    ratioOf(found, p99).toFixed(2),
  );
  return [judge(limits.perSecond, ratiosOf(found, perSecond)), judge(limits.p99, ratiosOf(found, p99))];
}
