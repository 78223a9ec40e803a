/** How many bytes the keeping of changes downloads, from their first write until they expire. */
import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { Packing } from '../../../../src/archives/format/types.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../../src/base/time-units.ts';
import type { KeptStore } from '../../../../src/tools/changes/keeping/kept-store.ts';
import { beginPod } from './pod.ts';

const KIB = 1024;
const key = { id: 'k', key: Buffer.alloc(32, 1) };
const keys = { place: 'a Secret', held: async () => new Map([[key.id, key.key]]) };
const rules = { keepDays: 1, keys };

/** It cannot be compressed, so a merged object is as large as its parts. */
const drawValue = (seed: number) =>
  createHash('shake256', { outputLength: 256 * KIB })
    .update(`${seed}`)
    .digest();

/** Writes 3 MiB within an hour, and waits until one object has replaced the small ones. */
async function mergeHour(packing: Packing, copyRules?: Partial<KeptStore>, phaseMs = 0) {
  const world = beginPod();
  const { clock, home, copy, pod, keeping, store } = world;
  home.packing = packing;
  clock.time += phaseMs;
  await pod(rules, copyRules);
  let written = 0;
  for (let revision = 2; revision < 14; revision++) {
    const stored = await home.write(revision, revision, { value: drawValue(revision) });
    written += stored.sizeBytes;
    keeping().noteStored(stored);
    await clock.pass(MINUTE_MS);
  }
  await clock.pass(4 * HOUR_MS);
  const stores = copyRules ? [home, copy] : [home];
  for (const one of stores) expect(await one.describe()).toBe('[2-13]');
  const expire = async () => {
    clock.time += 3 * DAY_MS;
    await store(14, 14, 2 * HOUR_MS);
    for (const one of stores) expect(await one.describe()).not.toContain('2-13');
  };
  return { ...world, written, expire };
}

const packings: [string, Packing, number][] = [
  ['gzip', {}, 16 * KIB],
  ['zstd', { compression: 'Zstd' }, 544 * KIB],
  ['encryption', { key }, 544 * KIB],
  ['zstd and encryption', { compression: 'Zstd', key }, 544 * KIB],
];

test.each(packings)('with %s, each byte is downloaded at most twice', async (_, packing) => {
  const { home, written, expire } = await mergeHour(packing);
  await expire();
  expect(home.downloadedBytes / written).toBeLessThanOrEqual(2);
});

test.each(packings)(
  'with %s, a later pod reads only the beginning of a merged object',
  async (_, packing, maxBytes) => {
    const { home, pod, expire } = await mergeHour(packing);
    for (const step of [() => pod(rules), expire]) {
      home.downloadedBytes = 0;
      await step();
      expect(home.downloadedBytes).toBeLessThanOrEqual(maxBytes + 4 * KIB);
    }
  },
);

test('a later pod keeps a large object of a later release', async () => {
  const { clock, home, pod, store } = await mergeHour({});
  await home.renew((await home.objects())[0]!.key);
  await pod(rules);
  clock.time += 3 * DAY_MS;
  await store(14, 14, 2 * HOUR_MS);
  expect(await home.describe()).toContain('[2-13]');
});

test('the beginning of a large object shows that its key is lost', async () => {
  const { home, pod, store, report } = await mergeHour({ key });
  home.packing = {};
  await home.snapshot(1);
  await pod({ keys: { ...keys, held: async () => new Map() } });
  await store(14, 14);
  expect(report().needsSnapshotAfter).toBe(13);
});

// The minute decides whether the further store merges the hour itself, or gets the merged object.
test.each([0, 6, 45])('a copy adds at most three downloads, for a pod that starts in minute %i', async (minute) => {
  const { home, copy, written, expire } = await mergeHour({}, rules, minute * MINUTE_MS);
  await expire();
  expect(copy.downloadedBytes / written).toBeLessThanOrEqual(2);
  expect((home.downloadedBytes + copy.downloadedBytes) / written).toBeLessThanOrEqual(5);
});
