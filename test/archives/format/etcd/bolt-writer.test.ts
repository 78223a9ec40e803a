import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Bolt, type BoltPage } from '../../../../src/archives/format/etcd/bolt.ts';
import { BoltWriter } from '../../../../src/archives/format/etcd/bolt-writer.ts';
import { openNameless, readAt } from '../../../../src/archives/format/file.ts';

type Entry = readonly [key: string, value: number];

/** Writes buckets and reads them again: they must have the same entries. */
async function expectSame(buckets: Readonly<Record<string, readonly Entry[]>>): Promise<void> {
  const file = await openNameless(tmpdir());
  try {
    const [writer, counter] = [new BoltWriter(file), new BoltWriter(undefined)];
    for (const [name, entries] of Object.entries(buckets)) {
      for (const [key, size] of entries)
        for (const bolt of [writer, counter]) bolt.bucket(name).add(Buffer.from(key), Buffer.alloc(size, key));
      writer.bucket(name);
      counter.bucket(name);
      await writer.flush();
    }
    await writer.end();
    await counter.end();
    const { size } = await file.stat();
    expect([writer.sizeBytes, counter.sizeBytes]).toEqual([size, size]);
    const bolt = await Bolt.open((position, length) => readAt(file, position, length));
    expect(bolt.endsAt).toBe(size);
    expect(await bolt.bucketNames()).toEqual(Object.keys(buckets).sort());
    for (const [name, entries] of Object.entries(buckets)) {
      const bucket = (await bolt.bucket(name))!;
      const found: Entry[] = [];
      for await (const [key, value] of bucket.entries()) {
        expect(Buffer.alloc(value.length, key).equals(value)).toBe(true);
        found.push([Buffer.from(key).toString(), value.length]);
      }
      expect(found).toEqual(entries);
      for (const [key, length] of entries.slice(0, 20)) expect((await bucket.get(key))!.length).toBe(length);
      expect(await bucket.get('none of these')).toBeUndefined();
    }
  } finally {
    await file.close();
  }
}

test('buckets with any keys and values are read as they were written', async () => {
  const entries = fc
    .uniqueArray(fc.tuple(fc.string({ minLength: 1, maxLength: 40 }), fc.constantFrom(0, 1, 40, 900, 4_096, 20_000)), {
      selector: ([key]) => key,
      maxLength: 150,
    })
    .map((all) => all.sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b))));
  await fc.assert(fc.property(fc.record({ meta: entries, key: entries }), expectSame), {
    seed: 20261221,
    numRuns: 30,
  });
});

// A leaf holds three of them, and a branch 120 leaves. Around each number the tree gets another branch or another
// level.
test.each([0, 1, 3, 4, 360, 361, 363, 364, 366, 367, 723, 727, 1_800])(
  'a tree of %d entries is complete',
  async (count) => {
    const entries = Array.from({ length: count }, (_, at): Entry => [String(at).padStart(17, '0'), 1_300]);
    await expectSame({ key: entries });
  },
);

// With up to two levels of branches.
test.each([0, 1, 3, 4, 360, 361, 1_800])(
  'a file with a tree of %d entries gets one more and a new version of another bucket, and the rest stays',
  async (count) => {
    const file = await openNameless(tmpdir());
    const open = () => Bolt.open((position, length) => readAt(file, position, length));
    const named = (at: number) => Buffer.from(String(at).padStart(17, '0'));
    try {
      const first = new BoltWriter(file);
      for (let at = 0; at < count; at++) first.bucket('key').add(named(at), Buffer.alloc(1_300, at));
      first.bucket('key');
      for (const name of ['lease', 'members']) first.bucket(name).add(Buffer.from(name), Buffer.from('old'));
      await first.end();
      const before = await open();
      const writer = new BoltWriter(file, before);
      (await writer.extend('key')).add(named(count), Buffer.from('last'));
      writer.bucket('members').add(Buffer.from('a'), Buffer.from('new'));
      await expect(writer.extend('none')).rejects.toThrow('no bucket of the name none');
      await writer.end();
      const after = await open();
      expect((await file.stat()).size).toBe(after.endsAt);
      // The new part is a few pages, however large the file is.
      expect(after.endsAt - before.endsAt).toBeLessThan(12 * after.pageSize);
      const entriesOf = async (name: string) => {
        const found: string[] = [];
        for await (const [key, value] of (await after.bucket(name))!.entries())
          found.push(`${Buffer.from(key)} ${value.length}`);
        return found;
      };
      const expected = Array.from({ length: count }, (_, at) => `${named(at)} 1300`);
      expect(await entriesOf('key')).toEqual([...expected, `${named(count)} 4`]);
      expect(await entriesOf('members')).toEqual(['a 3']);
      expect(await entriesOf('lease')).toEqual(['lease 3']);
      const key = (await after.bucket('key'))!;
      for (const at of [0, count >> 1, count]) expect(await key.get(named(at))).toBeDefined();
    } finally {
      await file.close();
    }
  },
);

/** The depth of each leaf of a bucket, and the number of children of each branch. */
async function shapeOf(bolt: Bolt, name: string) {
  const [depths, children] = [new Set<number>(), [] as number[]];
  async function walk(page: BoltPage, depth: number): Promise<void> {
    if (page.kind === 'leaf') {
      depths.add(depth);
      return;
    }
    const below = await bolt.childrenOn(page);
    children.push(below.length);
    for (const child of below) await walk(await bolt.page(child), depth + 1);
  }
  await walk(await bolt.page((await bolt.bucket(name))!.root), 0);
  return { depths: depths.size, least: Math.min(...children) };
}

// A leaf holds three of them. With 1,100 there are two levels of branches, and the second branch begins at entry 360.
test.each([
  [0, [0]],
  [7, [0, 1, 3, 4, 6, 7]],
  [1_100, [0, 1, 4, 359, 360, 361, 363, 364, 366, 719, 721, 725, 1_098, 1_100]],
])('a bucket of %d entries is cut anywhere and continued, and bbolt could continue its tree', async (count, ends) => {
  const named = (at: number) => Buffer.from(String(at).padStart(17, '0'));
  for (const end of ends) {
    const file = await openNameless(tmpdir());
    const open = () => Bolt.open((position, length) => readAt(file, position, length));
    try {
      const first = new BoltWriter(file);
      first.bucket('key');
      for (let at = 0; at < count; at++) first.bucket('key').add(named(at), Buffer.alloc(1_300, at));
      await first.end();
      for (const more of [0, 400]) {
        const writer = new BoltWriter(file, await open());
        const tree = await writer.extend('key', named(end));
        for (let at = 0; at < more; at++) tree.add(named(end + at), Buffer.alloc(1_300, end + at));
        await writer.end();
        const bolt = await open();
        const found: string[] = [];
        for await (const [key, value] of (await bolt.bucket('key'))!.entries()) found.push(`${key} ${value[0]}`);
        expect(found).toEqual(Array.from({ length: end + more }, (_, at) => `${named(at)} ${at % 256}`));
        const { depths, least } = await shapeOf(bolt, 'key');
        expect([depths, least > 1]).toEqual([1, true]);
      }
    } finally {
      await file.close();
    }
  }
});

test('a name that is too long for a database of etcd is refused, with its beginning', () => {
  const bucket = new BoltWriter(undefined).bucket('authUsers');
  bucket.add(Buffer.alloc(32_768, 'a'), Buffer.alloc(0));
  expect(() => bucket.add(Buffer.alloc(32_769, 'b'), Buffer.alloc(0))).toThrow('a name of 32769 bytes has no place');
});
