/**
 * Stores that others change: with a real API server, a real S3 server, and real members and Jobs.
 *
 * @needs root conda go
 */
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  ListObjectsV2Command,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { changesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { listChanges } from '../../../src/archives/changes/list-changes.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import { pods, secrets } from '../../../src/kube/kinds.ts';
import { isSound, judgeArchive } from '../../../src/operator/resources/backups/restorable.ts';
import { CHANGES, CHECK } from '../../../src/operator/resources/labels.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { until } from '../../setup/until.ts';
import { secretWith, startReceiver } from '../heartbeat/receiver.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { last, newCluster, restore, roomy } from '../restores/changes/archiving.ts';

let server: Plane;
let s3: S3Server;
let admin: S3Client;
beforeAll(async () => {
  [server, s3] = await Promise.all([plane('missing-archives'), startS3()]);
  admin = new S3Client({
    endpoint: s3.endpoint,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { ...s3.credentials },
  });
});
afterAll(async () => {
  admin?.destroy();
  await Promise.all([server?.stop(), s3?.close()]);
});

const take = { clusterName: 'c', storeName: 's' };
const rarely = { ...take, schedule: '0 0 29 2 *' };
const credentials = () => ({
  AWS_ACCESS_KEY_ID: s3.credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
});
const place = (more: object = {}) => ({
  s3: {
    bucket: s3.bucket,
    prefix: 'old',
    endpoint: s3.endpoint,
    forcePathStyle: true,
    credentialsSecret: { name: 'keys' },
    ...more,
  },
});

async function createBucketStore({ client, namespace, create }: Ground, more: object = {}) {
  await client.create(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'keys', namespace },
    stringData: credentials(),
  } as never);
  await create(kinds.store, 's', place(more));
}

async function copyObjects({ namespace }: Ground, to: object) {
  const [source, target] = [place(), place(to)].map((spec) => openStore(spec, { environment: credentials() }));
  for await (const { key } of source!.list(namespace)) await target!.put(key, (await source!.get(key)).chunks);
  for (const store of [source, target]) store!.close();
}

async function write(ground: Ground, key: string) {
  const client = clientOf(ground, 'c', 1);
  await put(client, key, `value of ${key}`);
  client.close();
  return everythingOf(ground, 'c-0');
}

async function createCluster(ground: Ground) {
  await ground.create(kinds.cluster, 'c', roomy);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  return write(ground, 'first');
}

async function expectRestore(ground: Ground, name: string, source: object, data: object) {
  expect(await restore(ground, name, source, newCluster(name, {}))).toMatchObject({ reason: 'Succeeded' });
  expect(await everythingOf(ground, `${name}-0`)).toEqual(data);
}

const awaitHealth = (ground: Ground, words: string) =>
  ground.until(kinds.cluster, 'c', (one) => (one?.status?.health?.summary ?? one?.status?.health?.state) === words);
const change = ({ client, namespace }: Ground, kind: 'store' | 'policy', patch: object) =>
  client.patch(kinds[kind] as never, { namespace, name: kind[0]! }, patch as never);
const askForCheck = (ground: Ground, value: string) =>
  change(ground, 'store', { metadata: { annotations: { [CHECK]: value } } });

test.concurrent('after a change of the prefix, the loss shows, a new backup follows, and copied archives count again', () =>
  server.on('prefix', async (ground) => {
    await createBucketStore(ground);
    const early = await createCluster(ground);
    await ground.create(kinds.snapshot, 'n', take);
    await ground.create(kinds.policy, 'p', rarely);
    await awaitHealth(ground, 'Healthy');
    const late = await write(ground, 'second');

    await change(ground, 'store', { spec: place({ prefix: 'new' }) });
    await ground.condition(kinds.snapshot, 'n', 'Stored', { reason: 'ArchiveMissing' });
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.lastSnapshot?.name.startsWith('p-') === true);
    await awaitHealth(ground, 'An archive is missing');
    await expectRestore(ground, 'newest', { newest: take }, late);

    await copyObjects(ground, { prefix: 'new' });
    await askForCheck(ground, 'copied');
    await awaitHealth(ground, 'Healthy');
    await expectRestore(ground, 'named', { snapshotName: 'n' }, early);
  }));

