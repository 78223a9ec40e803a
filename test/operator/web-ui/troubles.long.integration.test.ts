/**
 * Clusters in trouble, with a real operator and real members. The page, the plugin and `kubectl get` give one answer,
 * in their first line. `SCREENSHOTS=FOLDER` keeps what the browser shows.
 *
 * @needs root conda chromium
 */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import type { RaftCluster } from '../../../src/api/cluster.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { createLog } from '../../../src/base/log.ts';
import { version } from '../../../src/base/version.ts';
import { pods } from '../../../src/kube/kinds.ts';
import type { ResourceType } from '../../../src/kube/objects.ts';
import { createReflector } from '../../../src/kube/reflector.ts';
import { CONTEXT_HEADER } from '../../../src/operator/screens/web-ui-answers.ts';
import { status } from '../../../src/tools/plugin/inspect/status.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { openTab, startChromium, type Tab } from './browser.ts';
import { Place } from './world.ts';

const quotas: ResourceType = {
  group: '',
  version: 'v1',
  kind: 'ResourceQuota',
  plural: 'resourcequotas',
  namespaced: true,
};
const complete = { status: 'True' };

let server: Plane;
let ground: Ground;
let browser: Browser;
let shop: Place;
/** No node runs its pods. */
let crowded: Place;
let open: (hash: string) => Promise<Tab>;

const imageOf = (cluster: string) => `raftsman:${version}-${cluster}`;
const createCluster = (place: Place, name: string, replicas: number) =>
  place.put(kinds.cluster, name, {
    ...small,
    storage: { size: '1Gi' },
    replicas,
    engine: { image: imageOf(name) },
  });

beforeAll(async () => {
  const port = await freePort();
  [server, browser] = await Promise.all([plane('page-troubles', { alone: true }), startChromium()]);
  const files = pathToFileURL(join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'page/'));
  const page = { connection: server.connection, files };
  ground = await server.ground('shop', { operator: { namespace: undefined, httpAddress: `127.0.0.1:${port}`, page } });
  shop = new Place(server, ground.namespace);
  crowded = await Place.in(server, 'crowded');
  const reader = await shop.account('on-call');
  for (const place of [shop, crowded])
    await place.allow(reader, { resources: Object.values(kinds).map(({ plural }) => plural) });
  await shop.allow(reader, { resources: ['events'], group: 'events.k8s.io' });
  const extraHTTPHeaders = { authorization: `Bearer ${reader.token}`, [CONTEXT_HEADER]: 'prod-eu' };
  open = (hash) => openTab(browser, `http://127.0.0.1:${port}/#/${hash}`, { extraHTTPHeaders });

  await createCluster(crowded, 'ledger', 3);
  // A new cluster waits for the store of a policy that it has from its start, and this one never gets a store.
  await until('its first pod', () => crowded.setStatus(pods, 'ledger-0', {}).then(() => true));
  await crowded.put(kinds.policy, 'nightly', { clusterName: 'ledger', storeName: 'archives', schedule: '@daily' });
  const message = '0/3 nodes are available: 3 Insufficient memory.';
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
  for (const name of ['ledger-0', 'ledger-1', 'ledger-2'])
    await until(name, () => crowded.setStatus(pods, name, { conditions }).then(() => true));
  await volumeStore(ground);
  await Promise.all([createCluster(shop, 'orders', 3), createCluster(shop, 'carts', 1)]);
  for (const name of ['orders', 'carts']) await ground.condition(kinds.cluster, name, 'Ready', complete);
});

afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

afterAll(async () => {
  await browser?.close();
  await ground?.stop();
  await server?.stop();
});

async function photograph({ page }: Tab, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
}

