/**
 * `make year`: `--seeds N` from `--first`, or the story of one `--seed`. `--without` switches a rule off, and ends at
 * the first violation.
 */
import { parseArgs } from 'node:util';
import { switchOff } from './rules.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { seed: text, seeds: text, first: text, without: text } });
const [first, seeds] = [Number(values.seed ?? values.first ?? 1), Number(values.seeds ?? 1)];
if (!Number.isInteger(first) || !(seeds >= 1)) throw new Error('--seed, --seeds and --first take whole numbers');
if (values.without) switchOff(values.without);
const { Year } = await import('./year.ts');

const say = (line: string) => process.stdout.write(`${line}\n`);
const sums = { days: 0, calmDays: 0, accidents: 0, violations: 0 };
for (let seed = first; seed < first + seeds; seed++) {
  const year = new Year(seed);
  const violation = await year.run();
  if (values.seed) say(year.state.story.join('\n'));
  for (const name of ['days', 'calmDays', 'accidents'] as const) sums[name] += year.counts[name];
  if (violation === undefined) continue;
  sums.violations++;
  say(`make year SEED=${seed}: ${year.state.time} ${violation}`);
  if (values.without) break;
}
say(`${sums.days} days, ${sums.calmDays} of them calm. Accidents: ${sums.accidents}. Violations: ${sums.violations}`);
process.exitCode = sums.violations === 0 ? 0 : 1;
