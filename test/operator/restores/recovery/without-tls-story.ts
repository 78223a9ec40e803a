/**
 * Two of three members lose their data while no operator runs. So the next operator has no token, and cannot get one.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { pods, secrets } from '../../../../src/kube/kinds.ts';
import { textAt } from '../../../../src/operator/tls/inspect-secret.ts';
import { patientClient } from '../../../etcd/client.ts';
import { until } from '../../../setup/until.ts';
import { podNetwork } from '../../ipv6/pods.ts';
import { put, valueAt } from '../../resources/data.ts';
import { type Ground, kinds, plane } from '../../resources/plane.ts';

const users = { enabled: true };
const clusters = [
  { name: 'embedded', folder: 'member', engine: { type: 'Embedded', embedded: { users } } },
  { name: 'etcd', folder: 'etcd', engine: { type: 'Etcd', version: versions.etcd, etcd: { users } } },
];
const done = { status: 'True' } as const;

async function asRoot<T>({ client, namespace, node }: Ground, name: string, work: (etcd: EtcdClient) => Promise<T>) {
  const password = textAt(await client.get(secrets, { namespace, name: `${name}-root` }), 'password')!;
  const etcd = patientClient({ endpoints: [node.endpoint(`${name}-1`)], user: { name: 'root', password } });
  return work(etcd).finally(() => etcd.close());
}

async function recover(ground: Ground, name: string): Promise<void> {
  const { client, namespace } = ground;
  await ground.create(kinds.recovery, name, { clusterName: name });
  await until(`the start of recovery ${name}`, async () => {
    const { status } = (await ground.get(kinds.recovery, name))!;
    const spec = { acknowledge: status?.acknowledge };
    if (spec.acknowledge) await client.patch(kinds.recovery, { namespace, name }, { spec });
    return status?.startTime !== undefined;
  });
  await ground.until(kinds.recovery, name, (one) => one?.status?.state === 'Complete');
  await asRoot(ground, name, (etcd) => put(etcd, 'later', 'written'));
}

async function story(ground: Ground): Promise<void> {
  const { client, namespace, node } = ground;
  node.keepsProbing = true;
  for (const { name, engine } of clusters) {
    await ground.create(kinds.cluster, name, {
      replicas: 3,
      storage: { size: '1Gi' },
      tls: { mode: 'Disabled' },
      engine,
    });
    for (const type of ['Ready', 'UsersReady'] as const) await ground.condition(kinds.cluster, name, type, done);
    await asRoot(ground, name, (etcd) => put(etcd, 'key', 'kept'));
  }
  await ground.stopOperator();
  for (const { name, folder } of clusters)
    for (const member of [`${name}-0`, `${name}-2`]) {
      const { uid } = (await ground.get(pods, member))!.metadata;
      rmSync(join(node.disk(`data-${member}`), folder), { recursive: true });
      await client.delete(pods, { namespace, name: member });
      await ground.until(pods, member, (pod) => pod?.metadata.uid !== uid);
    }
  await ground.startOperator();
  await Promise.all(clusters.map(({ name }) => recover(ground, name)));
  for (const { name } of clusters)
    process.stdout.write(`${name}: ${await asRoot(ground, name, (etcd) => valueAt(etcd, 'key'))}\n`);
}

const server = await plane('without-tls', { alone: true });
await server.on('without-tls', story, { podNetwork: podNetwork() });
await server.stop();
