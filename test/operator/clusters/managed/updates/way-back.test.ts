/** An update whose pod Kubernetes refuses, as the cluster's plan sees it. */
import { expect, test } from '@jest/globals';
import { findCondition } from '../../../../../src/api/conditions.ts';
import { ownedBy } from '../../../../../src/kube/objects.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { memberTemplate, withLineageOf } from '../../../../../src/operator/clusters/managed/objects/member-template.ts';
import { LAST_TEMPLATE } from '../../../../../src/operator/resources/labels.ts';
import { memberHost } from '../../../../../src/operator/resources/names.ts';
import { clusterOf, now, settings, viewsOf } from '../../../resources/objects.ts';
import { applied, running, token } from '../scene.ts';

const memory = (amount: string) => ({ podTemplate: { resources: { limits: { memory: amount } } } });

/** What is observed after the plan's writes. */
function reconcile(observed: ClusterObserved): ClusterObserved {
  let { cluster } = observed;
  const children = { ...observed.children };
  for (const action of planCluster(observed, now).actions) {
    if (action.kind === 'status') cluster = { ...cluster, status: action.status };
    if (action.kind !== 'apply') continue;
    const status = action.part === 'statefulSet' ? { observedGeneration: 1 } : undefined;
    Object.assign(children, { [action.part]: applied(action.object, status) });
  }
  return { ...observed, cluster, children };
}

const edit = (observed: ClusterObserved, spec: object): ClusterObserved => ({
  ...observed,
  cluster: clusterOf('c', spec, observed.cluster.status),
});

const edited = edit(running({ spec: memory('1Gi') }), memory('4Gi'));
const refuse = (observed: ClusterObserved): ClusterObserved => ({
  ...observed,
  pods: observed.pods.slice(0, 2),
  refusedPods: { 'c-2': 'exceeded quota' },
});
const refused = refuse(reconcile(edited));

const describe = ({ children, cluster }: ClusterObserved) => [
  children.statefulSet?.spec.template?.spec?.containers[0]?.resources?.limits?.['memory'],
  findCondition(cluster.status?.conditions, 'Progressing')?.reason === 'UpdateRefused',
];

test('the earlier template is recorded and saved before the new one takes its place', () => {
  const writes = planCluster(edited, now).actions.map((action) =>
    action.kind === 'apply' ? action.part : action.kind,
  );
  expect(writes.filter((write) => ['status', 'config', 'statefulSet'].includes(write))).toEqual([
    'status',
    'config',
    'statefulSet',
  ]);
});

test('after a refusal the earlier template stays, and no member is replaced, until spec changes', () => {
  const back = reconcile(refused);
  expect(describe(back)).toEqual(['1Gi', true]);
  const whole = reconcile({ ...back, pods: edited.pods, refusedPods: {} });
  expect(describe(whole)).toEqual(['1Gi', true]);
  expect(whole.cluster.status?.health).toMatchObject({
    state: 'NeedsYou',
    summary: 'Kubernetes refuses its new pods',
    command: 'kubectl edit raftcluster c -n default',
  });
  expect(planCluster(whole, now).actions.filter(({ kind }) => kind === 'step')).toEqual([]);
  expect(describe(reconcile(edit(whole, memory('2Gi'))))).toEqual(['2Gi', false]);
  const reverted = reconcile(edit(whole, memory('1Gi')));
  expect(describe(reverted)).toEqual(['1Gi', false]);
  expect(reverted.cluster.status?.lastTemplate).toBeUndefined();
  expect(reverted.children.config?.metadata.annotations).not.toHaveProperty([LAST_TEMPLATE]);
});

test('if the earlier template gets no pod either, the two take turns', () => {
  const back = reconcile(refused);
  expect(describe(reconcile(back))).toEqual(['1Gi', true]);
  const lacksLong = { [back.children.statefulSet!.metadata.uid]: 'no pod' };
  const forward = reconcile({ ...back, refusedPods: lacksLong });
  expect(describe(forward)).toEqual(['4Gi', false]);
  expect(describe(reconcile(refuse(forward)))).toEqual(['1Gi', true]);
});

test('a StatefulSet that is created again in the middle of the update still goes back', () => {
  const { statefulSet: _, ...children } = reconcile(edited).children;
  const renewed = reconcile({ ...reconcile(edited), children });
  expect(describe(reconcile(refuse(renewed)))).toEqual(['1Gi', true]);
});

const withLearner = [0, 1, 2].map((ordinal) => ({
  id: `${ordinal}a`,
  name: `c-${ordinal}`,
  peerUrls: [`http://${memberHost('c', 'default', `c-${ordinal}`)}:2380`],
  clientUrls: [],
  isLearner: ordinal === 2,
}));
const { statefulSet, config } = refused.children as Required<ClusterObserved['children']>;
const annotations = { ...config.metadata.annotations };
annotations[LAST_TEMPLATE] = annotations[LAST_TEMPLATE]!.replace('1Gi', '9Gi');

test.each<[string, ClusterObserved]>([
  ['the earlier template was refused, and the edit may be the cure', refuse(edited)],
  ['the member is only being added', { ...refused, views: viewsOf('c', 0, 2, { members: withLearner }) }],
  ['the member has no disk', { ...refused, disks: refused.disks.slice(0, 2) }],
  [
    'Kubernetes has not tried the new template yet',
    { ...refused, children: { ...refused.children, statefulSet: { ...statefulSet, status: { replicas: 2 } } } },
  ],
  [
    'a user has changed the saved template',
    {
      ...refused,
      children: { ...refused.children, config: { ...config, metadata: { ...config.metadata, annotations } } },
    },
  ],
])('the new template stays if %s', (_, observed) => {
  expect(describe(reconcile(observed))).toEqual(['4Gi', false]);
});

test('a refused update of the operator counts as stuck, so that it does not reach every cluster', () => {
  const operatorUpdate = { update: 'u', state: 'Replacing', since: now.toISOString() } as const;
  const cluster = { ...refused.cluster, status: { ...refused.cluster.status, operatorUpdate } };
  expect(planCluster({ ...refused, cluster }, now).operatorUpdate?.state).toBe('Stuck');
});

test('with a new lineage, init containers get the resources that are in force', () => {
  const templateOf = (amount: string, lineage?: { number: number }) => {
    const cluster = clusterOf('c', { engine: { type: 'Etcd' }, ...memory(amount) });
    const input = { cluster, owner: ownedBy(cluster), settings, token, lineage };
    return memberTemplate(input);
  };
  const { spec } = withLineageOf(templateOf('4Gi', { number: 2 }), templateOf('1Gi'));
  expect(spec?.initContainers?.map(({ resources }) => resources)).toEqual([{ limits: { memory: '1Gi' } }]);
});
