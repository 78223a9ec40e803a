/**
 * The drawings of a cluster's page in a real Chromium, for pasts that no test can wait for. `SCREENSHOTS=FOLDER` keeps
 * what it shows.
 *
 * @needs chromium
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { timestamp } from '../../../src/api/timestamp.ts';
import { MINUTE_MS } from '../../../src/base/time-units.ts';
import type { Run } from '../../../src/operator/health/rows.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import type { SampleHistory } from '../../../src/operator/screens/web-ui-answers.ts';
import { clusterOf, condition, formedStatus, policyOf, restoreOf, snapshotOf } from '../resources/objects.ts';
import { openTab, startChromium, type Tab } from './browser.ts';

const now = Date.parse('2026-11-22T14:20:00Z');
const [HOUR, DAY] = [60, 1440];
const ago = (minutes: number) => timestamp(new Date(now - minutes * MINUTE_MS));
const complete = condition('Complete', 'True', 'Succeeded');

const taken = (minutes: number, keys?: number): Run =>
  snapshotOf(
    `at-${minutes}`,
    {},
    {
      completionTime: ago(minutes),
      conditions: [complete, condition('Verified', 'True', 'Verified')],
      keys,
      keptFor: 'daily',
    },
  );

function restored(minutes: number, outcome = complete): Run {
  const made = restoreOf({ snapshotName: 'n' }, { completionTime: ago(minutes), conditions: [outcome] });
  const metadata = { ...made.metadata, name: `back-${minutes}` };
  return { ...made, metadata, spec: { ...made.spec, target: { cluster: { name: 'c' } } } };
}

/** `count` snapshots, `every` so many minutes. `keys` gets the number of one, the newest being 0. */
const series = (count: number, every: number, keys: (at: number) => number) =>
  Array.from({ length: count }, (_, at) => taken(20 + at * every, keys(at)));

const archiving = policyOf(
  { changes: {} },
  {
    conditions: [condition('ChangesArchived', 'True', 'Archiving')],
    changes: {
      anyMomentSince: ago(49),
      safeUntil: ago(0),
      updateTime: ago(0),
      atRiskSeconds: 2,
      earlier: [{ from: ago(7 * HOUR + 20), until: ago(51) }],
    },
  },
);

const pasts = {
  mistake: [
    ...series(8, HOUR, (at) => [1215, 14, 12][at] ?? 1290 - at * 30),
    restored(50),
    restored(60, condition('Complete', 'False', 'Rejected')),
  ],
  one: [taken(3, 306)],
  empty: [taken(3, 0), taken(30, 0)],
  uncounted: [taken(3), taken(30)],
  drill: [taken(6, 303), taken(4, 3), restored(3), taken(2, 303), taken(1.5, 3), restored(1), restored(0.5)],
  days: series(28, 6 * HOUR, (at) => (at < 7 ? 9_400 - at * 300 : 52_000 - at * 400)),
  hundreds: [...series(500, HOUR, (at) => (at < 30 ? 600_000 : 2_400_000) - at * 997 + (at % 7) * 9000), restored(DAY)],
  queue: series(200, HOUR, (at) => 5000 - (at % 24) * 200),
  years: series(40, 30 * DAY, (at) => 90_000 - at * 2000),
} satisfies Record<string, Run[]>;

let answers: Record<string, unknown> = {};
const types: Readonly<Record<string, string>> = { html: 'text/html', js: 'text/javascript', css: 'text/css' };
const server = createServer(({ url = '' }, response) => {
  const [, file, list = ''] = url.split('/');
  if (file === 'api')
    return void response.end(JSON.stringify({ data: answers[list], now, reader: 'on-call', forbidden: [] }));
  const name = file || 'index.html';
  response.setHeader('content-type', types[name.split('.')[1]!]!);
  response.end(readFileSync(join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'page', name)));
});
let browser: Browser;
let tab: Tab;

beforeAll(async () => {
  [browser] = await Promise.all([startChromium(), once(server.listen(0, '127.0.0.1'), 'listening')]);
});

afterEach(async () => {
  await tab.page.context().close();
  expect(tab.faults).toEqual([]);
});

afterAll(async () => {
  await browser?.close();
  server.close();
});

const screens = {
  desk: { viewport: { width: 1200, height: 900 } },
  phone: { viewport: { width: 360, height: 900 }, deviceScaleFactor: 2, colorScheme: 'dark' },
} as const;

interface Scene {
  readonly screen?: keyof typeof screens;
  readonly archives?: boolean;
  readonly part?: string;
  readonly sizeBytes?: number;
  readonly policy?: typeof archiving;
}

