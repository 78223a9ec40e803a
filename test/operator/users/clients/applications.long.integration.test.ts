/** The manual's recipes with the Secrets of RaftClients, and what becomes of those Secrets over time. */
import { spawn } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { newSigningKey } from '../../../../hack/kubernetes/certificates.ts';
import { run } from '../../../../hack/kubernetes/command.ts';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { silent } from '../../../../hack/kubernetes/progress.ts';
import { unpackReady } from '../../../../hack/kubernetes/ready.ts';
import { type Secret, secrets } from '../../../../src/kube/kinds.ts';
import { certificatesOf, textAt } from '../../../../src/operator/tls/inspect-secret.ts';
import { nodePackages, pythonPackages } from '../../../clients/packages.ts';
import { pageOf } from '../../../e2e/pages.ts';
import { newFolder } from '../../../setup/folder.ts';
import { freePort } from '../../../setup/ports.ts';
import { until } from '../../../setup/until.ts';
import { type Ground, kinds, type Plane, plane } from '../../resources/plane.ts';
import { use } from './application.ts';
import { codeOf, standInService } from './manual-code.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('applications');
});
afterAll(() => server?.stop());

const DAY = 86_400_000;
const users = { enabled: true };
const [embedded, etcd] = [
  { type: 'Embedded', embedded: { users } },
  { type: 'Etcd', version: versions.etcd, etcd: { users } },
];

async function createCluster(ground: Ground, engine: object, more = {}) {
  await ground.create(kinds.cluster, 'c', { replicas: 1, storage: { size: '64Mi' }, engine, ...more });
  await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'Enabled' });
}

async function declare(
  ground: Ground,
  name: string,
  prefix: string,
  permission = 'ReadWrite',
  authentication?: string,
) {
  await ground.create(kinds.client, name, { cluster: { name: 'c' }, access: [{ prefix, permission }], authentication });
  await ground.condition(kinds.client, name, 'Ready', { status: 'True' });
  return (await ground.get(secrets, name))!;
}

