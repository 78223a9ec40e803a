/**
 * After a mass deletion, the test types what the screens print, and compares all values. Real members, Jobs and an S3
 * server.
 * @needs root conda go
 */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { methods } from '../../../src/etcd/methods.ts';
import { pods } from '../../../src/kube/kinds.ts';
import { CHANGES, POLICY } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { useStore } from '../../tools/changes/following.ts';
import { createCluster, waitForRevision } from '../changes/archiving.ts';
import { clientOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { createBucket, openShell, readValues } from './lost-keys.ts';

let server: Plane;
useStore();
beforeAll(async () => {
  server = await plane('key-drop-cures');
});
afterAll(() => server?.stop());

const place = { clusterName: 'c', storeName: 'archives' };
const shop = (count: number) => Array.from({ length: count }, (_, at) => `/shop/${at}`);

async function take(on: Ground, name: string): Promise<void> {
  await on.create(kinds.snapshot, name, place, { labels: { [POLICY]: 'p' } });
  const { status } = await on.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
  // Snapshots are ordered by times in whole seconds.
  await until(() => on.clock.now() >= Date.parse(status!.completionTime!) + 1000);
}

interface Accident {
  engine: string;
  by: 'request' | 'loop';
  store?: 'volume';
  changes?: true;
  /** The archived changes lack the deletion. */
  gap?: true;
  /** Before or after the snapshot that shows the drop. */
  compacts?: 'before' | 'after';
}

/** Resolves to the revision of that write. */
const configure = async (client: ReturnType<typeof clientOf>, value: string) =>
  Number((await client.put({ key: Buffer.from('/config'), value: Buffer.from(value) })).header!.revision);

const editPolicy = ({ client, namespace }: Ground, spec: object) =>
  client.patch(kinds.policy, { namespace, name: 'p' }, { spec });

async function stopArchiving(on: Ground, revision: number): Promise<void> {
  const { client, namespace } = on;
  await waitForRevision(on, 'p', revision);
  await editPolicy(on, { suspend: true });
  await until(async () => (await client.listAll(pods, { namespace, labelSelector: CHANGES })).items.length === 0);
}

/** Resolves to the last value of each lost key. */
async function loseKeys(on: Ground, { engine, by, store, changes, gap, compacts }: Accident) {
  await Promise.all([
    store ? volumeStore(on) : createBucket(on),
    createCluster(on, 'c', { engine: { type: engine }, storage: { size: '1Gi' } }),
  ]);
  const client = clientOf(on, 'c', 1);
  const last: Record<string, string> = {};
  const write = (key: string, value: string) => {
    last[key] = value;
    return put(client, key, value);
  };
  await Promise.all([...shop(150).map((key) => write(key, 'old')), put(client, '/config', 'old')]);
  await on.create(kinds.policy, 'p', {
    ...place,
    schedule: '0 0 29 2 *',
    ...(changes && { changes: { everySeconds: 1 } }),
  });
  if (changes) await on.until(kinds.policy, 'p', (policy) => policy?.status?.changes?.anyMomentSince !== undefined);
  await take(on, 'full');
  let jobs = 0;
  /** A queue, and a lock whose lease ends. */
  const work = async () => {
    const { ID } = await client.call(methods.leaseGrant, { ID: '0', TTL: 3600 });
    await client.put({ key: Buffer.from(`/shop/lock-${jobs}`), lease: ID });
    await put(client, `/queue/${++jobs}`, 'job');
    await client.deleteRange({ key: Buffer.from(`/queue/${jobs}`) });
    await client.call(methods.leaseRevoke, { ID });
  };
  for (const [at, key] of shop(180).entries()) {
    await write(key, `new ${at}`);
    if (at % 20 === 0) await work();
  }
  if (gap) await stopArchiving(on, await configure(client, 'old'));
  if (by === 'request') await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
  else
    for (const [at, key] of shop(180).entries()) {
      await client.deleteRange({ key: Buffer.from(key) });
      if (at % 20 === 0) await work();
      if (at === 90) await write('/shop/179', 'during the loop');
    }
  await write('/shop/7', 'exists again');
  await work();
  const revision = await configure(client, 'new');
  if (changes && !gap) await waitForRevision(on, 'p', revision);
  if (compacts === 'before') await client.compact(revision, true);
  await take(on, 'empty');
  if (compacts === 'after') await client.compact(revision, true);
  if (gap) {
    await editPolicy(on, { suspend: false });
    await waitForRevision(on, 'p', await configure(client, 'new'));
  }
  client.close();
  await on.until(kinds.cluster, 'c', (cluster) => cluster?.status?.health?.summary === 'Many keys are gone');
  return { ...last, '/config': 'new' };
}

async function listLoss(on: Ground) {
  const type = await openShell(server, on);
  const status = await type(`status c -n ${on.namespace}`);
  expect(status.find('restore')).toEqual([]);
  return { type, ...(await type(status.find('changes')[0]!)) };
}

const withoutQueue = (values: object) =>
  Object.fromEntries(Object.entries(values).filter(([key]) => !key.startsWith('/queue/')));

test.concurrent.each<Accident>([
  { engine: 'Embedded', by: 'request' },
  { engine: 'Etcd', by: 'loop' },
  { engine: 'Embedded', by: 'loop', changes: true, compacts: 'before' },
  { engine: 'Etcd', by: 'request', changes: true, compacts: 'before' },
  { engine: 'Embedded', by: 'loop', compacts: 'after' },
  { engine: 'Etcd', by: 'request', compacts: 'after' },
  { engine: 'Etcd', by: 'loop', changes: true, gap: true, compacts: 'after' },
  { engine: 'Embedded', by: 'request', changes: true, gap: true, compacts: 'before' },
])('the printed commands bring back the last value of each key: %j', (accident) =>
  server.on(Object.values(accident).join('-').toLowerCase(), async (on) => {
    const last = await loseKeys(on, accident);
    const { type, find, said } = await listLoss(on);
    expect(said).not.toContain('snapshot full');
    for (const line of find('restore')) await type(`${line} --yes`);
    expect(withoutQueue(await readValues(on))).toEqual(last);
    await on.until(kinds.cluster, 'c', (cluster) => cluster?.status?.health?.summary !== 'Many keys are gone');
  }),
);

test.concurrent('if only pods can read the changes, the list and the event lead before the deletion', () =>
  server.on('volume', async (on) => {
    const last = await loseKeys(on, {
      engine: 'Embedded',
      by: 'request',
      store: 'volume',
      changes: true,
      compacts: 'before',
    });
    const { type, find } = await listLoss(on);
    const fill = (text: string) => text.replace('KEY', '/shop/3').replace('PREFIX', '/shop/');
    expect(find('restore')).toEqual([`restore c -n ${on.namespace} before deletion of KEY --prefix PREFIX`]);
    const picked = await type(`restore c -n ${on.namespace} snapshot full --key /config --mode Overwrite --yes`);
    expect(picked.said).toContain('Store archives also has later moments');

    const { status } = await on.condition(kinds.policy, 'p', 'KeysDropped', { status: 'True' });
    const { message } = status!.conditions!.find(({ type }) => type === 'KeysDropped')!;
    expect([message.includes(find('restore')[0]!), message.length < 1024]).toEqual([true, true]);
    await on.create(kinds.restore, 'r', parse(fill(/spec: (\{.*\})/.exec(message)![1]!)));
    const asking = await on.until(kinds.restore, 'r', (restore) => restore?.status?.acknowledge !== undefined);
    await on.client.patch(
      kinds.restore,
      { namespace: on.namespace, name: 'r' },
      { spec: { acknowledge: asking!.status!.acknowledge } },
    );
    await on.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    expect(await readValues(on)).toEqual({ ...last, '/config': 'old' });
  }));

test.concurrent('if only the snapshot has the keys, the list advises it, and says what it lacks', () =>
  server.on('only-snapshot', async (on) => {
    await loseKeys(on, { engine: 'Etcd', by: 'request', compacts: 'before' });
    const { type, find, said } = await listLoss(on);
    expect(said).toMatch(
      /150 keys of RaftSnapshot full were deleted .* Only that snapshot has them\. It lacks all writes after revision \d+/,
    );
    for (const line of find('restore')) await type(`${line} --yes`);
    const old = Object.fromEntries(shop(150).map((key) => [key, 'old']));
    expect(await readValues(on)).toEqual({ ...old, '/shop/7': 'exists again', '/config': 'new' });
  }));

test.concurrent('the command of the alert finds the last values after more work, and after changes were turned on', () =>
  server.on('later', async (on) => {
    const last = await loseKeys(on, { engine: 'Etcd', by: 'request' });
    const client = clientOf(on, 'c', 1);
    await put(client, '/config', 'newer');
    await client.compact(await configure(client, 'new'), true);
    client.close();
    const type = await openShell(server, on);
    const since = (await on.get(kinds.snapshot, 'full'))!.status!.revision;
    const ofAlert = async () =>
      (await type(`changes c -n ${on.namespace} --what delete --since ${since}`)).find('restore');
    const advised = await ofAlert();
    expect(advised[0]).toMatch(/ revision \d+ --prefix=\/shop\//);
    await editPolicy(on, { changes: { everySeconds: 1 } });
    await on.until(kinds.policy, 'p', (policy) => policy?.status?.changes?.anyMomentSince !== undefined);
    const { find } = await listLoss(on);
    expect(await ofAlert()).toEqual(find('restore'));
    for (const line of find('restore')) await type(`${line} --yes`);
    expect(withoutQueue(await readValues(on))).toEqual(last);
  }));

test.concurrent('if only pods can read changes that have a gap, the list does not promise the last values', () =>
  server.on('volume-gap', async (on) => {
    const accident = { engine: 'Etcd', by: 'request', store: 'volume', changes: true, gap: true } as const;
    const last = await loseKeys(on, { ...accident, compacts: 'before' });
    const { type, find, said } = await listLoss(on);
    expect(said).toContain('Store archives may have their last values');
    await type(`${find('restore').at(-1)} --yes`);
    expect(withoutQueue(await readValues(on))).toEqual(last);
  }));
