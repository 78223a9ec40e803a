/**
 * RaftSnapshots that go back in time, with a real API server, a real S3 server, and real members and Jobs. No API
 * brings an object back with its UID, so the tests make the state that a rollback leaves: they write the earlier
 * status, and delete behind the operator's back.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { readFactsOfKey } from '../../../src/archives/stores/archive-facts.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { isSound } from '../../../src/operator/resources/backups/restorable.ts';
import { BROUGHT_BACK, EXPIRED, KEEP_ARCHIVE, POLICY } from '../../../src/operator/resources/labels.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { until } from '../../setup/until.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { newCluster, restore, roomy } from '../restores/changes/archiving.ts';

let server: Plane;
let s3: S3Server;
beforeAll(async () => {
  [server, s3] = await Promise.all([plane('rewound-records'), startS3()]);
});
afterAll(async () => {
  await Promise.all([server?.stop(), s3?.close()]);
});

type Snapshot = Live<RaftSnapshot>;

const take = { clusterName: 'c', storeName: 's', deletionPolicy: 'Delete' };
const ofPolicy = { labels: { [POLICY]: 'p' } };
const settings = { image: 'raftsman:test', imagePullPolicy: 'Never', accountUid: 'this-kubernetes' } as const;
const credentials = () => ({
  AWS_ACCESS_KEY_ID: s3.credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
});
const place = () => ({
  s3: { bucket: s3.bucket, endpoint: s3.endpoint, forcePathStyle: true, credentialsSecret: { name: 'keys' } },
});

async function inBucket<T>(work: (store: Store) => Promise<T>): Promise<T> {
  const store = openStore(place(), { environment: credentials() });
  return work(store).finally(() => store.close());
}
const exists = ({ status }: Snapshot) => inBucket(async (store) => (await store.head(status!.key!)) !== undefined);
const deleteArchive = ({ status }: Snapshot) => inBucket((store) => store.delete(status!.key!));

async function createBucketStore({ client, namespace, create, condition }: Ground) {
  const metadata = { name: 'keys', namespace };
  await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, stringData: credentials() } as never);
  await create(kinds.store, 's', place());
  await condition(kinds.store, 's', 'Ready', { status: 'True' });
}

async function createCluster(ground: Ground) {
  await ground.create(kinds.cluster, 'c', { ...roomy, replicas: 1 });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

/** Times have whole seconds, so each snapshot is taken in a later one than the last. */
async function snapshot(ground: Ground, name: string, metadata: object = ofPolicy): Promise<Snapshot> {
  const client = clientOf(ground, 'c', 1);
  await put(client, name, `value of ${name}`);
  client.close();
  await ground.create(kinds.snapshot, name, take, metadata);
  const taken = await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
  await ground.until(kinds.store, 's', (one) =>
    JSON.stringify(one?.status?.records).includes(taken.metadata.uid.slice(0, 8)),
  );
  await until(() => Date.now() >= Date.parse(taken.status!.completionTime!) + 1000);
  return taken;
}

const listRecords = async ({ client, namespace }: Ground) =>
  (await client.listAll(kinds.snapshot, { namespace })).items;
const awaitRecords = (ground: Ground, wanted: readonly string[]) => {
  let names: string[] = [];
  const look = async () => {
    names = (await listRecords(ground)).map((one) => `${one.metadata.name}${isSound(one) ? '' : ' (not sound)'}`);
    return names.sort().join() === wanted.toSorted().join();
  };
  return until(look, { seen: () => names.join() });
};

async function remove({ client, namespace, until }: Ground, name: string) {
  await client.patch(kinds.snapshot, { namespace, name }, { metadata: { annotations: { [EXPIRED]: 'true' } } });
  await until(kinds.snapshot, name, (one) => one === undefined);
}

const annotate = ({ client, namespace }: Ground, kind: 'store' | 'snapshot', name: string, annotations: object) =>
  client.patch(kinds[kind] as never, { namespace, name }, { metadata: { annotations } } as never);

