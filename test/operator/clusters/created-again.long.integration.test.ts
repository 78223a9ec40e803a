/** A RaftCluster is deleted, and created again on its disks. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { persistentVolumeClaims, pods, statefulSets } from '../../../src/kube/kinds.ts';
import { RESTORES } from '../../../src/operator/resources/labels.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { awaitEnd, roomy } from '../restores/changes/archiving.ts';
import { deleteCluster, into, loseCluster, ready, snapshot, write } from '../restores/new-cluster/losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('created-again');
});
afterAll(() => server?.stop());

test.concurrent.each([
  ['EngineChanged', 1, { engine: { type: 'Etcd' } }, 'set spec.engine.type to Embedded'],
  ['TlsModeChanged', 3, { tls: { mode: 'Managed' } }, 'set spec.tls.mode to Disabled'],
])('%s starts none of %i members, and the old spec brings the data back', (reason, replicas, change, cure) =>
  server.on(reason.toLowerCase(), async (ground) => {
    const members = Array.from({ length: replicas }, (_, at) => `c-${at}`);
    const spec = { ...small, replicas };
    const createAgain = async (next: object) => {
      await ground.client.delete(kinds.cluster, { namespace: ground.namespace, name: 'c' });
      for (const member of members) await ground.until(pods, member, (one) => !one);
      await ground.create(kinds.cluster, 'c', next);
    };
    await ground.create(kinds.cluster, 'c', spec);
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const client = clientOf(ground, 'c', 1);
    await put(client, 'key', 'kept');
    client.close();
    const data = await everythingOf(ground, 'c-0');
    for (const member of members)
      await ground.until(
        persistentVolumeClaims,
        `data-${member}`,
        (one) => one?.metadata.annotations?.['raftsman.dev/served-with'] === 'Embedded/Disabled',
      );

    await createAgain({ ...spec, ...change });
    const { status } = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'False', reason });
    expect(status!.health).toMatchObject({
      state: 'NeedsYou',
      command: `kubectl delete raftcluster c -n ${ground.namespace}`,
    });
    expect(findCondition(status!.conditions, 'Stalled')?.message).toContain(cure);
    expect(await ground.get(statefulSets, 'c')).toBeUndefined();

    await createAgain(spec);
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
  }),
);

test.concurrent.each([
  ['has replaced its data', 'in-place', false],
  ['has given it its first data', 'first', true],
])('a RaftRestore that %s asks if it is created again with its cluster', (_, name, isFirst) =>
  server.on(`old-${name}`, async (ground) => {
    const { client, namespace } = ground;
    const restore = { source: { snapshotName: 'n' }, target: into };
    const spec = { ...roomy, ...(isFirst && { autoRestore: { storeName: 's', mode: 'Confirm' } }) };
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', roomy);
    await ready(ground);
    const saved = await write(ground, 'saved');
    await snapshot(ground, 'n');
    if (isFirst) {
      await loseCluster(ground);
      await ground.create(kinds.cluster, 'c', spec);
      await ground.until(kinds.cluster, 'c', (one) => !!one?.status?.autoRestore?.askedTime);
    }
    await ground.create(kinds.restore, 'old', restore);
    expect(await awaitEnd(ground, 'old')).toMatchObject({ reason: 'Succeeded' });
    await ready(ground);
    const later = await write(ground, 'later');
    await ground.until(persistentVolumeClaims, 'data-c-0', (one) => !!one?.metadata.annotations?.[RESTORES]);

    await client.delete(kinds.restore, { namespace, name: 'old' });
    await deleteCluster(ground);
    await ground.until(kinds.restore, 'old', (one) => !one);
    await ground.create(kinds.cluster, 'c', spec);
    await ground.create(kinds.restore, 'old', restore);
    await ready(ground);
    const { status } = await ground.condition(kinds.restore, 'old', 'Complete', { reason: 'NeedsAcknowledgement' });
    expect(findCondition(status!.conditions, 'Complete')?.message).toContain('with this name and source');
    expect(await everythingOf(ground, 'c-0')).toEqual(later);

    await client.patch(kinds.restore, { namespace, name: 'old' }, { spec: { acknowledge: status!.acknowledge } });
    expect(await awaitEnd(ground, 'old')).toMatchObject({ reason: 'Succeeded' });
    await ready(ground);
    expect(await everythingOf(ground, 'c-0')).toEqual(saved);
  }),
);
