/**
 * Objects of a restore test that a backup has caught, and that come back without their test. With a real API server.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { persistentVolumeClaims, pods, secrets, statefulSets } from '../../../../src/kube/kinds.ts';
import { BROUGHT_BACK, CLUSTER, clusterMarks, VERIFIED_SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { until } from '../../../setup/until.ts';
import { allKinds, bringBack, type Saved, saveObjects } from '../../resources/bring-back.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { roomy } from '../../restores/changes/archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('proof-leftovers');
});
afterAll(() => server?.stop());

async function objectsOfTest({ client, namespace }: Ground): Promise<Saved> {
  const all = await saveObjects(client, namespace, allKinds);
  return all.filter(([, { kind, metadata }]) => kind !== 'Job' && metadata.labels?.[CLUSTER] === 'proof-first');
}

const untilGone = (ground: Ground) =>
  until('no object of the test', async () => {
    expect((await objectsOfTest(ground)).map(([, { kind }]) => kind)).toEqual([]);
    return true;
  });

test('they are deleted if one of them proves what they are, and the next test adopts none of the others', () =>
  server.on('leftovers', async (ground) => {
    const { client, namespace } = ground;
    const verify = (value: string) => ({ annotations: { 'raftsman.dev/verify': value } });
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', roomy);
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await ground.create(kinds.snapshot, 'first', { clusterName: 'c', storeName: 's' }, verify('Restore'));
    await ground.until(pods, 'proof-first-0', Boolean);
    await ground.stopOperator();
    const saved = await objectsOfTest(ground);
    const marked = [await ground.get(kinds.cluster, 'proof-first'), await ground.get(kinds.restore, 'proof-first')];
    for (const one of [...marked, ...saved.map(([, object]) => object)])
      expect(one?.metadata.labels).toHaveProperty(['velero.io/exclude-from-backup'], 'true');
    await ground.startOperator();
    await ground.condition(kinds.snapshot, 'first', 'Verified', { reason: 'Restored' });
    await untilGone(ground);

    const without = (...left: string[]) => saved.filter(([type]) => !left.includes(type.kind));
    const labels = { ...clusterMarks('proof-first'), [VERIFIED_SNAPSHOT]: 'first' };
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const disk = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name: 'data-proof-first-0', labels },
      spec,
    };
    // Each backup has one proof. Its objects come back in these steps, and an operator that has not seen the test
    // deletes each.
    const backups = [
      [without('Pod')],
      [without('StatefulSet')],
      [[[persistentVolumeClaims, disk]], without('Pod', 'StatefulSet')],
    ] as Saved[][];
    for (const steps of backups) {
      await ground.stopOperator();
      await ground.startOperator();
      for (const objects of steps) {
        await bringBack(client, objects);
        await untilGone(ground);
      }
    }
    expect(await ground.get(statefulSets, 'c')).toBeDefined();

    // An operator that has seen none of these proofs cannot tell a test's Secrets from those of a user's cluster.
    await ground.stopOperator();
    const lone = saved.filter(([type]) => type.kind === secrets.kind);
    await bringBack(client, lone);
    await ground.startOperator();
    await client.patch(kinds.snapshot, { namespace, name: 'first' }, { metadata: verify('Restore again') });
    await ground.until(kinds.snapshot, 'first', (one) =>
      /kubectl delete .*secret\/proof-first-ca/.test(findCondition(one?.status?.conditions, 'Verified')?.message ?? ''),
    );
    expect((await ground.get(secrets, 'proof-first-ca'))?.metadata).toMatchObject({
      labels: { [BROUGHT_BACK]: 'night' },
    });
    expect(await objectsOfTest(ground)).toHaveLength(lone.length);
  }));
