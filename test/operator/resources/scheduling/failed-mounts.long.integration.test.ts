/** Pods whose volumes do not mount. Only their events say why. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { pods } from '../../../../src/kube/kinds.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('failed-mounts');
});
afterAll(() => server?.stop());

const cause = 'MountVolume.SetUp failed for volume pvc-1: mount.nfs: access denied by server';
const quotes = (one: { readonly status?: { readonly conditions?: readonly { message: string }[] } } | undefined) =>
  one?.status?.conditions?.some(({ message }) => message.includes(`cannot mount a volume: ${cause}`)) ?? false;

async function startCluster(ground: Ground) {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
  return ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

test.concurrent('a cluster quotes the failed mount of a member, until its pod runs', () =>
  server.on('member', async (ground) => {
    ground.node.mountFailure = cause;
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
    const stuck = await ground.until(kinds.cluster, 'c', quotes);
    expect(stuck!.status!.members).toMatchObject([{ obstacle: 'CannotStart' }]);
    ground.node.mountFailure = undefined;
    await ground.client.delete(pods, { namespace: ground.namespace, name: 'c-0' });
    expect(quotes(await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' }))).toBe(false);
  }));

test.concurrent('a snapshot and a store quote the failed mounts of their Jobs', () =>
  server.on('jobs', async (ground) => {
    await Promise.all([startCluster(ground), volumeStore(ground, 's')]);
    await ground.condition(kinds.store, 's', 'Ready', { status: 'True' });
    ground.node.mountFailure = cause;
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    await ground.create(kinds.store, 'other', { volume: { claimName: 's' } });
    await ground.until(kinds.snapshot, 'n', quotes);
    await ground.until(kinds.store, 'other', quotes);
  }));
