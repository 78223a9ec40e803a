/**
 * Compares the decoder with a real kube-apiserver, in the version that RAFTSMAN_KUBERNETES chooses.
 *
 * @needs root conda go
 */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Cluster, startCluster } from '../../../hack/kubernetes/cluster.ts';
import type { StartStorage } from '../../../hack/kubernetes/control-plane-parts.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { cachedInside, inside } from '../../../hack/kubernetes/places.ts';
import { startPart } from '../../../hack/kubernetes/sandbox.ts';
import { pluralize } from '../../../src/archives/kubernetes/built-in-resources.ts';
import { cleanObject } from '../../../src/archives/kubernetes/clean-object.ts';
import { parseEncryptionConfig } from '../../../src/archives/kubernetes/encryption-config.ts';
import { type KubernetesObject, parseJson } from '../../../src/archives/kubernetes/object-json.ts';
import { kindOfKey, parseObjectKey } from '../../../src/archives/kubernetes/object-keys.ts';
import { formatYaml } from '../../../src/archives/kubernetes/object-yaml.ts';
import { type DecodedObject, decodeObject } from '../../../src/archives/kubernetes/stored-object.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';

const keys = [{ name: 'one', secret: Buffer.alloc(32, 1).toString('base64') }];
const encryption = JSON.stringify({
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: Object.entries({ secrets: 'aescbc', configmaps: 'aesgcm', serviceaccounts: 'secretbox' }).map(
    ([resource, provider]) => ({ resources: [resource], providers: [{ [provider]: { keys } }, { identity: {} }] }),
  ),
});

const storage: StartStorage = async (sandbox, folder) => {
  const url = 'http://127.0.0.1:2379';
  const etcd = [cachedInside(await tool('etcd')), '--unsafe-no-fsync', `--data-dir=${inside.state}/etcd/m0`];
  const urls = ['--listen-client-urls=http://0.0.0.0:2379', `--advertise-client-urls=${url}`];
  writeFileSync(join(folder, 'encryption.json'), encryption);
  const flags = [
    `--encryption-provider-config=${inside.state}/encryption.json`,
    '--feature-gates=CBORServingAndStorage=true',
  ];
  return { endpoints: [url], flags, parts: [startPart(sandbox, folder, 'member', [...etcd, ...urls])] };
};

const own = (apiVersion: string, kind: string, rest: object) => ({
  apiVersion,
  kind,
  metadata: { name: 'mine', namespace: 'default' },
  ...rest,
});
const labels = { app: 'mine' };
// No kubelet runs, so no image is pulled.
const containers = [{ name: 'a', image: 'none', resources: { limits: { cpu: '500m' } } }];
const template = { metadata: { labels }, spec: { containers } };
const job = { template: { spec: { containers, restartPolicy: 'Never' } } };
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const texts = [
  'on',
  '0123',
  '0X1F',
  '1_e3',
  '~',
  '<<',
  '',
  ' a\nb',
  'a\n\n',
  'a\n \n',
  '\x85\u2028\x7f\0',
  '2026-1-1',
  '1:20',
];
const crd = own('apiextensions.k8s.io/v1', 'CustomResourceDefinition', {
  metadata: { name: 'widgets.shop.test' },
  spec: {
    group: 'shop.test',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        additionalPrinterColumns: [{ name: 'A', type: 'string', jsonPath: '.spec.a' }],
      },
    ],
  },
});
const objects = [
  own('v1', 'Secret', { stringData: { password: 'x', empty: '' } }),
  own('v1', 'ConfigMap', { data: Object.fromEntries(texts.entries()), binaryData: { y: '/w==' } }),
  own('v1', 'Service', { spec: { type: 'NodePort', selector: labels, ports: [{ port: 80, targetPort: 'web' }] } }),
  own('v1', 'PersistentVolumeClaim', { spec: claim }),
  own('v1', 'Pod', { spec: { containers } }),
  own('apps/v1', 'Deployment', { spec: { selector: { matchLabels: labels }, template } }),
  own('apps/v1', 'DaemonSet', { spec: { selector: { matchLabels: labels }, template } }),
  own('apps/v1', 'StatefulSet', {
    spec: {
      selector: { matchLabels: labels },
      template,
      volumeClaimTemplates: [{ metadata: { name: 'a' }, spec: claim }],
    },
  }),
  own('batch/v1', 'Job', { spec: job }),
  own('batch/v1', 'CronJob', { spec: { schedule: '0 0 1 1 *', jobTemplate: { spec: job } } }),
  own('autoscaling/v2', 'HorizontalPodAutoscaler', {
    spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'mine' } },
  }),
  own('policy/v1', 'PodDisruptionBudget', { spec: { minAvailable: '50%', selector: {} } }),
  own('networking.k8s.io/v1', 'Ingress', {
    spec: { defaultBackend: { service: { name: 'mine', port: { number: 80 } } } },
  }),
  own('networking.k8s.io/v1', 'NetworkPolicy', { spec: { podSelector: {} } }),
  own('shop.test/v1', 'Widget', { spec: { large: 2n ** 62n + 1n, half: 0.5, texts } }),
];

