import { gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { describeForeignHead } from '../../../src/archives/stores/foreign-archives.ts';
import { takeInventory } from '../../../src/archives/stores/namespace-contents.ts';
import { type Store, StoreError } from '../../../src/archives/stores/store.ts';
import { survey, withFacts } from '../../../src/archives/stores/survey-archives.ts';
import { archiveOf, goodPieces, sampleState, stream, written } from '../format/samples.ts';

const key = { id: '2026-12', key: sampleState(32) };
const boltFile = Buffer.alloc(4096);
boltFile.writeUInt32LE(0xed0cdaed, 16);

test.each<[string, () => Promise<Uint8Array> | Uint8Array, string | undefined]>([
  ['an archive', () => written(sampleState(100_000)), undefined],
  ['one of zstd', () => written(sampleState(100_000), {}, { compression: 'Zstd' }), undefined],
  ['an encrypted one', () => written(sampleState(100_000), {}, { key }), undefined],
  ['a damaged one', async () => (await written(sampleState(1000))).subarray(0, 30), undefined],
  ['one of Consul', () => archiveOf(goodPieces()), 'a snapshot of a program with HashiCorp’s raft'],
  ['one of etcdctl', () => boltFile, 'a snapshot as etcdctl saves it'],
  ['a packed diary', () => gzipSync('dear diary'), 'a gzip file that is no archive'],
  ['a diary', () => Buffer.from('dear diary'), 'no archive'],
])('%s under a name like an archive’s is recognized by its first bytes', async (_, make, expected) => {
  expect(describeForeignHead(Buffer.from(await make()).subarray(0, 16 * 1024))).toBe(expected);
});

test('when archives of a store get their records back, files of other programs, empty files and folder markers get none', async () => {
  const ours = await written(sampleState(500));
  const files = new Map<string, Uint8Array>([
    ['ns/demo/ours-0badcafe.snap', ours],
    ['ns/demo/ours-0badcafe.json', Buffer.from('{"version":1,"sizeBytes":7,"revision":3}')],
    ['ns/demo/diary-0badcafe.snap', Buffer.from('dear diary')],
    ['ns/demo/diary-0badcafe.json', Buffer.from('no JSON')],
    ['ns/demo/empty-0badcafe.snap', Buffer.alloc(0)],
  ]);
  const modifiedAt = new Date('2026-01-01');
  const store = {
    location: 's3://bucket',
    async *list() {
      for (const [one, bytes] of files) yield { key: one, sizeBytes: bytes.length, modifiedAt };
    },
    async get(one: string) {
      const bytes = files.get(one);
      if (bytes === undefined) throw new StoreError('STORE_KEY_MISSING', `there is no ${one}`);
      return { key: one, sizeBytes: bytes.length, chunks: stream(bytes) };
    },
  } as unknown as Store;
  const { earlier = [], count } = (await takeInventory(store, { namespace: 'ns', expected: [], before: new Date() }))
    .contents!;
  expect([count, earlier.map(({ held }) => held.snapshot)]).toEqual([3, ['ours']]);
  const all = [];
  for await (const { stranger } of withFacts(store, (await survey(store, { max: 9 })).newest)) all.push(stranger);
  expect(all).toEqual(['no archive', 'an empty file', undefined]);
});
