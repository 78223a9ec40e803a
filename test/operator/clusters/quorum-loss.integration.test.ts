/** Two of three members are gone, with a real API server, and real members on a stand-in node. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../src/api/cluster.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { persistentVolumeClaims, pods } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put, valueAt } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('quorum-loss');
});
afterAll(async () => {
  await server?.stop();
});

const names = ['c-0', 'c-1', 'c-2'];
const reasonOf = (one: Live<RaftCluster> | undefined, type: string) =>
  findCondition(one?.status?.conditions, type)?.reason;

/** The pods and disks of the members, by uid. */
async function objectsOf({ client, namespace }: Ground): Promise<string[]> {
  const all = [
    ...(await client.listAll(pods, { namespace })).items,
    ...(await client.listAll(persistentVolumeClaims, { namespace })).items,
  ];
  return all.map(({ metadata }) => `${metadata.name} ${metadata.uid} ${metadata.deletionTimestamp ?? ''}`).sort();
}

test('the status says who is gone and what is left, and no pod or disk is touched until they are back', async () => {
  await server.on('lost', async (ground) => {
    const { client, namespace, node } = ground;
    await ground.create(kinds.cluster, 'c', small);
    const { status } = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const etcd = clientOf(ground, 'c', 3);
    await put(etcd, 'a', 'before');
    const objects = await objectsOf(ground);
    const survivor = names.find((name) => name !== status?.leader)!;
    const others = names.filter((name) => name !== survivor);
    for (const name of others) node.kill(name, 'SIGSTOP');
    const lost = await ground.until(kinds.cluster, 'c', (one) => one?.status?.quorumLoss !== undefined);
    const { members = [], since } = lost!.status!.quorumLoss!;
    expect(members.filter(({ answers }) => answers).map(({ name }) => name)).toEqual([survivor]);
    for (const { index } of members) expect(index).toBeGreaterThan(0);

    // What a user asks for now, and an operator that starts again, begin no update. Nor does the time that passes.
    await client.patch(
      kinds.cluster,
      { namespace, name: 'c' },
      { spec: { podTemplate: { env: [{ name: 'A', value: 'b' }] } } },
    );
    await ground.stopOperator();
    await ground.startOperator();
    const seen = await ground.until(
      kinds.cluster,
      'c',
      (one) =>
        one?.status?.observedGeneration === one?.metadata.generation && reasonOf(one, 'Progressing') === 'QuorumLost',
    );
    expect(seen!.status!.quorumLoss).toMatchObject({ since });
    for (let minute = 0; minute < 3; minute++) {
      ground.clock.aheadMs += 60_000;
      // Each change of the object makes the operator look again.
      const annotations = { looked: `${minute}` };
      await client.patch(
        kinds.cluster,
        { namespace, name: 'c' },
        { metadata: { annotations }, spec: { paused: minute === 1 } },
      );
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.observedGeneration === one?.metadata.generation);
      expect(await objectsOf(ground)).toEqual(objects);
    }

    for (const name of others) node.kill(name, 'SIGCONT');
    const back = await ground.until(kinds.cluster, 'c', (one) => one?.status?.quorumLoss === undefined);
    expect(reasonOf(back, 'Progressing')).not.toBe('QuorumLost');
    // Now the update goes through all members.
    await ground.until(
      kinds.cluster,
      'c',
      (one) => reasonOf(one, 'Progressing') === 'UpToDate' && reasonOf(one, 'Ready') === 'MembersReady',
    );
    const after = await objectsOf(ground);
    expect(after.filter((object) => objects.includes(object)).map((object) => object.split(' ')[0])).toEqual(
      names.map((name) => `data-${name}`),
    );
    await until(async () => (await valueAt(etcd, 'a')) === 'before');
    etcd.close();
  });
});
