/**
 * Only /proc leads to a file without a name.
 * @needs linux
 */
import { closeSync, openSync, readdirSync, readlinkSync, writeSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { collectGarbage } from '../../../src/base/release-memory.ts';
import { SlabReader } from '../../../src/member/mvcc/slabs.ts';
import type { DiskSize } from '../../../src/member/storage/disk.ts';
import { computeMaxBytes, ValueFile } from '../../../src/member/storage/value-file.ts';
import { newFolder } from '../../setup/folder.ts';

async function newFile(look?: () => DiskSize) {
  const failures: unknown[] = [];
  const folder = newFolder();
  const onFailure = (error: unknown) => failures.push(error);
  return { folder, failures, file: new ValueFile({ folder, dataBytes: 2 ** 31, onFailure, ...(look && { look }) }) };
}

function random(length: number, seed: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let n = 0; n < length; n++) bytes[n] = Math.imul(n + seed, 2_654_435_761) >>> 24;
  return bytes;
}

/** Much faster than Jest, which compares long arrays byte by byte. */
const areSame = (some: Uint8Array, others: Uint8Array): boolean => Buffer.compare(some, others) === 0;

/** The path under which this process can reach a file without a name. */
function pathOf(folder: string): string {
  const links = readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`);
  return links.find((link) => {
    try {
      return readlinkSync(link).startsWith(folder);
    } catch {
      return false;
    }
  })!;
}

test('returns any part of a written value, or all of it', async () => {
  const { file, failures } = await newFile();
  const part = fc.tuple(fc.integer({ min: 1, max: 200_000 }), fc.nat(), fc.nat());
  await fc.assert(
    fc.property(part, async ([length, from, to]) => {
      const bytes = random(length, from);
      const stored = (await file.write(bytes))!;
      const [at, end] = [from % length, to % (length + 1)].sort((a, b) => a - b) as [number, number];
      expect(areSame(stored.read(at, end - at), bytes.subarray(at, end))).toBe(true);
      for (let next = at; next < end; next += 999) expect(stored.read(next, 1)[0]).toBe(bytes[next]);
      expect(areSame(stored.view(0, length, new SlabReader()), bytes)).toBe(true);
    }),
    { seed: 1, numRuns: 200 },
  );
  expect(failures).toEqual([]);
  await file.close();
});

test('has no name, so nothing of it remains after the process', async () => {
  const { file, folder } = await newFile();
  await file.write(random(10, 1));
  expect(await readdir(folder)).toEqual([]);
  await file.close();
});

test('detects a changed byte on the disk in every read', async () => {
  const { file, folder, failures } = await newFile();
  const bytes = random(200_000, 1);
  const stored = (await file.write(bytes))!;
  const descriptor = openSync(pathOf(folder), 'r+');
  writeSync(descriptor, Uint8Array.of(bytes[150_000]! ^ 1), 0, 1, 150_000);
  closeSync(descriptor);
  expect(areSame(stored.read(0, 8192), bytes.subarray(0, 8192))).toBe(true);
  expect(() => stored.read(150_001, 1)).toThrow(/does not give back what was written/);
  expect(() => stored.view(0, 200_000, new SlabReader())).toThrow(/checksum/);
  expect(failures).toMatchObject([{ code: 'VALUES_UNREADABLE' }, { code: 'VALUES_UNREADABLE' }]);
  await file.close();
});

test('accepts no value while log and snapshots need the disk, and continues when there is room', async () => {
  const gibibyte = 2 ** 30;
  let room: DiskSize = { free: gibibyte / 10, total: gibibyte };
  const { file } = await newFile(() => room);
  expect(await file.write(random(10, 1))).toBeUndefined();
  room = { free: gibibyte / 2, total: gibibyte };
  expect(await file.write(random(10, 1))).toBeDefined();
  room = { free: 50_000, total: 100_000 };
  expect(await file.write(random(10_000, 1))).toBeUndefined();
  await file.close();
  expect(await file.write(random(10, 1))).toBeUndefined();
});

test('leaves as much free space as log and snapshots need', () => {
  const [mebibyte, gibibyte] = [2 ** 20, 2 ** 30];
  expect(computeMaxBytes(10 * gibibyte, 2 * gibibyte)).toBe(1.5 * gibibyte);
  expect(computeMaxBytes(8.5 * gibibyte, 2 * gibibyte)).toBe(128 * mebibyte);
  expect(computeMaxBytes(320 * mebibyte, 2 * gibibyte)).toBe(20 * mebibyte);
  expect(computeMaxBytes(100 * gibibyte, Number.POSITIVE_INFINITY)).toBe(128 * mebibyte);
});

test('uses the space of values again that are no longer referenced', async () => {
  // The disk has room for one value.
  const { file } = await newFile(() => ({ free: 16 * 4096, total: 16 * 4096 }));
  expect(await file.write(random(4000, 1))).toBeDefined();
  while ((await file.write(random(4000, 2))) === undefined) {
    collectGarbage();
    await new Promise((resolve) => setImmediate(resolve));
  }
  await file.close();
});
