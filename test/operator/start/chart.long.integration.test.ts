/** The operator with exactly the rights that its chart grants, on a real API server, installed by Helm. */
import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { EVERYWHERE_LEASE, NAMESPACE_LEASE } from '../../../src/api/operator-leases.ts';
import { createLog } from '../../../src/base/log.ts';
import { version as raftsmanVersion } from '../../../src/base/version.ts';
import { createClient } from '../../../src/kube/client.ts';
import type { KubeClient, KubeConnection } from '../../../src/kube/contract.ts';
import {
  type ConfigMap,
  configMaps,
  type Lease,
  leases,
  networkPolicies,
  pods,
  statefulSets,
  storageClasses,
} from '../../../src/kube/kinds.ts';
import type { KubeObject, Manifest, ResourceType } from '../../../src/kube/objects.ts';
import { copyName } from '../../../src/operator/backups/policy/copies-plan.ts';
import { POLICY } from '../../../src/operator/resources/labels.ts';
import { createOperator } from '../../../src/operator/start/operator.ts';
import { crds, installKinds } from '../../api/install-kinds.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { type Ground, kinds, type Plane, patience, plane, small, volumeStore } from '../resources/plane.ts';
import { noting, type Rule, rightsIn } from '../resources/used-rights.ts';

const run = promisify(execFile);
const chart = join(resolve(import.meta.dirname, '../../..'), 'charts/raftsman');

let server: Plane;
let helm: string;
let kubectl: string;
const releases: string[][] = [];

beforeAll(async () => {
  helm = await tool('helm');
  kubectl = await tool('kubectl');
  server = await plane('chart', { alone: true });
}, 1_200_000);

afterEach(async () => {
  for (const [name = '', namespace = ''] of releases.splice(0)) await uninstall(name, namespace);
});

afterAll(async () => {
  await server?.stop();
});

/** No hooks, since the test has no node that could run the Job before the uninstall. */
const uninstall = (name: string, namespace: string) =>
  run(helm, ['uninstall', name, '--no-hooks', '--kubeconfig', server.kubeconfig, '--namespace', namespace]);

const where = (namespace: string) => ['--kubeconfig', server.kubeconfig, '--namespace', namespace];

async function install(name: string, namespace: string, ...values: string[]): Promise<string> {
  const { stdout } = await run(helm, [
    'upgrade',
    '--install',
    name,
    chart,
    '--kubeconfig',
    server.kubeconfig,
    '--namespace',
    namespace,
    ...values.map((value) => `--set=${value}`),
  ]);
  if (!releases.some(([known, where]) => known === name && where === namespace)) releases.push([name, namespace]);
  return stdout;
}

/** A connection that the API server takes for the pod of a release. */
const as = (account: string, namespace: string): KubeConnection => ({
  ...server.connection,
  async credentials() {
    const own = await server.connection.credentials();
    return { ...own, headers: { ...own.headers, 'impersonate-user': `system:serviceaccount:${namespace}:${account}` } };
  },
});

let made = 0;
const fresh = (name: string) => server.namespace(`${name}-${++made}`);

/** A namespace with the operator of a release, the lines that it logs, and the rights that it uses. */
async function underChart(
  name: string,
  home: string,
  work: (ground: Ground, log: string[], used: ReadonlySet<string>) => Promise<void>,
) {
  const log: string[] = [];
  const used = new Set<string>();
  const client = noting(createClient(as('raftsman', home)), used);
  const ground = await server.ground(name, {
    operator: {
      client,
      log: createLog({ level: 'info', write: (line) => log.push(line) }),
      leader: { namespace: home, name: 'raftsman-operator', identity: 'pod' },
      settings: { image: 'raftsman:test', imagePullPolicy: 'Never', operator: `${home}/raftsman` },
      patience,
    },
  });
  try {
    await work(ground, log, used);
    expect(log.filter((line) => /forbidden|denied/i.test(line))).toEqual([]);
  } finally {
    await ground.stop();
    client.close();
  }
}

