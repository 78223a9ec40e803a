/** Decodes header blocks (HPACK, RFC 7541). */
import { ConnectionError, errorCode } from './frames.ts';
import { type Header, HpackTable, sizeOf } from './hpack-table.ts';
import { decodeHuffman } from './huffman.ts';

/** The default of SETTINGS_HEADER_TABLE_SIZE, so that the setting need not be sent. */
const maxTableSize = 4096;
const maxInteger = 2 ** 28;

const invalid = (why: string): ConnectionError => new ConnectionError(errorCode.compressionError, `headers: ${why}`);

export class HpackDecoder {
  readonly #table = new HpackTable(maxTableSize);
  readonly #maxListSize: number;
  #block: Buffer = Buffer.alloc(0);
  #at = 0;

  /** `maxListSize`: the largest size of all headers of a block together. */
  constructor(maxListSize: number) {
    this.#maxListSize = maxListSize;
  }

  /** While this number stays the same, equal blocks hold equal headers. */
  get changes(): number {
    return this.#table.changes;
  }

  /**
   * Undefined when the headers are too large together. The block is decoded all the same, since later ones refer to it.
   */
  decode(block: Buffer): readonly Header[] | undefined {
    this.#block = block;
    this.#at = 0;
    const headers: Header[] = [];
    let size = 0;
    while (this.#at < block.length) {
      const header = this.#field(size === 0);
      if (header === undefined) continue;
      size += sizeOf(header);
      if (size <= this.#maxListSize) headers.push(header);
    }
    return size <= this.#maxListSize ? headers : undefined;
  }

  /** Undefined: it was only an update of the table's size. */
  #field(isFirst: boolean): Header | undefined {
    const first = this.#block[this.#at]!;
    if ((first & 0x80) !== 0) {
      const index = this.#integer(7);
      const header = this.#table.get(index);
      if (header === undefined) throw invalid(`no entry has the index ${index}`);
      return header;
    }
    if ((first & 0xe0) === 0x20) {
      const size = this.#integer(5);
      if (!isFirst) throw invalid('the size of the table changes within a block');
      if (size > maxTableSize) throw invalid(`a table of ${size} bytes`);
      this.#table.maxSize = size;
      return undefined;
    }
    const isIndexed = (first & 0x40) !== 0;
    const index = this.#integer(isIndexed ? 6 : 4);
    const name = index === 0 ? this.#string() : this.#table.get(index)?.name;
    if (name === undefined) throw invalid(`no entry has the index ${index}`);
    const header = { name, value: this.#string() };
    if (isIndexed) this.#table.add(header);
    return header;
  }

  #integer(bits: number): number {
    const max = (1 << bits) - 1;
    let number = this.#byte() & max;
    if (number < max) return number;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#byte();
      number += (byte & 0x7f) * 2 ** shift;
      if (number > maxInteger || shift > 28) throw invalid('a number is too large');
      if ((byte & 0x80) === 0) return number;
    }
  }

  #string(): string {
    const isHuffman = (this.#block[this.#at]! & 0x80) !== 0;
    const length = this.#integer(7);
    const end = this.#at + length;
    if (end > this.#block.length) throw invalid('a string ends too early');
    const text = isHuffman
      ? decodeHuffman(this.#block.subarray(this.#at, end))
      : this.#block.toString('latin1', this.#at, end);
    if (text === undefined) throw invalid('a string is not valid in Huffman’s code');
    this.#at = end;
    return text;
  }

  #byte(): number {
    const byte = this.#block[this.#at++];
    if (byte === undefined) throw invalid('the block ends too early');
    return byte;
  }
}
