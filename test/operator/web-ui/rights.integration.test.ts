/** Who sees what through the page's HTTP API. A real API server decides on tokens and rights. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { apiVersion } from '../../../src/api/meta.ts';
import { events, persistentVolumeClaims } from '../../../src/kube/kinds.ts';
import type { Named } from '../../../src/operator/health/shown.ts';
import { podLabels, VERIFIED_SNAPSHOT } from '../../../src/operator/resources/labels.ts';
import { TOKEN_HEADER } from '../../../src/operator/screens/web-ui-answers.ts';
import { kinds, type Plane, plane } from '../resources/plane.ts';
import { type Served, servePage } from './served.ts';
import { type Account, condition, LONG_AGO, Place, small } from './world.ts';

let server: Plane;
let page: Served;
let shop: Place;
let billing: Place;
const readers = {} as Record<'both' | 'shop' | 'clustersOnly' | 'allButClusters' | 'getter' | 'nobody', Account>;

const otherKinds = Object.values(kinds).flatMap((kind) => (kind === kinds.cluster ? [] : [kind.plural]));

/**
 * One object of each kind and view. All their names begin with `prefix`, so that a leak shows in the text of any
 * answer.
 */
async function fill(place: Place, prefix: string): Promise<void> {
  const [clusterName, storeName, schedule] = [`${prefix}-cluster`, `${prefix}-store`, '@hourly'];
  const bad = [condition('Complete', 'True', 'Done'), condition('Verified', 'False', 'Damaged', `${prefix}-damage`)];
  await Promise.all([
    place.put(kinds.cluster, clusterName, small, {
      sizeBytes: 4242,
      conditions: [condition('Ready', 'True', 'Ready')],
    }),
    place.put(kinds.cluster, `${prefix}-external`, { external: { endpoints: ['https://etcd.invalid:2379'] } }),
    place.put(kinds.cluster, `${prefix}-throw-away`, small, undefined, { labels: { [VERIFIED_SNAPSHOT]: 'one' } }),
    place.put(kinds.store, storeName, { volume: { claimName: 'archives' } }),
    place.put(
      kinds.snapshot,
      `${prefix}-snapshot`,
      { clusterName, storeName },
      { completionTime: LONG_AGO, conditions: bad },
    ),
    place.put(kinds.policy, `${prefix}-policy`, { clusterName, storeName, schedule }),
    place.put(kinds.policy, `${prefix}-fleet`, { clusterSelector: {}, storeName, schedule }),
    place.put(kinds.compactionPolicy, `${prefix}-tidying`, { clusterName, schedule, keepRevisions: 10 }),
    place.put(kinds.compaction, `${prefix}-compaction`, { clusterName, keepRevisions: 10 }),
    place.put(kinds.recovery, `${prefix}-recovery`, { clusterName }),
    place.put(kinds.restore, `${prefix}-restore`, {
      source: { snapshotName: `${prefix}-snapshot` },
      target: { cluster: { name: clusterName } },
    }),
  ]);
}

beforeAll(async () => {
  server = await plane('page-rights');
  [shop, billing] = await Promise.all([Place.in(server, 'page-a'), Place.in(server, 'page-b')]);
  for (const name of ['both', 'shop', 'clustersOnly', 'allButClusters', 'getter', 'nobody'] as const)
    readers[name] = await shop.account(name.toLowerCase());
  await Promise.all([
    fill(shop, 'shop'),
    fill(billing, 'billing'),
    shop.allow(readers.both, { resources: ['*'] }),
    billing.allow(readers.both, { resources: ['*'] }),
    shop.allow(readers.shop, { resources: ['*'] }),
    shop.allow(readers.clustersOnly, { resources: ['raftclusters'] }),
    shop.allow(readers.allButClusters, { resources: otherKinds }),
    shop.allow(readers.getter, { resources: ['*'], verbs: ['get', 'watch'] }),
  ]);
  // The page's own connection is an administrator's. No reader may get anything by it.
  page = await servePage(server.connection, [shop.namespace, billing.namespace]);
  await page.fill();
});

afterAll(async () => {
  await page?.stop();
  await server?.stop();
});

async function get(path: string, headers: Record<string, string> = {}, from = page) {
  const response = await fetch(
    `${from.url}/${path.replace('SHOP', shop.namespace).replace('BILLING', billing.namespace)}`,
    { headers },
  );
  return { status: response.status, headers: response.headers, text: await response.text() };
}
const ask = (path: string, { token }: Pick<Account, 'token'>) => get(`api/${path}`, { [TOKEN_HEADER]: token });
const dataOf = async (path: string, reader: Account) => JSON.parse((await ask(path, reader)).text).data;
const clustersOf = async (reader: Account) => (await dataOf('clusters', reader)).rows.map(({ name }: Named) => name);

