/**
 * Archived changes in the web UI, the plugin and the metrics, with a real operator, member and follower. The tests tell
 * one story, in their order. `SCREENSHOTS=FOLDER` keeps what the browser shows.
 *
 * @needs root conda chromium
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { jobs, pods } from '../../../src/kube/kinds.ts';
import { isOwnedBy } from '../../../src/kube/objects.ts';
import { readRequest } from '../../../src/operator/resources/jobs/job-state.ts';
import { CHANGES } from '../../../src/operator/resources/labels.ts';
import { status } from '../../../src/tools/plugin/inspect/status.ts';
import { restore } from '../../../src/tools/plugin/restore/restore.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { archiving, createCluster, waitForReason, write } from '../changes/archiving.ts';
import { clientOf, put, valueAt } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { seriesOf } from '../start/metrics/caches.ts';
import { openTab, startChromium, type Tab } from './browser.ts';
import { Place } from './world.ts';

let server: Plane;
let ground: Ground;
let browser: Browser;
let shop: Place;
let url: string;
let open: (hash: string, more?: object) => Promise<Tab>;
let tab: Tab;

beforeAll(async () => {
  const port = await freePort();
  url = `http://127.0.0.1:${port}`;
  [server, browser] = await Promise.all([plane('page-changes'), startChromium()]);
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
  await Promise.all([volumeStore(ground), createCluster(ground, 'orders')]);
  await ground.create(kinds.policy, 'nightly', { ...archiving, clusterName: 'orders' });
  tab = await open(`cluster/${shop.namespace}/orders/snapshots`);
});

afterAll(async () => {
  await browser?.close();
  await ground?.stop();
  await server?.stop();
});

async function photograph({ page }: Tab, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
}

async function measure(name: string): Promise<number> {
  const series = seriesOf(await (await fetch(`${url}/metrics`)).text());
  return series.get(`raftsman_changes_${name}{namespace="${shop.namespace}",raftcluster="orders",policy="nightly"}`)!;
}

const shows = (words: string | RegExp, on = tab) => on.page.getByText(words).first().waitFor();
const listFollowers = async () =>
  (await server.client.listAll(pods, { namespace: shop.namespace, labelSelector: CHANGES })).items;
const suspend = (suspend: boolean) => server.client.patch(kinds.policy, shop.ref('nightly'), { spec: { suspend } });

test('a quiet cluster has next to nothing at risk, however long it is quiet', async () => {
  await shows('Store archives has every moment from');
  await waitForReason(ground, 'nightly', 'Archiving');
  const began = Date.now();
  await until(
    'the figure to be less than the quiet time',
    async () => (await measure('at_risk_seconds')) + 10 < (Date.now() - began) / 1000,
  );
  expect(await measure('gaps')).toBe(0);
  expect(await tab.page.locator('.timeline rect').evaluateAll((all) => all.map((one) => one.classList.value))).toEqual([
    'archived',
  ]);
});

test('the plugin puts back a key that only the archived changes have, and the web UI says where it came from', async () => {
  const client = clientOf(ground, 'orders', 1);
  await write(ground, 'orders', '/shop/a');
  await client.deleteRange({ key: Buffer.from('/shop/a') });
  await write(ground, 'orders', '/other');
  await shows('(revision 4)');
  await client.compact(4);
  const { told } = await start(shop, restore, 'restore orders revision 2 --prefix /shop/ --name oops --yes').ended;
  expect(told).toMatch(/Found in +store archives: a snapshot and 1 archived change/);
  expect(await valueAt(client, '/shop/a')).toBe('value');
  client.close();
  const restores = await open('restores');
  await shows('from revision 2, from archived changes in store archives', restores);
  await photograph(restores, 'put-back');
  await restores.page.context().close();
});

test('history that was compacted during a pause is a gap', async () => {
  await shows('(revision 5)');
  await suspend(true);
  await shows('the policy is suspended');
  await until(async () => (await listFollowers()).length === 0);
  expect(await measure('at_risk_seconds')).toBeUndefined();
  await write(ground, 'orders', 'a', 'b', 'c', 'd');
  const client = clientOf(ground, 'orders', 1);
  await client.compact(9).finally(() => client.close());
  ground.clock.aheadMs += 300_000;
  await suspend(false);
  await until(async () => (await measure('gaps')) === 1 && (await measure('at_risk_seconds')) < 30);
  await waitForReason(ground, 'nightly', 'Archiving');
  await until(async () => (await tab.rows('Gaps'))[0]?.[2]?.endsWith('UTC'));
  expect((await tab.rows('Gaps'))[0]![0]).toBe('Revisions 6 to 8');
  expect(await tab.page.locator('.timeline rect.gap').count()).toBe(1);
  expect((await start(shop, status, 'status orders').ended).printed).toMatch(/Gaps +1\n +revisions 6 to 8, /);
  await photograph(tab, 'gap');
});

test('keyboard, mouse and finger choose a point on the timeline, and the plugin restores it', async () => {
  const chosen = ({ page }: Tab) => page.locator('.chosen code', { hasText: '--prefix' }).textContent();
  const client = clientOf(ground, 'orders', 1);
  const beforeGap = (await tab.rows('Gaps'))[0]![1]!.replace(' ', 'T').replace(' UTC', 'Z');
  const slider = tab.page.getByRole('slider');
  await slider.press('Home');
  const oldest = await chosen(tab);
  for (let presses = 0; presses < 9 && !(await chosen(tab))!.includes(beforeGap); presses++)
    await slider.press('PageUp');
  await tab.page.waitForResponse(/api\/cluster\//);
  const words = `restore orders -n ${shop.namespace} ${beforeGap} --prefix`;
  expect(await chosen(tab)).toBe(`kubectl raftsman ${words} PREFIX`);
  expect(await tab.page.locator('code', { hasText: 'undelete' }).count()).toBe(0);
  await photograph(tab, 'chosen');
  await client.deleteRange({ key: Buffer.from('/other') });
  await start(shop, restore, `${words} /other --yes`).ended;
  expect(await valueAt(client, '/other')).toBe('value');
  client.close();

  const position = { x: 1, y: 24 };
  await tab.page.locator('.track').click({ position });
  const phone = await open(`cluster/${shop.namespace}/orders/snapshots`, {
    viewport: { width: 360, height: 800 },
    hasTouch: true,
  });
  await phone.page.locator('.track').tap({ position });
  expect([await chosen(tab), await chosen(phone)]).toEqual([oldest, oldest]);
  await photograph(phone, 'chosen-phone');
  expect([...(await phone.inaccessible()), ...(await phone.brokenWords()), ...phone.faults]).toEqual([]);
  await phone.page.context().close();
});

test('a pod that does not answer does not look quiet', async () => {
  // The put-back before has replaced the Job twice. The successor of an outgoing pod would take over, and rightly
  // nothing would warn.
  const { metadata } = await until('one pod that holds no folders', async () => {
    const [pod, other] = await listFollowers();
    const { items } = await server.client.listAll(jobs, { namespace: shop.namespace, labelSelector: CHANGES });
    const isSettled =
      items.length === 1 && !readRequest(items[0]!, 'follow')!.clusters.some(({ heldFolders }) => heldFolders);
    return isSettled && other === undefined && pod && isOwnedBy(pod, items[0]!) && pod;
  });
  ground.node.kill(metadata.name, 'SIGSTOP');
  try {
    const seen = async () =>
      JSON.stringify({
        stopped: metadata.name,
        followers: (await listFollowers()).map((pod) => pod.metadata.name),
        metric: await measure('at_risk_seconds'),
        facts: await tab.page.locator('.facts').textContent(),
      });
    await until('a warning', () => tab.page.locator('.facts .badge.warn').isVisible(), {
      withinMs: 180_000,
      everyMs: 1_000,
      seen,
    });
    expect(await measure('at_risk_seconds')).toBeGreaterThan(await measure('at_risk_limit_seconds'));
    await shows('Changes are not archived: pod not answering');
    expect(await tab.page.locator('.timeline rect.risk').count()).toBe(1);
    expect(await tab.inaccessible()).toEqual([]);
    await photograph(tab, 'silent');
    const [list, phone] = await Promise.all([
      open('clusters'),
      open(`cluster/${shop.namespace}/orders/snapshots`, {
        viewport: { width: 380, height: 800 },
        colorScheme: 'dark',
      }),
    ]);
    await Promise.all([shows('At risk', list), shows('Archived changes', phone)]);
    expect((await list.rows('Clusters'))[0]![4]).toMatch(/^\d+ (seconds|minutes)$/);
    expect(await phone.page.evaluate('document.documentElement.scrollWidth')).toBe(380);
    await Promise.all([photograph(list, 'list'), photograph(phone, 'phone')]);
  } finally {
    ground.node.kill(metadata.name, 'SIGCONT');
  }
  await waitForReason(ground, 'nightly', 'Archiving');
  await until(async () => (await measure('at_risk_seconds')) < 30);
  expect(tab.faults).toEqual([]);
});

test('a put-back shows its plan as fields, and the commands of the web UI accept it and undo it', async () => {
  const client = clientOf(ground, 'orders', 1);
  await put(client, 'a', 'newer');
  await ground.create(kinds.restore, 'reset', {
    source: { moment: { clusterName: 'orders', revision: 9 } },
    target: { keys: { clusterName: 'orders', names: ['a'], mode: 'Overwrite' } },
  });
  const paste = async (hasText: string) => {
    const line = await tab.page.locator('.command code', { hasText }).textContent();
    await photograph(tab, hasText);
    await start(shop, restore, `${line!.replace('kubectl raftsman ', '')} --yes`).ended;
    return valueAt(client, 'a');
  };
  await shows('To overwrite');
  expect((await tab.page.locator('.plan > *').allTextContents()).join('|')).toBe(
    'To overwrite|1 key|Atomic|yes|Written|nothing yet',
  );
  expect(await tab.inaccessible()).toEqual([]);
  expect((await server.client.get(kinds.restore, shop.ref('reset'))).status?.scope).toBe('1 key');
  expect(await paste('resume reset')).toBe('value');
  expect(await paste('undo reset')).toBe('newer');
  client.close();
});
