/**
 * Writes etcd's database again, without its free pages and the changes after a revision. A file that is only cut keeps
 * its size, which etcd counts against its quota.
 */
import type { FileHandle } from 'node:fs/promises';
import { Bolt, MAX_LEASE_PAGES } from '../../format/etcd/bolt.ts';
import { BoltWriter } from '../../format/etcd/bolt-writer.ts';
import { readRecords, revisionBytes, type StoredRecord } from '../../format/etcd/records.ts';
import { readAt } from '../../format/file.ts';
import { runYielding } from '../digest/digest-file.ts';

/** If more than this share of a file would remain, a plain copy is better: it is much faster. */
const MAX_SHARE = 0.9;
/** For the pages that a restore adds afterwards: members, alarms and leases. */
const SPARE_BYTES = 128 * 1024;
const FLUSH_BYTES = 1024 * 1024;

/** Fills the empty file `target`. Resolves to false, and writes nothing, if that would save little. */
export async function shrinkDatabase(
  source: FileHandle,
  target: FileHandle,
  until: number,
  signal?: AbortSignal,
): Promise<boolean> {
  if ((await openBolt(source)).endsAt <= (await measureShrunk(source, until, signal))) return false;
  await rewrite(source, target, until, signal);
  return true;
}

/** No database with this history is larger after `shrinkDatabase`, however many free pages it had. In bytes. */
export async function measureShrunk(source: FileHandle, until: number, signal?: AbortSignal): Promise<number> {
  return Math.ceil((await rewrite(source, undefined, until, signal)) / MAX_SHARE) + SPARE_BYTES;
}

/** Resolves to the new size. Without `target`, it only counts. */
async function rewrite(
  source: FileHandle,
  target: FileHandle | undefined,
  until: number,
  signal: AbortSignal | undefined,
): Promise<number> {
  const bolt = await openBolt(source);
  const pages = { fd: source.fd, pageSize: bolt.pageSize, sizeBytes: (await source.stat()).size, isCopy: false };
  const writer = new BoltWriter(target);
  for await (const { key } of bolt.buckets()) {
    const name = Buffer.from(key).toString();
    const bucket = (await bolt.bucket(name))!;
    const tree = writer.bucket(name);
    if (name !== 'key') {
      for await (const entry of bucket.entries(MAX_LEASE_PAGES)) tree.add(...entry);
      continue;
    }
    const add = ({ page, from, length, isTombstone }: StoredRecord) => {
      const keyLength = revisionBytes + (isTombstone ? 1 : 0);
      const at = tree.room(keyLength, length);
      if (target !== undefined) page.copy(tree.bytes, at, from - keyLength, from + length);
    };
    const records = readRecords(pages, bucket.root, add, until);
    if (target === undefined) {
      await runYielding(records, signal);
      continue;
    }
    let flushed = 0;
    for (const _ of records) {
      if (writer.sizeBytes - flushed < FLUSH_BYTES) continue;
      signal?.throwIfAborted();
      await writer.flush();
      flushed = writer.sizeBytes;
    }
  }
  await writer.end();
  return writer.sizeBytes;
}

const openBolt = (file: FileHandle): Promise<Bolt> => Bolt.open((position, length) => readAt(file, position, length));