/**
 * One policy for all clusters with a label, with copies and proofs. Returns the name of the only policy that it makes.
 */
async function fleetOf(ground: Ground, labels: Record<string, string>): Promise<string> {
  const { client, namespace } = ground;
  await ground.create(kinds.policy, 'all', {
    clusterSelector: { matchLabels: labels },
    storeName: 'archives',
    schedule: '@yearly',
    copies: [{ storeName: 'second' }],
    verification: { mode: 'Restore' },
  });
  const parts = async () =>
    (await client.listAll(kinds.policy, { namespace, labelSelector: 'raftsman.dev/fleet=all' })).items;
  await until(async () => (await parts()).length === 1);
  return (await parts())[0]!.metadata.name;
}

/** One of every object that the operator makes, changes and deletes. */
async function life(ground: Ground): Promise<void> {
  const { client, namespace } = ground;
  const storage = { size: '64Mi' };
  const labels = { team: 'shop' };
  await ground.create(kinds.cluster, 'c', { replicas: 1, storage, networkPolicy: { enabled: true } }, { labels });
  await Promise.all([volumeStore(ground), volumeStore(ground, 'second')]);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const order = { clusterName: 'c', storeName: 'archives', deletionPolicy: 'Delete' };
  await ground.create(kinds.snapshot, 'n', order);
  await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
  // After the snapshot, or the policy would take a first one of its own.
  const part = await fleetOf(ground, labels);
  await client.patch(kinds.snapshot, { namespace, name: 'n' }, { metadata: { labels: { [POLICY]: part } } });
  await ground.create(kinds.compaction, 'k', { clusterName: 'c', keepRevisions: 1 });
  await ground.until(kinds.compaction, 'k', (one) => one?.status?.completionTime !== undefined);
  await ground.create(kinds.recovery, 'y', { clusterName: 'c' });
  await ground.condition(kinds.recovery, 'y', 'Complete', { reason: 'NotNeeded' });
  await ground.create(kinds.restore, 'r', {
    source: { snapshotName: 'n' },
    target: { newCluster: { name: 'd', spec: { replicas: 1, storage } } },
  });
  await ground.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
  await ground.condition(kinds.snapshot, 'n', 'Verified', { status: 'True' });
  await ground.condition(kinds.snapshot, copyName('n', 'second'), 'Complete', { status: 'True' });
  await client.patch(kinds.cluster, { namespace, name: 'c' }, { metadata: { labels: { team: 'other' } } });
  await ground.until(kinds.policy, part, (one) => one === undefined);
  // A member is replaced, and a network policy that is no longer needed is deleted.
  await client.patch(
    kinds.cluster,
    { namespace, name: 'c' },
    { spec: { networkPolicy: { enabled: false }, podTemplate: { metadata: { annotations: { changed: 'yes' } } } } },
  );
  await until(async () => {
    const { items } = await client.listAll(networkPolicies, { namespace });
    return items.every(({ metadata }) => !metadata.name.startsWith('c'));
  });
  await until(async () => (await client.find(pods, { namespace, name: 'c-0' }))?.metadata.annotations?.['changed']);
  await client.delete(kinds.snapshot, { namespace, name: 'n' });
  await ground.until(kinds.snapshot, 'n', (one) => one === undefined);
}

const bindings: ResourceType<Manifest> = {
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  kind: 'RoleBinding',
  plural: 'rolebindings',
  namespaced: true,
};

const roles: ResourceType<KubeObject & { readonly rules: readonly Rule[] }> = {
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  kind: 'Role',
  plural: 'roles',
  namespaced: true,
};

