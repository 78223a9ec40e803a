/**
 * Pods in a Kubernetes that refuses some of them, because of a quota on limits, a policy on user ids, or a missing
 * account.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition, isTrue } from '../../../../src/api/conditions.ts';
import { keyOfFacts } from '../../../../src/archives/stores/archive-facts.ts';
import { jobs, namespaces, pods } from '../../../../src/kube/kinds.ts';
import type { Manifest, ResourceType } from '../../../../src/kube/objects.ts';
import { VERIFY } from '../../../../src/operator/resources/labels.ts';
import { until } from '../../../setup/until.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('refused-pods');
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
const quotas = type('', 'ResourceQuota', 'resourcequotas', true);
const ranges = type('', 'LimitRange', 'limitranges', true);
const accounts = type('', 'ServiceAccount', 'serviceaccounts', true);
const admission = 'admissionregistration.k8s.io';
const policies = type(admission, 'ValidatingAdmissionPolicy', 'validatingadmissionpolicies', false);
const bindings = type(admission, 'ValidatingAdmissionPolicyBinding', 'validatingadmissionpolicybindings', false);

const limits = (memory: string) => ({ resources: { limits: { cpu: '1', memory } } });
const readiness = (object: { readonly status?: { readonly conditions?: readonly unknown[] } } | undefined) =>
  findCondition(object?.status?.conditions as never, 'Ready')?.message ?? '';

test.concurrent('a quota on limits accepts members of etcd and their Jobs; a refused pod is reported until there is room', () =>
  server.on('quota', async (ground) => {
    const { client, namespace } = ground;
    const quota = { namespace, name: 'team' };
    await client.create(quotas, {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: quota,
      spec: { hard: { 'limits.cpu': '8', 'limits.memory': '1Gi' } },
    });
    await volumeStore(ground);
    const engine = { type: 'Etcd' };
    await ground.create(kinds.cluster, 'c', { ...small, engine, replicas: 1, podTemplate: limits('256Mi') });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });

    await ground.create(kinds.cluster, 'big', { ...small, replicas: 1, podTemplate: limits('1Gi') });
    const words = /big-0: Kubernetes does not create its pod: exceeded quota: team, requested: limits.memory=1Gi/;
    await ground.until(kinds.cluster, 'big', (one) => words.test(readiness(one)));
    await client.patch(quotas, quota, { spec: { hard: { 'limits.memory': '4Gi' } } });
    const ready = await ground.condition(kinds.cluster, 'big', 'Ready', { status: 'True' });
    expect(JSON.stringify(ready.status)).not.toContain('exceeded quota');
  }));

test.concurrent('a quota on processors accepts Jobs of members without limits when a LimitRange sets them', () =>
  server.on('range', async (ground) => {
    const { client, namespace } = ground;
    const metadata = { namespace, name: 'team' };
    const hard = { 'limits.cpu': '800m' };
    await client.create(quotas, { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard } });
    const limit = { type: 'Container', default: { cpu: '300m' } };
    await client.create(ranges, { apiVersion: 'v1', kind: 'LimitRange', metadata, spec: { limits: [limit] } });
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    const { items } = await client.listAll(pods, { namespace });
    const cpuOf = ({ spec }: (typeof items)[number]) =>
      (spec['containers'] as { resources: { limits: { cpu: string } } }[])[0]!.resources.limits.cpu;
    const own = items.filter(({ metadata }) => !metadata.name.startsWith('store-check'));
    expect(own.map(cpuOf)).toEqual(['300m', '300m']);
  }));

const createRange = ({ client, namespace }: Ground, limit: object) =>
  client.create(ranges, {
    apiVersion: 'v1',
    kind: 'LimitRange',
    metadata: { namespace, name: 'team' },
    spec: { limits: [{ type: 'Container', ...limit }] },
  });

/** By verb. */
async function listJobResources({ client, namespace }: Ground) {
  const { items } = await client.listAll(jobs, { namespace });
  return Object.fromEntries(
    items.flatMap(({ spec }) => spec.template!.spec!.containers.map(({ args, resources }) => [args![1], resources])),
  );
}

test.concurrent.each([
  ['by default', { min: { cpu: '100m' }, max: { cpu: '8', memory: '16Gi' } }, undefined],
  ['as written', { min: { cpu: '200m' }, max: { cpu: '1', memory: '384Mi' } }, limits('384Mi').resources],
])('Jobs run under a LimitRange that admits the members %s', (name, range, resources) =>
  server.on(name.replace(' ', '-'), async (ground) => {
    await createRange(ground, range);
    await volumeStore(ground);
    await ground.create(kinds.policy, 'p', {
      clusterName: 'c',
      storeName: 'archives',
      schedule: '@daily',
      changes: {},
    });
    const spec = { ...small, replicas: 1, podTemplate: { resources } };
    await ground.create(kinds.cluster, 'c', spec);
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    const { client, namespace } = ground;
    await until('a pod archives changes', async () => {
      const { items } = await client.listAll(pods, { namespace, labelSelector: 'raftsman.dev/changes' });
      return items.length > 0;
    });
    const members = resources ?? { requests: { cpu: '100m', memory: '128Mi' } };
    expect(await listJobResources(ground)).toMatchObject({ save: members, follow: members });
    await ground.create(kinds.restore, 'r', {
      source: { snapshotName: 'n' },
      target: { newCluster: { name: 'd', spec } },
    });
    await ground.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
    // Jobs must not take the resources of an edit that Kubernetes has refused.
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { podTemplate: limits('32Gi') } });
    await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'UpdateRefused' });
    await ground.create(kinds.restore, 'back', { source: { snapshotName: 'n' }, target: { cluster: { name: 'c' } } });
    await ground.condition(kinds.restore, 'back', 'Complete', { status: 'True' });
  }),
);

