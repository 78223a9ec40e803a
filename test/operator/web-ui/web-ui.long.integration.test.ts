/**
 * The page in a real Chromium, served by an operator with real members. The tests tell one story, in their order.
 * `UPDATE_GOLDEN=1` writes the screenshots of the manual.
 *
 * @needs root conda chromium
 */

import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser, PageScreenshotOptions } from 'playwright-core';
import { findCondition } from '../../../src/api/conditions.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { createLog } from '../../../src/base/log.ts';
import { version } from '../../../src/base/version.ts';
import { createTransport } from '../../../src/kube/api-transport.ts';
import { createClient } from '../../../src/kube/client.ts';
import { leases, namespaces, pods } from '../../../src/kube/kinds.ts';
import type { KubeObject, Live, ResourceType } from '../../../src/kube/objects.ts';
import { INTERIM, LEADER } from '../../../src/operator/resources/labels.ts';
import type { LeaderOptions } from '../../../src/operator/runtime/runtime-types.ts';
import { type PageAnswer, type SampleHistory, TOKEN_HEADER } from '../../../src/operator/screens/web-ui-answers.ts';
import { createOperator } from '../../../src/operator/start/operator.ts';
import { SAMPLE_MS } from '../../../src/operator/web-ui/recent-samples.ts';
import { tokensOf } from '../../../src/tools/plugin/inspect/ui.ts';
import { verify } from '../../../src/tools/plugin/verify.ts';
import { runPrometheus } from '../../e2e/company/prometheus.ts';
import { patientClient } from '../../etcd/client.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { adjustableClock, createClaim, kinds, type Plane, plane, small } from '../resources/plane.ts';
import { type StandInNode, standInNode } from '../resources/stand-in-node.ts';
import { openTab, startChromium, type Tab } from './browser.ts';
import { bindToWorkers, workerOf } from './workers.ts';

const files = join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'page/');
const markup = '<img src=x onerror=alert(1)><b>bold</b>';
// The stand-in node pulls no image, so these are only names.
const image = `registry.example.com/raftsman:${version}`;
const cartsImage = `example.com/raftsman:${version}`;

let server: Plane;
let node: StandInNode;
let browser: Browser;
let port: number;
let stopOperator = async () => {};
let stopWorkers = () => {};
const tokens = { all: '', billing: '' };

/** The test lets hours pass. Timers of a minute, by which samples are taken, end when it says so. */
const minuteTimers = new Set<() => void>();
const clock = adjustableClock();
clock.after = (milliseconds, wake) => {
  if (milliseconds !== SAMPLE_MS) return systemClock.after(milliseconds, wake);
  minuteTimers.add(wake);
  return () => minuteTimers.delete(wake);
};

async function startOperator(prometheus?: string, leader?: LeaderOptions): Promise<void> {
  // The operator follows the API server's time. With the real clock, the client sees no difference to correct.
  const client = createClient(server.connection);
  const stop = new AbortController();
  const operator = await createOperator({
    client,
    clock,
    log: createLog({ write: () => {} }),
    settings: { image, imagePullPolicy: 'Never' },
    fetchProgress: node.fetchProgress,
    httpAddress: `127.0.0.1:${port}`,
    leader,
    page: { connection: server.connection, prometheus, files: pathToFileURL(files) },
  });
  const ended = operator.start(stop.signal);
  stopOperator = async () => {
    stop.abort();
    await ended;
    client.close();
  };
  await until(async () => operator.manager.leading || leader !== undefined);
}

const shop = (name: string) => ({ namespace: 'shop', name });
const create = (type: ResourceType, name: string, spec: object, namespace = 'shop') =>
  server.client.create(type, { apiVersion, kind: type.kind, metadata: { name, namespace }, spec } as KubeObject);
const once = <T extends KubeObject>(type: ResourceType<T>, name: string, holds: (object: Live<T>) => unknown) =>
  until(`${type.kind} ${name}`, async () => server.client.get(type, shop(name)).then((one) => !!holds(one) && one), {
    seen: async () => JSON.stringify(await server.client.get(type, shop(name))),
  });
