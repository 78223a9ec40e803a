/** What a start does to a member's folders, also if the process dies or the power fails between any two operations. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type KeepAside, keepAsideIn, type Lineage, parseAlarmVerdict } from '../../../src/base/lineage.ts';
import { createLog } from '../../../src/base/log.ts';
import { embeddedFolders, markLineage, readMark } from '../../../src/member/storage/lineage-folders.ts';
import { type DataFiles, damagedLog, settleData } from '../../../src/member/storage/settle-data.ts';
import { measureVolume } from '../../../src/member/storage/volume-report.ts';
import { type Fate, MemoryDisk } from './memory-disk.ts';

const folders = embeddedFolders('/disk');
const log = createLog({ write: () => {} });
const users = { authRevision: 7, usersOn: true };

/** Each folder has the data of this lineage: a log and a state of 1,000 bytes, which name it. */
async function diskWith(lineages: Readonly<Record<string, number>>): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await disk.makeFolder('/disk');
  for (const [name, lineage] of Object.entries(lineages)) {
    await fill(disk, `/disk/${name}`, `data ${lineage}`);
    if (lineage > 1) await markLineage(`/disk/${name}`, folders.mark, lineage, disk);
  }
  for (const folder of ['/disk', '/']) await disk.syncFolder(folder);
  return disk;
}

async function fill(disk: MemoryDisk, folder: string, text: string): Promise<void> {
  await disk.makeFolder(folder);
  await disk.writeNew(`${folder}/state`, Buffer.from(text.padEnd(1_000)));
  await disk.writeNew(`${folder}/wal`, Buffer.from(text));
  await disk.syncFolder(folder);
}

/** What each folder holds. */
async function contentOf(disk: MemoryDisk): Promise<Record<string, string>> {
  const content: Record<string, string> = {};
  for (const name of await disk.list('/disk')) {
    const files = await disk.list(`/disk/${name}`);
    const isWhole = files.includes('state') && files.includes('wal');
    content[name] = isWhole ? (await disk.read(`/disk/${name}/wal`)).toString() : `only ${files.sort()}`;
  }
  return content;
}

function start(disk: MemoryDisk, lineage: Lineage, keepAside?: KeepAside, isDisarmed = async () => false) {
  const files: DataFiles = {
    make: async (into, from) => {
      await fill(disk, into, `${await disk.read(`${from}/wal`)}, again`);
      return { users };
    },
    readLogEnd: async () => ({ term: 1, index: 1 }),
    readLastRevision: async () => 9,
    isDisarmed,
  };
  return settleData({ folders, name: 'c-1', lineage, keepAside }, files, { disk, log });
}

/** Calls `check` with each disk that an interruption of `work` can leave. */
async function interrupt(disk: MemoryDisk, work: () => Promise<unknown>, check: (left: MemoryDisk) => Promise<void>) {
  const from = disk.journal.length;
  await work();
  const to = disk.journal.length;
  for (let count = from; count <= to; count++) await check(disk.killed(count));
  const fates = fc.iterator(fc.constantFrom<Fate>('kept', 'lost'), { minLength: Infinity });
  const holds = fc.property(fc.integer({ min: from, max: to }), fates, (count, each) =>
    check(disk.powerLost(count, () => each.next().value as Fate)),
  );
  await fc.assert(holds, { numRuns: 200, seed: 20_261_227 });
}

describe('a lineage that takes earlier data untouched', () => {
  const back: Lineage = { number: 4, origin: { untouched: 2 } };

  test.each<[string, Record<string, number>, Record<string, string>]>([
    ['that are the present ones', { member: 2, 'before-1': 1 }, { member: 'data 2', 'before-1': 'data 1' }],
    ['that were put aside', { member: 3, 'before-2': 2 }, { member: 'data 2', 'before-3': 'data 3' }],
    ['of a member that has no others', { 'before-2': 2 }, { member: 'data 2' }],
    ['beside a half-made folder', { member: 2, 'next-3.tmp': 3 }, { member: 'data 2' }],
  ])('%s: the member has them, wherever its start is interrupted', async (_, before, after) => {
    const disk = await diskWith(before);
    await interrupt(
      disk,
      () => start(disk, back),
      async (left) => {
        for (let again = 0; again < 2; again++) {
          expect(await start(left, back)).toEqual({ state: 'present' });
          expect([await contentOf(left), (await readMark(folders, left))?.number]).toEqual([after, 4]);
        }
      },
    );
  });

  test('needs no room for a copy', async () => {
    const disk = await diskWith({ member: 3, 'before-2': 2 });
    disk.capacity = 2_100;
    expect(await start(disk, back)).toEqual({ state: 'present' });
  });

  test('changes nothing for a member that lacks them', async () => {
    const disk = await diskWith({ member: 3, 'before-1': 1 });
    expect(await start(disk, back)).toMatchObject({ state: 'old', why: 'its disk has no data of lineage 2' });
    expect(await contentOf(disk)).toEqual({ member: 'data 3', 'before-1': 'data 1' });
  });
});

