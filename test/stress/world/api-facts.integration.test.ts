/**
 * One table of calls and answers, for the model's API server and for a real one. A fact that the model relies on gets a
 * row here.
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { raftCluster, raftRecovery } from '../../../src/api/kinds.ts';
import type { KubeClient, WatchOptions } from '../../../src/kube/contract.ts';
import type { ApiError } from '../../../src/kube/errors.ts';
import { configMaps, pods, statefulSets } from '../../../src/kube/kinds.ts';
import { apiVersionOf, type Live, type Manifest, type ResourceType } from '../../../src/kube/objects.ts';
import { type Plane, plane } from '../../operator/resources/plane.ts';
import { Ground } from './ground.ts';
import { ApiLink, openClient } from './kubernetes/api-client.ts';
import { ApiServer, namespace as modelNamespace } from './kubernetes/api-server.ts';
import { Life } from './time.ts';

/** Calls about one object, which has a name of its own in each row. */
function about(client: KubeClient, namespace: string, name: string, kind: ResourceType) {
  const [type, ref] = [kind as ResourceType<Manifest>, { namespace, name }];
  const manifest = ({ metadata, ...body }: Record<string, object>): Manifest => ({
    apiVersion: apiVersionOf(type),
    kind: type.kind,
    metadata: { ...ref, ...metadata },
    ...body,
  });
  return {
    create: (body: Record<string, object> = {}) => client.create(type, manifest(body)),
    apply: (body: Record<string, object>) => client.apply(type, manifest(body)),
    find: () => client.find(type, ref),
    patch: (patch: object, subresource?: string) => client.patch(type, ref, patch as never, { subresource }),
    replace: (object: Manifest, subresource?: string) => client.replace(type, object, { subresource }),
    delete: (options?: Parameters<KubeClient['delete']>[2]) => client.delete(type, ref, options),
    async watch(options: WatchOptions, count: number): Promise<string[]> {
      const types: string[] = [];
      for await (const event of client.watch(type, { ...options, namespace, fieldSelector: `metadata.name=${name}` }))
        if (event.type !== 'BOOKMARK' && types.push(event.type) === count) break;
      return types;
    },
  };
}

type Calls = ReturnType<typeof about>;
type Fact = readonly [title: string, kind: ResourceType, calls: (it: Calls) => Promise<unknown>, answer: unknown];

const outcomeOf = (call: Promise<unknown>) =>
  call.then(
    () => 'done',
    ({ status, reason }: ApiError) => `${status} ${reason}`,
  );
const versionOf = ({ metadata }: Live) => metadata.resourceVersion;

const recovery = { spec: { clusterName: 'c' } };
const unobserved = { observedGeneration: 0 };
const held = { metadata: { finalizers: ['example.com/held'] } };
const podSpec = { containers: [{ name: 'one', image: 'one' }], automountServiceAccountToken: false };
const labels = { app: 'one' };
const setSpec = (storage: string) => ({
  selector: { matchLabels: labels },
  serviceName: 'one',
  template: { metadata: { labels }, spec: podSpec },
  volumeClaimTemplates: [
    { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } } },
  ],
});

