/** A name that has had several histories, as after any disaster. Each write takes a minute. */

import { describe, expect, test } from '@jest/globals';
import { revisionStep } from '../../../src/base/lineage.ts';
import { ArchivedCluster, Bucket, minute } from '../changes/archived-cluster.ts';
import { atMinute, atRevision, find, findNewest, last, near, whole, withShortLists } from './find.ts';

/** A snapshot of revision 3, and changes up to revision 5, which is still the newest in minute 6. */
async function begin() {
  const bucket = new Bucket();
  const lost = new ArchivedCluster(bucket);
  await lost.write('a=1', 'b=1').archive();
  const base = await lost.snapshot();
  await lost.write('a=2', 'c=1').archive();
  lost.now = 6;
  await lost.archive();
  return { bucket, lost, base };
}

async function createAgain(bucket: Bucket, name = 'c2', now = 8): Promise<ArchivedCluster> {
  const empty = Object.assign(new ArchivedCluster(bucket, name), { now });
  await empty.archive();
  await empty.snapshot();
  return empty;
}

const since = (at: number, isRestored = false) => ({ since: new Date(minute(at)).toISOString(), isRestored });
const ambiguous = { code: 'ARCHIVE_HISTORY_AMBIGUOUS' };

describe('a lost cluster that was created again', () => {
  test('has no last moment until the user names one of the listed histories', async () => {
    const { bucket, lost } = await begin();
    await createAgain(bucket);
    const empty = await createAgain(bucket, 'c3', 10);
    await expect(find(bucket, last)).rejects.toThrow(
      /clusterId .* --cluster-id: c3 .* 0 keys.*; c1 \(\S+T10:02\S+ to \S+T10:06\S+, up to revision 5, 2 keys/,
    );
    expect(await find(bucket, last, { clusterId: 'C1' })).toMatchObject(whole(lost, 5));
    expect(await find(bucket, last, { clusterId: 'c3' })).toMatchObject(whole(empty, 1));
    await expect(find(bucket, last, { clusterId: 'c9' })).rejects.toThrow(/no history "c9".* c1 /);
  });

  test('has one again once it is restored', async () => {
    const { bucket, lost } = await begin();
    await createAgain(bucket);
    const restored = Object.assign(lost.restore('c3', 5, revisionStep + 5), { now: 12, descent: since(7, true) });
    await restored.write('d=1').snapshot();
    expect(await find(bucket, last)).toMatchObject(whole(restored, revisionStep + 6));
  });

  test.each([
    ['this release', since(7)],
    ['an earlier release', undefined],
  ])('has none after a restore that went back, in a store of %s', async (_, descent) => {
    const { bucket, lost } = await begin();
    const empty = await createAgain(bucket);
    await Object.assign(empty.restore('c3', 1, 2 * revisionStep + 1), { descent }).snapshot();
    await expect(find(bucket, last)).rejects.toMatchObject(ambiguous);
    expect(await findNewest(bucket)).toMatchObject({ error: ambiguous });
    expect(await find(bucket, last, { clusterId: 'c1' })).toMatchObject(whole(lost, 5));
  });

  test('has none after clients have written to it and it was recovered', async () => {
    const { bucket } = await begin();
    const next = await createAgain(bucket);
    await next.write('x=1').snapshot();
    await Object.assign(next.restore('c3', 2, revisionStep + 2), { descent: since(7) }).snapshot();
    await expect(find(bucket, last)).rejects.toThrow('c3, does not continue c1');
  });

  test.each(['c2', 'c1'])('has no newest archive either, also without archived changes (new ID: %s)', async (id) => {
    const bucket = new Bucket();
    const key = await new ArchivedCluster(bucket).write('a=1').snapshot();
    await Object.assign(new ArchivedCluster(bucket, id), { now: 5 }).snapshot();
    const notAfter = (at: number) => ({ notAfter: new Date(minute(at)).toISOString() });
    for (const flags of [[], [notAfter(6)]])
      expect(await findNewest(bucket, ...flags)).toMatchObject({ error: ambiguous });
    for (const newest of [{ hints: { clusterId: 'c1' } }, notAfter(3)])
      expect(await findNewest(bucket, newest)).toMatchObject({ key });
  });

  test('keeps its times apart from what the operator has seen of the new one', async () => {
    const { bucket, lost } = await begin();
    const seen = [{ time: minute(8), revision: 3 }];
    expect(await find(bucket, atMinute(5), { seen })).toMatchObject(whole(lost, 5));
  });

  test('gets advice for a time between the two that leads to the data it names', async () => {
    const { bucket, lost } = await begin();
    const next = await createAgain(bucket);
    await next.write('x=1', 'x=2', 'x=3', 'x=4', 'x=5', 'x=6').archive();
    await expect(find(bucket, atMinute(7))).rejects.toThrow(`${near(5, 6)} of history c1`);
    await expect(find(bucket, atRevision(5))).rejects.toMatchObject(ambiguous);
    expect(await find(bucket, atRevision(5), { clusterId: 'c1' })).toMatchObject(whole(lost, 5));
    expect(await find(bucket, atRevision(5), { createdAt: minute(7) })).toMatchObject(whole(next, 5));
  });
});

test('a recovery, or a restore that went back, continues the history of its own RaftCluster', async () => {
  const { bucket, lost } = await begin();
  const next = Object.assign(lost.restore('c2', 5, revisionStep + 5), { descent: since(0) });
  const key = await next.write('d=1').snapshot();
  expect(await find(bucket, last)).toMatchObject(whole(next, revisionStep + 6));
  expect(await findNewest(bucket)).toMatchObject({ key });
});

test('a restore that only the RaftCluster remembers counts as recorded', async () => {
  const { bucket, lost } = await begin();
  const key = await lost.restore('c2', 5, revisionStep + 5).snapshot();
  expect(
    await findNewest(bucket, {
      hints: { restores: { since: minute(7), all: [{ name: 'back', restored: 5, replaced: 1 }] } },
    }),
  ).toMatchObject({ key });
});

test('last and the newest archive follow a restore, and its undo, of which the store has only the origin', async () => {
  const { bucket, lost, base } = await begin();
  const safety = await lost.snapshot();
  const restores = `${minute(0)},oops:4:5`;
  await lost.restore('c2', 4, revisionStep + 4).noteOrigin({ from: { revision: 4 }, restores });
  expect(await find(bucket, last)).toMatchObject(whole(lost, 4));
  expect(await findNewest(bucket)).toMatchObject({ key: base });
  const undone = Object.assign(lost.restore('c3', 5, 2 * revisionStep + 5), { now: 12 });
  await undone.noteOrigin({ from: { revision: 5 }, restores: `${restores},undo:5:${revisionStep + 4}` });
  expect(await find(bucket, last)).toMatchObject(whole(lost, 5));
  expect(await findNewest(bucket)).toMatchObject({ key: safety });
});

test.each([true, false])(
  'a time stays what it was after the owner has restored a snapshot (with origin: %s)',
  async (isNoted) => {
    const { bucket, lost } = await begin();
    const again = lost.restore('c1-2', 3);
    if (isNoted) await again.noteOrigin();
    await again.archive();
    expect(await find(bucket, atMinute(5))).toMatchObject(whole(lost, 5));
    await again.snapshot();
    expect(await find(bucket, atMinute(5))).toMatchObject(whole(lost, 5));
  },
);

test('a time after the last marker is found by what the pod has reported, unless the store lacks that revision', async () => {
  const { bucket, lost } = await begin();
  const safe = { folder: 'prod.changes/demo/c1/', revision: 5, time: minute(9) };
  expect(await find(bucket, atMinute(8), { safe })).toMatchObject({ ...whole(lost, 5), notes: [] });
  await expect(find(bucket, atMinute(8), { safe: { ...safe, revision: 6 } })).rejects.toThrow(near(5, 6));
});

test('a time in a pause is refused until a snapshot, or the operator, dates the changes of that pause', async () => {
  const { bucket, lost } = await begin();
  await lost.write('good=1', 'good=2', 'bad=1').archive(undefined, true);
  await expect(find(bucket, atMinute(8.5))).rejects.toThrow(`${near(5, 6)} and ${near(8, 9)}`);
  const seen = [{ time: minute(8.5) - 2000, revision: 7 }];
  expect(await find(bucket, atMinute(8.5), { seen })).toMatchObject(whole(lost, 7));
  await lost.snapshot({ isDated: true });
  expect(await find(bucket, atMinute(8.5))).toMatchObject({ ...whole(lost, 7), notes: [] });
});

describe('a store whose lists end early', () => {
  const safe = { folder: 'prod.changes/demo/c1/', revision: 5, time: minute(6) };

  test.each([0, 3])(
    'has no last moment if it lists nothing above revision %d, but the one that it advises',
    async (end) => {
      const { bucket, lost } = await begin();
      const store = withShortLists(bucket.store, (name) => name.last > end);
      await expect(find({ store }, last, { safe })).rejects.toThrow(/revision 5 was archived.*name revision 3/);
      expect(await find({ store }, atRevision(3), { safe })).toMatchObject(whole(lost, 3));
      await lost.snapshot();
      expect(await find({ store }, last, { safe })).toMatchObject(whole(lost, 5));
    },
  );

  test('gives the changes behind the newest snapshot, also if the folder seems empty', async () => {
    const { bucket, lost } = await begin();
    const store = withShortLists(bucket.store, (_, after) => after === undefined);
    expect(await find({ store }, last)).toMatchObject(whole(lost, 5));
  });

  test('gives a named history, whatever was reported of another', async () => {
    const { bucket, lost } = await begin();
    const other = { ...safe, folder: 'prod.changes/demo/c2/', revision: 9 };
    await expect(find(bucket, last, { safe: other })).rejects.toThrow('revision 9 was archived');
    expect(await find(bucket, last, { safe: other, clusterId: 'c1' })).toMatchObject(whole(lost, 5));
  });
});
