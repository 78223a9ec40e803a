/** A policy with `nearQuota` keeps clusters of both engines writable. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { raftCompaction } from '../../src/api/kinds.ts';
import { apiVersion } from '../../src/api/meta.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { EtcdError } from '../../src/etcd/errors.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, removeNamespace } from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';

const QUOTA_BYTES = 32 << 20;
const WRITES_A_SECOND = 2;
const VALUE_BYTES = Math.ceil(QUOTA_BYTES / 100 / WRITES_A_SECOND);
const KEYS = 20;

let kubectl: Kubectl;
beforeAll(async () => {
  kubectl = await newNamespace('e2e-quota');
});
afterAll(() => removeNamespace(kubectl));

class Writer {
  readonly #client: EtcdClient;
  readonly #acknowledged = new Map<string, Buffer>();
  #writes = 0;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  /** False if the write is refused for space. One that fails otherwise, as when the leader moves, is repeated. */
  async write(key = `again/${this.#writes % KEYS}`): Promise<boolean> {
    const value = Buffer.alloc(VALUE_BYTES, `${this.#writes++} `);
    // etcd may apply the write that raises the alarm.
    this.#acknowledged.delete(key);
    await until(`an answer for ${key}`, async () => {
      try {
        await this.#client.put({ key: Buffer.from(key), value });
        this.#acknowledged.set(key, value);
      } catch (error) {
        if (!(error instanceof EtcdError) || error.code !== 'ETCD_NO_SPACE') throw error;
      }
      return true;
    });
    return this.#acknowledged.has(key);
  }

  async expectData(): Promise<void> {
    for (const [key, value] of this.#acknowledged) {
      const { kvs } = await until(key, () => this.#client.range({ key: Buffer.from(key) }));
      expect([key, value.equals(kvs[0]!.value)]).toEqual([key, true]);
    }
  }
}

async function listRuns({ kube, name }: LiveCluster) {
  const { items } = await kube.listAll(raftCompaction, { namespace: kubectl.namespace });
  return items.filter(({ spec }) => spec.clusterName === name);
}

const untilHealth = (cluster: LiveCluster, summary: string) =>
  cluster.until(`to say: ${summary}`, patienceMs, ({ status }) => status?.health?.summary === summary);

async function healWhenFull(cluster: LiveCluster, writer: Writer): Promise<void> {
  const { name } = cluster;
  const nearQuota = { keepRevisions: KEYS };
  const spec = { clusterName: name, schedule: '0 0 29 2 *', keepSeconds: 3600, successfulHistoryLimit: 50, nearQuota };
  const policy = { apiVersion, kind: 'RaftCompactionPolicy', metadata: { name } };
  await kubectl.apply(JSON.stringify({ ...policy, spec: { ...spec, suspend: true } }));
  while (await writer.write());
  await untilHealth(cluster, 'It is full, and refuses writes');
  await kubectl.apply(JSON.stringify({ ...policy, spec: { ...spec, suspend: false } }));
  await until('the first run to end', async () => (await listRuns(cluster))[0]?.status?.completionTime);
  expect(await listRuns(cluster)).toMatchObject([
    { spec: { urgentBecause: 'the alarm NoSpace is active' }, status: { disarmed: true } },
  ]);
  await writer.expectData();
}

async function writeThreeQuotas(cluster: LiveCluster, writer: Writer): Promise<void> {
  const began = Date.now();
  for (let n = 0; n * VALUE_BYTES < 3 * QUOTA_BYTES; n++) {
    await delay(Math.max(0, began + (n * 1000) / WRITES_A_SECOND - Date.now()));
    expect([cluster.name, n, await writer.write()]).toEqual([cluster.name, n, true]);
  }
  await writer.expectData();
  const causes = (await listRuns(cluster)).slice(1).map(({ spec }) => spec.urgentBecause);
  expect(causes.length).toBeGreaterThanOrEqual(3);
  expect(causes.length).toBeLessThanOrEqual(7);
  // At 1 % a second, that is within 10 seconds of the threshold.
  for (const cause of causes) expect(cause).toMatch(/ uses 8\d % of its quota of 32/);
}

async function fillWithLiveKeys(cluster: LiveCluster, writer: Writer): Promise<void> {
  const summary = 'It is full, and compaction cannot free enough';
  let keys = 0;
  const { status } = await cluster.until(`to say: ${summary}`, patienceMs, async (now) => {
    while (await writer.write(`live/${keys++}`));
    return now.status?.health?.summary === summary;
  });
  expect(status?.health).toMatchObject({
    state: 'Down',
    command: `kubectl raftsman compact ${cluster.name} -n ${kubectl.namespace} --keep 0`,
  });
  await writer.expectData();
}

async function tellStory(type: string): Promise<void> {
  const name = type.toLowerCase();
  const spec = `spec:\n  engine: {type: ${type}, quotaBytes: ${QUOTA_BYTES}}\n`;
  await kubectl.apply(example('cluster.yaml', { 'name: demo': `name: ${name}`, 'spec:\n': spec }));
  const cluster = await LiveCluster.of(kubectl, name);
  let client: EtcdClient | undefined;
  try {
    await cluster.calm(3);
    client = patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
    const writer = new Writer(client);
    await healWhenFull(cluster, writer);
    await writeThreeQuotas(cluster, writer);
    await fillWithLiveKeys(cluster, writer);
  } finally {
    client?.close();
    await cluster.close();
  }
}

test('a full cluster heals, takes three times its quota without a refusal, and says when live keys fill it', async () => {
  const ends = await Promise.allSettled(['Embedded', 'Etcd'].map(tellStory));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
});

test('live keys at the limit on versions lead to a command after which writes work', async () => {
  const spec = 'spec:\n  podTemplate: {resources: {limits: {memory: 256Mi}}}\n';
  await kubectl.apply(example('cluster.yaml', { 'name: demo': 'name: versions', 'spec:\n': spec }));
  const cluster = await LiveCluster.of(kubectl, 'versions');
  await cluster.calm(3);
  const connect = async () => patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
  let client = await connect();
  const { reader } = await newPluginUser(kubectl);
  let keys = 0;
  const add = async () => {
    const success = Array.from({ length: 128 }, (_, at) =>
      putOp({ key: Buffer.from(`${keys + at}`.padEnd(200, '.')) }),
    );
    await client.txn({ success });
    keys += success.length;
    return true;
  };
  const fill = async () => {
    while (await add());
  };
  try {
    for (const cure of ['--keep 0', '"memory":"1024Mi"']) {
      const { status } = await cluster.until(`a command with ${cure}`, patienceMs, async (now) => {
        await expect(fill()).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
        return now.status?.health?.command?.includes(cure) === true;
      });
      // A compaction that leaves the alarm ends with an error.
      await reader.type(`PATH=$PWD/bin:$PATH\n${status!.health!.command} || true`);
    }
    await cluster.until(
      'to be healthy',
      3 * patienceMs,
      ({ status }) => status?.health?.state !== 'Down' && !status?.alarms?.length,
    );
    await cluster.calm(3);
    client.close();
    client = await connect();
    await add();
    const all = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]), countOnly: true };
    expect((await client.range(all)).count).toBe(keys);
  } finally {
    client.close();
    await cluster.close();
  }
});