/** By the operator's clock, each restore has waited for hours, so it asks whether it is still wanted. */
const answerUntil = (name: string, reason: string) =>
  once(kinds.restore, name, ({ spec, status: { acknowledge, conditions } = {} }) => {
    if (acknowledge && acknowledge !== spec.acknowledge)
      server.client.patch(kinds.restore, shop(name), { spec: { acknowledge } }).catch(() => {});
    return findCondition(conditions, 'Complete')?.reason === reason;
  });
const url = (hash = '') => `http://127.0.0.1:${port}/${hash}`;
const asking = (path: string, token = tokens.all) => fetch(url(`api/${path}`), { headers: { [TOKEN_HEADER]: token } });
const history = async () => ((await (await asking('history/shop/orders')).json()) as PageAnswer<SampleHistory>).data;

/** As behind a proxy that signs users in. */
const open = (hash = '', more: object = {}, token = tokens.all) =>
  openTab(browser, url(hash), { extraHTTPHeaders: { authorization: `Bearer ${token}` }, ...more });
const shows = (what: string, check: () => Promise<void>) => until(what, () => check().then(() => true));
const heading = ({ page }: Tab, name: string) => page.getByRole('heading', { name, level: 1 }).waitFor();

async function photograph({ page }: Tab, name: string, clip?: PageScreenshotOptions['clip']): Promise<void> {
  const path = process.env['UPDATE_GOLDEN']
    ? resolve(import.meta.dirname, `../../../docs/reference/web-ui/${name}.png`)
    : undefined;
  await page.screenshot({ path, clip });
}

async function account(namespace: string, name: string, isEverywhere: boolean): Promise<string> {
  const [apiGroup, where] = ['rbac.authorization.k8s.io', isEverywhere ? 'Cluster' : ''];
  const make = (group: string, kind: string, fields: object) =>
    server.client.create(
      { group, version: 'v1', kind, plural: `${kind.toLowerCase()}s`, namespaced: !kind.startsWith('Cluster') },
      { apiVersion: `${group && `${group}/`}v1`, kind, metadata: { name, namespace }, ...fields },
    );
  await make('', 'ServiceAccount', {});
  const resources = isEverywhere ? ['*'] : ['raftclusters'];
  await make(apiGroup, `${where}Role`, { rules: [{ apiGroups: ['raftsman.dev'], resources, verbs: ['list'] }] });
  const subjects = [{ kind: 'ServiceAccount', name, namespace }];
  await make(apiGroup, `${where}RoleBinding`, { roleRef: { apiGroup, kind: `${where}Role`, name }, subjects });
  const transport = createTransport(server.connection, systemClock);
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
  const { status } = (await transport.json({
    method: 'POST',
    path,
    body: {},
    timeoutMs: 60_000,
    repeatable: true,
  })) as { status: { token: string } };
  transport.close();
  return status.token;
}

const BATCH_BYTES = 2_000_000;

/** Writes `BATCH_BYTES` under new keys. */
async function writeBatch(members: readonly string[], prefix: string): Promise<void> {
  const etcd = patientClient({ endpoints: members.map((name) => node.endpoint(name)) });
  const keys = Array.from({ length: 200 }, (_, number) => Buffer.from(`${prefix}/${number}`));
  const put = (key: Buffer) => etcd.put({ key, value: randomBytes(BATCH_BYTES / keys.length) });
  await Promise.all(keys.map((key) => until('a write', () => put(key))));
  etcd.close();
}

