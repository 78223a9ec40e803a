/**
 * Moments from snapshots and archived changes in a volume, against the store that had these data. Revision N is written
 * in minute N − 1.
 */

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { formatChangeKey } from '../../../src/archives/changes/change-keys.ts';
import type { Moment } from '../../../src/archives/format/moment.ts';
import { type Store, StoreError } from '../../../src/archives/stores/store.ts';
import { ArchivedCluster, Bucket, minute } from '../changes/archived-cluster.ts';
import { sampleKey, sampleKeys } from '../changes/samples.ts';
import { stream } from '../format/samples.ts';
import { anyChange, applyChanges } from '../state/random-store.ts';
import { atMinute, atRevision, find, last, near, whole } from './find.ts';

/** A snapshot of revision 3, and objects of revisions 2 to 3, 4 to 5, 6 to 7 and 8 to 9. */
async function begin(skew = 0) {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  cluster.skew = skew;
  const objects = [await cluster.write('a=1', 'b=1').archive()];
  const base = await cluster.snapshot();
  for (const steps of [
    ['a=2', 'b'],
    ['c=1', 'c=2'],
    ['a=3', 'd=1'],
  ])
    objects.push(await cluster.write(...steps).archive());
  return { bucket, cluster, base, objects };
}

/** The same store, with other calls in the place of some. */
const withCalls = (store: Store, calls: Partial<Store>) => ({
  store: {
    location: store.location,
    get: store.get.bind(store),
    list: store.list.bind(store),
    head: store.head.bind(store),
    ...calls,
  } as Store,
});

test('each revision of a random history is whole, or refused because an object that it needs is lost', async () => {
  const anyStep = fc.record({
    changes: fc.array(
      anyChange.filter(({ kind }) => kind !== 'compact'),
      { minLength: 1, maxLength: 4 },
    ),
    stored: fc.constantFrom('object', 'object', 'overlapping', 'snapshot', 'lost', 'damaged'),
  });
  const property = fc.property(fc.array(anyStep, { minLength: 3, maxLength: 7 }), async (steps) => {
    const bucket = new Bucket();
    const cluster = new ArchivedCluster(bucket);
    await cluster.snapshot();
    const [archived, bases] = [new Set<number>(), new Set([1])];
    for (const { changes, stored } of steps) {
      const first = Math.max(2, cluster.data.revision + (stored === 'overlapping' ? -1 : 1));
      for (const change of changes) cluster.change(() => applyChanges(cluster.data, [change]));
      const key = await cluster.archive(first);
      if (stored === 'lost') await bucket.remove(key);
      else if (stored === 'damaged') await bucket.damage(key);
      else for (let revision = first; revision <= cluster.data.revision; revision++) archived.add(revision);
      if (stored === 'snapshot') await cluster.snapshot();
      if (stored === 'snapshot') bases.add(cluster.data.revision);
    }
    for (let revision = 1, isThere = true; revision <= cluster.data.revision; revision++) {
      isThere = bases.has(revision) || (isThere && archived.has(revision));
      const found = await find(bucket, atRevision(revision)).catch((error: unknown) => error);
      expect(found).toMatchObject(isThere ? whole(cluster, revision) : { code: 'ARCHIVE_MOMENT_MISSING' });
    }
  });
  await fc.assert(property, { seed: 7, numRuns: 12 });
});

