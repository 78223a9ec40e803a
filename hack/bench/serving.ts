/**
 * Measures the processor time that one member takes for the work of applications, over TLS with client certificates,
 * beside one etcd.
 */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../src/etcd/client.ts';
import { buildProgram } from '../../test/compat/go-program.ts';
import { clientOf, MountedSecret, serving as servingPair } from '../../test/member/tls-files.ts';
import { freePorts } from '../../test/setup/ports.ts';
import { compiled, mainFile } from '../../test/setup/program.ts';
import { until } from '../../test/setup/until.ts';
import { newAuthority } from '../kubernetes/certificates.ts';
import { rareList, serving } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import type { Kind } from './members.ts';
import { memberEnvironment } from './memory.ts';
import { kill, output, removeFolder, start, temporaryFolder } from './owned.ts';
import { processorMicroseconds, threadMicroseconds } from './spent.ts';
import { medianOf, type Pair, ratioOf, ratiosOf, row, title } from './table.ts';

const WITHIN_MS = 180_000;

type Measure = keyof typeof serving;
/** In the order in which they run. Sign-ins are last, because they turn users on. */
const works = Object.keys(serving) as Measure[];
const RARE_LIST = 'rare-list';
export const servingMeasures = [...works, RARE_LIST];
/** Longer than a member keeps an idle thread. */
const PAUSE_MS = 11_000;
/** Work of `serving/main.go` that has to be done before. */
const needs: Partial<Record<Measure, string>> = {
  list: 'import',
  pages: 'import',
  'keys-only': 'import',
  'old-watch': 'update',
  'sign-ins': 'add-root',
};

interface Server extends AsyncDisposable {
  /** Resolves to the server's processor time, in seconds. */
  measure(name: Measure): Promise<number>;
  /** The processor time of a list of 100 keys after a pause, over that of the next one. */
  compareRareList(): Promise<number>;
}

async function isAtRest(pid: number): Promise<boolean> {
  const before = processorMicroseconds(pid);
  await delay(500);
  return processorMicroseconds(pid) - before <= 10_000;
}

async function startServer({ name, command, environment }: Kind, program: string): Promise<Server> {
  const [folder, authority] = [temporaryFolder('raftsman-bench-serving-'), newAuthority('bench')];
  const files = { pair: servingPair(authority), authorities: [authority] };
  const secret = await MountedSecret.create(join(folder, 'tls'), files);
  const ports = await freePorts(2);
  const [url, peerUrl] = [`https://127.0.0.1:${ports[0]}`, `http://127.0.0.1:${ports[1]}`];
  const flags = [
    `--data-dir=${join(folder, 'data')}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peerUrl}`,
    ...secret.flags('client'),
  ];
  const env = { ...process.env, ...environment };
  const server = start(command[0]!, [...command.slice(1), ...flags], { stdio: 'ignore', env });
  const client = new EtcdClient({ endpoints: [url], tls: clientOf(authority) });
  await until(`${name} serves`, () => client.put({ key: Buffer.from('/other') })).finally(() => client.close());

  const done = new Set<string>();
  const run = async (work: string): Promise<void> => {
    await output(program, [`-endpoint=${url}`, `-certificates=${secret.folder}`, `-work=${work}`], WITHIN_MS);
    // A snapshot or a collection that the work has caused must not count for the next one.
    await until(`${name} is at rest`, () => isAtRest(server.pid!), { withinMs: WITHIN_MS });
    done.add(work);
  };
  return {
    async measure(measure) {
      const needed = needs[measure];
      if (needed !== undefined && !done.has(needed)) await run(needed);
      const before = processorMicroseconds(server.pid!);
      await run(measure);
      return (processorMicroseconds(server.pid!) - before) / 1e6;
    },
    async compareRareList() {
      if (!done.has('import')) await run('import');
      const lister = new EtcdClient({ endpoints: [url], tls: clientOf(authority) });
      const list = async (prefix: number) => {
        const before = threadMicroseconds(server.pid!);
        await lister.range({
          key: Buffer.from(`/keys/00${prefix}/000000`),
          rangeEnd: Buffer.from(`/keys/00${prefix}/000100`),
        });
        // What the list has started counts too.
        await delay(300);
        return threadMicroseconds(server.pid!) - before;
      };
      await list(9);
      let [rare, next] = [0, 0];
      for (const prefix of [0, 2, 4]) {
        await delay(PAUSE_MS);
        rare += await list(prefix);
        next += await list(prefix + 1);
      }
      lister.close();
      return rare / next;
    },
    [Symbol.asyncDispose]: () => kill(server).then(() => removeFolder(folder)),
  };
}

export async function benchServing(etcd: string, rounds: number, only?: ReadonlySet<string>): Promise<Verdict[]> {
  const measures = works.filter((name) => only?.has(name) ?? true);
  const rare: number[] | undefined = (only?.has(RARE_LIST) ?? true) ? [] : undefined;
  if (measures.length === 0 && !rare) return [];
  const program = await buildProgram(join(import.meta.dirname, 'serving'));
  // The operator sets the number of threads.
  const environment = { ...memberEnvironment, ...compiled, UV_THREADPOOL_SIZE: '8' };
  const member = { name: 'raftsman', command: [process.execPath, mainFile, 'node'], environment };
  const found = new Map(measures.map((name) => [name, [] as Pair<number>[]]));
  title(`Processor seconds of a single server, over TLS with client certificates: medians of ${rounds} rounds in turn`);
  for (let round = 0; round < rounds; round++) {
    await using ours = await startServer(member, program);
    await using theirs = await startServer({ name: 'etcd', command: [etcd] }, program);
    for (const [name, pairs] of found) {
      if (name === 'sign-ins') rare?.push(await ours.compareRareList());
      if (round % 2 === 0) pairs.push({ ours: await ours.measure(name), theirs: await theirs.measure(name) });
      else pairs.push({ theirs: await theirs.measure(name), ours: await ours.measure(name) });
    }
    if (!found.has('sign-ins')) rare?.push(await ours.compareRareList());
  }
  row('work', 'ours', 'etcd', 'ratio');
  for (const [name, pairs] of found) {
    const figures = [medianOf(pairs, 'ours', Number), medianOf(pairs, 'theirs', Number), ratioOf(pairs, Number)];
    row(name, ...figures.map((figure) => figure.toFixed(2)));
  }
  const verdicts = Array.from(found, ([name, pairs]) => judge(serving[name], ratiosOf(pairs, Number)));
  return rare ? [...verdicts, judge(rareList, rare)] : verdicts;
}