/** Waits until the snapshot that becomes due is verified and copied. */
async function passHalfAnHour(): Promise<void> {
  const { client } = server;
  clock.aheadMs += 30 * 60_000;
  await client.patch(kinds.policy, shop('hourly'), { metadata: { annotations: { step: `${clock.aheadMs}` } } });
  await once(kinds.policy, 'hourly', ({ status }) => Date.parse(status!.nextScheduleTime!) > clock.now());
  const listUnfinished = async () => {
    const { items } = await client.listAll(kinds.snapshot, { namespace: 'shop' });
    // An interim snapshot is not verified.
    const originals = items.filter(({ spec, metadata }) => !spec.copyOf && !metadata.annotations?.[INTERIM]);
    const isCopied = ({ metadata }: KubeObject) =>
      items.some(({ spec, status }) => spec.copyOf === metadata.name && status?.completionTime);
    return originals.filter((one) => !(one.status?.verification?.time && one.status.keptFor && isCopied(one)));
  };
  await until('each snapshot is verified, kept and copied', async () => (await listUnfinished()).length === 0, {
    seen: async () => JSON.stringify((await listUnfinished()).map(({ metadata, status }) => [metadata.name, status])),
  });
}

beforeAll(async () => {
  [server, browser, port] = await Promise.all([plane('page', { alone: true }), startChromium(), freePort()]);
  const { client } = server;
  for (const name of ['shop', 'billing'])
    await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  tokens.all = await account('shop', 'on-call', true);
  tokens.billing = await account('billing', 'accountant', false);
  node = standInNode(client, 'shop');
  await startOperator();
  await create(kinds.cluster, 'orders', { ...small, storage: { size: '1Gi' } });
  await create(kinds.cluster, 'carts', {
    ...small,
    storage: { size: '1Gi' },
    replicas: 1,
    engine: { image: cartsImage },
  });
  await create(kinds.cluster, 'ledger', { ...small, replicas: 0 }, 'billing');
  await create(kinds.store, 'vault-of-billing', { volume: { claimName: 'absent' } }, 'billing');
  for (const name of ['nearby', 'far-away']) {
    await createClaim({ client, namespace: 'shop' }, name);
    await create(kinds.store, name, { volume: { claimName: name } });
  }
  for (const name of ['orders', 'carts'])
    await once(kinds.cluster, name, ({ status }) => status?.formed && status.leader);
  const members = ['orders-0', 'orders-1', 'orders-2'];
  stopWorkers = await bindToWorkers(client, 'shop', members);
  await writeBatch(['carts-0'], 'cart');
  const retention = { last: 2, daily: 7 };
  const policy = { clusterName: 'orders', storeName: 'nearby', schedule: '@hourly', retention, verification: {} };
  await create(kinds.policy, 'hourly', {
    ...policy,
    changes: { everySeconds: 2 },
    copies: [{ storeName: 'far-away' }],
  });
  await once(kinds.policy, 'hourly', ({ status }) => status?.verification?.lastTime);
  // Before the clock is set ahead: the certificates of the test's cluster would not be valid yet.
  await start({ server, namespace: 'shop' }, verify, 'verify orders').ended;
  // At two past an hour, so that no snapshot becomes due unless the test wants it.
  clock.aheadMs = (3_720_000 - (Date.now() % 3_600_000)) % 3_600_000;

  // Three and a half hours in which the data grow, and another member comes to lead.
  for (let step = 1; step <= 7; step++) {
    await writeBatch(members, `order/${step}`);
    const { leader } = (await once(kinds.cluster, 'orders', ({ status }) => status?.leader)).status!;
    const next = step !== 4 ? undefined : leader === 'orders-1' ? 'orders-2' : 'orders-1';
    await client.patch(kinds.cluster, shop('orders'), { metadata: { annotations: { [LEADER]: next ?? null } } });
    await until('the operator to know', async () => {
      const last = (await history()).samples.at(-1)!;
      return last.sizeBytes! > step * BATCH_BYTES && last.leader === (next ?? last.leader);
    });
    for (const wake of [...minuteTimers]) if (minuteTimers.delete(wake)) wake();
    await until('a sample', async () => (await history()).samples.length > step);
    await passHalfAnHour();
  }
  const verification = { mode: 'Restore', schedule: '@weekly' } as const;
  await client.patch(kinds.policy, shop('hourly'), { spec: { verification } });
  await once(kinds.cluster, 'carts', ({ status }) => status!.sizeBytes! > BATCH_BYTES);
  node.badImages.add(cartsImage);
  await client.delete(pods, shop('carts-0'));
  await once(kinds.cluster, 'carts', ({ status }) => status?.quorumLoss);
}, 1_200_000);

