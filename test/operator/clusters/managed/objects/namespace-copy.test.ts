/** What proves a copy from another namespace, and what is only a doubt. The cluster is in `default`. */
import { describe, expect, test } from '@jest/globals';
import { madeForVariable } from '../../../../../src/base/namespace-guard.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import {
  findNamespaceCopy,
  planCopyStop,
} from '../../../../../src/operator/clusters/managed/objects/namespace-copy.ts';
import { BROUGHT_BACK } from '../../../../../src/operator/resources/labels.ts';
import { trimPod } from '../../../../../src/operator/resources/pods/pods.ts';
import { clusterOf, diskOf, formedStatus, memberPod, now } from '../../../resources/objects.ts';
import { actionsOf, look, running } from '../scene.ts';

const own = running().children;
const edited = <T>(object: T, from: string, to: string): T => JSON.parse(JSON.stringify(object).replaceAll(from, to));
const fromProd = <T>(object: T): T => edited(object, '.default.svc', '.prod.svc');
const orphan = <T extends { metadata: object }>(one: T | undefined): T => ({
  ...one!,
  metadata: { ...one!.metadata, ownerReferences: [] },
});
const [copiedSet, copiedConfig] = [fromProd(orphan(own.statefulSet)), fromProd(orphan(own.config))];
const disksFrom = (namespace: string, count = 3) =>
  [0, 1, 2].slice(0, count).map((at) => diskOf('c', at, `${namespace}-c-6f1c1d0e-8d5b-4c0a-9a59-2f3f6d1e7b42`, true));

describe('a cluster', () => {
  test.each<[string | undefined, string, object, ReturnType<typeof disksFrom>?, number?]>([
    ['prod', 'its StatefulSet has the addresses of another namespace', { statefulSet: copiedSet }],
    ['prod', 'its ConfigMap has them, and the StatefulSet is still to come', { config: copiedConfig }],
    ['prod', 'only the disks were copied', {}, disksFrom('prod')],
    ['default-c', 'the name of that namespace begins like its own', {}, disksFrom('default-c')],
    ['prod', 'one disk was copied, and spec asks for three members', {}, disksFrom('prod', 1)],
    [undefined, 'a single member has moved with its disk', {}, disksFrom('prod', 1), 1],
    [
      undefined,
      'all came back into the same namespace',
      { statefulSet: orphan(own.statefulSet) },
      disksFrom('default'),
    ],
    [undefined, 'only its ConfigMap has come back', { config: orphan(own.config) }, disksFrom('default')],
    [undefined, 'a restore has overwritten its own StatefulSet', { statefulSet: fromProd(own.statefulSet) }],
    [
      undefined,
      'it has moved here and grown, and its StatefulSet is renewed',
      { config: own.config },
      disksFrom('prod'),
    ],
    [undefined, 'it runs beside copied objects', { ...own, config: copiedConfig }, disksFrom('prod')],
    [undefined, 'an application has a ConfigMap of that name', { config: edited(copiedConfig, 'raftsman.dev/', 'a/') }],
  ])('is a copy of %s if %s', (original, _, children, disks = [], replicas = 3) => {
    const { message } = findNamespaceCopy({ cluster: clusterOf('c', { replicas }), children }, disks) ?? {};
    expect(message?.match(/RaftCluster (.+?)\/c\./)?.[1]).toBe(original);
  });

  test.each([undefined, formedStatus])('that is a copy gets no object, and no advice to recover', (status) => {
    const observed = look({ status, children: { config: copiedConfig }, disks: disksFrom('prod') });
    const { actions } = planCluster(observed, now);
    expect(actions.map(({ kind }) => kind).filter((kind) => kind !== 'event')).toEqual(['status']);
    const written = actions.find((action) => action.kind === 'status')!.status;
    expect(written.health).toMatchObject({ state: 'NeedsYou', summary: 'It is a duplicate from another namespace' });
    expect(written.quorumLoss).toBeUndefined();
  });

  test.each([
    [[], 'Velero has created it', { labels: { [BROUGHT_BACK]: 'night' } }, {}],
    [[], 'it gets a volume snapshot', {}, { dataSource: { kind: 'VolumeSnapshot', name: 'night' } }],
    [['data-c-0'], 'an earlier cluster has left it', {}, {}],
  ])('deletes %j of a claim without a volume if %s', (names, _, more, spec) => {
    const disk = { ...diskOf('c', 0, 'token', false, more), spec, status: { phase: 'Pending' } };
    const dropped = actionsOf(look({ disks: [disk] })).filter((action) => action.kind === 'dropClaim');
    expect(dropped.map(({ name }) => name)).toEqual(names);
  });
});

describe('the members of a copy', () => {
  const podOf = (set: typeof copiedSet, status: object = {}, initContainers: object[] = []) =>
    trimPod({
      ...memberPod('c', 0),
      spec: { ...set.spec.template!.spec!, initContainers },
      status: { phase: 'Pending', ...status },
    });
  const unguardedSet = edited(copiedSet, madeForVariable, 'OTHER');
  const wait = [{ name: 'restore-wait' }];
  const ended = { terminated: { exitCode: 0 } };
  const pending = { ...diskOf('c', 0, '', true, { labels: { [BROUGHT_BACK]: 'n' } }), status: { phase: 'Pending' } };

  test.each<[string, string, object]>([
    ['c c-0', 'their cluster has arrived', {}],
    ['', 'they have the guard, and their cluster is still to come', { hasCluster: false }],
    ['', 'they have the guard, and Velero fills a volume', { pods: [podOf(copiedSet, {}, wait)] }],
    ['', 'they have the guard, and a claim waits for its data', { disks: [pending] }],
    [
      'c c-0',
      'the volume was filled before a restart of the node',
      { pods: [podOf(copiedSet, { initContainerStatuses: [{ ...wait[0], lastState: ended }] }, wait)] },
    ],
    ['c c-0', 'they lack the guard', { hasCluster: false, pods: [podOf(unguardedSet, {}, wait)] }],
    ['c', 'their StatefulSet lacks the guard', { hasCluster: false, statefulSet: unguardedSet, pods: [] }],
    [
      'c c-0',
      'their image ignores the guard',
      { hasCluster: false, pods: [podOf(copiedSet, { containerStatuses: [{ name: 'member', started: true }] })] },
    ],
    ['c-0', 'a copied pod is beside a cluster of this namespace', { statefulSet: own.statefulSet }],
    ['', 'all were made for this namespace', { statefulSet: orphan(own.statefulSet), pods: [podOf(own.statefulSet!)] }],
    ['', 'they are stopped', { statefulSet: edited(copiedSet, '"replicas":3', '"replicas":0'), pods: [] }],
  ])('stop [%s] if %s', (expected, _, given) => {
    const usual = { name: 'c', hasCluster: true, statefulSet: copiedSet, pods: [podOf(copiedSet)], disks: [] };
    const { statefulSet, pods } = planCopyStop({ ...usual, ...given });
    expect([statefulSet, ...pods].flatMap((one) => one?.metadata.name ?? []).join(' ')).toBe(expected);
  });
});
