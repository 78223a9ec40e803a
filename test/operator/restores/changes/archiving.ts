/**
 * A cluster whose changes a real follower archives. Its one snapshot is older than all that matters, and its members
 * have compacted that.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { changesPrefix, parseChangeKey } from '../../../../src/archives/changes/change-keys.ts';
import { patientClient } from '../../../etcd/client.ts';
import { until } from '../../../setup/until.ts';
import { everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds, small, volumeStore } from '../../resources/plane.ts';

export const last = { moment: { clusterName: 'c', storeName: 's', last: true } };
export const roomy = { ...small, storage: { size: '1Gi' }, replicas: 1 };
export const newCluster = (name: string, engine: object) => ({ newCluster: { name, spec: { ...roomy, engine } } });

/**
 * The cluster is `c`, its store `s` and its policy `p`. `/shop/apples` was deleted, and `/shop/pears` changed after
 * that.
 */
export async function afterArchivedMistake(ground: Ground, engine: object, accessMode?: string) {
  await ground.create(kinds.cluster, 'c', { ...roomy, engine });
  const disk = await volumeStore(ground, 's', accessMode);
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const client = patientClient({ endpoints: [ground.node.endpoint('c-0')] });
  await put(client, '/other', 'in the snapshot');
  const policy = { clusterName: 'c', storeName: 's', schedule: '0 0 29 2 *', changes: { everySeconds: 1 } };
  await ground.create(kinds.policy, 'p', policy);
  await ground.until(kinds.policy, 'p', (one) => one?.status?.changes?.anyMomentSince !== undefined);
  const base = await everythingOf(ground, 'c-0');

  const listObjects = () =>
    readdirSync(disk, { recursive: true, encoding: 'utf8' })
      .filter((key) => key.startsWith(changesPrefix(ground.namespace, 'c')))
      .flatMap((key) => {
        const name = parseChangeKey(key);
        return name ? [{ ...name, path: join(disk, key) }] : [];
      });
  /** Resolves to the cluster's revision, once the store has it. */
  const awaitArchived = async () => {
    const revision = Number((await client.range({ key: Buffer.from('/') })).header?.revision);
    await until(async () => listObjects().some((object) => object.last >= revision));
    return revision;
  };

  await put(client, '/shop/apples', 'red');
  await put(client, '/shop/pears', 'green');
  const good = { revision: await awaitArchived(), data: await everythingOf(ground, 'c-0') };
  await client.deleteRange({ key: Buffer.from('/shop/apples') });
  await awaitArchived();
  await put(client, '/shop/pears', 'rotten');
  const bad = { revision: await awaitArchived(), data: await everythingOf(ground, 'c-0') };
  await client.compact(bad.revision);
  return { client, base, good, bad, listObjects, awaitArchived };
}

/** Resolves to the status of the restore at its end, whichever that is. */
export async function awaitEnd(ground: Ground, name: string) {
  const restore = await ground.until(kinds.restore, name, (one) => one?.status?.completionTime !== undefined);
  const { reason, message } = restore!.status!.conditions!.find(({ type }) => type === 'Complete')!;
  return { ...restore!.status!, reason, message };
}

export async function restore(ground: Ground, name: string, source: object, target: object) {
  await ground.create(kinds.restore, name, { source, target });
  return awaitEnd(ground, name);
}
