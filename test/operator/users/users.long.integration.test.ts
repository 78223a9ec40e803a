import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { etcdTools } from '../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { lettingIn } from '../../../src/engines/missing-rights.ts';
import { pods, secrets } from '../../../src/kube/kinds.ts';
import { textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { etcdctl } from '../../etcd/etcdctl.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';

const one = { replicas: 1, storage: { size: '64Mi' } };
const engines = [
  { type: 'Etcd', version: versions.etcd },
  { type: 'Embedded', version: undefined },
] as const;

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-users');
});
afterAll(async () => {
  await server?.stop();
});

/**
 * Runs etcdctl with the certificate for clients, on the only member of a cluster. The names of members are in no DNS
 * here.
 */
async function ctl(ground: Ground, cluster: string, ...words: readonly string[]): Promise<string> {
  const given = await ground.client.get(secrets, { namespace: ground.namespace, name: `${cluster}-client-tls` });
  const folder = newFolder();
  const file = (key: string): string => {
    const path = join(folder, key);
    writeFileSync(path, textAt(given, key)!);
    return path;
  };
  const { etcdctl: program } = await etcdTools(versions.etcd);
  return etcdctl(program, ground.node.endpoint(`${cluster}-0`, 'https'), [
    '--insecure-skip-tls-verify',
    `--cert=${file('tls.crt')}`,
    `--key=${file('tls.key')}`,
    ...words,
  ]);
}

const told = (ground: Ground, cluster: string, reason: string) =>
  until(async () => (await ground.events(cluster)).includes(reason), {
    seen: () => `no event ${reason} of ${cluster}`,
  });

async function saved(ground: Ground, cluster: string, name: string): Promise<void> {
  await volumeStore(ground);
  await ground.create(kinds.snapshot, name, { clusterName: cluster, storeName: 'archives' });
  await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
}

const uidOf = async (ground: Ground, cluster: string): Promise<string> =>
  (await ground.client.get(pods, { namespace: ground.namespace, name: `${cluster}-0` })).metadata.uid;

test.concurrent.each(engines)(
  '$type: users that a person turned on: the operator says what is missing, changes no member, and works again after the one command',
  (engine) =>
    server.on(`hand-${engine.type.toLowerCase()}`, async (ground) => {
      const name = `hand-${engine.type.toLowerCase()}`;
      await ground.create(kinds.cluster, name, { ...one, engine });
      await ground.condition(kinds.cluster, name, 'Ready', { status: 'True' });
      const member = await uidOf(ground, name);
      for (const words of ['role add root', 'user add root:secret', 'user grant-role root root', 'auth enable'])
        await ctl(ground, name, ...words.split(' '));
      await told(ground, name, 'AuthenticationRequired');
      for (const words of lettingIn('raftsman-operator').split(' && '))
        await ctl(ground, name, '--user=root:secret', ...words.split(' ').slice(1));
      await saved(ground, name, `${name}-1`);
      expect(await uidOf(ground, name)).toBe(member);
    }),
);

test.concurrent.each(engines)('$type: users in the cluster’s spec: on, part of snapshots, and off again', (engine) =>
  server.on(`field-${engine.type.toLowerCase()}`, async (ground) => {
    const field = engine.type.toLowerCase();
    const name = `field-${field}`;
    await ground.create(kinds.cluster, name, { ...one, engine: { ...engine, [field]: { users: { enabled: true } } } });
    await told(ground, name, 'UsersEnabled');
    const root = await ground.client.get(secrets, { namespace: ground.namespace, name: `${name}-root` });
    expect(root).toMatchObject({ type: 'kubernetes.io/basic-auth' });
    expect(root.metadata.ownerReferences).toBeUndefined();
    await expect(ctl(ground, name, 'put', 'k', 'v')).rejects.toThrow(/permission denied/);
    const asRoot = `--user=${textAt(root, 'username')}:${textAt(root, 'password')}`;
    expect(await ctl(ground, name, asRoot, 'put', 'k', 'v')).toBe('OK\n');
    await saved(ground, name, `${name}-1`);

    const off = { spec: { engine: { [field]: { users: { enabled: false } } } } };
    await ground.client.patch(kinds.cluster, { namespace: ground.namespace, name }, off);
    await told(ground, name, 'UsersDisabled');
    expect(await ctl(ground, name, 'get', 'k', '--print-value-only')).toBe('v\n');
  }),
);
