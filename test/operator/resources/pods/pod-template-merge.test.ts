import { describe, expect, test } from '@jest/globals';
import type { PodTemplate } from '../../../../src/api/pod.ts';
import { memberTemplate } from '../../../../src/operator/clusters/managed/objects/member-template.ts';
import { jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { TEMPLATE } from '../../../../src/operator/resources/labels.ts';
import { mergePodTemplates } from '../../../../src/operator/resources/pods/pod-template-merge.ts';
import type { PodSettings } from '../../../../src/operator/resources/pods/restricted.ts';
import { requests } from '../jobs/requests.ts';
import { clusterOf, ownerOf, settings, storeOf } from '../objects.ts';

describe('layers of pod templates', () => {
  test('join maps, and replace lists and single values', () => {
    const under: PodTemplate = {
      metadata: { labels: { team: 'platform', cost: '1' } },
      nodeSelector: { pool: 'data' },
      tolerations: [{ key: 'a' }, { key: 'b' }],
      priorityClassName: 'low',
      affinity: { nodeAffinity: {}, podAntiAffinity: {} },
    };
    const over: PodTemplate = {
      metadata: { labels: { team: 'orders' }, annotations: { a: 'b' } },
      tolerations: [{ key: 'c' }],
      priorityClassName: 'high',
      securityContext: { runAsUser: 7 },
    };
    expect(mergePodTemplates(under, undefined, over)).toEqual({
      metadata: { labels: { team: 'orders', cost: '1' }, annotations: { a: 'b' } },
      nodeSelector: { pool: 'data' },
      tolerations: [{ key: 'c' }],
      priorityClassName: 'high',
      affinity: { nodeAffinity: {}, podAntiAffinity: {} },
      securityContext: { runAsUser: 7 },
    });
    expect(mergePodTemplates(under, { tolerations: [] }).tolerations).toEqual([]);
    expect(under.tolerations).toHaveLength(2);
  });

  test('a request above the limit of a layer below raises that limit, and a limit below its request lowers that', () => {
    const under = { resources: { requests: { memory: '256Mi', cpu: '1' }, limits: { memory: '512Mi', cpu: '2' } } };
    expect(mergePodTemplates(under, { resources: { requests: { memory: '1Gi' } } }).resources).toEqual({
      requests: { memory: '1Gi', cpu: '1' },
      limits: { memory: '1Gi', cpu: '2' },
    });
    expect(mergePodTemplates(under, { resources: { limits: { cpu: '500m' } } }).resources).toEqual({
      requests: { memory: '256Mi', cpu: '500m' },
      limits: { memory: '512Mi', cpu: '500m' },
    });
    // Kubernetes refuses a contradiction within one layer.
    const wrong = { requests: { cpu: '2' }, limits: { cpu: '1' } };
    expect(mergePodTemplates({}, { resources: wrong }).resources).toEqual(wrong);
  });
});

const spread = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' } as const;
const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: {} }] };
const ofCluster: PodTemplate = {
  metadata: { labels: { team: 'orders', 'app.kubernetes.io/component': 'mine' }, annotations: { mesh: 'off' } },
  resources: { limits: { memory: '4Gi' } },
  nodeSelector: { pool: 'data' },
  tolerations: [{ key: 'dedicated', operator: 'Exists' }],
  affinity: { nodeAffinity, podAntiAffinity: {} },
  topologySpreadConstraints: [spread],
  priorityClassName: 'high',
  imagePullSecrets: [{ name: 'registry' }],
  serviceAccountName: 'orders',
  securityContext: { supplementalGroups: [5] },
  env: [
    { name: 'HTTPS_PROXY', value: 'http://proxy:3128' },
    { name: 'RAFTSMAN_STORE', value: 'mine' },
  ],
  envFrom: [{ configMapRef: { name: 'site' } }],
  volumes: [{ name: 'ca', configMap: { name: 'ca' } }],
  volumeMounts: [{ name: 'ca', mountPath: '/etc/ssl/site' }],
};

interface PodLike {
  readonly metadata: { readonly labels: Record<string, string>; readonly annotations?: Record<string, string> };
  readonly spec: Record<string, unknown> & {
    readonly containers: (Record<string, unknown> & { env: { name: string; value?: string }[] })[];
    readonly initContainers?: Record<string, unknown>[];
    readonly volumes: { name: string }[];
  };
}

function jobPod(store: object, podTemplate?: PodTemplate, more: Partial<PodSettings> = {}): PodLike {
  const job = jobManifest({
    name: 'n-save',
    namespace: 'default',
    owner: ownerOf('RaftSnapshot', 'n'),
    cluster: 'c',
    component: 'snapshot',
    labels: {},
    request: requests.save,
    worksFor: podTemplate && { podTemplate },
    store: storeOf('s', true, store).spec,
    settings: { ...settings, ...more },
  });
  return job.spec.template as unknown as PodLike;
}

const withKeys = { s3: { bucket: 'snaps', credentialsSecret: { name: 'keys' } } };

