/**
 * examples/production.yaml with a real API server, a real S3 server, real members and Jobs. The operator still says
 * what the recordings have.
 *
 * @needs root conda go git
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { isTrue } from '../../../../src/api/conditions.ts';
import type { RaftRestore } from '../../../../src/api/restore.ts';
import { askForBackups } from '../../../../src/archives/moments/find-backups.ts';
import { openStore } from '../../../../src/archives/stores/open-store.ts';
import { parseStoreSpec } from '../../../../src/archives/stores/store-spec.ts';
import { type Event, events, namespaces, secrets } from '../../../../src/kube/kinds.ts';
import type { Live, ResourceType } from '../../../../src/kube/objects.ts';
import { type S3Server, startS3 } from '../../../archives/stores/s3/versitygw.ts';
import { until } from '../../../setup/until.ts';
import { clientOf, everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane } from '../../resources/plane.ts';
import { restore } from '../../restores/changes/archiving.ts';
import { expectAsRecorded, type Sight, shownKinds } from './sight.ts';

let server: Plane;
let s3: S3Server;
beforeAll(async () => {
  [server, s3] = await Promise.all([plane('situations'), startS3()]);
});
afterAll(async () => {
  await Promise.all([server?.stop(), s3?.close()]);
});

const keyOf = (seed: number) => Buffer.alloc(32, seed).toString('base64');
const credentials = () => ({
  AWS_ACCESS_KEY_ID: s3.credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
});
const bucket = () => ({ bucket: s3.bucket, prefix: 'raftsman', endpoint: s3.endpoint, forcePathStyle: true });

const setSecret = ({ client, namespace }: Ground, name: string, stringData: object) =>
  client.apply(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, stringData } as never);

/**
 * The schedules never come, since a run in the middle of a situation would change it. No situation is about users, and
 * only one about encryption.
 */
async function applyProduction(ground: Ground, store: object = {}): Promise<void> {
  const file = readFileSync(new URL('../../../../examples/production.yaml', import.meta.url), 'utf8');
  for (const { kind, metadata, spec } of parseAllDocuments(file).map((one) => one.toJS())) {
    if (kind === 'RaftClient') continue;
    const changed = {
      RaftCluster: { tls: { mode: 'Disabled' }, engine: undefined, storage: { size: '13Gi' } },
      RaftSnapshotStore: { s3: { ...spec.s3, ...bucket() }, encryption: undefined, ...store },
    }[kind as string] ?? { schedule: '0 0 1 1 *' };
    await ground.create(shownKinds.find((one) => one.kind === kind)!, metadata.name, { ...spec, ...changed });
  }
}

const awaitHealth = (ground: Ground, state: string) =>
  ground.until(kinds.cluster, 'demo', (one) => one?.status?.health?.state === state);

const listAll = async ({ client, namespace }: Ground, type: ResourceType) =>
  (await client.listAll(type, { namespace })).items.map((one) => ({ ...one, kind: type.kind }) as Live);

/** Until the restore test of each snapshot has passed, and is cleared away. */
async function awaitRest(ground: Ground): Promise<void> {
  const { client, namespace } = ground;
  await until(async () => {
    const { items } = await client.listAll(kinds.snapshot, { namespace });
    const isTested = items.length > 0 && items.every(({ status }) => status?.verification?.time !== undefined);
    return isTested && (await listAll(ground, kinds.cluster)).length === 1;
  });
  await awaitHealth(ground, 'Healthy');
}

/** A cluster with 300 keys, whose backups are in order. Resolves to its data and their revision. */
async function begin(ground: Ground, store?: object) {
  await setSecret(ground, 'archive-credentials', credentials());
  await applyProduction(ground, store);
  await awaitRest(ground);
  const client = clientOf(ground, 'demo');
  await Promise.all(Array.from({ length: 300 }, (_, at) => put(client, `/shop/${at}`, `item ${at}`)));
  client.close();
  await ground.create(kinds.snapshot, 'demo-filled', { clusterName: 'demo', storeName: 'backups' });
  const { status } = await ground.condition(kinds.snapshot, 'demo-filled', 'Complete', { status: 'True' });
  await ground.until(kinds.cluster, 'demo', (one) => one?.status?.lastSnapshot?.name === 'demo-filled');
  return { data: await everythingOf(ground, 'demo-0'), revision: status!.revision! };
}

/** As `check` reads it on a laptop. */
async function readBucket({ namespace }: Ground): Promise<Sight['backups']> {
  const store = openStore(parseStoreSpec({ s3: bucket() }), { environment: credentials() });
  const signal = new AbortController().signal;
  return { backups: await askForBackups(store, `${namespace}/demo/`, { signal }).finally(() => store.close()) };
}

/**
 * `since`: when the situation began. The namespace and the bucket's port are those of this run, so they get lasting
 * names.
 */
async function look(ground: Ground, since: number, backups?: Sight['backups']): Promise<Sight> {
  const [told, ...objects] = await Promise.all(
    [events, ...shownKinds].map((one) => listAll(ground, one as ResourceType)),
  );
  const timeOf = ({ series, eventTime }: Event) => Date.parse(series?.lastObservedTime ?? eventTime ?? '');
  const recent = (told as Event[]).filter((one) => timeOf(one) >= since).sort((a, b) => timeOf(a) - timeOf(b));
  const text = JSON.stringify({ now: ground.clock.now(), backups, objects: objects.flat(), events: recent });
  return JSON.parse(text.replaceAll(ground.namespace, 'shop').replaceAll(s3.endpoint, 'https://s3.example.com'));
}