afterAll(async () => {
  await browser?.close();
  await stopOperator();
  stopWorkers();
  await node?.stop();
  await server?.stop();
});

test('is one small bundle', () => {
  expect(readdirSync(files).reduce((sum, file) => sum + statSync(join(files, file)).size, 0)).toBeLessThan(150_000);
});

test('lists the cluster that matters most first, and says what to type', async () => {
  const tab = await open();
  await shows('the clusters', async () =>
    expect((await tab.rows('Clusters')).map((row) => row.slice(0, 3))).toEqual([
      ['carts shop', 'Down Its only member is down', '0/1'],
      ['orders shop', 'Healthy', '3/3'],
      ['ledger billing', 'Hibernated', '0/0'],
    ]),
  );
  expect(await tab.inaccessible()).toEqual([]);
  expect((await tab.rows('Clusters'))[0]![4]).toBe('everything');
  await tab.page.setViewportSize({ width: 1200, height: 500 });
  await photograph(tab, 'clusters');
  await tab.page.getByRole('link', { name: '1 Down' }).click();
  await shows('one cluster', async () => expect(await tab.rows('Clusters')).toHaveLength(1));
  await tab.page.getByRole('link', { name: 'carts' }).click();
  await heading(tab, 'carts');
  const { status } = await server.client.get(kinds.cluster, shop('carts'));
  const since = status!.quorumLoss!.since!.slice(11, 19);
  await tab.page.getByText(new RegExp(`^It has not answered since .*${since} UTC \\(.*\\)\\. Bring it back`)).waitFor();
  await tab.page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await tab.page.getByRole('button', { name: 'Copy' }).first().click();
  await shows('the command', async () =>
    expect(await tab.page.evaluate('navigator.clipboard.readText()')).toBe('kubectl raftsman logs carts -n shop'),
  );
  await tab.page.goto(url('#/clusters?rows=2'));
  await tab.page.getByRole('link', { name: 'Show more' }).click();
  await shows('all clusters', async () => expect(await tab.rows('Clusters')).toHaveLength(3));
  expect(tab.faults).toEqual([]);
  await tab.page.context().close();
});