describe('a Job', () => {
  test('is like the members of its cluster, except for their resources, their labels and their distribution', () => {
    const { metadata, spec } = jobPod(withKeys, ofCluster);
    expect(metadata.labels).toMatchObject({ 'app.kubernetes.io/component': 'snapshot' });
    expect(metadata.labels).not.toHaveProperty('team');
    expect(metadata).toHaveProperty('annotations', { 'karpenter.sh/do-not-disrupt': 'true' });
    expect(spec).toMatchObject({
      nodeSelector: { pool: 'data' },
      tolerations: [{ key: 'dedicated', operator: 'Exists' }],
      affinity: { nodeAffinity },
      priorityClassName: 'high',
      imagePullSecrets: [{ name: 'registry' }],
      serviceAccountName: 'orders',
      securityContext: { runAsNonRoot: true, runAsUser: 65532, supplementalGroups: [5] },
    });
    expect(spec).not.toHaveProperty('topologySpreadConstraints');
    expect(spec['affinity']).not.toHaveProperty('podAntiAffinity');
    const [container] = spec.containers;
    expect(JSON.stringify(container!['resources'])).not.toContain('4Gi');
    expect(container!.env.filter(({ name }) => name === 'RAFTSMAN_STORE')).toHaveLength(1);
    expect(container!.env).toContainEqual({ name: 'HTTPS_PROXY', value: 'http://proxy:3128' });
    expect(container).toMatchObject({ envFrom: [{ configMapRef: { name: 'site' } }] });
    expect(container!['volumeMounts']).toContainEqual({ name: 'ca', mountPath: '/etc/ssl/site' });
    expect(spec.volumes).toContainEqual({ name: 'ca', configMap: { name: 'ca' } });
  });

  test('runs on the node of a volume, whatever nodes members use', () => {
    const volume = { claimName: 'archives' };
    const { spec } = jobPod({ volume }, ofCluster);
    expect(spec).toMatchObject({ tolerations: [{ key: 'dedicated', operator: 'Exists' }] });
    expect(spec).not.toHaveProperty('nodeSelector');
    expect(spec).not.toHaveProperty('affinity');
    const podTemplate = { nodeSelector: { zone: 'a' } };
    expect(jobPod({ volume, podTemplate }, ofCluster).spec).toMatchObject({ nodeSelector: { zone: 'a' } });
  });

  test('has the labels and annotations for every pod, and those of its store', () => {
    const pods = { metadata: { labels: { cost: '1' } } };
    const podTemplate = { metadata: { annotations: { mesh: 'off' } } };
    expect(jobPod({ ...withKeys, podTemplate }, ofCluster, { pods }).metadata).toMatchObject({
      labels: { cost: '1' },
      annotations: { mesh: 'off' },
    });
  });

  test('uses the store’s fields where they differ', () => {
    const podTemplate = { serviceAccountName: 'backup', nodeSelector: { zone: 'a' }, tolerations: [] };
    expect(jobPod({ ...withKeys, podTemplate }, ofCluster).spec).toMatchObject({
      serviceAccountName: 'backup',
      nodeSelector: { pool: 'data', zone: 'a' },
      tolerations: [],
    });
    expect(jobPod({ ...withKeys, podTemplate }).spec).toMatchObject({ serviceAccountName: 'backup' });
  });

  test('uses a store without credentials under the account with which the store was checked', () => {
    const s3 = { bucket: 'snaps' };
    expect(jobPod({ s3 }, ofCluster).spec).not.toHaveProperty('serviceAccountName');
    expect(jobPod({ s3, podTemplate: { serviceAccountName: 'cloud' } }, ofCluster).spec).toMatchObject({
      serviceAccountName: 'cloud',
    });
  });

  test('has a folder for temporary files, unless the template has another', () => {
    const folders = ({ spec }: PodLike) =>
      (spec.containers[0]!['volumeMounts'] as { mountPath: string; name: string }[])
        .filter(({ mountPath }) => mountPath === '/tmp')
        .map(({ name }) => name);
    expect(folders(jobPod(withKeys))).toEqual(['job-tmp']);
    const given = jobPod({
      ...withKeys,
      podTemplate: {
        volumes: [{ name: 'tmp', persistentVolumeClaim: { claimName: 'scratch' } }],
        volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }],
      },
    });
    expect(folders(given)).toEqual(['tmp']);
    expect(given.spec.volumes.map(({ name }) => name)).toEqual(['tmp']);
  });
});

describe('members', () => {
  const template = (podTemplate: PodTemplate | undefined, more: Partial<PodSettings> = {}, spec: object = {}) => {
    const cluster = clusterOf('demo', { ...spec, ...(podTemplate && { podTemplate }) });
    const given = { ...settings, ...more };
    return memberTemplate({ cluster, settings: given, token: 't' });
  };

  test('follow the operator’s default for all pods, unless their cluster sets another', () => {
    const pods = { nodeSelector: { pool: 'raft' }, imagePullSecrets: [{ name: 'registry' }] };
    expect(template({ nodeSelector: { disk: 'ssd' } }, { pods }).spec).toMatchObject({
      nodeSelector: { pool: 'raft', disk: 'ssd' },
      imagePullSecrets: [{ name: 'registry' }],
    });
    expect(template(undefined, { pods: {} })).toEqual(template(undefined));
  });

  test.each(['Embedded', 'Etcd'])('of %s have the variables and volumes in every container', (type) => {
    const { spec } = template(ofCluster, {}, { engine: { type } }) as unknown as PodLike;
    for (const container of [...spec.containers, ...(spec.initContainers ?? [])]) {
      expect(container['env']).toContainEqual({ name: 'HTTPS_PROXY', value: 'http://proxy:3128' });
      expect(container['volumeMounts']).toContainEqual({ name: 'ca', mountPath: '/etc/ssl/site' });
    }
    expect(spec.volumes).toContainEqual({ name: 'ca', configMap: { name: 'ca' } });
  });

  test('are replaced when their volumes change', () => {
    const volume = (name: string): PodTemplate => ({ volumes: [{ name: 'ca', configMap: { name } }] });
    const hash = (of: PodTemplate) => template(of).metadata.annotations[TEMPLATE];
    expect(hash(volume('a'))).not.toBe(hash(volume('b')));
  });
});
