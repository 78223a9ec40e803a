/** `make bench`: compares Raftsman with real peers, which run in turn with it. Results are ratios. */

import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Failure } from '../kubernetes/failure.ts';
import { etcdTools, tool } from '../kubernetes/go-build.ts';
import { etcdVersions } from '../kubernetes/parts.ts';
import { toStderr } from '../kubernetes/progress.ts';
import { benchArchive } from './archive.ts';
import { benchArchiveGet } from './archive-get.ts';
import type { EngineName } from './bare.ts';
import { benchCachedLists } from './cached-lists.ts';
import { benchCloudDisk } from './cloud-disk.ts';
import { benchCloudJobs } from './cloud-jobs.ts';
import { benchConvert } from './convert.ts';
import { benchFollow, benchFollowAtRest } from './follow.ts';
import { benchForeign } from './foreign.ts';
import { benchJoin } from './join.ts';
import { engineNames, measureNames } from './life-measures.ts';
import { benchCrowd, benchIdle, benchLife } from './life-table.ts';
import { fails, lineOf, summary, type Verdict } from './limits.ts';
import type { Kind } from './members.ts';
import { benchMemory } from './memory.ts';
import { benchMoment } from './moment.ts';
import { benchNetwork } from './network.ts';
import { benchObjectHistory } from './object-history.ts';
import { benchPause } from './pause.ts';
import { choosePeer, peerTool, peerVersion, usualPeer } from './peer.ts';
import { benchPutKeys } from './put-keys.ts';
import { benchCpu, benchPuts, type PutOptions } from './puts.ts';
import { benchQuestions } from './questions.ts';
import { benchRanges } from './ranges.ts';
import { benchBusy, benchRebuild, benchWeek } from './rebuild.ts';
import { benchRecover, recoverMeasures, recoverShapes } from './recover.ts';
import { benchRestart } from './restart.ts';
import { benchServing, servingMeasures } from './serving.ts';
import { benchSizes } from './sizes.ts';
import { delayVariable, slowEtcd } from './slow-etcd.ts';
import { benchStalls } from './stalls.ts';
import { watchStolen } from './stolen.ts';
import { benchStreams } from './streams.ts';
import { benchThousand } from './thousand.ts';
import { benchUndelete } from './undelete.ts';
import { benchUndo } from './undo.ts';
import { startMembers } from './undo-members.ts';
import { benchVault } from './vault.ts';

