/** Snapshots, policies and restores with a real API server, and real members, Jobs and archives on a stand-in node. */

import { existsSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { restoredRevision } from '../../../src/archives/format/restored-revision.ts';
import { jobs, namespaces, persistentVolumeClaims, secrets, statefulSets } from '../../../src/kube/kinds.ts';
import { ARCHIVE_FINALIZER } from '../../../src/operator/resources/stores/expired-snapshots.ts';
import { formatSize } from '../../../src/operator/resources/words/units.ts';
import { until } from '../../setup/until.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { createClaim, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-snapshot');
});
afterAll(async () => {
  await server?.stop();
});

/** A cluster with some keys, among them changed and deleted ones. */
async function clusterWithData(ground: Ground, name = 'c', replicas = 1): Promise<Record<string, string>> {
  await ground.create(kinds.cluster, name, { ...small, replicas });
  await ground.condition(kinds.cluster, name, 'Ready', { status: 'True' });
  const client = clientOf(ground, name, replicas);
  for (let i = 0; i < 40; i++) await put(client, `key-${i % 25}`, `value ${i}`);
  await client.deleteRange({ key: new TextEncoder().encode('key-7') });
  client.close();
  return everythingOf(ground, `${name}-0`);
}

const complete = { status: 'True', reason: 'Succeeded' } as const;
const take = { clusterName: 'c', storeName: 'archives' } as const;
const restoreTo = (name: string, source: object, replicas = 3) => ({
  source,
  target: { newCluster: { name, spec: { ...small, replicas } } },
});

test.concurrent('a snapshot is complete in the store, with its facts in the status, and only then its Job may be deleted', () =>
  server.on('take', async (ground) => {
    const folder = await volumeStore(ground);
    await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'n', take);
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    expect(status).toMatchObject({ engine: 'Embedded', keys: 24, progress: { percent: 100 } });
    expect(status?.revision).toBeGreaterThan(40);
    expect(existsSync(join(folder, status!.key!))).toBe(true);
    const job = await ground.until(jobs, 'n-save', (one) => one?.spec['ttlSecondsAfterFinished'] !== undefined);
    expect(job?.spec['ttlSecondsAfterFinished']).toBe(300);
    const cluster = await ground.until(kinds.cluster, 'c', (one) => one?.status?.lastSnapshot !== undefined);
    expect(cluster?.status?.lastSnapshot).toMatchObject({ name: 'n', revision: status!.revision });
    await until(async () => (await ground.events('n')).includes('SnapshotCompleted'));
  }));

test.concurrent('a snapshot waits for missing objects, names them, and completes by itself when they appear', () =>
  server.on('heal', async (ground) => {
    await ground.create(kinds.snapshot, 'n', take);
    const waiting = await ground.condition(kinds.snapshot, 'n', 'Complete', {
      status: 'False',
      reason: 'ClusterNotFound',
    });
    expect(JSON.stringify(waiting.status?.conditions)).toContain('RaftCluster \\"c\\"');
    await clusterWithData(ground);
    await ground.condition(kinds.snapshot, 'n', 'Complete', { reason: 'StoreNotFound' });
    await ground.create(kinds.store, 'archives', { volume: { claimName: 'archives' } });
    const store = await ground.condition(kinds.store, 'archives', 'Ready', {
      status: 'False',
      reason: 'ClaimNotFound',
    });
    expect(JSON.stringify(store.status)).toContain('PersistentVolumeClaim \\"archives\\" does not exist: create it');
    await ground.condition(kinds.snapshot, 'n', 'Complete', { reason: 'StoreNotReady' });
    await createClaim(ground, 'archives');
    expect((await ground.condition(kinds.snapshot, 'n', 'Complete', complete)).status?.key).toBeDefined();
    // An event is written after the change that it reports.
    await until(async () => (await ground.events('n')).includes('SnapshotCompleted'));
    expect(await ground.events('n')).toEqual(
      expect.arrayContaining(['ClusterNotFound', 'StoreNotFound', 'StoreNotReady']),
    );
  }));

test.concurrent('a snapshot whose store fails has failed for good, and no file has its key', () =>
  server.on('fail', async (ground) => {
    const folder = await volumeStore(ground);
    await clusterWithData(ground);
    writeFileSync(join(folder, ground.namespace), 'a file where the folder of the archives has to be');
    await ground.create(kinds.snapshot, 'n', take);
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', { reason: 'Failed' });
    expect(status?.completionTime).toBeDefined();
    expect(readdirSync(folder)).toEqual([ground.namespace]);
    await until(async () => (await ground.events('n')).includes('SnapshotFailed'));
  }));

