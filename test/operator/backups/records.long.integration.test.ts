/** Records that were created again, and archives that cannot be deleted, with a real API server and a real store. */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { jobs, namespaces } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { MADE_AT, OUTCOME } from '../../../src/operator/resources/conditions/outcome.ts';
import { ARCHIVE_FINALIZER } from '../../../src/operator/resources/stores/expired-snapshots.ts';
import { releaseAll } from '../../../src/operator/start/uninstall.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-records');
});
afterAll(async () => {
  await server?.stop();
});

const take = { clusterName: 'c', storeName: 'archives' } as const;
const complete = { status: 'True', reason: 'Succeeded' } as const;

async function clusterWithKey(ground: Ground, value: string): Promise<void> {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  await write(ground, value);
}

async function write(ground: Ground, value: string): Promise<void> {
  const client = clientOf(ground, 'c', 1);
  await put(client, 'key', value);
  client.close();
}

/** Like `kubectl get -o yaml`, `kubectl delete` and `kubectl create`. */
async function createAnew(ground: Ground, name: string, metadata: object = {}): Promise<Live<RaftSnapshot>> {
  const ref = { namespace: ground.namespace, name };
  const saved = (await ground.get(kinds.snapshot, name))!;
  await ground.client.delete(kinds.snapshot, ref);
  await ground.until(kinds.snapshot, name, (one) => one === undefined);
  const { labels, annotations } = saved.metadata;
  return ground.create(kinds.snapshot, name, saved.spec, { labels, annotations, ...metadata });
}

/** The archives in a folder, without the files of facts beside them. */
const archivesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.snap'))
    .map((entry) => entry.name)
    .sort();

test.concurrent('a snapshot that is created again gets its status back and takes nothing, whatever the data are now; only another name is a new order', () =>
  server.on('anew', async (ground) => {
    const { client, namespace, operatorClient } = ground;
    const folder = await volumeStore(ground);
    await clusterWithKey(ground, 'old');
    await ground.create(kinds.snapshot, 'first', take);
    const before = await ground.condition(kinds.snapshot, 'first', 'Complete', complete);
    const bytes = readFileSync(join(folder, before.status!.key!));
    await write(ground, 'new');
    await createAnew(ground, 'first');
    const after = await ground.condition(kinds.snapshot, 'first', 'Complete', complete);
    expect(after.metadata.uid).not.toBe(before.metadata.uid);
    expect(after.status).toEqual(before.status);
    expect(archivesIn(folder)).toHaveLength(1);
    expect(readFileSync(join(folder, before.status!.key!))).toEqual(bytes);
    await until(async () => (await ground.events('first')).includes('SnapshotReturned'));

    // The same YAML under another name is a new order with its own outcome.
    const { annotations } = after.metadata;
    await ground.create(kinds.snapshot, 'second', take, { annotations });
    const second = await ground.condition(kinds.snapshot, 'second', 'Complete', complete);
    expect(second.status!.revision).toBeGreaterThan(before.status!.revision!);
    expect(second.metadata.annotations?.[OUTCOME]).toContain(second.status!.key);

    // A record of a released version has only a status. It gets the annotation once, and after that no request is sent.
    await ground.stopOperator();
    await client.patch(
      kinds.snapshot,
      { namespace, name: 'first' },
      { metadata: { annotations: { [OUTCOME]: null } } },
    );
    await ground.startOperator();
    await ground.until(kinds.snapshot, 'first', (one) => one?.metadata.annotations?.[OUTCOME] !== undefined);
    const touch = { metadata: { labels: { touched: 'yes' } } };
    const version = (await client.patch(kinds.snapshot, { namespace, name: 'first' }, touch)).metadata.resourceVersion;
    const sent = operatorClient.requests;
    await createAnew(ground, 'second');
    await ground.condition(kinds.snapshot, 'second', 'Complete', complete);
    expect((await ground.get(kinds.snapshot, 'first'))!.metadata.resourceVersion).toBe(version);
    expect(operatorClient.requests - sent).toBeLessThan(12);
  }));

test.concurrent('a snapshot that is created again without a proof that it was taken finds its archive if a policy named it, and is rejected if a user did', () =>
  server.on('lost', async (ground) => {
    const folder = await volumeStore(ground);
    await clusterWithKey(ground, 'old');
    const scheduled = new Date(Math.floor(Date.now() / 60_000 - 180) * 60_000);
    const name = `p-${scheduled.getTime() / 60_000}`;
    const ofPolicy = {
      labels: { 'raftsman.dev/policy': 'p' },
      annotations: { 'raftsman.dev/scheduled-at': scheduled.toISOString().replace('.000', '') },
    };
    const made = { ...ofPolicy.annotations, [MADE_AT]: new Date().toISOString() };
    await ground.create(kinds.snapshot, name, take, { ...ofPolicy, annotations: made });
    await ground.create(kinds.snapshot, 'mine', take);
    const old = await ground.condition(kinds.snapshot, name, 'Complete', complete);
    const mine = await ground.condition(kinds.snapshot, 'mine', 'Complete', complete);
    await write(ground, 'new');

    await createAnew(ground, name, ofPolicy);
    await createAnew(ground, 'mine', { annotations: {} });
    const found = await ground.condition(kinds.snapshot, name, 'Complete', complete);
    const { key, revision, hash, checksum } = old.status!;
    expect(found.status).toMatchObject({ key, revision, hash, checksum });
    expect(Date.parse(found.status!.completionTime!)).toBeLessThanOrEqual(Date.parse(old.status!.completionTime!));
    const refused = await ground.condition(kinds.snapshot, 'mine', 'Complete', {
      status: 'False',
      reason: 'Rejected',
    });
    expect(findCondition(refused.status?.conditions, 'Complete')?.message).toContain(mine.status!.key);

    // As restored from a backup before the cluster exists.
    await ground.client.delete(kinds.cluster, { namespace: ground.namespace, name: 'c' });
    await ground.until(kinds.cluster, 'c', (one) => one === undefined);
    await createAnew(ground, 'mine', { annotations: {}, labels: { 'velero.io/restore-name': 'monday' } });
    await ground.condition(kinds.snapshot, 'mine', 'Complete', { status: 'False', reason: 'Rejected' });
    expect(archivesIn(folder)).toHaveLength(2);
  }));