/** Rights that only rarer events need, which `life` does not contain. */
const rare = [
  // for cert-manager
  'create certificates.cert-manager.io',
  'get certificates.cert-manager.io',
  'patch certificates.cert-manager.io',
  // for scheduled compactions
  'create raftcompactions.raftsman.dev',
  'delete raftcompactions.raftsman.dev',
  'update raftcompactionpolicies/status.raftsman.dev',
  // for retention, and for disks that grow
  'delete raftsnapshots.raftsman.dev',
  'delete statefulsets.apps',
  // for the disks of a temporary cluster, which Kubernetes may have deleted before, and for pods that the operator does
  // not create
  'delete persistentvolumeclaims.',
  'list events.events.k8s.io',
  // for an update, and after a restore from a store
  'create pods/eviction.',
  'patch pods.',
  // for RaftClients
  'delete secrets.',
  'update raftclients/status.raftsman.dev',
  // for an uninstall
  'delete leases.coordination.k8s.io',
  // to read what exists already
  'get events.events.k8s.io',
  'get jobs.batch',
  'get raftclusters.raftsman.dev',
  'get raftrecoveries.raftsman.dev',
  'get raftrestores.raftsman.dev',
  'get raftsnapshotpolicies.raftsman.dev',
  'get raftsnapshots.raftsman.dev',
  'patch events.events.k8s.io',
  // to take back objects without an owner, as in test/e2e/same-cluster.long.test.ts
  'get raftclients.raftsman.dev',
  'get raftsnapshotstores.raftsman.dev',
  'delete services.',
  'delete configmaps.',
  'delete poddisruptionbudgets.policy',
  'delete certificates.cert-manager.io',
  // for Secrets of users, and for renewed certificates
  'get secrets.',
  'patch secrets.',
  'update secrets.',
  // for a new CA of cert-manager, as in test/e2e/cert-manager.long.test.ts
  'patch certificates/status.cert-manager.io',
];

describe('what the chart grants', () => {
  test('is all that the operator needs in the namespaces that it was told, and its admission policy refuses none of it', async () => {
    const home = await fresh('ops');
    const other = await fresh('other');
    await underChart('named', home, async (ground, log, used) => {
      await install('raftsman', home, `watchNamespaces={${ground.namespace},${other}}`, 'admissionPolicy=true');
      // The operator started before its role existed. When it acts it has read every kind, and from then on no request
      // may be refused.
      await until(async () => log.some((line) => line.includes('"message":"acts"')));
      log.splice(0);
      await life(ground);
      const lease = await server.client.get<Lease>(leases, { namespace: ground.namespace, name: NAMESPACE_LEASE });
      expect(lease.spec?.holderIdentity).toBe(`${home}/raftsman`);
      // The role grants nothing more.
      const { rules } = await server.client.get(roles, { namespace: ground.namespace, name: 'raftsman' });
      const granted = rightsIn(rules);
      expect(granted.filter((right) => !used.has(right) && !rare.includes(right))).toEqual([]);
      expect(rare.filter((right) => !granted.includes(right))).toEqual([]);
    });
  });

  test('is all that an operator for all namespaces needs, and it takes a namespace back when its operator is gone', async () => {
    const home = await fresh('ops');
    await install('raftsman', home);
    const namespace = await fresh('team');
    const spec = { holderIdentity: 'gone/raftsman', leaseDurationSeconds: 1 };
    const metadata = { namespace, name: NAMESPACE_LEASE };
    await server.client.create(leases, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec });
    const log: string[] = [];
    const client = createClient(as('raftsman', home));
    const operator = await createOperator({
      client,
      log: createLog({ level: 'info', write: (line) => log.push(line) }),
      leader: { namespace: home, name: 'raftsman-operator', identity: 'pod' },
      settings: { image: 'raftsman:test', imagePullPolicy: 'Never', operator: `${home}/raftsman` },
      patience,
    });
    const stop = new AbortController();
    const done = operator.start(stop.signal);
    try {
      const matchLabels = { team: 'shop' };
      const apiVersion = 'raftsman.dev/v1alpha1';
      await server.client.create(kinds.cluster, {
        apiVersion,
        kind: 'RaftCluster',
        metadata: { namespace, name: 'c', labels: matchLabels },
        spec: small,
      } as never);
      await until(async () => (await server.client.find(statefulSets, { namespace, name: 'c' })) !== undefined);
      await server.client.create(kinds.policy, {
        apiVersion,
        kind: 'RaftSnapshotPolicy',
        metadata: { namespace, name: 'all' },
        spec: { clusterSelector: { matchLabels }, storeName: 'archives', schedule: '@yearly' },
      } as never);
      const parts = { namespace, labelSelector: 'raftsman.dev/fleet=all' };
      await until(async () => (await server.client.listAll(kinds.policy, parts)).items.length === 1);
      expect(await server.client.find(leases, metadata)).toBeUndefined();
      // Without this right, restore tests would silently use the disks of nodes.
      await expect(client.listAll(storageClasses)).resolves.toBeDefined();
      expect((await server.client.get(leases, EVERYWHERE_LEASE)).spec?.holderIdentity).toBe(`${home}/raftsman`);
    } finally {
      stop.abort();
      await done;
      client.close();
      await server.client.delete(leases, EVERYWHERE_LEASE);
    }
    expect(log.filter((line) => /forbidden|denied/i.test(line))).toEqual([]);
  });
});

