/** What narrow accounts can order under the chart's admission policies, and with the Roles of the manual. */

import { resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { createClient } from '../../../src/kube/client.ts';
import type { KubeClient } from '../../../src/kube/contract.ts';
import type { Manifest, ResourceType } from '../../../src/kube/objects.ts';
import { accesses } from '../../../src/kube/reviews.ts';
import { snapshots } from '../../../src/tools/plugin/inspect/snapshots.ts';
import { status } from '../../../src/tools/plugin/inspect/status.ts';
import { restore } from '../../../src/tools/plugin/restore/restore.ts';
import { pageOf } from '../../e2e/pages.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { kinds, type Plane, plane } from '../resources/plane.ts';
import { condition, LONG_AGO, Place } from '../web-ui/world.ts';
import { type Fields, judged, listPaths } from './judged-fields.ts';

const root = resolve(import.meta.dirname, '../../..');
const OPERATOR = 'system:serviceaccount:default:raftsman';
let server: Plane;
let here: Place;

type Kind = keyof typeof kinds;
const rbac = (kind: string): ResourceType<Manifest> => ({
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  kind,
  plural: `${kind.toLowerCase()}s`,
  namespaced: true,
});
const rule = (resources: string[], ...verbs: string[]) => ({ apiGroups: ['raftsman.dev'], resources, verbs });

/** Resolves to the refusal, or to `allowed`. */
async function as(user: string, act: (client: KubeClient) => Promise<unknown>): Promise<string> {
  const connection = { ...server.connection, impersonation: { 'impersonate-user': user } };
  const client = createClient(connection);
  return act(client)
    .then(
      () => 'allowed',
      (error: Error) => error.message,
    )
    .finally(() => client.close());
}

async function grant(user: string, rules: ReturnType<typeof rule>[]) {
  const head = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: here.ref(user) };
  await server.client.create(rbac('Role'), { ...head, kind: 'Role', rules });
  await server.client.create(rbac('RoleBinding'), {
    ...head,
    kind: 'RoleBinding',
    roleRef: { kind: 'Role', name: user },
    subjects: [{ kind: 'User', name: user }],
  });
  const resourceAttributes = {
    namespace: here.namespace,
    group: 'raftsman.dev',
    resource: 'raftclusters',
    verb: 'get',
  };
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: accesses.kind,
    metadata: { name: '' },
    spec: { resourceAttributes },
  };
  await as(user, (client) => until(async () => (await client.create(accesses, review)).status?.allowed));
}

let made = 0;
const create = (user: string, kind: Kind, spec: object, metadata = {}) =>
  as(user, (client) =>
    client.create(
      kinds[kind] as ResourceType,
      { apiVersion, kind: kinds[kind].kind, metadata: { ...here.ref(`n${made++}`), ...metadata }, spec } as never,
    ),
  );

const source = { snapshotName: 'n' };
const into = (spec: object = {}) => ({
  source,
  target: { newCluster: { name: 'copy', spec: { storage: { size: '1Gi' }, ...spec } } },
});
const bucket = (name: string) => ({
  s3: { bucket: 'snaps', endpoint: 'http://127.0.0.1:1', credentialsSecret: { name } },
});
const take = { clusterName: 'demo', storeName: 's' };
const policy = (verification: object) => ({
  ...take,
  schedule: '@daily',
  verification: { mode: 'Restore', ...verification },
});
const outcome = { annotations: { 'raftsman.dev/outcome': '{}' } };
const proof = { labels: { 'raftsman.dev/proof': 'n' } };
const podTemplate = { serviceAccountName: 'editor' };
const access = [{ prefix: '/', permission: 'Read' }];