/** Waits until all three give this answer, and resolves to the cluster's page. */
async function expectAnswer(place: Place, name: string, state: string, why: string, command: string): Promise<Tab> {
  const kubectl = await tool('kubectl');
  const flags = [
    `--kubeconfig=${server.kubeconfig}`,
    `--namespace=${place.namespace}`,
    '--output=wide',
    '--no-headers',
  ];
  const tab = await open(`cluster/${place.namespace}/${name}`);
  const line = `kubectl ${command} -n ${place.namespace}`;
  await until(`${name} to say: ${why}`, async () => {
    const row = execFileSync(kubectl, ['get', 'raftcluster', name, ...flags], { encoding: 'utf8' });
    const cells = row.trim().split(/ {2,}/);
    expect(cells.slice(0, 5)).toContain(state.replace(' you', 'You'));
    expect(cells.slice(-2)).toEqual([why, line]);
    const { printed } = await start(place, status, `status ${name}`).ended;
    expect(printed.split('\n').slice(0, 4).join(' ')).toContain(why);
    expect(printed).toMatch(new RegExp(`^${place.namespace}/${name} +${state}`));
    expect(printed).toContain(line);
    expect(await tab.page.locator('.title > *').allTextContents()).toEqual([name, `in ${place.namespace}`, state, why]);
    expect(await tab.page.locator('.notice code').first().textContent()).toBe(`${line} --context=prod-eu`);
    return true;
  });
  expect(await tab.inaccessible()).toEqual([]);
  return tab;
}

test('a cluster without a backup needs you, also while its only snapshot waits for a broken store', async () => {
  const tab = await expectAnswer(shop, 'carts', 'Needs you', 'No backup', 'raftsman snapshot carts');
  await tab.turnTo('Events');
  await tab.page.getByRole('cell', { name: /^Formed/ }).waitFor();
  await tab.turnTo('Clients');
  await tab.page.getByText(`http://carts-client.${shop.namespace}.svc:2379`).waitFor();
  expect(await tab.page.title()).toBe('carts · prod-eu · Raftsman');
  await tab.page.getByText('Kubernetes: prod-eu').waitFor();
  await tab.page.getByText('TLS is off.').waitFor();
  await photograph(tab, 'no-backup');
  await shop.put(kinds.store, 'broken', { volume: { claimName: 'absent' } });
  await shop.put(kinds.snapshot, 'first', { clusterName: 'carts', storeName: 'broken' });
  const why = 'No backup. Snapshot first waits: store not ready';
  await expectAnswer(shop, 'carts', 'Needs you', why, 'describe raftsnapshotstore broken');
  await tab.turnTo('Snapshots');
  await until(async () => (await tab.rows('Snapshots'))[0]?.join(' | ').match(/^first Waiting .* \| not yet/));
  await photograph(tab, 'broken-store');
  await server.client.delete(kinds.snapshot, shop.ref('first'));
  await shop.put(kinds.snapshot, 'second', { clusterName: 'carts', storeName: 'archives' });
  await ground.until(kinds.cluster, 'carts', (one) => one?.status?.health?.state === 'Healthy');
  await tab.page.getByText('Restore', { exact: true }).click();
  await tab.page.getByText(`kubectl raftsman restore carts -n ${shop.namespace} snapshot second --context`).waitFor();
  await photograph(tab, 'healthy');
  expect(tab.faults).toEqual([]);
});

test('a cluster that cannot be scheduled says so, and not that its backups fail', async () => {
  const tab = await expectAnswer(crowded, 'ledger', 'Needs you', 'Pods cannot be scheduled', 'describe pod ledger-0');
  await tab.turnTo('Events');
  await tab.page.getByText('You may not list events in this namespace.').waitFor();
  expect(await tab.page.locator('.notice').count()).toBe(1);
  await photograph(tab, 'unschedulable');
});

