/**
 * The time left, from a real member's growth to the browser.
 *
 * @needs root conda chromium
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { freePort } from '../../setup/ports.ts';
import { clientOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';
import { openTab, startChromium } from './browser.ts';
import { Place } from './world.ts';

const PERIOD_MS = 300_000;
const STEP_BYTES = 500_000;

let server: Plane;
let ground: Ground;
let browser: Browser;
let httpAddress: string;

beforeAll(async () => {
  httpAddress = `127.0.0.1:${await freePort()}`;
  [server, browser] = await Promise.all([plane('time-left'), startChromium()]);
  const files = pathToFileURL(join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'page/'));
  ground = await server.ground('grows', { operator: { httpAddress, page: { connection: server.connection, files } } });
});

afterAll(async () => {
  await browser?.close();
  await ground?.stop();
  await server?.stop();
});

test('a cluster that grows by a fortieth of its quota every five minutes is full in about 3 hours', async () => {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, engine: { quotaBytes: 40 * STEP_BYTES } });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const client = clientOf(ground, 'c', 1);
  for (let step = 1; step <= 6; step++) {
    // To the middle of the next period. After that long, the status takes the new size at once.
    ground.clock.aheadMs += 1.5 * PERIOD_MS - (ground.clock.now() % PERIOD_MS);
    await put(client, `key-${step}`, 'v'.repeat(STEP_BYTES));
    await ground.until(kinds.cluster, 'c', (one) => (one?.status?.revision ?? 0) > step);
  }
  client.close();

  const place = new Place(server, ground.namespace);
  const reader = await place.account('on-call');
  await place.allow(reader, { resources: Object.values(kinds).map(({ plural }) => plural) });
  const extraHTTPHeaders = { authorization: `Bearer ${reader.token}` };
  const { page } = await openTab(browser, `http://${httpAddress}/#/cluster/${ground.namespace}/c`, {
    extraHTTPHeaders,
  });
  expect(await page.locator('.facts').textContent()).toMatch(/of 19\S* MiB, full in about 3 hours/);
});
