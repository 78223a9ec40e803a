/**
 * A lost history and RaftClients in the web UI, with a real operator and member.
 *
 * @needs root conda chromium
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { parse } from 'yaml';
import { persistentVolumeClaims, pods } from '../../../src/kube/kinds.ts';
import { restore } from '../../../src/tools/plugin/restore/restore.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { createCluster } from '../changes/archiving.ts';
import { clientOf, put, valueAt } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { startEmpty } from '../restores/new-cluster/losing.ts';
import { openTab, startChromium, type Tab } from './browser.ts';
import { Place } from './world.ts';

let server: Plane;
let ground: Ground;
let browser: Browser;
let shop: Place;
let url: string;
let open: (hash: string, more?: object) => Promise<Tab>;

beforeAll(async () => {
  const port = await freePort();
  url = `http://127.0.0.1:${port}`;
  [server, browser] = await Promise.all([plane('page-lost'), startChromium()]);
  const page = {
    connection: server.connection,
    files: pathToFileURL(join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'page/')),
  };
  ground = await server.ground('shop', { operator: { httpAddress: `127.0.0.1:${port}`, page } });
  shop = new Place(server, ground.namespace);
  const reader = await shop.account('on-call');
  await shop.allow(reader, { resources: Object.values(kinds).map(({ plural }) => plural) });
  const extraHTTPHeaders = { authorization: `Bearer ${reader.token}` };
  open = (hash, more) => openTab(browser, `${url}/#/${hash}`, { extraHTTPHeaders, ...more });
  await volumeStore(ground);
});

afterAll(async () => {
  await browser?.close();
  await ground?.stop();
  await server?.stop();
});

test('a cluster that was created again shows its lost history, and the command brings the data back', async () => {
  await createCluster(ground, 'lost');
  const client = clientOf(ground, 'lost', 1);
  await put(client, 'k', 'before the loss').finally(() => client.close());
  await ground.create(kinds.snapshot, 'old', { clusterName: 'lost', storeName: 'archives' });
  await ground.condition(kinds.snapshot, 'old', 'Complete', { status: 'True' });
  await server.client.delete(kinds.cluster, shop.ref('lost'));
  await ground.until(pods, 'lost-0', (one) => one === undefined);
  await server.client.patch(persistentVolumeClaims, shop.ref('data-lost-0'), { metadata: { finalizers: null } });
  await server.client.delete(persistentVolumeClaims, shop.ref('data-lost-0'));
  ground.node.eraseDisk('data-lost-0');
  // The API server dates the new cluster, in whole seconds.
  const { startTime } = (await server.client.find(kinds.snapshot, shop.ref('old')))!.status!;
  await until('the next second', () => Date.now() >= Date.parse(startTime!) + 1_000);
  await Promise.all([createCluster(ground, 'lost'), startEmpty(ground, 'lost')]);

  const again = await open(`cluster/${shop.namespace}/lost/snapshots`);
  await again.page.getByText('Of a lost history').waitFor();
  await again.page.getByRole('slider').press('Home');
  await again.page.locator('.chosen').getByText('Of a lost history').waitFor();
  const advised = await again.page.locator('article', { hasText: '--cluster-id' }).locator('code').textContent();
  await start(shop, restore, `${advised!.replace('kubectl raftsman ', '')} --yes`).ended;
  const reader = clientOf(ground, 'lost', 1);
  expect(await valueAt(reader, 'k').finally(() => reader.close())).toBe('before the loss');
});

test('the RaftClient that the page suggests can be applied, and the page then lists it', async () => {
  await createCluster(ground, 'used');
  const spec = { engine: { embedded: { users: { enabled: true } } } };
  const tab = await open(`cluster/${shop.namespace}/used/clients`);
  await server.client.create(kinds.client, parse((await tab.page.locator('.manifest').textContent())!));
  const listed = tab.page.getByRole('table', { name: 'Clients' });
  await listed.getByText('UsersOff').waitFor();
  await server.client.patch(kinds.cluster, shop.ref('used'), { spec });
  await listed.getByText('Ready', { exact: true }).waitFor();
  expect([await tab.inaccessible(), tab.faults]).toEqual([[], []]);
});
