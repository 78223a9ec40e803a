import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { addressesOf } from '../../../hack/kubernetes/addresses.ts';
import { Api } from '../../../hack/kubernetes/api.ts';
import { type Cluster, startCluster, startControlPlane, stopCluster } from '../../../hack/kubernetes/cluster.ts';
import { readAccess } from '../../../hack/kubernetes/credentials.ts';
import { ownStorage } from '../../../hack/kubernetes/own-storage.ts';
import { clusterFolder } from '../../../hack/kubernetes/places.ts';
import { readRecord } from '../../../hack/kubernetes/record.ts';
import { isAlive } from '../../../hack/kubernetes/sandbox.ts';

// On a new machine, the first run builds Kubernetes.
const BUILD_MS = 20 * 60_000;
const names = [`plane-a-${process.pid}`, `plane-b-${process.pid}`] as const;

const kubectl = async (cluster: Cluster, ...args: string[]): Promise<string> =>
  execFileSync(await cluster.programs.path('kubectl'), ['--kubeconfig', cluster.kubeconfig, ...args], {
    encoding: 'utf8',
  });

const links = (): string[] => readdirSync('/sys/class/net').filter((name) => name.startsWith('rkube'));

describe('two control planes side by side, one of which keeps everything in our own engine', () => {
  let planes: Cluster[] = [];

  beforeAll(async () => {
    const [one, other] = names;
    planes = await Promise.all([
      startControlPlane(one),
      // The same setup as in the demo.
      startCluster(other, { depth: 'control-plane', ephemeral: true, release: 'ready', storage: ownStorage }),
    ]);
  }, BUILD_MS);

  afterAll(async () => {
    await Promise.all(names.map((name) => stopCluster(name)));
  });

  test('both serve, with addresses and data of their own', async () => {
    const [a, b] = planes as [Cluster, Cluster];
    expect(a.addresses.node).not.toBe(b.addresses.node);
    await kubectl(a, 'create', 'namespace', 'only-in-a');
    expect(await kubectl(a, 'get', 'namespaces', '-o', 'name')).toContain('namespace/only-in-a');
    expect(await kubectl(b, 'get', 'namespaces', '-o', 'name')).not.toContain('only-in-a');
  });

  test('the controllers work: a namespace gets its service account, and can be deleted', async () => {
    for (const plane of planes) {
      await kubectl(plane, 'create', 'namespace', 'short');
      await kubectl(plane, 'wait', '--for=create', 'serviceaccount/default', '--namespace=short', '--timeout=20s');
      await kubectl(plane, 'delete', 'namespace', 'short', '--timeout=40s');
    }
  });

  test('a client without a certificate is refused', async () => {
    const [a] = planes as [Cluster, Cluster];
    const access = readAccess(clusterFolder(a.name), a.addresses);
    const other = readAccess(clusterFolder(planes[1]!.name), planes[1]!.addresses);
    const api = new Api({ ...access, certificate: other.certificate, key: other.key });
    expect((await api.request('GET', '/api/v1/secrets')).status).toBe(401);
    api.close();
  });
});

test(
  'a cluster that died does not prevent the next one of its name, and stopping leaves nothing',
  async () => {
    const name = `plane-dead-${process.pid}`;
    const first = await startControlPlane(name);
    const record = readRecord(name)!;
    const { link } = addressesOf(record.slot!);
    process.kill(record.sandbox.pid, 'SIGKILL');
    const second = await startControlPlane(name);
    try {
      expect(isAlive(record.sandbox)).toBe(false);
      expect(await kubectl(second, 'get', 'namespaces', '-o', 'name')).toContain('namespace/default');
    } finally {
      await second.stop();
    }
    expect(existsSync(first.kubeconfig)).toBe(false);
    expect(existsSync(clusterFolder(name))).toBe(false);
    expect(links()).not.toContain(link);
    expect(readFileSync('/proc/self/mounts', 'utf8')).not.toContain(clusterFolder(name));
    await second.stop();
  },
  BUILD_MS,
);
