import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { presences } from '../../../src/archives/stores/archive-presence.ts';
import { takeInventory } from '../../../src/archives/stores/namespace-contents.ts';
import { packKeys, packPresence, unpackKeys, unpackPresence } from '../../../src/archives/stores/packed-archives.ts';
import { type Store, type StoredObject, StoreError } from '../../../src/archives/stores/store.ts';

const key = 'ns/c/a-0badcafe.snap';
const [warm, cold] = [
  { key, sizeBytes: 1 },
  { key, sizeBytes: 1, isCold: true },
];
const [denied, away] = [new StoreError('STORE_ACCESS_DENIED', 'denied'), new StoreError('STORE_UNREACHABLE', 'away')];
type Answer = StoredObject | StoreError | undefined;

async function look(listed: Answer, asked: Answer) {
  const answer = (one: Answer) => (one instanceof Error ? Promise.reject(one) : Promise.resolve(one));
  const store = {
    async *list() {
      if (listed) yield answer(listed);
    },
    head: () => answer(asked),
  } as unknown as Store;
  return (await takeInventory(store, { namespace: 'ns', expected: [{ key, sizeBytes: 1 }] })).presence[0];
}

test.each([
  ['a listed archive needs no further request', warm, away, 'Stored'],
  ['a list that ends early loses no archive', undefined, warm, 'Stored'],
  ['an archive is missing once the store has said so', undefined, undefined, 'Missing'],
  ['a truncated archive', { key, sizeBytes: 0 }, { key, sizeBytes: 0 }, 'WrongSize'],
  ['a list with the size on disk', { key, sizeBytes: 33 }, warm, 'Stored'],
  ['a cold archive', cold, cold, 'Cold'],
  ['a thawed one that the list calls cold', cold, warm, 'Stored'],
  ['credentials that may not list', denied, undefined, 'Unknown'],
  ['credentials that may not ask for the object', undefined, denied, 'Unknown'],
])('%s', async (_, listed, asked, presence) => {
  expect(await look(listed, asked)).toBe(presence);
});

test('a store that does not answer gives no result', async () => {
  await expect(look(away, undefined)).rejects.toBe(away);
  await expect(look(undefined, away)).rejects.toBe(away);
});

test("the first 4,000 keys fit into a Job's argument, and their presence into its message", () => {
  const noise = (at: number) => createHash('sha256').update(`${at}`).digest();
  const keys = Array.from(
    { length: 9000 },
    (_, at) => `ns/c${at % 999}/p-${29e6 + at}-${noise(at).toString('hex', 0, 4)}.snap`,
  );
  expect(packKeys(keys).length).toBeLessThan(128 * 1024);
  expect(unpackKeys(packKeys(keys))).toEqual(keys.slice(0, 4000).sort());
  const mixed = Array.from({ length: 4000 }, (_, at) => presences[noise(at)[9]! % presences.length]!);
  expect(packPresence(mixed).length).toBeLessThan(2500);
  expect(unpackPresence(packPresence(mixed))).toEqual(mixed);
});

test('no other text makes an archive missing', async () => {
  const texts = fc.oneof(fc.base64String(), fc.array(fc.string()).map(packKeys));
  await fc.assert(
    fc.property(texts, (text) => unpackPresence(text).every((one) => one === 'Unknown')),
    { seed: 1 },
  );
});