const guarded: [string, Kind, object, object?][] = [
  ['spec.podTemplate', 'restore', into({ podTemplate })],
  ['spec.tls.mode', 'restore', into({ tls: { mode: 'Disabled' } })],
  ['spec.tls.extraNames', 'restore', into({ tls: { extraNames: ['a.example.org'] } })],
  ['spec.engine.image', 'restore', into({ engine: { image: 'mine:1' } })],
  ['spec.engine.flags', 'restore', into({ engine: { flags: { 'log-level': 'debug' } } })],
  ['spec.engine.embedded.users', 'restore', into({ engine: { embedded: { users: { enabled: false } } } })],
  ['spec.networkPolicy.enabled', 'restore', into({ networkPolicy: { enabled: false } })],
  ['spec.networkPolicy.clients', 'restore', into({ networkPolicy: { clients: [{ namespaceSelector: {} }] } })],
  ['spec.clientService', 'restore', into({ clientService: { type: 'NodePort' } })],
  ['raftsman.dev/outcome', 'restore', into(), outcome],
  ['raftsman.dev/proof', 'restore', into(), proof],
  ['spec.target.cluster', 'restore', { source, target: { cluster: { name: 'demo' } } }],
  ['spec.clusterName', 'recovery', { clusterName: 'demo' }],
  ['spec.cluster', 'client', { cluster: { name: 'demo' }, access }],
  ['spec.podTemplate', 'store', { ...bucket('own'), podTemplate }],
  ['spec.volume', 'store', { volume: { claimName: 'of-another' } }],
  ['without credentialsSecret', 'store', { s3: { bucket: 'snaps', endpoint: 'http://127.0.0.1:1' } }],
  ['Secret other', 'store', bucket('other')],
  ['spec.verification.priorityClassName', 'policy', policy({ priorityClassName: 'high' })],
  ['raftsman.dev/policy', 'snapshot', take, { labels: { 'raftsman.dev/policy': 'nightly' } }],
  ['raftsman.dev/outcome', 'snapshot', take, outcome],
];

beforeAll(async () => {
  server = await plane('authors', { alone: true });
  const flags = ['--kubeconfig', server.kubeconfig, '--namespace', 'default', '--set', 'crds.install=false'];
  await run(await tool('helm'), ['install', 'raftsman', `${root}/charts/raftsman`, ...flags]);
  here = await Place.in(server, 'authors');
  const page = pageOf('docs/reference/security.md#roles-for-people');
  const [reader, restorer] = [...page.matchAll(/```yaml\n(.*?)```/gs)].map(([, text]) => parse(text!).rules);
  const others = Object.values(kinds).flatMap(({ plural }) => (plural === 'raftclusters' ? [] : [plural]));
  const ownSecret = { apiGroups: [''], resources: ['secrets'], resourceNames: ['own'], verbs: ['get'] };
  await grant('narrow', [...reader, rule(others, 'create', 'patch'), ownSecret]);
  await grant('owner', [rule([...others, 'raftclusters'], '*')]);
  await grant('reader', reader);
  await grant('colleague', [...reader, ...restorer]);
  await grant('hasty', [...reader, rule(['raftrestores'], 'create'), rule(['raftclusters'], 'update')]);
  await create('owner', 'cluster', { storage: { size: '1Gi' } }, { name: 'demo' });
  // The API server needs a moment to load its policies.
  for (const [, ...object] of guarded) await until(async () => (await create('narrow', ...object)) !== 'allowed');
});
afterAll(() => server?.stop());

test.each(guarded.map(([words, ...object]) => ({ words, kind: object[0], object })))(
  '$words in a $kind needs more than the right to create that',
  async ({ words, object }) => {
    expect(await create('narrow', ...object)).toMatch(new RegExp(`403.*denied request: .*${words}`));
    expect(await create('owner', ...object)).toBe('allowed');
  },
);

test.each<[Kind, object, object]>([
  ['restore', into(), {}],
  [
    'restore',
    into({ replicas: 1, engine: { type: 'Etcd', version: '3.6.8', etcd: { users: { enabled: true } } } }),
    {},
  ],
  ['store', bucket('own'), {}],
  ['client', { cluster: { name: 'demo', namespace: 'elsewhere' }, access }, {}],
  ['policy', policy({ every: 7 }), {}],
  ['snapshot', take, { labels: { team: 'shop' }, annotations: { 'raftsman.dev/verify': 'Restore' } }],
  ['compaction', { clusterName: 'demo', keepRevisions: 10 }, {}],
])('a plain %s does not', async (...object) => {
  expect(await create('narrow', ...object)).toBe('allowed');
});

test.each(judged)('a narrow account may set every plain field of a $kind', async ({ kind, wrap, plain }) => {
  for (const example of plain) expect(await create('narrow', kind, wrap(example))).toBe('allowed');
});

