/** Running clusters go back to moments that only archived changes have, while pods of Raftsman are deleted. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ChangesStatus } from '../../src/api/changes.ts';
import { raftRestore } from '../../src/api/kinds.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { findFollowPod, isCompacted, policyWithChanges, untilArchived } from './archiving.ts';
import { readData } from './data.ts';
import { operatorReady, systemNamespace } from './install.ts';
import type { Kubectl } from './kubectl.ts';
import type { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, removeNamespace } from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';
import { expectData, newCluster, orderRestore, outcomeOf, withBothEngines, writeBatch } from './restoring.ts';

let kubectl: Kubectl;
beforeAll(async () => {
  kubectl = await newNamespace('e2e-compacted');
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
});
afterAll(() => removeNamespace(kubectl));

/** Writes two batches, and compacts the history once it is archived. Resolves to the moment between them. */
async function writeAndCompact(cluster: LiveCluster, batch: string) {
  const good = await writeBatch(cluster, `good-${batch}`);
  const { revision } = (await writeBatch(cluster, `bad-${batch}`)).source.moment;
  const isArchived = ({ archivedRevision = 0 }: ChangesStatus) => archivedRevision >= revision;
  const changes = await untilArchived(kubectl, cluster.name, isArchived);
  const target = { url: (await cluster.urls())[0]!, ...cluster.connection() };
  const client = patientClient({ endpoints: [target.url], ...cluster.connection() });
  await client.compact(revision, true).finally(() => client.close());
  expect(await isCompacted(target, good.source.moment.revision)).toBe(true);
  // The source names no store: the restore must find the policy's.
  return { ...good, changes };
}

type Compacted = Awaited<ReturnType<typeof writeAndCompact>>;

/** `disturb` runs while the members start with the restored data. */
async function restoreDisturbed(
  cluster: LiveCluster,
  name: string,
  moment: Compacted,
  disturb: () => Promise<unknown>,
): Promise<void> {
  const readStatus = async () => (await cluster.kube.get(raftRestore, { namespace: kubectl.namespace, name })).status;
  await orderRestore(cluster, name, moment.source);
  const begun = await until(`${name} to replace the data`, async () => {
    const status = await readStatus();
    return (status?.replacement?.step === 'Replacing' || status?.completionTime !== undefined) && status;
  });
  expect(begun).not.toHaveProperty('completionTime');
  await disturb();
  expect(await outcomeOf(cluster, name)).toMatchObject({ reason: 'Succeeded' });
  expect((await readStatus())?.archive?.changes).toBeDefined();
  await expectData(cluster, moment);
}

async function restartOperator(): Promise<void> {
  await kubectl.in(systemNamespace).run(['delete', 'pods', '--all']);
  await operatorReady(kubectl, patienceMs);
}

test('a compacted moment is restored although the follow pod is deleted, and a later one although the operator restarts', () =>
  withBothEngines(kubectl, 'compacted', async (cluster) => {
    const { name } = cluster;
    await kubectl.apply(policyWithChanges(name, 2));
    await untilArchived(kubectl, name);

    const first = await writeAndCompact(cluster, 'first');
    await restoreDisturbed(cluster, `${name}-first`, first, async () => {
      const pod = await findFollowPod(kubectl, name);
      await kubectl.run(['delete', 'pod', pod.name, '--wait=false', '--ignore-not-found']);
    });

    // These batches are newer than the snapshot of the restored data, so the next restore shows that archiving has gone
    // on.
    await untilArchived(kubectl, name, ({ clusterId }) => clusterId !== first.changes.clusterId);
    const second = await writeAndCompact(cluster, 'second');
    await restoreDisturbed(cluster, `${name}-second`, second, restartOperator);

    const { revision } = (await writeBatch(cluster, 'last')).source.moment;
    const last = await untilArchived(kubectl, name, ({ archivedRevision = 0 }) => archivedRevision >= revision);
    expect([first.changes.gaps, second.changes.gaps, last.gaps]).toEqual([0, 0, 0]);
  }));

test('with a volume as the store, the printed commands alone cure a compacted mass deletion', async () => {
  const own = await newNamespace('e2e-compacted-volume');
  await own.apply(example('store-volume.yaml'));
  const [cluster, user] = await Promise.all([newCluster(own, 'demo', 'Embedded'), newPluginUser(own)]);
  // Reading a store needs a newer Node.js than the machine may have.
  await user.reader.type(`ln -s '${process.execPath}' bin/node`);
  await own.apply(policyWithChanges('demo', 2));
  await untilArchived(own, 'demo');
  const target = { url: (await cluster.urls())[0]!, ...cluster.connection() };
  const client = patientClient({ endpoints: [target.url], ...cluster.connection() });
  try {
    for (let at = 0; at < 200; at++)
      await client.put({ key: Buffer.from(`/shop/${at}`), value: Buffer.from(`value-${at}`) });
    const readShop = async () => (await readData(target)).items.map(({ key, value }) => [key, value]);
    const before = await readShop();
    const deleted = (await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') })).header!
      .revision;
    await client.compact(deleted, true);
    await untilArchived(own, 'demo', ({ archivedRevision = 0 }) => archivedRevision >= deleted);

    expect(await user.type('get demo /shop/7 --at before-deletion -o value')).toContain('value-7');
    const [, putBack] = /kubectl raftsman (restore .*--prefix.*)/.exec(
      await user.type('changes demo --what delete --since 1h'),
    )!;
    await user.type(`${putBack} --yes`);
    expect(await readShop()).toEqual(before);
    expect(await own.run(['logs', (await findFollowPod(own, 'demo')).name])).not.toContain('value-7');
  } finally {
    client.close();
    user.reader.leave();
    await cluster.close();
    await removeNamespace(own);
  }
});