test.concurrent('the operator may be down while a snapshot runs, and finds the result afterwards', () =>
  server.on('away', async (ground) => {
    await volumeStore(ground);
    await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'n', take);
    await ground.until(jobs, 'n-save', (one) => one !== undefined);
    await ground.stopOperator();
    await ground.until(
      jobs,
      'n-save',
      (one) => one?.status?.conditions?.some(({ type }) => type === 'Complete') ?? false,
    );
    await ground.startOperator();
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    expect(status?.keys).toBe(24);
  }));

test.concurrent('deletionPolicy Delete deletes the archive too, Retain keeps it', () =>
  server.on('delete', async (ground) => {
    const { client, namespace } = ground;
    const folder = await volumeStore(ground);
    await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'gone', { ...take, deletionPolicy: 'Delete' });
    await ground.create(kinds.snapshot, 'kept', take);
    const gone = await ground.condition(kinds.snapshot, 'gone', 'Complete', complete);
    const kept = await ground.condition(kinds.snapshot, 'kept', 'Complete', complete);
    expect(gone.metadata.finalizers).toEqual([ARCHIVE_FINALIZER]);
    expect(kept.metadata.finalizers ?? []).toEqual([]);
    for (const name of ['gone', 'kept']) await client.delete(kinds.snapshot, { namespace, name });
    await ground.until(kinds.snapshot, 'gone', (one) => one === undefined);
    expect(existsSync(join(folder, gone.status!.key!))).toBe(false);
    expect(existsSync(join(folder, kept.status!.key!))).toBe(true);
  }));

test.concurrent('a copy has the bytes and facts of the first archive in another store, and stays after it', () =>
  server.on('copy', async (ground) => {
    const { client, namespace } = ground;
    const [near, away] = [await volumeStore(ground), await volumeStore(ground, 'away')];
    // The copy is created first, and waits for its snapshot.
    await ground.create(kinds.snapshot, 'copy', { ...take, storeName: 'away', copyOf: 'n' });
    await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'n', { ...take, deletionPolicy: 'Delete' });
    const { status: first } = await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    const { status: copy } = await ground.condition(kinds.snapshot, 'copy', 'Complete', complete);
    const facts = ({ key: _, conditions: __, startTime: ___, completionTime: ____, ...rest } = copy!) => rest;
    expect(facts()).toEqual(facts(first));
    const bytes = readFileSync(join(away, copy!.key!));
    expect(bytes.equals(readFileSync(join(near, first!.key!)))).toBe(true);
    await client.delete(kinds.snapshot, { namespace, name: 'n' });
    await ground.until(kinds.snapshot, 'n', (one) => one === undefined);
    expect(existsSync(join(near, first!.key!))).toBe(false);
    expect(readFileSync(join(away, copy!.key!)).equals(bytes)).toBe(true);
  }));

test.concurrent('archives that can no longer be deleted do not keep a deleted namespace', () =>
  server.on('namespace', async (ground) => {
    const { client, namespace } = ground;
    const folder = await volumeStore(ground);
    await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'n', { ...take, deletionPolicy: 'Delete' });
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    await client.delete(namespaces, { name: namespace });
    await ground.until(kinds.snapshot, 'n', (one) => one === undefined);
    expect(existsSync(join(folder, status!.key!))).toBe(true);
  }));

test.concurrent('a store in S3 distinguishes a missing Secret, a missing key in it and an unreachable server', () =>
  server.on('secret', async (ground) => {
    const { client, namespace } = ground;
    const s3 = { bucket: 'snaps', endpoint: 'http://127.0.0.1:1', credentialsSecret: { name: 'cred' } };
    await ground.create(kinds.store, 's', { s3 });
    await ground.condition(kinds.store, 's', 'Ready', { status: 'False', reason: 'SecretNotFound' });
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'cred', namespace } };
    await client.create(secrets, { ...secret, stringData: { AWS_ACCESS_KEY_ID: 'a' } } as never);
    const store = await ground.condition(kinds.store, 's', 'Ready', { reason: 'SecretKeyNotFound' });
    expect(JSON.stringify(store.status)).toContain('Secret \\"cred\\" has no key AWS_SECRET_ACCESS_KEY');
    await client.patch(secrets, { namespace, name: 'cred' }, { stringData: { AWS_SECRET_ACCESS_KEY: 'b' } });
    await ground.condition(kinds.store, 's', 'Ready', { reason: 'Unreachable' });
    await until(async () => (await ground.events('s')).includes('StoreUnavailable'));
  }));

