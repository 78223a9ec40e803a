/** Measures what large reads do to a client that writes, when members have little memory and a cloud's volume. */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { openEngine } from '../../src/engines/register.ts';
import { EtcdClient } from '../../src/etcd/client.ts';
import { askHashes } from '../../src/operator/clusters/comparison/ask-hashes.ts';
import { countVotes } from '../../src/operator/clusters/comparison/comparison-plan.ts';
import { mainFile } from '../../test/setup/program.ts';
import { type Confinement, cloudVolume, withConfinements } from './confine.ts';
import { cloudDisk } from './figures.ts';
import { judge, medianOfAll, type Verdict } from './limits.ts';
import { type Kind, type Members, withBoth } from './members.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { allKeys, keyAt, writeScattered } from './scattered-keys.ts';
import { row, title } from './table.ts';
import { timed, watched } from './timed.ts';
import { writeMeanwhile } from './write-meanwhile.ts';

const valueBytes = 4000;
/** etcd keeps its last 5,000 entries in memory, so larger ones would not fit. */
const perTransaction = 4;
/** What the manual gives a member with 200,000 such keys. */
const mebibytes = 640;
const withinMs = 600_000;

interface CloudDiskOptions {
  readonly kinds: readonly [ours: Kind, theirs: Kind];
  readonly etcdctl: string;
  readonly keys: number;
  readonly rounds: number;
}

interface Side {
  readonly members: Members;
  readonly engine: 'Embedded' | 'Etcd';
  /** The revision of the last key. */
  readonly revision: number;
  readonly confinementOf: (at: number) => Confinement;
}

/** `url` is the leader's. */
type Work = (side: Side, url: string) => Promise<unknown>;
type Measured = Readonly<Record<'seconds' | 'reads' | 'slowestMs' | 'refused' | 'elections', number>>;
/** For each round. Undefined if the work failed. */
type Results = (Measured | undefined)[];

export async function benchCloudDisk(options: CloudDiskOptions): Promise<readonly Verdict[]> {
  const { kinds, keys, rounds } = options;
  const verdicts: Verdict[] = [];
  title(
    `${keys.toLocaleString('en')} keys of ${valueBytes} bytes, ${mebibytes} MiB and a cloud's volume for each member, ` +
      `${rounds} rounds in turn: medians, and sums of the last two columns`,
  );
  row('', '', 'seconds', 'leader reads', 'slowest ms', 'refused', 'elections');
  await withConfinements(async (confine) => {
    const allowance = { ...cloudVolume, memoryBytes: mebibytes * 2 ** 20 };
    const limit = (kind: Kind): Kind => ({
      ...kind,
      command: [...kind.command, `--quota-backend-bytes=${8 * 2 ** 30}`],
      wrap: (member, command) => confine(`${kind.name}-${member}`, allowance).wrap(command),
    });
    const fill = async (members: Members, engine: Side['engine']): Promise<Side> => ({
      members,
      engine,
      revision: await writeScattered(members, { keys, valueBytes, perTransaction }),
      confinementOf: (at) => confine(`${members.name}-${members.nameOf(at)}`, allowance),
    });
    await withBoth([limit(kinds[0]), limit(kinds[1])], async (ours, theirs) => {
      const sides = [await fill(ours, 'Embedded'), await fill(theirs, 'Etcd')] as const;
      const atRest = await compare('at rest', () => delay(2000), sides, rounds);
      const restMs = medianOfAll(atRest.map((one) => one?.slowestMs)) ?? Number.NaN;
      const works = worksOf(options);
      for (const name of Object.keys(works) as (keyof typeof works)[]) {
        // The operator compares only embedded members.
        const found = await compare(name, works[name], name === 'comparison' ? [sides[0]] : sides, rounds);
        const elections = found.map((one) => one?.elections);
        const delays = found.map((one) => one && Math.max(0, one.slowestMs - restMs));
        verdicts.push(judge(cloudDisk[name].elections, elections), judge(cloudDisk[name].write, delays));
      }
    });
  });
  return verdicts;
}

