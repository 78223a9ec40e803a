/** Prints the table of a cluster's life: the figures, and what they are compared with. */
import { toStderr } from '../kubernetes/progress.ts';
import type { EngineName } from './bare.ts';
import { promises } from './figures.ts';
import { makeNamespace, withGround } from './ground.ts';
import { Life } from './life.ts';
import { idleRequests } from './life-idle.ts';
import { bareEngines, type Crowd, crowdRow, type Figures, lifeRows, type Round } from './life-measures.ts';
import { judge, type Verdict } from './limits.ts';
import { row, title } from './table.ts';

/** Alternates between the engines. */
const turn = (engines: readonly EngineName[], n: number): EngineName => engines[n % engines.length]!;

/**
 * Measures the bare StatefulSet and the RaftCluster of each engine in turn. Every second round has the opposite order.
 */
async function round(
  life: Life,
  engines: readonly EngineName[],
  bare: readonly EngineName[],
  n: number,
): Promise<Round> {
  const found = {
    bare: {} as Partial<Record<EngineName, Figures>>,
    ours: {} as Partial<Record<EngineName, Figures>>,
  };
  const all = bare.flatMap((engine) => [
    ['bare', engine] as const,
    ...(engines.includes(engine) ? [['ours', engine] as const] : []),
  ]);
  for (const [kind, engine] of n % 2 === 0 ? all : all.toReversed()) {
    const name = `${kind}-${engine.toLowerCase()}-${n}`;
    found[kind][engine] = await (kind === 'bare' ? life.bare(engine, name) : life.raftCluster(engine, name));
  }
  return found;
}

export async function benchLife(
  rounds: number,
  engines: readonly EngineName[],
  wanted?: ReadonlySet<string>,
): Promise<readonly Verdict[]> {
  let verdicts: readonly Verdict[] = [];
  await withGround(async (ground) => {
    const progress = toStderr();
    const life = await Life.start(ground, 'bench-life', wanted);
    try {
      const taken: Round[] = [];
      const bare = bareEngines(engines, wanted);
      // The first round is a warm-up.
      for (let n = 0; n <= rounds; n++) {
        const figures = await progress.step(n === 0 ? 'warming up' : `round ${n} of ${rounds}`, () =>
          round(life, engines, bare, n),
        );
        if (n > 0) taken.push(figures);
      }
      verdicts = print(taken, engines, wanted);
    } finally {
      await life.stop();
    }
  });
  return verdicts;
}

function print(
  rounds: readonly Round[],
  engines: readonly EngineName[],
  wanted: ReadonlySet<string> | undefined,
): readonly Verdict[] {
  title(`a cluster's life beside a bare StatefulSet, medians (worst) of ${rounds.length} rounds in turn`);
  const line = (engine: string, words: string, ...cells: readonly [string, string, string]) => {
    const widths = [20, 12, 8];
    console.log(
      [engine.padEnd(10), words.padEnd(28), ...cells.map((cell, n) => cell.padStart(widths[n]!))].join('').trimEnd(),
    );
  };
  line('', '', 'ours', 'beside it', 'ratio');
  const rows = lifeRows(rounds, engines, wanted);
  for (const { engine, words, ours, beside, ratio } of rows) line(engine, words, ours, beside, ratio);
  return rows.map(({ verdict }) => verdict);
}

/** If a measure fails, that is printed, and the table has no figure for it. */
async function attempt(what: string, measure: () => Promise<number>): Promise<number | undefined> {
  try {
    return await measure();
  } catch (error) {
    console.error(`${what}: ${(error as Error).message}`);
    return undefined;
  }
}