test.each(
  judged.flatMap(({ kind, root, wrap, guarded }) =>
    Object.entries(guarded).map(([path, example]) => ({ kind, path: `${root}.${path}`, spec: wrap(example) })),
  ),
)('a narrow account may not set $path of a $kind', async ({ kind, path, spec }) => {
  expect((await create('narrow', kind, spec)).split('denied request: ')[1] ?? 'allowed').toContain(path);
  expect(await create('owner', kind, spec)).toBe('allowed');
});

test('the keys of an encrypted store are guarded only against a change that makes them open other archives', async () => {
  const patch = (spec: object) => as('narrow', (client) => client.patch(kinds.store, here.ref('sealed'), { spec }));
  const spec = { ...bucket('own'), archives: 'OwnNamespace', encryption: { secretName: 'other' } };
  await create('owner', 'store', spec, { name: 'sealed' });
  for (const change of [{ s3: { prefix: 'a' } }, { archives: 'AnyNamespace' }, { encryption: { secretName: 'third' } }])
    expect(await patch(change)).toMatch(/403.*spec.encryption.secretName/);
  expect(await patch({ readOnly: true, compression: 'Zstd', encryption: { keyId: 'next' } })).toBe('allowed');
});

const confirmed = { metadata: { annotations: { 'raftsman.dev/confirmed': 'true' } } };
test.each<[Kind, object, object]>([
  ['restore', { source, target: { cluster: { name: 'demo' } } }, confirmed],
  ['restore', { source, target: { cluster: { name: 'demo' } } }, { spec: { acknowledge: 'yes' } }],
  ['restore', into(), { metadata: outcome }],
  ['restore', into(), { metadata: proof }],
  ['restore', { source, target: { cluster: { name: 'demo' } } }, { metadata: proof }],
  ['recovery', { clusterName: 'demo' }, confirmed],
  ['recovery', { clusterName: 'demo' }, { spec: { acknowledge: 'yes' } }],
  ['store', bucket('other'), { spec: { s3: { endpoint: 'http://127.0.0.1:2' } } }],
  ['snapshot', take, { metadata: { labels: { 'raftsman.dev/policy': 'nightly' } } }],
])('a change of a %s is guarded too, but not its other metadata: %j %j', async (kind, spec, change) => {
  const name = `changed-${made}`;
  const patch = (user: string, what: object) =>
    as(user, (client) => client.patch(kinds[kind] as ResourceType, here.ref(name), what as never));
  await create('owner', kind, spec, { name });
  expect(await patch('narrow', change)).toMatch(/403.*denied request/);
  if (kind !== 'store') expect(await patch(OPERATOR, { metadata: outcome })).toBe('allowed');
  expect(await patch('owner', change)).toBe('allowed');
  expect(await patch('narrow', { metadata: { labels: { team: 'shop' } } })).toBe('allowed');
});

test("the operator's record on a plain restore does not lock its author out", async () => {
  const patch = (user: string, what: object) =>
    as(user, (client) => client.patch(kinds.restore, here.ref('ended'), what as never));
  await create('narrow', 'restore', into(), { name: 'ended' });
  expect(await patch(OPERATOR, { metadata: outcome })).toBe('allowed');
  expect(await patch('narrow', confirmed)).toBe('allowed');
});

test.each(guarded.map(([words, ...object]) => ({ words, object })))(
  'the garbage collector can remove a finalizer in spite of $words',
  async ({ object: [kind, spec, metadata] }) => {
    const name = `collected-${made}`;
    await create('owner', kind, spec, { ...metadata, name, finalizers: ['example.org/held'] });
    const release = (client: KubeClient) =>
      client.patch(kinds[kind] as ResourceType, here.ref(name), { metadata: { finalizers: [] } });
    expect(await as('system:serviceaccount:kube-system:generic-garbage-collector', release)).toBe('allowed');
  },
);

test('the operator may create the objects of its policies and restore tests', async () => {
  expect(await create(OPERATOR, 'restore', into({ podTemplate }), proof)).toBe('allowed');
  expect(await create(OPERATOR, 'policy', policy({ priorityClassName: 'low' }))).toBe('allowed');
  expect(await create(OPERATOR, 'snapshot', take, { labels: { 'raftsman.dev/policy': 'p' } })).toBe('allowed');
});

test('the operator may order a restore into a cluster, for spec.autoRestore', async () => {
  expect(await create(OPERATOR, 'restore', { source, target: { cluster: { name: 'demo' } } })).toBe('allowed');
});

