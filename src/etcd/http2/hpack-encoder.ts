/**
 * Encodes header blocks (HPACK, RFC 7541). The headers that every gRPC response has are added to the client's table
 * once. From then on each takes one byte.
 */
import { firstDynamicIndex as newestIndex } from './hpack-table.ts';

export type Fields = readonly (readonly [name: string, value: string])[];

const status200 = 0x88;
const grpcType = ['content-type', 'application/grpc'] as const;
const grpcOk = ['grpc-status', '0'] as const;
/** A smaller table gets no entries. The two that the encoder adds fit into this size. */
const minTableSize = 256;
const defaultTableSize = 4096;

export class HpackEncoder {
  #grpcHeadersBlock: Buffer | undefined;
  #okTrailersBlock: Buffer | undefined;
  #maxTableSize = defaultTableSize;
  /** The table's new size after it became smaller. The next block has to begin with it. */
  #sizeUpdate: number | undefined;

  /** The client's SETTINGS_HEADER_TABLE_SIZE. */
  set maxTableSize(size: number) {
    if (size >= this.#maxTableSize) return;
    this.#maxTableSize = size;
    this.#sizeUpdate = size;
    if (size < minTableSize) this.#grpcHeadersBlock = this.#okTrailersBlock = undefined;
  }

  /** The headers of a gRPC response whose messages follow. */
  grpcHeaders(): Buffer {
    if (this.#grpcHeadersBlock !== undefined) return this.#withSizeUpdate(this.#grpcHeadersBlock);
    const isIndexed = this.#maxTableSize >= minTableSize;
    const block = this.#withSizeUpdate(Buffer.concat([Buffer.of(status200), field(grpcType, isIndexed)]));
    if (isIndexed) this.#grpcHeadersBlock = Buffer.of(status200, 0x80 | newestIndex);
    return block;
  }

  /** The trailers of a successful gRPC call. */
  grpcOkTrailers(): Buffer {
    if (this.#okTrailersBlock !== undefined) return this.#withSizeUpdate(this.#okTrailersBlock);
    // Added to the table only after the other entry, so that the indexes of both are known.
    const isIndexed = this.#grpcHeadersBlock !== undefined;
    const block = this.#withSizeUpdate(field(grpcOk, isIndexed));
    if (isIndexed) {
      this.#okTrailersBlock = Buffer.of(0x80 | newestIndex);
      this.#grpcHeadersBlock = Buffer.of(status200, 0x80 | (newestIndex + 1));
    }
    return block;
  }

  /** `code`: the HTTP status. Absent for trailers, and for requests. */
  encode(fields: Fields, code?: number): Buffer {
    const status =
      code === undefined ? [] : [code === 200 ? Buffer.of(status200) : field([':status', String(code)], false)];
    return this.#withSizeUpdate(Buffer.concat([...status, ...fields.map((header) => field(header, false))]));
  }

  #withSizeUpdate(block: Buffer): Buffer {
    const size = this.#sizeUpdate;
    if (size === undefined) return block;
    this.#sizeUpdate = undefined;
    return Buffer.concat([integer(0x20, 5, size), block]);
  }
}

/** `isIndexed`: the client adds the field to its table. */
function field([name, value]: readonly [string, string], isIndexed: boolean): Buffer {
  return Buffer.concat([Buffer.of(isIndexed ? 0x40 : 0), stringLiteral(name), stringLiteral(value)]);
}

function stringLiteral(value: string): Buffer {
  const bytes = Buffer.from(value, 'latin1');
  return Buffer.concat([integer(0, 7, bytes.length), bytes]);
}

/** RFC 7541 §5.1. `first`: the bits before the number. */
function integer(first: number, bits: number, value: number): Buffer {
  const max = (1 << bits) - 1;
  if (value < max) return Buffer.of(first | value);
  const bytes = [first | max];
  let rest = value - max;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) | 0x80);
  return Buffer.from([...bytes, rest]);
}
