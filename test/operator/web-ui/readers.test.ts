/**
 * What the page makes of the API server's answers, and how long it remembers them. The answers are scripted here, since
 * a real server neither fails on demand nor counts questions. `rights.integration.test.ts` asks a real one.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { afterEach, expect, test } from '@jest/globals';
import { raftCluster, raftSnapshot } from '../../../src/api/kinds.ts';
import { Readers } from '../../../src/operator/web-ui/readers.ts';
import { manualClock } from '../../base/manual-clock.ts';

interface Attributes {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly namespace: string;
}

const endings: (() => void)[] = [];
afterEach(() => {
  for (const end of endings.splice(0)) end();
});

/**
 * `decide` returns the status of a review, or the HTTP status of a failure. Tokens that begin with `bad` are refused.
 */
async function scripted(decide: (asked: Attributes, token: string) => object | number) {
  const asked: Attributes[] = [];
  const refused = new Set<string>();
  const server = createServer(async (request, response) => {
    const token = request.headers.authorization?.replace('Bearer ', '') ?? '';
    const attributes = ((await json(request)) as { spec?: { resourceAttributes: Attributes } }).spec
      ?.resourceAttributes;
    if (attributes) asked.push(attributes);
    const isRefused = token.startsWith('bad') || refused.has(token);
    const status = isRefused ? 401 : attributes ? decide(attributes, token) : { userInfo: { username: token } };
    response.writeHead(typeof status === 'number' ? status : 201, { 'content-type': 'application/json' });
    response.end(JSON.stringify(typeof status === 'number' ? {} : { metadata: {}, status }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  endings.push(() => server.close().closeAllConnections());
  const clock = manualClock();
  const connection = {
    server: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`),
    namespace: 'default',
    credentials: async () => ({ headers: { authorization: 'Bearer operator' }, tls: {} }),
    forget() {},
  };
  const readers = new Readers(connection, clock);
  const signIn = async (token: string) => {
    const reader = readers.of(token)!;
    await reader.name;
    return reader;
  };
  return { readers, signIn, clock, asked, refused };
}

test.each([
  [{ allowed: true }, true],
  [{ allowed: false }, false],
  [{ allowed: false, denied: true }, false],
  [{ evaluationError: 'a role is missing' }, false],
])('the answer %j lets a reader list: %s', async (status, may) => {
  const reader = await (await scripted(() => status)).signIn('ann');
  expect(await reader.mayList(raftCluster, 'shop')).toBe(may);
  expect([...(await reader.among(raftCluster, new Set(['shop'])))]).toEqual(may ? ['shop'] : []);
});

test('a right counts for one reader, one kind and one namespace', async () => {
  const { signIn, asked } = await scripted(({ resource, namespace }, token) => ({
    allowed: `${token} ${resource} ${namespace}` === 'ann raftclusters shop',
  }));
  const [ann, bob] = [await signIn('ann'), await signIn('bob')];
  expect(await ann.mayList(raftCluster, 'shop')).toBe(true);
  expect(asked.at(-1)).toEqual({ verb: 'list', group: 'raftsman.dev', resource: 'raftclusters', namespace: 'shop' });
  expect(await ann.mayList(raftCluster, 'billing')).toBe(false);
  expect(await ann.mayList(raftSnapshot, 'shop')).toBe(false);
  expect(await bob.mayList(raftCluster, 'shop')).toBe(false);
});

const many = new Set(Array.from({ length: 20 }, (_, at) => `team-${at}`));

test('a reader of all namespaces costs one question', async () => {
  const { signIn, asked } = await scripted(({ namespace }) => ({ allowed: namespace === '' }));
  const reader = await signIn('ann');
  expect(await reader.among(raftCluster, many)).toEqual(many);
  expect(await reader.mayList(raftCluster, 'shop')).toBe(true);
  expect(asked).toHaveLength(1);
});

test('for another reader, each namespace is asked about once, also by requests at the same time', async () => {
  const { signIn, asked } = await scripted(({ namespace }) => ({ allowed: namespace.endsWith('3') }));
  const reader = await signIn('ann');
  const own = new Set(['team-3', 'team-13']);
  expect(await Promise.all([reader.among(raftCluster, many), reader.among(raftCluster, many)])).toEqual([own, own]);
  expect(asked.map(({ namespace }) => namespace).sort()).toEqual(['', ...many].sort());
});

test('a question that fails allows nothing, and is asked again', async () => {
  let answer: object | number = 403;
  const reader = await (await scripted(() => answer)).signIn('ann');
  await expect(reader.mayList(raftCluster, 'shop')).rejects.toMatchObject({ status: 403 });
  answer = { allowed: true };
  expect(await reader.mayList(raftCluster, 'shop')).toBe(true);
});

test('a token that has expired is refused after a minute', async () => {
  const { signIn, clock, refused } = await scripted(() => ({ allowed: true }));
  const reader = await signIn('ann');
  refused.add('ann');
  await clock.advance(59_999);
  expect(await signIn('ann')).toBe(reader);
  await clock.advance(1);
  await expect(signIn('ann')).rejects.toMatchObject({ status: 401 });
  // A request that began in that minute can still end.
  refused.clear();
  expect(await reader.mayList(raftCluster, 'shop')).toBe(true);
});

test('a hundred readers have a place for a minute, and a wrong token takes none', async () => {
  const { readers, signIn, clock } = await scripted(() => ({ allowed: true }));
  await expect(signIn('bad')).rejects.toMatchObject({ status: 401 });
  for (let count = 0; count < 100; count++) await signIn(`reader-${count}`);
  expect(readers.of('late')).toBeUndefined();
  expect(await readers.of('reader-0')?.name).toBe('reader-0');
  await clock.advance(60_000);
  expect(await readers.of('late')?.name).toBe('late');
});