let cluster: Cluster;
let folder: string;
let revision: number;
let stored: (DecodedObject & { readonly key: string })[];

async function kubectl(...args: string[]): Promise<string> {
  const flags = [`--kubeconfig=${cluster.kubeconfig}`, `--cache-dir=${join(folder, 'cache')}`];
  const program = await cluster.programs.path('kubectl');
  return (await promisify(execFile)(program, [...flags, ...args], { maxBuffer: 1e8 })).stdout;
}

function create(items: readonly object[]): Promise<string> {
  writeFileSync(join(folder, 'objects.yaml'), items.map((one) => formatYaml(one)).join('---\n'));
  return kubectl('create', '-f', join(folder, 'objects.yaml'));
}

beforeAll(async () => {
  folder = newFolder();
  cluster = await startCluster(`decode-${process.pid}`, { depth: 'control-plane', ephemeral: true, storage });
  await create([crd]);
  await kubectl('wait', '--for=condition=Established', 'crd/widgets.shop.test', '--timeout=5m');
  await kubectl('create', 'namespace', 'copy');
  for (const namespace of ['default', 'copy'])
    await kubectl('wait', '--for=create', 'serviceaccount/default', `--namespace=${namespace}`, '--timeout=5m');
  await create(objects);
  const client = patientClient({ endpoints: [`http://${cluster.addresses.node}:2379`] });
  const { kvs, header } = await client
    .range({ key: Buffer.from('/registry/'), rangeEnd: Buffer.from('/registry0') })
    .finally(() => client.close());
  revision = header!.revision;
  const decryption = parseEncryptionConfig(Buffer.from(encryption), 'encryption.json');
  stored = kvs.map(({ key: bytes, value, modRevision }) => {
    const key = Buffer.from(bytes).toString('latin1');
    return { key, ...(decodeObject(Buffer.from(value), { key, modRevision, decryption }) as DecodedObject) };
  });
}, 15 * 60_000);
afterAll(() => cluster?.stop());

const byName = (items: readonly KubernetesObject[]) =>
  Object.fromEntries(items.map((one) => [`${one.metadata.namespace}/${one.metadata.name}`, one]));

test('every object of a real etcd decodes to what its API server answers', async () => {
  expect(stored.filter((one) => one.kind !== 'object' || !one.isKindKnown || one.unknownFields.length > 0)).toEqual([]);
  expect(new Set(stored.map(({ form }) => form))).toEqual(new Set(['protobuf', 'JSON', 'CBOR']));
  const served = stored.filter(({ key }) => !/^\/registry\/(ranges|masterleases|peerserverleases)\//.test(key));
  const byKind = Map.groupBy(served, ({ object }) => object.kind);
  expect(byKind.size).toBeGreaterThan(25);
  for (const [kind, some] of byKind) {
    const { apiVersion } = some[0]!.object;
    const key = parseObjectKey('/registry/', some[0]!.key)!;
    expect(kindOfKey(key)).toBe(kind === 'Widget' ? 'widgets.shop.test' : kind);
    const path = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/${pluralize(kind)}`;
    const list = await kubectl('get', '--raw', `${path}?resourceVersion=${revision}&resourceVersionMatch=Exact`);
    const { items } = parseJson(list) as unknown as { items: KubernetesObject[] };
    expect(byName(some.map(({ object }) => object))).toEqual(
      byName(items.map((one) => ({ ...one, apiVersion, kind }))),
    );
  }
});

test('the API server accepts cleaned objects beside their originals, and kubectl reads their YAML unchanged', async () => {
  const mine = stored
    .filter(({ object }) => object.metadata.name === 'mine' && object.kind !== 'Endpoints')
    .map(cleanObject);
  expect(mine).toHaveLength(objects.length);
  await create(mine.map((one) => ({ ...one, metadata: { ...one.metadata, namespace: 'copy' } })));
  const copy = parseJson(await kubectl('get', '--raw', '/apis/shop.test/v1/namespaces/copy/widgets/mine'));
  expect(copy).toHaveProperty('spec', { large: 2n ** 62n + 1n, half: 0.5, texts });
});
