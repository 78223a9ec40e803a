/** Opens the operator's page as the manual says: with the plugin from the operator's image, and a real browser. */

import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { POLICY } from '../../src/operator/resources/labels.ts';
import { patientClient } from '../etcd/client.ts';
import { put } from '../operator/resources/data.ts';
import { openTab, startChromium } from '../operator/web-ui/browser.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, kubeconfig, newNamespace, ready, removeNamespace } from './namespace.ts';
import { manifestOn, Reader, recipe } from './pages.ts';

let kubectl: Kubectl;
let reader: Reader;
let browser: Browser | undefined;
let plugin: ChildProcess | undefined;
let address: string;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-page');
  await kubectl.apply(manifestOn('README.md'));
  reader = await Reader.of(kubeconfig(), { '~/.local/bin': 'bin' });
  await reader.type(recipe('copy-plugin'));
  browser = await startChromium();
  await ready(kubectl, 'demo');
  address = await ui();
});

afterAll(async () => {
  await browser?.close();
  plugin?.kill();
  reader?.leave();
  await removeNamespace(kubectl);
});

/** Resolves to the address that `kubectl raftsman ui` prints. The command goes on. */
function ui(): Promise<string> {
  const env = { ...reader.env, PATH: `${join(reader.folder, 'bin')}:${reader.env['PATH']}` };
  const child = spawn('kubectl', ['raftsman', 'ui'], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  plugin = child;
  let [said, complained] = ['', ''];
  child.stdout.on('data', (chunk) => (said += chunk));
  child.stderr.on('data', (chunk) => (complained += chunk));
  const check = () => {
    if (child.exitCode !== null) throw new Error(`kubectl raftsman ui ended with ${child.exitCode}: ${complained}`);
  };
  return until('the address of the page', () => /^http\S+(?=\n)/.exec(said)?.[0], { check, seen: () => complained });
}

test('the page leads from the list to a cluster and its members, and shows a new snapshot by itself', async () => {
  const { page, faults, rows, turnTo } = await openTab(browser!, address);
  page.setDefaultTimeout(patienceMs);
  await page.getByText('You see what system:serviceaccount:raftsman-system:raftsman-reader may list.').waitFor();
  await page.locator(`a[href="#/cluster/${kubectl.namespace}/demo"]`).first().click();
  await page.getByRole('cell', { name: 'demo-2' }).first().waitFor();
  expect((await rows('Members')).map(([name]) => name!.split(' ')[0])).toEqual(['demo-0', 'demo-1', 'demo-2']);

  await turnTo('Snapshots');
  await kubectl.apply(example('snapshot.yaml'));
  await kubectl.untilCondition('raftsnapshot', 'demo-first', { type: 'Complete', status: 'True' }, patienceMs);
  await page.getByRole('cell', { name: 'demo-first' }).first().waitFor();
  expect(faults).toEqual([]);
});

test.each([
  ['request', 'demo'],
  ['loop', 'second'],
])(
  "a mass deletion by a %s is seen on the first day of the README's cluster, and cured as the page says",
  async (by, name) => {
    // The store and its claim stay the same.
    if (name !== 'demo')
      await kubectl.apply(
        manifestOn('README.md').replaceAll('demo', name).replace('spec: {storage', 'spec: {replicas: 1, storage'),
      );
    await ready(kubectl, name);
    await kubectl.untilCondition('raftsnapshotpolicy', name, { type: 'ChangesArchived', status: 'True' }, patienceMs);
    const cluster = await LiveCluster.of(kubectl, name);
    const endpoints = await until('an address', () => cluster.endpoints(1).length > 0 && cluster.endpoints(1));
    const client = patientClient({ endpoints, ...cluster.connection() });
    const values: Record<string, string> = {};
    const write = async (count: number, value: string) => {
      for (let at = 0; at < count; at++)
        await put(client, `/shop/${at}`, Object.assign(values, { [`/shop/${at}`]: value })[`/shop/${at}`]!);
    };
    await write(200, 'old');
    await until('a snapshot that the policy has taken of the new keys', async () =>
      (await kubectl.list('raftsnapshots')).some(
        ({ metadata, status }) => metadata.labels?.[POLICY] === name && Number(status?.['keys']) >= 100,
      ),
    );
    await write(250, 'new');
    if (by === 'request') await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
    else for (const key of Object.keys(values)) await client.deleteRange({ key: Buffer.from(key) });
    await put(client, '/shop/7', 'later');

    const { page } = await openTab(browser!, `${address}#/cluster/${kubectl.namespace}/${name}`);
    await page.getByRole('heading', { name: 'Many keys are gone' }).waitFor();
    const type = (line: string) => reader.type(`PATH=$PWD/bin:$PATH; ${line} 2>&1`);
    const listed = await type((await page.locator('.notice > .command code').first().textContent())!);
    for (const [line] of listed.matchAll(/kubectl raftsman restore .*/g)) await type(`${line} --yes`);
    const { kvs } = await client.range({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
    expect(Object.fromEntries(kvs.map(({ key, value }) => [`${key}`, `${value}`]))).toEqual({
      ...values,
      '/shop/7': 'later',
    });
    await page.getByRole('heading', { name: 'Many keys are gone' }).waitFor({ state: 'detached' });
    client.close();
    await cluster.close();
  },
);
