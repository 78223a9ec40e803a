/** Runs what the pods of a backup and a restore run, as processes of this machine. */

import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatRequest, type JobRequest } from '../../src/archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../src/archives/contract/job-result.ts';
import { bulkMemory } from '../../src/engines/member-containers.ts';
import { EtcdClient } from '../../src/etcd/client.ts';
import { volumeStore } from '../../test/engines/etcd/pods.ts';
import { freePorts } from '../../test/setup/ports.ts';
import { until } from '../../test/setup/until.ts';
import { parseOutcome } from '../../test/tools/jobs/job-arguments.ts';
import type { EngineName } from './bare.ts';
import { memberEnvironment } from './memory.ts';
import { kill, output, removeFolder, start, temporaryFolder } from './owned.ts';
import { peerTool } from './peer.ts';
import { diskBytesOf, memoryOf } from './spent.ts';
import { timed, watched } from './timed.ts';

export const prefix = 'bench/demo/';
const MIB = 2 ** 20;
/** As the operator sets it for the members' quota. */
const compactAbove = 7_200_000_000;

export interface Pods {
  readonly engine: EngineName;
  /** The variables that name the store. */
  readonly store: NodeJS.ProcessEnv;
  /** The main.mjs that Jobs run, if it is that of the last release. */
  readonly program?: string;
  /** Gives a command the limits of its pod. */
  readonly wrap?: (pod: 'job' | 'member', command: readonly string[]) => readonly string[];
}

export function storeIn(folder: string): NodeJS.ProcessEnv {
  mkdirSync(folder, { recursive: true });
  return volumeStore(folder).env;
}

export async function withFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
  const folder = temporaryFolder('raftsman-bench-pod-');
  try {
    return await use(folder);
  } finally {
    removeFolder(folder);
  }
}

export const commandOf = async (engine: EngineName): Promise<readonly [string, ...string[]]> =>
  engine === 'Etcd' ? [await peerTool('etcd')] : [process.execPath, (await bundle()).main, 'node'];

let bundled: Promise<{ main: string; env: NodeJS.ProcessEnv }> | undefined;

/** The program as the image has it. From its sources, each process would take half a second more. */
function bundle() {
  bundled ??= (async () => {
    const folder = temporaryFolder('raftsman-bench-bundle-');
    await output(process.execPath, [join(import.meta.dirname, '../../esbuild.config.js'), folder], 120_000);
    const env = { ...process.env, ...memberEnvironment, NODE_COMPILE_CACHE: join(folder, 'compiled') };
    return { main: join(folder, 'main.mjs'), env };
  })();
  return bundled;
}

/** `peak` is in MiB. */
export const runJob = (
  { store, wrap, program }: Pods,
  asked: JobRequest | readonly string[],
  more: NodeJS.ProcessEnv = {},
  onLook?: (pid: number) => void,
) =>
  withFolder(async (folder) => {
    const end = join(folder, 'result.json');
    const image = await bundle();
    const args = 'verb' in asked ? formatRequest(asked) : asked;
    const isPlainFetch = args[0] === 'fetch' && !args.includes(`--compact-above=${compactAbove}`);
    const bulk = Object.fromEntries(isPlainFetch ? [] : bulkMemory.map(({ name, value }) => [name, value]));
    const env = {
      ...image.env,
      ...bulk,
      ...store,
      RAFTSMAN_TERMINATION_LOG: end,
      RAFTSMAN_PROGRESS_PORT: '0',
      ...more,
    };
    const plain = [process.execPath, program ?? image.main, 'job', ...args];
    const [command, ...words] = wrap?.('job', plain) ?? plain;
    const [seconds, peak] = await watched(command!, words, { env, isQuiet: true, onLook });
    return {
      seconds,
      peak,
      result: (args[0] === 'prepare' ? undefined : parseOutcome(args[0], readFileSync(end, 'utf8'))) as ArchiveResult,
    };
  });

export interface MemberPlace {
  readonly dataDir: string;
  readonly url: string;
  readonly peer: string;
}