test.concurrent('under a LimitRange, the store learns of a restore test', () =>
  server.on('noted', async (ground) => {
    await createRange(ground, { min: { cpu: '50m' } });
    const disk = await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    const order = { clusterName: 'c', storeName: 'archives' };
    await ground.create(kinds.snapshot, 'n', order, { annotations: { [VERIFY]: 'Restore' } });
    const { status } = await ground.condition(kinds.snapshot, 'n', 'Verified', { status: 'True' });
    await until(() => readFileSync(join(disk, keyOfFacts(status!.key!)!), 'utf8').includes('"Restore"'));
  }));

test.concurrent('resources that a user wrote stay, and a Job that is still refused names their field', () =>
  server.on('written', async (ground) => {
    await volumeStore(ground);
    const request = (cpu: string) => ({ spec: { podTemplate: { resources: { requests: { cpu } } } } });
    const store = { namespace: ground.namespace, name: 'archives' };
    await ground.client.patch(kinds.store, store, request('20m'));
    await ground.until(kinds.store, 'archives', (one) => isTrue(one?.status?.conditions, 'Ready', 2));
    await createRange(ground, { min: { cpu: '50m' } });
    await ground.create(kinds.policy, 'p', { clusterName: 'c', storeName: 'archives', schedule: '@daily' });
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    const cure = /is 50m, but request is 20m.*spec\.podTemplate\.resources of RaftSnapshotStore/;
    const status = (await ground.until(kinds.cluster, 'c', (one) => cure.test(JSON.stringify(one?.status ?? ''))))
      ?.status;
    expect(JSON.stringify(status)).toContain('kubectl edit raftsnapshotstore archives');
    expect(JSON.stringify(status)).not.toContain('accept-loss');
    await ground.client.patch(kinds.store, store, request('50m'));
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  }));

test.concurrent('Kubernetes may choose the ids of users, and its own message names a refused pod', () =>
  server.on(
    'ids',
    async (ground) => {
      const { client, namespace } = ground;
      await client.patch(namespaces, { name: namespace }, { metadata: { labels: { ids: 'assigned' } } });
      const name = 'ids-are-assigned';
      await client.create(policies, {
        apiVersion: `${admission}/v1`,
        kind: 'ValidatingAdmissionPolicy',
        metadata: { name },
        spec: {
          matchConstraints: {
            resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
          },
          validations: [
            {
              expression: ['runAsUser', 'runAsGroup', 'fsGroup']
                .map((id) => `!has(object.spec.securityContext.${id})`)
                .join(' && '),
              message: 'ids are assigned here',
            },
          ],
        },
      });
      await client.create(bindings, {
        apiVersion: `${admission}/v1`,
        kind: 'ValidatingAdmissionPolicyBinding',
        metadata: { name },
        spec: {
          policyName: name,
          validationActions: ['Deny'],
          matchResources: { namespaceSelector: { matchLabels: { ids: 'assigned' } } },
        },
      });
      await volumeStore(ground);
      const store = { volume: { claimName: 'archives' }, podTemplate: { serviceAccountName: 'backup' } };
      await ground.create(kinds.store, 'other', store);
      const lacksAccount = /serviceaccount "backup" not found/;
      await ground.until(kinds.store, 'other', (one) => lacksAccount.test(readiness(one)));
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });

      const podTemplate = { securityContext: { runAsUser: 1000 } };
      await ground.create(kinds.cluster, 'own', { ...small, replicas: 1, podTemplate });
      await ground.until(kinds.cluster, 'own', (one) => /ids are assigned here/.test(readiness(one)));

      await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'other' });
      const said = (one: { status?: { conditions?: readonly unknown[] } } | undefined) =>
        JSON.stringify(one?.status?.conditions ?? '').includes('serviceaccount \\"backup\\" not found');
      await ground.until(kinds.snapshot, 'n', said);
      const metadata = { namespace, name: 'backup' };
      await client.create(accounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
      const done = await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
      expect(said(done)).toBe(false);
    },
    { operator: { settings: { image: 'raftsman:test', imagePullPolicy: 'Never', userIds: 'Assigned' } } },
  ));