describe('a moment behind a snapshot', () => {
  test.each<[Moment, number]>([
    [atRevision(6), 6],
    [atMinute(5.5), 6],
    [atMinute(2.5), 3],
    [atMinute(8), 9],
    [last, 9],
    [{ kind: 'beforeDeletion', key: 'b' }, 4],
  ])('%j is revision %d', async (moment, revision) => {
    const { bucket, cluster } = await begin();
    expect(await find(bucket, moment)).toMatchObject({ ...whole(cluster, revision), notes: [] });
  });

  test('has changes that were received before the time of the snapshot, which is rounded up or by another clock', async () => {
    const bucket = new Bucket();
    const cluster = new ArchivedCluster(bucket).write('a=1').skip();
    cluster.now = 2.5;
    await cluster.snapshot();
    cluster.now = 1;
    cluster.write('a=2').now = 3;
    await cluster.write('a=3').archive();
    expect(await find(bucket, atMinute(3))).toMatchObject(whole(cluster, 3));
  });

  test('is not taken back by a second pod that received the same changes later', async () => {
    const { bucket, cluster } = await begin();
    const late = new ArchivedCluster(bucket).write('a=1', 'b=1', 'a=2', 'b', 'c=1', 'c=2');
    late.now = 20;
    await late.write('a=3', 'd=1', 'e=1').archive(9);
    expect(await find(bucket, atMinute(8.5))).toMatchObject(whole(cluster, 9));
  });

  test('is exact after quiet hours, with or without a change behind the snapshot', async () => {
    const { bucket, cluster } = await begin();
    for (const now of [200, 400]) {
      cluster.now = now;
      await cluster.archive();
      expect(await find(bucket, atMinute(now - 30))).toMatchObject({ ...whole(cluster, 9), notes: [] });
      await cluster.snapshot();
    }
  });

  test('is found many snapshots back, by a deletion', async () => {
    const { bucket, cluster } = await begin();
    for (let at = 0; at < 7; at++) {
      await cluster.snapshot();
      await cluster.write(`e=${at}`).archive();
    }
    expect(await find(bucket, { kind: 'beforeDeletion', key: 'b' })).toMatchObject(whole(cluster, 4));
  });

  test('comes from the snapshot before a damaged one', async () => {
    const { bucket, cluster, base } = await begin();
    await bucket.damage(await cluster.snapshot());
    await cluster.write('e=1').archive();
    for (const moment of [last, atRevision(10), atMinute(9)])
      expect(await find(bucket, moment)).toMatchObject({ ...whole(cluster, 10), base });
  });

  test('comes from another object if one is damaged, or was merged away after the list', async () => {
    const { bucket, cluster, objects } = await begin();
    await bucket.damage(await cluster.archive(4));
    expect(await find(bucket, last)).toMatchObject(whole(cluster, 9));
    const get: Store['get'] = async (key) => {
      if (key === objects[2]) await Promise.all([cluster.archive(5), bucket.remove(key)]);
      return bucket.store.get(key);
    };
    expect(await find(withCalls(bucket.store, { get }), last)).toMatchObject(whole(cluster, 9));
  });

  test('needs the key of encrypted changes, and never ends before them instead', async () => {
    const { bucket, cluster } = await begin();
    cluster.packing = { key: sampleKey };
    await cluster.write('e=1').archive();
    await expect(find(bucket, last)).rejects.toMatchObject({ code: 'ARCHIVE_KEY_MISSING' });
    expect(await find(bucket, last, { keys: sampleKeys })).toMatchObject(whole(cluster, 10));
  });

  test('comes from the own history of a later snapshot if its changes lack their key', async () => {
    const { bucket, cluster } = await begin();
    const plain = cluster.packing;
    cluster.packing = { key: sampleKey };
    await cluster.write('e=1', 'e=2', 'e=3').archive();
    await expect(find(bucket, atRevision(11))).rejects.toMatchObject({ code: 'ARCHIVE_KEY_MISSING' });
    cluster.packing = plain;
    cluster.data.compact(11);
    await cluster.snapshot({ compact: false });
    expect(await find(bucket, atRevision(11))).toMatchObject(whole(cluster, 11));
    await expect(find(bucket, atRevision(10))).rejects.toMatchObject({ code: 'ARCHIVE_KEY_MISSING' });
  });
});