async function open(
  runs: readonly Run[],
  { screen = 'desk', archives, part = 'snapshots', sizeBytes, policy }: Scene = {},
) {
  const around = { runs, policies: policy ? [policy] : archives ? [archiving] : [], stores: [] };
  const from = now - 60 * MINUTE_MS;
  const history: SampleHistory = { from, to: now, source: 'memory', samples: [{ time: from, sizeBytes }] };
  answers = {
    cluster: clusterDetails(
      clusterOf('c', {}, { ...formedStatus, ...(policy && { lastSnapshot: { name: 'at-20', time: ago(20) } }) }),
      around,
      now,
    ),
    history,
    events: {},
  };
  const { port } = server.address() as AddressInfo;
  // The axis is in UTC, as the commands are, wherever the reader is.
  const options = { ...screens[screen], timezoneId: 'Asia/Kolkata' };
  tab = await openTab(browser, `http://127.0.0.1:${port}/#/cluster/default/c/${part}`, options);
  await tab.page.locator('.tabs').waitFor();
}

async function photograph(selector: string, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder) await tab.page.locator(selector).screenshot({ path: join(folder, `${name}.png`) });
}

const texts = (selector: string) => tab.page.locator(selector).allTextContents();
const readAloud = () => tab.page.locator('.timeline [role=img]').getAttribute('aria-label');

/** The labels that overlap another one, or leave the drawing. */
const findClashes = () =>
  tab.page.evaluate(`(() => {
    const frame = document.querySelector('.timeline [role=img]').getBoundingClientRect();
    const all = [...document.querySelectorAll('.timeline text:not(.failed)')].map((one) => [one.textContent, one.getBoundingClientRect()]);
    const meet = (a, b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    const leaves = (a) => a.left < frame.left || a.right > frame.right || a.top < frame.top || a.bottom > frame.bottom;
    return all.filter(([, a]) => leaves(a) || all.some(([, b]) => meet(a, b))).map(([text]) => text);
  })()`);

describe.each(['desk', 'phone'] as const)('on a %s', (screen) => {
  test('the timeline shows where keys were lost, the restore, and clock times', async () => {
    await open(pasts.mistake, { screen, archives: true });
    expect(await texts('.timeline text.fall')).toEqual(['−1,188 keys']);
    expect(await texts('.timeline text.count')).toEqual(expect.arrayContaining(['1,200', '12', '1,215 keys']));
    expect(await tab.page.locator('.timeline line.restored').count()).toBe(1);
    expect(await texts('.timeline text.time')).toEqual(expect.arrayContaining(['12:00', 'now']));
    expect(await tab.inaccessible()).toEqual([]);
  });

  test('after a mass deletion, an amber notice stands on top, with the timeline and its figures', async () => {
    // The policy has compared its own two snapshots. A user has taken the two between them.
    const runs = [taken(300, 1189), taken(90, 1684), taken(70, 58), taken(20, 372)];
    const keyDrops = [{ snapshotName: 'at-300', time: ago(20), keysBefore: 1189, keysAfter: 372, revision: 5 }];
    await open(runs, { screen, part: 'overview', policy: policyOf({}, { keyDrops }) });
    await photograph('main', `key-drop-${screen}`);
    expect(await texts('.title .badge.warn')).toEqual(['Healthy, but many keys are gone']);
    expect((await texts('.notice.warn > p'))[0]).toMatch(/^It had 1,684 keys at .*, and only 58 at /);
    expect(await texts('.notice.warn .timeline text.fall')).toEqual(['−1,626 keys']);
    const [picture, facts] = await Promise.all(
      ['.timeline', '.facts'].map((part) => tab.page.locator(part).boundingBox()),
    );
    expect(picture!.y + picture!.height).toBeLessThan(Math.min(facts!.y, screens[screen].viewport.height));
    expect(await tab.page.getByText('accept-key-drop').isVisible()).toBe(false);
    expect([await findClashes(), await tab.inaccessible()]).toEqual([[], []]);
  });

  test.each(Object.entries(pasts))('no label overlaps another: %s', async (name, runs) => {
    await open(runs, { screen, archives: name === 'mistake' });
    await photograph('.timeline', `${name}-${screen}`);
    expect(await findClashes()).toEqual([]);
    expect((await texts('.timeline text.time')).length).toBeGreaterThan(2);
    expect(await tab.page.evaluate('document.documentElement.scrollWidth')).toBe(screens[screen].viewport.width);
  });
});

test('a screen reader gets what only the drawing shows', async () => {
  await open(pasts.mistake, { archives: true });
  const said = await readAloud();
  expect(said).toContain('1,200 keys at 2026-11-22 11:00:00 UTC, and only 12 at 2026-11-22 12:00:00 UTC.');
  expect(said).toContain('Restore back-50 ended at 2026-11-22 13:30:00 UTC.');
  expect(said).toContain('Before a restore: any moment from 2026-11-22 07:00:00 UTC to 2026-11-22 13:29:00 UTC.');
  expect(await tab.page.locator('main').textContent()).not.toContain('From before a restore');
});