/** The names of test objects that occur anywhere in an answer. */
async function namesIn(path: string, reader: Account): Promise<string[]> {
  const { status, text } = await ask(path, reader);
  expect(status).toBe(200);
  return [...new Set(text.match(/\b(shop|billing)-[a-z-]+/g))].sort();
}
const named = (prefixes: readonly string[], ends: string) =>
  prefixes.flatMap((prefix) => ends.match(/\S+/g)?.map((end) => `${prefix}-${end}`) ?? []).sort();

/** The route, what it has of a namespace, and what it has for a reader who may list only clusters there. */
const lists = [
  ['clusters', 'cluster external recovery restore snapshot', 'cluster external'],
  ['backups', 'cluster fleet policy store tidying', ''],
  ['restores', 'cluster recovery restore snapshot', ''],
  [
    'search?for=',
    'cluster compaction external fleet policy recovery restore snapshot store tidying',
    'cluster external',
  ],
] as const;
const ofOneCluster = ['cluster', 'history', 'events'];

describe('signing in', () => {
  const routes = [...lists.map(([path]) => path), ...ofOneCluster.map((path) => `${path}/SHOP/shop-cluster`)];

  test.each(routes)('%s is refused without a token, and with one that Kubernetes does not know', async (path) => {
    expect(await get(`api/${path}`)).toMatchObject({
      status: 401,
      text: '{"message":"This page needs a token of Kubernetes."}',
    });
    expect(await ask(path, { token: 'made-up' })).toMatchObject({
      status: 401,
      text: '{"message":"Kubernetes does not accept this token. It may have expired."}',
    });
  });

  test.each([[{ [TOKEN_HEADER]: '' }], [{ [TOKEN_HEADER]: 'two words' }], [{ authorization: 'Basic YTpi' }]])(
    '%j is no token',
    async (headers) => {
      expect(await get('api/clusters', headers)).toMatchObject({
        status: 401,
        text: expect.stringContaining('needs a token'),
      });
    },
  );

  test("a proxy may sign the reader in, and the page's own header counts first", async () => {
    const byProxy = { authorization: `Bearer ${readers.both.token}` };
    const readerOf = async (headers: Record<string, string>) =>
      JSON.parse((await get('api/clusters', headers)).text).reader;
    expect(await readerOf(byProxy)).toBe(readers.both.user);
    expect(await readerOf({ ...byProxy, [TOKEN_HEADER]: readers.nobody.token })).toBe(readers.nobody.user);
  });

  test('the three files of the page need no token, and no other file is served', async () => {
    for (const path of ['', 'page.js', 'style.css'])
      expect(await get(path)).toMatchObject({ status: 200, text: path || 'index.html' });
    expect((await get('other.js')).status).toBe(404);
    expect((await ask('secrets', readers.both)).status).toBe(404);
  });

  test('no answer may be stored, or shown in a frame', async () => {
    for (const { headers } of [await get(''), await get('api/clusters'), await ask('clusters', readers.both)]) {
      expect(headers.get('cache-control')).toBe('no-store');
      expect(headers.get('content-security-policy')).toMatch(/^default-src 'none';.* frame-ancestors 'none'/);
    }
  });
});

describe('addresses', () => {
  const [noPage, noList] = ['There is no such page.', 'There is no such list.'];
  const noCluster = 'There is no such RaftCluster, or you may not see it.';

  test.each([
    ['other.js', noPage, 404],
    ['page.js/', noPage, 404],
    ['healthz/', noPage, 404],
    ['api', noPage, 404],
    ['api/', noList, 401],
    ['api/secrets', noList, 401],
    ['api/clustersx', noList, 401],
    ['api//clusters', noList, 401],
    ['api/cluster', noCluster, 401],
    ['api/history/', noCluster, 401],
    ['api/events/SHOP', noCluster, 401],
    ['api/cluster/SHOP/', noCluster, 401],
    [`api/cluster/SHOP/${'long'.repeat(500)}`, noCluster, 401],
  ])('%# names nothing', async (path, message, withoutToken) => {
    const { status, text, headers } = await get(path, { [TOKEN_HEADER]: readers.both.token });
    expect([status, JSON.parse(text)]).toEqual([404, { message }]);
    expect(headers.get('content-type')).toBe('application/json; charset=utf-8');
    expect(headers.get('cache-control')).toBe('no-store');
    expect((await get(path)).status).toBe(withoutToken);
  });

  test.each([
    ['clusters/', 'clusters'],
    ['backups/more', 'backups'],
    ['history/SHOP/shop-cluster/', 'history/SHOP/shop-cluster'],
    ['clusters?rows=1&rows=2', 'clusters?rows=1'],
    ['clusters?rows=many&state=odd', 'clusters'],
    ['search?for=shop-store&for=billing', 'search?for=shop%2Dstore'],
  ])('%s is the same as %s', async (path, usual) => {
    const { status, text } = await ask(path, readers.both);
    expect([status, text]).toEqual([200, (await ask(usual, readers.both)).text]);
  });

  test('only GET and HEAD are answered, and probes get none of the headers of the page', async () => {
    const send = (method: string, path: string) => fetch(`${page.url}/${path}`, { method });
    expect(await (await send('POST', 'api/clusters')).json()).toMatchObject({ statusCode: 404 });
    expect((await send('HEAD', 'api/clusters')).status).toBe(401);
    const { status, headers } = await send('HEAD', 'page.js');
    expect([status, headers.get('content-length')]).toEqual([200, '7']);
    expect(headers.get('content-type')).toBe('text/javascript; charset=utf-8');
    expect((await get('healthz')).headers.get('cache-control')).toBeNull();
  });
});