test('shows the members, hours, snapshots, policies and stores of a cluster as its objects have them', async () => {
  const tab = await open('#/cluster/shop/orders');
  await shows('the members', async () => {
    const { status } = await server.client.get(kinds.cluster, shop('orders'));
    const members = status!.members!.map(({ name, role }) => [
      name,
      'Serving',
      role,
      workerOf(name),
      expect.stringMatching(/MiB$/),
      '0',
    ]);
    expect(await tab.rows('Members')).toEqual(members);
  });
  await tab.page.getByRole('img', { name: /^Size, peak: 13\.\d MiB$/ }).waitFor();
  await tab.page.getByRole('img', { name: /^Leaders in turn: orders-\d, orders-\d/ }).waitFor();
  await tab.page.getByText(/Snapshot by policy hourly\s+(in \d+|now)/).waitFor();
  await tab.page.getByText(/passed .* next in /).waitFor();
  expect(await tab.page.locator('.facts').textContent()).toMatch(/At risk.*Can go back to\s*\d hours ago/s);
  expect(await tab.page.evaluate('document.documentElement.scrollHeight')).toBeLessThan(1_200);
  expect(await tab.inaccessible()).toEqual([]);
  await tab.turnTo('Snapshots');
  expect(await tab.page.evaluate('document.activeElement.innerText')).toBe('Snapshots');
  await shows('the snapshots', async () => {
    const { items } = await server.client.listAll(kinds.snapshot, { namespace: 'shop' });
    const originals = items.filter(({ spec }) => spec.copyOf === undefined).reverse();
    expect(originals.length).toBeGreaterThan(1);
    expect((await tab.rows('Snapshots')).filter(([, , , kept]) => kept !== '–').map((row) => row.slice(0, 7))).toEqual(
      originals.map(({ metadata, status: of }) => [
        `${metadata.name} Restore`,
        expect.stringMatching(/ago$|^now$/),
        of!.keys!.toLocaleString('en-US'),
        of!
          .keptFor!.replaceAll(',', ', ')
          .replace('last', 'one of the newest')
          .replace('proven', 'last verified')
          .replace('moments', 'base of archived changes'),
        expect.stringMatching(of!.verification!.mode === 'Restore' ? /^Restore test passed / : /^Checksum passed /),
        'nearby, far-away',
        of!.revision!.toLocaleString('en-US'),
      ]),
    );
    expect(await tab.page.locator('.timeline circle.verified').count()).toBe(originals.length);
  });
  await tab.page.getByText('Store nearby has every moment from').waitFor();
  await tab.turnTo('Policies');
  expect((await tab.rows('Policies')).map((row) => row.slice(0, 5))).toEqual([
    [
      'hourly shop',
      'Ready',
      'Backs up orders to nearby, far-away',
      'Every hour @hourly Etc/UTC',
      'last 2, 7 daily, changes for 7 days',
    ],
  ]);
  expect((await tab.rows('Stores')).map(([name]) => name).sort()).toEqual(['far-away shop', 'nearby shop']);
  expect(await tab.inaccessible()).toEqual([]);
  await tab.page.setViewportSize({ width: 1200, height: 1000 });
  await tab.page.goBack();
  await tab.page.locator('.timeline circle.taken').last().click();
  await tab.page
    .locator('.chosen')
    .getByText(/restore orders -n shop snapshot hourly-\d+$/)
    .waitFor();
  expect(await tab.inaccessible()).toEqual([]);
  await photograph(tab, 'cluster');
  expect(tab.faults).toEqual([]);
  await tab.page.context().close();
});

test('the timeline shows the second of a mass deletion, long before the next snapshot', async () => {
  const etcd = patientClient({ endpoints: [0, 1, 2].map((ordinal) => node.endpoint(`orders-${ordinal}`)) });
  const verification = { mode: 'Checksum', schedule: null } as const;
  await server.client.patch(kinds.policy, shop('hourly'), { spec: { verification } });
  await until('a count', async () => (await history()).samples.at(-1)!.keys === 1400);
  await until('the deletion', () =>
    etcd.deleteRange({ key: Buffer.from('order/1'), rangeEnd: Buffer.from('order/7/9') }),
  );
  etcd.close();
  await once(kinds.policy, 'hourly', ({ status }) => status?.keyDrops);
  await passHalfAnHour();
  const tab = await open('#/cluster/shop/orders/snapshots', {
    viewport: { width: 900, height: 1400 },
    deviceScaleFactor: 2,
  });
  const { page } = tab;
  await page.locator('.timeline').getByText('−1,389 keys').waitFor();
  await page.getByRole('img', { name: /It fell from 1,400 keys to 11 at .* UTC/ }).waitFor();
  const [top, end] = await Promise.all(
    ['.notice', '.timeline'].map((part) => page.locator(part).first().boundingBox()),
  );
  await photograph(tab, 'timeline', { x: 4, y: top!.y - 44, width: 892, height: end!.y + end!.height - top!.y + 56 });
  expect([...(await tab.inaccessible()), ...tab.faults]).toEqual([]);
  await page.context().close();
});

