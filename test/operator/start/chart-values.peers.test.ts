/**
 * Each value of the chart arrives in its field, also when a parent chart sets it.
 *
 * @needs conda
 */
import { execFile } from 'node:child_process';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { Document, parse, parseAllDocuments, stringify } from 'yaml';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { kinds } from '../../../src/api/kinds.ts';
import { podTemplate } from '../../../src/api/pod.ts';
import { newFolder } from '../../setup/folder.ts';

const run = promisify(execFile);
const chart = join(resolve(import.meta.dirname, '../../..'), 'charts/raftsman');

type Json = Readonly<Record<string, unknown>>;
interface Rendered extends Json {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Json };
}

let helm: string;
let folder: string;

beforeAll(async () => {
  helm = await tool('helm');
  folder = newFolder();
});

let files = 0;
async function render(
  values: Json,
  release = 'raftsman',
  of = chart,
  flags: readonly string[] = [],
): Promise<readonly Rendered[]> {
  const file = join(folder, `values-${++files}.json`);
  await writeFile(file, JSON.stringify(values));
  const { stdout } = await run(helm, ['template', release, of, '--namespace=home', '--values', file, ...flags], {
    maxBuffer: 1 << 26,
  });
  const documents = parseAllDocuments(stdout);
  // A duplicate key fails the test, since Helm silently takes the last of two values.
  expect(documents.flatMap(({ errors }) => errors)).toEqual([]);
  return documents.flatMap((document) => (document.toJS() as Rendered | null) ?? []);
}

function at(value: unknown, path: string): unknown {
  return path.split('.').reduce<unknown>((inner, key) => (inner as Json | undefined)?.[key], value);
}

/** An object in which each path has its value. */
function valuesOf(entries: readonly (readonly [path: string, value: unknown])[]): Json {
  const values = new Document({});
  for (const [path, value] of entries) values.setIn(path.split('.'), values.createNode(value));
  return values.toJS() as Json;
}

const digest = `sha256:${'0a'.repeat(32)}`;
const image = `registry.example.com/mirror/raftsman:9.9@${digest}`;
const pod = 'Deployment spec.template.spec';
const container = `${pod}.containers.0`;
const job = 'Job spec.template.spec';
const flag = (text: string) => expect.arrayContaining([text]);
const one = (value: object) => expect.arrayContaining([value]);
const toleration = { key: 'dedicated', operator: 'Exists' };
const volume = { name: 'extra', emptyDir: {} };
const mount = { name: 'extra', mountPath: '/extra' };
const spread = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' };
const onNodes = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } };

