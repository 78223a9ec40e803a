/**
 * The page on clients, with a real API server and real members: its code for Node, and its recipes.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { type Secret, secrets } from '../../../../src/kube/kinds.ts';
import { openWatches } from '../../../../src/operator/health/findings/clients.ts';
import { SPREAD_MS } from '../../../../src/operator/tls/authority.ts';
import { textAt } from '../../../../src/operator/tls/inspect-secret.ts';
import { nodePackages } from '../../../clients/packages.ts';
import { Reader, recipe } from '../../../e2e/pages.ts';
import { until } from '../../../setup/until.ts';
import { put, valueAt } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { restore } from '../../restores/changes/archiving.ts';
import { application, right, rightsOf, use } from './application.ts';
import { codeOf, standInService } from './manual-code.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('clients-page');
});
afterAll(() => server?.stop());

const alone = { replicas: 1, storage: { size: '1Gi' } };
const users = { enabled: true };
const engines = [
  { type: 'Embedded', embedded: { users } },
  { type: 'Etcd', version: versions.etcd, etcd: { users } },
];

/** The rest of an application: one client that writes all the time, also during an outage. */
const keepWriting = `
const writer = connect();
for (;;) {
  await writer.put('/beats/last').value('').exec().then(({ header }) => console.log('wrote', header.revision), () => {});
  await delay(200);
}`;

/** Runs the page's code with the Secret of a new RaftClient. */
async function startApplication(ground: Ground, name: string, authentication: string) {
  const client = application(ground, ground.namespace, name);
  await client.apply({ access: [right('/shop/'), right('/beats/')], authentication });
  const secret = await client.secret();
  const service = await standInService(ground);
  const code = codeOf('Node', secret) + codeOf('NodeWatch', secret) + keepWriting;
  const child = spawn(process.execPath, ['--input-type=module'], {
    env: { ENDPOINTS: `https://localhost:${service.port}` },
    cwd: await nodePackages(),
  });
  child.stdin.end(code);
  const seen = { values: {} as Record<string, string>, revision: 0, errors: '' };
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (line.startsWith('[')) seen.values = Object.fromEntries(JSON.parse(line));
    if (line.startsWith('wrote ')) seen.revision = Number(line.slice('wrote '.length));
  });
  child.stderr.on('data', (chunk: Buffer) => {
    seen.errors += chunk.toString();
  });
  const waitFor = (what: string, holds: () => boolean) =>
    until(`${name} to ${what}`, holds, { seen: () => JSON.stringify(seen) });
  return {
    secret,
    seen,
    waitFor,
    sees: (pears: string) => waitFor(`see ${pears}`, () => seen.values['/shop/pears'] === pears),
    [Symbol.dispose]() {
      child.kill('SIGKILL');
      service.close();
    },
  };
}

const setPears = (ground: Ground, secret: Secret, value: string) =>
  use(ground, secret, (etcd) => put(etcd, '/shop/pears', value));

/** A single member restarts only by the command that its status prints. */
async function awaitRestart(ground: Ground, reader: Reader): Promise<void> {
  const owing = await ground.until(kinds.cluster, 'c', (cluster) => Boolean(cluster?.status?.openWatches?.pods.length));
  await reader.type(openWatches.find(owing!)!.command!);
  await ground.until(kinds.cluster, 'c', (cluster) => {
    const { openWatches: { pods = [] } = {}, operation, readyReplicas } = cluster!.status!;
    return pods.length === 0 && !operation && readyReplicas === cluster!.spec.replicas;
  });
}

