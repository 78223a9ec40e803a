/**
 * An encryption key is replaced or removed: with a real API server, a real S3 server, real members and Jobs, and the
 * real kubectl.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { pods, secrets } from '../../../src/kube/kinds.ts';
import { judgeArchive } from '../../../src/operator/resources/backups/restorable.ts';
import { status } from '../../../src/tools/plugin/inspect/status.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { Reader, recipe } from '../../e2e/pages.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { createClaim, type Ground, kinds, type Plane, plane } from '../resources/plane.ts';
import { awaitEnd, last, newCluster, restore, roomy } from '../restores/changes/archiving.ts';
import { automatic, into, loseCluster, ready, removeStore } from '../restores/new-cluster/losing.ts';

let server: Plane;
let s3: S3Server;
beforeAll(async () => {
  [server, s3] = await Promise.all([plane('replaced-keys'), startS3()]);
});
afterAll(async () => {
  await Promise.all([server?.stop(), s3?.close()]);
});

const take = { clusterName: 'c', storeName: 's' };
const rarely = { ...take, schedule: '0 0 29 2 *' };
/** As `data` of a Secret has it. */
const keyOf = (seed: number) => Buffer.from(Buffer.alloc(32, seed).toString('base64')).toString('base64');
const places = ['bucket', 'volume'] as const;

const createSecret = ({ client, namespace }: Ground, name: string, content: object) =>
  client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, ...content } as never);
const setKeys = ({ client, namespace }: Ground, data: Record<string, string | null>) =>
  client.patch(secrets, { namespace, name: 'archive-keys' }, { data } as never);
const setKeyId = ({ client, namespace }: Ground, keyId: string) =>
  client.patch(kinds.store, { namespace, name: 's' }, { spec: { encryption: { keyId } } } as never);

async function begin(ground: Ground, place: (typeof places)[number], keyId?: string) {
  const { accessKeyId, secretAccessKey } = s3.credentials;
  const stringData = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  await createSecret(ground, 'archive-keys', { data: { '2026-12': keyOf(1) } });
  await (place === 'bucket' ? createSecret(ground, 'login', { stringData }) : createClaim(ground, 's'));
  const bucket = {
    bucket: s3.bucket,
    endpoint: s3.endpoint,
    forcePathStyle: true,
    credentialsSecret: { name: 'login' },
  };
  const spec = place === 'bucket' ? { s3: bucket } : { volume: { claimName: 's' } };
  await ground.create(kinds.store, 's', { ...spec, encryption: { secretName: 'archive-keys', keyId } });
  await ground.create(kinds.cluster, 'c', roomy);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

async function write(ground: Ground, key: string) {
  const client = clientOf(ground, 'c', 1);
  await put(client, key, `value of ${key}`);
  client.close();
  return everythingOf(ground, 'c-0');
}

/** Resolves to the data in it. */
async function takeSnapshot(ground: Ground, name: string) {
  const data = await write(ground, name);
  await ground.create(kinds.snapshot, name, take);
  await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
  return data;
}

/** The operator's promise is a minute. */
const awaitHealth = (ground: Ground, words: string) =>
  ground.until(
    kinds.cluster,
    'c',
    (one) => (one?.status?.health?.summary ?? one?.status?.health?.state) === words,
    60_000,
  );

async function newReader({ namespace }: Ground, places: Record<string, string> = {}) {
  const reader = await Reader.of(server.kubeconfig, { OLD_KEY: keyOf(1), ...places });
  await reader.type(`kubectl config set-context --current --namespace ${namespace}`);
  return reader;
}

/** The commands in the store's status, once that counts these archives. */
async function readCure(ground: Ground, count: string) {
  const read = async () => findCondition((await ground.get(kinds.store, 's'))?.status?.conditions, 'Decrypts')?.message;
  await until(async () => (await read())?.includes(count) === true);
  return (await read())!.match(/^ +kubectl .*/gm)!;
}

async function expectRestore(ground: Ground, name: string, source: object, data: object) {
  expect(await restore(ground, name, source, newCluster(name, {}))).toMatchObject({ reason: 'Succeeded' });
  expect(await everythingOf(ground, `${name}-0`)).toEqual(data);
}

test.concurrent.each(places)('in a %s, a replaced key is told, a backup follows, and the printed cure works', (place) =>
  server.on(`replaced-${place}`, async (ground) => {
    await begin(ground, place);
    const early = await takeSnapshot(ground, 'one');
    await takeSnapshot(ground, 'two');
    await ground.create(kinds.policy, 'p', rarely);
    await awaitHealth(ground, 'Healthy');
    const late = await write(ground, 'late');

    await setKeys(ground, { '2026-12': keyOf(2) });
    await awaitHealth(ground, '2 archives lack the encryption key 2026-12');
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.lastSnapshot?.name.startsWith('p-') === true);
    expect(await ground.events('s')).toContain('EncryptionKeyReplaced');

    const reader = await newReader(ground);
    for (const command of (await readCure(ground, '2 archives')).slice(0, -1)) await reader.type(command);
    await awaitHealth(ground, 'Healthy');
    await expectRestore(ground, 'named', { snapshotName: 'one' }, early);
    await expectRestore(ground, 'newest', { newest: take }, late);
    await takeSnapshot(ground, 'afterwards');
  }),
);