/** The value, what it is set to, the field in which it arrives, and the value there if it differs. */
const arrivals: readonly (readonly [value: string, set: unknown, where: string, as?: unknown])[] = [
  ['image.registry', 'registry.example.com', `${container}.image`, image],
  ['image.repository', 'mirror/raftsman', `${job}.containers.0.image`, image],
  ['image.tag', '9.9', `${container}.env`, one({ name: 'RAFTSMAN_IMAGE', value: image })],
  ['image.digest', digest, `${container}.image`, image],
  ['image.pullPolicy', 'Always', `${container}.imagePullPolicy`],
  ['imagePullSecrets', ['one', { name: 'two' }], `${pod}.imagePullSecrets`, [{ name: 'one' }, { name: 'two' }]],
  ['nameOverride', 'other', 'Deployment metadata.name', 'whole'],
  ['fullnameOverride', 'whole', 'Deployment metadata.name'],
  ['namespaceOverride', 'elsewhere', 'Deployment metadata.namespace'],
  ['commonLabels', { team: 'a' }, 'CustomResourceDefinition metadata.labels', expect.objectContaining({ team: 'a' })],
  ['commonAnnotations', { note: 'b' }, 'Role metadata.annotations'],
  [
    'etcd.repository',
    'mirror/etcd',
    `${container}.env`,
    one({ name: 'RAFTSMAN_ETCD_REPOSITORY', value: 'mirror/etcd' }),
  ],
  ['replicas', 3, 'Deployment spec.replicas'],
  ['strategy', { type: 'Recreate' }, 'Deployment spec.strategy'],
  ['revisionHistoryLimit', 0, 'Deployment spec.revisionHistoryLimit'],
  ['podDisruptionBudget.enabled', true, 'PodDisruptionBudget metadata.name', 'whole'],
  ['podDisruptionBudget.minAvailable', '50%', 'PodDisruptionBudget spec.minAvailable'],
  ['podDisruptionBudget.maxUnavailable', 2, 'PodDisruptionBudget spec.maxUnavailable', undefined],
  ['watchNamespaces', ['team-a'], `${container}.args`, flag('--watch-namespace=team-b,team-a')],
  ['watchNamespace', 'team-b', 'Role metadata.namespace'],
  ['workers', 7, `${container}.args`, flag('--workers=7')],
  ['clustersAtOnce', 0, `${container}.args`, flag('--clusters-at-once=0')],
  ['logFormat', 'text', `${container}.args`, flag('--log-format=text')],
  ['logLevel', 'debug', `${job}.containers.0.args`, flag('--log-level=debug')],
  ['userIds', 'assigned', `${container}.args`, flag('--user-ids=assigned')],
  ['pods', { schedulerName: 'other' }, `${job}.schedulerName`, 'other'],
  ['extraArgs', ['--workers=9'], `${container}.args.13`, '--workers=9'],
  [
    'extraEnv',
    [{ name: 'NODE_OPTIONS', value: 'mine' }],
    `${container}.env`,
    one({ name: 'NODE_OPTIONS', value: 'mine' }),
  ],
  ['extraEnvFrom', [{ secretRef: { name: 'proxy' } }], `${container}.envFrom`],
  ['extraVolumes', [volume], `${pod}.volumes`],
  ['extraPodSpec', { enableServiceLinks: false }, `${job}.enableServiceLinks`, false],
  ['extraVolumeMounts', [mount], `${container}.volumeMounts`],
  ['crds.install', true, 'CustomResourceDefinition spec.group', 'raftsman.dev'],
  ['rbac.create', true, 'RoleBinding roleRef.name', 'whole'],
  ['rbac.leaseReaders', true, 'RoleBinding/whole-lease subjects.0.name', 'system:authenticated'],
  ['rbac.aggregate', true, 'ClusterRole rules.0.apiGroups', ['raftsman.dev']],
  ['admissionPolicy', true, 'ValidatingAdmissionPolicy metadata.name', 'whole-operator'],
  ['allowedImages', ['mirror/'], 'ValidatingAdmissionPolicyBinding metadata.name', 'whole-operator'],
  ['clusterDomain', 'k8s.example', `${container}.args`, flag('--cluster-domain=k8s.example')],
  ['storeSecrets', 'labelled', `${container}.args`, flag('--store-secrets=labelled')],
  [
    'certManager',
    true,
    'Role rules',
    one({ apiGroups: ['cert-manager.io'], resources: ['certificates'], verbs: ['get', 'create', 'patch', 'delete'] }),
  ],
  ['serviceAccount.create', true, 'ServiceAccount kind', 'ServiceAccount'],
  ['serviceAccount.name', 'account', `${job}.serviceAccountName`],
  ['serviceAccount.labels', { pool: 'c' }, 'ServiceAccount metadata.labels', expect.objectContaining({ pool: 'c' })],
  ['serviceAccount.annotations', { role: 'd' }, 'ServiceAccount metadata.annotations', { role: 'd', note: 'b' }],
  [
    'resources',
    { limits: { memory: '1Gi', cpu: '1' } },
    `${job}.containers.0.resources.limits`,
    { memory: '1Gi', cpu: '1' },
  ],
  ['nodeSelector', { disk: 'ssd' }, `${job}.nodeSelector`],
  ['tolerations', [toleration], `${job}.tolerations`],
  ['affinity', { nodeAffinity: onNodes, podAntiAffinity: {} }, `${job}.affinity`, { nodeAffinity: onNodes }],
  ['topologySpreadConstraints', [spread], `${pod}.topologySpreadConstraints`],
  ['priorityClassName', 'system-cluster-critical', `${job}.priorityClassName`],
  ['runtimeClassName', 'gvisor', `${pod}.runtimeClassName`],
  ['podLabels', { mesh: 'no' }, 'Deployment spec.template.metadata.labels', expect.objectContaining({ mesh: 'no' })],
  [
    'podAnnotations',
    { inject: 'no' },
    'Job spec.template.metadata.annotations',
    { inject: 'no', note: 'b', 'karpenter.sh/do-not-disrupt': 'true' },
  ],
  ['deploymentAnnotations', { reload: 'yes' }, 'Deployment metadata.annotations', { reload: 'yes', note: 'b' }],
  [
    'podSecurityContext',
    { runAsUser: null, runAsGroup: null, fsGroup: 1 },
    `${pod}.securityContext`,
    { runAsNonRoot: true, fsGroup: 1, seccompProfile: { type: 'RuntimeDefault' } },
  ],
  ['containerSecurityContext', { privileged: false }, `${container}.securityContext.privileged`, false],
  ['page.enabled', true, `${container}.args`, expect.not.arrayContaining(['--page=off'])],
  ['page.prometheus', 'http://p:9090', `${container}.args`, expect.arrayContaining(['--prometheus=http://p:9090'])],
  ['metrics.service', true, 'Service spec.ports.0.port', 8080],
  ['metrics.labels', { scrape: 'e' }, 'Service metadata.labels', expect.objectContaining({ scrape: 'e' })],
  [
    'metrics.annotations',
    { 'prometheus.io/scrape': 'false' },
    'Service metadata.annotations',
    expect.objectContaining({ 'prometheus.io/scrape': 'false' }),
  ],
];

