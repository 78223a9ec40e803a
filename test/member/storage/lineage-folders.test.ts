/** Data take the place of others on a disk that loses its power, or whose process dies, between any two operations. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { Lineage } from '../../../src/base/lineage.ts';
import { deleteAside } from '../../../src/member/storage/aside-folders.ts';
import {
  beginLineage,
  enterLineage,
  keepData,
  type MemberFolders,
  presentLineage,
  putAside,
} from '../../../src/member/storage/lineage-folders.ts';
import { type Fate, MemoryDisk } from './memory-disk.ts';

const folders: MemberFolders = { root: '/disk', data: 'member', mark: 'lineage' };
const name = 'demo-1';
const fromAside = (number: number, aside: number): Lineage => ({
  number,
  members: [name],
  origin: { aside, until: 7 },
});

/** Files by path, without the names of lineages. */
async function contentOf(disk: MemoryDisk): Promise<Record<string, string>> {
  const paths = [...disk.files().keys()].filter((path) => !path.endsWith('lineage')).sort();
  const texts = await Promise.all(paths.map(async (path) => [path, (await disk.read(path)).toString()] as const));
  return Object.fromEntries(texts);
}

async function diskWith(text: string): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  for (const folder of ['/disk', '/disk/member']) await disk.makeFolder(folder);
  await disk.writeNew('/disk/member/state', Buffer.from(text));
  for (const folder of ['/disk/member', '/disk', '/']) await disk.syncFolder(folder);
  return disk;
}

/** A member that takes over what the old data say. */
const enter = (disk: MemoryDisk, lineage: Lineage | undefined) =>
  enterLineage(
    folders,
    lineage,
    name,
    async (into, from) => {
      const old = from === undefined ? 'archive' : (await disk.read(`${from}/state`)).toString();
      await disk.writeNew(`${into}/state`, Buffer.from(`${old}, again`));
      return undefined;
    },
    disk,
  );

/** What a member that runs acknowledges. */
async function write(disk: MemoryDisk, text: string): Promise<void> {
  await disk.writeNew(`/disk/member/${text}`, Buffer.from('acknowledged'));
  await disk.syncFolder('/disk/member');
}

describe('data of another lineage', () => {
  test('take the place of the old ones, which stay; an undo begins with those, and puts the others aside in turn', async () => {
    const disk = await diskWith('one');
    expect(await enter(disk, undefined)).toEqual({ state: 'present' });
    expect(await enter(disk, fromAside(2, 1))).toEqual({ state: 'new' });
    expect(await enter(disk, fromAside(2, 1))).toEqual({ state: 'present' });
    await write(disk, 'two');
    expect(await enter(disk, fromAside(3, 1))).toEqual({ state: 'new' });
    expect(await contentOf(disk)).toEqual({
      '/disk/before-1/state': 'one',
      '/disk/before-2/state': 'one, again',
      '/disk/before-2/two': 'acknowledged',
      '/disk/member/state': 'one, again',
    });
    expect(await enter(disk, { number: 4, origin: { archive: { key: 'a' } } })).toEqual({ state: 'new' });
    expect((await contentOf(disk))['/disk/member/state']).toBe('archive, again');
    expect(await deleteAside('/disk', () => true, disk)).toEqual(['before-1', 'before-2', 'before-3']);
    expect(Object.keys(await contentOf(disk))).toEqual(['/disk/member/state']);
  });

  test.each<[string, Lineage, RegExp]>([
    ['that exists already', { number: 2 }, /lineage 2 exists already/],
    ['that others begin', { ...fromAside(2, 1), members: ['demo-0'] }, /lineage 2 begins without demo-1/],
    ['that begins with data that it does not have', fromAside(5, 3), /its disk has no data of lineage 3/],
  ])('%s are not made: the old ones stay where they are, until the member joins others', async (_, lineage, why) => {
    const disk = await diskWith('one');
    for (let start = 0; start < 2; start++) {
      expect(await enter(disk, lineage)).toEqual({ state: 'old', found: 1, why: expect.stringMatching(why) });
      expect(await contentOf(disk)).toEqual({ '/disk/member/state': 'one' });
    }
    await putAside(folders, disk);
    expect(await contentOf(disk)).toEqual({ '/disk/before-1/state': 'one' });
    expect(await enter(disk, lineage)).toEqual({ state: 'none' });
    await putAside(folders, disk);
  });

  test('are not made out of old ones that do not fit', async () => {
    const disk = await diskWith('one');
    const refuse = async (into: string) => {
      await disk.writeNew(`${into}/half`, Buffer.from('x'));
      return 'they end at revision 5';
    };
    const entered = await enterLineage(folders, fromAside(2, 1), name, refuse, disk);
    expect(entered).toEqual({ state: 'old', found: 1, why: 'they end at revision 5' });
    expect(await contentOf(disk)).toEqual({ '/disk/member/state': 'one' });
  });

  test('leave the old ones in their place while the disk is full, and are made once it has room', async () => {
    const disk = await diskWith('one');
    const isFull = async (into: string) => {
      await disk.writeNew(`${into}/half`, Buffer.from('x'));
      throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    };
    const why = 'ENOSPC: no space left on device';
    expect(await enterLineage(folders, fromAside(2, 1), name, isFull, disk)).toEqual({ state: 'old', found: 1, why });
    expect(await contentOf(disk)).toEqual({ '/disk/member/state': 'one' });
    await enter(disk, fromAside(2, 1));
    expect(await contentOf(disk)).toEqual({ '/disk/before-1/state': 'one', '/disk/member/state': 'one, again' });
  });

  test('are never replaced by older ones, and nothing is moved', async () => {
    const disk = await diskWith('one');
    await enter(disk, fromAside(2, 1));
    const before = await contentOf(disk);
    const message = expect.stringMatching(/lineage 2, and the cluster’s are said to be of lineage 1/);
    await expect(enter(disk, undefined)).rejects.toMatchObject({ code: 'LINEAGE_AHEAD', message });
    expect(await contentOf(disk)).toEqual(before);
  });

  test('that were never begun make room for those of the next lineage', async () => {
    const disk = await diskWith('one');
    await beginLineage(folders, 2, async () => undefined, disk);
    await enter(disk, fromAside(3, 1));
    expect(await disk.list('/disk')).toEqual(['before-1', 'member']);
  });
});

