/**
 * Velero creates a namespace's objects again, pods first: in the same namespace, or in another. No kubelet runs these
 * pods.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { madeForVariable } from '../../../src/base/namespace-guard.ts';
import { persistentVolumeClaims, pods, statefulSets } from '../../../src/kube/kinds.ts';
import type { Manifest } from '../../../src/kube/objects.ts';
import { until } from '../../setup/until.ts';
import { allKinds, bringBack, removeObjects, type Saved, saveObjects } from '../resources/bring-back.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('brought-back');
});
afterAll(() => server?.stop());

const withoutNode = { withoutNode: true };
const members = ['c-0', 'c-1', 'c-2'];

/** The objects of a cluster with three members, and a policy. */
async function backUp(ground: Ground, type: string): Promise<Saved> {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 3, engine: { type } });
  for (const name of members) await ground.until(pods, name, Boolean);
  await ground.create(kinds.policy, 'p', { clusterName: 'c', storeName: 'archives', schedule: '0 0 1 1 *' });
  await ground.stopOperator();
  const saved = await saveObjects(ground.client, ground.namespace);
  // The ConfigMap of a cluster that has served says so.
  return edit(saved, (text) => text.replace('-state":"new"', '-state":"existing"'));
}

const edit = (saved: Saved, change: (json: string) => string): Saved =>
  saved.map(([type, one]) => [type, JSON.parse(change(JSON.stringify(one)))]);

const into = (saved: Saved, { namespace }: Ground): Saved =>
  saved.map(([type, one]) => [type, { ...one, metadata: { ...one.metadata, namespace } }]);

/** File system backup adds an init container, which ends once the volume is filled. */
const withRestoreWait = (saved: Saved): Saved =>
  saved.map(([type, one]) => {
    if (one.kind !== 'Pod') return [type, one];
    const spec = one['spec'] as { containers: object[]; initContainers?: object[] };
    const { image, securityContext } = spec.containers[0] as Record<string, unknown>;
    const initContainers = [{ name: 'restore-wait', image, securityContext }, ...(spec.initContainers ?? [])];
    return [type, { ...one, spec: { ...spec, initContainers } } as Manifest];
  });

/** Velero's order, cut where the RaftCluster comes. */
const cut = (saved: Saved): [Saved, Saved] => {
  const at = saved.findIndex(([, { kind }]) => kind === 'Service');
  return [saved.slice(0, at), saved.slice(at)];
};

async function fill({ client, namespace }: Ground, name: string): Promise<void> {
  const done = { name: 'restore-wait', image: '', imageID: '', ready: true, restartCount: 0 };
  const status = { initContainerStatuses: [{ ...done, state: { terminated: { exitCode: 0 } } }] };
  await client.patch(pods, { namespace, name }, { status }, { subresource: 'status' });
  const claim = { namespace, name: `data-${name}` };
  await client.patch(persistentVolumeClaims, claim, { spec: { volumeName: `${namespace}-${name}` } });
}

async function uidsOf({ client, namespace }: Ground, type: typeof pods | typeof persistentVolumeClaims) {
  const { items } = await client.listAll(type as typeof pods, { namespace });
  return items.filter(({ metadata }) => !metadata.deletionTimestamp).map(({ metadata }) => metadata.uid);
}

/** The operator has seen all earlier pods once it has deleted a later one that a deleted cluster has left. */
async function untilPodsAreSeen(ground: Ground, saved: Saved): Promise<void> {
  const [, pod] = saved.find(([, { kind }]) => kind === 'Pod')!;
  const labels = { ...pod.metadata.labels, 'raftsman.dev/cluster': 'left' };
  const metadata = { name: 'left-0', namespace: ground.namespace, labels };
  await ground.client.create(pods, { ...pod, metadata } as never);
  await ground.until(pods, 'left-0', (one) => one === undefined);
}

async function untilStopped(copy: Ground): Promise<void> {
  await copy.until(statefulSets, 'c', (one) => one?.spec.replicas === 0);
  await until('no pods', async () => (await uidsOf(copy, pods)).length === 0);
}