async function taken(ground: Ground): Promise<string> {
  const folder = await volumeStore(ground);
  await clusterWithKey(ground, 'old');
  await ground.create(kinds.snapshot, 'n', { ...take, deletionPolicy: 'Delete' });
  const { status, metadata } = await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
  expect(metadata.finalizers).toEqual([ARCHIVE_FINALIZER]);
  return join(folder, status!.key!);
}
const deleting = (one: Live<RaftSnapshot> | undefined) => findCondition(one?.status?.conditions, 'Deleting');

test.concurrent('an archive that cannot be deleted is tried again less and less often, and the object shows when, why, and the command that ends it', () => {
  return server.on('locked', async (ground) => {
    const { client, namespace } = ground;
    const archive = await taken(ground);
    const ref = { namespace, name: 'n' };
    // With a folder in the archive's place the store refuses to delete it.
    rmSync(archive);
    mkdirSync(archive);
    await client.delete(kinds.snapshot, ref);
    // Between two tries of its Job the message names no Job.
    const stuck = await ground.until(
      kinds.snapshot,
      'n',
      (one) => deleting(one)?.message.includes('tries again at') ?? false,
    );
    const { message } = deleting(stuck)!;
    const [job] = (await client.listAll(jobs, { namespace })).items.filter(
      ({ metadata }) => metadata.name === 'n-delete',
    );
    expect(job).toBeDefined();

    // Hours later it is tried once more, and then not for as many hours.
    ground.clock.aheadMs = 5 * 3_600_000;
    await client.patch(kinds.snapshot, ref, { metadata: { labels: { touched: 'yes' } } });
    const again = await ground.until(
      jobs,
      'n-delete',
      (one) => one !== undefined && one.metadata.uid !== job!.metadata.uid,
    );
    expect(again).toBeDefined();

    // The command from the message, as kubectl sends it.
    const [, name = '', value] = / annotate raftsnapshot n (\S+)=(\w+)/.exec(message) ?? [];
    await client.patch(kinds.snapshot, ref, { metadata: { annotations: { [name]: value } } });
    await ground.until(kinds.snapshot, 'n', (one) => one === undefined);
    expect(existsSync(archive)).toBe(true);
  });
});

test.concurrent('an archive whose store was deleted first stays, and the object is removed after a minute', () => {
  return server.on('folder', async (ground) => {
    const { client, namespace } = ground;
    const archive = await taken(ground);
    // The policy shows when the operator knows that the store is gone. Until then it would delete the archive.
    await ground.create(kinds.policy, 'p', { ...take, schedule: '@yearly' });
    await ground.condition(kinds.policy, 'p', 'Ready', { status: 'True' });
    await client.delete(kinds.store, { namespace, name: 'archives' });
    await ground.condition(kinds.policy, 'p', 'Ready', { reason: 'StoreNotFound' });
    await client.delete(kinds.snapshot, { namespace, name: 'n' });
    await ground.condition(kinds.snapshot, 'n', 'Deleting', { status: 'Unknown', reason: 'StoreNotFound' });
    ground.clock.aheadMs = 61_000;
    await client.patch(kinds.snapshot, { namespace, name: 'n' }, { metadata: { labels: { touched: 'yes' } } });
    await ground.until(kinds.snapshot, 'n', (one) => one === undefined);
    expect(existsSync(archive)).toBe(true);
    await until(async () => (await ground.events('n')).includes('ArchiveLeft'));
  });
});

test.concurrent('an archive does not keep its object after the operator is uninstalled, which releases all snapshots first', () =>
  server.on('uninstalled', async (ground) => {
    const { client, namespace } = ground;
    const archive = await taken(ground);
    await ground.stopOperator();
    expect(await releaseAll(client, namespace)).toBe(1);
    expect(await releaseAll(client, namespace)).toBe(0);
    await client.delete(kinds.snapshot, { namespace, name: 'n' });
    expect(await ground.get(kinds.snapshot, 'n')).toBeUndefined();
    expect(existsSync(archive)).toBe(true);
  }));

test.concurrent('an archive does not keep its object in the operator’s own namespace, where the operator may be deleted first', () => {
  const settings = { image: 'raftsman:test', imagePullPolicy: 'Never', operatorNamespace: '' } as const;
  return server.on(
    'home',
    async (ground) => {
      const { client, namespace } = ground;
      Object.assign(settings, { operatorNamespace: namespace });
      const folder = await volumeStore(ground);
      await clusterWithKey(ground, 'old');
      const archives: string[] = [];
      for (const name of ['one', 'two']) {
        await ground.create(kinds.snapshot, name, { ...take, deletionPolicy: 'Delete' });
        const { status, metadata } = await ground.condition(kinds.snapshot, name, 'Complete', complete);
        expect(metadata.finalizers ?? []).toEqual([]);
        archives.push(join(folder, status!.key!));
      }
      const [one, two] = archives;
      await client.delete(kinds.snapshot, { namespace, name: 'one' });
      await until(async () => !existsSync(one!));

      await ground.stopOperator();
      await client.delete(namespaces, { name: namespace });
      await ground.until(kinds.snapshot, 'two', (found) => found === undefined);
      expect(existsSync(two!)).toBe(true);
    },
    { operator: { settings } },
  );
});
