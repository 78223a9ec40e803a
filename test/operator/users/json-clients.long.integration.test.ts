/** The manual's recipe for clients that use JSON, such as Patroni, with a real member of each engine. */
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { recipe } from '../../e2e/pages.ts';
import { until } from '../../setup/until.ts';
import { type Ground, kinds, type Plane, plane } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('users-json');
});
afterAll(async () => {
  await server?.stop();
});

/** With the certificate that the clients' Secret has now. */
async function post({ client, namespace, node }: Ground, path: string, body: object, headers = {}) {
  const secret = await client.get(secrets, { namespace, name: 'demo-client-tls' });
  const [ca, cert, key] = ['ca.crt', 'tls.crt', 'tls.key'].map((item) => textAt(secret, item));
  const options = { method: 'POST', ca, cert, key, servername: 'demo-client', headers, agent: false };
  return new Promise<{ status: number | undefined; text: string }>((resolve, reject) => {
    request(`${node.endpoint('demo-0', 'https')}/v3/${path}`, options, async (answer) =>
      resolve({ status: answer.statusCode, text: await text(answer) }),
    )
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

test.concurrent.each([
  { engine: { type: 'Etcd', version: versions.etcd }, atFirst: 400 },
  { engine: { type: 'Embedded' }, atFirst: 200 },
])('$engine.type: a client signs in and writes, after the patch that the manual shows', ({ engine, atFirst }) =>
  server.on(`json-${engine.type.toLowerCase()}`, async (ground) => {
    const { client, namespace } = ground;
    const users = { [engine.type.toLowerCase()]: { users: { enabled: true } } };
    await ground.create(kinds.cluster, 'demo', {
      replicas: 1,
      storage: { size: '64Mi' },
      engine: { ...engine, ...users },
    });
    await ground.condition(kinds.cluster, 'demo', 'UsersReady', { reason: 'Enabled' });
    const password = textAt(await client.get(secrets, { namespace, name: 'demo-root' }), 'password');
    const signIn = () => post(ground, 'auth/authenticate', { name: 'root', password });
    expect((await signIn()).status).toBe(atFirst);

    const [, patch] =
      /^kubectl patch raftcluster demo --type=merge -p '(.*)'$/m.exec(recipe('client-without-name')) ?? [];
    await client.patch(kinds.cluster, { namespace, name: 'demo' }, JSON.parse(patch!));
    await until(async () => (await ground.events('demo')).includes('CertificatesRenewed'));
    const { token } = JSON.parse((await signIn()).text);
    const put = { key: btoa('/service/leader'), value: btoa('pg-0') };
    expect((await post(ground, 'kv/put', put)).text).toMatch(/user name is empty|permission denied/);
    expect(await post(ground, 'kv/put', put, { authorization: token })).toMatchObject({ status: 200 });
  }),
);