test('two tabs follow a restore by themselves, and markup in its message stays text', async () => {
  // By the operator's clock, the deletion of a pod with a node is hours overdue at once, as if that node were dead.
  for (const name of ['orders-0', 'orders-1', 'orders-2']) {
    await server.client.delete(pods, shop(name), { gracePeriodSeconds: 0 });
    await once(kinds.cluster, 'orders', ({ status }) =>
      status?.members?.some((member) => member.name === name && member.ready && member.node === undefined),
    );
  }
  const [list, one] = [await open('#/restores'), await open('#/cluster/shop/orders')];
  await list.page.getByText('There is no restore and no recovery.').waitFor();
  // This one comes first. The operator's clock is ahead, so a restore after another would seem to have waited for it.
  const source = { moment: { clusterName: 'orders', before: { deletionOf: markup } } };
  await create(kinds.restore, 'typo', { source, target: { cluster: { name: 'orders' } } });
  await answerUntil('typo', 'Rejected');
  await create(kinds.restore, 'rehearsal', {
    source: { snapshotName: 'later' },
    target: { cluster: { name: 'orders' } },
  });
  await list.page.getByRole('heading', { name: 'Restore rehearsal of orders in shop' }).waitFor();
  await answerUntil('rehearsal', 'SnapshotNotFound');
  // The operator's clock is hours ahead, so the restore has waited too long for its snapshot.
  await one.page.getByRole('heading', { name: 'Restore rehearsal waits: snapshot not found' }).waitFor();
  await create(kinds.snapshot, 'later', { clusterName: 'orders', storeName: 'nearby' });
  await answerUntil('rehearsal', 'Succeeded');
  await shows('both restores', async () =>
    expect((await list.rows('Restores and recoveries that have ended')).map((row) => row.slice(0, 2)).sort()).toEqual([
      ['rehearsal shop', expect.stringMatching(/^Succeeded /)],
      ['typo shop', expect.stringContaining(markup)],
    ]),
  );
  await list.page.locator('code', { hasText: 'restore orders -n shop undo rehearsal' }).waitFor();
  expect(await list.page.locator('main').textContent()).not.toMatch(/undoOf|\d\dT\d\d/);
  await one.page.getByText('Last chance to undo restore rehearsal').waitFor();
  await one.turnTo('Snapshots');
  expect((await one.rows('Kept for undo')).map((row) => row.slice(0, 3))).toEqual([
    ['From before RaftRestore rehearsal', expect.stringMatching(/^in \d+ /), 'before-1'],
  ]);
  await shows('the mark of the restore that has succeeded', async () =>
    expect(await one.page.locator('.timeline line.restored').count()).toBe(1),
  );
  expect(await list.inaccessible()).toEqual([]);
  await list.page.getByRole('searchbox').fill(markup);
  await list.page.getByText(`1 result for “${markup}”`).waitFor();
  expect(await list.page.locator('img, b').count()).toBe(0);
  expect([...list.faults, ...one.faults]).toEqual([]);
  for (const { page } of [list, one]) await page.context().close();
});

test('can be used with a keyboard alone, from signing in to a search', async () => {
  const tab = await openTab(browser, url());
  const { keyboard } = tab.page;
  const goTo = async (words: string) => {
    for (let presses = 0; presses < 40; presses++) {
      await keyboard.press('Tab');
      if ((await tab.page.evaluate('document.activeElement.name || document.activeElement.innerText')) === words)
        return;
    }
    throw new Error(`the keyboard does not reach ${words}`);
  };
  await heading(tab, 'Sign in');
  expect(await tab.inaccessible()).toEqual([]);
  await goTo('token');
  await keyboard.type('wrong\n');
  await tab.page.getByText('Kubernetes does not accept this token.').waitFor();
  await keyboard.press('Control+A');
  await keyboard.insertText(` Bearer ${tokens.all} `);
  await keyboard.press('Enter');
  await heading(tab, 'Clusters');
  await goTo('orders');
  // The focus stays while the list is fetched again.
  await tab.page.waitForResponse(/api\/clusters/);
  await keyboard.press('Enter');
  await heading(tab, 'orders');
  expect(await tab.page.evaluate('document.activeElement.tagName')).toBe('H1');
  await goTo('Backups');
  await keyboard.press('Enter');
  await shows('the stores', async () =>
    expect((await tab.rows('Stores')).map((row) => row.slice(0, 2))).toEqual([
      ['vault-of-billing billing', 'Problem'],
      [expect.stringContaining('absent')],
      ['far-away shop', 'Ready'],
      ['nearby shop', 'Ready'],
    ]),
  );
  expect(await tab.inaccessible()).toEqual([]);
  await keyboard.type('/store VOLUME far');
  await shows('the result', async () =>
    expect((await tab.rows('Results')).map(([name]) => name)).toEqual(['far-away shop']),
  );
  expect(await tab.inaccessible()).toEqual([]);
  await goTo('Sign out');
  await keyboard.press('Enter');
  await heading(tab, 'Sign in');
  // The browser itself reports each refusal.
  expect(tab.faults.filter((fault) => !fault.includes('status of 401'))).toEqual([]);
  await tab.page.context().close();
});

