/**
 * Measures how long snapshots block a member's event loop (D17): taking one of a large state, sending it, receiving it,
 * and installing it.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../src/etcd/client.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { until } from '../../test/setup/until.ts';
import { pause as aims } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { type Kind, Members } from './members.ts';
import { row, title } from './table.ts';

const stateBytes = 250_000_000;
const valueBytes = 256;
const putsPerTxn = 128;
const txnsAtOnce = 8;
const withinMs = 600_000;
const waiting = { withinMs, everyMs: 100 };

interface Pause {
  readonly at: number;
  readonly wallMs: number;
  readonly cpuMs: number;
}

/** The pauses of one process between `from` and `to`. */
function pausesOf(folder: string, pid: number, from: number, to: number): Pause[] {
  let text = '';
  try {
    text = readFileSync(join(folder, String(pid)), 'utf8');
  } catch {
    // The process had no pause.
  }
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.split(' ').map(Number) as [number, number, number])
    .map(([at, wallMs, cpuMs]) => ({ at, wallMs, cpuMs }))
    .filter(({ at }) => at >= from && at <= to);
}

async function metric(url: string, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1]);
}

/** Writes keys as Kubernetes has them. It uses transactions, since only the state counts here. */
async function fill(members: Members, leader: number): Promise<number> {
  const client = new EtcdClient({ endpoints: [members.endpoints[leader]!], deadlineMs: 60_000 });
  const value = new Uint8Array(valueBytes).fill(120);
  const txns = Math.ceil(stateBytes / (valueBytes + 40) / putsPerTxn);
  let next = 0;
  try {
    const work = async (): Promise<void> => {
      while (next < txns) {
        const first = next++ * putsPerTxn;
        const success = Array.from({ length: putsPerTxn }, (_, i) => {
          const key = Buffer.from(`/registry/pods/ns-${first % 100}/pod-${first + i}`);
          return putOp({ key, value });
        });
        await client.txn({ success });
      }
    };
    await Promise.all(Array.from({ length: txnsAtOnce }, work));
  } finally {
    client.close();
  }
  return txns * putsPerTxn;
}

export async function benchPause(ours: Kind): Promise<readonly Verdict[]> {
  const folder = mkdtempSync(join(tmpdir(), 'raftsman-bench-pauses-'));
  const preload = join(import.meta.dirname, 'pause-watch.ts');
  const members = await Members.start({
    ...ours,
    command: [...ours.command, '--snapshot-count=1000000000', '--snapshot-catchup-entries=10'],
    environment: { NODE_OPTIONS: `--import=${preload}`, RAFTSMAN_BENCH_PAUSES: folder },
  });
  try {
    const leader = await members.leader();
    const follower = (leader + 1) % members.endpoints.length;
    /** Prints a row, and returns the longest own work. */
    const line = async (what: string, member: number, from: number, to = Date.now()): Promise<number> => {
      // The last pauses may not be in the file yet.
      await delay(500);
      const pauses = pausesOf(folder, members.pid(member), from, to);
      const most = (of: keyof Pause): number => Math.max(0, ...pauses.map((pause) => pause[of]));
      row(what, ...[(to - from) / 1000, most('wallMs'), most('cpuMs')].map((figure) => figure.toFixed(1)));
      return most('cpuMs');
    };
    await members.kill(follower);
    const records = await fill(members, leader);
    const state = await metric(members.metricsUrls[leader]!, 'etcd_mvcc_db_total_size_in_bytes');
    title(`longest pause of the event loop, ${records} keys, ${Math.round(state / 1e6)} MB of state`);
    row('', 'seconds', 'pause ms', 'own work ms');
    let from = Date.now();
    await delay(5000);
    await line('idle', leader, from);
    from = Date.now();
    const taken = await fetch(`${members.metricsUrls[leader]!}/snapshot`, { method: 'POST' });
    if (!taken.ok) throw new Error(`no snapshot: ${await taken.text()}`);
    const take = await line('take', leader, from);
    from = Date.now();
    const restarted = members.restart(follower, withinMs);
    const url = members.metricsUrls[follower]!;
    // The start of a program blocks its event loop too, and is not measured here.
    await until(
      'the follower has started',
      async () => Number.isFinite(await metric(url, 'raftsman_raft_term')),
      waiting,
    );
    const began = Date.now();
    await until(
      'the snapshot is received',
      async () => (await metric(url, 'raftsman_snapshots_received_total')) >= 1,
      waiting,
    );
    const received = Date.now();
    const send = await line('send', leader, from, received);
    await line('receive', follower, began, received);
    await restarted;
    const install = await line('install', follower, received);
    return [judge(aims.take, [take]), judge(aims.send, [send]), judge(aims.install, [install])];
  } finally {
    await members.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
