/**
 * As much of MessagePack as it takes to walk the states of Nomad and Consul: where a value ends, and single fields of a
 * map. Libraries build every value, and do not tell where it ends.
 */
import { hash } from 'node:crypto';

/** What the first bytes of a value say. */
interface Head {
  /** Where its own bytes begin and end. Both may lie beyond the bytes that are there. */
  readonly from: number;
  readonly to: number;
  /** How many values follow that belong to it: those of a list, or the keys and values of a map. */
  readonly values: number;
  /** `nil`: also false. */
  readonly kind: 'text' | 'count' | 'map' | 'list' | 'nil' | 'other';
}

/** By first byte, from 0xc0 on: how many bytes hold a length, and how many bytes the value has beside that length. */
const lengthBytes = [0, -1, 0, 0, 1, 2, 4, 1, 2, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4];
const fixedBytes = [0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17, 0, 0, 0, 0, 0, 0, 0];

/** Undefined if the bytes end before the head does. */
function headAt(bytes: Buffer, at: number): Head | undefined {
  const first = bytes[at];
  if (first === undefined) return undefined;
  const from = at + 1;
  if (first < 0x80) return { from: at, to: from, values: 0, kind: 'count' };
  if (first < 0x90) return { from, to: from, values: 2 * (first & 15), kind: 'map' };
  if (first < 0xa0) return { from, to: from, values: first & 15, kind: 'list' };
  if (first < 0xc0) return { from, to: from + (first & 31), values: 0, kind: 'text' };
  if (first >= 0xe0) return { from: at, to: from, values: 0, kind: 'other' };
  const width = lengthBytes[first - 0xc0]!;
  if (width < 0) throw new RangeError('no value of MessagePack begins with 0xc1');
  const begin = from + width;
  if (begin > bytes.length) return undefined;
  const length = width === 0 ? 0 : bytes.readUIntBE(from, width);
  if (first >= 0xde) return { from: begin, to: begin, values: 2 * length, kind: 'map' };
  if (first >= 0xdc) return { from: begin, to: begin, values: length, kind: 'list' };
  return { from: begin, to: begin + length + fixedBytes[first - 0xc0]!, values: 0, kind: kindOf(first) };
}

function kindOf(first: number): Head['kind'] {
  if (first === 0xc0 || first === 0xc2) return 'nil';
  if (first >= 0xd9 || (first >= 0xc4 && first <= 0xc6)) return 'text';
  return first >= 0xcc && first <= 0xd3 ? 'count' : 'other';
}

/** Where the value at `at` ends. Undefined if the bytes end before it does. */
export function endOfValue(bytes: Buffer, at: number): number | undefined {
  let end = at;
  for (let left = 1; left > 0; left--) {
    const head = headAt(bytes, end);
    if (head === undefined || head.to > bytes.length) return undefined;
    end = head.to;
    left += head.values;
  }
  return end;
}

/** Deeper values are compared by their bytes. No product nests so deeply. */
const DEEPEST = 32;
const NIL = Buffer.of(0xc0);

/** One whole value. A part that it does not have, or has in another type, reads as empty. */
export class PackedValue {
  readonly #bytes: Buffer;
  readonly #head: Head;
  #fields: ReadonlyMap<string, PackedValue> | undefined;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#head = headAt(bytes, 0)!;
  }

  /** The whole values that follow each other from `from` on. */
  static readAll(bytes: Buffer, from = 0): PackedValue[] {
    const values: PackedValue[] = [];
    for (let at = from, end = endOfValue(bytes, at); end !== undefined; at = end, end = endOfValue(bytes, at))
      values.push(new PackedValue(bytes.subarray(at, end)));
    return values;
  }

  /** Of a string, or of binary data. */
  get data(): Buffer {
    const { kind, from, to } = this.#head;
    return this.#bytes.subarray(from, kind === 'text' ? to : from);
  }

  get text(): string {
    return this.data.toString();
  }

  get count(): number {
    const { kind, from, to } = this.#head;
    return kind === 'count' ? this.#bytes.subarray(from, to).reduce((sum, byte) => sum * 256 + byte, 0) : 0;
  }

  get items(): readonly PackedValue[] {
    return this.#head.kind === 'list' ? PackedValue.readAll(this.#bytes, this.#head.to) : [];
  }

  get fields(): ReadonlyMap<string, PackedValue> {
    this.#fields ??= new Map(this.#pairs().map(([key, value]) => [key.text, value]));
    return this.#fields;
  }

  get isEmpty(): boolean {
    return this.normalize().length === 0;
  }

  field(name: string): PackedValue {
    return this.fields.get(name) ?? new PackedValue(NIL);
  }

  /**
   * Bytes that are equal for equal values, however a server has written them. Go writes maps in any order, and each
   * version adds fields, which are empty in older data. Empty for an empty value.
   */
  normalize(depth = 0): Buffer {
    const { kind, from, to } = this.#head;
    if (kind === 'nil') return Buffer.alloc(0);
    if (kind === 'text') return this.data;
    if (kind === 'count') return Buffer.from(this.#bytes.toString('hex', from, to).replace(/^0+/, ''));
    if (kind === 'other' || depth === DEEPEST) return this.#bytes;
    const digest = (value: PackedValue) => {
      const bytes = value.normalize(depth + 1);
      return bytes.length === 0 ? '' : hash('sha256', bytes);
    };
    const pairs = this.#pairs().map(([key, value]) => [digest(key), digest(value)]);
    const parts =
      kind === 'list' ? this.items.map((item) => [digest(item)]) : pairs.filter(([, value]) => value).sort();
    return Buffer.from(parts.map((part) => `${part};`).join(''));
  }

  #pairs(): (readonly [key: PackedValue, value: PackedValue])[] {
    const values = this.#head.kind === 'map' ? PackedValue.readAll(this.#bytes, this.#head.to) : [];
    return values.flatMap((key, at) => (at % 2 === 0 ? [[key, values[at + 1]!] as const] : []));
  }
}
