/**
 * The manual's way from a cluster that the operator runs, with TLS and users, to a plain etcd.
 *
 * @needs root conda go
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { writeHistory } from '../../archives/state/random-history.ts';
import { recipe } from '../../e2e/pages.ts';
import { patientClient } from '../../etcd/client.ts';
import { type Ground, kinds, type Plane, plane } from '../../operator/resources/plane.ts';
import { readKeys } from '../../tools/jobs/moment/rebuilt-moments.ts';
import { forwardingTo, oneFile } from '../../tools/plugin/launch.ts';
import { Leaver } from './leaver.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('leaving');
});
afterAll(() => server?.stop());

const users = { enabled: true };
const engines = [
  { type: 'Embedded', embedded: { users } },
  { type: 'Etcd', version: versions.etcd, etcd: { users } },
];

async function createCluster(ground: Ground, engine: object): Promise<void> {
  await ground.create(kinds.cluster, 'demo', { replicas: 1, storage: { size: '64Mi' }, engine });
  await ground.condition(kinds.cluster, 'demo', 'UsersReady', { reason: 'Enabled' });
  const rights = { cluster: { name: 'demo' }, access: [{ prefix: '/shop/', permission: 'ReadWrite' }] };
  await ground.create(kinds.client, 'api', rights);
  await ground.create(kinds.client, 'json', { ...rights, authentication: 'Password' });
  for (const name of ['api', 'json']) await ground.condition(kinds.client, name, 'Ready', { status: 'True' });
}

/**
 * Gives the user the real kubectl and plugin. Without a kubelet, the forwarded port is ours. Resolves to a client with
 * all rights.
 */
async function reach(ground: Ground, user: Leaver, stack: DisposableStack): Promise<EtcdClient> {
  const { hostname, port } = new URL(ground.node.endpoint('demo-0', 'https'));
  const relay = createServer((socket) => pipeline(socket, connect(Number(port), hostname), socket, () => {}));
  stack.defer(() => void relay.close());
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const url = `https://localhost:${(relay.address() as AddressInfo).port}`;
  const kubectl = `case "$*" in *port-forward*) exec '${forwardingTo(url)}/kubectl';; esac\nexec '${await tool('kubectl')}' "$@"`;
  user.install('kubectl', kubectl);
  user.install('kubectl-raftsman', `exec node '${oneFile}' "$@"`);
  await user.type(`mkdir .kube; cp '${server.kubeconfig}' .kube/config`);
  await user.type(`kubectl config set-context --current --namespace ${ground.namespace}`);
  const secret = (await ground.get(secrets, 'demo-operator-tls'))!;
  const read = (key: string) => Buffer.from(textAt(secret, key)!);
  const tls = { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') };
  return stack.adopt(patientClient({ endpoints: [url], tls }), (client) => client.close());
}

const contentOf = async (client: EtcdClient, revision: number) => ({
  keys: await readKeys(client),
  earlier: await readKeys(client, revision - 50),
  leases: (await client.call(methods.leaseLeases, {})).leases.map(({ ID }) => ID).sort(),
});

test.each(engines)('$type: a plain etcd serves the keys, history, leases and users', (engine) =>
  server.on(`leaving-${engine.type.toLowerCase()}`, async (ground) => {
    await using user = new Leaver();
    using stack = new DisposableStack();
    await createCluster(ground, engine);
    const old = await reach(ground, user, stack);
    const revision = await writeHistory(old, { seed: 20261231, steps: 200, compactAfter: [80] });
    const content = await contentOf(old, revision);
    expect(content.leases).not.toEqual([]);

    await user.type(recipe('leave-save-snapshot'));
    const plain = await user.startEtcd();
    const [count, compare] = [recipe('leave-count-keys'), recipe('leave-compare-keys')];
    expect(await user.type(count)).toBe(`"Count" : ${content.keys.length}\n`);
    expect(await user.type(compare)).toBe('equal\n');
    expect(await user.type('stat -c %a old.txt new.txt')).toBe('600\n600\n');
    expect(await contentOf(plain, revision)).toEqual(content);

    // The comparison shows a writer that was not stopped.
    await old.put({ key: Buffer.from('/late') });
    await expect(user.type(compare)).rejects.toThrow('"/late"');

    await user.type(`export ETCDCTL_COMMAND_TIMEOUT=60s\n${recipe('leave-remove-users')}`);
    const names = await user.type('etcdctl user list');
    expect(names).not.toContain('raftsman-operator');
    const api = user.connectAs(/^.*\.api\..*$/m.exec(names)![0]);
    expect((await api.put({ key: Buffer.from('/shop/apples') })).header?.revision).toBe(revision + 1);
    await expect(api.put({ key: Buffer.from('/k/1') })).rejects.toThrow('permission denied');
    const json = (await ground.get(secrets, 'json'))!;
    const signedIn = `ETCDCTL_USER='${textAt(json, 'username')}:${textAt(json, 'password')}' etcdctl`;
    expect(await user.type(`${signedIn} put /shop/pears 3`)).toBe('OK\n');
    await expect(user.type(`${signedIn} put /k/1 3`)).rejects.toThrow('permission denied');
  }),
);
