/** A rehearsal that was restored from production, and then backs up under the same name. */
import { expect, test } from '@jest/globals';
import { planSpan } from '../../../src/archives/moments/plan-span.ts';
import { ArchivedCluster, Bucket, minute } from '../changes/archived-cluster.ts';
import { atMinute, find, last, whole } from './find.ts';

async function writeAt(cluster: ArchivedCluster, now: number): Promise<void> {
  Object.assign(cluster, { now }).write(`a=${cluster.name}-${now}`);
  await cluster.snapshot({ isDated: true });
}

/** The rehearsal runs from minute 9 to minute 30. */
async function rehearse(productionUntil: number) {
  const bucket = new Bucket();
  const production = new ArchivedCluster(bucket, 'c0');
  await writeAt(production, 1);
  const rehearsal = production.restore('c1', production.data.revision);
  rehearsal.descent = { since: new Date(minute(9)).toISOString(), isRestored: true };
  await writeAt(rehearsal, 10);
  await writeAt(rehearsal, 30);
  await writeAt(production, productionUntil);
  return { bucket, production, rehearsal };
}

const newest = (cluster: ArchivedCluster) => whole(cluster, cluster.data.revision);
const as = (id: string, created: number) => ({ running: { id, createdAt: minute(created) } });

test.each([5, 20, 40])(
  'each running cluster means its own last moment, if production wrote until minute %i',
  async (until) => {
    const { bucket, production, rehearsal } = await rehearse(until);
    expect(await find(bucket, last, as('c0', 0))).toMatchObject(newest(production));
    expect(await find(bucket, last, as('c1', 9))).toMatchObject(newest(rehearsal));
    expect(await find(bucket, last, { ...as('c0', 0), clusterId: 'c1' })).toMatchObject(newest(rehearsal));
  },
);

test('a cluster whose present history is not in the store yet still passes over the rehearsal, and says so', async () => {
  const { bucket, production } = await rehearse(5);
  expect(await find(bucket, last, as('c7', 0))).toMatchObject({
    ...newest(production),
    notes: expect.arrayContaining([expect.stringMatching(/another cluster .* history c1/)]),
  });
});

test('a time during the rehearsal is one of production for production', async () => {
  const { bucket, production } = await rehearse(20);
  await writeAt(production, 40);
  expect(await find(bucket, atMinute(21), as('c0', 0))).toMatchObject(whole(production, 3));
});

test.each([20, 40])('a new cluster gets no last moment if production went on until minute %i', async (until) => {
  await expect(find((await rehearse(until)).bucket, last)).rejects.toMatchObject({
    code: 'ARCHIVE_HISTORY_AMBIGUOUS',
    message: expect.stringContaining('have run at the same time'),
  });
});

test('a new cluster gets the last moment of a history whose parent ended at the fork', async () => {
  const { bucket, rehearsal } = await rehearse(5);
  expect(await find(bucket, last)).toMatchObject(newest(rehearsal));
});

test('a running cluster that was created again, empty, still has to name a history', async () => {
  const { bucket } = await rehearse(5);
  await Object.assign(new ArchivedCluster(bucket, 'c2'), { now: 50 }).snapshot();
  await expect(find(bucket, last, as('c2', 49))).rejects.toMatchObject({ code: 'ARCHIVE_HISTORY_AMBIGUOUS' });
});

test("production's list of changes is its own", async () => {
  const { store } = (await rehearse(20)).bucket;
  const plan = await planSpan(store, 'prod/demo/', {}, { ...as('c0', 0), signal: new AbortController().signal });
  expect(plan?.notes).toEqual([expect.stringContaining('history c0 is read')]);
});
