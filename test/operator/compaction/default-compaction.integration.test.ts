/**
 * A cluster without a RaftCompactionPolicy is compacted near its quota, with a real API server and real members.
 * @needs root conda go
 */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { putOp } from '../../../src/etcd/requests.ts';
import { configMaps } from '../../../src/kube/kinds.ts';
import { decodeRecord, recordRefOf } from '../../../src/operator/resources/space/revision-record.ts';
import { Reader } from '../../e2e/pages.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { restore } from '../restores/changes/archiving.ts';

const QUOTA_BYTES = 20 << 20;
const VALUE_BYTES = 64 << 10;
const key = Buffer.from('again');

let server: Plane;
beforeAll(async () => {
  server = await plane('default-compaction');
});
afterAll(async () => {
  await server?.stop();
});

const listRuns = async ({ client, namespace }: Ground) => (await client.listAll(kinds.compaction, { namespace })).items;

/** An operator that stops saves the times of revisions, so its ConfigMap shows what it has seen. */
async function untilSeen(ground: Ground, revision: number): Promise<void> {
  const cluster = (await ground.get(kinds.cluster, 'c'))!;
  const hasSeen = async () => {
    await ground.stopOperator();
    const record = decodeRecord(cluster, await ground.client.find(configMaps, recordRefOf(cluster)));
    await ground.startOperator();
    return record?.times.at(-1)?.revision === revision;
  };
  await until('the operator to see the revision', hasSeen, { everyMs: 5_000 });
}

test.concurrent.each(['Embedded', 'Etcd'])(
  '%s takes more than its quota, keeps the last five minutes, and saves the rest',
  (type) =>
    server.on(type.toLowerCase(), async (ground) => {
      const engine = { type, quotaBytes: QUOTA_BYTES };
      await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 1, engine });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      await volumeStore(ground, 's');
      await createSettledPolicy(ground, 'p', { clusterName: 'c', storeName: 's', schedule: '0 0 29 2 *' });
      await ground.condition(kinds.policy, 'p', 'Ready', { status: 'True' });
      const client = patientClient({ endpoints: [ground.node.endpoint('c-0')] });
      const valueAt = (revision: number) => Buffer.alloc(VALUE_BYTES, `${revision} `);
      let revision = 1;
      const write = () => client.put({ key, value: valueAt(++revision) });
      const fillTo = async (percent: number) => {
        for (let size = 0, before = 0; size >= before && size < (QUOTA_BYTES / 100) * percent;) {
          await write();
          // etcd counts a write only once it has committed it to its file, which a hash makes it do.
          if (type === 'Etcd') await client.hashKv();
          [before, size] = [size, (await client.status()).dbSize];
        }
      };
      try {
        await fillTo(60);
        const old = revision;
        await untilSeen(ground, old);
        expect(await listRuns(ground)).toEqual([]);
        ground.clock.aheadMs += 302_000;
        await fillTo(80);
        const run = await until(async () => (await listRuns(ground)).find(({ status }) => status?.completionTime));
        expect(run).toMatchObject({
          spec: { keepSeconds: 300, urgentBecause: expect.stringMatching(/^c-0 uses 8\d % of its quota/) },
          status: { compactedRevision: old },
        });
        while (revision * VALUE_BYTES < 1.05 * QUOTA_BYTES) await write();
        for (const at of [old, revision])
          expect(valueAt(at).equals((await client.range({ key, revision: at })).kvs[0]!.value)).toBe(true);
        await expect(client.range({ key, revision: old - 1 })).rejects.toMatchObject({ code: 'ETCD_COMPACTED' });
        await until(async () => (await ground.events('c')).includes('CompactionScheduled'));

        const source = { moment: { clusterName: 'c', storeName: 's', revision: old - 1 } };
        const spec = { ...small, storage: { size: '1Gi' }, replicas: 1, engine: { type } };
        expect(await restore(ground, 'r', source, { newCluster: { name: 'd', spec } })).toMatchObject({
          reason: 'Succeeded',
        });
        const clone = patientClient({ endpoints: [ground.node.endpoint('d-0')] });
        const { kvs } = await clone.range({ key }).finally(() => clone.close());
        expect(valueAt(old - 1).equals(kvs[0]!.value)).toBe(true);
      } finally {
        client.close();
      }
    }),
);

