/** The CA outlives a RaftCluster wherever its data do. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { persistentVolumeClaims, pods, type Secret, secrets, statefulSets } from '../../../src/kube/kinds.ts';
import { CA_GENERATION, CA_SINCE } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { startEmpty, waits } from '../restores/new-cluster/losing.ts';
import { certificatesReady, freshClient, MINUTE, secretOf } from './served.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('ca-seed');
});
afterAll(() => server?.stop());

const storage = (whenDeleted: string) => ({ size: '64Mi', retention: { whenDeleted } });
const named = { tls: { managed: { seedSecret: 'mine' } } };
const create = (ground: Ground, more = {}) =>
  ground.create(kinds.cluster, 'c', { replicas: 1, storage: storage('Retain'), ...more });
const ready = (ground: Ground) => ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
const change = ({ client, namespace }: Ground, spec: object) =>
  client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });
const remove = ({ client, namespace }: Ground, name: string) => client.delete(secrets, { namespace, name });
const caOf = async (ground: Ground) => (await secretOf(ground, 'c-ca')).data!;
const give = ({ client, namespace }: Ground, name: string, data: Secret['data'], more = {}) =>
  client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace, ...more }, data });
const untilGone = (ground: Ground, name: string) => ground.until(secrets, name, (one) => one === undefined);

async function untilCopied(ground: Ground) {
  return until('the copy', async () => {
    const [seed, data] = [await ground.get(secrets, 'c-ca-seed'), await caOf(ground)];
    return JSON.stringify(seed?.data) === JSON.stringify(data) && seed;
  });
}

async function start(ground: Ground, more = {}) {
  await create(ground, more);
  await ready(ground);
  return untilCopied(ground);
}

async function deleteCluster(ground: Ground): Promise<void> {
  await ground.client.delete(kinds.cluster, { namespace: ground.namespace, name: 'c' });
  await Promise.all(['c-ca', 'c-server-tls', 'c-peer-tls'].map((name) => untilGone(ground, name)));
  await ground.until(pods, 'c-0', (one) => one === undefined);
}

test.concurrent('a client that has read its files once works with the cluster that is created again on its disks', () =>
  server.on('same-ca', async (ground) => {
    const seed = await start(ground);
    expect(seed.metadata.ownerReferences).toBeUndefined();
    const application = await freshClient(ground, { replicas: 1 });
    await put(application, 'a', '1');
    await deleteCluster(ground);
    expect(await secretOf(ground, 'c-ca-seed')).toEqual(seed);
    const { uid } = (await create(ground)).metadata;
    await ready(ground);
    expect((await until(() => application.range({ key: Buffer.from('a') }))).count).toBe(1);
    application.close();
    expect((await secretOf(ground, 'c-ca')).metadata.ownerReferences).toMatchObject([{ uid, controller: true }]);
  }));

/** Deletes the CA's Secret, and resolves to the one that takes its place. */
async function deleteCa(ground: Ground) {
  const { uid } = (await secretOf(ground, 'c-ca')).metadata;
  await remove(ground, 'c-ca');
  return (await ground.until(secrets, 'c-ca', (one) => one !== undefined && one.metadata.uid !== uid))!;
}

test.concurrent('a deleted CA comes back from the copy, also at each step of replacing a leaked one', () =>
  server.on('returns', async (ground) => {
    const expectReturn = async () => {
      const { data, metadata } = await untilCopied(ground);
      const back = await deleteCa(ground);
      expect(back.data).toEqual(data);
      for (const key of [CA_GENERATION, CA_SINCE])
        expect(back.metadata.annotations?.[key]).toBe(metadata.annotations![key]);
      return data!;
    };
    await start(ground);
    const application = await freshClient(ground, { replicas: 1 });
    const leaked = await expectReturn();

    await certificatesReady(ground, { reason: 'Valid' });
    // The operator drops that record for a moment, when it sees the new Secret.
    await until('an operator that has stopped with the certificates checked', async () => {
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.certificatesChecked !== undefined);
      await ground.stopOperator();
      return (await ground.get(kinds.cluster, 'c'))?.status?.certificatesChecked ?? void (await ground.startOperator());
    });
    for (const name of ['c-ca', 'c-server-tls', 'c-peer-tls', 'c-client-tls']) await remove(ground, name);
    await ground.startOperator();
    await ground.until(secrets, 'c-server-tls', Boolean);
    expect(await caOf(ground)).toEqual(leaked);
    await put(application, 'a', '1').finally(() => application.close());

    const reach = (step: string, has: (data: object) => boolean) => until(step, async () => has(await caOf(ground)));
    const waitOutStep = () => {
      ground.clock.aheadMs += 3 * MINUTE;
      const metadata = { annotations: { looked: String(ground.clock.aheadMs) } };
      return ground.client.patch(kinds.cluster, { namespace: ground.namespace, name: 'c' }, { metadata });
    };
    await change(ground, { tls: { managed: { caGeneration: 2, caOverlapDays: 0 } } });
    await reach('the new CA', (data) => 'next-client-ca.crt' in data);
    const next = (await expectReturn())['next-client-ca.crt']!;
    await waitOutStep();
    await reach('its first certificates', (data) => 'previous-client-ca.crt' in data);
    await expectReturn();
    await waitOutStep();
    await reach('the end of the old CA', (data) => !('previous-client-ca.crt' in data));
    expect((await expectReturn())['client-ca.crt']).toBe(next);
    await certificatesReady(ground, { reason: 'Valid' });
    expect((await secretOf(ground, 'c-server-tls')).data!['ca.crt']).toBe(next);
    expect(await ground.events('c')).not.toContain('CertificateAuthorityLost');
  }));