/**
 * Resolves to a function that takes the store's status back to now, and loses the snapshots that were created since.
 */
async function rememberMoment(ground: Ground) {
  const [{ status }, records] = await Promise.all([
    ground.get(kinds.store, 's').then((one) => one!),
    listRecords(ground),
  ]);
  return async () => {
    for (const { metadata } of await listRecords(ground))
      if (!records.some((one) => one.metadata.uid === metadata.uid)) {
        await ground.client.patch(kinds.snapshot, metadata, { metadata: { finalizers: null } });
        await ground.client.delete(kinds.snapshot, metadata);
      }
    const store = (await ground.get(kinds.store, 's'))!;
    await ground.client.replace(kinds.store, { ...store, status }, { subresource: 'status' });
  };
}

/** As Velero creates it: without a UID and a status. */
function bringBack(ground: Ground, kind: 'store' | 'snapshot', { metadata, spec }: Live & { readonly spec: object }) {
  const { name, annotations, finalizers } = metadata;
  const labels = { ...metadata.labels, [BROUGHT_BACK]: 'nightly' };
  return ground.create(kinds[kind] as never, name, spec, { labels, annotations, finalizers });
}

test.concurrent('after a rollback, newer archives get their records back, gone ones are dropped, kept ones stay, and a later loss shows', () =>
  server.on('rollback', async (ground) => {
    await Promise.all([createBucketStore(ground), createCluster(ground)]);
    const expired = await snapshot(ground, 'expired');
    const older = await snapshot(ground, 'older');
    const rollBack = await rememberMoment(ground);

    const kept = await snapshot(ground, 'kept');
    await annotate(ground, 'snapshot', 'kept', { [KEEP_ARCHIVE]: 'true' });
    await remove(ground, 'kept');
    await until(() => inBucket(async (store) => (await readFactsOfKey(store, kept.status!.key!, {}))?.kept));
    const scheduled = await snapshot(ground, 'scheduled');
    const data = await everythingOf(ground, 'c-0');
    const byHand = await snapshot(ground, 'by-hand', {});
    await ground.stopOperator();
    await deleteArchive(expired);
    await rollBack();
    await ground.startOperator();

    await awaitRecords(ground, ['older', 'scheduled', 'by-hand']);
    expect(await ground.events('expired')).not.toContain('ArchiveMissing');
    expect(await ground.get(kinds.snapshot, 'scheduled')).toMatchObject({ metadata: ofPolicy, spec: take });
    expect((await ground.get(kinds.snapshot, 'by-hand'))?.spec.deletionPolicy).toBe('Retain');
    const restored = await restore(ground, 'r', { snapshotName: 'scheduled' }, newCluster('r', {}));
    expect([restored.reason, await everythingOf(ground, 'r-0')]).toEqual(['Succeeded', data]);

    await remove(ground, 'scheduled');
    await ground.client.delete(kinds.snapshot, { namespace: ground.namespace, name: 'by-hand' });
    await until(async () => !(await exists(scheduled)));
    await snapshot(ground, 'newest');
    await deleteArchive(older);
    await ground.stopOperator();
    await ground.startOperator();
    await ground.condition(kinds.snapshot, 'older', 'Stored', { reason: 'ArchiveMissing' });
    await awaitRecords(ground, ['older (not sound)', 'newest']);
    expect([await exists(kept), await exists(byHand)]).toEqual([true, true]);
  }));

test.concurrent('an operator that keeps running notices the rollback too, also where a Job checks the store', () =>
  server.on('running', async (ground) => {
    await Promise.all([volumeStore(ground, 's'), createCluster(ground)]);
    await snapshot(ground, 'older');
    const rollBack = await rememberMoment(ground);
    await ground.create(kinds.snapshot, 'newer', { ...take, deletionPolicy: 'Retain' });
    const { status } = await ground.condition(kinds.snapshot, 'newer', 'Complete', { status: 'True' });
    await ground.until(kinds.store, 's', (one) => one?.status?.archives?.count === 2);

    await rollBack();
    await awaitRecords(ground, ['older', 'newer']);
    expect((await ground.get(kinds.snapshot, 'newer'))?.status?.key).toBe(status?.key);
  }));