export async function placeIn(folder: string): Promise<MemberPlace> {
  const [url, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`) as [string, string];
  return { dataDir: join(folder, 'data'), url, peer };
}

/** `more` can replace the flags of a cluster of one. */
export async function startMember(
  { engine, wrap }: Pods,
  { dataDir, url, peer }: MemberPlace,
  more: readonly string[] = [],
  variables: NodeJS.ProcessEnv = {},
) {
  const plain = [
    ...(await commandOf(engine)),
    ...[
      '--name=m',
      `--data-dir=${dataDir}`,
      `--initial-cluster=m=${peer}`,
      '--log-level=error',
      '--quota-backend-bytes=8000000000',
    ],
    ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`, ...more],
  ];
  const [command, ...words] = wrap?.('member', plain) ?? plain;
  const env = { ...(await bundle()).env, ...variables };
  const child = start(command!, words, { env, stdio: ['ignore', 'ignore', 'inherit'] });
  const check = () => {
    const end = child.exitCode ?? child.signalCode;
    if (end !== null) throw new Error(`a member of ${engine} has ended with ${end}`);
  };
  /** A new client each time: one that has failed to connect waits up to a second. */
  const waitFor = (what: string, ask: (client: EtcdClient) => Promise<boolean>) =>
    until(
      what,
      () => {
        const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
        return ask(client).finally(() => client.close());
      },
      { everyMs: 50, withinMs: 600_000, check },
    );
  return {
    pid: child.pid!,
    waitFor,
    write: () => waitFor('a write', (client) => client.proveWrite().then(() => true)),
    stop: () => kill(child, 'SIGTERM'),
    [Symbol.asyncDispose]: () => kill(child),
  };
}

/** Seconds of each part, and peaks in MiB: of the two Jobs, of the member's memory, and of its disk. */
export type RestoreFigures = Readonly<Record<'moment' | 'data' | 'start' | 'all' | 'peak' | 'member' | 'disk', number>>;

/** Runs the Job that verifies the source, a member's init container, and the member up to its first write. */
export const restore = (
  pods: Pods,
  firstJob: JobRequest<'moment' | 'verify'>,
  use?: (url: string, found: ArchiveResult) => Promise<void>,
): Promise<RestoreFigures> =>
  withFolder(async (folder) => {
    const [{ engine }, place] = [pods, await placeIn(folder)];
    const fetched = join(place.dataDir, 'fetched');
    if (engine === 'Embedded') mkdirSync(place.dataDir);
    const ofMoment = firstJob.verb === 'moment' && { compactAbove };
    const first = await runJob(pods, { ...firstJob, engine, ...ofMoment });
    const { key, checksum, changes, revision } = first.result;
    const archive = [`--key=${key}`, `--checksum=${checksum}`];
    if (changes) archive.push(`--changes=${changes.folder}`, `--until=${revision}`, `--compact-above=${compactAbove}`);
    let disk = 0;
    const look = (pid: number) => {
      disk = Math.max(disk, diskBytesOf(pid, folder) / MIB);
    };
    const verb =
      engine === 'Etcd'
        ? ['prepare', `--data-dir=${place.dataDir}`, '--token=bench']
        : ['fetch', `--output=${fetched}`, `--engine=${engine}`];
    const pod = { POD_NAME: 'm', RAFTSMAN_INITIAL_CLUSTER: `m=${place.peer}`, RAFTSMAN_INITIAL_CLUSTER_STATE: 'new' };
    const init = await runJob(pods, [...verb, ...archive], pod, look);
    const flags = [
      `--restore-archive=${fetched}`,
      '--restore-archive-once',
      '--restore-archive-verified',
      ...(changes ? [`--restore-until=${revision}`] : []),
    ];
    await using member = await startMember(pods, place, engine === 'Etcd' ? [] : flags);
    const looking = setInterval(look, 50, member.pid);
    const started = await timed(member.write).finally(() => clearInterval(looking));
    await use?.(place.url, first.result);
    return {
      ...{ moment: first.seconds, data: init.seconds, start: started, all: first.seconds + init.seconds + started },
      ...{ peak: Math.max(first.peak, init.peak), member: memoryOf(member.pid, 'VmHWM') / MIB, disk },
    };
  });
