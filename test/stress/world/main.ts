/** `make world`: runs seeds and groups their failures, or tells the story of one seed. */
import { parseArgs } from 'node:util';
import { engineTypes } from '../../../src/api/engine.ts';
import { type Choice, type DeedName, deeds, type Plan, planOf } from './plan.ts';
import { run } from './run.ts';
import { shrink } from './shrink.ts';
import { type Failure, failureKinds } from './story.ts';
import { HOUR } from './time.ts';

const usage = `usage: main.ts [--seeds N] [--from N] [--list N,N] [--seconds N] [--first] [--json] [CHOICE]
       main.ts --seed N [--kind KIND] [--no-shrink] [CHOICE]

  --seeds N      how many seeds to run (default 100), from the seed --from on (default 1)
  --list N,N     run these seeds instead
  --seconds N    begin no run after this much real time
  --first        end at the first failure, or at the first of --kind
  --json         print one line for each run, for tests
  --seed N       tell the story of this seed. If it fails, first leave out the deeds that it does not need
  --kind KIND    the failure that counts (default: the first): ${Object.keys(failureKinds).join(', ')}

CHOICE: --engine ${engineTypes.join('|')}, --only DEED,DEED, --also DEED,DEED or --without DEED,DEED
  ${Object.keys(deeds).join(', ')}
`;

/** What `--json` prints of each run. */
export interface Report {
  readonly seed: number;
  readonly failures: readonly Failure[];
  readonly reached: readonly string[];
  readonly digest: string;
}

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const options = {
  ...{
    seeds: text,
    from: text,
    list: text,
    seconds: text,
    seed: text,
    kind: text,
    engine: text,
    only: text,
    also: text,
    without: text,
  },
  ...{ first: flag, json: flag, 'no-shrink': flag },
};

function* seedsFrom(first: number, count: number): Generator<number> {
  for (let at = 0; at < count; at++) yield first + at;
}

function parse() {
  const { values } = parseArgs({ options });
  const oneOf = <T extends string>(name: string, known: readonly T[]): T => {
    if (!known.includes(name as T)) throw new Error(`${name} is none of ${known.join(', ')}`);
    return name as T;
  };
  const count = (given: string | undefined): number | undefined => {
    if (given !== undefined && !/^\d+$/.test(given)) throw new Error(`${given} is no whole number`);
    return given === undefined ? undefined : Number(given);
  };
  const deedsIn = (list?: string) => list?.split(',').map((name) => oneOf(name, Object.keys(deeds) as DeedName[]));
  const engine = values.engine === undefined ? undefined : oneOf(values.engine, engineTypes);
  const choice: Choice = {
    engine,
    only: deedsIn(values.only),
    also: deedsIn(values.also),
    without: deedsIn(values.without),
  };
  const kind = values.kind === undefined ? undefined : oneOf(values.kind, Object.keys(failureKinds));
  const [seeds = 100, from = 1, seconds, seed] = [values.seeds, values.from, values.seconds, values.seed].map(count);
  const list = values.list?.split(',').map((one) => count(one)!);
  const { first, json, 'no-shrink': keepsAllDeeds } = values;
  return { seeds: list ?? seedsFrom(from, seeds), seconds, seed, kind, choice, first, json, keepsAllDeeds };
}

type Given = ReturnType<typeof parse>;

async function tell(plan: Plan, given: Given): Promise<number> {
  let { story } = await run(plan);
  const failure = story.failures.find(({ kind }) => kind === (given.kind ?? kind));
  const smallest = failure && !given.keepsAllDeeds ? await shrink(plan, failure.kind) : plan;
  if (smallest !== plan) ({ story } = await run(smallest));
  console.log(story.lines.join('\n'));
  const names = smallest.steps.map(({ deed }) => deed);
  console.log(`\n${names.length} of ${plan.steps.length} deeds: ${names.join(', ')}`);
  for (const { kind } of story.failures) console.log(`${kind}: ${failureKinds[kind]}`);
  return story.failures.length === 0 ? 0 : 1;
}

async function search({ seeds, seconds = Number.POSITIVE_INFINITY, choice, ...given }: Given): Promise<number> {
  const reports: Report[] = [];
  const counts = ({ kind }: Failure) => kind === (given.kind ?? kind);
  let virtualMs = 0;
  for (const seed of seeds) {
    if (process.uptime() >= seconds) break;
    const { story, digest, virtualMs: ms } = await run(planOf(seed, choice));
    const report = { seed, failures: story.failures, reached: [...story.reached], digest };
    reports.push(report);
    virtualMs += ms;
    if (given.json) console.log(JSON.stringify(report));
    const found = given.first ? story.failures.find(counts) : undefined;
    if (!found) continue;
    console.log(`seed ${seed} after ${reports.length} runs: ${found.kind}: ${found.cause}`);
    return 1;
  }
  if (!given.json) console.log(summaryOf(reports, virtualMs));
  return reports.some(({ failures }) => failures.some(counts)) ? 1 : 0;
}

function summaryOf(reports: readonly Report[], virtualMs: number): string {
  const failures = reports.flatMap(({ seed, failures }) => failures.map((failure) => ({ seed, ...failure })));
  const lines = [...Map.groupBy(failures, ({ kind }) => kind)].flatMap(([kind, ofKind]) => [
    `${ofKind.length} ${kind}: ${failureKinds[kind]}`,
    ...[...Map.groupBy(ofKind, ({ cause }) => cause)].map(([cause, same]) => {
      const seeds = same.slice(0, 6).map(({ seed }) => seed);
      return `${`${same.length}`.padStart(6)} ${cause === '' ? '' : `${cause}: `}seed ${seeds.join(', ')}`;
    }),
  ]);
  const states = Map.groupBy(reports.flatMap(({ reached }) => reached).sort(), (state) => state);
  const failed = reports.filter((report) => report.failures.length > 0).length;
  const { user, system } = process.cpuUsage();
  return [
    `reached: ${[...states].map(([state, runs]) => `${state.slice(4)} ${runs.length}`).join(', ')}\n`,
    ...lines,
    `${reports.length} runs, ${failed} failed, ${(virtualMs / HOUR).toFixed(1)} virtual hours in ${((user + system) / 1e6).toFixed(0)} s of processor time`,
    ...(failed > 0 ? ['for the story of one seed: make world SEED=N'] : []),
  ].join('\n');
}

async function main(): Promise<number> {
  let given: Given;
  try {
    given = parse();
  } catch (error) {
    process.stderr.write(`world: ${(error as Error).message}\n${usage}`);
    return 2;
  }
  // Members and the API server refuse many calls, and each error would collect its stack.
  if (given.seed === undefined) Error.stackTraceLimit = 0;
  return given.seed === undefined ? search(given) : tell(planOf(given.seed, given.choice), given);
}

process.exitCode = await main();
