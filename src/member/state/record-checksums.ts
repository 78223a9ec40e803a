/**
 * Computes the hash that a member will have once some live records are restored: an archive's `recordsHash`. Their
 * values may come in any order, so it needs no pass of its own over them.
 */
import { crc32c, followed } from '../../base/crc/crc32c.ts';
import { turn } from '../../base/turn.ts';
import { maxHeadBytes, storedPutSize, writeLeaseField, writeRecordKey } from '../mvcc/etcd-records.ts';
import { bucketName, recordsPerStep } from '../mvcc/hash.ts';
import type { Change } from '../mvcc/history.ts';

export class RecordChecksums {
  readonly #checksums: Uint32Array;
  readonly #recordAt: (rank: number) => Change;
  #scratch = new Uint8Array(0);

  constructor(count: number, recordAt: (rank: number) => Change) {
    this.#checksums = new Uint32Array(count);
    this.#recordAt = recordAt;
  }

  add(rank: number, value: Uint8Array): void {
    const record = this.#recordAt(rank);
    if (this.#scratch.length < maxHeadBytes(record)) this.#scratch = new Uint8Array(2 * maxHeadBytes(record));
    const scratch = this.#scratch;
    const upToLease = crc32c(crc32c(0, scratch, 0, writeRecordKey(scratch, 0, record)), value);
    this.#checksums[rank] = crc32c(upToLease, scratch, 0, writeLeaseField(scratch, 0, record));
  }

  /** Once all were added. */
  async join(): Promise<number> {
    const recordAt = this.#recordAt;
    let ranks: Uint32Array = this.#checksums.map((_, rank) => rank);
    ranks = await sortBy(ranks, (rank) => recordAt(rank).sub);
    ranks = await sortBy(ranks, (rank) => recordAt(rank).modRevision);
    let crc = crc32c(0, bucketName);
    await visitInTurns(ranks, (rank) => {
      crc = followed(crc, storedPutSize(recordAt(rank))) ^ this.#checksums[rank]!;
    });
    return crc >>> 0;
  }
}

/** A stable radix sort. The built-in sort of millions of keys would stop all writes for a second. */
async function sortBy(ranks: Uint32Array, numberOf: (rank: number) => number): Promise<Uint32Array> {
  const radix = 2 ** 16;
  let [least, most] = [Number.POSITIVE_INFINITY, 0];
  await visitInTurns(ranks, (rank) => {
    least = Math.min(least, numberOf(rank));
    most = Math.max(most, numberOf(rank));
  });
  let [from, to] = [ranks, new Uint32Array(ranks.length) as Uint32Array];
  for (let scale = 1; scale <= most - least; scale *= radix) {
    const digitOf = (rank: number) => Math.floor((numberOf(rank) - least) / scale) % radix;
    const starts = new Uint32Array(radix + 1);
    await visitInTurns(from, (rank) => starts[digitOf(rank) + 1]!++);
    for (let digit = 1; digit < radix; digit++) starts[digit]! += starts[digit - 1]!;
    await visitInTurns(from, (rank) => {
      to[starts[digitOf(rank)]!++] = rank;
    });
    [from, to] = [to, from];
  }
  return from;
}

async function visitInTurns(ranks: Uint32Array, visit: (rank: number) => void): Promise<void> {
  for (let from = 0; from < ranks.length; from += recordsPerStep, await turn())
    for (const rank of ranks.subarray(from, from + recordsPerStep)) visit(rank);
}