test.concurrent.each(places)(
  'in a %s, a change that no operator saw stops restores, until its loss is accepted',
  (place) =>
    server.on(`unseen-${place}`, async (ground) => {
      await begin(ground, place, '2026-12');
      await takeSnapshot(ground, 'one');
      await setKeys(ground, { second: keyOf(2) });
      await setKeyId(ground, 'second');
      await takeSnapshot(ground, 'two');
      await awaitHealth(ground, 'Healthy');

      await ground.stopOperator();
      await setKeys(ground, { second: keyOf(3) });
      await ground.startOperator();
      await awaitHealth(ground, '1 archive lacks the encryption key second');
      for (const [name, source] of Object.entries({ newest: { newest: take }, last })) {
        const ended = await restore(ground, name, source, newCluster(name, {}));
        expect(ended).toMatchObject({ reason: 'Rejected', message: expect.stringContaining('"second"') });
      }

      const printed = (await readCure(ground, '1 archive')).at(-1)!;
      const ofManual = recipe('accept-lost-key').replace(/backups (\S+=)\S+/, `s $1${/(?<=-key=)\S+/.exec(printed)}`);
      await (await newReader(ground)).type(place === 'bucket' ? printed : ofManual);
      await awaitHealth(ground, 'The newest backup cannot be restored');
      await takeSnapshot(ground, 'three');
      await awaitHealth(ground, 'Healthy');
      expect(judgeArchive((await ground.get(kinds.snapshot, 'two'))!)).toBe('NoKey');

      // The store now has no key for new archives either.
      await setKeys(ground, { second: null });
      await awaitHealth(ground, '1 archive lacks the encryption key second');
      await ground.condition(kinds.store, 's', 'Ready', { reason: 'EncryptionKeyNotFound' });
      await setKeys(ground, { second: keyOf(3) });
      await awaitHealth(ground, 'Healthy');
      await ground.condition(kinds.store, 's', 'Ready', { status: 'True' });

      await ground.client.delete(secrets, { namespace: ground.namespace, name: 'archive-keys' });
      const reader = await newReader(ground, { OLD_KEY: keyOf(3) });
      for (const command of (await readCure(ground, 'does not exist')).slice(0, -1)) await reader.type(command);
      await awaitHealth(ground, 'Healthy');
    }),
);

test.concurrent.each(places)('a %s that is created again without its encryption is not healthy', (place) =>
  server.on(`again-${place}`, async (ground) => {
    const ref = { namespace: ground.namespace, name: 's' };
    await begin(ground, place);
    const data = await takeSnapshot(ground, 'one');
    await awaitHealth(ground, 'Healthy');
    const { encryption, ...plain } = (await ground.get(kinds.store, 's'))!.spec;
    await ground.client.delete(kinds.store, ref);
    await ground.until(kinds.store, 's', (store) => store === undefined);
    await ground.create(kinds.store, 's', plain);
    await awaitHealth(ground, '1 archive lacks the encryption key 2026-12');
    await ground.until(kinds.store, 's', (store) => store?.status?.triedKeys?.untilTime !== undefined);

    await ground.client.patch(kinds.store, ref, { spec: { encryption } } as never);
    await awaitHealth(ground, 'Healthy');
    await expectRestore(ground, 'named', { snapshotName: 'one' }, data);
  }),
);

