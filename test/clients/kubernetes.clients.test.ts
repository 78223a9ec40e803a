/**
 * Runs a real Kubernetes that keeps its state in three members, whose leaders are killed.
 * `make test-clients ENGINE=etcd` uses a real etcd.
 */
import { Resolver } from 'node:dns/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Cluster, startCluster } from '../../hack/kubernetes/cluster.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { createClient } from '../../src/kube/client.ts';
import type { KubeClient } from '../../src/kube/contract.ts';
import { configMaps } from '../../src/kube/kinds.ts';
import { fromKubeconfig } from '../../src/kube/kubeconfig.ts';
import { Kubectl } from '../e2e/kubectl.ts';
import { until } from '../setup/until.ts';
import { tried } from './engines.ts';
import { workloads } from './kubernetes/manifests.ts';
import { StorageMembers } from './kubernetes/storage.ts';
import { Trial } from './kubernetes/trial.ts';

/** On a new machine, the first run builds Kubernetes. */
const building = 30 * 60_000;
const namespace = 'churn';

const storage = new StorageMembers(tried, ['--etcd-compaction-interval=10s']);
let cluster: Cluster;
let kubectl: Kubectl;
let client: KubeClient;

beforeAll(async () => {
  const name = `clients-${process.pid}`;
  cluster = await startCluster(name, {
    depth: 'node',
    ephemeral: true,
    storage: storage.start,
    progress: toStderr(),
  });
  const { kubeconfig } = cluster;
  kubectl = new Kubectl({ kubectl: await tool('kubectl'), kubeconfig, namespace: 'default' });
  client = createClient(fromKubeconfig({ kubeconfig }));
}, building);

afterAll(async () => {
  client?.close();
  await cluster?.stop();
}, 60_000);

test('a Deployment and a StatefulSet with disks are ready, and their names resolve', async () => {
  await kubectl.apply(JSON.stringify(workloads));
  for (const workload of ['deployment/web', 'statefulset/named'])
    await kubectl.run(['rollout', 'status', workload, '--timeout=120s']);
  const resolver = new Resolver();
  resolver.setServers([cluster.addresses.dns]);
  const [address] = await resolver.resolve4('named-1.named.default.svc.cluster.local');
  const pod = await kubectl.get('pod', 'named-1');
  expect(pod!.status!['podIP']).toBe(address);
}, 200_000);

test('while leaders are killed, no object is lost, and neither readers nor watchers get stale data', async () => {
  await kubectl.run(['create', 'namespace', namespace]);
  const trial = new Trial({
    client,
    storage,
    kubectl: await tool('kubectl'),
    kubeconfig: cluster.kubeconfig,
    namespace,
    seed: 19,
  });
  let wrong: readonly string[] = [];
  try {
    for (let round = 0; round < 3; round++) await trial.killLeader();
  } finally {
    wrong = await trial.end();
  }
  expect(wrong).toEqual([]);
}, 300_000);

test('kube-apiserver compacts the history, and goes on', async () => {
  const { resourceVersion } = await client.list(configMaps, { namespace });
  await until(
    'the version is compacted',
    async () => {
      await kubectl.run(['annotate', 'namespace', namespace, `at=${Date.now()}`, '--overwrite']);
      await delay(500);
      return storage.isCompacted(resourceVersion);
    },
    { withinMs: 90_000 },
  );
  await client.apply(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'after', namespace },
    data: { value: '1' },
  });
  expect((await client.get(configMaps, { name: 'after', namespace })).data).toEqual({ value: '1' });
  await until('all members hold the same', () => storage.compared());
}, 120_000);
