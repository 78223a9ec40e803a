/** The spread of production.yaml under the real scheduler. The Nodes have no kubelet: the stand-in runs their pods. */
import { spawn } from 'node:child_process';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { takePrograms } from '../../../hack/kubernetes/programs.ts';
import { silent } from '../../../hack/kubernetes/progress.ts';
import { chosenRelease } from '../../../hack/kubernetes/ready.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { nodes, persistentVolumeClaims, pods } from '../../../src/kube/kinds.ts';
import { REPLACE, VERIFY } from '../../../src/operator/resources/labels.ts';
import { copySpec } from '../../../src/tools/plugin/restore/copy-spec.ts';
import { example } from '../../e2e/namespace.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put, valueAt } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

const { podTemplate } = parseAllDocuments(example('production.yaml'))[0]!.toJS().spec;
const cleanup = new AsyncDisposableStack();
let server: Plane;

beforeAll(async () => {
  server = await plane('spread', { alone: true });
  cleanup.defer(() => server.stop());
  const programs = await takePrograms(chosenRelease(), ['kubernetes'], silent);
  const flags = ['--secure-port=0', '--leader-elect=false', '--pod-max-in-unschedulable-pods-duration=10s'];
  const scheduler = spawn(await programs.path('kube-scheduler'), [`--kubeconfig=${server.kubeconfig}`, ...flags], {
    stdio: 'ignore',
  });
  cleanup.defer(() => void scheduler.kill('SIGKILL'));
});
afterAll(() => cleanup.disposeAsync());

/** Each test has its own pool of Nodes. */
async function addNode({ client, namespace: pool }: Ground, letter: string): Promise<void> {
  const name = `${pool}-${letter}`;
  const metadata = { name, labels: { 'kubernetes.io/hostname': name, pool } };
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata } as never);
  const beat = () => {
    const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: timestamp(new Date()) }];
    const status = { capacity: { cpu: '8', memory: '32Gi', 'ephemeral-storage': '100Gi', pods: '110' }, conditions };
    return client.patch(nodes, { name }, { status }, { subresource: 'status' });
  };
  await beat();
  // Kubernetes taints a Node that is silent.
  cleanup.adopt(
    setInterval(() => beat().catch(() => {}), 5_000),
    clearInterval,
  );
}

async function placesOf({ client, namespace }: Ground, cluster: string): Promise<string> {
  const labelSelector = `raftsman.dev/cluster=${cluster},app.kubernetes.io/component=member`;
  const { items } = await client.listAll(pods, { namespace, labelSelector });
  return items
    .map(({ spec }) => spec.nodeName?.at(-1) ?? '-')
    .sort()
    .join('');
}

async function startOnOneNode(ground: Ground): Promise<void> {
  ground.node.awaitsScheduler = true;
  await addNode(ground, 'a');
  await ground.create(kinds.cluster, 'c', {
    ...small,
    podTemplate: { ...podTemplate, nodeSelector: { pool: ground.namespace } },
  });
  await ground.until(kinds.cluster, 'c', (one) => {
    const advised = one?.status?.members?.filter(({ message }) =>
      message?.includes('remove spec.podTemplate.topologySpreadConstraints'),
    );
    return advised?.length === 2;
  });
  // Autoscalers add nodes for pods that cannot be scheduled.
  await until(async () => (await placesOf(ground, 'c')) === '--a');
}

test.concurrent('on one node, the status says what to remove, and then the cluster starts', () =>
  server.on('one', async (ground) => {
    const { client, namespace } = ground;
    await startOnOneNode(ground);
    await client.patch(
      kinds.cluster,
      { namespace, name: 'c' },
      { spec: { podTemplate: { topologySpreadConstraints: null } } },
    );
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await until(async () => (await placesOf(ground, 'c')) === 'aaa');
  }));

test.concurrent('three nodes get a member each, and suffice for replace, a restore test and a second cluster', () =>
  server.on('three', async (ground) => {
    const { client, namespace } = ground;
    await startOnOneNode(ground);
    for (const letter of 'bc') await addNode(ground, letter);
    const cluster = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(await placesOf(ground, 'c')).toBe('abc');
    await put(
      cleanup.adopt(clientOf(ground, 'c'), (one) => one.close()),
      'a',
      'kept',
    );

    const old = await ground.get(persistentVolumeClaims, 'data-c-1');
    const annotations = { [`${REPLACE}c-1`]: timestamp(new Date()) };
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { metadata: { annotations } });
    await ground.until(
      persistentVolumeClaims,
      'data-c-1',
      (one) => one !== undefined && one.metadata.uid !== old!.metadata.uid,
    );
    await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'UpToDate' });
    await ground.until(pods, 'c-3', (one) => one === undefined);
    expect(await placesOf(ground, 'c')).toBe('abc');

    await volumeStore(ground);
    await ground.create(
      kinds.snapshot,
      'n',
      { clusterName: 'c', storeName: 'archives' },
      { annotations: { [VERIFY]: 'Restore' } },
    );
    await ground.until(kinds.snapshot, 'n', (one) => one?.status?.verification?.restoreSeconds !== undefined);
    const newCluster = { name: 'copy', spec: copySpec(cluster, 'copy').spec };
    await ground.create(kinds.restore, 'r', { source: { snapshotName: 'n' }, target: { newCluster } });
    await ground.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    expect(await placesOf(ground, 'copy')).toBe('abc');
    expect(
      await valueAt(
        cleanup.adopt(clientOf(ground, 'copy'), (one) => one.close()),
        'a',
      ),
    ).toBe('kept');
  }));