test.concurrent('without its copy, a deleted CA is replaced with a warning, and the copy follows that', () =>
  server.on('follows', async (ground) => {
    const first = await start(ground);
    await ground.stopOperator();
    for (const name of ['c-ca', 'c-ca-seed']) await remove(ground, name);
    await ground.startOperator();
    const { status } = await certificatesReady(ground, { reason: 'ReplacingCA' });
    expect(findCondition(status?.conditions, 'CertificatesReady')?.message).toContain('clients need the new ca.crt');
    await until(async () => (await ground.events('c')).includes('CertificateAuthorityLost'));
    const { data } = await untilCopied(ground);
    expect(data).toHaveProperty(['next-client-ca.key']);
    expect(Object.values(data!)).not.toContain(first.data!['client-ca.key']);
    // In the middle of the replacement, the cluster is created again.
    await deleteCluster(ground);
    await create(ground);
    await ready(ground);
    expect(await caOf(ground)).toEqual(data);
  }));

test.concurrent('the copy exists as long as the data would outlive the cluster, and no member restarts for it', () =>
  server.on('outlives', async (ground) => {
    await volumeStore(ground);
    await start(ground);
    const pod = await ground.get(pods, 'c-0');
    await change(ground, { storage: storage('Delete') });
    await untilGone(ground, 'c-ca-seed');
    await change(ground, { autoRestore: { storeName: 'archives' } });
    await untilCopied(ground);
    // As after an upgrade, a new operator finds a cluster whose certificates were checked, and no copy.
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.certificatesChecked !== undefined);
    await ground.stopOperator();
    await remove(ground, 'c-ca-seed');
    await ground.startOperator();
    await untilCopied(ground);
    expect((await ground.get(pods, 'c-0'))?.metadata.uid).toBe(pod?.metadata.uid);
  }));

test.concurrent("a cluster waits for the user's seed, takes it as a secret store hands it out, and never writes it", () =>
  server.on('theirs', async (ground) => {
    const { data } = await start(ground);
    await deleteCluster(ground);
    await create(ground, named);
    const says = async (reason: string) =>
      findCondition((await certificatesReady(ground, { reason })).status?.conditions, 'CertificatesReady')?.message;
    expect(await says('SeedNotFound')).toContain('spec.tls.managed.seedSecret: Secret "mine" does not exist');
    await give(ground, 'mine', { 'client-ca.crt': data!['client-ca.crt']! });
    expect(await says('SeedInvalid')).toContain('Secret "mine": peer-ca.crt is missing');
    expect(await ground.get(statefulSets, 'c')).toBeUndefined();
    await remove(ground, 'mine');
    const typed = Object.entries(data!).map(([key, text]) => [key, btoa(atob(text).trim().replaceAll('\n', '\r\n'))]);
    const mine = await give(ground, 'mine', Object.fromEntries(typed));
    await ready(ground);
    expect(await caOf(ground)).toEqual(data);
    await untilGone(ground, 'c-ca-seed');
    await change(ground, { tls: { managed: { caGeneration: 2 } } });
    await certificatesReady(ground, { reason: 'ReplacingCA' });
    expect([await secretOf(ground, 'mine'), await ground.get(secrets, 'c-ca-seed')]).toEqual([mine, undefined]);
  }));

test.concurrent.each(['ours', 'theirs'])(
  'a saved seed (%s) counts although it comes after the manifest, while the cluster waits for its store',
  (whose) =>
    server.on(`late-${whose}`, async (ground) => {
      const { data, metadata } = await start(ground);
      await change(ground, { storage: storage('Delete') });
      await untilGone(ground, 'c-ca-seed');
      // Another controller does this. A disk that stayed would start the next cluster at once.
      await ground.until(persistentVolumeClaims, 'data-c-0', (claim) => !!claim?.metadata.ownerReferences?.length);
      await deleteCluster(ground);
      await create(ground, { autoRestore: { storeName: 'archives' } });
      await certificatesReady(ground, { status: 'True' });
      expect(await caOf(ground)).not.toEqual(data);
      const { labels, annotations } = metadata;
      const seed = await give(ground, 'c-ca-seed', data, whose === 'ours' ? { labels, annotations } : {});
      await until('the saved CA', async () => (await caOf(ground))['client-ca.crt'] === data!['client-ca.crt']);
      await volumeStore(ground);
      // The operator's own seed shows an earlier cluster, whose backup this store lacks.
      if (whose === 'ours') {
        await waits(ground, 'NoBackupFound');
        await startEmpty(ground);
      }
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' }, 120_000);
      const application = await freshClient(ground, { replicas: 1 });
      await put(application, 'a', '1').finally(() => application.close());
      expect([await caOf(ground), await secretOf(ground, 'c-ca-seed')]).toEqual([data, seed]);
    }),
);

test.concurrent("a cluster of the same name in another namespace gets another CA, although it has production's saved Secrets", () =>
  server.on('production', (production) =>
    server.on('staging', async (staging) => {
      const { data, metadata } = await start(production);
      await give(staging, 'c-ca-seed', data, { labels: metadata.labels, annotations: metadata.annotations });
      const own = await start(staging);
      expect(Object.values(own.data!).filter((text) => Object.values(data!).includes(text))).toEqual([]);
      await until(async () => (await staging.events('c')).includes('SeedNotUsed'));
    }),
  ));
