/** Jobs of stores whose claims only one node, or one pod, can mount. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { jobs, pods } from '../../../../src/kube/kinds.ts';
import { CHANGES, CLAIM_NODE, SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { until } from '../../../setup/until.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('claim-node');
});
afterAll(() => server?.stop());

const multiAttach = 'Multi-Attach error for volume "pvc-1" Volume is already used by pod(s) shell';
const policy = { clusterName: 'c', storeName: 's', schedule: '0 0 29 2 *', changes: { everySeconds: 1 } };

async function prepare(ground: Ground, accessMode: string): Promise<void> {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
  await volumeStore(ground, 's', accessMode);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

/** The stand-in node runs no container that is called proxy. */
async function holdClaim({ client, namespace }: Ground, nodeName: string): Promise<void> {
  const securityContext = {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    runAsNonRoot: true,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const containers = [{ name: 'proxy', image: 'shell', securityContext }];
  const spec = { nodeName, containers, volumes: [{ name: 'files', persistentVolumeClaim: { claimName: 's' } }] };
  await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name: 'shell' }, spec });
  await client.patch(pods, { namespace, name: 'shell' }, { status: { phase: 'Running' } }, { subresource: 'status' });
}

async function listNodes({ client, namespace }: Ground, labelSelector: string) {
  const { items } = await client.listAll(jobs, { namespace, labelSelector });
  return items.map(({ spec }) => spec.template?.metadata?.annotations?.[CLAIM_NODE] ?? 'any');
}

const quotesMount = (one?: { status?: { conditions?: readonly { message: string }[] } }) =>
  one?.status?.conditions?.some(({ message }) => message.includes(`cannot mount a volume: ${multiAttach}`)) ?? false;

test.concurrent('Jobs that are stuck on Multi-Attach say so, and move once a live pod has the claim', () =>
  server.on('stuck', async (ground) => {
    await prepare(ground, 'ReadWriteOnce');
    ground.node.mountFailure = multiAttach;
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    await ground.create(kinds.policy, 'p', policy);
    const stuck = await ground.until(jobs, 'n-save', (job) => job !== undefined);
    await ground.until(kinds.snapshot, 'n', quotesMount);
    await ground.until(kinds.policy, 'p', quotesMount);
    // As after the death of a node, no other node would be better.
    expect((await ground.get(jobs, 'n-save'))?.metadata.uid).toBe(stuck?.metadata.uid);

    ground.node.mountFailure = undefined;
    await holdClaim(ground, 'node-a');
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    await ground.condition(kinds.policy, 'p', 'ChangesArchived', { status: 'True' });
    expect(await listNodes(ground, `${SNAPSHOT}=n`)).toEqual(['node-a']);
    expect(await listNodes(ground, CHANGES)).toEqual(['node-a']);
  }));

test.concurrent('a Job that its node does not take may go anywhere once the claim is free', () =>
  server.on('freed', async (ground) => {
    const { client, namespace } = ground;
    await prepare(ground, 'ReadWriteOnce');
    await holdClaim(ground, 'node-a');
    ground.node.awaitsScheduler = true;
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    const waiting = await until(
      async () => (await client.listAll(pods, { namespace, labelSelector: `${SNAPSHOT}=n` })).items[0],
    );
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no room' }];
    const { name } = waiting.metadata;
    await client.patch(pods, { namespace, name }, { status: { conditions } }, { subresource: 'status' });
    expect(await listNodes(ground, `${SNAPSHOT}=n`)).toEqual(['node-a']);

    await client.delete(pods, { namespace, name: 'shell' }, { gracePeriodSeconds: 0 });
    await until(async () => (await listNodes(ground, `${SNAPSHOT}=n`)).join() === 'any');
  }));

test.concurrent('a ReadWriteOncePod claim takes no changes, so snapshots go on', () =>
  server.on('one-pod', async (ground) => {
    await prepare(ground, 'ReadWriteOncePod');
    await ground.create(kinds.policy, 'p', policy);
    await ground.condition(kinds.policy, 'p', 'ChangesArchived', { status: 'False', reason: 'ClaimForOnePod' });
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    expect(await listNodes(ground, CHANGES)).toEqual([]);
    await ground.until(kinds.cluster, 'c', (cluster) => cluster?.status?.health?.state === 'NeedsYou');

    await volumeStore(ground, 'other');
    const spec = { storeName: 'other', copies: [{ storeName: 's' }] };
    await ground.client.patch(kinds.policy, { namespace: ground.namespace, name: 'p' }, { spec });
    const { status } = await ground.condition(kinds.policy, 'p', 'ChangesArchived', { reason: 'NotCopied' });
    expect(JSON.stringify(status?.conditions)).toContain('is ReadWriteOncePod');
  }));