test('an address with a wrong time shows its snapshot, and the choice outlasts a change of the tab', async () => {
  await open(pasts.one, { part: 'snapshots?at=abc&snapshot=at-3' });
  const readChoice = () => tab.page.getByRole('slider').getAttribute('aria-valuetext');
  expect(await readChoice()).toBe('snapshot at-3 of 2026-11-22 14:17:00 UTC');
  await tab.turnTo('Policies');
  await tab.turnTo('Snapshots');
  expect(await readChoice()).toBe('snapshot at-3 of 2026-11-22 14:17:00 UTC');
});

test('a blank prefix is not copied, and a prefix does not follow the reader to another cluster', async () => {
  await open(pasts.one);
  const { page } = tab;
  const field = page.locator('.chosen').getByRole('textbox', { name: 'PREFIX' });
  await page.getByRole('slider').press('End');
  await field.fill('  ');
  await page.locator('.chosen').getByRole('button').first().click();
  expect(await page.evaluate('document.activeElement.placeholder')).toBe('PREFIX');
  await field.fill('/shop/');
  await page.evaluate("location.hash = '#/cluster/default/other/snapshots'");
  await field.waitFor({ state: 'detached' });
  await page.getByRole('slider').press('End');
  expect(await field.inputValue()).toBe('');
});

test('a moment before a deletion has a warning, and the notice tells of a second deletion', async () => {
  const began = { revision: 9, time: ago(30), endTime: ago(30), keys: 523, isExact: true };
  const keyDrops = [{ snapshotName: 'at-45', time: ago(29), keysBefore: 400, keysAfter: 23, revision: 5, began }];
  const runs = [taken(45, 400), taken(29, 23), taken(25, 522), taken(20, 21)];
  const policy = { ...archiving, status: { ...archiving.status, keyDrops, missingKeys: 1 } };
  await open(runs, { part: `overview?at=${Date.parse(ago(31))}`, policy });
  expect(await texts('[role=alert]')).toEqual([expect.stringContaining('changed keys get older values')]);
  expect(await texts('.notice strong')).toEqual([
    expect.stringMatching(/fell again. It had 522 keys at 2026-11-22 13:55:00 UTC, and only 21 at/),
  ]);
});

test('the axis of a week has dates, and clock times for the last day', async () => {
  await open(pasts.days);
  expect(await texts('.timeline text.time')).toEqual(expect.arrayContaining(['Nov 21', 'Nov 22', '12:00']));
});

test('without a snapshot or archived changes, there is a command and no timeline', async () => {
  await open([]);
  expect([await texts('.timeline'), await texts('.empty + .command code')]).toEqual([
    [],
    ['kubectl raftsman snapshot c -n default'],
  ]);
});

test('a reader who sees no snapshot still gets the periods of archived changes', async () => {
  await open([], { archives: true });
  await photograph('main', 'none-desk');
  expect(await readAloud()).toContain('Before a restore');
});

test('a phone shows the keys of a snapshot before why it is kept', async () => {
  await open(pasts.one, { screen: 'phone' });
  await photograph('main', 'table-phone');
  const cells = tab.page.locator('table[aria-label=Snapshots] td:visible');
  const titles = await cells.evaluateAll((all) => all.map((one) => one.getAttribute('data-title')));
  expect(titles).toEqual(['Snapshot', 'Taken', 'Keys', 'Why it is kept']);
});

test.each([
  [9_728, 0.7, ['10.0 KiB', '5.0 KiB', '0'], 0],
  [2 ** 30, 0.4, ['2.0 GiB', '1.0 GiB', '0'], 1],
  [2 ** 31, 0.8, ['2.0 GiB', '1.0 GiB', '0'], 1],
])(
  'the plot of %i bytes in a quota of 2 GiB is filled to %d, and has values',
  async (sizeBytes, share, axis, limits) => {
    await open([], { part: 'overview', sizeBytes });
    const plot = tab.page.getByRole('img', { name: /^Size/ });
    const [frame, area] = await Promise.all([plot.boundingBox(), plot.locator('.area').boundingBox()]);
    await photograph('.charts', `size-${share}`);
    expect(area!.height / frame!.height).toBeCloseTo(share, 1);
    expect([await plot.locator('.level').allTextContents(), await plot.locator('.limit').count()]).toEqual([
      axis,
      limits,
    ]);
    const readOpacity = () => tab.page.evaluate('getComputedStyle(document.querySelector(".reading")).opacity');
    expect(await readOpacity()).toBe('0');
    await plot.hover();
    expect([await readOpacity(), await plot.locator('.reading').textContent()]).toEqual([
      '1',
      expect.stringMatching(/iB from 13:20$/),
    ]);
  },
);
