import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:https';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { S3Store } from '../../../../src/archives/stores/s3/s3.ts';
import { proxyFrom } from '../../../../src/base/proxy.ts';
import { issueLeaf, newAuthority } from '../../../../src/operator/tls/x509.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { newFolder } from '../../../setup/folder.ts';
import { parseOutcome, toArguments } from '../../../tools/jobs/job-arguments.ts';
import { sampleState, stream } from '../../format/samples.ts';
import { type ConnectProxy, startConnectProxy } from '../connect-proxy.ts';
import { listing } from './s3-stand-in.ts';

/** Tests connections to a bucket with private CAs and through proxies. */

const hour = 3_600_000;
const lifetime = { notBefore: Date.now() - hour, notAfter: Date.now() + hour };
const ca = newAuthority('company', lifetime);
const host = 's3.company.example';
const credentials = { accessKeyId: 'in-tests', secretAccessKey: 'in-tests' };
const trust = { ca: { configMap: { name: 'company-ca', key: 'ca.crt' } } };
const authorities = async () => Buffer.from(ca.certificate);

let server: Server;
let port: number;
let uploaded = 0;
const proxies: ConnectProxy[] = [];
const stores: S3Store[] = [];

beforeAll(async () => {
  const { certificate, key } = issueLeaf(
    ca,
    { commonName: 's3', hosts: [host, 'localhost'], usages: ['server'] },
    lifetime,
  );
  server = createServer({ cert: certificate, key }, (request, response) => {
    request.on('data', (chunk: Buffer) => {
      if (request.method === 'PUT') uploaded += chunk.length;
    });
    request.on('end', () => {
      const isPut = request.method === 'PUT';
      response.writeHead(200, isPut ? { etag: '"e"' } : {}).end(isPut ? '' : listing);
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  port = (server.address() as { port: number }).port;
});
afterEach(async () => {
  for (const store of stores.splice(0)) store.close();
  for (const proxy of proxies.splice(0)) await proxy.close();
  for (const name of ['HTTPS_PROXY']) delete process.env[name];
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

async function throughProxy(user?: string) {
  const proxy = await startConnectProxy(port, user);
  proxies.push(proxy);
  return proxy;
}

function open(endpoint: string, more: object, read: (() => Promise<Uint8Array | undefined>) | undefined = authorities) {
  const store = new S3Store(
    { bucket: 'snaps', endpoint, forcePathStyle: true, ...more },
    { credentials, authorities: read },
  );
  stores.push(store);
  return store;
}

describe('a server with a certificate of a private CA', () => {
  test('is trusted if spec.s3.ca names that CA, and only then', async () => {
    const endpoint = `https://localhost:${port}`;
    await open(endpoint, trust).check();
    await expect(open(endpoint, {}).check()).rejects.toThrow('name that CA in spec.s3.ca');
    await expect(open(endpoint, trust, async () => undefined).check()).rejects.toMatchObject({
      code: 'STORE_SPEC_INVALID',
      message: expect.stringContaining('spec.s3.ca: ConfigMap company-ca, key ca.crt, does not exist'),
    });
  });
});

test('is trusted in a Job, which finds the certificates where its pod mounts them', async () => {
  const folder = newFolder();
  const log = join(folder, 'termination');
  const s3 = { bucket: 'snaps', endpoint: `https://localhost:${port}`, forcePathStyle: true, ...trust };
  const environment = {
    RAFTSMAN_STORE: JSON.stringify({ s3 }),
    RAFTSMAN_STORE_CA: folder,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const check = async () => {
    await runJob(toArguments({ verb: 'check', prefix: 'team/' }), environment, { stdout: () => {}, stderr: () => {} });
    return parseOutcome('check', await readFile(log, 'utf8'));
  };

  expect(await check()).toMatchObject({
    error: { message: expect.stringContaining('spec.s3.ca: ConfigMap company-ca, key ca.crt, does not exist') },
  });
  await writeFile(join(folder, 'ca.crt'), ca.certificate);
  expect(await check()).toEqual({ contents: { count: 0, bytes: 0, changesBytes: 0, pages: 0 } });
});

describe('a proxy', () => {
  test('carries all requests to a server that only it can reach, large archives too', async () => {
    const proxy = await throughProxy();
    const store = open(`https://${host}`, { ...trust, proxy: { url: proxy.url } });
    await store.check();
    uploaded = 0;
    await store.put('k', stream(sampleState(5_000_000)));
    expect(uploaded).toBe(5_000_000);
    expect(new Set(proxy.asked)).toEqual(new Set([`CONNECT ${host}:443`]));
  });

  test('is not used for the hosts in spec.s3.proxy.noProxy', async () => {
    const proxy = await throughProxy();
    await open(`https://localhost:${port}`, { ...trust, proxy: { url: proxy.url, noProxy: ['localhost'] } }).check();
    expect(proxy.asked).toEqual([]);
  });

  test('may require a user, and is named when it refuses', async () => {
    const proxy = await throughProxy('me:p@ss');
    const url = proxy.url.replace('//', '//me:p%40ss@');
    await open(`https://${host}`, { ...trust, proxy: { url } }).check();
    await expect(open(`https://${host}`, { ...trust, proxy: { url: proxy.url } }).check()).rejects.toThrow(
      'The proxy blocks this: check spec.s3.proxy',
    );
    const wrong = open(`https://${host}`, { ...trust, proxy: { url: proxy.url.replace('//', '//me:hunter2@') } });
    expect(inspect(await wrong.check().catch((error) => error), { depth: 9 })).toMatch(/^(?!.*hunter2).*proxy blocks/s);
  });

  test('comes from the environment if the store names none, and is never used for this machine itself', async () => {
    const proxy = await throughProxy();
    process.env['HTTPS_PROXY'] = proxy.url;
    await open(`https://${host}`, trust).check();
    expect(proxy.asked).toEqual([`CONNECT ${host}:443`]);
    await open(`https://localhost:${port}`, trust).check();
    expect(proxy.asked).toHaveLength(1);
  });

  test('understands networks and domains, as other programs for Kubernetes do', () => {
    const exceptions = (noProxy: readonly string[], server?: string) =>
      proxyFrom({ url: 'http://proxy', noProxy: [...noProxy] }, {}, server)?.NO_PROXY?.split(',');
    expect(exceptions(['10.0.0.0/8', '192.168.7.9/23', '1.2.3.4/32', '0.0.0.0/0'])).toEqual([
      '10.0.0.0-10.255.255.255',
      '192.168.6.0-192.168.7.255',
      '1.2.3.4-1.2.3.4',
      '0.0.0.0-255.255.255.255',
    ]);
    const environment = { https_proxy: 'http://small', HTTPS_PROXY: 'http://large', NO_PROXY: 'a.org' };
    expect(proxyFrom(undefined, environment, undefined)).toEqual({
      HTTPS_PROXY: 'http://large',
      NO_PROXY: 'a.org,.a.org,localhost,.localhost,127.0.0.0-127.255.255.255,::1',
    });
    expect(proxyFrom(undefined, { NO_PROXY: 'a.org' }, undefined)).toBeUndefined();
    const networks = ['fd00::/8', '2001:db8::/129', 'fe80::/x'];
    expect(exceptions(networks, 'http://[FD12:0::5]:9000')).toEqual(['fd12::5', 'fe80::/x']);
    for (const other of ['http://[fc00::5]:9000', 'http://10.0.0.1', 'https://s3.fd00.example', undefined])
      expect(exceptions(networks, other)).toEqual(['fe80::/x']);
    expect(exceptions([' example.org', '.svc', '*.x', 's3:9000', '::1'])).toEqual([
      'example.org',
      '.example.org',
      '.svc',
      '*.x',
      's3:9000',
      '::1',
    ]);
  });
});