const root = join(import.meta.dirname, '../..');
const usage = `usage: bench.ts [puts] [cpu] [memory] [sizes] [ranges] [streams] [join] [pause] [convert] [archive] [vault] [undo] [life] [idle] [crowd]
                [get] [history] [questions] [keys] [follow] [follow-idle] [rebuild] [busy] [week] [foreign] [thousand] [recover] [undelete] [cloud-disk] [network] [restart] [cloud-jobs]
                [moment] [serving] [stalls]
                [--rounds N] [--engine Embedded|Etcd]      (all but cpu, 5 rounds, both engines)
                [--etcd VERSION]                           (${usualPeer}; one of ${etcdVersions.join(', ')})
                [--measure NAME,NAME]                      (of life: ${measureNames.join(', ')})
                                                           (of serving: ${servingMeasures.join(', ')})
                                                           (of recover: ${recoverMeasures.join(', ')})
                [--shape NAME]                             (of recover: ${recoverShapes.join(', ')})
                [--keys N]                                 (of cloud-disk, moment and restart: 200000; of recover: 400000; of stalls: 500000)

Three embedded members beside three of etcd, in turn, with the same flags:
  puts      puts/s, p99, processor time per put and memory at 1, 16, 64 and 256 clients under etcd's own benchmark tool;
            puts/s and p99 once more with 1 ms and with 10 ms added to each fsync of either
  cpu       processor time per put of leader and followers at 64 and 256 clients: means something on a busy machine, too
  memory    of members at rest: new ones, after 250,000 puts of 256 bytes, and with 150,000 keys of 1 KiB; 3 rounds at most
  sizes     memory of a single member by the number of keys and the size of their values, at rest and while it starts, is restored
            or gets a snapshot; seconds from kill -9 to the first write; once
  restart   a single member takes puts of 8 KiB and is killed: seconds to the first write, and peak memory
  ranges    linearizable and serializable ranges per second with 256 clients, and p99
  stalls    the longest write and the elections beside a count, a list and a sort of all keys
  serving   processor time of a single member for imports, lists, lists of keys, old watches, large values, connections and sign-ins, over TLS;
            and for a list after a pause, beside the next one
  streams   events per second to 100 and to 10,000 watchers, and how late they come; keep-alives of 10,000 leases
  pause     the longest pause of a member's event loop while it takes, sends or installs a snapshot of 250 MB; once
  join      how soon a learner on an empty disk serves, with a short log and with a longer one
  network   elections under puts of 1 MB at 10 Mbit/s, a restart with a slow DNS, a put of 1 MB from 40 ms away, and puts on
            loopback (root); 3 rounds at most
  cloud-disk  elections and the longest write during a list, a backup, a comparison, a join and an old watch, with 640 MiB and the reads of a
            cloud's volume (root); 2 rounds at most. Processor time to list cached keys, beside etcd 3.7
  recover   processor time of a snapshot, a restore, a restore in place, a new member and a restart, beside etcdctl, zstd, etcdutl and
            etcd: with 300 MB like a Kubernetes', and with 400,000 small keys. Disk reads for 600 MB with the limits of cloud-disk and
            a distant bucket. --keys scales all three (root, zstd)
  moment    bytes read and written, and processor time, of a restore of 600 MB to a time, beside zstd and etcdutl (root, zstd)
  archive   archives written and verified, beside HashiCorp's raft-snapshot: 512 MB that shrink, and 512 that hardly do;
            etcdctl snapshot save of a member of ours beside that of an etcd
  convert   a snapshot of etcdctl of 200 MB and one of 2 GB become archives, beside etcdutl snapshot restore and sha256sum
  cloud-jobs  memory and time of Jobs that save and verify 250 MB and 1 GB in the emulators of Azure and Google, beside the last
            release; 3 rounds at most
  vault     a Job saves 1 GB of a real Vault, beside vault operator raft snapshot save
  undo      how long clients cannot write while a cluster gets earlier data, and while that is undone: 1, 50 and 512 MB,
            beside etcdutl snapshot restore. How soon archive log has listed 100,000 changes
  get       archive get of one object in 1 GB, beside archive verify; the memory of archive export
  history   archive log --diff of one object in a million archived changes, beside the list of all
  questions  time, memory and temporary files of archive get, beside the last release
  keys      100,000 keys are put back while a client writes
  follow    while changes are archived: how long a write is at risk, and puts/s beside those without
  follow-idle  memory and processor time of the pod that archives the changes of a hundred clusters at rest; once
  rebuild   a restore of 512 MB with 100,000 archived changes behind its snapshot, beside one without
  busy      memory, disk and time of a restore with archived changes of ten times the quota, beside one without
  week      a restore with an hour of archived changes, in a store with a week of them and in one without
On a local Kubernetes of its own (root):
  life      both engines, beside bare StatefulSets of the same images: start, scale, a deleted follower, write outages,
            how soon hung and dead members are shown
  idle      requests to the API server that ten idle clusters cause in a minute
  foreign   what a hundred clusters cost the operator whose members somebody else runs, beside a hundred of its own;
            and a hundred RaftClusters of Vault, beside these
  thousand  what a thousand clusters cost the operator while it starts, at rest, and while snapshots of 500 are taken
  undelete  from the acknowledgement until a deleted namespace of 30 objects is back, beside the start of its Job
  crowd     a new cluster's start alone, and while 40 others cannot be scheduled

Ends with 1 if a promise is broken, if a ratio is clearly worse than hack/bench/ratios.yaml says in each of at least 3 rounds,
or if a figure could not be measured. An aim that is missed is only printed.
`;