/** These have their own test. */
const elsewhere = ['monitoring', 'restoreNeedsUpdate'];

function leaves(values: Json, path = ''): string[] {
  return Object.entries(values).flatMap(([key, value]) => {
    const isGroup =
      typeof value === 'object' && value !== null && !Array.isArray(value) && Object.keys(value).length > 0;
    const name = `${path}${key}`;
    const isSet = arrivals.some(([known]) => known === name);
    return isGroup && !isSet ? leaves(value as Json, `${name}.`) : [name];
  });
}

test.each([{}, { rbac: null }, { rbac: { leaseReaders: null } }, { watchNamespaces: ['a'] }])(
  'the values %j bind no role to a group',
  async (values) => {
    const subjects = (await render(values)).flatMap((one) => (one['subjects'] as Json[] | undefined) ?? []);
    expect(new Set(subjects.map(({ kind }) => kind))).toEqual(new Set(['ServiceAccount']));
  },
);

describe('values that a platform team sets', () => {
  const all = valuesOf(arrivals.map(([path, set]) => [path, set]));
  let rendered: readonly Rendered[];

  beforeAll(async () => {
    rendered = await render(all);
  });

  test.each(arrivals)('%s', (_value, set, where, ...as) => {
    const [object = '', path = ''] = where.split(' ');
    const [kind, name] = object.split('/');
    const found = rendered.find((one) => one.kind === kind && one.metadata.name === (name ?? one.metadata.name));
    expect(at(found, path)).toEqual(as.length === 0 ? set : as[0]);
  });

  test('are all tested here', async () => {
    const defaults = parse(await readFile(join(chart, 'values.yaml'), 'utf8')) as Json;
    const missing = leaves(defaults).filter(
      (path) => !elsewhere.includes(path.split('.')[0]!) && !arrivals.some(([known]) => known === path),
    );
    expect(missing).toEqual([]);
  });

  test('may each be null: a default applies again, other fields are left out', async () => {
    const nothing = valuesOf(arrivals.map(([path]) => [path, null]));
    for (const values of [nothing, Object.fromEntries(Object.keys(all).map((key) => [key, null]))]) {
      const objects = await render(values);
      expect(JSON.stringify(objects)).not.toMatch(/<nil>|"<no value>"|:null/);
      expect(objects.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['Deployment', 'Service', 'ClusterRole']));
    }
  });
});

test('few values keep the other defaults, also on OpenShift', async () => {
  const values = { replicas: 2, resources: { requests: { cpu: '2' } } };
  const objects = await render(values, 'raftsman', chart, ['--api-versions=security.openshift.io/v1']);
  expect(objects.map(({ kind }) => kind)).not.toContain('PodDisruptionBudget');
  const deployment = objects.find(({ kind }) => kind === 'Deployment');
  expect(at(deployment, 'spec.template.spec')).toMatchObject({
    securityContext: { runAsUser: 65532, runAsGroup: 65532 },
    containers: [{ args: expect.not.arrayContaining(['--user-ids=assigned']) }],
  });
  expect(at(deployment, 'spec.template.spec.containers.0.resources')).toEqual({
    requests: { cpu: '2', memory: '96Mi' },
    limits: { memory: '384Mi' },
  });
});

