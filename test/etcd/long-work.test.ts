/** A client sends pings while its member works on a long request. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, jest, test } from '@jest/globals';
import { EtcdClient } from '../../src/etcd/client.ts';
import { defaultKeepalive } from '../../src/etcd/keepalive.ts';
import { methods } from '../../src/etcd/methods.ts';
import { unary } from '../../src/etcd/routes.ts';
import { serveEtcd } from '../../src/etcd/server.ts';

/**
 * Four pings that come too early end a connection. The client sends one every 7 seconds, so that would happen after 28
 * seconds.
 */
const workSeconds = 60;

test('a long defragmentation is not ended by --grpc-keepalive-min-time', async () => {
  const header = undefined;
  const [begun, done] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const work = async () => {
    begun.resolve();
    await done.promise;
    return { header };
  };
  // Only the timers are simulated: the connection is real.
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });
  const server = await serveEtcd({
    listen: ['http://127.0.0.1:0'],
    routes: [unary(methods.defragment, work)],
    keepalive: { ...defaultKeepalive, minTimeMs: 300_000 },
  });
  const client = new EtcdClient({ endpoints: server.urls, deadlineMs: 120_000 });
  try {
    const answer = client.defragment();
    answer.catch(() => {});
    await begun.promise;
    for (let second = 0; second < workSeconds; second++) {
      jest.advanceTimersByTime(1_000);
      // Enough turns for a ping and its answer.
      for (let turns = 0; turns < 20; turns++) await turn();
    }
    done.resolve();
    await expect(answer).resolves.toEqual({ header });
  } finally {
    jest.useRealTimers();
    client.close();
    await server.close();
  }
});