test.concurrent('two operators at once, which do not know each other, do everything once', () =>
  server.on('two', async (ground) => {
    const { client, namespace } = ground;
    await ground.startOperator();
    await volumeStore(ground);
    const written = await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'n', take);
    await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    await ground.create(kinds.restore, 'r', restoreTo('d', { snapshotName: 'n' }, 1));
    await ground.condition(kinds.restore, 'r', 'Complete', complete);
    expect(await everythingOf(ground, 'd-0')).toEqual(written);
    const { items } = await client.listAll(jobs, { namespace });
    expect(items.map(({ metadata }) => metadata.name).sort()).toEqual(['n-save', 'r-verify']);
  }));

test.concurrent('a policy creates one snapshot at its minute, and shows the next, even when two operators act at once', () => {
  return server.on('schedule', async (ground) => {
    await ground.startOperator();
    await volumeStore(ground);
    await clusterWithData(ground);
    ground.clock.toTheMinute();
    await ground.create(kinds.policy, 'p', { ...take, schedule: '* * * * *' });
    const policy = await ground.until(kinds.policy, 'p', (one) => one?.status?.lastSuccessfulTime !== undefined);
    const { lastScheduleTime, lastSnapshotName } = policy!.status!;
    expect(lastSnapshotName).toBe(`p-${Date.parse(lastScheduleTime!) / 60_000}`);
    const cluster = await ground.until(kinds.cluster, 'c', (one) => one?.status?.nextSnapshotTime !== undefined);
    expect(Date.parse(cluster!.status!.nextSnapshotTime!)).toBeGreaterThan(Date.parse(lastScheduleTime!));
    // If a write of the status is lost, the policy finds the same snapshot again, and takes no other one.
    await ground.client.patch(
      kinds.policy,
      { namespace: ground.namespace, name: 'p' },
      { status: { lastScheduleTime: null } },
      { subresource: 'status' },
    );
    await ground.until(kinds.policy, 'p', (one) => one?.status?.lastScheduleTime !== undefined);
    const { items } = await ground.client.listAll(kinds.snapshot, { namespace: ground.namespace });
    expect(new Set(items.map(({ metadata }) => metadata.name)).size).toBe(items.length);
    expect(items.filter(({ metadata }) => metadata.name === lastSnapshotName)).toHaveLength(1);

    // Without its policy no rule keeps the snapshot, and its status shows none.
    await ground.until(kinds.snapshot, lastSnapshotName!, (one) => one?.status?.keptFor !== undefined);
    await ground.client.delete(kinds.policy, { namespace: ground.namespace, name: 'p' });
    await ground.until(kinds.snapshot, lastSnapshotName!, (one) => one?.status?.keptFor === undefined);
    expect(await ground.get(kinds.snapshot, lastSnapshotName!)).toBeDefined();
  });
});

test.concurrent('an invalid field of a policy is named; without a cluster no snapshot is created', () => {
  return server.on('wrong', async (ground) => {
    await volumeStore(ground);
    await ground.create(kinds.policy, 'zone', { ...take, schedule: '0 2 * * *', timeZone: 'Europe/Atlantis' });
    const zone = await ground.condition(kinds.policy, 'zone', 'Ready', {
      status: 'False',
      reason: 'InvalidSchedule',
    });
    expect(JSON.stringify(zone.status)).toContain('spec.timeZone');
    ground.clock.toTheMinute();
    await ground.create(kinds.policy, 'alone', { ...take, schedule: '* * * * *' });
    await ground.condition(kinds.policy, 'alone', 'Ready', { status: 'False', reason: 'ClusterNotFound' });
    const { items } = await ground.client.listAll(kinds.snapshot, { namespace: ground.namespace });
    expect(items).toEqual([]);
  });
});