test('releases of one name can exist in two namespaces, and existing kinds are not changed', async () => {
  const [a, b] = [await fresh('a'), await fresh('b')];
  await install('raftsman', a);
  // This test installed the CRDs with kubectl, so Helm would refuse to take them over.
  expect(await install('raftsman', b)).toContain('The CRDs belong to no release');
  // The names stay the same when a release is upgraded.
  await install('raftsman', b);
  for (const [namespace, verbs] of [
    [a, 'raftsman'],
    [b, `raftsman-${b}`],
  ] as const) {
    const { stdout } = await run(helm, [
      'get',
      'manifest',
      'raftsman',
      '--kubeconfig',
      server.kubeconfig,
      '--namespace',
      namespace,
    ]);
    expect(stdout).toContain(`kind: ClusterRole\nmetadata:\n  name: ${verbs}\n`);
    expect(stdout).not.toContain('kind: CustomResourceDefinition');
  }
});

test('a chart without an image says what to do, in its notes and on the pod that cannot pull it', async () => {
  const home = await fresh('unnamed');
  const advice = [
    `raftsman:${raftsmanVersion} is in no public registry.`,
    '--set image.repository=REGISTRY/raftsman\n',
  ];
  const notes = await install('raftsman', home);
  const { stdout } = await run(kubectl, ['describe', 'deployment/raftsman', ...where(home)]);
  for (const words of advice) {
    expect(notes).toContain(words);
    expect(stdout).toContain(words);
  }
});

// Flux appends +DIGEST to a chart's version.
const packageVersions = [raftsmanVersion, `${raftsmanVersion}+5f1c09a2d3e4`];

test.each(packageVersions)('installs from its package of version %s, with the given image', async (version) => {
  const home = await fresh('packaged');
  const folder = newFolder();

  await run(helm, ['package', chart, '--version', version, '--destination', folder]);
  const values = ['--set=image.repository=registry.example.com/raftsman', '--set=crds.install=false'];
  const { stdout } = await run(helm, [
    'install',
    'raftsman',
    join(folder, `raftsman-${version}.tgz`),
    ...where(home),
    ...values,
  ]);
  releases.push(['raftsman', home]);
  expect(stdout).not.toContain('cannot pull');

  const deployments = await run(kubectl, ['get', 'deployments', '--output=wide', ...where(home)]);
  expect(deployments.stdout).toContain(`registry.example.com/raftsman:${raftsmanVersion}`);
  const { stdout: stored } = await run(helm, ['list', '--output=json', ...where(home)]);
  expect(JSON.parse(stored)).toMatchObject([{ chart: `raftsman-${version}`, status: 'deployed' }]);
});

test('an admin of one namespace, who got the kinds and a role from an administrator, can install it', async () => {
  const namespace = await fresh('own');
  await server.client.create(bindings, {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { namespace, name: 'admin' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'somebody' }],
  });
  const values = ['crds.install=false', 'rbac.create=false', `watchNamespace=${namespace}`];
  const asSomebody = [...where(namespace), '--kube-as-user', 'somebody'];
  const { stdout } = await run(helm, [
    'install',
    'mine',
    chart,
    ...asSomebody,
    ...values.map((value) => `--set=${value}`),
  ]);
  expect(stdout).toContain(`manages these namespaces: ${namespace}.`);
});