/** A survivor, which adds to its data once, however often it starts. */
const keep = (disk: MemoryDisk, number: number) =>
  keepData(
    folders,
    number,
    async (data) => {
      if ((await disk.list(data)).includes('more')) return;
      await disk.remove(`${data}/more.tmp`);
      await disk.writeNew(`${data}/more.tmp`, Buffer.from('all is committed'));
      await disk.rename(`${data}/more.tmp`, `${data}/more`);
      await disk.syncFolder(data);
    },
    disk,
  );

describe('data that a later lineage begins with as they are', () => {
  const kept = { '/disk/member/more': 'all is committed', '/disk/member/state': 'one' };

  test('stay in their place, and lead to the next lineage', async () => {
    const disk = await diskWith('one');
    await keep(disk, 3);
    await keep(disk, 3);
    expect([await contentOf(disk), await presentLineage(folders, 3, disk)]).toEqual([kept, 3]);
    expect(await enter(disk, { number: 3 })).toEqual({ state: 'present' });
    expect(await enter(disk, fromAside(4, 3))).toEqual({ state: 'new' });
    expect(await contentOf(disk)).toMatchObject({ '/disk/before-3/more': 'all is committed' });
  });

  test('are not changed if they are of a later one, nor made where there are none', async () => {
    const disk = await diskWith('one');
    await keep(disk, 3);
    await expect(keep(disk, 2)).rejects.toMatchObject({ code: 'LINEAGE_AHEAD' });
    await disk.remove('/disk/member');
    await keep(disk, 4);
    expect(await contentOf(disk)).toEqual({});
  });

  test('are whole wherever the process died or the power failed, and the next start goes on', async () => {
    const disk = await diskWith('one');
    const from = disk.journal.length;
    await keep(disk, 2);
    await keep(disk, 3);
    const goesOn = async (left: MemoryDisk) => {
      expect(await contentOf(left)).toMatchObject({ '/disk/member/state': 'one' });
      await keep(left, 3);
      const { '/disk/member/more.tmp': _, ...content } = await contentOf(left);
      expect([content, await presentLineage(folders, 3, left)]).toEqual([kept, 3]);
    };
    for (let count = from; count <= disk.journal.length; count++) {
      await goesOn(disk.killed(count));
      for (const fate of ['kept', 'lost'] as const) await goesOn(disk.powerLost(count, () => fate));
    }
  });
});

describe('a start that is interrupted', () => {
  /** Twice over, with writes between; the journal says when each was acknowledged. */
  async function life(): Promise<{ disk: MemoryDisk; from: number }> {
    const disk = await diskWith('one');
    const from = disk.journal.length;
    await enter(disk, fromAside(2, 1));
    await write(disk, 'two');
    disk.note('two');
    await enter(disk, fromAside(3, 1));
    await write(disk, 'three');
    disk.note('three');
    return { disk, from };
  }

  /**
   * The next start, with the record that was there. Whatever was acknowledged is in its lineage's data, and nothing is
   * made twice.
   */
  async function goesOn(disk: MemoryDisk, number: number, noted: readonly string[]): Promise<void> {
    const { state } = await enter(disk, fromAside(number, 1));
    expect(['new', 'present']).toContain(state);
    const content = await contentOf(disk);
    expect(content).toMatchObject({ '/disk/before-1/state': 'one', '/disk/member/state': 'one, again' });
    if (noted.includes('two'))
      expect(content[`/disk/${number === 2 ? 'member' : 'before-2'}/two`]).toBe('acknowledged');
    if (noted.includes('three')) expect(content['/disk/member/three']).toBe('acknowledged');
    expect((await disk.list('/disk')).filter((each) => each.startsWith('next-'))).toEqual([]);
  }

  const notedIn = ({ journal }: MemoryDisk, count: number) =>
    journal.slice(0, count).flatMap((each) => (each.type === 'note' ? [each.what] : []));

  test('goes on, wherever the process died', async () => {
    const { disk, from } = await life();
    for (let count = from; count <= disk.journal.length; count++) {
      const noted = notedIn(disk, count);
      await goesOn(disk.killed(count), noted.length === 0 ? 2 : 3, noted);
    }
  });

  test('goes on, wherever the power failed, and whatever of the unsynced is left', async () => {
    const { disk, from } = await life();
    await fc.assert(
      fc.property(
        fc.integer({ min: from, max: disk.journal.length }),
        fc.iterator(fc.constantFrom<Fate>('kept', 'lost'), { minLength: Infinity }),
        async (count, fates) => {
          const noted = notedIn(disk, count);
          const left = disk.powerLost(count, () => fates.next().value as Fate);
          await goesOn(left, noted.length === 0 ? 2 : 3, noted);
        },
      ),
      { numRuns: 400, seed: 20_261_223 },
    );
  });
});
