/**
 * The external etcd of a Kubernetes, which its owner restores under another cluster ID.
 *
 * @needs root conda go
 */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { kinds, type Plane, plane } from '../resources/plane.ts';

let server: Plane;
let etcd: SecuredEtcd;
beforeAll(async () => {
  server = await plane('controllers-external-restored');
  etcd = await SecuredEtcd.start({ isSecure: false });
});
afterAll(() => Promise.all([server?.stop(), etcd?.close()]));

/** Resolves to the peer URL of the member. */
async function fill(uid: string): Promise<string> {
  const client = patientClient({ endpoints: etcd.urls });
  const put = (key: string, value: object) =>
    client.put({ key: Buffer.from(`/registry/${key}`), value: Buffer.from(JSON.stringify(value)) });
  try {
    await until('it serves', () => client.readHeader());
    await put('namespaces/kube-system', { apiVersion: 'v1', kind: 'Namespace', metadata: { uid } });
    await put('deployments/kube-system/coredns', {});
    return (await client.memberList()).members[0]!.peerURLs[0]!;
  } finally {
    client.close();
  }
}

async function restore(file: string, peerUrl: string, token: string): Promise<void> {
  const data = join(etcd.folder, 'm0');
  await etcd.kill('m0');
  rmSync(data, { recursive: true });
  const member = ['--name=m0', `--initial-cluster=m0=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
  const args = ['snapshot', 'restore', file, `--data-dir=${data}`, ...member, `--initial-cluster-token=${token}`];
  execFileSync(etcd.tools.etcdutl, args, { stdio: 'ignore' });
  etcd.start('m0');
}

test('the operator takes another cluster ID for the same Kubernetes, and for no other', () =>
  server.on('restored', async (ground) => {
    const [other, own] = ['other.db', 'own.db'].map((name) => join(etcd.folder, name)) as [string, string];
    await fill('other');
    await etcd.ctl('', 'snapshot', 'save', other);
    const peerUrl = await fill('own');
    await etcd.ctl('', 'snapshot', 'save', own);
    await ground.create(kinds.cluster, 'c', { external: { endpoints: etcd.urls } });
    const before = await ground.until(kinds.cluster, 'c', (one) => one?.status?.kubernetesId === 'own');
    const { clusterId } = before!.status!;

    await restore(other, peerUrl, 'second');
    const refused = await ground.until(
      kinds.cluster,
      'c',
      (one) => findCondition(one?.status?.conditions, 'Ready')?.reason === 'AnotherCluster',
    );
    expect(refused?.status).toMatchObject({ clusterId, kubernetesId: 'own' });

    await restore(own, peerUrl, 'third');
    const after = await ground.until(kinds.cluster, 'c', (one) => isTrue(one?.status?.conditions, 'Ready'));
    expect(after?.status?.kubernetesId).toBe('own');
    expect(after?.status?.clusterId).not.toBe(clusterId);
  }));
