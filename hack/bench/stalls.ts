/** Measures the longest write beside each large read at the leader, for three embedded members and three etcds. */
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../src/etcd/client.ts';
import { PutRequest } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { stalls } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { type Kind, type Members, withBoth } from './members.ts';
import { output } from './owned.ts';
import { medianOf, type Pair, row, title } from './table.ts';
import { writeMeanwhile } from './write-meanwhile.ts';

const WITHIN_MS = 120_000;
const [KEYS_PER_TXN, WRITERS] = [100, 4];

/** Flags of `etcdctl get`. All keys have this prefix, and others exist too, so that a count has to walk. */
const reads = {
  'a count': ['--count-only', '--write-out=fields'],
  'keys only': ['--keys-only'],
  'the newest key': ['--sort-by=MODIFY', '--order=DESCEND', '--limit=1'],
  'keys by their age': ['--sort-by=MODIFY', '--order=DESCEND', '--keys-only'],
  'all values': [],
} as const;
const PREFIX = '/bench/stalls/';

interface Stall {
  readonly slowestMs: number;
  readonly elections: number;
  /** Of the leader. */
  readonly processorMs: number;
}

/** Keys of 24 bytes with values of 100, which are not written in their order. */
async function fill({ endpoints }: Members, keys: number): Promise<void> {
  const client = new EtcdClient({ endpoints });
  const put = (n: number) => {
    const key = Buffer.from(PREFIX + String((n * 7919) % 1_000_003).padStart(10, '0'));
    const value = { ...PutRequest.decode(Buffer.of()), key, value: Buffer.alloc(100, n) };
    return { request: { $case: 'requestPut', value } } as const;
  };
  let next = 0;
  const write = async () => {
    for (let from = next; from < keys; from = next) {
      next += KEYS_PER_TXN;
      const success = Array.from({ length: Math.min(KEYS_PER_TXN, keys - from) }, (_, at) => put(from + at));
      await client.call(methods.txn, { compare: [], success, failure: [] }, { deadlineMs: WITHIN_MS });
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write)).finally(() => client.close());
}

type Read = (endpoint: string) => Promise<unknown>;

/** The shell drops the output, which would keep this process from writing. */
const withEtcdctl =
  (etcdctl: string, words: readonly string[], input = ''): Read =>
  (endpoint) => {
    const command = [etcdctl, `--endpoints=${endpoint}`, '--command-timeout=2m', ...words];
    return output('sh', ['-c', 'printf "$0" | "$@" >/dev/null', input, ...command], WITHIN_MS);
  };

async function measure(members: Members, read: Read): Promise<Stall> {
  const [term, leader] = [await members.settledTerm(), await members.leader()];
  const endpoint = members.endpoints[leader]!;
  const [client, stop] = [new EtcdClient({ endpoints: [endpoint] }), new AbortController()];
  await client.put({ key: Buffer.from('/other') });
  const before = members.cpuMicroseconds()[leader]!;
  const writing = writeMeanwhile(client, stop.signal, WITHIN_MS);
  await read(endpoint).finally(() => stop.abort());
  const { slowestMs } = await writing.finally(() => client.close());
  const processorMs = (members.cpuMicroseconds()[leader]! - before) / 1000;
  return { slowestMs, processorMs, elections: (await members.settledTerm()) - term };
}

/** A transaction that writes is one entry of the log, so it cannot give way, and has no limit. */
function listReads(etcdctl: string): { name: string; read: Read; isJudged?: true }[] {
  const newest = `get ${PREFIX} --prefix ${reads['the newest key'].join(' ')}`;
  return [
    { name: 'at rest', read: () => delay(1000) },
    ...Object.entries(reads).map(([name, flags]) => ({
      name,
      read: withEtcdctl(etcdctl, ['get', PREFIX, '--prefix', ...flags]),
      isJudged: true as const,
    })),
    { name: 'a transaction', read: withEtcdctl(etcdctl, ['txn'], `\n${newest}\n\n\n`), isJudged: true },
    { name: 'one that writes', read: withEtcdctl(etcdctl, ['txn'], `\n${newest}\nput /other x\n\n\n`) },
  ];
}

export async function benchStalls(
  etcdctl: string,
  kinds: readonly [ours: Kind, theirs: Kind],
  keys: number,
  rounds: number,
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `Large reads of ${keys} keys at the leader of 3 members, while a client writes: medians of ${rounds} rounds in turn`,
  );
  row('', 'longest write, ms', 'etcd', 'processor ms', 'etcd', 'elections', 'etcd');
  await withBoth(kinds, async (ours, theirs) => {
    for (const members of [ours, theirs]) await fill(members, keys);
    for (const { name, read, isJudged } of listReads(etcdctl)) {
      const pairs: Pair<Stall>[] = [];
      for (let round = 0; round < rounds; round++)
        pairs.push({ ours: await measure(ours, read), theirs: await measure(theirs, read) });
      const sides = ['ours', 'theirs'] as const;
      const medians = (figure: keyof Stall) =>
        sides.map((side) => medianOf(pairs, side, (one) => one[figure]).toFixed(0));
      const elections = sides.map((side) => `${pairs.reduce((sum, pair) => sum + pair[side].elections, 0)}`);
      row(name, ...medians('slowestMs'), ...medians('processorMs'), ...elections);
      const own = (figure: keyof Stall) => pairs.map((pair) => pair.ours[figure]);
      if (isJudged)
        verdicts.push(judge(stalls.elections(name), own('elections')), judge(stalls.write(name), own('slowestMs')));
    }
  });
  return verdicts;
}