test.concurrent('an archive stays although a rollback has lost the annotation that keeps it', () =>
  server.on('kept', async (ground) => {
    await Promise.all([createBucketStore(ground), createCluster(ground)]);
    const [kept, released] = [await snapshot(ground, 'kept'), await snapshot(ground, 'released')];
    for (const name of ['kept', 'released']) {
      await annotate(ground, 'snapshot', name, { [KEEP_ARCHIVE]: 'true' });
      await ground.until(kinds.snapshot, name, (one) => one?.status?.kept === true);
    }
    await annotate(ground, 'snapshot', 'released', { [KEEP_ARCHIVE]: null });
    await remove(ground, 'released');
    await until(async () => !(await exists(released)));

    await ground.stopOperator();
    const bare = (await annotate(ground, 'snapshot', 'kept', { [KEEP_ARCHIVE]: null })) as Snapshot;
    await ground.client.replace(kinds.snapshot, { ...bare, status: kept.status }, { subresource: 'status' });
    await annotate(ground, 'snapshot', 'kept', { [EXPIRED]: new Date().toISOString() });
    await ground.startOperator();
    await ground.until(kinds.snapshot, 'kept', (one) => one === undefined);
    expect(await exists(kept)).toBe(true);
  }));

test.concurrent('over a living namespace, a snapshot from Velero whose archive is gone is dropped without an alarm', () =>
  server.on('living', async (ground) => {
    await Promise.all([createBucketStore(ground), createCluster(ground)]);
    const expired = await snapshot(ground, 'expired');
    await snapshot(ground, 'newer');
    await remove(ground, 'expired');
    await until(async () => !(await exists(expired)));

    await bringBack(ground, 'snapshot', expired);
    await awaitRecords(ground, ['newer']);
    expect(await ground.events('expired')).not.toContain('ArchiveMissing');
  }));

test.concurrent.each([
  ['the same Kubernetes, retention covers', 'this-kubernetes', false],
  ['another Kubernetes, retention spares', 'another-kubernetes', true],
])('after Velero has restored a namespace into %s the archives of a policy', (_, accountUid, stays) => {
  const operator = { settings: { ...settings, accountUid: settings.accountUid as string } };
  return server.on(
    `lost-${accountUid}`,
    async (ground) => {
      await Promise.all([createBucketStore(ground), createCluster(ground)]);
      const saved = [await snapshot(ground, 'expired'), await snapshot(ground, 'older')];
      const store = (await ground.get(kinds.store, 's'))!;
      const newer = await snapshot(ground, 'newer');
      await ground.stopOperator();
      await deleteArchive(saved[0]!);
      for (const { metadata } of await listRecords(ground)) {
        await ground.client.patch(kinds.snapshot, metadata, { metadata: { finalizers: null } });
        await ground.client.delete(kinds.snapshot, metadata);
      }
      await ground.client.delete(kinds.store, store.metadata);

      for (const one of saved) await bringBack(ground, 'snapshot', one);
      await bringBack(ground, 'store', store);
      operator.settings.accountUid = accountUid;
      await ground.startOperator();
      await awaitRecords(ground, ['older', 'newer']);
      await ground.until(
        kinds.store,
        's',
        (one) => one?.status?.earlierArchives === 'Returned' && !one.status.records?.doubted,
      );

      await Promise.all([remove(ground, 'older'), remove(ground, 'newer')]);
      await until(async () => (await exists(saved[1]!)) === stays && (await exists(newer)) === stays);
    },
    { operator },
  );
});