const onBoth = (name: string, work: (original: Ground, copy: Ground) => Promise<void>) =>
  server.on(name, (original) => server.on(`${name}-copy`, (copy) => work(original, copy), withoutNode), withoutNode);

test.concurrent('restored pods and claims stay until their volumes are filled, although the pods are outdated', () =>
  server.on(
    'same',
    async (ground) => {
      const { client, namespace } = ground;
      const saved = withRestoreWait(await backUp(ground, 'Embedded'));
      await removeObjects(client, namespace, allKinds);
      await ground.startOperator();
      const [first, rest] = cut(edit(saved, (text) => text.replace(/("raftsman.dev\/(runs|asked)":")/g, '$1old')));
      await bringBack(client, first);
      const before = [await uidsOf(ground, pods), await uidsOf(ground, persistentVolumeClaims)];
      await untilPodsAreSeen(ground, saved);
      expect(await uidsOf(ground, pods)).toHaveLength(3);

      await bringBack(
        client,
        rest.filter(([, { kind }]) => kind !== 'StatefulSet'),
      );
      await ground.until(statefulSets, 'c', Boolean);
      ground.clock.aheadMs += 120_000;
      await fill(ground, 'c-0');
      const { status } = (await ground.until(
        kinds.cluster,
        'c',
        (one) => !!findCondition(one?.status?.conditions, 'Progressing')?.message.includes(' of c-1, c-2.'),
      ))!;
      expect(findCondition(status?.conditions, 'Progressing')?.reason).toBe('AwaitingVolumes');
      expect(status?.quorumLoss).toBeUndefined();
      expect([await uidsOf(ground, pods), await uidsOf(ground, persistentVolumeClaims)]).toEqual(before);
    },
    withoutNode,
  ));

test.concurrent.each(['Embedded', 'Etcd'])(
  '%s: the pods of a copy without the guard end at once, also without a RaftCluster, and its claims stay',
  (type) =>
    onBoth(`unguarded-${type.toLowerCase()}`, async (original, copy) => {
      const backup = edit(await backUp(original, type), (text) => text.replaceAll(madeForVariable, 'OTHER'));
      const saved = withRestoreWait(into(backup, copy));
      const before = await uidsOf(original, pods);
      await original.startOperator();
      await bringBack(
        copy.client,
        saved.filter(([, { kind }]) => kind !== 'RaftCluster'),
      );
      await untilStopped(copy);

      await bringBack(copy.client, saved);
      const { status } = await copy.condition(kinds.cluster, 'c', 'Stalled', { reason: 'CopyOfAnotherNamespace' });
      expect(status?.health).toEqual({
        state: 'NeedsYou',
        summary: 'It is a duplicate from another namespace',
        command: `kubectl raftsman restore c -n ${copy.namespace} last moment --from-namespace ${original.namespace} --store archives --into c-clone`,
      });
      await untilStopped(copy);
      expect(await uidsOf(copy, persistentVolumeClaims)).toHaveLength(3);
      expect(await uidsOf(original, pods)).toEqual(before);
    }),
);

test.concurrent('the pods of a copy with the guard stay until its cluster has arrived, and Velero has filled their volumes', () =>
  onBoth('guarded', async (original, copy) => {
    const backup = await backUp(original, 'Embedded');
    const [first, rest] = cut(withRestoreWait(into(backup, copy)));
    await bringBack(copy.client, first);
    const before = await uidsOf(copy, pods);
    await fill(copy, 'c-0');
    await untilPodsAreSeen(copy, backup);
    await bringBack(copy.client, rest);
    await copy.condition(kinds.cluster, 'c', 'Ready', { reason: 'CopyOfAnotherNamespace' });
    expect(await uidsOf(copy, pods)).toEqual(before);
    for (const name of ['c-1', 'c-2']) await fill(copy, name);
    await untilStopped(copy);
  }));
