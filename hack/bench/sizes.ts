/**
 * Measures the memory of a single member for different numbers of keys and sizes of values: at rest, and its peak on
 * each way to its data. Only its own memory counts, since Linux drops the pages of files before it kills a process.
 */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../src/etcd/client.ts';
import type { RequestOp } from '../../src/etcd/gen/rpc.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { freePorts } from '../../test/setup/ports.ts';
import { mainFile } from '../../test/setup/program.ts';
import { sizes } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { SingleMember, startWithinMs } from './single-member.ts';
import { row, title } from './table.ts';

const restMs = 30_000;
const [putsPerTxn, bytesPerTxn, txnsAtOnce] = [128, 1_000_000, 8];

/** The number of keys, and the bytes of each value. */
const loads = [
  [500_000, 100],
  [250_000, 1024],
  [125_000, 8192],
] as const;

const ours = [process.execPath, mainFile, 'node'];
const kinds = (etcd: string) => ({
  ours,
  // With this quota, the log and snapshots may need the whole disk. So only 128 MiB are left for the file of newer
  // values.
  'small disk': [...ours, '--quota-backend-bytes=1000000000000'],
  etcd: [etcd, '--quota-backend-bytes=8000000000'],
});

export async function benchSizes(etcd: string): Promise<readonly Verdict[]> {
  title(`Own memory of a single member in MiB: ${restMs / 1000} s after the load, and its peaks`);
  row('keys', 'bytes', 'member', 'start, s', 'at rest', 'start', 'restore', 'new member', 'old member');
  const verdicts: Verdict[] = [];
  for (const [keys, bytes] of loads) {
    const load = `${keys} keys of ${bytes} bytes`;
    const times: Record<string, number> = {};
    for (const [name, argv] of Object.entries(kinds(etcd))) {
      const { seconds, atRest, peaks } = await measure(argv, name !== 'etcd', keys, bytes);
      row(keys, bytes, name, seconds.toFixed(1), atRest, ...peaks);
      times[name] = seconds;
      if (name !== 'etcd') verdicts.push(judge(sizes.peak(`${load}, ${name}`), [Math.max(...peaks) - 2 * atRest]));
    }
    verdicts.push(judge(sizes.start(load), [times['ours']! / times['etcd']!]));
  }
  return verdicts;
}

async function measure(argv: readonly string[], isOurs: boolean, keys: number, bytes: number) {
  await using ending = new AsyncDisposableStack();
  const folder = ending.adopt(temporaryFolder('raftsman-bench-sizes-'), removeFolder);
  const newMember = async (name: string) => ending.use(new SingleMember(argv, name, folder, await freePorts(2)));
  const write = (client: EtcdClient) => client.put({ key: Buffer.from('bench/ready'), value: Buffer.from('yes') });
  const first = await newMember('first');
  await first.start(write);
  await fill(first.clientUrl, keys, bytes);
  await delay(restMs);
  const atRest = first.mebibytes;
  const began = performance.now();
  const peaks = [await first.start(write, '--snapshot-catchup-entries=1')];
  const seconds = (performance.now() - began) / 1000;
  if (!isOurs) return { seconds, atRest, peaks };

  const archive = join(folder, 'archive');
  await output(process.execPath, [mainFile, 'archive', 'save', '--endpoints', first.clientUrl, archive], startWithinMs);
  const restored = await newMember('restored');
  peaks.push(await restored.start(write, `--restore-archive=${archive}`));
  await restored.kill();

  const learner = await newMember('learner');
  await first.ask((client) => client.memberAdd([learner.peerUrl], true));
  const joining = [
    '--initial-cluster-state=existing',
    `--initial-cluster=first=${first.peerUrl},learner=${learner.peerUrl}`,
  ];
  // The second time, it has the keys of its own state while it reads the leader's.
  for (const _ of ['new', 'old']) {
    for (let n = 0; n < 5; n++) await first.ask(write);
    const { revision } = (await first.ask(write)).header!;
    await first.ask((client) => client.defragment());
    peaks.push(await learner.start(async (client) => (await client.status()).header!.revision >= revision, ...joining));
    await learner.kill();
  }
  return { seconds, atRest, peaks };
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
