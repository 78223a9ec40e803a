/**
 * Measures how much memory a single member needs for different numbers of keys and sizes of values: at rest, and at most while it starts
 * with its data.
 */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../src/etcd/client.ts';
import type { RequestOp } from '../../src/etcd/gen/rpc.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { freePorts } from '../../test/setup/ports.ts';
import { compiled, mainFile } from '../../test/setup/program.ts';
import { until } from '../../test/setup/until.ts';
import { memberEnvironment } from './memory.ts';
import { kill, removeFolder, start, temporaryFolder } from './owned.ts';
import { memoryOf } from './spent.ts';
import { row, title } from './table.ts';

const restMs = 30_000;
const startWithinMs = 300_000;
const [putsPerTxn, bytesPerTxn, txnsAtOnce] = [128, 1_000_000, 8];
const mebibytes = (bytes: number): number => Math.round(bytes / 2 ** 20);

/** The number of keys, and the bytes of each value. */
const loads = [
  [500_000, 100],
  [250_000, 1024],
  [50_000, 10_240],
] as const;

export async function benchSizes(etcd: string): Promise<void> {
  const environment = { ...memberEnvironment, ...compiled };
  const ours = [process.execPath, mainFile, 'node'];
  // With this quota, the log and snapshots may need the whole disk. So only 128 MiB are left for the file with older values.
  const wide = '--quota-backend-bytes=1000000000000';
  title(`Memory of a single member in MiB: ${restMs / 1000} s after the load, and the most while it starts again`);
  row('keys', 'bytes', 'member', 'at rest', 'start');
  for (const [keys, bytes] of loads)
    for (const [name, argv, variables] of [
      ['ours', ours, environment],
      ['small disk', [...ours, wide], environment],
      ['etcd', [etcd, '--quota-backend-bytes=8000000000'], {}],
    ] as const)
      row(keys, bytes, name, ...(await measure(argv, variables, keys, bytes)).map(mebibytes));
}

/** Returns bytes. */
async function measure(
  [command, ...words]: readonly string[],
  environment: Readonly<Record<string, string>>,
  keys: number,
  bytes: number,
): Promise<readonly [atRest: number, starting: number]> {
  const folder = temporaryFolder('raftsman-bench-sizes-');
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`) as [string, string];
  const flags = {
    name: 'm0',
    'data-dir': join(folder, 'm0'),
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `m0=${peer}`,
  };
  const argv = [...words, ...Object.entries(flags).map(([key, value]) => `--${key}=${value}`)];
  const run = () => start(command!, argv, { stdio: 'ignore', env: { ...process.env, ...environment } });
  let member = run();
  try {
    await serves(client);
    await fill(client, keys, bytes);
    await delay(restMs);
    const atRest = memoryOf(member.pid!, 'VmRSS');
    await kill(member);
    member = run();
    await serves(client);
    return [atRest, memoryOf(member.pid!, 'VmHWM')];
  } finally {
    await kill(member);
    removeFolder(folder);
  }
}

/** Writes keys as Kubernetes has them. */
async function fill(endpoint: string, keys: number, bytes: number): Promise<void> {
  const client = new EtcdClient({ endpoints: [endpoint], deadlineMs: 60_000 });
  const content = randomBytes(bytes + 65_536);
  const atOnce = Math.min(putsPerTxn, Math.floor(bytesPerTxn / bytes));
  let next = 0;
  const put = (n: number): RequestOp => {
    const key = Buffer.from(`/registry/pods/ns-${n % 100}/pod-${n}`);
    const from = (n * 61) % 65_536;
    return putOp({ key, value: content.subarray(from, from + bytes) });
  };
  const work = async (): Promise<void> => {
    while (next < keys) {
      const first = next;
      next = Math.min(first + atOnce, keys);
      await client.txn({ success: Array.from({ length: next - first }, (_, i) => put(first + i)) });
    }
  };
  try {
    await Promise.all(Array.from({ length: txnsAtOnce }, work));
  } finally {
    client.close();
  }
}

async function serves(endpoint: string): Promise<void> {
  const client = new EtcdClient({ endpoints: [endpoint], deadlineMs: 10_000 });
  try {
    const write = () => client.put({ key: Buffer.from('bench/ready'), value: Buffer.from('yes') });
    await until('the member serves', write, { withinMs: startWithinMs, everyMs: 50 });
  } finally {
    client.close();
  }
}