test.concurrent('a new policy takes its first snapshot at once, and another when it names another store', () =>
  server.on('first', async (ground) => {
    await Promise.all([volumeStore(ground), volumeStore(ground, 'away')]);
    const keys = Object.keys(await clusterWithData(ground)).length;
    const untilSaved = async (storeName: string) => {
      const { status } = await until(async () => {
        const { items } = await ground.client.listAll(kinds.snapshot, { namespace: ground.namespace });
        return items.find((one) => one.spec.storeName === storeName && one.status?.completionTime);
      });
      expect(status).toMatchObject({ keys, size: formatSize(status!.sizeBytes!) });
      const cluster = await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.state === 'Healthy');
      expect(cluster?.status?.dataSize).toBe(formatSize(cluster!.status!.sizeBytes!));
    };
    await ground.create(kinds.policy, 'p', { ...take, schedule: '0 0 29 2 *' });
    await untilSaved('archives');
    const nameStore = (storeName: string) =>
      ground.client.patch(kinds.policy, { namespace: ground.namespace, name: 'p' }, { spec: { storeName } });
    await nameStore('awya');
    await ground.until(kinds.cluster, 'c', (one) =>
      /Store awya does not exist/.test(one?.status?.health?.summary ?? ''),
    );
    await nameStore('away');
    await untilSaved('away');
  }));

test.concurrent('retention deletes the policy’s oldest snapshots with their archives, and no others; kept ones are copied as the policy says', () =>
  server.on('retain', async (ground) => {
    const folder = await volumeStore(ground);
    const away = await volumeStore(ground, 'away');
    await clusterWithData(ground);
    const mine = { labels: { 'raftsman.dev/policy': 'p' } };
    await ground.create(kinds.snapshot, 'other', take);
    await ground.condition(kinds.snapshot, 'other', 'Complete', complete);
    const keys: string[] = [];
    for (const name of ['p-1', 'p-2', 'p-3']) {
      await ground.create(kinds.snapshot, name, { ...take, deletionPolicy: 'Delete' }, mine);
      keys.push((await ground.condition(kinds.snapshot, name, 'Complete', complete)).status!.key!);
      // Completion times have whole seconds, and the next snapshot must have a later one.
      const nextSecond = Math.floor(Date.now() / 1_000 + 1) * 1_000;
      await until(async () => Date.now() >= nextSecond);
    }
    await ground.create(kinds.policy, 'p', {
      ...take,
      schedule: '0 0 1 1 *',
      suspend: true,
      retention: { last: 1 },
      copies: [{ storeName: 'away', retention: { last: 1 } }],
    });
    await ground.until(kinds.snapshot, 'p-1', (one) => one === undefined);
    await ground.until(kinds.snapshot, 'p-2', (one) => one === undefined);
    expect(keys.map((key) => existsSync(join(folder, key)))).toEqual([false, false, true]);
    expect(await ground.get(kinds.snapshot, 'p-3')).toBeDefined();
    expect(await ground.get(kinds.snapshot, 'other')).toBeDefined();
    const copy = await ground.condition(kinds.snapshot, 'p-3-away', 'Complete', complete);
    expect(readFileSync(join(away, copy.status!.key!)).equals(readFileSync(join(folder, keys[2]!)))).toBe(true);
    await ground.condition(kinds.policy, 'p', 'Copied', { status: 'True', reason: 'AllCopied' });
  }));

