/**
 * Sends the same HTTP requests to a real etcd and to an embedded member. Status, content type and body must be alike.
 */

import { Client, credentials, type MethodDefinition } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { healthMethods, methods } from '../../src/etcd/methods.ts';
import { TestCluster } from '../member/members.ts';
import { until } from '../setup/until.ts';
import { ownStorageVersion, type RealEtcd, startEtcd } from './real-etcd.ts';

let etcd: RealEtcd;
let ours: TestCluster;
beforeAll(async () => {
  [etcd, ours] = await Promise.all([startEtcd(), TestCluster.create(1).then((cluster) => cluster.start())]);
  await until(async () =>
    (await (await fetch(`${etcd.url}/version`)).text()).includes(`"storage":"${ownStorageVersion}"`),
  );
});
afterAll(() => Promise.all([etcd?.stop(), ours?.end()]));

/** These differ between any two clusters, and no client relies on them. */
const differing = new Set([
  'cluster_id',
  'member_id',
  'raft_term',
  'hash',
  'ID',
  'leader',
  'name',
  'peerURLs',
  'clientURLs',
]);
const own = new Set(['raftIndex', 'raftAppliedIndex', 'raftTerm', 'dbSize', 'dbSizeInUse', 'version', 'etcdserver']);

function comparable(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(comparable);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      differing.has(key) || own.has(key) ? typeof inner : comparable(inner),
    ]),
  );
}

async function ask(url: string, [method, path, body, headers]: Request) {
  const response = await fetch(url + path, {
    method,
    headers: headers ?? {},
    body: method === 'POST' ? (typeof body === 'string' ? body : JSON.stringify(body ?? {})) : null,
  });
  const text = await response.text();
  let answer: unknown = text;
  try {
    // Streams have one message in each line.
    answer = text
      .trimEnd()
      .split('\n')
      .map((line) => comparable(JSON.parse(line)));
  } catch {}
  return { status: response.status, type: response.headers.get('content-type'), answer };
}

type Request = readonly [method: string, path: string, body?: unknown, headers?: Record<string, string>];

const key = (text: string): string => Buffer.from(text).toString('base64');
const compare = (version: string) => ({ key: key('a'), target: 'VERSION', version });

describe('one request after the other', () => {
  test.each<Request>([
    ['GET', '/health'],
    ['GET', '/health?serializable=true&exclude=NOSPACE'],
    ['POST', '/health'],
    ['GET', '/version'],
    ['POST', '/version'],
    ['GET', '/livez'],
    ['GET', '/readyz'],
    ['GET', '/readyz/linearizable_read'],
    ['GET', '/'],
    ['GET', '/health/'],
    ['OPTIONS', '/v3/kv/put'],
    ['GET', '/v3/kv/range'],
    ['POST', '/v3/kv/nothing'],
    ['POST', '/v3/kv/put', { key: key('a'), value: key('1') }],
    ['POST', '/v3/kv/put', { key: key('a'), value: key('2'), prev_kv: true }],
    ['POST', '/v3/kv/put', { key: key('a'), prevKv: true, nothing: 5 }],
    ['POST', '/v3beta/kv/range', { key: key('a') }],
    ['POST', '/v3/kv/range', { key: key('a'), limit: '5', sort_order: 'DESCEND', keys_only: true }],
    ['POST', '/v3/kv/range', { key: key('a'), sort_order: 'NO_SUCH_ORDER' }],
    ['POST', '/v3/kv/range', { key: key('a'), sort_order: 7 }],
    ['POST', '/v3/kv/range', { key: key('a'), revision: 1000 }],
    ['POST', '/v3/kv/range', '{"key":"YQ=="} and more'],
    ['POST', '/v3/kv/range', ''],
    ['POST', '/v3/kv/range', { key: key('a') }, { 'grpc-metadata-hasleader': 'true' }],
    ['POST', '/v3/kv/put', { key: key('a'), lease: '77' }],
    ['POST', '/v3/kv/put', { value: key('a') }],
    ['POST', '/v3/kv/put', { key: key('a'), value: key('v'.repeat(1_600_000)) }],
    ['POST', '/v3/kv/put', { key: key('a'), value: key('v'.repeat(2_200_000)) }],
    ['POST', '/v3/kv/txn', { compare: [compare('3')], success: [{ request_put: { key: key('b') } }] }],
    ['POST', '/v3/kv/txn', { compare: [compare('0')], failure: [{ requestRange: { key: key('a') } }] }],
    ['POST', '/v3/kv/txn', { success: [{ request_put: { key: key('b') } }, { request_put: { key: key('b') } }] }],
    ['POST', '/v3/kv/deleterange', { key: key('a'), prev_kv: true }],
    ['POST', '/v3/kv/compaction', { revision: 3 }],
    ['POST', '/v3/kv/compaction', { revision: 2 }],
    ['POST', '/v3/cluster/member/list'],
    ['POST', '/v3/cluster/member/remove', { ID: '5' }],
    ['POST', '/v3/maintenance/hash'],
    ['POST', '/v3/maintenance/alarm'],
    ['POST', '/v3/maintenance/downgrade', { version: '3.5' }],
    ['POST', '/v3/maintenance/downgrade', { version: '3.4.0' }],
    ['POST', '/v3/maintenance/downgrade', { version: 'older' }],
    ['POST', '/v3/maintenance/downgrade', { action: 'CANCEL' }],
    ['POST', '/v3/lease/grant', { ID: '77', TTL: '1000' }],
    ['POST', '/v3/lease/grant', { ID: 77, TTL: 1000 }],
    ['POST', '/v3/lease/grant', { TTL: '9223372036854775807' }],
    ['POST', '/v3/kv/put', { key: key('leased'), lease: '77' }],
    ['POST', '/v3/lease/timetolive', { ID: '77', keys: true }],
    ['POST', '/v3/kv/lease/timetolive', { ID: '78' }],
    ['POST', '/v3/lease/keepalive', '{"ID":77}{"ID":"78"}'],
    ['POST', '/v3/lease/leases'],
    ['POST', '/v3/kv/lease/revoke', { ID: '77' }],
    ['POST', '/v3/lease/revoke', { ID: '77' }],
    ['POST', '/v3/auth/status'],
    ['POST', '/v3/auth/authenticate', { name: 'a', password: 'b' }],
  ])('%s %s', async (...request) => {
    const [theirs, answer] = [await ask(etcd.url, request), await ask(ours.members[0]!.clientUrl, request)];
    expect(answer).toEqual(theirs);
  });
});

