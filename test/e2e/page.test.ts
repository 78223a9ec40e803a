/** Opens the operator's page as the manual says: with the plugin from the operator's image, and a real browser. */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { openTab, startChromium } from '../operator/page/browser.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { example, kubeconfig, newNamespace, ready, removeNamespace } from './namespace.ts';
import { Reader, recipe } from './pages.ts';

let kubectl: Kubectl;
let reader: Reader;
let browser: Browser | undefined;
let plugin: ChildProcess | undefined;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-page');
  await kubectl.apply(example('cluster.yaml'));
  await kubectl.apply(example('store-volume.yaml'));
  reader = await Reader.of(kubeconfig(), { '~/.local/bin': 'bin' });
  await reader.type(recipe('copy-plugin'));
  browser = await startChromium();
  await ready(kubectl, 'demo');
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
  const { page, faults, rows, turnTo } = await openTab(browser!, await ui());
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