/** Lists and backups run as processes, so that they do not delay the client that writes. */
function worksOf({ etcdctl, keys }: CloudDiskOptions): Record<keyof typeof cloudDisk, Work> {
  const tenth = Math.floor(keys / 10);
  return {
    list: (_, url) =>
      watched(etcdctl, [`--endpoints=${url}`, `--command-timeout=${withinMs}ms`, 'get', keyAt(0), keyAt(tenth)]),
    async backup({ engine }, url) {
      const folder = temporaryFolder('raftsman-bench-cloud-disk-');
      const save = ['archive', 'save', '--engine', engine, '--endpoints', url, join(folder, 'all.snap')];
      await output(process.execPath, [mainFile, ...save], withinMs).finally(() => removeFolder(folder));
    },
    async comparison({ members, revision }, url) {
      const engine = openEngine('Embedded');
      try {
        const { clusterId } = await engine.status({ url });
        const snapshot = { name: '', time: '', clusterId, index: 0, revision, hash: '' };
        const endpoints = new Map(members.endpoints.map((one) => [one, { url: one }]));
        const outcome = await askHashes(engine, endpoints, snapshot, AbortSignal.timeout(withinMs));
        if ('obstacle' in outcome) throw new Error(outcome.obstacle);
        if (countVotes(snapshot, outcome.hashes).odd.length > 0) throw new Error('the members differ');
      } finally {
        engine.close();
      }
    },
    join: ({ members }) => members.joinMs({ withinMs, catchesUp: true }),
    // The last work, because etcd holds all later changes in memory for a watch, and may be killed for that.
    async watch({ revision }, url) {
      const client = new EtcdClient({ endpoints: [url], deadlineMs: withinMs });
      try {
        const startRevision = revision - Math.ceil(tenth / perTransaction);
        const call = await client.watch({ ...allKeys, startRevision }, { signal: AbortSignal.timeout(withinMs) });
        for (let events = 0; events < tenth;) events += (await call.next()).events.length;
        call.close();
      } finally {
        client.close();
      }
    },
  };
}

/** Prints a row for each side, and resolves to our results. A side that fails does not end the run. */
async function compare(name: string, work: Work, sides: readonly Side[], rounds: number): Promise<Results> {
  const results = sides.map((): Results => []);
  for (let round = 0; round < rounds; round++)
    for (const [at, side] of sides.entries()) {
      const report = (error: Error) => void console.error(`${name} of ${side.members.name} failed: ${error.message}`);
      results[at]!.push(await measure(side, work).catch(report));
    }
  for (const [at, found] of results.entries()) {
    const middle = (figure: keyof Measured, digits = 0) =>
      medianOfAll(found.map((one) => one?.[figure]))?.toFixed(digits) ?? 'failed';
    const sum = (figure: keyof Measured) => found.reduce((total, one) => total + (one?.[figure] ?? 0), 0);
    row(
      name,
      sides[at]!.members.name,
      middle('seconds', 1),
      middle('reads'),
      middle('slowestMs'),
      sum('refused'),
      sum('elections'),
    );
  }
  return results[0]!;
}

async function measure(side: Side, work: Work): Promise<Measured> {
  const { members } = side;
  // Otherwise a round would find in the cache what the one before it has read.
  await side.confinementOf(await members.leader()).dropCache();
  const term = await members.settledTerm();
  const leader = await members.leader();
  const [url, confinement] = [members.endpoints[leader]!, side.confinementOf(leader)];
  const before = confinement.countReads();
  const client = new EtcdClient({ endpoints: [url] });
  const stop = new AbortController();
  const writing = writeMeanwhile(client, stop.signal, 60_000).finally(() => client.close());
  const seconds = await timed(() => work(side, url)).finally(() => stop.abort());
  const reads = confinement.countReads() - before;
  return { seconds, reads, ...(await writing), elections: (await members.settledTerm()) - term };
}