/** All answers of a call over gRPC without a user, or its error. */
function grpc<Q, R>(url: string, method: MethodDefinition<Q, R>, request: Q): Promise<unknown> {
  const client = new Client(url.replace('http://', ''), credentials.createInsecure());
  const { path, requestSerialize, responseDeserialize } = method;
  return new Promise((resolve) => {
    const answers: unknown[] = [];
    const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
    call.on('data', (answer: R) => {
      answers.push(comparable(answer));
      // This stream never ends by itself.
      if (method === (healthMethods.watch as unknown)) call.cancel();
    });
    call.on('error', ({ code, details }: { code?: number; details?: string }) => resolve({ answers, code, details }));
    call.on('end', () => resolve({ answers }));
  }).finally(() => client.close());
}

describe('over gRPC', () => {
  const range = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
  test.each<[string, MethodDefinition<unknown, unknown>, unknown]>([
    ['the health of the server', healthMethods.check as never, { service: '' }],
    ['the health of an unknown service', healthMethods.check as never, { service: 'etcdserverpb.KV' }],
    ['the health of all', healthMethods.list as never, {}],
    ['a watch of the health', healthMethods.watch as never, { service: '' }],
    ['a watch of the health of an unknown service', healthMethods.watch as never, { service: 'x' }],
    ['too large a message', methods.put as never, { key: range.key, value: Buffer.alloc(2_200_000), lease: '0' }],
    ['too large a request', methods.put as never, { key: range.key, value: Buffer.alloc(1_600_000), lease: '0' }],
  ])('%s', async (_, method, request) => {
    const [theirs, answer] = [
      await grpc(etcd.url, method, request),
      await grpc(ours.members[0]!.clientUrl, method, request),
    ];
    expect(answer).toEqual(theirs);
  });
});

test('a watch over JSON gets past and new events, one line for each answer', async () => {
  const watched = async (url: string): Promise<unknown[]> => {
    const put = await ask(url, ['POST', '/v3/kv/put', { key: key('w'), value: key('before') }]);
    const [{ header }] = put.answer as [{ header: { revision: string } }];
    const watch = JSON.stringify({ create_request: { key: key('w'), start_revision: header.revision, prev_kv: true } });
    const response = await fetch(`${url}/v3/watch`, { method: 'POST', body: watch });
    const lines: unknown[] = [];
    let rest = '';
    for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
      const parts = (rest + chunk).split('\n');
      rest = parts.pop()!;
      lines.push(...parts.map((line) => comparable(JSON.parse(line))));
      if (lines.length === 2) await ask(url, ['POST', '/v3/kv/put', { key: key('w'), value: key('after') }]);
      if (lines.length === 3) break;
    }
    return lines;
  };
  expect(await watched(ours.members[0]!.clientUrl)).toEqual(await watched(etcd.url));
});

test('users sign in over JSON, and their later requests have their rights', async () => {
  const asRoot: { [url: string]: string } = {};
  const both = async (path: string, body: unknown = {}) => {
    const answers = [];
    for (const url of [etcd.url, ours.members[0]!.clientUrl]) {
      const token = asRoot[url];
      answers.push(await ask(url, ['POST', path, body, token === undefined ? {} : { authorization: token }]));
    }
    expect([path, answers[1]]).toEqual([path, answers[0]]);
    return answers[0]!.status;
  };
  await both('/v3/auth/enable');
  await both('/v3/auth/user/add', { name: 'root', password: 'secret' });
  await both('/v3/auth/role/add', { name: 'root' });
  await both('/v3/auth/user/grant', { user: 'root', role: 'root' });
  await both('/v3/auth/user/get', { name: 'root' });
  await both('/v3/auth/role/grant', {
    name: 'root',
    perm: { permType: 'READWRITE', key: key('a'), range_end: key('b') },
  });
  await both('/v3/auth/role/get', { role: 'root' });
  expect(await both('/v3/auth/enable')).toBe(200);
  await both('/v3/kv/range', { key: key('a') });
  await both('/v3/maintenance/hash');
  await both('/v3/auth/authenticate', { name: 'root', password: 'wrong' });
  for (const url of [etcd.url, ours.members[0]!.clientUrl]) {
    const body = JSON.stringify({ name: 'root', password: 'secret' });
    const response = await fetch(`${url}/v3/auth/authenticate`, { method: 'POST', body });
    asRoot[url] = ((await response.json()) as { token: string }).token;
  }
  expect(await both('/v3/kv/range', { key: key('a') })).toBe(200);
  expect(await both('/v3/maintenance/hash')).toBe(200);
  for (const url of Object.keys(asRoot)) asRoot[url] = 'nobody.1';
  await both('/v3/kv/range', { key: key('a') });
});