describe.each(lists)('the list %s', (path, all, ofClusters) => {
  test('has both namespaces for a reader of both, and only one for a reader of one', async () => {
    expect(await namesIn(path, readers.both)).toEqual(named(['shop', 'billing'], all));
    expect(await namesIn(path, readers.shop)).toEqual(named(['shop'], all));
  });

  test('has only the kinds that the reader may list', async () => {
    expect(await namesIn(path, readers.clustersOnly)).toEqual(named(['shop'], ofClusters));
  });

  test('is empty for a reader who may not list clusters', async () => {
    for (const reader of [readers.nobody, readers.getter, readers.allButClusters])
      expect(await namesIn(path, reader)).toEqual([]);
  });
});

test.each<[string, keyof typeof readers, boolean]>([
  ['backups?namespace=BILLING', 'shop', true],
  ['backups?namespace=absent', 'shop', true],
  ['backups', 'nobody', true],
  ['restores', 'allButClusters', true],
  ['backups?namespace=SHOP', 'shop', false],
  ['backups', 'shop', false],
])('%s tells the reader %s whether a right is missing: %s', async (path, reader, isMissing) => {
  expect(JSON.parse((await ask(path, readers[reader])).text).forbidden).toEqual(isMissing ? ['RaftCluster'] : []);
});

describe('one cluster', () => {
  test.each(ofOneCluster)('%s answers alike for one that is hidden and one that does not exist', async (route) => {
    const { status, text } = await ask(`${route}/SHOP/absent`, readers.shop);
    expect(status).toBe(404);
    for (const name of ['billing-cluster', 'billing-external']) {
      expect(await ask(`${route}/BILLING/${name}`, readers.shop)).toMatchObject({ status, text });
      expect((await ask(`${route}/BILLING/${name}`, readers.both)).status).toBe(200);
    }
    for (const reader of [readers.nobody, readers.getter, readers.allButClusters])
      expect(await ask(`${route}/SHOP/shop-cluster`, reader)).toMatchObject({ status, text });
  });

  test('comes with those objects around it that the reader may list', async () => {
    const around = 'cluster cluster-client compaction damage policy recovery restore snapshot store tidying';
    expect(await namesIn('cluster/SHOP/shop-cluster', readers.both)).toEqual(named(['shop'], around));
    expect(await namesIn('cluster/SHOP/shop-cluster', readers.clustersOnly)).toEqual([
      'shop-cluster',
      'shop-cluster-client',
    ]);
  });

  test('has a history that ends with its present size', async () => {
    const { samples } = await dataOf('history/SHOP/shop-cluster', readers.clustersOnly);
    expect(samples).toEqual([{ time: page.clock.now(), sizeBytes: 4242 }]);
  });

  test('tells of a bad backup only to those who may list snapshots', async () => {
    expect((await ask('clusters', readers.shop)).text).toContain('A backup is bad');
    expect((await ask('clusters', readers.clustersOnly)).text).not.toContain('A backup is bad');
  });
});

describe('numbers', () => {
  test('totals and counts leave out what is hidden, also when the rows are cut short', async () => {
    const { rows, total, counts } = await dataOf('clusters?rows=1', readers.shop);
    const counted = Object.values<number>(counts).reduce((sum, count) => sum + count);
    expect([rows.length, total, counted]).toEqual([1, 2, 2]);
  });

  test('a search does not say how many hidden objects match', async () => {
    expect((await dataOf('search?for=billing-damage', readers.both)).total).toBe(1);
    expect(await dataOf('search?for=billing-damage', readers.shop)).toEqual({ rows: [], total: 0 });
  });

  test('an operator that is starting says so, and not that there are no clusters', async () => {
    const starting = await servePage(server.connection, [shop.namespace]);
    const answer = await get('api/clusters', { [TOKEN_HEADER]: readers.both.token }, starting).finally(starting.stop);
    expect(answer).toMatchObject({ status: 503, text: '{"message":"The operator is starting."}' });
    expect(answer.headers.get('connection')).toBe('close');
  });
});