test.each([390, 1024, 1280])('long names and long errors fit %i pixels', async (width) => {
  const name = 'payments-ledger-of-europe-west-4-primary';
  if (width === 390) {
    await create(kinds.cluster, name, { ...small, replicas: 0 }, 'billing');
    await create(kinds.policy, name, { clusterName: name, storeName: name, schedule: '@daily' }, 'billing');
    await create(kinds.store, name, { volume: { claimName: name } }, 'billing');
  }
  const tab = await open('', { viewport: { width, height: 800 } });
  const tabs = ['overview', 'snapshots', 'policies', 'clients', 'events'];
  const views = ['clusters', 'backups', 'restores', 'search?for=ledger', `cluster/billing/${name}/policies`];
  for (const [at, hash] of [...views, ...tabs.map((part) => `cluster/shop/orders/${part}`)].entries()) {
    await tab.page.goto(url(`#/${hash}`));
    await tab.page.reload();
    await tab.page.locator('main h1').waitFor();
    if (hash === 'backups')
      await tab.page
        .getByRole('cell', { name: /^Last success.*ago|ago$/ })
        .first()
        .waitFor();
    if (hash.endsWith('overview')) await tab.page.getByRole('img', { name: /^Keys/ }).hover();
    const folder = process.env['SCREENSHOTS'];
    if (folder) await tab.page.screenshot({ path: join(folder, `${width}-${at}.png`), fullPage: true });
    expect([hash, await tab.page.evaluate('document.documentElement.scrollWidth')]).toEqual([hash, width]);
  }
  await tab.page.context().close();
  if (width === 1280)
    for (const type of [kinds.policy, kinds.store, kinds.cluster]) {
      await server.client.delete(type, { namespace: 'billing', name });
      await until(async () => !(await server.client.find(type as ResourceType, { namespace: 'billing', name })));
    }
});

test('fits a phone, in the dark', async () => {
  const phone = { viewport: { width: 360, height: 900 }, deviceScaleFactor: 2, isMobile: true, colorScheme: 'dark' };
  const tab = await open('', phone);
  for (const [hash, title, part] of [
    ['clusters', 'Clusters'],
    ['backups', 'Backups'],
    ['restores', 'Restores'],
    ['search?for=orders', 'Search'],
    ['cluster/shop/orders', 'orders'],
    ...['Snapshots', 'Policies', 'Clients', 'Events'].map((part) => ['cluster/shop/orders', 'orders', part] as const),
    ['cluster/shop/carts', 'carts'],
  ] as const) {
    await tab.page.goto(url(`#/${hash}`));
    await heading(tab, title);
    if (part) await tab.turnTo(part);
    expect([hash, await tab.page.evaluate('document.documentElement.scrollWidth')]).toEqual([hash, 360]);
    expect(await tab.brokenWords()).toEqual([]);
    expect(await tab.inaccessible()).toEqual([]);
  }
  await photograph(tab, 'phone');
  expect(tab.faults).toEqual([]);
  await tab.page.context().close();
});

