/** Proofs of archives with a real API server, and real members, Jobs and archives on a stand-in node. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { persistentVolumeClaims, persistentVolumes, secrets, storageClasses } from '../../../../src/kube/kinds.ts';
import type { Live, Manifest, ResourceType } from '../../../../src/kube/objects.ts';
import { POLICY, VERIFIED_SNAPSHOT, VERIFY } from '../../../../src/operator/resources/labels.ts';
import { until } from '../../../setup/until.ts';
import { clientOf, put } from '../../resources/data.ts';
import {
  createClaim,
  createSettledPolicy,
  type Ground,
  kinds,
  type Plane,
  plane,
  small,
} from '../../resources/plane.ts';

const resourceQuotas: ResourceType<Manifest> = {
  group: '',
  version: 'v1',
  kind: 'ResourceQuota',
  plural: 'resourcequotas',
  namespaced: true,
};

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-proof');
});
afterAll(async () => {
  await server?.stop();
});

/** A store with encryption and with another compression than the default. */
async function encryptedStore(ground: Ground): Promise<string> {
  const { client, namespace, node } = ground;
  const metadata = { namespace, name: 'archive-keys' };
  const data = { first: Buffer.from(Buffer.alloc(32, 'a key').toString('base64')).toString('base64') };
  await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, data });
  await createClaim(ground, 'archives');
  const encryption = { secretName: metadata.name };
  await ground.create(kinds.store, 'archives', { volume: { claimName: 'archives' }, compression: 'Zstd', encryption });
  await ground.condition(kinds.store, 'archives', 'Ready', { status: 'True' });
  return node.disk('archives');
}

/** A quota forbids further StatefulSets, so there is no room for the cluster of a proof. */
async function fill({ client, namespace }: Ground): Promise<() => Promise<unknown>> {
  const metadata = { namespace, name: 'full' };
  const spec = { hard: { 'count/statefulsets.apps': '1' } };
  await client.create(resourceQuotas, { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec });
  await until(async () => {
    const { status } = (await client.get(resourceQuotas, metadata)) as { status?: { used?: object } };
    return status?.used !== undefined;
  });
  return () => client.delete(resourceQuotas, metadata);
}

async function createClass({ client }: Ground, reclaimPolicy: string): Promise<string> {
  const metadata = { name: `proof-${reclaimPolicy.toLowerCase()}` };
  const type = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', provisioner: 'example.com/disks' };
  await client.create(storageClasses, { ...type, metadata, reclaimPolicy });
  return metadata.name;
}

/** The claims that have ever had a volume: the stand-in node deletes no volume. */
async function listClaimsOfVolumes({ client, namespace }: Ground) {
  const claims = (await client.listAll(persistentVolumes)).items.map(({ spec }) => spec.claimRef);
  return claims.flatMap((claim) => (claim?.namespace === namespace ? [claim.name] : [])).sort();
}

test('a restore test leaves no volume of a class that retains them', () => {
  return server.on('proof-retain', async (ground) => {
    await encryptedStore(ground);
    const storage = { ...small.storage, storageClassName: await createClass(ground, 'Retain') };
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, storage });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const order = { clusterName: 'c', storeName: 'archives' };
    await ground.create(kinds.snapshot, 'n', order, { annotations: { [VERIFY]: 'Restore' } });
    await ground.condition(kinds.snapshot, 'n', 'Verified', { reason: 'Restored' });
    await ground.until(kinds.cluster, 'proof-n', (one) => one === undefined);
    expect(await listClaimsOfVolumes(ground)).toEqual(['archives', 'data-c-0']);
  });
});

test('a policy proves its archive by a temporary cluster, once there is room for it; an archive that was damaged in the store since is found', () => {
  return server.on('proof', async (ground) => {
    const { client, namespace } = ground;
    const folder = await encryptedStore(ground);
    await ground.create(kinds.cluster, 'c', {
      ...small,
      storage: { size: '1Gi' },
      replicas: 1,
      engine: { type: 'Etcd' },
    });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const members = clientOf(ground, 'c', 1);
    for (const key of ['first', 'pods/a', 'pods/b']) await put(members, key, 'one');
    members.close();
    const empty = await fill(ground);
    const order = { clusterName: 'c', storeName: 'archives' };
    const verification = {
      mode: 'Restore',
      timeoutMinutes: 1,
      storage: { storageClassName: await createClass(ground, 'Delete') },
      expect: [{ key: 'first' }, { prefix: 'pods/', atLeast: 2 }],
    };
    await createSettledPolicy(ground, 'p', { ...order, schedule: '@yearly', verification });
    await ground.create(kinds.snapshot, 'n', order, { labels: { [POLICY]: 'p' } });

    const verified = (one: Live<RaftSnapshot> | undefined) => findCondition(one?.status?.conditions, 'Verified');
    await ground.until(kinds.snapshot, 'n', (one) => /exceeded quota/.test(verified(one)?.message ?? ''));
    /**
     * Sets the clock forward. The change makes the operator look again, since its timers do not notice the new time.
     */
    const later = async (minutes: number) => {
      ground.clock.aheadMs += minutes * 60_000;
      await client.patch(
        kinds.snapshot,
        { namespace, name: 'n' },
        { metadata: { annotations: { later: `${ground.clock.aheadMs}` } } },
      );
    };
    await later(1);
    const given = await ground.condition(kinds.snapshot, 'n', 'Verified', { reason: 'NotRestored' });
    expect(verified(given)?.message).toMatch(
      /does not mean that the archive is bad: .* not finished within 1 minute: .*exceeded quota/,
    );
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'A restore test cannot run');
    expect(given.status?.verification?.running?.failure?.message).toContain('exceeded quota');
    await ground.until(kinds.cluster, 'proof-n', (one) => one === undefined);
    await empty();
    // From now on the proof may take as long as it needs.
    await client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { verification: { timeoutMinutes: 60 } } });
    await later(2);

    const target = await ground.until(kinds.cluster, 'proof-n', (one) => one !== undefined);
    expect(target).toMatchObject({ metadata: { labels: { [VERIFIED_SNAPSHOT]: 'n' } }, spec: { replicas: 1 } });
    const good = await ground.condition(kinds.snapshot, 'n', 'Verified', { status: 'True' });
    expect(findCondition(good.status?.conditions, 'Verified')).toMatchObject({ reason: 'Restored' });
    const { time } = good.status!.verification!;
    await ground.until(kinds.policy, 'p', (one) => one?.status?.verification?.lastTime === time);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.state === 'Healthy');
    await ground.until(kinds.restore, 'proof-n', (one) => one === undefined);
    await ground.until(kinds.cluster, 'proof-n', (one) => one === undefined);
    expect(await listClaimsOfVolumes(ground)).toContain('data-proof-n-0');
    await ground.until(persistentVolumeClaims, 'data-proof-n-0', (one) => one === undefined);

    const file = join(folder, good.status!.key!);
    const bytes = readFileSync(file);
    bytes[Math.floor(bytes.length / 2)]! ^= 1;
    writeFileSync(file, bytes);
    const again = { metadata: { annotations: { [VERIFY]: 'checksum' } } };
    await client.patch(kinds.snapshot, { namespace, name: 'n' }, again);
    const bad = await ground.condition(kinds.snapshot, 'n', 'Verified', { status: 'False' });
    expect(findCondition(bad.status?.conditions, 'Verified')?.message).toMatch(/cannot be restored: .*ARCHIVE_/);
    expect(bad.status?.verification).toMatchObject({ time, request: 'checksum' });
    await until(async () => (await ground.events('n')).includes('ProofFailed'));
  });
});
