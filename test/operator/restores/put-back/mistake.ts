/** A cluster in which a mistake was made, and a user who answers the question of a restore. */
import { patientClient } from '../../../etcd/client.ts';
import { put } from '../../resources/data.ts';
import { type Ground, kinds, small } from '../../resources/plane.ts';

export const succeeded = { status: 'True', reason: 'Succeeded' } as const;
export const waitsFor = (reason: string) => ({ status: 'False', reason }) as const;

/** A cluster `c` in which one key of `/shop/` was deleted, and then one changed and one created. */
export async function afterMistake(ground: Ground, engine: object) {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, engine });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const client = patientClient({ endpoints: [ground.node.endpoint('c-0')] });
  await put(client, '/shop/apples', 'red');
  await put(client, '/shop/pears', 'green');
  await put(client, '/other', 'old');
  await client.deleteRange({ key: Buffer.from('/shop/apples') });
  await put(client, '/shop/pears', 'rotten');
  await put(client, '/shop/plums', 'blue');
  await put(client, '/other', 'new');
  const read = async () => {
    const { kvs } = await client.range({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
    return Object.fromEntries(
      kvs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]),
    );
  };
  return { client, read };
}

export const mistaken = { '/other': 'new', '/shop/pears': 'rotten', '/shop/plums': 'blue' };
export const beforeDeletion = (clusterName: string) => ({
  moment: { clusterName, before: { deletionOf: '/shop/apples' } },
});

export async function question(ground: Ground, name: string) {
  await ground.condition(kinds.restore, name, 'Complete', waitsFor('NeedsAcknowledgement'));
  return (await ground.client.get(kinds.restore, { namespace: ground.namespace, name })).status!;
}

export async function answer(ground: Ground, name: string) {
  const ref = { namespace: ground.namespace, name };
  await ground.client.patch(kinds.restore, ref, { spec: { acknowledge: (await question(ground, name)).acknowledge } });
}

export async function acknowledge(ground: Ground, name: string) {
  await answer(ground, name);
  await ground.condition(kinds.restore, name, 'Complete', succeeded);
  return (await ground.until(kinds.restore, name, (one) => !one?.metadata.finalizers?.length))!;
}