test('a reader with rights in one namespace sees only that, and only the kinds that they may list', async () => {
  const tab = await open('', {}, tokens.billing);
  await tab.page.getByText('You see what system:serviceaccount:billing:accountant may list.').waitFor();
  expect((await tab.rows('Clusters')).map(([name]) => name)).toEqual(['ledger billing']);
  await tab.page.context().close();
  for (const path of ['clusters', 'backups', 'restores', 'search?for=', 'cluster/billing/ledger'])
    expect(await (await asking(path, tokens.billing)).text()).not.toMatch(/shop|orders|carts|vault-of-billing/);
  const answer = async (path: string, token: string) =>
    asking(path, token).then(async (one) => [one.status, await one.text()]);
  for (const list of ['cluster', 'history']) {
    expect(await answer(`${list}/shop/orders`, tokens.billing)).toEqual(await answer(`${list}/shop/none`, tokens.all));
    expect((await asking(`${list}/shop/orders`, '')).status).toBe(401);
  }
  expect((await fetch(url('api/clusters'), { method: 'POST', headers: { [TOKEN_HEADER]: tokens.all } })).status).toBe(
    404,
  );
});

test('left open for a day, it grows no larger, and the plugin renews its token', async () => {
  const tab = await open('#/backups');
  await tab.page.clock.install();
  await tab.page.reload();
  await heading(tab, 'Backups');
  const elements = () => tab.page.evaluate('document.querySelectorAll("*").length');
  const before = await elements();
  for (let hour = 0; hour < 24; hour++)
    await Promise.all([tab.page.waitForEvent('requestfinished'), tab.page.clock.fastForward('01:00:00')]);
  await shows('the same elements', async () => expect(await elements()).toBe(before));
  expect(tab.faults).toEqual([]);
  await tab.page.context().close();

  let now = 0;
  const transport = createTransport(server.connection, systemClock);
  const token = tokensOf({ transport }, shop('on-call'), () => now);
  const first = await token();
  now += 200_000;
  expect(await token()).toBe(first);
  now += 200_000;
  expect(await token()).not.toBe(first);
  transport.close();
});

test('says so while the operator restarts, and then takes the hours from a Prometheus', async () => {
  const tab = await open('#/cluster/shop/orders');
  await tab.page.getByText('From the operator’s memory.').waitFor();
  // As on OpenShift, which renames the label namespace.
  const prometheus = await runPrometheus(
    [{ targets: [`127.0.0.1:${port}`], labels: { namespace: 'monitoring' } }],
    false,
  );
  try {
    await stopOperator();
    await tab.page.getByText(/This is what the operator said at/).waitFor();
    expect(await tab.rows('Members')).toHaveLength(3);
    clock.aheadMs = 0;
    await startOperator(prometheus.url);
    await tab.page.getByText(/This is what the operator said at/).waitFor({ state: 'detached' });
    await tab.page.getByText('From Prometheus.').waitFor();
    await shows('the same leader', async () => {
      const { leader } = (await server.client.get(kinds.cluster, shop('orders'))).status!;
      expect((await history()).samples.at(-1)).toMatchObject({ leader, lag: 0, sizeBytes: expect.any(Number) });
    });
  } finally {
    await prometheus.stop();
  }
  expect(await history()).toMatchObject({
    source: 'memory',
    problem: expect.stringMatching(/^Prometheus is not used: it does not answer/),
  });
  expect(tab.faults.filter((fault) => !fault.startsWith('Failed to load resource'))).toEqual([]);
});

test('an operator pod on standby shows the clusters too, with size and leader of the last hours', async () => {
  await stopOperator();
  const spec = { holderIdentity: 'active', leaseDurationSeconds: 86_400 };
  await server.client.create(leases, {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: shop('operator'),
    spec,
  });
  await startOperator(undefined, { ...shop('operator'), identity: 'standby' });
  const { leader, sizeBytes } = (await server.client.get(kinds.cluster, shop('orders'))).status!;
  await shows('a sample that it has kept', async () => {
    for (const wake of [...minuteTimers]) if (minuteTimers.delete(wake)) wake();
    expect((await history()).samples).toMatchObject([
      { leader, sizeBytes },
      { leader, sizeBytes },
    ]);
  });
  const tab = await open('#/cluster/shop/orders');
  await tab.page.getByText('This operator pod is on standby, so it does not measure keys or lag.').waitFor();
  expect(await tab.rows('Members')).toHaveLength(3);
  expect(tab.faults).toEqual([]);
});