async function loseNamespace({ client, namespace: name, node }: Ground): Promise<void> {
  const { apiVersion, kind, metadata } = await client.get(namespaces, { name });
  await client.delete(namespaces, { name });
  await until(async () => (await client.find(namespaces, { name })) === undefined);
  for (const member of ['demo-0', 'demo-1', 'demo-2']) node.eraseDisk(`data-${member}`);
  await client.create(namespaces, { apiVersion, kind, metadata: { name, labels: metadata.labels } });
}

/** Resolves to a function that lists each HEALTH with its WHY that the cluster has had since then. */
async function watchHealth({ client, namespace }: Ground) {
  const [stop, said] = [new AbortController(), new Set<string>()];
  const { resourceVersion } = await client.listAll(kinds.cluster, { namespace });
  const selection = { namespace, fieldSelector: 'metadata.name=demo', resourceVersion, signal: stop.signal };
  const watching = (async () => {
    for await (const one of client.watch(kinds.cluster, selection)) {
      const health = 'object' in one && one.object.status?.health;
      if (health) said.add(`${health.state}: ${health.summary}`);
    }
  })().catch((error) => (stop.signal.aborted ? undefined : Promise.reject(error)));
  return async () => {
    stop.abort();
    await watching;
    return [...said];
  };
}

test.concurrent('healthy and quiet, and then a restore in place', () =>
  server.on('restore', async (ground) => {
    const { data, revision } = await begin(ground);
    await awaitHealth(ground, 'Healthy');
    expectAsRecorded('healthy', await look(ground, Date.now(), await readBucket(ground)));

    const client = clientOf(ground, 'demo');
    await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
    client.close();
    const since = Date.now();
    await restore(ground, 'demo-back', { moment: { clusterName: 'demo', revision } }, { cluster: { name: 'demo' } });
    const { clusterId } = (await awaitHealth(ground, 'Healthy'))!.status!;
    await ground.until(kinds.policy, 'demo', (one) => one?.status?.changes?.clusterId === clusterId);
    expectAsRecorded('after-restore', await look(ground, since, await readBucket(ground)));
    expect(Object.keys(await everythingOf(ground, 'demo-0'))).toEqual(Object.keys(data));
  }));

test.concurrent('a first install with a wrong key for the bucket', () =>
  server.on('bucket-key', async (ground) => {
    const since = Date.now();
    await setSecret(ground, 'archive-credentials', { ...credentials(), AWS_SECRET_ACCESS_KEY: 'mistyped' });
    await applyProduction(ground);
    await awaitHealth(ground, 'NeedsYou');
    // The operator records the event after it has written the status.
    await until(async () => (await ground.events('demo')).includes('StoreNotReady'));
    expectAsRecorded('wrong-bucket-key', await look(ground, since));
  }));

test.concurrent('a replaced encryption key', () =>
  server.on('encryption-key', async (ground) => {
    await setSecret(ground, 'archive-keys', { '2026-12': keyOf(1) });
    await begin(ground, { encryption: { secretName: 'archive-keys' } });
    const since = Date.now();
    await setSecret(ground, 'archive-keys', { '2026-12': keyOf(2) });
    await ground.until(kinds.cluster, 'demo', (one) => {
      const { health, lastSnapshot } = one?.status ?? {};
      return health?.state === 'NeedsYou' && Date.parse(lastSnapshot?.time ?? '') > since;
    });
    await ground.until(kinds.policy, 'demo', (one) => Date.parse(one?.status?.changes?.anyMomentSince ?? '') > since);
    expectAsRecorded('replaced-encryption-key', await look(ground, since));
  }));

test.concurrent('a rebuild that goes well never needs a person', () =>
  server.on('rebuild', async (ground) => {
    const { data } = await begin(ground);
    await loseNamespace(ground);
    const [since, listHealth] = [Date.now(), await watchHealth(ground)];
    await setSecret(ground, 'archive-credentials', credentials());
    await applyProduction(ground);
    const awaitRestore = (holds: (status: RaftRestore['status']) => boolean) =>
      until(async () => ((await listAll(ground, kinds.restore)) as RaftRestore[]).some(({ status }) => holds(status)));
    await awaitRestore((status) => isTrue(status?.conditions, 'Verified'));
    await ground.until(kinds.cluster, 'demo', (one) => one?.status?.autoRestore?.from !== undefined);
    expectAsRecorded('middle-of-rebuild', await look(ground, since));
    await awaitRestore((status) => isTrue(status?.conditions, 'Complete'));
    await awaitHealth(ground, 'Healthy');
    expectAsRecorded('after-rebuild', await look(ground, since, await readBucket(ground)));
    expect(await everythingOf(ground, 'demo-0')).toEqual(data);
    expect((await listHealth()).filter((one) => !/^(Changing|Healthy)/.test(one))).toEqual([]);
  }));
