/** What the controller knows of a cluster before it plans. */
import { describe, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import type { KubeObject, Live, ObjectRef, ResourceType } from '../../../../src/kube/objects.ts';
import { ClusterMemory, observeCluster } from '../../../../src/operator/clusters/managed/cluster-observe.ts';
import type { MemberViews } from '../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { fakeDependencies, type Given } from '../../resources/fake-dependencies.ts';
import { clusterOf, diskOf, formedStatus, memberPod, meta, ownerOf, view, viewsOf } from '../../resources/objects.ts';
import { running, token } from './scene.ts';

const silent: MemberViews = new Map([['c-0', { failures: 0 }]]);

/** `there`: objects that no cache contains, because they do not have the operator's label. */
function look(
  there: readonly Live[] = [],
  more: Given = {},
  answers = viewsOf('c'),
  memory = new ClusterMemory(),
  status: RaftClusterStatus = formedStatus,
) {
  const find = async ({ kind }: ResourceType, { name }: ObjectRef) =>
    [...there, cluster].find((object) => object.kind === kind && object.metadata.name === name);
  const deps = fakeDependencies({ client: { find }, ...more });
  const cluster = clusterOf('c', {}, status);
  return observeCluster(
    deps,
    { versions: { ask: () => ({ versions: 0 }) }, ask: () => answers },
    memory,
    cluster,
    new AbortController().signal,
  );
}

describe('a cluster is observed', () => {
  test('once its members have answered or had time to, and from then on at any time', async () => {
    const memory = new ClusterMemory();
    expect(await look([], {}, silent, memory)).toBeUndefined();
    expect(await look([], {}, new Map([['c-0', { failures: 2 }]]), memory)).toBeDefined();
    expect(await look([], {}, silent, memory)).toBeDefined();
  });

  test('without a member that was just removed, although answers from before still list it', async () => {
    const answers = viewsOf('c', 0, 3, { members: [0, 1, 2].map((at) => ({ id: `${at}a`, name: `c-${at}` })) });
    const listed = (views?: MemberViews) => views?.get('c-0')?.status?.members.map(({ name }) => name);
    const memory = new ClusterMemory();
    expect(listed((await look([], {}, answers, memory))?.views)).toEqual(['c-0', 'c-1', 'c-2']);
    memory.removed = answers.get('c-2')!.status!.memberId;
    expect(listed((await look([], {}, answers, memory))?.views)).toEqual(['c-0', 'c-1']);
  });

  test('with every object that has the name of one of its own, whatever its owner', async () => {
    const service: Live<KubeObject> = { apiVersion: 'v1', kind: 'Service', metadata: meta('c-peers') };
    const observed = await look([service, diskOf('c', 0, 't'), diskOf('c', 1, 't')], {
      views: { disks: view(diskOf('c', 0, 't')) },
    });
    expect(observed?.children).toEqual({ peers: service });
    expect(observed?.foreignDisks).toEqual(['data-c-1']);
  });
});

describe('after a cluster was deleted', () => {
  const statefulSet = running().children.statefulSet!;
  const statefulSets = view(statefulSet);
  const changed = (object: Live, more: object) => ({ ...object, metadata: { ...object.metadata, ...more } });
  const podOf = (uid: string) => changed(memberPod('c', 0), { ownerReferences: [ownerOf('StatefulSet', 'c', uid)] });

  test.each([
    ['it is gone', undefined],
    ['it is being deleted', clusterOf('c', {}, {}, { deletionTimestamp: '2026-11-22T02:13:00Z' })],
    ['another one has its name', clusterOf('c', {}, {}, { uid: 'next' })],
  ])('it gets no new StatefulSet if only the API server knows that %s', async (_, there) => {
    const find = async ({ kind }: ResourceType) => (kind === 'RaftCluster' ? there : undefined);
    expect(await look([], { client: { find } })).toBeUndefined();
  });

  test.each([
    ['disks', diskOf('c', 0, 'earlier', true)],
    ['pods', podOf('earlier')],
  ] as const)(
    'the next one waits while the cache shows deleted %s, also once it has a StatefulSet',
    async (kind, old) => {
      for (const views of [{ [kind]: view(old) }, { [kind]: view(old), statefulSets }]) {
        expect(await look([], { views })).toBeUndefined();
        expect(await look([changed(old, { uid: 'next' })], { views })).toBeUndefined();
        expect((await look([old], { views }))?.[kind]).toEqual([old]);
      }
    },
  );

  test('the next one takes over what the API server says of the disks', async () => {
    const marked = diskOf('c', 0, 'earlier', true);
    expect((await look([marked], { views: { disks: view(diskOf('c', 0, 'earlier')) } }))?.disks).toEqual([marked]);
  });

  test('the next one reads its own disks and pods from the caches', async () => {
    const [disk, pod] = [diskOf('c', 0, token), podOf(statefulSet.metadata.uid)];
    const observed = await look([], { views: { statefulSets, disks: view(disk), pods: view(pod) } });
    expect([observed?.disks, observed?.pods]).toEqual([[disk], [pod]]);
  });
});

const busy = { waitsFor: 'c-3 has not caught up yet' };

test('a step that the members refuse is tried again soon, later less often, and then reported with the reason', () => {
  const memory = new ClusterMemory();
  for (let tries = 1; tries < 10; tries++) expect(memory.retryMs(busy, undefined)).toBe(200);
  expect(memory.waitsFor).toBeUndefined();
  expect(memory.retryMs(busy, 200)).toBe(1_000);
  expect(memory.waitsFor).toBe(busy.waitsFor);
  expect(memory.retryMs(busy, 700)).toBe(700);
  expect(memory.retryMs(undefined, 15_000)).toBe(15_000);
  expect(memory.waitsFor).toBeUndefined();
  expect(memory.retryMs(busy, undefined)).toBe(200);
});