describe('a moment that is missing is refused with the nearest ones', () => {
  test.each(['remove', 'damage'] as const)('after an object met "%s"', async (harm) => {
    const { bucket, cluster, objects } = await begin();
    await bucket[harm](objects[2]!);
    await expect(find(bucket, last)).rejects.toThrow(near(5, 4));
    await cluster.write('e=1').snapshot();
    for (const moment of [atRevision(6), atRevision(9), atMinute(5), atMinute(7.5)])
      await expect(find(bucket, moment)).rejects.toThrow(`The nearest moments are ${near(5, 4)} and ${near(10, 9)}`);
    expect(await find(bucket, atRevision(5))).toMatchObject(whole(cluster, 5));
    expect(await find(bucket, last)).toMatchObject(whole(cluster, 10));
  });

  test('but the own history of a later snapshot closes a gap back to its compaction', async () => {
    const { bucket, cluster, objects } = await begin();
    await bucket.remove(objects[2]!);
    cluster.data.compact(7);
    await cluster.snapshot({ compact: false });
    expect(await find(bucket, atRevision(7))).toMatchObject(whole(cluster, 7));
    for (const moment of [atRevision(6), atMinute(5)])
      await expect(find(bucket, moment)).rejects.toThrow(`${near(5, 4)} and revision 7`);
  });

  test.each<[Moment, string]>([
    [atRevision(2), `The nearest moment is ${near(3, 2)}, and no earlier one`],
    [atMinute(1), `The nearest moment is ${near(3, 2)}, and no earlier one`],
    [atRevision(10), `The nearest moment is ${near(9, 8)}, and no later one`],
    [atMinute(8.1), `The nearest moment is ${near(9, 8)}, and no later one`],
  ])('before the first snapshot or after the last safe time: %j', async (moment, message) => {
    await expect(find((await begin()).bucket, moment)).rejects.toThrow(message);
  });

  test.each([
    [3, /180 s ahead of the store's\. The nearest moments are revision 3 and revision 6/],
    [-4, /s behind that of the snapshot\. The nearest moments are revision \d .* and revision \d/],
  ])('a time, if the clock of the pod was off by %d minutes', async (skew, message) => {
    const { bucket, cluster } = await begin(skew);
    await expect(find(bucket, atMinute(skew > 0 ? 5.5 : 3))).rejects.toThrow(message);
    for (const moment of [last, atRevision(9)]) expect(await find(bucket, moment)).toMatchObject(whole(cluster, 9));
    cluster.now = 60;
    await cluster.archive();
    expect(await find(bucket, atMinute(40))).toMatchObject(whole(cluster, 9));
  });
});

describe('an etcd that its owner has restored under the same ID', () => {
  /** It goes on from revision 2 with other data, in minute 20. */
  function restore(bucket: Bucket, name: string): ArchivedCluster {
    const again = new ArchivedCluster(bucket, name).write('a=1').skip();
    again.now = 20;
    return again;
  }

  test('gives each history its own snapshot, and a revision of both needs a name', async () => {
    const { bucket, cluster } = await begin();
    const again = restore(bucket, 'c1-2');
    await again.write('x=1', 'x=2').archive();
    await again.snapshot();
    await again.write('x=3', 'x=4').archive();
    expect(await find(bucket, atMinute(24))).toMatchObject(whole(again, 6));
    for (const moment of [last, atRevision(6)]) {
      await expect(find(bucket, moment)).rejects.toMatchObject({ code: 'ARCHIVE_HISTORY_AMBIGUOUS' });
      expect(await find(bucket, moment, { clusterId: 'c1-2' })).toMatchObject(whole(again, 6));
    }
    for (const moment of [atRevision(8), atMinute(7)])
      expect(await find(bucket, moment)).toMatchObject(whole(cluster, 8));
    await expect(find(bucket, atMinute(15))).rejects.toThrow(
      `${near(9, 8)} of history c1 and ${near(4, 22)} of history c1-2`,
    );
  });

  test.each([
    ['where they overlap', ['x=1'], 3],
    ['where they only meet', ['x=1'], 4],
  ])('never has its changes appended to a snapshot of the history before, %s', async (_, steps, first) => {
    const { bucket } = await begin();
    await restore(bucket, 'c1-2')
      .write(...steps, 'x=2', 'x=3')
      .archive(first);
    for (const moment of [last, atRevision(5), atMinute(23)])
      await expect(find(bucket, moment, { clusterId: 'c1-2' })).rejects.toMatchObject({
        code: 'ARCHIVE_MOMENT_MISSING',
      });
  });

  test('is its newest snapshot alone if no pod has followed it since', async () => {
    const { bucket } = await begin();
    const again = restore(bucket, 'c1').write('x=1', 'x=2');
    await again.snapshot();
    expect(await find(bucket, last)).toMatchObject({
      ...whole(again, 4),
      notes: [expect.stringContaining('another history')],
    });
  });
});

describe('last', () => {
  const restores = { since: minute(0), all: [{ name: 'undo', restored: 5, replaced: 9 }] };

  test('ends where a restore has given up the changes, and skips its safety snapshot', async () => {
    const { bucket, cluster } = await begin();
    await cluster.snapshot();
    const notes = [expect.stringContaining('RaftRestore "undo" gave up')];
    expect(await find(bucket, last, { restores })).toMatchObject({ ...whole(cluster, 5), notes });
  });

  test('takes no change if only a note beside a snapshot tells of the restore', async () => {
    const { bucket, cluster } = await begin();
    await cluster.snapshot({ givenUpBy: 'undo' });
    expect(await find(bucket, last)).toMatchObject(whole(cluster, 3));
  });

  test('is of the newest history, and is refused until that has a snapshot', async () => {
    const { bucket } = await begin();
    const next = new ArchivedCluster(bucket, 'c2');
    next.now = 20;
    await next.write('x=1').archive();
    await expect(find(bucket, last)).rejects.toThrow(
      `no snapshot leads to the newest changes, in prod.changes/demo/c2/. The nearest moment is ${near(9, 8)}`,
    );
    await next.snapshot();
    await next.write('x=2').archive();
    expect(await find(bucket, last, { clusterId: 'c2' })).toMatchObject(whole(next, 3));
  });

  test.each([true, false])(
    'follows the snapshot of an empty etcd, which says revision 0 (with facts: %s)',
    async (hasFacts) => {
      const bucket = new Bucket();
      const cluster = new ArchivedCluster(bucket);
      cluster.told = { revision: 0, compactedRevision: 1 };
      const key = await cluster.snapshot();
      if (!hasFacts) await bucket.remove(key.replace(/snap$/, 'json'));
      await cluster.write('a=1').archive();
      expect(await find(bucket, last)).toMatchObject(whole(cluster, 2));
    },
  );

  test('says so if the credentials may not list changes', async () => {
    const { bucket, cluster } = await begin();
    const list: Store['list'] = (prefix, options) => {
      if (prefix.startsWith('prod/')) return bucket.store.list(prefix, options);
      throw new StoreError('STORE_ACCESS_DENIED', 'refused');
    };
    const notes = [expect.stringContaining('may not list prod.changes/demo/')];
    expect(await find(withCalls(bucket.store, { list }), last)).toMatchObject({ ...whole(cluster, 3), notes });
  });
});

test('objects before the snapshot and after the moment are neither listed nor read', async () => {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket).write(...Array.from({ length: 100 }, (_, at) => `a=${at}`)).skip();
  await cluster.snapshot();
  for (const step of ['b=1', 'b=2']) await cluster.write(step).archive();
  for (let revision = 2; revision < 200; revision += revision === 100 ? 4 : 1) {
    const name = { first: revision, last: revision, safeUntil: minute(revision - 1), random: '0badcafe' };
    await bucket.store.put(formatChangeKey({ ...name, folder: 'prod.changes/demo/c1/' }), stream(Buffer.of(0)));
  }
  for (const moment of [atRevision(103), atMinute(102)]) {
    const [listed, read]: [string[], string[]] = [[], []];
    const counted = withCalls(bucket.store, {
      async *list(prefix, options) {
        for await (const object of bucket.store.list(prefix, options)) if (listed.push(object.key)) yield object;
      },
      get: (key) => bucket.store.get(read[read.push(key) - 1]!),
    });
    expect(await find(counted, moment)).toMatchObject(whole(cluster, 103));
    expect(listed.length).toBeLessThan(10);
    // Two objects, each once to choose the changes that stay, and once to copy them. A time is looked up first.
    const objects = read.filter((key) => key.endsWith('.log'));
    expect([new Set(objects).size, objects.length]).toEqual([2, moment.kind === 'time' ? 6 : 4]);
  }
});