test.concurrent('autoRestore fails and names the key, takes nothing older, and works after the manual’s cure', () =>
  server.on('auto', async (ground) => {
    const setEncryption = (encryption: object | null) =>
      ground.client.patch(kinds.store, { namespace: ground.namespace, name: 's' }, { spec: { encryption } } as never);
    await begin(ground, 'volume');
    await setEncryption(null);
    await takeSnapshot(ground, 'plain');
    await setEncryption({ secretName: 'archive-keys' });
    const data = await takeSnapshot(ground, 'encrypted');
    await loseCluster(ground);
    await setKeys(ground, { '2026-12': keyOf(2) });

    await ground.create(kinds.cluster, 'c', automatic);
    const { status } = await ground.condition(kinds.cluster, 'c', 'Stalled', { reason: 'RestoreEnded' });
    expect(findCondition(status?.conditions, 'Stalled')?.message).toContain('"2026-12"');
    expect(await ground.get(pods, 'c-0')).toBeUndefined();

    const reader = await newReader(ground, { 'raftsnapshotstore backups': 'raftsnapshotstore s' });
    await reader.type(recipe('add-old-key'));
    expect(await restore(ground, 'again', last, into)).toMatchObject({ reason: 'Succeeded' });
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
  }));

test.concurrent('after a loss without the Secrets, no screen offers a new key, and the result names the new CA', () =>
  server.on('lost', async (ground) => {
    const { client, namespace } = ground;
    const readLack = async () => {
      const { status } = await ground.condition(kinds.store, 's', 'Ready', { reason: 'EncryptionKeyNotFound' });
      return findCondition(status?.conditions, 'Ready')!.message.match(/save-secrets|openssl/g);
    };
    await begin(ground, 'bucket');
    await takeSnapshot(ground, 'last');
    await client.delete(kinds.snapshot, { namespace, name: 'last' });
    await ground.until(kinds.snapshot, 'last', (left) => !left);
    await client.delete(secrets, { namespace, name: 'archive-keys' });
    expect(await readLack()).toEqual(['save-secrets', 'openssl']);

    // Only the archive in the bucket tells of the earlier cluster.
    await loseCluster(ground);
    await (await removeStore(ground, 's'))();
    expect(await readLack()).toEqual(['save-secrets']);

    const spec = { ...roomy, tls: {}, autoRestore: { storeName: 's', whenEmpty: 'Wait' } };
    await ground.create(kinds.cluster, 'c', spec);
    await ground.create(kinds.client, 'app', { cluster: { name: 'c' }, access: [{ prefix: '/', permission: 'Read' }] });
    const waiting = await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.state === 'NeedsYou');
    expect(waiting!.status!.health!.command).toBe(`kubectl create -f c-secrets.yaml -n ${namespace}`);
    await createSecret(ground, 'archive-keys', { data: { '2026-12': keyOf(1) } });
    const { restoreName } = (await ready(ground)).status!.autoRestore!;
    const ended = await awaitEnd(ground, restoreName!);
    expect(ended).toMatchObject({ reason: 'Succeeded', restored: { keys: 1 } });
    const { printed } = await start({ server, namespace }, status, 'status c').ended;
    for (const words of [ended.message, printed.replaceAll(/\s+/g, ' ')])
      expect(words).toMatch(/Its CA is new.* The users of 1 RaftClient are new/);
  }));

test.concurrent.each(places)(
  'in a %s, archives are tried if the store has no record of a trial, as 0.8.0 left it',
  (place) =>
    server.on(`upgrade-${place}`, async (ground) => {
      await begin(ground, place, '2026-12');
      await takeSnapshot(ground, 'one');
      await setKeys(ground, { second: keyOf(2), third: keyOf(3) });
      await setKeyId(ground, 'second');
      const data = await takeSnapshot(ground, 'two');
      await setKeyId(ground, 'third');
      await takeSnapshot(ground, 'three');
      await awaitHealth(ground, 'Healthy');
      await ground.stopOperator();
      const untried = { status: { triedKeys: null } } as never;
      await ground.client.patch(kinds.store, { namespace: ground.namespace, name: 's' }, untried, {
        subresource: 'status',
      });
      await setKeys(ground, { '2026-12': null, second: keyOf(4) });

      await ground.startOperator();
      await awaitHealth(ground, '1 archive lacks the encryption key second');
      await ground.condition(kinds.snapshot, 'one', 'Decrypts', { reason: 'EncryptionKeyRemovedEarlier' });

      await setKeys(ground, { second: keyOf(2) });
      await expectRestore(ground, 'back', { snapshotName: 'two' }, data);
      await ground.until(kinds.snapshot, 'two', (one) => judgeArchive(one!) === 'Good');
      await awaitHealth(ground, 'Healthy');
    }),
);