test.concurrent('a move to another bucket, as the manual has it, keeps the snapshots and the moments', () =>
  server.on('move', async (ground) => {
    const { client, namespace } = ground;
    await admin.send(new CreateBucketCommand({ Bucket: 'second' }));
    const awaitArchived = async (spec: object, revision: number) => {
      const store = openStore(place(spec), { environment: credentials() });
      await until(async () =>
        (await listChanges(store, changesPrefix(namespace, 'c'), {})).some((one) => one.last >= revision),
      );
      store.close();
    };
    await createBucketStore(ground);
    await createCluster(ground);
    await ground.create(kinds.policy, 'p', { ...rarely, changes: { everySeconds: 1 } });
    const before = await ground.until(kinds.policy, 'p', (one) => one?.status?.changes?.anyMomentSince !== undefined);
    await awaitHealth(ground, 'Healthy');
    const early = await write(ground, 'second');
    await awaitArchived({}, 3);

    await change(ground, 'policy', { spec: { suspend: true } });
    await until(
      async () => (await client.listAll(pods, { namespace, labelSelector: `${CHANGES}=s` })).items.length === 0,
    );
    await copyObjects(ground, { bucket: 'second' });
    const late = await write(ground, 'during the move');
    await change(ground, 'store', { spec: place({ bucket: 'second' }) });
    await ground.until(kinds.store, 's', (one) => (one?.status?.archives?.changesBytes ?? 0) > 0);
    await change(ground, 'policy', { spec: { suspend: false } });
    const after = await ground.condition(kinds.policy, 'p', 'ChangesArchived', { status: 'True' });
    await awaitArchived({ bucket: 'second' }, 4);

    expect(after.status?.changes).toMatchObject({ anyMomentSince: before!.status!.changes!.anyMomentSince, gaps: 0 });
    expect((await client.listAll(kinds.snapshot, { namespace })).items.map(judgeArchive)).toEqual(['Good']);
    await expectRestore(ground, 'early', { moment: { ...take, revision: 3 } }, early);
    await expectRestore(ground, 'late', last, late);
  }));

test.concurrent('behind a wrong key, a mistyped bucket marks nothing, and a deleted one marks its archive', () =>
  server.on('hidden', async (ground) => {
    const { client, namespace } = ground;
    const awaitReason = (reason: string) => ground.condition(kinds.store, 's', 'Ready', { reason });
    const setKey = (AWS_SECRET_ACCESS_KEY: string) =>
      client.patch(secrets, { namespace, name: 'keys' }, { stringData: { AWS_SECRET_ACCESS_KEY } } as never);
    const behindWrongKey = async (act: () => Promise<unknown>) => {
      await setKey('wrong');
      await awaitReason('AccessDenied');
      await act();
      await ground.until(kinds.store, 's', (one) => one?.status?.observedGeneration === one?.metadata.generation);
      await setKey(s3.credentials.secretAccessKey);
      await awaitReason('BucketNotFound');
      return (await client.listAll(kinds.snapshot, { namespace })).items.map(judgeArchive);
    };
    await admin.send(new CreateBucketCommand({ Bucket: 'doomed' }));
    await createBucketStore(ground, { bucket: 'doomed' });
    await createCluster(ground);
    await ground.create(kinds.snapshot, 'n', take);
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });

    expect(await behindWrongKey(() => change(ground, 'store', { spec: place({ bucket: 'domed' }) }))).toEqual(['Good']);

    await change(ground, 'store', { spec: { ...place({ bucket: 'doomed' }), readOnly: true } });
    await awaitReason('ReadOnly');
    const deleteBucket = async () => {
      const { Contents = [] } = await admin.send(new ListObjectsV2Command({ Bucket: 'doomed' }));
      for (const { Key } of Contents) await admin.send(new DeleteObjectCommand({ Bucket: 'doomed', Key }));
      await admin.send(new DeleteBucketCommand({ Bucket: 'doomed' }));
    };
    expect(await behindWrongKey(deleteBucket)).toEqual(['Missing']);
  }));

