import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type OpenFile, realDisk } from '../../../src/member/storage/disk.ts';
import { type FilePiece, gather } from '../../../src/member/storage/gather.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';

const content = Buffer.from(Uint32Array.from({ length: 1 << 18 }, (_, n) => n).buffer);
const first = { position: 0, length: 10 };
let file: OpenFile;

beforeAll(() => {
  const path = join(newFolder(), 'values');
  writeFileSync(path, content);
  file = realDisk.openToRead(path);
});
afterAll(() => file.close());

/** Asks again for the rest, because a busy machine looks like a slow disk. */
async function readAll(pieces: readonly FilePiece[]): Promise<Buffer> {
  const found: Buffer[] = [];
  while (found.length < pieces.length) {
    const done = found.length;
    const count = await file.gather(pieces.slice(done), (bytes, index) => {
      found[done + index] = Buffer.from(bytes);
    });
    expect(count).toBeGreaterThan(0);
    expect(found.length).toBe(done + count);
  }
  return Buffer.concat(found);
}

// First, because no thread runs yet.
test('E1: an occasional list neither starts a thread nor waits for one, and frequent ones get it', async () => {
  const list = Array.from({ length: 100 }, () => first);
  const threads = () => (process.report.getReport() as { workers: unknown[] }).workers.length;
  const before = threads();
  expect([await file.gather(list, () => {}), threads()]).toEqual([0, before]);
  expect(
    await file.gather(
      Array.from({ length: 5_000 }, () => first),
      () => {},
    ),
  ).toBe(0);
  await until('the thread', async () => (await file.gather([first], () => {})) === 1);
});

test('calls at the same time get their own bytes, also more than one trip takes', async () => {
  const check = async (step: number) => {
    const pieces = Array.from({ length: 700 }, (_, n) => ({ position: n * step, length: 8_000 + n }));
    const expected = Buffer.concat(pieces.map(({ position, length }) => content.subarray(position, position + length)));
    expect((await readAll(pieces)).equals(expected)).toBe(true);
  };
  await Promise.all([7, 501, 1_237].map(check));
});

test('it ends before a piece that the file has only in part', async () => {
  expect(await file.gather([first, { position: content.length - 1, length: 2 }, first], () => {})).toBe(1);
});

test('a caller that throws does not harm the next one', async () => {
  const refuse = () => {
    throw new Error('damaged');
  };
  await expect(file.gather([first], refuse)).rejects.toThrow('damaged');
  expect(await file.gather([first], () => {})).toBe(1);
});

// Last, because no thread is started for a while afterwards.
test('a thread that fails leaves all pieces to the caller', async () => {
  expect(await gather(-1, [first], () => {})).toBe(0);
});
