/**
 * Put-backs that are disturbed, and those of objects, with a real API server, real Jobs and real members.
 *
 * @needs root conda
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { jobs } from '../../../../src/kube/kinds.ts';
import { put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import {
  acknowledge,
  afterMistake,
  answer,
  beforeDeletion,
  mistaken,
  question,
  succeeded,
  waitsFor,
} from './mistake.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('put-back-troubles');
});
afterAll(async () => {
  await server?.stop();
});

const embedded = { type: 'Embedded' };
const shop = {
  source: beforeDeletion('c'),
  target: { keys: { clusterName: 'c', prefix: '/shop/', mode: 'Overwrite' } },
};
const mended = { ...mistaken, '/shop/apples': 'red', '/shop/pears': 'green' };
const refOf = ({ namespace }: Ground, name: string) => ({ namespace, name });
const lockOf = async (ground: Ground) => (await ground.get(kinds.cluster, 'c'))?.status?.operation;

test.concurrent('a compaction waits for the answer, and a Job that dies is followed by another', async () => {
  await server.on('dying-job', async (ground) => {
    const { client, read } = await afterMistake(ground, embedded);
    await ground.create(kinds.restore, 'shop', shop);
    await question(ground, 'shop');
    await ground.create(kinds.compaction, 'k', { clusterName: 'c', keepRevisions: 1 });
    await ground.condition(kinds.compaction, 'k', 'Complete', waitsFor('WaitingForSnapshot'));
    await answer(ground, 'shop');
    const { status } = await ground.condition(kinds.restore, 'shop', 'Complete', waitsFor('Checking'));
    expect(await lockOf(ground)).toMatchObject({ type: 'PutBack' });
    await ground.client.delete(jobs, refOf(ground, status!.putBack!.job!), { propagationPolicy: 'Background' });
    const done = await ground.condition(kinds.restore, 'shop', 'Complete', succeeded);
    expect(done.status?.putBack?.written).toMatchObject({ count: 0, alreadyThere: 2 });
    expect(await read()).toEqual(mended);
    await ground.condition(kinds.compaction, 'k', 'Complete', succeeded);
    client.close();
  });
});

test.concurrent('another plan asks again, and a restore that is deleted while it writes finishes first', async () => {
  await server.on('other-plan', async (ground) => {
    const { client, read } = await afterMistake(ground, embedded);
    await volumeStore(ground, 's');
    await put(client, '/shop/pears', 'green');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
    const { key } = (await ground.condition(kinds.snapshot, 'n', 'Complete', succeeded)).status!;
    await put(client, '/shop/pears', 'rotten');
    await ground.create(kinds.restore, 'shop', { ...shop, source: { archive: { storeName: 's', key } } });
    const first = await question(ground, 'shop');
    await put(client, '/shop/plums', 'sour');
    await client.compact((await client.range({ key: Buffer.from('/') })).header!.revision);
    await answer(ground, 'shop');
    await ground.until(
      kinds.restore,
      'shop',
      (one) => (one?.status?.acknowledge ?? first.acknowledge) !== first.acknowledge,
    );
    expect(await read()).toEqual({ ...mistaken, '/shop/plums': 'sour' });
    expect(await lockOf(ground)).toBeUndefined();

    await answer(ground, 'shop');
    await ground.condition(kinds.restore, 'shop', 'Complete', waitsFor('Checking'));
    await ground.client.delete(kinds.restore, refOf(ground, 'shop'));
    await ground.until(kinds.restore, 'shop', (one) => one === undefined);
    expect(await read()).toEqual({ ...mistaken, '/shop/pears': 'green' });
    expect(await lockOf(ground)).toBeUndefined();
    client.close();
  });
});

test.concurrent('objects come back, their names stay in a Job for a day, and neither an undo nor a repeat runs', async () => {
  await server.on('objects', async (ground) => {
    const { client, read } = await afterMistake(ground, embedded);
    const stored = (kind: string, name: string, namespace?: string) =>
      JSON.stringify({ apiVersion: 'v1', kind, metadata: { name, namespace, uid: `uid-${name}` } });
    const key = '/registry/configmaps/shop/prices';
    for (const name of ['kube-system', 'shop'])
      await put(client, `/registry/namespaces/${name}`, stored('Namespace', name));
    await put(client, key, stored('ConfigMap', 'prices', 'shop'));
    const before = await read();
    await client.deleteRange({ key: Buffer.from(key) });
    await client.deleteRange({ key: Buffer.from('/registry/namespaces/shop') });
    const target = { objects: { clusterName: 'c', namespaces: ['shop'] } };
    const source = { moment: { clusterName: 'c', before: { deletionOf: 'configmap/prices' } } };
    await ground.create(kinds.restore, 'shop', { source, target });
    const { status } = await acknowledge(ground, 'shop');
    expect(await read()).toEqual(before);
    expect(JSON.stringify(status)).not.toContain('prices');
    expect(status?.moment?.time).toBeDefined();
    await ground.until(jobs, status!.putBack!.job!, (job) => job?.spec['ttlSecondsAfterFinished'] === 24 * 3600);

    const refusal = async (name: string, from: object) => {
      await ground.create(kinds.restore, name, { source: from, target });
      return (await ground.condition(kinds.restore, name, 'Complete', waitsFor('Rejected'))).status;
    };
    expect(JSON.stringify(await refusal('back', { undoOf: 'shop' }))).toContain('kubectl raftsman undelete c');
    expect((await refusal('again', source))?.failureCode).toBe('PUT_BACK_NOTHING');
    const missing = { moment: { clusterName: 'c', before: { deletionOf: 'configmap/none' } } };
    expect((await refusal('missing', missing))?.failureCode).toBe('ARCHIVE_MOMENT_MISSING');
    client.close();
  });
});
