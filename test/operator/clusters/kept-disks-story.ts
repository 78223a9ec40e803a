/** Clusters of etcd are deleted, and created again on their disks with other `replicas`. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { findCondition } from '../../../src/api/conditions.ts';
import { persistentVolumeClaims, pods, statefulSets } from '../../../src/kube/kinds.ts';
import { MEMBER } from '../../../src/operator/resources/labels.ts';
import { diskOf, memberNames } from '../../../src/operator/resources/names.ts';
import { until } from '../../setup/until.ts';
import { podNetwork } from '../ipv6/pods.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { type Ground, kinds, plane, small } from '../resources/plane.ts';

/** The `replicas` of each: at `first`, before its deletion, when it is created `again`, and in the `end`. */
const clusters = [
  { name: 'fewer', first: 3, last: 3, again: 1, end: 1 },
  { name: 'more', first: 1, last: 1, again: 3, end: 3 },
  { name: 'asleep', first: 3, last: 3, again: 0, end: 1 },
  { name: 'removed-fewer', first: 3, last: 2, again: 1, end: 1 },
  { name: 'removed-more', first: 3, last: 1, again: 3, end: 3 },
];

/** Resolves to the cluster's ID, once it has exactly that many members and their claims note them. */
async function settle(ground: Ground, name: string, replicas: number): Promise<string | undefined> {
  const cluster = await ground.until(
    kinds.cluster,
    name,
    (one) =>
      one?.status?.size === replicas &&
      one.status.membersReady === `${replicas}/${replicas}` &&
      one.status.operation === undefined &&
      findCondition(one.status.conditions, 'Ready')?.status === 'True',
  );
  const { clusterId, members = [] } = cluster!.status!;
  await ground.until(statefulSets, name, (one) => one?.spec.replicas === replicas);
  for (const member of members)
    await ground.until(
      persistentVolumeClaims,
      diskOf(member.name),
      (one) => one?.metadata.annotations?.[MEMBER] === `${clusterId}/${member.id}`,
    );
  return clusterId;
}

async function write(ground: Ground, name: string, key: string): Promise<void> {
  const client = clientOf(ground, name, 1);
  await until(() => put(client, key, 'kept').then(() => true));
  client.close();
}

async function createAgain(ground: Ground, { name, first, last, again, end }: (typeof clusters)[number]) {
  const { client, namespace } = ground;
  const create = (replicas: number) =>
    ground.create(kinds.cluster, name, { ...small, engine: { type: 'Etcd' }, replicas });
  const scale = (replicas: number) => client.patch(kinds.cluster, { namespace, name }, { spec: { replicas } });
  await create(first);
  const clusterId = await settle(ground, name, first);
  await write(ground, name, 'early');
  await scale(last);
  await settle(ground, name, last);
  // The disks of removed members lack this key.
  await write(ground, name, 'late');
  const data = await everythingOf(ground, `${name}-0`);
  await client.delete(kinds.cluster, { namespace, name });
  for (const member of memberNames(name, first)) await ground.until(pods, member, (one) => !one);
  await ground.until(statefulSets, name, (one) => !one);

  await create(again);
  const started = (await ground.until(statefulSets, name, (one) => !!one))!.spec.replicas ?? 0;
  ok(again === 0 ? started === 0 : started >= last, `${name} starts ${started} of its ${last} members`);
  await ground.until(kinds.cluster, name, (one) => !!one?.status?.formed);
  await scale(end);
  equal(await settle(ground, name, end), clusterId);
  for (const member of memberNames(name, end)) deepEqual(await everythingOf(ground, member), data);
  await write(ground, name, 'new');
  return `${name}: ${Object.keys(await everythingOf(ground, `${name}-0`)).join(' ')}\n`;
}

async function story(ground: Ground): Promise<void> {
  ground.node.keepsProbing = true;
  const lines = await Promise.all(clusters.map((cluster) => createAgain(ground, cluster)));
  process.stdout.write(lines.join(''));
}

const server = await plane('kept-disks', { alone: true });
await server.on('kept-disks', story, { podNetwork: podNetwork() }).finally(() => server.stop());
