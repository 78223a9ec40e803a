/**
 * Measures what archived changes add to a restore. A restore here is what its pods run: the Job that finds and verifies the moment, the init
 * container of a member, and the member up to its first answered write. The store is a folder.
 */
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ArchiveResult, parseOutcome } from '../../src/archives/contract/job-result.ts';
import { EtcdClient } from '../../src/etcd/client.ts';
import { volumeStore } from '../../test/engines/etcd/pods.ts';
import { freePorts } from '../../test/setup/ports.ts';
import { compiled, mainFile } from '../../test/setup/program.ts';
import { until } from '../../test/setup/until.ts';
import { tool } from '../kubernetes/go-build.ts';
import { type Base, changesPerHour, writeChangeObjects } from './archived-changes.ts';
import type { EngineName } from './bare.ts';
import { withDatabase } from './database.ts';
import { rebuild } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { kill, removeFolder, start, temporaryFolder } from './owned.ts';
import { median, row, title } from './table.ts';
import { timed, watched } from './timed.ts';

const prefix = 'bench/demo/';

/** Seconds of each part, and the highest peak of the two Jobs in MiB. */
interface Taken {
  readonly moment: number;
  readonly data: number;
  readonly start: number;
  readonly all: number;
  readonly peak: number;
}

export async function benchRebuild(
  rounds: number,
  engines: readonly EngineName[],
  { megabytes = 512, changes = 100_000 } = {},
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `A restore of ${megabytes} MB, and with ${changes} changes of 1 KiB behind them: seconds, medians of ${rounds}`,
  );
  printHead();
  for (const engine of engines)
    await withFolder(async (folder) => {
      const [alone, followed] = [join(folder, 'alone'), join(folder, 'followed')];
      const base = await saveFilled(engine, alone, megabytes);
      cpSync(alone, followed, { recursive: true });
      await writeChangeObjects(followed, base, { first: base.revision + 1, count: changes, from: base.time });
      const [without, more] = await compare(engine, rounds, [
        { name: 'snapshot', store: alone, flag: '--last', revision: base.revision },
        { name: 'with changes', store: followed, flag: '--last', revision: base.revision + changes },
      ]);
      const added = more!.map(({ all }, round) => all - without![round]!.all);
      verdicts.push(judge(rebuild[engine].added, added));
    });
  return verdicts;
}

export async function benchWeek(rounds: number, engines: readonly EngineName[], hours = 168): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `A restore of a snapshot and one hour of changes, in a store with ${hours} more: seconds, medians of ${rounds}`,
  );
  printHead();
  for (const engine of engines)
    await withFolder(async (folder) => {
      const storeOf = (name: string) => join(folder, name);
      const [empty, alone, before, after] = [storeOf('empty'), storeOf('alone'), storeOf('before'), storeOf('after')];
      // A restored cluster has revisions so high that a week fits before them.
      await saveFilled(engine, empty, 1);
      let base!: Base;
      await restore(engine, { store: empty, flag: '--last' }, async (url) => {
        base = await save(engine, url, alone);
      });
      const [count, revision] = [hours * changesPerHour, base.revision + changesPerHour];
      await writeChangeObjects(alone, base, { first: base.revision + 1, count: changesPerHour, from: base.time });
      for (const store of [before, after]) cpSync(alone, store, { recursive: true });
      const hourMs = 3_600_000;
      const week = { count, isLocked: true };
      await writeChangeObjects(before, base, {
        ...week,
        first: base.revision + 1 - count,
        from: base.time - hours * hourMs,
      });
      await writeChangeObjects(after, base, { ...week, first: revision + 1, from: base.time + hourMs });
      const flag = `--revision=${revision}`;
      const [without, ...others] = await compare(engine, rounds, [
        { name: 'the hour', store: alone, flag, revision },
        { name: 'week before', store: before, flag: '--last', revision },
        { name: 'week after', store: after, flag, revision },
      ]);
      const ratios = (figure: keyof Taken) =>
        without!.map((one, round) => Math.max(...others.map((other) => other[round]![figure])) / one[figure]);
      verdicts.push(judge(rebuild[engine].weekTime, ratios('all')), judge(rebuild[engine].weekMemory, ratios('peak')));
    });
  return verdicts;
}

interface Source {
  readonly store: string;
  /** Names the moment. */
  readonly flag: string;
  /** The revision that the restore must find. */
  readonly revision?: number;
}

const printHead = () => row('', '', 'job moment', 'member data', 'first write', 'all', 'Jobs, MiB');

