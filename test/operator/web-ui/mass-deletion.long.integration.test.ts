/**
 * A mass deletion long before the next snapshot, as the web UI shows it. The test types what the page and the plugin
 * print. Real members, Jobs and an S3 server. `SCREENSHOTS=FOLDER` keeps what the browser shows.
 *
 * @needs root conda go chromium
 */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { persistentVolumeClaims } from '../../../src/kube/kinds.ts';
import { POLICY } from '../../../src/operator/resources/labels.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { useStore } from '../../tools/changes/following.ts';
import { launchWith } from '../../tools/plugin/launch.ts';
import { createBucket, openShell, readValues } from '../backups/lost-keys.ts';
import { createCluster } from '../changes/archiving.ts';
import { clientOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane } from '../resources/plane.ts';
import { openTab, startChromium, type Tab } from './browser.ts';
import { Place } from './world.ts';

let server: Plane;
let browser: Browser;
useStore();
beforeAll(async () => {
  [server, browser] = await Promise.all([plane('mass-deletion'), startChromium()]);
});
afterAll(async () => {
  await browser?.close();
  await server?.stop();
});

type Open = (hash: string, resources?: readonly string[]) => Promise<Tab>;

async function withPage(name: string, work: (on: Ground, open: Open) => Promise<void>): Promise<void> {
  const httpAddress = `127.0.0.1:${await freePort()}`;
  const files = pathToFileURL(join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'page/'));
  let readers = 0;
  const act = (on: Ground, place = new Place(server, on.namespace)) =>
    work(on, async (hash, resources = Object.values(kinds).map(({ plural }) => plural)) => {
      const reader = await place.account(`reader-${++readers}`);
      await place.allow(reader, { resources });
      const extraHTTPHeaders = { authorization: `Bearer ${reader.token}` };
      return openTab(browser, `http://${httpAddress}/#/${hash}`, {
        extraHTTPHeaders,
        permissions: ['clipboard-read', 'clipboard-write'],
      });
    });
  await server.on(name, act, { operator: { httpAddress, page: { connection: server.connection, files } } });
}