test('values-company.yaml installs on a Kubernetes without foreign kinds, and on request with those of the Prometheus operator', async () => {
  const text = await readFile(join(chart, 'values-company.yaml'), 'utf8');
  const groups = async (values: string) =>
    new Set((await render(parse(values) as Json)).map(({ apiVersion }) => String(apiVersion).split('/')[0]));
  expect(await groups(text)).not.toContain('monitoring.coreos.com');
  const wanted = text.replace(/^# (monitoring:| {2}labels: .*| {2}\w+: \{enabled: true\})$/gm, '$1');
  expect(await groups(wanted)).toContain('monitoring.coreos.com');
});

test('a field of extraPodSpec takes precedence over every other value', async () => {
  const extraPodSpec = {
    terminationGracePeriodSeconds: 60,
    tolerations: [toleration],
    affinity: { nodeAffinity: onNodes },
    volumes: [volume],
    securityContext: { fsGroup: 5 },
    schedulerName: 'mine',
  };
  const others = {
    tolerations: [{ operator: 'Exists' }],
    affinity: { podAntiAffinity: {} },
    extraVolumes: [{ name: 'other', emptyDir: {} }],
    pods: { schedulerName: 'other' },
  };
  const objects = await render({ ...others, extraPodSpec });
  for (const kind of ['Deployment', 'Job'])
    expect(
      at(
        objects.find((one) => one.kind === kind),
        'spec.template.spec',
      ),
    ).toMatchObject(extraPodSpec);
  await expect(render({ extraPodSpec: { containers: [] } })).rejects.toThrow('extraPodSpec.containers would replace');
});

test('the schema has the fields of pods that the operator accepts', async () => {
  const schema = JSON.parse(await readFile(join(chart, 'values.schema.json'), 'utf8')) as Json;
  expect(Object.keys(at(schema, 'properties.pods.properties') as Json)).toEqual(
    Object.keys(podTemplate('How pods are.').properties),
  );
  expect(JSON.stringify(schema)).not.toContain('"pattern"');
});

test('a value that is slightly wrong is refused by its name', async () => {
  const typed: readonly (readonly [string, unknown, string])[] = [
    ['clusterDomain', 'https://k8s.example', 'clusterDomain must be a domain such as cluster.local'],
    ['replicas', '2', '/replicas'],
    ['replica', 2, "'replica'"],
    ['workers', 0, '/workers'],
    ['workers', 'many', '/workers'],
    ['imagee.tag', 'x', "'imagee'"],
    ['logLevel', 'verbose', '/logLevel'],
    ['storeSecrets', 'labeled', '/storeSecrets'],
    ['image', 'raftsman:dev', '/image'],
    ['image.pullpolicy', 'Always', "'pullpolicy'"],
    ['image.pullPolicy', 'always', '/image/pullPolicy'],
    ['image.registry', 'https://registry.example.com', 'image.registry must be a host'],
    ['image.repository', 'localhost:5000/raftsman:dev', 'put the tag into image.tag'],
    ['image.repository', `raftsman@${digest}`, 'a digest into image.digest'],
    ['image.digest', digest.slice(7), 'image.digest must be sha256:'],
    ['etcd.repository', 'quay.io/coreos/etcd@sha256:0', 'etcd.repository must be a name without a tag'],
    ['etcd.repository', 'quay.io/coreos/etcd:v3.6.18', 'etcd.repository must be a name without a tag'],
    ['watchNamespace', 'team-a, Team_B', 'watchNamespace must be the name of a namespace: "Team_B"'],
    ['watchNamespaces', ['team-a', 'Team_B'], 'watchNamespaces must be names of namespaces'],
    ['watchNamespaces', 'team-a', '/watchNamespaces'],
    ['fullnameOverride', 'Raft_Ops', 'fullnameOverride must be a name'],
    ['extraArgs', ['workers=8'], 'extraArgs must be flags such as --workers=8'],
    ['podDisruptionBudget.minAvailable', 'half', 'podDisruptionBudget.minAvailable must be a number'],
    ['monitoring.interval', '30 seconds', 'monitoring.interval must be a duration'],
    ['monitoring.rules.runbookUrl', 'https://wiki/alerts#raft', 'monitoring.rules.runbookUrl must be the address'],
    ['monitoring.rules', { enabled: true, disabled: ['RaftFoo'] }, 'there is no alert RaftFoo'],
    ['pods', { toleration: [] }, "'toleration'"],
    ['pods', { tolerations: { key: 'db' } }, '/pods/tolerations'],
    ['crds.install', 'yes', '/crds/install'],
    ['tolerations', { key: 'db' }, '/tolerations'],
    ['nodeSelector', { ssd: true }, '/nodeSelector/ssd'],
  ];
  const said = typed.map(async ([path, value]) =>
    render(valuesOf([[path, value]])).then(
      () => 'it was taken',
      (error: { stderr?: string }) => error.stderr ?? '',
    ),
  );
  const wrong = (await Promise.all(said)).map((words, at) => ({ ...typed[at]!.slice(0, 2), words }));
  expect(wrong.filter(({ words }, at) => !words.includes(typed[at]![2]))).toEqual([]);
});

describe('names', () => {
  const namesOf = (objects: readonly Rendered[]) =>
    objects.flatMap(({ kind, metadata }) => (kind === 'CustomResourceDefinition' ? [] : [`${kind} ${metadata.name}`]));

  test('of releases whose names begin alike differ, and none is longer than Kubernetes allows', async () => {
    const release = 'platform-europe-west-production-databases-number-';
    const [one = [], two = []] = await Promise.all(
      ['1', '2'].map(async (last) => namesOf(await render({}, release + last))),
    );
    expect(one.filter((name) => two.includes(name))).toEqual([]);
    expect(Math.max(...one.map((name) => name.split(' ')[1]!.length))).toBeLessThanOrEqual(63);
  });

  test('follow the release, and nameOverride if it is set', async () => {
    const name = async (release: string, nameOverride?: string) =>
      (await render({ nameOverride }, release)).find(({ kind }) => kind === 'Deployment')?.metadata.name;
    expect(await name('raftsman')).toBe('raftsman');
    expect(await name('ops')).toBe('ops-raftsman');
    expect(await name('ops', 'raft')).toBe('ops-raft');
  });

  test('a parent chart may contain this one twice, under aliases, switched by `enabled`, with common values', async () => {
    const umbrella = join(folder, 'umbrella');
    const { version } = parse(await readFile(join(chart, 'Chart.yaml'), 'utf8')) as { version: string };
    await mkdir(join(umbrella, 'charts'), { recursive: true });
    await cp(chart, join(umbrella, 'charts/raftsman'), { recursive: true });
    const held = (alias: string) => ({ name: 'raftsman', version, alias, condition: `${alias}.enabled` });
    const dependencies = ['blue', 'green', 'off'].map(held);
    await writeFile(
      join(umbrella, 'Chart.yaml'),
      stringify({ apiVersion: 'v2', name: 'umbrella', version: '1.0.0', dependencies }),
    );
    const common = {
      enabled: true,
      resources: null,
      podSecurityContext: { runAsUser: null },
      crds: { install: false },
      monitoring: { serviceMonitor: { enabled: true } },
    };
    const objects = await render(
      {
        global: { imagePullSecrets: [{ name: 'shared' }], storageClass: 'fast' },
        blue: common,
        green: { ...common, image: null },
        off: { enabled: false },
      },
      'platform',
      umbrella,
    );
    const names = namesOf(objects);
    expect(new Set(names).size).toBe(names.length);
    const deployments = objects.filter(({ kind }) => kind === 'Deployment');
    expect(deployments.map(({ metadata }) => metadata.name)).toEqual(['platform-blue', 'platform-green']);
    for (const deployment of deployments) {
      expect(at(deployment, 'spec.template.spec.imagePullSecrets')).toEqual([{ name: 'shared' }]);
      expect(at(deployment, 'spec.template.spec.securityContext.runAsUser')).toBeUndefined();
    }
    // Each Service selects the pods of its own operator, and each ServiceMonitor only the one for metrics.
    const found = (selector: unknown, among: readonly unknown[]) =>
      among.filter((labels) =>
        Object.entries(selector as Json).every(([key, value]) => (labels as Json | undefined)?.[key] === value),
      );
    const services = objects.filter(({ kind }) => kind === 'Service');
    const monitors = objects.filter(({ kind }) => kind === 'ServiceMonitor');
    const ofPods = deployments.map((one) => at(one, 'spec.template.metadata.labels'));
    const ofServices = services.map(({ metadata }) => metadata.labels);
    expect(services.map((one) => found(at(one, 'spec.selector'), ofPods).length)).toEqual([1, 1, 1, 1]);
    expect(monitors.map((one) => found(at(one, 'spec.selector.matchLabels'), ofServices).length)).toEqual([1, 1]);
  });
});

test('without the page, there is no Service, account or role for it', async () => {
  const objects = await render({ page: { enabled: false } });
  expect(objects.filter(({ metadata }) => /-(page|reader)$/.test(metadata.name))).toEqual([]);
  const deployment = objects.find(({ kind }) => kind === 'Deployment');
  expect(at(deployment, 'spec.template.spec.containers.0.args')).toContain('--page=off');
});

test('viewers may read every kind with its status, and no rule has a wildcard', async () => {
  const objects = await render({});
  const view = objects.find(({ metadata }) => metadata.labels?.['rbac.authorization.k8s.io/aggregate-to-view']);
  const resources = kinds.flatMap(({ plural }) => [plural, `${plural}/status`]);
  expect((at(view, 'rules.0.resources') as string[]).sort()).toEqual([...resources, 'raftclusters/scale'].sort());
  const roles = objects.filter(({ kind }) => kind.endsWith('Role'));
  expect(JSON.stringify(roles.map(({ rules }) => rules))).not.toContain('"*"');
});