describe('the admission policies of the chart', () => {
  const configMap = (namespace: string, name: string, labels: Record<string, string>): ConfigMap => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name, labels },
  });
  const ours = { 'app.kubernetes.io/managed-by': 'raftsman' };

  test('keep the operator’s account out of kube-system and off what it did not make, whatever its role allows', async () => {
    const home = await fresh('ops');
    await install('raftsman', home, 'admissionPolicy=true');
    const client = createClient(as('raftsman', home));
    const refusal = (object: ConfigMap) =>
      client.apply(configMaps, object).then(
        () => 'done',
        (error: Error) => error.message,
      );
    // A new policy takes effect only after a moment.
    await until(async () =>
      (await refusal(configMap('kube-system', 'x', ours))).includes('must not change anything in'),
    );
    await server.client.create(configMaps, configMap(home, 'somebodys', {}));
    expect(await refusal(configMap(home, 'somebodys', ours))).toContain('must change only objects that it created');
    expect(await refusal(configMap(home, 'new', {}))).toContain('must change only objects that it created');
    expect(await refusal(configMap(home, 'new', ours))).toBe('done');
    // Other accounts are not affected.
    await server.client.apply(configMaps, configMap(home, 'somebodys', { other: 'label' }));
    client.close();
  });

  test('refuse a restore into a cluster that its author may not update, and its recovery, and no plain restore into a new one', async () => {
    const home = await fresh('ops');
    await install('raftsman', home);
    const rule = (resources: string[], verbs: string[]) => ({ apiGroups: ['raftsman.dev'], resources, verbs });
    const may = async (user: string, ...rules: readonly Rule[]) => {
      const metadata = { namespace: home, name: user };
      await server.client.create(roles, { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata, rules });
      await server.client.create(bindings, {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'RoleBinding',
        metadata,
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: user },
        subjects: [{ kind: 'ServiceAccount', namespace: home, name: user }],
      });
    };
    const replacing = rule(['raftrestores', 'raftrecoveries'], ['create', 'patch']);
    await may('restorer', replacing);
    await may('owner', replacing, rule(['raftclusters'], ['update']));
    let count = 0;
    const trying = async (user: string, work: (client: KubeClient) => Promise<unknown>) => {
      const client = createClient(as(user, home));
      try {
        await work(client);
        return 'done';
      } catch (error) {
        return (error as Error).message;
      } finally {
        client.close();
      }
    };
    const object = (kind: string, name: string, spec: object) =>
      ({ apiVersion: 'raftsman.dev/v1alpha1', kind, metadata: { namespace: home, name }, spec }) as never;
    const tried = (user: string, target: object) =>
      trying(user, (client) =>
        client.create(kinds.restore, object('RaftRestore', `r-${count++}`, { source: { snapshotName: 's' }, target })),
      );
    const existing = { cluster: { name: 'prod' } };
    // A new policy takes effect only after a moment.
    await until(async () => (await tried('restorer', existing)) !== 'done');
    expect(await tried('restorer', existing)).toContain(
      'replaces the data of RaftCluster prod, which you are not allowed',
    );
    expect(await tried('restorer', { newCluster: { name: 'other', spec: { storage: small.storage } } })).toBe('done');
    expect(await tried('owner', existing)).toBe('done');

    // Operators up to 0.7 add this beside the target.
    const placeholder = { name: 'prod', spec: { replicas: 0, storage: { size: '1Gi' } } };
    const parts = { keys: { prefix: '/shop/' }, objects: { namespaces: ['shop'] } };
    for (const [field, selection] of Object.entries(parts)) {
      const target = { [field]: { clusterName: 'prod', ...selection } };
      const refusal = `spec.target.${field}: this writes into RaftCluster prod, which you are not allowed to update`;
      expect(await tried('restorer', target)).toContain(refusal);
      expect(await tried('restorer', { ...target, newCluster: placeholder })).toContain(refusal);
      const ref = { namespace: home, name: `r-${count}` };
      expect(await tried('owner', target)).toBe('done');
      const changes = (user: string, spec: object) =>
        trying(user, (client) => client.patch(kinds.restore, ref, { spec }));
      expect(await changes('restorer', { target: { newCluster: placeholder } })).toBe('done');
      expect(await changes('restorer', { acknowledge: 'yes' })).toContain(refusal);
      expect(await changes('owner', { acknowledge: 'yes' })).toBe('done');
    }

    const recovers = (user: string) =>
      trying(user, (client) =>
        client.create(kinds.recovery, object('RaftRecovery', `y-${user}`, { clusterName: 'prod' })),
      );
    const accepts = (user: string) =>
      trying(user, (client) =>
        client.patch(kinds.recovery, { namespace: home, name: 'y-owner' }, { spec: { acknowledge: `by ${user}` } }),
      );
    expect(await recovers('owner')).toBe('done');
    for (const refused of [await recovers('restorer'), await accepts('restorer')])
      expect(refused).toContain('replaces the data of RaftCluster prod, which you are not allowed');
    expect(await accepts('owner')).toBe('done');
  });

  test('refuse a new RaftCluster whose members would run another image than is allowed, and no change of an older one', async () => {
    const home = await fresh('ops');
    const cluster = (name: string, image: string) =>
      ({
        apiVersion: 'raftsman.dev/v1alpha1',
        kind: 'RaftCluster',
        metadata: { namespace: home, name },
        spec: { ...small, engine: { type: 'Etcd', image } },
      }) as never;
    await server.client.create(kinds.cluster, cluster('older', 'elsewhere/etcd:v3.6.8'));
    await install('raftsman', home, 'allowedImages={registry.example.com/,quay.io/coreos/etcd:}');
    const tried = (name: string, image: string) =>
      server.client.create(kinds.cluster, cluster(name, image)).then(
        () => 'done',
        (error: Error) => error.message,
      );
    let count = 0;
    await until(async () => (await tried(`bad-${count++}`, 'elsewhere/etcd:v3.6.8')) !== 'done');
    expect(await tried('bad', 'elsewhere/etcd:v3.6.8')).toContain(
      'spec.engine.image: elsewhere/etcd:v3.6.8 is not allowed here. Use an image that begins with registry.example.com/, quay.io/coreos/etcd:',
    );
    expect(await tried('good', 'registry.example.com/etcd:v3.6.8')).toBe('done');
    await server.client.patch(kinds.cluster, { namespace: home, name: 'older' }, { spec: { paused: true } });
  });
});

test('an older chart does not change newer kinds, so their objects keep every field', async () => {
  const home = await fresh('older');
  const name = 'raftsnapshotstores.raftsman.dev';
  await installKinds(server.client, (crd) => {
    const annotations = { 'meta.helm.sh/release-name': 'raftsman', 'meta.helm.sh/release-namespace': home };
    const metadata = { ...crd.metadata, labels: { 'app.kubernetes.io/managed-by': 'Helm' } };
    if (crd.metadata.name !== name) return { ...crd, metadata: { ...metadata, annotations } };
    const text = JSON.stringify(crd.spec).replace('"claimName":{', '"tape":{"type":"integer"},"claimName":{');
    const newer = { ...crd.metadata.annotations, ...annotations, 'raftsman.dev/extent': '100000' };
    return { ...crd, spec: JSON.parse(text), metadata: { ...metadata, annotations: newer } };
  });
  await install('raftsman', home);
  const kind = await server.client.get(crds, { name });
  expect(JSON.stringify(kind)).toContain('"tape":');
  expect(kind.metadata).toMatchObject({
    annotations: { 'raftsman.dev/extent': '100000' },
    labels: { 'app.kubernetes.io/instance': 'raftsman' },
  });
});
