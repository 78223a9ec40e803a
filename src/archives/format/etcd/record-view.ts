import { CorruptBoltError } from './bolt.ts';

/**
 * Reads an `mvccpb.KeyValue` in place. One object serves all records: creating millions of messages takes longer than
 * all that is done with them.
 */
export class RecordView {
  keyAt = 0;
  keyEnd = 0;
  valueAt = 0;
  valueEnd = 0;
  createRevision = 0;
  modRevision = 0;
  version = 0;
  lease: number | bigint = 0;
  #at = 0;

  read(buffer: Buffer, from: number, length: number): void {
    const end = from + length;
    this.keyAt = this.keyEnd = this.valueAt = this.valueEnd = from;
    this.createRevision = this.modRevision = this.version = this.lease = 0;
    this.#at = from;
    while (this.#at < end) {
      const tag = Number(this.#varint(buffer, end));
      const value = this.#varint(buffer, end);
      switch (tag) {
        case 0x10:
          this.createRevision = Number(value);
          continue;
        case 0x18:
          this.modRevision = Number(value);
          continue;
        case 0x20:
          this.version = Number(value);
          continue;
        case 0x30:
          this.lease = value;
          continue;
      }
      // Skips fields that a later etcd may add.
      if (tag % 8 === 0) continue;
      const start = this.#at;
      this.#at += Number(value);
      if (tag % 8 !== 2 || this.#at > end) throw new CorruptBoltError('a record is damaged');
      if (tag === 0x0a) [this.keyAt, this.keyEnd] = [start, this.#at];
      else if (tag === 0x2a) [this.valueAt, this.valueEnd] = [start, this.#at];
    }
    if (this.keyEnd === this.keyAt) throw new CorruptBoltError('a record has no key');
  }

  #varint(buffer: Buffer, end: number): number | bigint {
    const start = this.#at;
    let value = 0;
    for (let at = start, scale = 1; at < end && at < start + 10; at++, scale *= 128) {
      const byte = buffer[at]!;
      value += (byte & 0x7f) * scale;
      if (byte >= 0x80) continue;
      this.#at = at + 1;
      return value <= Number.MAX_SAFE_INTEGER ? value : exact(buffer, start);
    }
    throw new CorruptBoltError('a record is damaged');
  }
}

/** Lease ids use 63 bits, more than a number holds exactly. */
function exact(buffer: Buffer, start: number): bigint {
  let value = 0n;
  for (let at = start, shift = 0n; ; at++, shift += 7n) {
    value |= BigInt(buffer[at]! & 0x7f) << shift;
    if (buffer[at]! < 0x80) return BigInt.asIntN(64, value);
  }
}