describe('a member that cannot make the new data', () => {
  const second: Lineage = { number: 2, origin: { aside: 1, until: 7 } };

  test.each([0, 500, 1_015])(
    'with %i bytes free keeps the old ones, and tries again at its next start',
    async (free) => {
      const disk = await diskWith({ member: 1 });
      disk.capacity = 1_006 + free;
      const words = 'The data of lineage 1 end at revision 9 and stay on the disk';
      expect(await start(disk, second)).toEqual({
        state: 'old',
        found: 1,
        why: expect.stringContaining('ENOSPC'),
        words,
      });
      expect(await contentOf(disk)).toEqual({ member: 'data 1' });
      disk.capacity = Number.POSITIVE_INFINITY;
      expect(await start(disk, second)).toEqual({ state: 'new' });
    },
  );

  test('deletes the archive that it has fetched, once its cluster has gone on without it', async () => {
    const disk = await diskWith({ member: 1 });
    await disk.writeNew('/disk/restore.tar.gz', Buffer.from('archive'));
    await start(disk, { number: 2, origin: { archive: { key: 'a' } } });
    expect(await disk.list('/disk')).toContain('restore.tar.gz');
    await start(disk, { number: 3, origin: { untouched: 1 } });
    expect(await disk.list('/disk')).toEqual(['member']);
  });
});

test('a member that ended between its two renames goes on, although its cluster has the next lineage by now', async () => {
  const disk = await diskWith({ 'before-1': 1, 'next-2': 2 });
  expect(await start(disk, { number: 3, origin: { aside: 1, until: 7 } })).toEqual({ state: 'new' });
  expect(await contentOf(disk)).toEqual({ member: 'data 1, again', 'before-1': 'data 1', 'before-2': 'data 2' });
});

test('a member whose present data are gone does not make them again: it may have acknowledged writes with them', async () => {
  const disk = await diskWith({ 'before-1': 1 });
  expect(await start(disk, { number: 2, origin: { aside: 1, until: 7 } })).toEqual({ state: 'none' });
});

