import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { newestFirst } from '../../../src/archives/moments/newest-first.ts';
import { factsText } from '../../../src/archives/stores/archive-facts.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { parseStoredArchive, type StoredArchive } from '../../../src/archives/stores/survey-archives.ts';

const HOUR_MS = 3_600_000;
const start = Date.UTC(2026, 0, 1);
const sizeBytes = 9;

interface Archive {
  readonly key: string;
  readonly takenAt: number;
  readonly modifiedAt: number;
  readonly hasFacts: boolean;
}

/** A store with facts beside its archives. `asked` counts the reads. */
function storeOf(archives: readonly Archive[]) {
  const asked = { times: 0 };
  const facts = new Map(
    archives.map(({ key, takenAt, hasFacts }) => [
      key.replace('.snap', '.json'),
      hasFacts ? factsText({ sizeBytes, createdAt: new Date(takenAt).toISOString() }) : undefined,
    ]),
  );
  const get = async (key: string) => {
    asked.times += 1;
    const text = facts.get(key) ?? 'raftsman-encrypted ';
    return { key, sizeBytes: text.length, chunks: [Buffer.from(text)] };
  };
  const held = archives.map(
    ({ key, modifiedAt }) => parseStoredArchive({ key, sizeBytes, modifiedAt: new Date(modifiedAt) }) as StoredArchive,
  );
  return { store: { get } as unknown as Store, held, asked };
}

const scheduled = (at: number, name = 'nightly') => `ns/demo/${name}-${Math.floor(at / 60_000)}-0badcafe.snap`;

async function inOrder(archives: readonly Archive[], max = Number.POSITIVE_INFINITY) {
  const { store, held, asked } = storeOf(archives);
  const keys: string[] = [];
  for await (const known of newestFirst(store, held)) {
    keys.push(known.held.key);
    if (keys.length === max) break;
  }
  return { keys, asked };
}

test('the newest of a thousand archives is found with a few requests', async () => {
  for (const everyMs of [HOUR_MS / 4, HOUR_MS, 24 * HOUR_MS]) {
    const archives = Array.from({ length: 1000 }, (_, at): Archive => {
      const takenAt = start + at * everyMs;
      return { key: scheduled(takenAt), takenAt: takenAt + 5000, modifiedAt: takenAt + 60_000, hasFacts: true };
    });
    const { keys, asked } = await inOrder(archives, 1);
    expect(keys).toEqual([archives.at(-1)?.key]);
    expect(asked.times).toBeLessThanOrEqual(16);
  }
});

test('archives are ordered by the time when they were taken, however late they were scheduled, written or copied', async () => {
  const archive = fc.record({
    takenAt: fc.integer({ min: 0, max: 60 * 24 * 30 }),
    /** Minutes between the scheduled time and the snapshot. A queue or an outage makes this long. */
    lateBy: fc.integer({ min: 0, max: 60 * 24 * 3 }),
    writtenAfter: fc.integer({ min: -50, max: 60 * 24 }),
    isPlanned: fc.boolean(),
    isCopied: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.uniqueArray(archive, { selector: ({ takenAt }) => takenAt, maxLength: 60 }), async (made) => {
      const archives = made.map(({ takenAt, lateBy, writtenAfter, isPlanned, isCopied }, at): Archive => {
        const taken = start + takenAt * 60_000;
        return {
          key: isPlanned ? scheduled(taken - lateBy * 60_000, `n${at}`) : `ns/demo/by-hand-${at}-0badcafe.snap`,
          takenAt: taken,
          modifiedAt: isCopied ? start + 400 * 24 * HOUR_MS : taken + writtenAfter * 60_000,
          hasFacts: true,
        };
      });
      const { keys } = await inOrder(archives);
      expect(keys).toEqual(archives.toSorted((a, b) => b.takenAt - a.takenAt).map(({ key }) => key));
    }),
    { seed: 20261222, numRuns: 300 },
  );
});

test('an archive without facts is dated by its name or its file', async () => {
  const [planned, byHand] = [scheduled(start + HOUR_MS), 'ns/demo/by-hand-0badcafe.snap'];
  const at = (key: string, hours: number): Archive => ({
    key,
    takenAt: 0,
    modifiedAt: start + hours * HOUR_MS,
    hasFacts: false,
  });
  expect((await inOrder([at(planned, 9), at(byHand, 2)])).keys).toEqual([byHand, planned]);
});