const facts: readonly Fact[] = [
  [
    'an object that does not exist is not found, not patched and not deleted',
    configMaps,
    async (it) => [await it.find(), await outcomeOf(it.patch({})), await it.delete()],
    [undefined, '404 NotFound', false],
  ],
  [
    'a name is taken once, and the next object of that name has another UID',
    configMaps,
    async (it) => {
      const [first, again] = [await it.create(), await outcomeOf(it.create())];
      await it.delete();
      return [again, (await it.create()).metadata.uid === first.metadata.uid];
    },
    ['409 AlreadyExists', false],
  ],
  [
    'a write that changes nothing keeps the version, whatever the order of its fields',
    configMaps,
    async (it) => {
      const made = await it.create({ data: { a: '1', b: '2' } });
      return versionOf(await it.replace({ ...made, data: { b: '2', a: '1' } })) === versionOf(made);
    },
    true,
  ],
  [
    'each kind of write is refused with an old version, and a deletion also with another UID',
    raftRecovery,
    async (it) => {
      const old = await it.create(recovery);
      const metadata = { resourceVersion: versionOf(old) };
      await it.patch({ metadata: { labels } });
      return [
        await outcomeOf(it.replace(old)),
        await outcomeOf(it.replace({ ...old, status: { best: 'c-0' } }, 'status')),
        await outcomeOf(it.patch({ metadata, spec: { acknowledge: 'yes' } })),
        await outcomeOf(it.delete({ preconditions: metadata })),
        await outcomeOf(it.delete({ preconditions: { uid: 'another' } })),
      ];
    },
    Array(5).fill('409 Conflict'),
  ],
  [
    'a patch that names another UID is refused',
    configMaps,
    async (it) => {
      await it.create();
      return outcomeOf(it.patch({ metadata: { uid: 'another', labels } }));
    },
    '422 Invalid',
  ],
  [
    'an apply that names a UID neither creates that object again, nor changes the next one of its name',
    configMaps,
    async (it) => {
      const metadata = { uid: (await it.create()).metadata.uid, labels };
      const there = await outcomeOf(it.apply({ metadata }));
      await it.delete();
      const gone = await outcomeOf(it.apply({ metadata }));
      await it.create();
      return [there, gone, await outcomeOf(it.apply({ metadata }))];
    },
    ['done', '409 Conflict', '422 Invalid'],
  ],
  [
    'the status is written only through its subresource, which writes nothing else',
    raftRecovery,
    async (it) => {
      const made = await it.create({ ...recovery, status: { best: 'c-0' } });
      const patched = await it.patch({ status: { best: 'c-1' } });
      const { spec, status } = await it.patch({ spec: { acknowledge: 'yes' }, status: { best: 'c-2' } }, 'status');
      return [made['status'], patched['status'], spec, status];
    },
    [unobserved, unobserved, recovery.spec, { ...unobserved, best: 'c-2' }],
  ],
  [
    'a status is refused for a text that is too long, and for two items of a list with the same key',
    raftRecovery,
    async (it) => {
      await it.create(recovery);
      const statuses = [{ mayLose: 'x'.repeat(64) }, { survivors: [{ member: 'c-0' }, { member: 'c-0', index: 1 }] }];
      return Promise.all(statuses.map((status) => outcomeOf(it.patch({ status }, 'status'))));
    },
    ['422 Invalid', '422 Invalid'],
  ],
  [
    'the generation grows with spec and with the deletion, and with nothing else',
    raftRecovery,
    async (it) => {
      const seen = [
        await it.create({ ...recovery, ...held }),
        await it.patch({ metadata: { annotations: { a: '1' } } }),
        await it.patch({ status: { best: 'c-0' } }, 'status'),
        await it.patch({ spec: { acknowledge: 'yes' } }),
        await it.delete().then(it.find),
      ];
      return seen.map((one) => one?.metadata.generation);
    },
    [1, 1, 1, 2, 3],
  ],
  [
    'a field that a patch removes gets its default again',
    raftCluster,
    async (it) => {
      await it.create({ spec: { replicas: 1, storage: { size: '1Gi' } } });
      return ((await it.patch({ spec: { replicas: null } }))['spec'] as { replicas: number }).replicas;
    },
    3,
  ],
  [
    'a JSON patch is applied whole or not at all',
    configMaps,
    async (it) => {
      await it.create({ data: { a: '1' } });
      const adding = (value: string) => [
        { op: 'add', path: '/data/b', value },
        { op: 'test', path: '/data/a', value },
      ];
      const outcomes = [await outcomeOf(it.patch(adding('1'))), await outcomeOf(it.patch(adding('2')))];
      return [...outcomes, await outcomeOf(it.patch([{ op: 'remove', path: '/data/c' }])), (await it.find())?.['data']];
    },
    ['done', '422 Invalid', '422 Invalid', { a: '1', b: '1' }],
  ],
  [
    'a finalizer holds a deleted object, which takes no new one',
    configMaps,
    async (it) => {
      await it.create(held);
      await it.delete();
      const isHeld = (await it.find())?.metadata.deletionTimestamp !== undefined;
      const more = await outcomeOf(it.patch({ metadata: { finalizers: ['example.com/held', 'example.com/more'] } }));
      await it.patch({ metadata: { finalizers: null } });
      return [isHeld, more, await it.find()];
    },
    [true, '422 Invalid', undefined],
  ],
  [
    'a pod on a node stays until it is deleted without grace, and its grace can only get shorter',
    pods,
    async (it) => {
      await it.create({ spec: { ...podSpec, nodeName: 'none' } });
      const left: unknown[] = [];
      for (const gracePeriodSeconds of [undefined, 5, 20, 0])
        left.push((await it.delete({ gracePeriodSeconds }).then(it.find))?.metadata.deletionGracePeriodSeconds);
      return left;
    },
    [30, 5, 5, undefined],
  ],
  [
    'a pod without a node goes at once',
    pods,
    (it) => it.create({ spec: podSpec }).then(() => it.delete().then(it.find)),
    undefined,
  ],
  [
    'an apply removes the fields that it has applied before, and keeps those of others',
    configMaps,
    async (it) => {
      await it.apply({ metadata: { annotations: { own: '1' }, labels }, data: { a: '1', b: '2' } });
      await it.patch({ metadata: { annotations: { other: '1' } } });
      const { metadata, data } = await it.apply({ data: { a: '3' } });
      return [metadata.annotations, metadata.labels, data];
    },
    [{ other: '1' }, undefined, { a: '3' }],
  ],
  [
    'an apply is refused with an old version, and keeps the version if it changes nothing',
    configMaps,
    async (it) => {
      const [first, second] = [await it.apply({ data: { a: '1' } }), await it.apply({ data: { a: '2' } })];
      const late = it.apply({ metadata: { resourceVersion: versionOf(first) }, data: { a: '3' } });
      return [await outcomeOf(late), versionOf(await it.apply({ data: { a: '2' } })) === versionOf(second)];
    },
    ['409 Conflict', true],
  ],
  [
    'a StatefulSet keeps the template of its claims',
    statefulSets,
    (it) => it.apply({ spec: setSpec('1Gi') }).then(() => outcomeOf(it.apply({ spec: setSpec('2Gi') }))),
    '422 Invalid',
  ],
  [
    'a watch tells each change after its version in order, and an object comes and goes with its label',
    configMaps,
    async (it) => {
      const resourceVersion = versionOf(await it.create());
      for (const change of [labels, { more: '1' }, { app: null }, { more: '2' }, labels])
        await it.patch({ metadata: { labels: change } });
      await it.delete();
      return it.watch({ resourceVersion, labelSelector: 'app=one' }, 5);
    },
    ['ADDED', 'MODIFIED', 'DELETED', 'ADDED', 'DELETED'],
  ],
];

const rows = facts.map(([title, kind, calls, answer], at) => ({ title, kind, calls, answer, name: `row-${at}` }));

describe('the model of an API server', () => {
  test.each(rows)('$title', async ({ kind, calls, answer, name }) => {
    const ground = new Ground(1);
    const client = openClient(ground, new ApiServer(ground), new ApiLink(), new Life(ground.time));
    expect(await ground.time.runUntil(calls(about(client, modelNamespace, name, kind)))).toEqual(answer);
  });
});

describe('a real API server', () => {
  let server: Plane;
  let namespace: string;
  beforeAll(async () => {
    server = await plane('world-facts');
    namespace = await server.namespace('facts');
  });
  afterAll(() => server?.stop());

  test.each(rows)('$title', async ({ kind, calls, answer, name }) => {
    expect(await calls(about(server.client, namespace, name, kind))).toEqual(answer);
  });
});