/** Resolves to the status and the body. */
function post({ node }: Ground, secret: Secret, path: string, body: object, headers = {}): Promise<string> {
  const [ca, cert, key] = ['ca.crt', 'tls.crt', 'tls.key'].map((item) => textAt(secret, item));
  const options = { method: 'POST', ca, cert, key, servername: 'c-client', headers, agent: false };
  return new Promise((resolve, reject) => {
    request(`${node.endpoint('c-0', 'https')}/v3/${path}`, options, async (answer) =>
      resolve(`${answer.statusCode} ${await text(answer)}`),
    )
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

async function signIn(ground: Ground, secret: Secret) {
  const user = { name: textAt(secret, 'username'), password: textAt(secret, 'password') };
  return { authorization: JSON.parse((await post(ground, secret, 'auth/authenticate', user)).slice(4)).token };
}

async function askCoreDns(values: string, env: NodeJS.ProcessEnv, name: string) {
  const [file, port] = [join(newFolder(), 'Corefile'), await freePort()];
  const [{ zones, plugins }] = parse(values).servers;
  // The other plugins only answer the chart's probes, on fixed ports.
  const { configBlock } = plugins.find((one: { name: string }) => one.name === 'etcd');
  writeFileSync(file, `${zones[0].zone}:${port} {\nbind 127.0.0.1\netcd {\n${configBlock}\n}\n}\n`);
  // The CoreDNS that Go builds for nodes lacks the plugin for etcd.
  const child = spawn(join((await unpackReady(silent))!, 'coredns'), ['-conf', file], { env, stdio: 'ignore' });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  return until('CoreDNS to answer', () => resolver.resolve4(name)).finally(() => child.kill('SIGKILL'));
}

/** Resolves to the name of the leader. */
async function runPatroni(secret: Secret, host: string): Promise<string> {
  const env: NodeJS.ProcessEnv = {
    PATH: process.env['PATH'],
    PYTHONPATH: await pythonPackages('patroni'),
    PATRONI_SCOPE: 'pg',
    PATRONI_NAME: 'pg-0',
  };
  for (const { name, value, valueFrom } of parse(codeOf('Patroni', secret)).env)
    env[name] = value ?? (valueFrom.secretKeyRef.key === 'address' ? host : textAt(secret, valueFrom.secretKeyRef.key));
  return (await run('python3', [join(import.meta.dirname, '../../../clients/patroni/lead.py')], { env })).trim();
}

test.concurrent.each([embedded, etcd])('$type: JSON needs a token, and the recipes of the manual work', (engine) =>
  server.on(`recipes-${engine.type.toLowerCase()}`, async (ground) => {
    await createCluster(ground, engine);
    const json = await declare(ground, 'json', '/skydns/', 'ReadWrite', 'Password');
    const [api, dns] = [await declare(ground, 'api', '/shop/'), await declare(ground, 'dns', '/skydns/', 'Read')];
    const token = await signIn(ground, json);
    const record = { key: btoa('/skydns/org/example/www'), value: btoa('{"host":"192.0.2.7"}') };
    const refused = /user name is empty|permission denied|user name not found|CommonName/;
    for (const accept of [{}, { accept: '*/*' }]) {
      const signed = { ...accept, ...token };
      expect(await post(ground, json, 'kv/put', record, signed)).toMatch(/^200/);
      expect(await post(ground, json, 'kv/range', { key: btoa('/shop/') }, signed)).toMatch(/permission denied/);
      expect(await post(ground, json, 'maintenance/snapshot', {}, signed)).toMatch(/permission denied/);
      for (const secret of [json, api]) {
        expect(await post(ground, secret, 'kv/put', record, accept)).toMatch(refused);
        expect(await post(ground, secret, 'kv/range', { key: record.key }, accept)).toMatch(refused);
        expect(await post(ground, secret, 'maintenance/snapshot', {}, accept)).toMatch(refused);
      }
    }

    const service = await standInService(ground);
    const { port } = service;
    try {
      const env = { ENDPOINTS: `https://localhost:${port}` };
      const options = { env, cwd: await nodePackages(), input: codeOf('Node', api) };
      expect((await run(process.execPath, ['--input-type=module'], options)).trim()).toBe('3');
      const patroni = await declare(ground, 'patroni', '/service/pg/', 'ReadWrite', 'Password');
      expect(await runPatroni(patroni, `localhost:${port}`)).toBe('pg-0');
      // etcd resets the streams of CoreDNS 1.8.4 before it looks at rights.
      if (engine === embedded)
        expect(await askCoreDns(codeOf('CoreDNS', dns), env, 'www.example.org')).toEqual(['192.0.2.7']);
    } finally {
      service.close();
    }
  }),
);

test.concurrent.each([embedded, etcd])('$type: kube-apiserver is denied nothing that its recipe needs', (engine) =>
  server.on(`apiserver-${engine.type.toLowerCase()}`, async (ground) => {
    await createCluster(ground, engine, { storage: { size: '1Gi' } });
    const [{ prefix }] = parse(pageOf('docs/external/applications.md#kube-apiserver').split(/```\w*/)[1]!).spec.access;
    const secret = await declare(ground, 'apiserver', prefix);
    const [programs, folder, port] = [(await unpackReady(silent))!, newFolder(), await freePort()];
    for (const [name, pem] of Object.entries(newSigningKey())) writeFileSync(join(folder, name), pem);
    writeFileSync(join(folder, 'tokens'), 'token,admin,1,system:masters');
    const service = await standInService(ground);
    const flags = [
      ...parse(codeOf('ApiServer', secret).replace('$(ENDPOINTS)', `https://localhost:${service.port}`)).args,
      ...['--cert-dir=.', '--token-auth-file=tokens', '--bind-address=127.0.0.1', `--secure-port=${port}`],
      ...['--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none', '--service-account-issuer=test'],
      ...['--service-account-key-file=publicKey', '--service-account-signing-key-file=key'],
    ];
    const child = spawn(join(programs, 'kube-apiserver'), flags, { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] });
    let log = '';
    child.stderr.on('data', (chunk) => {
      log += chunk;
    });
    const access = [
      `--server=https://127.0.0.1:${port}`,
      '--token=token',
      `--certificate-authority=${folder}/apiserver.crt`,
    ];
    const kubectl = (...words: string[]) =>
      run(join(programs, 'kubectl'), [...access, ...words], { env: { HOME: folder } });
    try {
      await until('kube-apiserver', () => kubectl('get', '--raw=/readyz'), {
        everyMs: 1_000,
        seen: () => log.slice(-3_000),
      });
      await kubectl('create', 'configmap', 'fruit', '--from-literal=pears=3');
      await expect(use(ground, secret, (one) => one.compact(2))).rejects.toThrow(/permission denied/);
      await ground.create(kinds.compaction, 'all', { clusterName: 'c', keepRevisions: 0 });
      await ground.condition(kinds.compaction, 'all', 'Complete', { status: 'True' });
      await kubectl('patch', 'configmap', 'fruit', '--patch={"data":{"pears":"4"}}');
      expect(await kubectl('get', 'configmaps', '--output=jsonpath={.items[*].data.pears}')).toBe('4');
      expect(log.split('\n').filter((line) => line.includes('permission denied'))).toEqual([]);
    } finally {
      child.kill('SIGKILL');
      service.close();
    }
  }),
);

test.concurrent('a renewal keeps the password, and a password that etcd refuses holds up no other client', () =>
  server.on('renewal', async (ground) => {
    const { client, namespace, clock } = ground;
    // The operator's clock is behind the member's, so that new certificates are valid already.
    clock.aheadMs = -70 * DAY;
    await createCluster(ground, etcd, { tls: { managed: { certificateDays: 91 } } });
    const first = await declare(ground, 'a', '/a/', 'ReadWrite', 'Password');
    clock.aheadMs = -5 * DAY;
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { metadata: { annotations: { touched: 'yes' } } });
    const renewed = (await ground.until(secrets, 'a', (one) => textAt(one!, 'tls.crt') !== textAt(first, 'tls.crt')))!;
    expect(+certificatesOf(textAt(renewed, 'tls.crt')!)[0]!.validToDate).toBeGreaterThan(Date.now() + 84 * DAY);
    expect(textAt(renewed, 'password')).toBe(textAt(first, 'password'));
    expect(await post(ground, renewed, 'kv/put', { key: btoa('/a/1') }, await signIn(ground, renewed))).toMatch(/^200/);

    await client.patch(secrets, { namespace, name: 'a' }, { data: { password: btoa('x'.repeat(100)) } });
    await ground.condition(kinds.client, 'a', 'Ready', { reason: 'UserRefused' });
    await declare(ground, 'b', '/b/');
    await client.delete(secrets, { namespace, name: 'a' });
    await ground.condition(kinds.client, 'a', 'Ready', { status: 'True' });
  }));

test.concurrent('a hundred clients at rest change no object and no user, even when the operator restarts', () =>
  server.on('hundred', async (ground) => {
    const { client, namespace } = ground;
    await createCluster(ground, etcd);
    const json = await declare(ground, 'json', '/', 'Read', 'Password');
    for (let at = 1; at < 100; at++)
      await ground.create(kinds.client, `a${at}`, {
        cluster: { name: 'c' },
        access: [{ prefix: `/${at}/`, permission: 'Read' }],
      });
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.clients?.ready === 100, 180_000);
    const root = await signIn(ground, {
      ...json,
      data: { ...json.data, ...(await ground.get(secrets, 'c-root'))!.data },
    });
    const look = async () => ({
      clients: (await client.listAll(kinds.client, { namespace })).items.map(
        ({ metadata }) => metadata.resourceVersion,
      ),
      secrets: (await client.listAll(secrets, { namespace })).items.map(({ metadata }) => metadata.resourceVersion),
      listed: (await ground.get(kinds.cluster, 'c'))!.status!.clients,
      users: /"authRevision":\s*"(\d+)"/.exec(await post(ground, json, 'auth/status', {}, root))![1],
    });
    const before = await look();
    await ground.stopOperator();
    await ground.startOperator();
    // Longer than the time between two looks at the users.
    await delay(40_000);
    expect(await look()).toEqual(before);
  }));
