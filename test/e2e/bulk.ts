/**
 * The data with which `make disasters MEGABYTES=512` fills its clusters. They are too many to keep, so their digest is
 * compared.
 */
import { createHash } from 'node:crypto';
import { fill } from '../../hack/bench/database.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';

export const megabytes = Number(process.env['RAFTSMAN_MEGABYTES'] || 0);
if (!(megabytes >= 0 && megabytes <= 1024)) throw new Error('MEGABYTES must be a number up to 1024, such as 512');

/** The first key of a range, and the one after its last. */
export type Range = readonly [from: string, to: string];

/** Holds the keys that `fill` writes. */
export const BULK: Range = ['/registry/p', '/registry/t'];

/** Resolves to their digest. */
export async function writeBulk(client: EtcdClient): Promise<string> {
  await fill(client, megabytes * 1024 * 1024, 'mixed');
  return digestOfBulk(client);
}

export async function digestOfBulk(client: EtcdClient): Promise<string> {
  const hash = createHash('sha256');
  for await (const [key, value] of pairs(client, BULK)) hash.update(key).update(value);
  return hash.digest('hex');
}

/** The keys of a range and their values, read in pages. */
export async function* pairs(client: EtcdClient, [first, to]: Range, revision = 0): AsyncGenerator<[Buffer, Buffer]> {
  const rangeEnd = Buffer.from(to);
  for (let from = Buffer.from(first); ;) {
    const { kvs, more } = await client.range({ key: from, rangeEnd, revision, limit: 500 });
    for (const { key, value } of kvs) yield [Buffer.from(key), Buffer.from(value)];
    if (!more) return;
    from = Buffer.concat([kvs.at(-1)!.key, Uint8Array.of(0)]);
  }
}
