import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { EntryReader, EntryWriter } from '../../../src/archives/changes/change-entries.ts';
import {
  type ChangeBatch,
  type ReadChangesOptions,
  readChanges,
  writeChanges,
} from '../../../src/archives/changes/change-object.ts';
import type { Packing, TakenFacts } from '../../../src/archives/format/types.ts';
import { writeArchive } from '../../../src/archives/format/write.ts';
import { collect, modifiedAt, sampleState, stream, verdict, verify } from '../format/samples.ts';
import { sampleBatch, sampleKey, sampleKeys, toChange } from './samples.ts';

const write = (batch: ChangeBatch, packing?: Packing) => collect(writeChanges(batch, packing).chunks);

async function read(bytes: Buffer, options: ReadChangesOptions = { keys: sampleKeys }): Promise<ChangeBatch> {
  const { count: _, summary: __, close, changes: each, ...rest } = await readChanges(stream(bytes), options);
  const changes = [];
  for await (const some of each()) changes.push(...some);
  await close();
  return { ...rest, changes };
}

const anyBatch = fc
  .record({
    first: fc.integer({ min: 2, max: 2 ** 40 }),
    revisions: fc.array(fc.array(fc.option(fc.string(), { nil: undefined }), { minLength: 1, maxLength: 4 })),
    leases: fc.array(fc.tuple(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), fc.nat())),
    times: fc.array(fc.tuple(fc.integer({ min: 0, max: 4e12 }), fc.nat())),
  })
  .map(({ first, revisions, leases, times }) => ({
    ...sampleBatch,
    first,
    last: first + revisions.length - 1,
    changes: revisions.flatMap((values, at) => values.map((value, sub) => toChange(first + at, sub, `k${sub}`, value))),
    leases: new Map(leases),
    times: times.map(([time, revision]) => ({ time, revision })),
  }));

test('any batch is read as it was written, in any packing', async () => {
  const anyPacking = fc.constantFrom<Packing>({}, { compression: 'Zstd' }, { key: sampleKey });
  const property = fc.property(anyBatch, anyPacking, async (batch, packing) => {
    expect(await read(await write(batch, packing))).toEqual(batch);
  });
  await fc.assert(property, { seed: 5, numRuns: 30 });
});

test('entries are read from pieces of any size, and never from a part of one', async () => {
  const property = fc.property(anyBatch, fc.integer({ min: 1, max: 40 }), ({ first, changes }, size) => {
    const bytes = new EntryWriter(first - 1).encode(changes);
    const reader = new EntryReader(first - 1);
    const read = [];
    for (let at = 0; at < bytes.length; at += size) read.push(...reader.read(bytes.subarray(at, at + size)));
    expect(read).toEqual(changes);
    reader.read(Buffer.of(1));
    expect(() => reader.end()).toThrow('ends within an entry');
  });
  await fc.assert(property, { seed: 6, numRuns: 50 });
});

test('an object that does not fit into memory is read through a file', async () => {
  const changes = [5, 6, 7].map((revision) =>
    toChange(revision, 0, 'k', Buffer.from(sampleState(1_100_000, revision))),
  );
  const found = await read(await write({ ...sampleBatch, changes }, { compression: 'Zstd' }));
  expect(found.changes.map(({ record }, at) => record.equals(changes[at]!.record))).toEqual([true, true, true]);
});

// Users have such objects in their stores. Never write these files again.
test.each(['version-1.bin', 'version-1-zstd-encrypted.bin'])('%s opens whole', async (name) => {
  expect(await read(readFileSync(join(import.meta.dirname, 'testdata', name)))).toEqual(sampleBatch);
});

test.each([0, 1, 2, 4])('a batch without its change %d is not written', (lost) => {
  const changes = sampleBatch.changes.toSpliced(lost, 1);
  expect(() => writeChanges({ ...sampleBatch, changes })).toThrow('not valid');
});

test('an object is refused if it is cut, lacks its key, or lies under the name of another', async () => {
  const bytes = await write(sampleBatch, { key: sampleKey });
  expect(await verdict(read(bytes.subarray(0, -1)))).toMatch(/^ARCHIVE_/);
  expect(await verdict(read(bytes, {}))).toBe('ARCHIVE_KEY_MISSING');
  for (const other of [{ last: 8 }, { first: 4 }, { folder: 'a.changes/b/c2/' }]) {
    const name = { folder: 'a.changes/b/c1/', first: 5, last: 7, ...other };
    expect(await verdict(read(bytes, { keys: sampleKeys, name }))).toBe('ARCHIVE_CHANGES_INVALID');
  }
});

test.each([
  [{ version: 2, first: 'new' }, 'version 2 of their format, and this Raftsman reads version 1'],
  [{ count: 6 }, 'it has 5 changes up to revision 7, and meta.json says 6'],
  [{ first: 4 }, 'a record of revision 5 is in the place of revision 4'],
  [{ safeUntil: 'soon' }, 'no safe time'],
])('an object whose metadata say %j is refused', async (other, message) => {
  const state: Uint8Array[] = [];
  const { meta } = await verify(await write(sampleBatch), { onState: (chunk) => void state.push(Buffer.from(chunk)) });
  const facts = meta.raftsman as TakenFacts;
  const raftsman = { ...facts, changes: { ...(facts.changes as object), ...other } };
  const bytes = await collect(writeArchive({ ...meta, raftsman }, stream(Buffer.concat(state)), { modifiedAt }).chunks);
  await expect(read(bytes)).rejects.toThrow(message);
});
