import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { expect, test } from '@jest/globals';
import { makeBuckets, revisionKey } from '../../../../src/archives/format/etcd/backend-writer.ts';
import { BoltWriter } from '../../../../src/archives/format/etcd/bolt-writer.ts';
import { openEtcdHistory } from '../../../../src/archives/state/etcd/etcd-history.ts';
import { newFolder } from '../../../setup/folder.ts';

const folder = newFolder();

const recordOf = (key: string, revision: number, value: string) =>
  new BinaryWriter()
    .uint32(10)
    .string(key)
    .uint32(16)
    .int64(revision)
    .uint32(24)
    .int64(revision)
    .uint32(32)
    .int64(1)
    .uint32(42)
    .string(value)
    .finish();

/** Of a database with two keys. `isRaised`: a restore has raised the revision between them. */
async function recordsHashOf(value: string, isRaised: boolean): Promise<number> {
  await using file = await open(join(folder, `${value.length}-${isRaised}`), 'w+');
  const bolt = new BoltWriter(file);
  makeBuckets(bolt);
  const keys = bolt.bucket('key');
  keys.add(revisionKey(2, 0), recordOf('a', 2, value));
  if (isRaised) keys.add(revisionKey(100, 0), Buffer.alloc(0));
  keys.add(revisionKey(101, 0), recordOf('b', 101, 'x'));
  await bolt.end();
  const history = await openEtcdHistory(file);
  const live = history.places();
  await history.fingerprint(101, { folder, live });
  return history.recordsHash(101, live);
}

test('the empty record of an earlier restore does not count for the hash of records, wherever in its page it lies', async () => {
  for (let length = 1; length <= 20; length++) {
    const value = 'v'.repeat(length);
    expect([length, await recordsHashOf(value, true)]).toEqual([length, await recordsHashOf(value, false)]);
  }
});