test('a right that is given or taken away counts after a minute, however often the reader asks', async () => {
  const reader = await shop.account('mover');
  const takeAway = await shop.allow(reader, { resources: ['raftclusters'] });
  const [before, after] = ['shop', 'billing'].map((prefix) => named([prefix], 'cluster external'));
  expect((await clustersOf(reader)).sort()).toEqual(before);
  await Promise.all([takeAway(), billing.allow(reader, { resources: ['raftclusters'] })]);
  await page.clock.advance(59_999);
  expect((await clustersOf(reader)).sort()).toEqual(before);
  await page.clock.advance(1);
  expect((await clustersOf(reader)).sort()).toEqual(after);
  expect((await ask('history/SHOP/shop-cluster', reader)).status).toBe(404);
});

describe('beside a cluster whose name begins alike', () => {
  let place: Place;
  let served: Served;
  let reader: Account;
  const read = async (path: string, { token } = reader) =>
    JSON.parse((await get(`api/${path}`, { [TOKEN_HEADER]: token }, served)).text).data;

  beforeAll(async () => {
    place = await Place.in(server, 'page-deleted');
    reader = await place.account('reader');
    const saved = { clusterName: 'payments', storeName: 'gone' };
    const complete = { completionTime: LONG_AGO, conditions: [condition('Complete', 'True', 'Done')] };
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await Promise.all([
      place.allow(reader, { resources: ['*'] }),
      place.put(kinds.cluster, 'payments-ledger', small),
      place.put(kinds.cluster, 'ledger-old', small).then(() => place.put(kinds.cluster, 'old', small)),
      place.put(kinds.policy, 'payments', { ...saved, schedule: '@daily' }),
      place.put(kinds.snapshot, 'saved', saved, complete),
      place.put(kinds.snapshot, 'misspelt', { ...saved, clusterName: 'never' }),
      place.put(persistentVolumeClaims, 'data-pruned-0', claim, undefined, { labels: podLabels('pruned', 'member') }),
    ]);
    served = await servePage(server.connection, [place.namespace]);
    await served.fill();
  });

  afterAll(() => served?.stop());

  test('a search has the exact name first', async () => {
    expect((await read('search?for=old')).rows.map(({ name }: Named) => name)).toEqual(['old', 'ledger-old']);
  });

  test('a deleted cluster is the first hit, and its policy leads to it too', async () => {
    expect((await read('search?for=payments')).rows.slice(0, 3)).toMatchObject([
      { kind: 'RaftCluster', name: 'payments', says: 'deleted' },
      { kind: 'RaftSnapshotPolicy', cluster: 'payments' },
      { name: 'payments-ledger' },
    ]);
  });

  test('the list of clusters has the deleted ones, but only for a reader of their namespace', async () => {
    expect((await read('clusters')).deleted).toEqual({ rows: [place.ref('payments'), place.ref('pruned')], total: 2 });
    expect((await read('clusters', readers.shop)).deleted).toEqual({ rows: [], total: 0 });
    expect(await read(`cluster/${place.namespace}/pruned`, readers.shop)).toBeUndefined();
  });

  test('the page of each says what to apply first', async () => {
    const readCure = async (name: string) => (await read(`cluster/${place.namespace}/${name}`)).cure;
    expect(await readCure('pruned')).toEqual({ words: expect.stringContaining('Apply its RaftCluster again') });
    expect(await readCure('payments')).toEqual({ words: expect.stringContaining('RaftSnapshotStore gone') });
  });
});

test('the events of a cluster include those of its policies and runs, and none of another cluster', async () => {
  const reader = await shop.account('of-events');
  await shop.allow(reader, { resources: ['*'] });
  await shop.allow(reader, { resources: ['events'], group: 'events.k8s.io' });
  const own = [
    'RaftCluster shop-cluster',
    'RaftRestore shop-restore',
    'RaftSnapshot shop-snapshot',
    'RaftSnapshotPolicy shop-policy',
  ];
  for (const [kind, name] of [...own, 'RaftCluster shop-external'].map((about) => about.split(' ')))
    await shop.create(events, name!, {
      regarding: { apiVersion, kind, ...shop.ref(name!) },
      eventTime: '2026-11-22T02:14:00.000000Z',
      type: 'Normal',
      reason: 'Done',
      action: 'Do',
      reportingController: 'raftsman.dev/test',
      reportingInstance: 'test',
    });
  const { rows } = await dataOf('events/SHOP/shop-cluster', reader);
  expect(rows.map(({ about }: { about: string }) => about).sort()).toEqual(own);
  expect(await dataOf('events/SHOP/shop-cluster', readers.clustersOnly)).toEqual({ related: [] });
});
