/** What happens to a plan when the members or the API server have another state than it assumes. */
import { beforeEach, expect, test } from '@jest/globals';
import { raftSnapshotStore } from '../../../../src/api/kinds.ts';
import { ApiError } from '../../../../src/kube/errors.ts';
import type { KubeObject, ObjectRef } from '../../../../src/kube/objects.ts';
import { act, clusterController } from '../../../../src/operator/clusters/managed/cluster-controller.ts';
import type { ClusterAction } from '../../../../src/operator/clusters/managed/cluster-plan.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, formedStatus, listOf, memberPod, meta, storeOf, view, viewsOf } from '../../resources/objects.ts';

let written: string[];
beforeEach(() => {
  written = [];
});

const cluster = clusterOf('c', {}, formedStatus);
const manifest = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'c' } };
const statuses = [...viewsOf('c').values()].map(({ status }) => status);
const deps = fakeDependencies({
  client: {
    patch: async (_: unknown, { name }: ObjectRef) => {
      if (name === 'data-c-1') throw new ApiError('PATCH persistentvolumeclaims', 409);
      written.push(name);
    },
  },
  applier: { apply: async (_: unknown, { kind }: KubeObject) => written.push(kind) },
  engine: {
    status: async ({ url }) => statuses[Number(/\.(\d):/.exec(url)![1]) - 1]!,
    members: async () => listOf('c'),
  },
  views: { pods: view(...[0, 1, 2].map((ordinal) => memberPod('c', ordinal))) },
});
const children = { statefulSet: { ...manifest, spec: { replicas: 3 }, metadata: meta('c') } };
const perform = (...actions: ClusterAction[]) =>
  act(deps, { revisionWrittenAt: undefined, removed: undefined }, { cluster, children }, actions, contextOf(deps));

test('the StatefulSet gets fewer pods only when none of them belongs to a member', async () => {
  expect(await perform({ kind: 'shrink', object: manifest, replicas: 2 })).toEqual({
    waitsFor: 'c-2 is still a member',
  });
  expect(written).toEqual([]);
  expect(await perform({ kind: 'shrink', object: manifest, replicas: 3 })).toBeUndefined();
  expect(written).toEqual(['StatefulSet']);
});

test('a disk that changed meanwhile is left for the next reconcile, and the others are handled', async () => {
  const owned = (name: string) =>
    ({ kind: 'ownDisk', name, uid: 'u', resourceVersion: '1', ownerReferences: [] }) as const;
  await perform(owned('data-c-0'), owned('data-c-1'), owned('data-c-2'));
  expect(written).toEqual(['data-c-0', 'data-c-2']);
});

const store = storeOf();
const withStatus = (status: object) => ({ ...store, status: { ...store.status, ...status } });

test.each([
  ['has counted another archive', withStatus({ archives: { count: 2, bytes: 9 } }), false],
  ['has noted another snapshot', withStatus({ records: { since: '2026-11-22T00:00:00Z' } }), false],
  ['has failed', storeOf('s', false), true],
  ['was edited', { ...store, metadata: { ...store.metadata, generation: 7 } }, true],
  ['is being deleted', { ...store, metadata: { ...store.metadata, deletionTimestamp: '2026-11-22T00:00:00Z' } }, true],
  ['has found that its claim attaches to one node', withStatus({ accessMode: 'ReadWriteOnce' }), true],
])('whether the clusters that would restore from a store are reconciled when it %s', (_, after, isWoken) => {
  const { watches = [] } = clusterController(fakeDependencies({ views: { clusters: view(cluster) } })).definition;
  const woken = watches
    .filter(({ kind, changed }) => kind === raftSnapshotStore && (changed?.(store, after) ?? true))
    .flatMap(({ keys }) => keys(after));
  expect(new Set(woken)).toEqual(new Set(isWoken ? ['default/c'] : []));
});
