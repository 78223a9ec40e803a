import { expect, test } from '@jest/globals';
import type { StatefulSet } from '../../../../src/kube/kinds.ts';
import { planCluster } from '../../../../src/operator/clusters/managed/cluster-plan.ts';
import { now } from '../../resources/objects.ts';
import { applied, running } from './scene.ts';

type Scene = Parameters<typeof running>[0];

/** The pods that the operator deletes, of a cluster whose StatefulSet has seen its newest spec. */
function ended(scene: Scene, grace: number | undefined, observedGeneration: number): readonly string[] {
  const observed = running(scene);
  const objects = planCluster(observed, now).actions.flatMap((action) =>
    action.kind === 'apply' && action.part === 'statefulSet' ? [action.object] : [],
  );
  const statefulSet = applied<StatefulSet>(objects[0]!, { observedGeneration });
  const terminating = { deletionTimestamp: now.toISOString(), deletionGracePeriodSeconds: grace };
  const pods = observed.pods.map((pod) => ({
    ...pod,
    metadata: { ...pod.metadata, ...(grace === undefined ? {} : terminating) },
  }));
  const { actions } = planCluster({ ...observed, pods, children: { ...observed.children, statefulSet } }, now);
  return actions.flatMap((action) => (action.kind === 'endPods' ? action.pods.map(({ name }) => name) : []));
}

const asleep = { spec: { replicas: 0, engine: { type: 'Etcd' } } };
const all = ['c-0', 'c-1', 'c-2'];

test.each<[string, readonly string[], Scene, number | undefined, number]>([
  ['of an etcd cluster that begins to hibernate, end soon', all, asleep, 20, 1],
  ['also if the StatefulSet has not deleted them yet', all, asleep, undefined, 1],
  ['are not deleted once more after that', [], asleep, 2, 1],
  ['stay while the StatefulSet could create them again', [], asleep, 20, 0],
  [
    'of an embedded cluster that begins to hibernate, have the time that they need',
    [],
    { spec: { replicas: 0 } },
    20,
    1,
  ],
  ['of a cluster that runs, stay', [], { spec: { engine: { type: 'Etcd' } } }, undefined, 1],
])('pods %s', (_, names, scene, grace, observedGeneration) => {
  expect(ended(scene, grace, observedGeneration)).toEqual(names);
});