describe.each(engines)('$type', (engine) => {
  test.concurrent('the code for Node watches and writes through a restore, with a certificate or a password', () =>
    server.on(`restore-${engine.type.toLowerCase()}`, async (ground) => {
      await ground.create(kinds.cluster, 'c', { ...alone, engine });
      await volumeStore(ground, 's');
      using certified = await startApplication(ground, 'certified', 'Certificate');
      using signedIn = await startApplication(ground, 'signed-in', 'Password');
      const both = [certified, signedIn];
      for (const app of both) await app.waitFor('write', () => app.seen.revision > 0);
      await setPears(ground, certified.secret, 'old');
      await ground.create(kinds.snapshot, 'early', { clusterName: 'c', storeName: 's' });
      await ground.condition(kinds.snapshot, 'early', 'Complete', { status: 'True' });
      await setPears(ground, certified.secret, 'mistake');
      for (const app of both) await app.sees('mistake');

      const ended = await restore(ground, 'back', { snapshotName: 'early' }, { cluster: { name: 'c' } });
      expect(ended).toMatchObject({ reason: 'Succeeded' });
      for (const app of both) await app.sees('old');
      await setPears(ground, certified.secret, 'later');
      for (const app of both) {
        await app.sees('later');
        await app.waitFor('write again', () => app.seen.revision > 1e9);
      }
    }));

  test.concurrent.each(['Certificate', 'Password'])('the recipe for a leak ends an open watch: %s', (authentication) =>
    server.on(`leak-${engine.type}-${authentication}`.toLowerCase(), async (ground) => {
      const { namespace } = ground;
      await ground.create(kinds.cluster, 'c', { ...alone, engine });
      using thief = await startApplication(ground, 'api', authentication);
      await setPears(ground, thief.secret, 'before');
      await thief.sees('before');

      const places = { '-n shop': `-n ${namespace}`, '-n data': `-n ${namespace}`, '/demo': '/c' };
      const reader = await Reader.of(server.kubeconfig, places);
      await reader.type(recipe('leaked-credentials'));
      if (engine.type === 'Etcd') await awaitRestart(ground, reader);
      await thief.waitFor('lose its watch', () => /permission denied|authentication failed/.test(thief.seen.errors));
      const renewed = (await ground.get(secrets, 'api'))!;
      await until(async () => (await rightsOf(ground, renewed, '/shop/pears')) === 'rw');
      expect(await rightsOf(ground, thief.secret, '/shop/pears')).toBe('--');
      expect(thief.seen.values['/shop/pears']).toBe('before');
    }),
  );

  test.concurrent('the recipe that turns users off shuts out the certificate of a RaftClient', () =>
    server.on(`off-${engine.type.toLowerCase()}`, async (ground) => {
      await ground.create(kinds.cluster, 'c', { ...alone, engine, tls: { managed: { caGeneration: 2 } } });
      const client = application(ground, ground.namespace, 'api');
      await client.apply({ access: [right('/shop/')] });
      const withdrawn = await client.secret();
      await setPears(ground, withdrawn, 'kept');

      const places = {
        'raftcluster demo': `raftcluster c -n ${ground.namespace}`,
        embedded: engine.type.toLowerCase(),
      };
      const typing = (await Reader.of(server.kubeconfig, places)).type(recipe('turn-users-off'));
      await ground.condition(kinds.cluster, 'c', 'CertificatesReady', { reason: 'ReplacingCA' });
      // Each step waits two minutes for the kubelets.
      for (const step of ['next-client-ca.crt', 'previous-client-ca.crt']) {
        await ground.until(secrets, 'c-ca', (secret) => secret?.data?.[step] !== undefined);
        expect(JSON.stringify((await ground.get(kinds.cluster, 'c'))!.spec.engine)).toContain('"enabled":true');
        ground.clock.aheadMs += SPREAD_MS;
        await ground.client.patch(
          kinds.cluster,
          { namespace: ground.namespace, name: 'c' },
          { metadata: { annotations: { step } } },
        );
      }
      await ground.until(
        secrets,
        'c-client-tls',
        (secret) => !textAt(secret!, 'ca.crt')!.includes(textAt(withdrawn, 'ca.crt')!),
      );
      await typing;
      await client.losesCertificate();
      const owner = (await ground.get(secrets, 'c-client-tls'))!;
      const thief = { ...withdrawn, data: { ...withdrawn.data, 'ca.crt': owner.data!['ca.crt']! } };
      const read = (secret: Secret) => use(ground, secret, (etcd) => valueAt(etcd, '/shop/pears'));
      await until('only the new CA to count', async () => {
        await expect(read(thief)).rejects.toThrow();
        return (await read(owner)) === 'kept';
      });
    }));
});