test('a RaftClient that names its own namespace is guarded, and so is a change of its rights', async () => {
  const spec = { cluster: here.ref('demo'), access };
  const patch = (user: string, what: Record<string, unknown>) =>
    as(user, (client) => client.patch(kinds.client, here.ref('app'), what));
  expect(await create('narrow', 'client', spec)).toMatch(/403.*denied request: spec.cluster/);
  expect(await create('owner', 'client', spec, { name: 'app' })).toBe('allowed');
  const wider = { spec: { access: [{ prefix: '/', permission: 'ReadWrite' }] } };
  expect(await patch('narrow', wider)).toMatch(/403.*denied request: spec.cluster/);
  expect(await patch('owner', wider)).toBe('allowed');
  expect(await patch('narrow', { metadata: { labels: { team: 'shop' } } })).toBe('allowed');
});

test('the right to patch a cluster is enough for its RaftClients', async () => {
  await grant('argo', [rule(['raftclusters'], 'get', 'patch'), rule(['raftclients'], 'create')]);
  expect(await create('argo', 'client', { cluster: { name: 'demo' }, access })).toBe('allowed');
});

test('a secretTemplate needs the rights to read and to change that Secret, also for a cluster elsewhere', async () => {
  const mayDo = { reads: ['get'], writes: ['update'], updates: ['get', 'update'], patches: ['get', 'patch'] };
  for (const [user, verbs] of Object.entries(mayDo)) {
    const secret = { apiGroups: [''], resources: ['secrets'], resourceNames: ['shaped'], verbs };
    await grant(user, [rule(['raftclusters'], 'get'), rule(['raftclients'], 'create', 'patch'), secret]);
  }
  const spec = { cluster: { name: 'demo', namespace: 'elsewhere' }, access, secretTemplate: { labels: { a: 'b' } } };
  const shape = (user: string, name = 'shaped') => create(user, 'client', spec, { name });
  const patch = (user: string, change: object) =>
    as(user, (client) => client.patch(kinds.client, here.ref('shaped'), { spec: change }));
  expect(await shape('reads')).toMatch(/403.*spec.secretTemplate.*not allowed to update/);
  expect(await shape('writes')).toMatch(/403.*spec.secretTemplate.*not allowed to get/);
  expect(await shape('updates', 'another')).toMatch(/403.*spec.secretTemplate/);
  expect(await shape('updates')).toBe('allowed');
  for (const secretTemplate of [{ labels: { a: 'c' } }, null])
    expect(await patch('narrow', { secretTemplate })).toMatch(/403.*spec.secretTemplate/);
  expect(await patch('narrow', { restoreMarker: true })).toBe('allowed');
  expect(await patch('patches', { secretTemplate: { labels: { a: 'c' } } })).toBe('allowed');
});

const putBack = (user: string) =>
  start(here, restore, `restore demo revision 5 --prefix /shop/ --yes --name ${user} --as ${user}`).ended;
const findRestore = (name: string) => server.client.find(kinds.restore, here.ref(name));

test("the manual's reader sees everything of a cluster, and can order nothing", async () => {
  expect((await start(here, status, 'status demo --as reader').ended).printed).not.toContain('Not shown');
  expect((await start(here, snapshots, 'snapshots demo --as reader').ended).printed).toContain('STATE');
  await expect(putBack('reader')).rejects.toThrow('you may not create or patch raftrestores');
});

test('the plugin leaves out what the author of a new cluster may not set, and says so', async () => {
  const labels = { team: 'shop' };
  const engine = { type: 'Etcd', quotaBytes: 2 ** 30, flags: { 'max-txn-ops': '512' } };
  const spec = { storage: { size: '4Gi' }, inheritedMetadata: { labels } };
  await create('owner', 'cluster', spec, { name: 'labelled' });
  await create('owner', 'cluster', { ...spec, engine }, { name: 'tuned' });
  await create('owner', 'store', { ...bucket('own'), inheritedMetadata: { labels: { tier: '1' } } }, { name: 'kept' });
  await create('owner', 'snapshot', { clusterName: 'labelled', storeName: 'kept' }, { name: 'good' });
  const order = async (user: string, cluster: string, flags = '') => {
    const name = `${user}-${cluster}`;
    const line = `restore ${cluster} snapshot good --into copy --no-wait --name ${name} --as ${user}${flags}`;
    const { told, printed } = await start(here, restore, line).ended;
    const run = (await findRestore(name)) ?? parse(printed);
    return { told, labels: run.metadata.labels, spec: run.spec.target.newCluster.spec };
  };
  const narrow = await order('colleague', 'labelled');
  expect([narrow.spec.inheritedMetadata, narrow.labels]).toEqual([undefined, { ...labels, tier: '1' }]);
  expect(narrow.told).toMatch(/may not create RaftClusters.*inheritedMetadata.*labels of its store/);
  const otherEngine = await order('colleague', 'tuned', ' --engine embedded');
  expect([otherEngine.spec.engine.quotaBytes, otherEngine.spec.engine.flags]).toEqual([engine.quotaBytes, undefined]);
  expect(otherEngine.told).toContain('engine.flags.max-txn-ops');
  expect((await order('owner', 'tuned', ' --engine embedded')).spec).toMatchObject({
    ...spec,
    engine: { ...engine, type: 'Embedded' },
  });
  // A reader prints the manifest for another person.
  expect((await order('reader', 'labelled', ' --dry-run')).spec).toMatchObject(spec);
});

