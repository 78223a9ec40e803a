/** The records of etcd's write-ahead log, as etcd writes them. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { crc32c } from '../../../base/crc/crc32c.ts';

/** The kinds of records (`walpb`). */
export const record = { metadata: 1, entry: 2, state: 3, checksum: 4, snapshot: 5 } as const;
/** The kinds of entries (`raftpb`). */
export const entry = { normal: 0, change: 1 } as const;
/** The kinds of changes of the members. A learner that is promoted is added again. */
export const change = { add: 0, remove: 1, update: 2, addLearner: 3 } as const;

export type Field = readonly [number: number, value: number | bigint | Uint8Array];

/** Encodes a message. Fields that are zero are written as well. */
export function encodeMessage(...fields: readonly Field[]): Uint8Array {
  const writer = new BinaryWriter();
  for (const [number, value] of fields) {
    if (value instanceof Uint8Array) writer.tag(number, WireType.LengthDelimited).bytes(value);
    else writer.tag(number, WireType.Varint).uint64(value);
  }
  return writer.finish();
}

export const entryOf = (kind: number, term: number, index: number, data: Uint8Array): Uint8Array =>
  encodeMessage([1, kind], [2, term], [3, index], [4, data]);

export function changeOf(kind: number, member: bigint, context?: Uint8Array): Uint8Array {
  return encodeMessage([1, 0], [2, kind], [3, member], ...(context === undefined ? [] : [[4, context] as const]));
}

/** Records that follow one another in a log. */
export class LogRecords {
  readonly #parts: Uint8Array[] = [];
  #checksum: number;

  constructor(checksum = 0) {
    this.#checksum = checksum;
  }

  /** Over the content of all records so far, also of those in earlier files. */
  get checksum(): number {
    return this.#checksum;
  }

  add(kind: number, content?: Uint8Array): void {
    this.#checksum = crc32c(this.#checksum, content ?? new Uint8Array(0));
    const fields: Field[] = content === undefined ? [] : [[3, content]];
    const bytes = encodeMessage([1, kind], [2, this.#checksum], ...fields);
    // Records begin at multiples of 8, so that a length is never written in part. Its last byte tells how much padding
    // there is.
    const padding = -bytes.length & 7;
    const length = Buffer.alloc(8);
    length.writeUInt32LE(bytes.length);
    if (padding > 0) length[7] = 0x80 | padding;
    this.#parts.push(length, bytes, new Uint8Array(padding));
  }

  bytes(): Buffer {
    return Buffer.concat(this.#parts);
  }
}
