import { once } from 'node:events';
import { afterEach, expect, test } from '@jest/globals';
import { BufferedRequests } from '../../../src/etcd/http2/buffered-requests.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { stream } from '../../../src/etcd/routes.ts';
import { Unread } from '../../../src/etcd/unread.ts';
import { defaultLimits, maxMessageBytesOf } from '../../../src/etcd/validate.ts';
import { until } from '../../setup/until.ts';
import { ask, begin, check, clientOf, endAll, framed, messageOf, serve } from './clients.ts';

afterEach(endAll);

test.each([defaultLimits.requestBytes, 10 << 20])(
  'the windows hold a request of the largest size: %d',
  async (requestBytes) => {
    const limits = { ...defaultLimits, requestBytes };
    const client = await clientOf(await serve({ limits }));
    await ask(client);
    expect(client.remoteSettings.initialWindowSize).toBeGreaterThanOrEqual(maxMessageBytesOf(limits) + 5);
    expect(client.state.remoteWindowSize).toBeGreaterThan(maxMessageBytesOf(limits));
  },
);

const name = 'x'.repeat(1_000_000);
const whole = framed(messageOf(name));
const paused = stream(methods.watch, (call) => call.pause!());

test.each([
  ['an incomplete message', {}, whole.subarray(0, -1)],
  ['a whole message without an end', {}, whole],
  ['a stream that is paused', { ':path': methods.watch.path }, whole],
])('many clients together hold a limited amount of memory, and keep no other out: %s', async (_, headers, body) => {
  const server = await serve({ routes: [check, paused], unread: new Unread(4 << 20) });
  const ended: unknown[] = [];
  for (let n = 0; n < 20; n++) {
    const request = begin(await clientOf(server), headers);
    void once(request, 'response').then(
      ([answer]) => ended.push(answer['grpc-status']),
      () => {},
    );
    request.write(body);
  }
  await until('only four are left', async () => ended.length >= 16);
  expect(new Set(ended)).toEqual(new Set(['8']));
  const client = await clientOf(server);
  for (let n = 0; n < 6; n++) expect(await ask(client, name)).toMatchObject({ status: '0', value: name.length });
});

test('the request that has waited longest is ended first, and one that is done does not count', () => {
  const evicted: string[] = [];
  const holder = (name: string) => ({ evict: () => void evicted.push(name) });
  const [done, old, young] = [holder('done'), holder('old'), holder('young')];
  const held = new BufferedRequests(10);
  held.set(done, 9);
  held.set(old, 1);
  held.set(done, 0);
  held.set(young, 8);
  held.set(old, 2);
  expect(evicted).toEqual([]);
  held.set(young, 9);
  expect(evicted).toEqual(['old']);
});