test('without the right to accept a preview, the plugin creates nothing', async () => {
  await expect(putBack('hasty')).rejects.toThrow('you may not patch raftrestores');
  expect(await findRestore('hasty')).toBeUndefined();
});

test("the manual's colleague puts keys back and recovers, but only in the named cluster", async () => {
  const ended = putBack('colleague');
  await until(() => findRestore('colleague'));
  await here.setStatus(kinds.restore, 'colleague', {
    acknowledge: 'one',
    conditions: [condition('Complete', 'False', 'NeedsAcknowledgement', 'a question')],
    moment: { revision: 5 },
    putBack: { step: 'Asking', since: LONG_AGO, job: 'planner' },
  });
  await until(async () => (await findRestore('colleague'))?.spec.acknowledge === 'one');
  await here.setStatus(kinds.restore, 'colleague', {
    completionTime: LONG_AGO,
    conditions: [condition('Complete', 'True', 'Done', 'the keys are back')],
  });
  expect((await ended).printed).toContain('the keys are back');
  expect(await create('colleague', 'snapshot', take)).toBe('allowed');
  expect(await create('colleague', 'recovery', { clusterName: 'demo' })).toBe('allowed');
  expect(await create('colleague', 'recovery', { clusterName: 'other' })).toContain('not allowed to update');
});

const definitions: ResourceType<Manifest> = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  namespaced: false,
};

/** The schema with a field `future` in every object. */
function withFuture({ properties, items, ...rest }: Fields): Fields {
  const inner = Object.entries(properties ?? {}).map(([name, field]) => [name, withFuture(field)]);
  return {
    ...rest,
    ...(items && { items: withFuture(items) }),
    ...(properties && { properties: { ...Object.fromEntries(inner), future: { type: 'boolean' } } }),
  };
}

/** The example with `future` in the object at this path, or undefined if that is no object. */
function setFuture(value: unknown, [name, ...rest]: readonly string[]): object | undefined {
  if (Array.isArray(value)) {
    const last = setFuture(value.at(-1), name === undefined ? [] : [name, ...rest]);
    return last && value.with(-1, last);
  }
  if (typeof value !== 'object' || value === null) return undefined;
  if (name === undefined) return { ...value, future: true };
  const inner = setFuture((value as Record<string, unknown>)[name], rest);
  return inner && { ...value, [name]: inner };
}

// It changes the CRDs, so it comes last.
test.each(judged)('a field of a later version is guarded at any depth of a $kind', async (subject) => {
  const { kind, root, wrap, plain } = subject;
  const definition = await server.client.get(definitions, { name: `${kinds[kind].plural}.raftsman.dev` });
  type Version = { schema: { openAPIV3Schema: { properties: { spec: Fields } } } };
  const { properties } = (definition['spec'] as { versions: Version[] }).versions[0]!.schema.openAPIV3Schema;
  properties.spec = withFuture(properties.spec);
  await server.client.replace(definitions, definition);
  // The API server drops the field until it serves the new schema.
  await until(async () => /denied/.test(await create('narrow', kind, wrap({ ...plain[0], future: true }))));
  for (const example of plain)
    for (const path of new Set(listPaths(example))) {
      const later = setFuture(example, path.split('.'));
      if (later) expect(await create('narrow', kind, wrap(later))).toContain(`${root}.${path}.future`);
    }
});