/** Counts the requests that idle clusters cause, with none and with ten of them. */
export async function benchIdle(engines: readonly EngineName[]): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  await withGround(async (ground) => {
    const life = await Life.start(ground, 'bench-idle');
    try {
      title('API requests of the operator in a minute, Lease and watches left out');
      row('clusters', 'requests');
      const note = (clusters: number, requests: number | undefined) => {
        const limit = promises.idleRequests;
        row(clusters, requests ?? '');
        verdicts.push(judge({ ...limit, what: `${limit.what}, ${clusters} clusters` }, [requests]));
      };
      note(0, await attempt('no clusters', () => idleRequests(ground)));
      const names = Array.from({ length: 10 }, (_, n) => `idle-${n}`);
      // Thirty members must fit on one node with two cores.
      const small = { podTemplate: { resources: { requests: { cpu: '10m', memory: '32Mi' } } } };
      const ten = async () => {
        await Promise.all(names.map((name, n) => life.apply(turn(engines, n), name, small)));
        await life.untilReady(names, 3);
        return idleRequests(ground);
      };
      note(names.length, await attempt('ten clusters', ten));
    } finally {
      await life.stop();
    }
  });
  return verdicts;
}

/** Measures the time of a new cluster to Ready, alone and while 40 other clusters cannot be scheduled. */
export async function benchCrowd(rounds: number, engines: readonly EngineName[]): Promise<readonly Verdict[]> {
  let verdicts: readonly Verdict[] = [];
  await withGround(async (ground) => {
    const [life, crowd] = [await Life.start(ground, 'bench-crowd', new Set()), 'bench-crowded'];
    await makeNamespace(ground.client, crowd);
    const others = await Life.start(ground, crowd);
    try {
      const measured = (engine: EngineName, when: string, n: number) => {
        const name = `${when}-${engine.toLowerCase()}-${n}`;
        return attempt(name, async () => {
          try {
            return await life.started(engine, name);
          } finally {
            await life.remove(name);
          }
        });
      };
      const bare = (engine: EngineName, when: string, n: number) => {
        const name = `bare-${when}-${engine.toLowerCase()}-${n}`;
        return attempt(name, async () => {
          const seconds = (await life.bare(engine, name)).get('start');
          if (seconds === undefined) throw new Error('it did not start');
          return seconds;
        });
      };
      const taken: CrowdTaken = new Map(
        engines.map((engine) => [engine, { ours: { alone: [], crowded: [] }, bare: { alone: [], crowded: [] } }]),
      );
      const both = async (when: keyof Crowd, n: number) => {
        for (const [engine, { ours, bare: beside }] of taken) {
          beside[when].push(await bare(engine, when, n));
          ours[when].push(await measured(engine, when, n));
        }
      };
      for (const engine of engines) await measured(engine, 'warm', 0);
      for (let n = 0; n < rounds; n++) {
        await both('alone', n);
        const spec = { podTemplate: { nodeSelector: { 'bench.raftsman.dev/nowhere': 'true' } } };
        const names = Array.from({ length: 40 }, (_, k) => `stuck-${n}-${k}`);
        await Promise.all(names.map((name, k) => others.apply(turn(engines, k), name, spec)));
        // Kubernetes must first finish its work for forty StatefulSets and their pods, which is not measured.
        await others.untilStuck(names, 3);
        await both('crowded', n);
        await Promise.all(names.map((name) => others.remove(name)));
      }
      verdicts = printCrowd(taken, rounds);
    } finally {
      await others.stop();
      await life.stop();
    }
  });
  return verdicts;
}

type Taken = { readonly [When in keyof Crowd]: (number | undefined)[] };
type CrowdTaken = ReadonlyMap<EngineName, { readonly ours: Taken; readonly bare: Taken }>;

function printCrowd(taken: CrowdTaken, rounds: number): readonly Verdict[] {
  title(`from apply to three Ready while 40 others cannot be scheduled, medians of ${rounds} rounds in turn`);
  row('', 'alone s', 'crowded s', 'ratio', 'bare ratio');
  return [...taken].map(([engine, { ours, bare }]) => {
    const found = crowdRow(engine, ours, bare);
    row(engine, found.alone, found.crowded, found.ratio, found.beside);
    return found.verdict;
  });
}
