/** Jobs that cannot go on by themselves, with a real API server and Kubernetes' Job controller. */
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Job, jobs, namespaces, type Pod, pods } from '../../../../src/kube/kinds.ts';
import type { Live, Manifest, ResourceType } from '../../../../src/kube/objects.ts';
import { SNAPSHOT, VERIFY } from '../../../../src/operator/resources/labels.ts';
import { until } from '../../../setup/until.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('stuck-jobs');
});
afterAll(async () => {
  await server?.stop();
});

const type = (group: string, kind: string, plural: string, namespaced: boolean): ResourceType<Manifest> => ({
  group,
  version: 'v1',
  kind,
  plural,
  namespaced,
});
const said = (object: { readonly status?: object } | undefined) => JSON.stringify(object?.status ?? {});

async function podOf({ client, namespace }: Ground, snapshot: string): Promise<Live<Pod>> {
  let found: Live<Pod> | undefined;
  await until(async () => {
    const { items } = await client.listAll(pods, { namespace, labelSelector: `${SNAPSHOT}=${snapshot}` });
    found = items.find(({ metadata, status }) => status?.phase === 'Running' && !metadata.deletionTimestamp);
    return found !== undefined;
  });
  return found!;
}

/**
 * Begins a snapshot whose pod stops during its work, on a node that no longer reports. Kubernetes evicts the pod, and
 * waits for the node.
 */
async function leftBehind(ground: Ground, name: string): Promise<Live<Pod>> {
  const { client, namespace, node } = ground;
  // The paused member does not answer, so the Job is still at work when its process is paused as well.
  node.kill('c-0', 'SIGSTOP');
  await ground.create(kinds.snapshot, name, { clusterName: 'c', storeName: 'archives', deletionPolicy: 'Delete' });
  const pod = await podOf(ground, name);
  await until(async () => node.output(pod.metadata.name).includes('job begins'));
  node.kill(pod.metadata.name, 'SIGSTOP');
  node.kill('c-0', 'SIGCONT');
  await client.create(type('', 'Binding', 'bindings', true), {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { namespace, name: pod.metadata.name },
    target: { kind: 'Node', name: namespace },
  });
  await client.delete(pods, { namespace, name: pod.metadata.name });
  await ground.until(pods, pod.metadata.name, (one) => one?.metadata.deletionTimestamp !== undefined);
  return pod;
}

/** Any change of an object leads to a reconcile. */
const touch = ({ client, namespace }: Ground, name: string) =>
  client.patch(kinds.snapshot, { namespace, name }, { metadata: { annotations: { touched: `${Date.now()}` } } });

/** A node that stays in the list of nodes when it dies, with a cluster and a store. */
function onNode(name: string, work: (ground: Ground, folder: string) => Promise<void>) {
  const begin = async (ground: Ground) => {
    const { client, namespace } = ground;
    await client.create(type('', 'Node', 'nodes', false), {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: namespace },
    });
    const folder = await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await work(ground, folder);
  };
  return server.on(name, begin);
}

/** The grace period of a pod, and the operator's additional minute. */
const untilGoneMs = 95_000;

test.concurrent('a snapshot whose node dies, and stays in the list of nodes, is taken by another Job; the node may come back', () =>
  onNode('gone', async (ground, folder) => {
    const { node } = ground;
    const pod = await leftBehind(ground, 'n');
    ground.clock.aheadMs += untilGoneMs;
    await touch(ground, 'n');
    const done = await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' }, 120_000);
    const archive = () =>
      createHash('sha256')
        .update(readFileSync(join(folder, done.status!.key!)))
        .digest('hex');
    expect(archive()).toBe(done.status?.checksum);

    node.kill(pod.metadata.name, 'SIGCONT');
    await until(async () => /job (done|failed)/.test(node.output(pod.metadata.name)));
    expect(archive()).toBe(done.status?.checksum);
  }));

test.concurrent('a snapshot that fails while its node is dead gives the reason, and a deleted one is removed', () =>
  onNode('late', async (ground) => {
    const { client, namespace, node } = ground;
    // Kubernetes reports the deadline in a separate condition, and not yet that the Job has failed.
    const late = await leftBehind(ground, 'late');
    await client.patch(jobs, { namespace, name: 'late-save' }, { spec: { activeDeadlineSeconds: 1 } });
    const types = (job: Live<Job> | undefined) => job?.status?.conditions?.map((one) => one.type) ?? [];
    const given = await ground.until(jobs, 'late-save', (job) => types(job).includes('FailureTarget'));
    expect(types(given)).not.toContain('Failed');
    ground.clock.aheadMs += untilGoneMs;
    await touch(ground, 'late');
    const failed = await ground.condition(kinds.snapshot, 'late', 'Complete', { reason: 'Failed' }, 120_000);
    expect(said(failed)).toContain('DeadlineExceeded');

    const other = await leftBehind(ground, 'm');
    await client.delete(kinds.snapshot, { namespace, name: 'm' });
    ground.clock.aheadMs += untilGoneMs;
    await touch(ground, 'm');
    await ground.until(kinds.snapshot, 'm', (one) => one === undefined, 120_000);
    for (const { metadata } of [late, other]) node.kill(metadata.name);
  }));