test.concurrent('a full etcd whose members compact takes writes again', () =>
  server.on('flag', async (ground) => {
    const engine = { type: 'Etcd', quotaBytes: QUOTA_BYTES, flags: { 'auto-compaction-retention': '15s' } };
    await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 1, engine });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const client = patientClient({ endpoints: [ground.node.endpoint('c-0')] });
    const isRefused = () =>
      client.put({ key, value: Buffer.alloc(1 << 20) }).then(
        () => false,
        (error) => error.code === 'ETCD_NO_SPACE' || Promise.reject(error),
      );
    try {
      while (!(await isRefused()));
      await until('a write', async () => !(await isRefused()), { everyMs: 1_000 });
      const runs = await listRuns(ground);
      expect(runs.map(({ spec }) => spec.keepSeconds ?? spec.keepRevisions).filter(Boolean)).toEqual([]);
      expect(runs.length).toBeGreaterThan(0);
    } finally {
      client.close();
    }
  }));

test.concurrent.each([
  ['history', 'Etcd', ['--keep 0']],
  ['keys', 'Embedded', ['--keep 0', 'quotaBytes']],
  ['compacted-keys', 'Embedded', ['quotaBytes']],
])('the printed commands cure a cluster that stays full of %s: %s', (what, type, cures) =>
  server.on(`full-${what}`, async (ground) => {
    const engine = { type, quotaBytes: QUOTA_BYTES };
    await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 1, engine });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const connect = () => patientClient({ endpoints: [ground.node.endpoint('c-0')] });
    const write = (name: string) => {
      const client = connect();
      return client.put({ key: Buffer.from(name), value: Buffer.alloc(1 << 18) }).finally(() => client.close());
    };
    const fill = async () => {
      for (let at = 0; at < 100; at++) await write(what === 'history' ? 'again' : `key-${at}`);
    };
    if (what === 'compacted-keys') {
      await expect(fill()).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
      const client = connect();
      await client.compact((await client.status()).header!.revision).finally(() => client.close());
    }
    const plugin = join(import.meta.dirname, '../../../bin/raftsman');
    const reader = await Reader.of(server.kubeconfig, { 'kubectl raftsman': plugin });
    for (const cure of cures) {
      const command = await until(`a command with ${cure}`, async () => {
        // A defragmentation may make room for a few more writes.
        await expect(fill()).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
        const { health } = (await ground.get(kinds.cluster, 'c'))!.status!;
        return health?.command?.includes(cure) && health.command;
      });
      // A compaction that leaves the alarm ends with an error.
      await reader.type(`${command} || true`);
    }
    const seen = async () => JSON.stringify((await ground.get(kinds.cluster, 'c'))!.status);
    await until('a write', () => write('after'), { everyMs: 1_000, seen });
  }),
);

const smallHeap = { env: [{ name: 'NODE_OPTIONS', value: '--max-old-space-size=64' }] };

test.concurrent.each([
  ['Embedded', 'limit on versions', { podTemplate: smallHeap }, undefined],
  ['Embedded', 'quota', {}, 16 << 20],
  ['Etcd', 'quota', {}, 16 << 20],
])('%s at its %s takes writes again after one request has deleted the keys', (type, limit, more, quotaBytes) =>
  server.on(`deleted-${type.toLowerCase()}-${limit.slice(0, 5)}`, async (ground) => {
    const engine = { type, quotaBytes };
    await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '8Gi' }, replicas: 1, engine, ...more });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const client = patientClient({ endpoints: [ground.node.endpoint('c-0')] });
    // With long names and small values, a deletion is almost as large as its key was. etcd goes on counting it.
    const value = Buffer.alloc(type === 'Etcd' ? 10 : 0);
    const keyAt = (at: number) => Buffer.from(`/many/${at}`.padEnd(200, '.'));
    const fill = async () => {
      for (let first = 0; first < 200_000; first += 128) {
        await client.txn({ success: Array.from({ length: 128 }, (_, at) => putOp({ key: keyAt(first + at), value })) });
        if (type === 'Etcd') await client.hashKv();
      }
    };
    try {
      await client.put({ key, value: Buffer.from('stays') });
      await expect(fill()).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
      const { header } = await client.deleteRange({ key: Buffer.from('/many/'), rangeEnd: Buffer.from('/many0') });
      await untilSeen(ground, header!.revision);
      ground.clock.aheadMs += 302_000;
      const seen = async () => JSON.stringify((await listRuns(ground)).map(({ status }) => status));
      await until('the alarm to end', async () => (await client.alarms()).alarms.length === 0, { seen });
      expect((await client.put({ key: keyAt(0) })).header!.revision).toBe(header!.revision + 1);
      expect(`${Buffer.from((await client.range({ key })).kvs[0]!.value)}`).toBe('stays');
    } finally {
      client.close();
    }
  }),
);