test.concurrent('on a volume, a failed restore shows the loss, a failed replacement is tried again, and accepting the loss deletes nothing', () =>
  server.on('volume', async (ground) => {
    const { client, namespace, clock } = ground;
    const disk = await volumeStore(ground, 's');
    const data = await createCluster(ground);
    await ground.create(kinds.snapshot, 'n', { ...take, deletionPolicy: 'Delete' });
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    const [folder, aside] = [join(disk, namespace, 'c'), join(disk, namespace, 'aside')];
    renameSync(folder, aside);
    expect((await restore(ground, 'futile', { snapshotName: 'n' }, newCluster('futile', {}))).reason).not.toBe(
      'Succeeded',
    );
    await ground.condition(kinds.snapshot, 'n', 'Stored', { reason: 'ArchiveMissing' });
    await awaitHealth(ground, 'No backup');

    writeFileSync(folder, 'a file where the folder of the archives has to be');
    await ground.create(kinds.policy, 'p', rarely);
    await ground.until(kinds.policy, 'p', (one) => one?.status?.consecutiveFailures === 1);
    await ground.stopOperator();
    rmSync(folder);
    clock.aheadMs += 125_000;
    await ground.startOperator();
    await until(async () => (await client.listAll(kinds.snapshot, { namespace })).items.some(isSound));
    await awaitHealth(ground, 'An archive is missing');
    await expectRestore(ground, 'newest', { newest: take }, data);

    const archive = join(disk, status!.key!);
    renameSync(archive.replace(folder, aside), archive);
    await client.delete(kinds.snapshot, { namespace, name: 'n' });
    await ground.until(kinds.snapshot, 'n', (one) => one === undefined);
    await awaitHealth(ground, 'Healthy');
    expect(existsSync(archive)).toBe(true);
  }));

test.concurrent('the heartbeat stops when the archives vanish, and returns with the next good snapshot', () =>
  server.on('heartbeat', async (ground) => {
    const { client, namespace } = ground;
    const receiver = await startReceiver();
    const awaitHeartbeat = (reason: string) => ground.condition(kinds.policy, 'p', 'Heartbeat', { reason });
    try {
      const folder = join(await volumeStore(ground, 's'), namespace, 'c');
      await createCluster(ground);
      await ground.create(kinds.snapshot, 'n', take);
      await ground.create(kinds.policy, 'p', { ...rarely, heartbeat: { secretName: 'misspelt' } });
      await awaitHeartbeat('HeartbeatSecretInvalid');
      await awaitHealth(ground, 'Healthy');
      await client.create(secrets, secretWith(`${receiver.url}/200/token`, namespace));
      await change(ground, 'policy', { spec: { heartbeat: { secretName: 'beat' } } });
      await awaitHeartbeat('HeartbeatSent');

      renameSync(folder, `${folder}-elsewhere`);
      writeFileSync(folder, 'keeps the policy from replacing the archive at once');
      await askForCheck(ground, 'vanished');
      await ground.condition(kinds.snapshot, 'n', 'Stored', { reason: 'ArchiveMissing' });
      await awaitHeartbeat('HeartbeatWithheld');
      // An operator that starts calls at once, if it may.
      await ground.stopOperator();
      await ground.startOperator();
      await ground.until(kinds.policy, 'p', (one) => one?.status?.consecutiveFailures === 1);
      await awaitHeartbeat('HeartbeatWithheld');
      expect(receiver.calls).toHaveLength(1);

      rmSync(folder);
      await ground.create(kinds.snapshot, 'next', take);
      await awaitHeartbeat('HeartbeatSent');
      expect(receiver.calls).toHaveLength(2);
      await change(ground, 'policy', { spec: { heartbeat: null } });
      await ground.until(kinds.policy, 'p', (one) => !JSON.stringify(one?.status).includes('Heartbeat'));
    } finally {
      receiver.close();
    }
  }));