/** Restores from each source in turn. Resolves to the rounds of each. */
async function compare(engine: EngineName, rounds: number, sources: readonly (Source & { name: string })[]) {
  const taken = sources.map((): Taken[] => []);
  for (let round = 0; round < rounds; round++)
    for (const [at, source] of sources.entries()) taken[at]!.push(await restore(engine, source));
  for (const [at, { name }] of sources.entries()) {
    const of = (figure: keyof Taken) => median(taken[at]!.map((one) => one[figure])).toFixed(2);
    row(engine, name, of('moment'), of('data'), of('start'), of('all'), of('peak'));
  }
  return taken;
}

/** `use` gets the URL of the restored member. */
const restore = (engine: EngineName, source: Source, use?: (url: string) => Promise<void>): Promise<Taken> =>
  withFolder(async (folder) => {
    const [url, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`) as [string, string];
    const pod = { POD_NAME: 'm', RAFTSMAN_INITIAL_CLUSTER: `m=${peer}`, RAFTSMAN_INITIAL_CLUSTER_STATE: 'new' };
    const job = (...args: string[]) => runJob(source.store, folder, args, pod);
    const [moment, momentPeak] = await job('moment', `--prefix=${prefix}`, `--engine=${engine}`, source.flag);
    const { key, checksum, changes, revision } = readResult(folder);
    if (source.revision !== undefined && revision !== source.revision)
      throw new Error(`the Job found revision ${revision}, and not ${source.revision}`);
    const archive = [`--key=${key}`, `--checksum=${checksum}`];
    if (changes) archive.push(`--changes=${changes.folder}`, `--until=${revision}`);
    const [dataDir, fetched] = [`--data-dir=${join(folder, 'data')}`, join(folder, 'fetched')];
    const [data, dataPeak] = await (engine === 'Etcd'
      ? job('prepare', dataDir, '--token=bench', ...archive)
      : job('fetch', `--output=${fetched}`, `--engine=${engine}`, ...archive));
    const restoreFlags = [`--restore-archive=${fetched}`, ...(changes ? [`--restore-until=${revision}`] : [])];
    const [command, ...words] = [...(await commandOf(engine)), ...(engine === 'Etcd' ? [] : restoreFlags)];
    const flags = [
      ...['--name=m', dataDir, `--initial-cluster=m=${peer}`, '--log-level=error', '--quota-backend-bytes=4000000000'],
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
      ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
    ];
    const env = { ...process.env, ...compiled };
    const member = start(command!, [...words, ...flags], { env, stdio: ['ignore', 'ignore', 'inherit'] });
    try {
      const check = () => {
        if (member.exitCode !== null) throw new Error(`${command} has ended with ${member.exitCode}`);
      };
      const started = await timed(() => until('a write', () => write(url), { everyMs: 20, check }));
      await use?.(url);
      return { moment, data, start: started, all: moment + data + started, peak: Math.max(momentPeak, dataPeak) };
    } finally {
      await kill(member);
    }
  });

/** A new client each time: one that has failed to connect waits up to a second. */
async function write(url: string): Promise<true> {
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  await client.proveWrite().finally(() => client.close());
  return true;
}

const commandOf = async (engine: EngineName): Promise<readonly [string, ...string[]]> =>
  engine === 'Etcd' ? [await tool('etcd')] : [process.execPath, mainFile, 'node'];

async function saveFilled(engine: EngineName, store: string, megabytes: number): Promise<Base> {
  let base!: Base;
  await withDatabase(await commandOf(engine), megabytes * 1e6, 'mixed', async (url) => {
    base = await save(engine, url, store);
  });
  return base;
}

const save = (engine: EngineName, url: string, store: string): Promise<Base> =>
  withFolder(async (folder) => {
    mkdirSync(store, { recursive: true });
    await runJob(store, folder, ['save', `--endpoints=${url}`, `--engine=${engine}`, `--key=${prefix}a-00000000.snap`]);
    const { clusterId = '', revision = 0, createdAt = '' } = readResult(folder);
    return { prefix, engine, clusterId, revision, time: Date.parse(createdAt) };
  });

const resultIn = (folder: string): string => join(folder, 'result.json');
const readResult = (folder: string) => parseOutcome(readFileSync(resultIn(folder), 'utf8')) as ArchiveResult;

function runJob(store: string, folder: string, args: readonly string[], more: NodeJS.ProcessEnv = {}) {
  const own = { RAFTSMAN_TERMINATION_LOG: resultIn(folder), RAFTSMAN_PROGRESS_PORT: '0' };
  const env = { ...process.env, ...compiled, ...volumeStore(store).env, ...own, ...more };
  return watched(process.execPath, [mainFile, 'job', ...args], { env, isQuiet: true });
}

async function withFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
  const folder = temporaryFolder('raftsman-bench-rebuild-');
  try {
    return await use(folder);
  } finally {
    removeFolder(folder);
  }
}