const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}${at}`);

async function photograph({ page }: Tab, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
}

async function copy({ page }: Tab, where: string): Promise<string> {
  const button = page.locator(where).getByRole('button').first();
  // The button says so for only two seconds.
  await until('the copy', async () => {
    await button.click();
    return (await button.textContent()) === 'Copied';
  });
  return (await page.locator(`${where} code`).first().textContent())!.replace('kubectl raftsman ', '');
}

/** Resolves to the keys with their value. */
async function write(on: Ground, keys: readonly string[], value: string): Promise<Record<string, string>> {
  const client = clientOf(on, 'c', 1);
  await Promise.all(keys.map((key) => put(client, key, value))).finally(() => client.close());
  return Object.fromEntries(keys.map((key) => [key, value]));
}

const writeLater = (on: Ground) => write(on, numbered('/shop/', 350).slice(200), 'new');

/** Resolves to the values of its keys, after a snapshot. */
async function fill(on: Ground, engine: string, changes: boolean): Promise<Record<string, string>> {
  await Promise.all([createBucket(on), createCluster(on, 'c', { engine: { type: engine }, storage: { size: '1Gi' } })]);
  // Keys without a common beginning need two put-backs.
  const values = await write(on, [...numbered('/shop/', 300), ...numbered('users/', 20), '/config'], 'old');
  const place = { clusterName: 'c', storeName: 'archives' };
  await on.create(kinds.policy, 'p', {
    ...place,
    schedule: '0 0 29 2 *',
    ...(changes && { changes: { everySeconds: 1 } }),
  });
  if (changes) await on.until(kinds.policy, 'p', (policy) => policy?.status?.changes?.anyMomentSince !== undefined);
  else {
    await on.create(kinds.snapshot, 'full', place, { labels: { [POLICY]: 'p' } });
    await on.condition(kinds.snapshot, 'full', 'Complete', { status: 'True' });
  }
  return values;
}

test.concurrent.each([
  ['Embedded', 'request', true],
  ['Etcd', 'loop', true],
  ['Embedded', 'loop', false],
  ['Etcd', 'request', false],
])(
  '%s, by a %s, with archived changes: %s. The notice appears, and its first command leads to all keys',
  (engine, by, changes) =>
    withPage(`${engine}-${by}`.toLowerCase(), async (on, open) => {
      const saved = await fill(on, engine, changes);
      const tab = await open(`cluster/${on.namespace}/c`);
      const { page } = tab;
      const showsKeys = (count: number) =>
        page
          .locator('.facts')
          .getByText(new RegExp(`^Keys\\s*${count}\\s*$`))
          .waitFor();
      // The operator dates a drop only if it has a count from a time without deletions.
      await showsKeys(321);
      const values = { ...saved, ...(await writeLater(on)) };
      await showsKeys(371);

      const client = clientOf(on, 'c', 1);
      const first =
        Number((await client.put({ key: Buffer.from('/config'), value: Buffer.from('before') })).header!.revision) + 1;
      const began = Date.now();
      if (by === 'request') await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('v') });
      else
        for (const key of Object.keys(values))
          if (key !== '/config') await client.deleteRange({ key: Buffer.from(key) });
      await put(client, '/config', 'after');
      client.close();
      await page.getByRole('heading', { name: 'Many keys are gone' }).waitFor();
      await page.locator('.timeline').getByText('−370 keys').waitFor();
      const { status } = (await on.get(kinds.policy, 'p'))!;
      expect(JSON.stringify(status)).not.toContain('/shop');
      const { revision, time, isExact = false } = status!.keyDrops![0]!.began!;
      expect([isExact, await page.locator('.timeline rect.unknown').count()]).toEqual([changes, changes ? 0 : 1]);
      expect(revision).toBeLessThanOrEqual(first);
      if (changes) expect([revision, Date.parse(time) > began - 1000]).toEqual([first, true]);

      const slider = page.getByRole('slider');
      await slider.press('End');
      await page.getByRole('alert').getByText('At this point, the keys are gone already').waitFor();
      await slider.press('Home');
      while (!/^snapshot/.test((await slider.getAttribute('aria-valuetext'))!)) await slider.press('PageUp');
      await page.getByRole('alert').getByText('This snapshot lacks all writes between it and the deletion').waitFor();
      await photograph(tab, `drop-${engine}-${by}`);
      expect(await tab.inaccessible()).toEqual([]);
      const list = await open('clusters');
      await list.page.getByRole('link', { name: '1 Keys gone' }).click();
      expect(await list.page.getByRole('link', { name: /Healthy/ }).count()).toBe(0);

      const type = await openShell(server, on);
      const line = await copy(tab, '.notice > .command');
      expect(line).toBe(`changes c -n ${on.namespace} --what delete --since ${revision}`);
      const putBacks = (await type(line)).find('restore');
      expect(putBacks).toEqual([
        expect.stringContaining('--prefix=/shop/'),
        expect.stringContaining('--prefix=users/'),
      ]);
      await type(`${putBacks[0]} --yes`);
      await page.getByText('20 keys are still missing').waitFor();
      await type(`${putBacks[1]} --yes`);
      expect(await readValues(on)).toEqual({ ...values, '/config': 'after' });
      await page.getByRole('heading', { name: 'Many keys are gone' }).waitFor({ state: 'detached' });
      await showsKeys(371);
      await tab.turnTo('Snapshots');
      await page.locator('.timeline').getByText('371 keys', { exact: true }).waitFor();
      await photograph(tab, `back-${engine}-${by}`);
      expect(tab.faults).toEqual([]);
      for (const one of [tab, list]) await one.page.context().close();
    }),
);

test('a missing right is no missing backup, no placeholder is copied, and a deleted cluster has a page with its restore', () =>
  withPage('rights', async (on, open) => {
    const values = { ...(await fill(on, 'Embedded', true)), ...(await writeLater(on)) };
    const narrow = await open(`cluster/${on.namespace}/c/snapshots`, ['raftclusters']);
    await narrow.page.getByText('You may not list RaftSnapshots').waitFor();
    await narrow.turnTo('Policies');
    await narrow.page.getByText('You may not list RaftSnapshotPolicies').waitFor();
    for (const [view, kind] of [
      ['Backups', 'RaftSnapshotStores'],
      ['Restores', 'RaftRestores'],
    ]) {
      await narrow.page.getByRole('link', { name: view }).click();
      await narrow.page.getByText(`You may not list ${kind}`).waitFor();
      expect(await narrow.page.locator('main').textContent())!.not.toContain('There is no');
    }
    await narrow.page.evaluate("location.hash = '#/backups?namespace=other'");
    await narrow.page.getByText('You may not list RaftClusters in this namespace').first().waitFor();
    expect(await narrow.page.locator('main').textContent())!.not.toContain('There is no');

    const tab = await open(`clusters?namespace=${on.namespace}`);
    const { page } = tab;
    await page.getByRole('searchbox').fill('raftcluster healthy');
    await until(async () => (await tab.rows('Results'))[0]?.at(-1) === 'Healthy');
    expect(page.url()).toContain(`namespace=${on.namespace}`);
    await page.getByRole('searchbox').press('Enter');
    await tab.turnTo('Snapshots');
    await page.getByRole('slider').press('Home');
    const chosen = await page.getByRole('slider').getAttribute('aria-valuetext');
    await page.waitForURL(/at=/);
    await page.reload();
    expect(await page.getByRole('slider').getAttribute('aria-valuetext')).toBe(chosen);
    await page.locator('.chosen').getByRole('button').first().click();
    expect(await page.evaluate('document.activeElement.placeholder')).toBe('PREFIX');
    await page.keyboard.type('/my shop/');
    expect(await copy(tab, '.chosen')).toMatch(/ --prefix '\/my shop\/'$/);
    await page.getByRole('slider').press('End');
    expect(await page.locator('.chosen').getByRole('button').first().textContent())!.toBe('Copy');

    const client = clientOf(on, 'c', 1);
    const { header } = await client.range({ key: Buffer.from('/config') });
    client.close();
    await until(async () => {
      await page.reload();
      return (await page.locator('main').textContent())!.includes(`(revision ${header!.revision})`);
    });
    await on.client.delete(kinds.cluster, { namespace: on.namespace, name: 'c' });
    await page.getByText('Apply its RaftCluster again').waitFor();
    expect(await page.locator('.command').count()).toBe(0);
    await createCluster(on, 'c', { engine: { type: 'Embedded' }, storage: { size: '1Gi' } });
    expect(await readValues(on)).toEqual(values);

    await on.client.delete(kinds.cluster, { namespace: on.namespace, name: 'c' });
    await on.client.delete(persistentVolumeClaims, { namespace: on.namespace, name: 'data-c-0' });
    await page.getByRole('link', { name: 'Clusters', exact: true }).click();
    await page.getByRole('table', { name: 'Deleted clusters' }).getByRole('link').click();
    await page.getByText(/its last archived moment \(.* UTC or later\)/).waitFor();
    const notice = page.locator('.notice');
    const run = (line: string) => launchWith(server.kubeconfig, line.split(' '), {}).ended;
    const { stderr: told } = await run(`status c -n ${on.namespace}`);
    expect(told).toContain(await notice.locator('code').textContent());
    await notice.getByRole('textbox', { name: 'SIZE' }).fill('1Gi');
    await notice.getByRole('textbox', { name: 'MEMBERS' }).fill('1');
    await photograph(tab, 'deleted');
    expect(await tab.inaccessible()).toEqual([]);
    const { stdout, code, stderr } = await run(`${await copy(tab, '.notice > .command')} --yes`);
    expect([code, code && stdout + stderr]).toEqual([0, 0]);
    await page.locator('.tabs').waitFor();
    expect([Object.keys(values).length, await readRestored(on)]).toEqual([371, 371]);
    expect((await on.get(kinds.cluster, 'c'))?.spec).toMatchObject({ replicas: 1, storage: { size: '1Gi' } });
  }));

/** The restore has checked the values against the archive. Its cluster has TLS, as a new one has by default. */
async function readRestored(on: Ground): Promise<number | undefined> {
  const { items } = await on.client.listAll(kinds.restore, { namespace: on.namespace });
  return items[0]!.status?.restored?.keys;
}
