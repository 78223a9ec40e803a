/**
 * Writes more values than members keep in memory. They must return the right ones, whether those are in memory or in a
 * file.
 */
import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { readDiskSize } from '../../src/member/storage/disk.ts';
import { sampleState } from '../archives/format/samples.ts';
import { until } from '../setup/until.ts';
import { bytes, TestCluster, type TestMember, textOf } from './members.ts';

let cluster: TestCluster | undefined;
afterEach(() => cluster?.end());

const count = 2_000;
const key = (n: number) => `key-${String(n).padStart(5, '0')}`;
/** Sizes from nothing to a part of a slab, and sometimes a slab of its own. */
const valueFor = (n: number, round: number) =>
  sampleState(n % 50 === 0 ? 50_000 : (n * 13) % 25_000, n * 10 + round + 1);

async function write(member: TestMember, round: number, every: number): Promise<void> {
  for (let from = 0; from < count; from += 50) {
    const some = Array.from({ length: 50 }, (_, n) => from + n).filter((n) => n % every === 0);
    await Promise.all(some.map((n) => member.client.put({ key: bytes(key(n)), value: valueFor(n, round) })));
  }
}

/** Keys whose value is not that of the round in which they were last written. */
async function wrong(member: TestMember, roundOf: (n: number) => number): Promise<readonly string[]> {
  const found: string[] = [];
  for (let from = 0; from < count; from += 100) {
    const range = { key: bytes(key(from)), rangeEnd: bytes(key(from + 100)), serializable: true };
    const { kvs } = await member.client.range(range);
    if (kvs.length !== 100) found.push(`${kvs.length} from ${from} on`);
    for (const [n, kv] of kvs.entries())
      if (textOf(kv.key) !== key(from + n) || Buffer.compare(kv.value, valueFor(from + n, roundOf(from + n))) !== 0)
        found.push(key(from + n));
  }
  return found;
}

/** The size of the nameless file in the member's folder that a process has open. */
function aside({ dataDir }: TestMember): number {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name)))
    try {
      for (const fd of readdirSync(`/proc/${pid}/fd`)) {
        const link = `/proc/${pid}/fd/${fd}`;
        if (readlinkSync(link).startsWith(join(dataDir, 'values.tmp'))) return statSync(link).size;
      }
    } catch {
      // The process has ended, or closed the file.
    }
  return 0;
}

test('every value is read, overwritten, compacted, sent and found again after a crash', async () => {
  cluster = await TestCluster.create(3, ['--quota-backend-bytes=268435456']);
  const { members } = await cluster.start();
  const [first] = members as [TestMember];
  await write(first, 0, 1);
  // Values are moved to a file only if the disk has enough room.
  const { free, total } = (await readDiskSize(cluster.folder))!;
  if (free > total / 6)
    await until('values in files', async () => members.every((member) => aside(member) > 5_000_000));
  for (const member of members) {
    await until('all is applied', async () => (await member.client.status()).header!.revision >= count);
    expect(await wrong(member, () => 0)).toEqual([]);
  }

  await write(first, 1, 3);
  const { revision } = (await first.client.status()).header!;
  await first.client.compact(revision, true);
  const roundOf = (n: number) => (n % 3 === 0 ? 1 : 0);
  for (const { client } of members) await client.defragment({ deadlineMs: 60_000 });
  // The new member gets a snapshot.
  await cluster.grow(first, 'voter');
  for (const member of members) expect(await wrong(member, roundOf)).toEqual([]);
  const hashes = await Promise.all(members.map(({ client }) => client.hashKv(revision)));
  expect(new Set(hashes.map(({ hash }) => hash)).size).toBe(1);

  await Promise.all(members.map((member) => member.stop('SIGKILL')));
  await cluster.start();
  for (const member of members) expect(await wrong(member, roundOf)).toEqual([]);
});
