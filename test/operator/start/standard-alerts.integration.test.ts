/**
 * A healthy cluster raises no standard alert. The states of the objects, with a real API server and controller-manager,
 * are checked against what the rules of kubernetes-mixin (aa38e2b, alerts/apps_alerts.libsonnet) look at. Its rules for
 * claims, in storage_alerts.libsonnet, fire only for volumes that are nearly full or have failed.
 * `changes/handover.integration.test.ts` has the age of the Job for changes.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  jobs,
  type Pod,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  statefulSets,
} from '../../../src/kube/kinds.ts';
import type { Live, ResourceType } from '../../../src/kube/objects.ts';
import { until } from '../../setup/until.ts';
import { type Ground, kinds, type Plane, plane } from '../resources/plane.ts';
import { afterArchivedMistake, last, newCluster, restore } from '../restores/changes/archiving.ts';
import { automatic, change, into, loseCluster, ready } from '../restores/new-cluster/losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('standard-alerts');
});
afterAll(() => server?.stop());

const FOR_SECONDS = 15 * 60;
/** The fields that the rules read, of any kind. */
interface Seen {
  readonly metadata: Live['metadata'];
  readonly spec: Record<'replicas' | 'ttlSecondsAfterFinished', number>;
  readonly status: NonNullable<Pod['status']> &
    Record<'readyReplicas' | 'updatedReplicas' | 'observedGeneration' | 'desiredHealthy' | 'currentHealthy', number> &
    Record<'currentRevision' | 'updateRevision', string>;
}

const isTrue = ({ status }: Seen, type: string) =>
  status?.conditions?.some((one) => one.type === type && one.status === 'True');

const rules: [alert: string, kind: object, fires: (object: Seen) => unknown][] = [
  [
    'KubePodCrashLooping',
    pods,
    ({ status }) => status.containerStatuses?.some(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff'),
  ],
  ['KubePodNotReady', pods, (pod) => pod.metadata.ownerReferences?.[0]?.kind !== 'Job' && !isTrue(pod, 'Ready')],
  ['KubeContainerWaiting', pods, ({ status }) => status.containerStatuses?.some(({ state }) => state?.waiting)],
  [
    'KubeStatefulSetReplicasMismatch',
    statefulSets,
    ({ spec, status }) => (status.readyReplicas ?? 0) !== spec.replicas,
  ],
  [
    'KubeStatefulSetGenerationMismatch',
    statefulSets,
    ({ metadata, status }) => status.observedGeneration !== metadata.generation,
  ],
  [
    'KubeStatefulSetUpdateNotRolledOut',
    statefulSets,
    ({ spec, status }) =>
      status.currentRevision !== status.updateRevision && (status.updatedReplicas ?? 0) !== spec.replicas,
  ],
  ['KubeJobFailed', jobs, (job) => isTrue(job, 'Failed') && !(job.spec.ttlSecondsAfterFinished < FOR_SECONDS)],
  ['KubePdbNotEnoughHealthyPods', podDisruptionBudgets, ({ status }) => status.desiredHealthy > status.currentHealthy],
  ['KubePersistentVolumeErrors', persistentVolumeClaims, ({ status }) => String(status.phase) === 'Lost'],
];

/** Also expects that no member restarts for that. */
async function expectQuiet({ client, namespace, until: untilObject }: Ground, cluster: string): Promise<void> {
  const list = async (kind: object, labelSelector?: string) =>
    (await client.listAll(kind as ResourceType, { namespace, labelSelector })).items;
  const listMembers = async () =>
    (await list(pods, `raftsman.dev/cluster=${cluster},app.kubernetes.io/component=member`)).map(
      ({ metadata }) => metadata.uid,
    );
  const members = await listMembers();
  // Only then does the StatefulSet have its last template.
  await untilObject(
    statefulSets,
    cluster,
    (one) => !JSON.stringify(one?.spec).includes('raftsman.dev/restore-template'),
  );
  let firing: string[] = [];
  const isQuiet = async () => {
    firing = [];
    for (const [alert, kind, fires] of rules)
      for (const one of await list(kind))
        if (fires(one as unknown as Seen)) firing.push(`${alert} ${one.metadata.name}`);
    return firing.length === 0;
  };
  await until('no alert', isQuiet, { seen: () => firing.join(', ') });
  expect(await listMembers()).toEqual(members);
}

test.concurrent('C2: after a restore into a new cluster, one in place, and in hibernation', () =>
  server.on('restored', async (ground) => {
    (await afterArchivedMistake(ground, {})).client.close();
    expect(await restore(ground, 'new', last, newCluster('back', {}))).toMatchObject({ reason: 'Succeeded' });
    await expectQuiet(ground, 'back');
    await ground.create(kinds.restore, 'in-place', { source: last, target: { cluster: { name: 'c' } } });
    await ground.condition(kinds.restore, 'in-place', 'Complete', { reason: 'Succeeded' });
    await expectQuiet(ground, 'c');
    await change(ground, { replicas: 0 });
    await ground.until(pods, 'c-0', (one) => one === undefined);
    await expectQuiet(ground, 'c');
  }));

test.concurrent('C2: after autoRestore, and after a restore onto empty disks', () =>
  server.on('rebuilt', async (ground) => {
    (await afterArchivedMistake(ground, {})).client.close();
    await loseCluster(ground);
    await ground.create(kinds.cluster, 'c', automatic);
    await ready(ground);
    await expectQuiet(ground, 'c');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { reason: 'Succeeded' });
    ground.node.eraseDisk('data-c-0');
    ground.node.kill('c-0');
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.quorumLoss?.allDataLost === true);
    await ground.create(kinds.restore, 'r', { source: { snapshotName: 'n' }, target: into });
    const { status } = await ground.condition(kinds.restore, 'r', 'Complete', { reason: 'NeedsAcknowledgement' });
    const spec = { acknowledge: status!.acknowledge };
    await ground.client.patch(kinds.restore, { namespace: ground.namespace, name: 'r' }, { spec });
    await ground.condition(kinds.restore, 'r', 'Complete', { reason: 'Succeeded' });
    await expectQuiet(ground, 'c');
  }));

test.concurrent('after a failed Job whose successor has succeeded', () =>
  server.on('failed', async (ground) => {
    (await afterArchivedMistake(ground, {})).client.close();
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Complete', { reason: 'Succeeded' });
    const source = { archive: { storeName: 's', key: `${status!.key}.none` } };
    expect((await restore(ground, 'wrong', source, newCluster('back', {}))).reason).not.toBe('Succeeded');
    await until('a failed Job', async () =>
      (await ground.client.listAll(jobs, { namespace: ground.namespace })).items.some((one) =>
        isTrue(one as unknown as Seen, 'Failed'),
      ),
    );
    expect(await restore(ground, 'right', { snapshotName: 'n' }, newCluster('back', {}))).toMatchObject({
      reason: 'Succeeded',
    });
    await expectQuiet(ground, 'back');
  }));