const ours = (delayMs = 0): Kind => {
  const preload = join(import.meta.dirname, 'slow-disk.ts');
  const name = 'raftsman';
  const command = [join(root, 'bin/raftsman'), 'node'];
  if (delayMs === 0) return { name, command };
  return {
    name,
    command,
    environment: { NODE_OPTIONS: `--import=${preload}`, RAFTSMAN_BENCH_FSYNC_MS: `${delayMs}` },
  };
};

const bothKinds = async (version = peerVersion()) =>
  [ours(), { name: 'etcd', command: [(await etcdTools(version)).etcd] }] as const;

async function putOptions(rounds: number): Promise<PutOptions> {
  const etcd = await peerTool('etcd');
  const slow = await slowEtcd(peerVersion(), toStderr());
  const theirs = (delayMs: number): Kind =>
    delayMs === 0
      ? { name: 'etcd', command: [etcd] }
      : { name: 'etcd', command: [slow], environment: { [delayVariable]: `${delayMs}ms` } };
  return { benchmark: await tool('benchmark'), ours, theirs, rounds };
}

/** For figures without a limit. */
async function unlimited(measuring: Promise<void>): Promise<readonly Verdict[]> {
  await measuring;
  return [];
}

async function cloudDisk(rounds: number, keys: number): Promise<readonly Verdict[]> {
  const [kinds, etcdctl] = [await bothKinds(), await peerTool('etcdctl')];
  // Earlier versions have no RangeStream.
  const streaming = await bothKinds(usualPeer);
  return [
    ...(await benchCloudDisk({ kinds, etcdctl, keys, rounds: Math.min(rounds, 2) })),
    ...(await benchCachedLists(streaming, Math.round(keys * 0.75), rounds)),
  ];
}

const KEYS = 200_000;

type Benchmark = (
  rounds: number,
  engines: readonly EngineName[],
  measures: ReadonlySet<string> | undefined,
  keys: number | undefined,
  shape: string | undefined,
) => Promise<readonly Verdict[]>;
/** In the order in which they run. */
const benchmarks: Readonly<Record<string, Benchmark>> = {
  puts: async (rounds) => benchPuts(await putOptions(rounds)),
  cpu: async (rounds) => benchCpu(await tool('benchmark'), await bothKinds(), rounds),
  memory: async (rounds) => benchMemory(await tool('benchmark'), await peerTool('etcd'), rounds),
  sizes: async () => benchSizes(await peerTool('etcd')),
  restart: async (rounds, _engines, _measures, keys = KEYS) =>
    benchRestart(await tool('benchmark'), await peerTool('etcd'), keys, rounds),
  ranges: async (rounds) => benchRanges(await tool('benchmark'), await bothKinds(), rounds),
  stalls: async (rounds, _engines, _measures, keys = 500_000) =>
    benchStalls(await peerTool('etcdctl'), await bothKinds(), keys, rounds),
  serving: async (rounds, _engines, measures) => benchServing(await peerTool('etcd'), rounds, measures),
  streams: async (rounds) => benchStreams(await bothKinds(), rounds),
  join: async (rounds) => unlimited(benchJoin(await bothKinds(), rounds)),
  network: async (rounds) => benchNetwork(await tool('benchmark'), await bothKinds(), Math.min(rounds, 3)),
  pause: () => benchPause(ours()),
  'cloud-disk': (rounds, _engines, _measures, keys = KEYS) => cloudDisk(rounds, keys),
  convert: (rounds) => benchConvert(join(root, 'bin/raftsman'), rounds),
  archive: (rounds) => benchArchive(join(root, 'bin/raftsman'), rounds),
  vault: (rounds) => benchVault(join(root, 'bin/raftsman'), rounds),
  'cloud-jobs': (rounds) => benchCloudJobs(Math.min(rounds, 3)),
  undo: benchUndo,
  get: (rounds, engines) => benchArchiveGet(rounds, engines, startMembers),
  questions: async (rounds) => benchQuestions(rounds, await peerTool('etcdctl')),
  history: (rounds, engines) => benchObjectHistory(rounds, engines, startMembers),
  keys: benchPutKeys,
  follow: benchFollow,
  'follow-idle': benchFollowAtRest,
  rebuild: (rounds, engines) => benchRebuild(rounds, engines),
  busy: benchBusy,
  recover: (rounds, engines, measures, keys = 400_000, shape) =>
    benchRecover({ rounds, engines, measures, keys, shape }),
  moment: (rounds, engines, _measures, keys = KEYS) => benchMoment(rounds, engines, Math.round(keys * 0.003)),
  week: (rounds, engines) => benchWeek(rounds, engines),
  life: benchLife,
  idle: (_rounds, engines) => benchIdle(engines),
  crowd: benchCrowd,
  foreign: benchForeign,
  thousand: benchThousand,
  undelete: benchUndelete,
};
const unlessTold = Object.keys(benchmarks).filter((name) => name !== 'cpu');
const measuresOf: Readonly<Record<string, readonly string[]>> = {
  life: measureNames,
  serving: servingMeasures,
  recover: recoverMeasures,
};