describe('the record of what is kept aside', () => {
  const all = {
    member: 6,
    'before-1': 1,
    'before-1.2': 1,
    'before-2': 2,
    'before-3': 3,
    'before-5': 5,
    'before-me': 1,
  };
  const names = async (disk: MemoryDisk) => (await disk.list('/disk')).sort();

  test('has exactly the folders deleted that it gives up, and no start finds a part of one', async () => {
    const disk = await diskWith(all);
    const record = { below: 5, keep: [2] };
    await interrupt(
      disk,
      () => start(disk, { number: 6 }, record),
      async (left) => {
        const found = Object.entries(await contentOf(left)).filter(([name]) => !name.endsWith('.gone'));
        expect(found.filter(([, text]) => text.startsWith('only'))).toEqual([]);
        await start(left, { number: 6 }, record);
        expect(await names(left)).toEqual(['before-2', 'before-5', 'before-me', 'member']);
      },
    );
  });

  test('makes room before new data are made, and spares their source until they are', async () => {
    const disk = await diskWith({ member: 3, 'before-1': 1, 'before-2': 2 });
    disk.capacity = 3_200;
    const undo: Lineage = { number: 4, origin: { aside: 1, until: 7 } };
    expect(await start(disk, undo, { below: 4, keep: [3] })).toEqual({ state: 'new' });
    expect(await contentOf(disk)).toEqual({ member: 'data 1, again', 'before-1': 'data 1', 'before-3': 'data 3' });
    await start(disk, undo, { below: 4, keep: [3] });
    expect(await names(disk)).toEqual(['before-3', 'member']);
  });

  const returning: Lineage = { number: 3, origin: { aside: 1, until: 7 } };
  const failed = { below: 3, keep: [1] };

  test('frees the room of a failed attempt first, wherever the start is interrupted', async () => {
    const disk = await diskWith({ member: 2, 'before-1': 1 });
    disk.capacity = 2_200;
    await interrupt(
      disk,
      () => start(disk, returning, failed),
      async (left) => {
        left.capacity = 2_200;
        const readLog = () => left.read('/disk/member/wal').then(() => false);
        expect(['new', 'present']).toContain((await start(left, returning, failed, readLog)).state);
        expect(await contentOf(left)).toEqual({ member: 'data 1, again', 'before-1': 'data 1' });
      },
    );
  });

  test.each<Lineage>([returning, { number: 4, origin: { untouched: 1 } }])(
    'does not give up an attempt whose alarm a client has ended, for %j',
    async (back) => {
      const disk = await diskWith({ member: 2, 'before-1': 1 });
      const settled = await start(disk, back, failed, async () => true);
      expect(settled.state === 'old' && parseAlarmVerdict(settled.why)?.keptLineage).toBe(2);
      const again = await start(disk, { number: 5, origin: { untouched: 2 } }, failed, async () => true);
      expect([again.state, await contentOf(disk)]).toEqual(['present', { member: 'data 2', 'before-1': 'data 1' }]);
    },
  );

  test.each<[string, KeepAside, () => Promise<boolean>]>([
    ['from data that it keeps, as for an undo', { below: 3, keep: [1, 2] }, async () => true],
    [
      'from an attempt that is damaged',
      failed,
      () => Promise.reject(damagedLog({ file: 'wal', at: 0, why: 'it is torn' })),
    ],
  ])('lets a member go back %s', async (_, record, isDisarmed) => {
    const disk = await diskWith({ member: 2, 'before-1': 1 });
    expect(await start(disk, returning, record, isDisarmed)).toEqual({ state: 'new' });
  });

  test.each(['EIO', 'EMFILE', 'WAL_UNREADABLE', undefined])(
    'keeps an attempt that it could not read: %s',
    async (code) => {
      const disk = await diskWith({ member: 2, 'before-1': 1 });
      const fail = () => Promise.reject(Object.assign(new Error('no answer'), { code }));
      await expect(start(disk, returning, failed, fail)).rejects.toThrow(/nothing was deleted.*no answer/);
      expect(await contentOf(disk)).toEqual({ member: 'data 2', 'before-1': 'data 1' });
      expect(await start(disk, returning, failed, async () => true)).toMatchObject({ state: 'old', found: 2 });
    },
  );

  test('leaves a failed attempt alone if the member has nothing to go back to', async () => {
    const disk = await diskWith({ member: 2 });
    expect(await start(disk, returning, failed)).toMatchObject({ state: 'old' });
    expect(await contentOf(disk)).toEqual({ member: 'data 2' });
  });

  test('deletes nothing if it comes with an earlier lineage than the data have, or cannot be read', async () => {
    const disk = await diskWith(all);
    await expect(start(disk, { number: 5 }, { below: 5, keep: [] })).rejects.toMatchObject({ code: 'LINEAGE_AHEAD' });
    await start(disk, { number: 6 }, keepAsideIn('{"below":6}'));
    expect(await names(disk)).toEqual(Object.keys(all).sort());
  });

  test('keeps no member from starting if a folder cannot be deleted', async () => {
    const disk = await diskWith({ member: 2, 'before-1': 1 });
    disk.fails = ({ type }) => (type === 'rename' ? { code: 'EACCES' } : undefined);
    expect(await start(disk, { number: 2 }, { below: 2, keep: [] })).toEqual({ state: 'present' });
  });
});

test('the report of a volume adds up the folders of each lineage, and says what the present data began with', async () => {
  const disk = await diskWith({ member: 10, 'before-2': 2, 'before-2.2': 2 });
  const meter = { freeBytes: async () => 5, usedBytes: async () => 100 };
  await start(disk, { number: 11, origin: { aside: 10, until: 7 } });
  expect(await measureVolume(folders, disk, meter)).toEqual({
    freeBytes: 5,
    presentBytes: 100,
    aside: [
      { lineage: 2, bytes: 200 },
      { lineage: 10, bytes: 100 },
    ],
    begunWith: { lineage: 11, ...users },
  });
  await start(disk, { number: 12, origin: { untouched: 11 } });
  expect(await measureVolume(folders, disk, meter)).not.toHaveProperty('begunWith');
});
