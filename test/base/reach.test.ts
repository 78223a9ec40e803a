import dns from 'node:dns';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, expect, jest, test } from '@jest/globals';
import { AzureStore } from '../../src/archives/stores/azure/azure.ts';
import { S3Store } from '../../src/archives/stores/s3/s3.ts';
import { awaitServers, probeServer } from '../../src/base/reach.ts';
import { startSingle } from '../etcd/single.ts';
import { newFolder } from '../setup/folder.ts';
import { freePort } from '../setup/ports.ts';
import { until } from '../setup/until.ts';
import { jobsOf } from '../tools/jobs/store-jobs.ts';

const servers: Server[] = [];
afterEach(() => {
  jest.restoreAllMocks();
  for (const server of servers.splice(0)) server.close();
});

async function listen(port: number, serve = (socket: Socket): unknown => socket.resume()) {
  const server = createServer((socket) => serve(socket.on('error', () => {}))).listen(port, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
}

/** No question leaves this process. Without `answer`, the DNS is silent. */
const mockDns = (answer?: Error | 'loopback') =>
  jest.spyOn(dns, 'lookup').mockImplementation(((_: string, __: object, done: (...result: unknown[]) => void) => {
    if (answer)
      setImmediate(() => (answer === 'loopback' ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(answer)));
  }) as never);

test('the step that fails is named', async () => {
  const [closed, silent] = [await freePort(), await freePort()];
  await listen(silent);
  expect(await probeServer(`https://127.0.0.1:${silent}`)).toBeUndefined();
  expect(await probeServer(`https://127.0.0.1:${silent}`, { triesTls: true, stepMs: 2_000 })).toContain(
    'TLS handshake',
  );
  mockDns('loopback');
  expect(await probeServer(`http://a.test:${closed}`)).toMatch(/connection to a.test:\d+ was refused.*NetworkPolicy/);
  mockDns(Object.assign(new Error(), { code: 'ENOTFOUND' }));
  expect(await probeServer('http://a.test')).toBe('the DNS does not know the name a.test');
  mockDns();
  expect(await probeServer('http://a.test', { stepMs: 10 })).toContain('the name a.test was not resolved in time');
});

test('a store names a silent DNS, and not its server', async () => {
  mockDns();
  const [endpoint, patience] = ['http://store.test', { idleMs: 20, pauseMs: 1, completionMs: 20 }];
  const credentials = { accessKeyId: 'in-tests', secretAccessKey: 'in-tests' };
  const stores = [
    new S3Store({ bucket: 'snaps', endpoint, forcePathStyle: true }, { credentials, patience }),
    new AzureStore(
      { account: 'tests', container: 'snaps', endpoint },
      { AZURE_STORAGE_KEY: 'aW4gdGVzdHM=' },
      undefined,
      patience,
    ),
  ];
  await Promise.all(
    stores.map((store) =>
      expect(store.head('a').finally(() => store.close())).rejects.toThrow(
        "store.test was not resolved in time: check the cluster's DNS",
      ),
    ),
  );
});

test('the wait ends with a majority, and with the reason if no server was reached', async () => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const urls = ports.map((port) => `http://127.0.0.1:${port}`);
  expect(await awaitServers(urls, { withinMs: 2_000 })).toContain('was refused');
  for (const port of ports.slice(1)) await listen(port);
  expect(await awaitServers(urls)).toBeUndefined();
});

test('a Job whose pod is refused at first takes its snapshot in the same pod', async () => {
  const [member, port] = [await startSingle(), await freePort()];
  const asked = jest.spyOn(dns, 'lookup');
  const pod = { KUBERNETES_SERVICE_HOST: '127.0.0.1', RAFTSMAN_STORE_MOUNT: newFolder() };
  const saving = jobsOf(
    { volume: { claimName: 'a' } },
    pod,
    newFolder(),
  )({ verb: 'save', endpoints: [`http://localhost:${port}`], key: 'a' });
  try {
    await until(async () => asked.mock.calls.filter(([name]) => name === 'localhost').length >= 3);
    await listen(port, (socket) =>
      socket.pipe(connect(Number(new URL(member.url).port), '127.0.0.1').on('error', () => {})).pipe(socket),
    );
    expect(await saving).toMatchObject({ status: 0, outcome: { revision: 1 } });
  } finally {
    await member.close();
  }
});
