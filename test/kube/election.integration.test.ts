import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { createLog } from '../../src/base/log.ts';
import { createRecorder } from '../../src/kube/event-recorder.ts';
import { configMaps, events, leases } from '../../src/kube/kinds.ts';
import { until } from '../setup/until.ts';
import { type ApiServer, apiServer } from './api-server.ts';

let server: ApiServer;
let namespace: string;
const started: ChildProcess[] = [];

beforeAll(async () => {
  server = await apiServer('kube-election');
  namespace = await server.namespace('election');
});

afterAll(async () => {
  for (const child of started) if (child.exitCode === null) child.kill('SIGKILL');
  await server?.stop();
});

/** Starts a candidate. Returns the times (ns) at which it led, and how it ended. */
function candidate(identity: string) {
  const script = join(import.meta.dirname, 'election-process.ts');
  const child = spawn(process.execPath, [script, server.kubeconfig, namespace, identity], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  started.push(child);
  const led: bigint[] = [];
  let rest = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) led.push(BigInt(line));
  });
  const ended = new Promise<number | null>((resolve) => child.on('close', (code) => resolve(code)));
  return { child, led, ended };
}

describe('leader election between processes on a real API server', () => {
  test('after a leader was stopped with SIGSTOP and another one leads, the old one ends: never do both lead at the same time', async () => {
    const a = candidate('a');
    await until(() => a.led.length > 5);
    const b = candidate('b');
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    expect(b.led).toEqual([]);
    a.child.kill('SIGSTOP');
    await until(() => b.led.length > 5);
    a.child.kill('SIGCONT');
    expect(await a.ended).toBe(3);
    expect(a.led.every((moment) => moment < b.led[0]!)).toBe(true);
    b.child.kill('SIGTERM');
    expect(await b.ended).toBe(0);
    // The lease was released. So the next candidate need not wait until it expires.
    const between = await server.client.get(leases, { namespace, name: 'election' });
    expect(between.spec).toMatchObject({ holderIdentity: '', leaseTransitions: 1 });
    const c = candidate('c');
    await until(() => c.led.length > 0);
    expect(b.led.every((moment) => moment < c.led[0]!)).toBe(true);
    c.child.kill('SIGTERM');
    expect(await c.ended).toBe(0);
    const lease = await server.client.get(leases, { namespace, name: 'election' });
    expect(lease.spec).toMatchObject({ holderIdentity: '', leaseTransitions: 2 });
    expect(lease.spec?.renewTime).toMatch(/\.\d{6}Z$/);
  });
});

describe('events on a real API server', () => {
  test('three equal reports of one operator, and another one after its restart, appear as one event with a count', async () => {
    const about = await server.client.create(configMaps, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'subject', namespace },
    });
    const said = {
      reason: 'StoreMissing',
      action: 'CheckStore',
      note: 'create the store s3',
      type: 'Warning' as const,
    };
    const log = createLog({ write: (line) => expect(line).toBe('') });
    const recorder = () => createRecorder({ client: server.client, log, instance: 'pod' });
    const first = recorder();
    for (let i = 0; i < 3; i++) first.record(about, said);
    await first.flush();
    const second = recorder();
    second.record(about, said);
    second.record(about, { reason: 'StoreFound', action: 'CheckStore', note: 'the store is there' });
    await second.flush();
    const { items } = await server.client.listAll(events, { namespace });
    const seen = items.map(({ reason, type, note, series }) => [type, reason, note, series?.count ?? 1]);
    expect(seen.sort()).toEqual([
      ['Normal', 'StoreFound', 'the store is there', 1],
      ['Warning', 'StoreMissing', 'create the store s3', 4],
    ]);
    expect(items[0]?.regarding).toMatchObject({ kind: 'ConfigMap', name: 'subject', uid: about.metadata.uid });
  });
});