function expectAmong(flag: string, given: string | undefined, known: readonly string[]): void {
  if (given !== undefined && !known.includes(given))
    throw new Error(`${flag} ${given}: must be one of ${known.join(', ')}`);
}

export async function bench(): Promise<number> {
  let what: string[];
  let rounds: number;
  let keys: number | undefined;
  let shape: string | undefined;
  let engines = engineNames;
  let measures: ReadonlySet<string> | undefined;
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        help: { type: 'boolean' },
        rounds: { type: 'string', default: '5' },
        engine: { type: 'string' },
        etcd: { type: 'string', default: usualPeer },
        measure: { type: 'string' },
        keys: { type: 'string' },
        shape: { type: 'string' },
      },
    });
    if (values.help) {
      process.stdout.write(usage);
      return 0;
    }
    what = positionals.length > 0 ? positionals : unlessTold;
    choosePeer(values.etcd);
    rounds = Number(values.rounds);
    if (values.engine !== undefined) engines = engineNames.filter((name) => name === values.engine);
    if (engines.length === 0) throw new Error(`--engine ${values.engine}: must be one of ${engineNames.join(', ')}`);
    if (values.measure !== undefined) measures = new Set(values.measure.split(','));
    shape = values.shape;
    expectAmong('--shape', shape, recoverShapes);
    const known = Object.entries(measuresOf).flatMap(([name, own]) => (what.includes(name) ? own : []));
    for (const one of measures ?? []) expectAmong('--measure', one, known.length > 0 ? known : measureNames);
    const unknown = what.find((one) => !Object.hasOwn(benchmarks, one));
    if (unknown !== undefined) throw new Error(`there is no benchmark "${unknown}"`);
    if (!Number.isInteger(rounds) || rounds < 1 || rounds > 100)
      throw new Error(`--rounds ${values.rounds}: must be a whole number from 1 to 100`);
    keys = values.keys === undefined ? undefined : Number(values.keys);
    if (keys !== undefined && (!Number.isInteger(keys) || keys < 1000 || keys > 1_000_000))
      throw new Error(`--keys ${values.keys}: must be a whole number from 1000 to 1000000`);
  } catch (error) {
    process.stderr.write(`bench: ${(error as Error).message}\n${usage}`);
    return 2;
  }
  console.log(`The peer is etcd ${peerVersion()}.`);
  const verdicts: Verdict[] = [];
  let stoppedIn: string | undefined;
  for (const [name, run] of Object.entries(benchmarks)) {
    if (!what.includes(name)) continue;
    try {
      const stolen = watchStolen();
      const found = await run(rounds, engines, measures, keys, shape);
      verdicts.push(...found);
      if (found.length > 0) console.log(`\n${found.map(lineOf).join('\n')}`);
      console.log(`\nof the processors' time, this machine's host kept ${Math.round(stolen() * 100)} % for others`);
    } catch (error) {
      process.stderr.write(`bench: ${error instanceof Failure ? error.message : (error as Error).stack}\n`);
      stoppedIn = name;
      break;
    }
  }
  console.log(`\n${summary(verdicts, stoppedIn)}`);
  return stoppedIn !== undefined || fails(verdicts) ? 1 : 0;
}