test('a restore that goes well shows no dead member and no lost quorum', async () => {
  await shop.put(kinds.snapshot, 'good', { clusterName: 'orders', storeName: 'archives' });
  await ground.until(kinds.cluster, 'orders', (one) => one?.status?.health?.state === 'Healthy');
  const seen = new Set<string | undefined>();
  const note = ({ metadata, status: said }: RaftCluster) => {
    if (metadata.name !== 'orders') return;
    seen
      .add(`${said?.health?.state}: ${said?.health?.summary}`)
      .add(findCondition(said?.conditions, 'Degraded')?.reason);
    for (const { state } of said?.members ?? []) seen.add(state);
  };
  const stop = new AbortController();
  const watched = createReflector<RaftCluster>({
    client: server.client,
    type: kinds.cluster,
    selection: { namespace: shop.namespace },
    log: createLog({ level: 'error' }),
    sink: { replace: (all) => all.forEach(note), upsert: note, remove: note },
  }).run(stop.signal);
  const events = await ground.events('orders');
  await shop.put(kinds.restore, 'drill', { source: { snapshotName: 'good' }, target: { cluster: { name: 'orders' } } });
  await ground.condition(kinds.restore, 'drill', 'Complete', complete);
  await ground.until(kinds.cluster, 'orders', (one) => one?.status?.health?.state === 'Healthy');
  stop.abort();
  await watched;
  expect([...seen]).toContain('Restoring');
  expect(
    [...seen].filter((one) => /Dead|Unseen|Hung|Slow|Down|NeedsYou|QuorumLost|Shut|NotReady/.test(one ?? '')),
  ).toEqual([]);
  expect((await ground.events('orders')).filter((reason) => !events.includes(reason))).not.toContain('QuorumLost');
});

test('a restore that is stuck says why, and one that waits for a person is not called going on', async () => {
  ground.node.badImages.add(imageOf('carts'));
  await shop.put(kinds.restore, 'oops', { source: { snapshotName: 'second' }, target: { cluster: { name: 'carts' } } });
  await shop.put(kinds.restore, 'typo', { source: { snapshotName: 'god' }, target: { cluster: { name: 'orders' } } });
  const why = 'The restore is stuck: members cannot start';
  await photograph(await expectAnswer(shop, 'carts', 'Down', why, 'raftsman logs carts'), 'stuck-restore');
  const waits = 'Restore typo waits: snapshot not found';
  await photograph(
    await expectAnswer(shop, 'orders', 'Needs you', waits, 'describe raftrestore typo'),
    'waiting-restore',
  );

  const tab = await open('clusters');
  const card = tab.page.locator('section', { hasText: 'Needs you' }).locator('.notice.warn', { hasText: 'typo' });
  expect(await card.textContent()).toMatch(new RegExp(`in ${shop.namespace}.*Asked for snapshot god`, 's'));
  await tab.page.locator('.notice.warn', { hasText: 'is stuck' }).waitFor();
  expect(await tab.page.getByText('Going on').count()).toBe(0);
  await photograph(tab, 'list');
  await tab.page.getByRole('combobox', { name: 'Namespace' }).selectOption(crowded.namespace);
  await until(async () => (await tab.rows('Clusters')).length === 1);
  expect(await tab.page.locator('main').textContent()).not.toMatch(/orders|carts/);
  await tab.page.getByRole('link', { name: 'Restores' }).click();
  await tab.page.getByText('There is no restore and no recovery.').waitFor();
  expect([await tab.inaccessible(), tab.faults]).toEqual([[], []]);
  await server.client.delete(kinds.restore, shop.ref('typo'));
});

test('a majority that a quota keeps away needs no recovery, and one that is lost does', async () => {
  await shop.put(quotas, 'few', { hard: { pods: '0' } }, { hard: { pods: '0' }, used: { pods: '0' } });
  ground.node.badImages.add(imageOf('orders'));
  for (const name of ['orders-0', 'orders-2']) await server.client.delete(pods, shop.ref(name));
  const refused = 'The majority is lost: Kubernetes refuses pods';
  await photograph(await expectAnswer(shop, 'orders', 'Down', refused, 'describe statefulset orders'), 'quota');
  await shop.put(kinds.recovery, 'night', { clusterName: 'orders' });
  const waiting = await ground.condition(kinds.recovery, 'night', 'Complete', { reason: 'PodsRefused' });
  expect(findCondition(waiting.status?.conditions, 'Complete')?.message).toContain('exceeded quota: few');

  await server.client.delete(quotas, shop.ref('few'));
  await ground.condition(kinds.recovery, 'night', 'Complete', { reason: 'NeedsAcknowledgement' });
  const tab = await expectAnswer(shop, 'orders', 'Down', 'The majority is lost', 'raftsman recover orders');
  await until(async () => (await tab.rows('Members'))[1]?.[1]?.startsWith('Waiting'));
  await photograph(tab, 'lost-majority');
});