test.concurrent('a restore brings every key back, on every member, after the cluster and its disks are gone', () =>
  server.on('restore', async (ground) => {
    const { client, namespace } = ground;
    await volumeStore(ground);
    const written = await clusterWithData(ground);
    expect(Object.keys(written)).toHaveLength(24);
    await ground.create(kinds.snapshot, 'n', take);
    const snapshot = await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    await client.delete(kinds.cluster, { namespace, name: 'c' });
    // Its disks still exist. The restore reports them, and goes on by itself when they are gone.
    await ground.create(kinds.restore, 'r', restoreTo('c', { snapshotName: 'n' }));
    await ground.until(statefulSets, 'c', (one) => one === undefined);
    await ground.condition(kinds.restore, 'r', 'Complete', { reason: 'TargetDisksLeft' });
    await client.patch(persistentVolumeClaims, { namespace, name: 'data-c-0' }, { metadata: { finalizers: null } });
    await client.delete(persistentVolumeClaims, { namespace, name: 'data-c-0' });
    ground.node.eraseDisk('data-c-0');
    const { status } = await ground.condition(kinds.restore, 'r', 'Complete', complete);
    const { revision, keys, hash } = snapshot.status!;
    expect(status).toMatchObject({
      restored: { revision: restoredRevision(revision!), keys, hash },
      clusterName: 'c',
      progress: { percent: 100 },
    });
    for (const member of ['c-0', 'c-1', 'c-2']) expect(await everythingOf(ground, member)).toEqual(written);
    const cluster = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(cluster.status?.restoredFrom).toMatchObject({
      storeName: 'archives',
      key: snapshot.status!.key,
      revision,
    });
    expect(cluster.status?.clusterId).not.toBe(snapshot.status!.clusterId);
    await until(async () => (await ground.events('r')).includes('RestoreCompleted'));
    expect(await ground.events('r')).toEqual(expect.arrayContaining(['TargetDisksLeft', 'RestoreVerified']));
    // When the record is deleted the cluster stays. When the archive is deleted its members can still restart.
    await client.delete(kinds.restore, { namespace, name: 'r' });
    await client.delete(kinds.store, { namespace, name: 'archives' });
    await client.delete(kinds.snapshot, { namespace, name: 'n' });
    ground.node.eraseDisk('archives');
    await ground.until(statefulSets, 'c', (one) => !JSON.stringify(one?.spec).includes('restore-archive'));
    ground.node.kill('c-1');
    await ground.condition(kinds.cluster, 'c', 'Degraded', { status: 'True' });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(await everythingOf(ground, 'c-1')).toEqual(written);
  }));

const damages: [string, (file: string) => void][] = [
  ['truncated', (file) => truncateSync(file, Math.floor(readFileSync(file).length / 2))],
  ['padded', (file) => writeFileSync(file, Buffer.concat([readFileSync(file), Buffer.from('more')]))],
  [
    'damaged',
    (file) => {
      const bytes = readFileSync(file);
      bytes[Math.floor(bytes.length / 2)]! ^= 0xff;
      writeFileSync(file, bytes);
    },
  ],
  ['foreign', (file) => writeFileSync(file, 'this is no archive')],
];

test.concurrent('a restore of an incomplete archive is rejected, and nothing is created', () =>
  server.on('corrupt', async (ground) => {
    const { client, namespace } = ground;
    const folder = await volumeStore(ground);
    await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'n', take);
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    for (const [how, damage] of damages) {
      const key = `${how}.snap`;
      writeFileSync(join(folder, key), readFileSync(join(folder, status!.key!)));
      damage(join(folder, key));
      await ground.create(kinds.restore, how, restoreTo(how, { archive: { storeName: 'archives', key } }));
    }
    for (const [how] of damages) {
      const restore = await ground.condition(kinds.restore, how, 'Complete', { status: 'False', reason: 'Rejected' });
      expect(JSON.stringify(restore.status?.conditions)).toContain('Nothing was created');
      expect(await client.find(kinds.cluster, { namespace, name: how })).toBeUndefined();
    }
    const { items } = await client.listAll(kinds.cluster, { namespace });
    expect(items.map(({ metadata }) => metadata.name)).toEqual(['c']);
  }));

test.concurrent('a restore never changes an existing cluster, and waits for a snapshot that does not exist', () =>
  server.on('exists', async (ground) => {
    await volumeStore(ground);
    await clusterWithData(ground);
    await ground.create(kinds.snapshot, 'n', take);
    await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
    // The snapshot lacks this key, so a restore would show.
    const client = clientOf(ground, 'c', 1);
    await put(client, 'after', 'the snapshot');
    client.close();
    const before = await everythingOf(ground, 'c-0');
    await ground.create(kinds.restore, 'over', restoreTo('c', { snapshotName: 'n' }, 1));
    const restore = await ground.condition(kinds.restore, 'over', 'Complete', { reason: 'Rejected' });
    expect(JSON.stringify(restore.status?.conditions)).toContain('RaftCluster \\"c\\" exists');
    expect(await everythingOf(ground, 'c-0')).toEqual(before);
    await ground.create(kinds.restore, 'early', restoreTo('d', { snapshotName: 'later' }, 1));
    await ground.condition(kinds.restore, 'early', 'Complete', { reason: 'SnapshotNotFound' });
    await ground.create(kinds.snapshot, 'later', take);
    await ground.condition(kinds.restore, 'early', 'Complete', complete);
    expect(await everythingOf(ground, 'd-0')).toEqual(await everythingOf(ground, 'c-0'));
  }));