test.concurrent('a proxy that still runs beside a Job hides neither its failure nor its success, and delays no new try', () =>
  server.on('proxy', async (ground) => {
    const { client, namespace, node } = ground;
    const folder = await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    node.proxies = true;
    const stranger = join(folder, 'holiday.jpg');
    writeFileSync(stranger, 'not an archive');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
    const held = await ground.condition(kinds.snapshot, 'n', 'Complete', { reason: 'Retrying' }, 120_000);
    expect(said(held)).toContain('holiday.jpg');
    rmSync(stranger);
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' }, 120_000);
    // Without a limit its pod would run until the Job's deadline.
    const limited = (seconds: unknown) => typeof seconds === 'number' && seconds < 600;
    await ground.until(jobs, 'n-save', (job) => limited(job?.spec['activeDeadlineSeconds']));
    const { items } = await client.listAll(pods, { namespace, labelSelector: `${SNAPSHOT}=n` });
    expect(items.filter(({ status }) => status?.phase === 'Running')).toHaveLength(1);
  }));

test.concurrent('work that an admission policy refuses, of any kind, goes on when the store gives its pods the missing label', () =>
  server.on('label', async (ground) => {
    const { client, namespace } = ground;
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const order = { clusterName: 'c', storeName: 'archives' };
    await ground.create(kinds.snapshot, 'first', order);
    await ground.create(kinds.snapshot, 'old', { ...order, deletionPolicy: 'Delete' });
    for (const name of ['first', 'old']) await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
    await askForLabel(ground);

    await ground.create(kinds.snapshot, 'n', order);
    const newCluster = { name: 'c2', spec: { ...small, replicas: 1 } };
    await ground.create(kinds.restore, 'r', { source: { snapshotName: 'first' }, target: { newCluster } });
    const verify = { metadata: { annotations: { [VERIFY]: 'checksum' } } };
    await client.patch(kinds.snapshot, { namespace, name: 'first' }, verify);
    await client.delete(kinds.snapshot, { namespace, name: 'old' });
    const refused = /pods need the label team.*spec\.inheritedMetadata of RaftSnapshotStore \\"archives\\"/;
    for (const name of ['n', 'first', 'old'])
      await ground.until(kinds.snapshot, name, (one) => refused.test(said(one)));
    await ground.until(kinds.restore, 'r', (one) => refused.test(said(one)));

    const inheritedMetadata = { labels: { team: 'a' } };
    await client.patch(kinds.store, { namespace, name: 'archives' }, { spec: { inheritedMetadata } });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' }, 120_000);
    await ground.condition(kinds.restore, 'r', 'Complete', { status: 'True' }, 120_000);
    await ground.condition(kinds.snapshot, 'first', 'Verified', { status: 'True' }, 120_000);
    await ground.until(kinds.snapshot, 'old', (one) => one === undefined, 120_000);
  }));

/** The namespace gets an admission policy: pods of Jobs must have a label, as when costs are divided by it. */
async function askForLabel({ client, namespace }: Ground): Promise<void> {
  const admission = 'admissionregistration.k8s.io';
  await client.patch(namespaces, { name: namespace }, { metadata: { labels: { costs: namespace } } });
  const policies = type(admission, 'ValidatingAdmissionPolicy', 'validatingadmissionpolicies', false);
  const bindings = type(admission, 'ValidatingAdmissionPolicyBinding', 'validatingadmissionpolicybindings', false);
  const labels = 'object.metadata.labels';
  await client.create(policies, {
    apiVersion: `${admission}/v1`,
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name: namespace },
    spec: {
      matchConstraints: {
        resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
      },
      validations: [
        {
          expression: `${labels}[?'app.kubernetes.io/component'].orValue('') == 'member' || 'team' in ${labels}`,
          message: 'pods need the label team',
        },
      ],
    },
  });
  await client.create(bindings, {
    apiVersion: `${admission}/v1`,
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name: namespace },
    spec: {
      policyName: namespace,
      validationActions: ['Deny'],
      matchResources: { namespaceSelector: { matchLabels: { costs: namespace } } },
    },
  });
  const [some] = (await client.listAll(pods, { namespace, labelSelector: `${SNAPSHOT}=first` })).items;
  const metadata = { name: 'trial', namespace, labels: { app: 'trial' } };
  const trial = { apiVersion: 'v1', kind: 'Pod', metadata, spec: some!.spec };
  // The policy takes effect a moment after its creation.
  await until(() =>
    client.apply(pods, trial, { dryRun: true }).then(
      () => false,
      (error: Error) => error.message.includes('team'),
    ),
  );
}
