/**
 * Restores of archived changes, with a real API server, real members of both engines and a real follower. The data are
 * compared.
 *
 * @needs root conda go
 */
import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { everythingOf, put, valueAt } from '../../resources/data.ts';
import { kinds, type Plane, plane } from '../../resources/plane.ts';
import { acknowledge, beforeDeletion, question } from '../put-back/mistake.ts';
import { afterArchivedMistake, last, newCluster, restore } from './archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('restore-changes');
});
afterAll(async () => {
  await server?.stop();
});

const embedded = { type: 'Embedded' };
const engines = [embedded, { type: 'Etcd', version: versions.etcd }];
const fromChanges = (count: number, next: string) => ({
  reason: 'Succeeded',
  message: expect.stringMatching(`archive ".+" and ${count} archived changes after it. ${next}`),
});

test.each(engines)(
  '$type: a running cluster goes back to a compacted moment, and last takes nothing that was given up',
  (engine) =>
    server.on(`back-${engine.type.toLowerCase()}`, async (ground) => {
      const { client, good } = await afterArchivedMistake(ground, engine);
      client.close();
      // So the newest that the store has is what the restore gives up.
      await ground.client.patch(kinds.policy, { namespace: ground.namespace, name: 'p' }, { spec: { suspend: true } });
      await ground.condition(kinds.policy, 'p', 'ChangesArchived', { reason: 'Suspended' });
      expect(await restore(ground, 'oops', beforeDeletion('c'), { cluster: { name: 'c' } })).toMatchObject({
        // The cluster keeps its present users.
        ...fromChanges(2, 'Applications that cache'),
        notInMembers: expect.any(String),
        moment: { revision: good.revision },
      });
      expect(await everythingOf(ground, 'c-0')).toEqual(good.data);

      await ground.until(kinds.cluster, 'c', (one) => one?.status?.pastRestores !== undefined);
      expect(await restore(ground, 'last', last, newCluster('d', engine))).toMatchObject({ reason: 'Succeeded' });
      expect(await everythingOf(ground, 'd-0')).toEqual(good.data);
    }),
);

test.each(engines)('$type: with only the store left, one manifest brings back the last write', (engine) =>
  server.on(`bucket-${engine.type.toLowerCase()}`, async (ground) => {
    const { client, base, bad } = await afterArchivedMistake(ground, engine);
    client.close();
    const { namespace } = ground;
    await ground.client.delete(kinds.policy, { namespace, name: 'p' });
    await ground.client.delete(kinds.cluster, { namespace, name: 'c' });
    await ground.create(kinds.store, 'found', { volume: { claimName: 's' } });
    const store = await ground.until(kinds.store, 'found', (one) => one?.status?.earlierArchives === 'Returned');
    expect(store?.status?.earlierChanges).toEqual([
      { clusterName: 'c', revision: bad.revision, safeUntil: expect.any(String) },
    ]);

    const source = { moment: { ...last.moment, storeName: 'found' } };
    expect(await restore(ground, 'last', source, newCluster('d', engine))).toMatchObject(
      fromChanges(4, 'Users and roles are those of the archive'),
    );
    expect(await everythingOf(ground, 'd-0')).toEqual(bad.data);

    const newest = { newest: { clusterName: 'c', storeName: 'found' } };
    const { conditions } = await restore(ground, 'newest', newest, newCluster('e', engine));
    expect(await everythingOf(ground, 'e-0')).toEqual(base);
    expect(conditions?.find(({ type }) => type === 'Verified')?.message).toContain(
      `go on until revision ${bad.revision}`,
    );
  }),
);

test('keys come back from before a deletion that was compacted, also while the user decided', () =>
  server.on('keys', async (ground) => {
    const { client, awaitArchived } = await afterArchivedMistake(ground, embedded);
    const target = { keys: { clusterName: 'c', prefix: '/shop/' } };
    await ground.create(kinds.restore, 'apples', { source: beforeDeletion('c'), target });
    expect((await acknowledge(ground, 'apples')).status).toMatchObject({ archive: { changes: { count: 2 } } });
    expect([await valueAt(client, '/shop/apples'), await valueAt(client, '/shop/pears')]).toEqual(['red', 'rotten']);

    await put(client, '/shop/apples', 'yellow');
    await client.deleteRange({ key: Buffer.from('/shop/apples') });
    await ground.create(kinds.restore, 'late', { source: beforeDeletion('c'), target });
    expect((await question(ground, 'late')).archive?.changes).toBeUndefined();
    await put(client, '/other', 'new');
    await client.compact(await awaitArchived());
    expect((await acknowledge(ground, 'late')).status?.archive?.changes?.storeName).toBe('s');
    expect(await valueAt(client, '/shop/apples')).toBe('yellow');
    client.close();
  }));

test('a moment in a gap is refused with the two nearest moments', () =>
  server.on('gap', async (ground) => {
    const { client, good, bad, listObjects } = await afterArchivedMistake(ground, embedded);
    await ground.create(kinds.snapshot, 'later', { clusterName: 'c', storeName: 's' });
    await ground.condition(kinds.snapshot, 'later', 'Complete', { status: 'True' });
    client.close();
    const revision = good.revision + 1;
    for (const { first, last, path } of listObjects()) if (first <= revision && revision <= last) rmSync(path);

    const source = { moment: { clusterName: 'c', storeName: 's', revision } };
    const { reason, failureCode, message } = await restore(ground, 'gap', source, newCluster('d', embedded));
    expect([reason, failureCode]).toEqual(['Rejected', 'ARCHIVE_MOMENT_MISSING']);
    expect(message).toMatch(new RegExp(`revision ${good.revision}\\b.*revision ${bad.revision}\\b`));
    expect(await ground.get(kinds.cluster, 'd')).toBeUndefined();
  }));
