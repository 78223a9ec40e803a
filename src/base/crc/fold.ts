/**
 * Shortens bytes to two kilobytes that have the same CRC, several times faster than a table reads them.
 *
 * A CRC is the remainder of a division by a polynomial. Dividing by a multiple of that polynomial first does not change
 * the remainder. If the multiple has few terms, that division takes only a few XORs for each bit. A polynomial's square
 * has the same terms with doubled exponents. So after six squarings, the same XORs work on 64 bits at once.
 */

/** Node's types leave it out, since browsers have it as well. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array<ArrayBuffer>) => object;
  readonly Instance: new (module: object) => { readonly exports: Readonly<Record<string, unknown>> };
};

const wordBytes = 8;
/** Stays in the processor's fastest cache. */
const pieceBytes = 16_384;
/** Fewer bytes are not worth folding. */
export const foldedFrom = 8_192;

/**
 * Gets at least `foldedFrom` bytes, and the register of a reflected CRC before them. From a register of zero, the
 * result leads to the same one as these bytes. It is valid until the next call.
 */
export type Fold = (register: bigint, bytes: Uint8Array) => Uint8Array;

/** `exponents`: the terms of a multiple of the CRC's polynomial, the highest first. */
export function foldBy([degree, ...others]: readonly [number, ...number[]]): Fold {
  /**
   * How far a word reaches: it changes words up to this many bytes after it. The memory begins with the last words that
   * were eliminated.
   */
  const reach = degree * wordBytes;
  /** Made when it is first needed, which in most processes is never. */
  let made: Machine | undefined;
  return (register, bytes) => {
    made ??= machineOf(others.map((exponent) => exponent * wordBytes));
    const { memory, words, add } = made;
    const end = bytes.length - reach;
    memory.fill(0, 0, reach);
    for (let at = 0; at < end; at += pieceBytes) {
      const piece = bytes.subarray(at, Math.min(at + pieceBytes, end));
      memory.set(piece, reach);
      if (at === 0) words.setBigUint64(reach, words.getBigUint64(reach, true) ^ register, true);
      add(piece.length, reach);
      memory.copyWithin(0, piece.length, piece.length + reach);
    }
    // The last bytes are not eliminated, so they must not change each other.
    memory.fill(0, reach, 2 * reach);
    memory.set(bytes.subarray(end), 2 * reach);
    add(reach, 2 * reach);
    return memory.subarray(2 * reach, 3 * reach);
  };
}

interface Machine {
  readonly memory: Uint8Array;
  readonly words: DataView;
  readonly add: (length: number, into: number) => void;
}

/** Encodes a length or an offset. Seven bits of each byte count. */
const unsigned = (value: number): number[] => (value < 128 ? [value] : [(value & 127) | 128, ...unsigned(value >> 7)]);

/**
 * JavaScript has no fast numbers of 64 bits. So this is WebAssembly, in its binary format, for
 *
 *     add(length, into):
 *       for (at = 0; at < length; at += 8) word[into + at] ^= word[at + offsets[0]] ^ word[at + offsets[1]] ^ …
 *
 * It uses no vector instructions, since the default processors of some virtual machines lack them.
 */
function machineOf(offsets: readonly number[]): Machine {
  const i32 = 0x7f;
  const nothing = 0x40;
  const end = 0x0b;
  const length = 0;
  const into = 1;
  const at = 2;
  const get = (local: number) => [0x20, local];
  const step = (local: number) => [...get(local), 0x41, wordBytes, 0x6a, 0x21, local];
  const load = (local: number, offset: number) => [...get(local), 0x29, 3, ...unsigned(offset)];
  const code = [
    ...[1, 1, i32, 0x03, nothing], // one local variable; a loop
    ...[...get(into), ...load(into, 0)],
    ...offsets.flatMap((offset) => [...load(at, offset), 0x85]), // XOR
    ...[0x37, 3, 0], // stores the word
    ...[...step(into), ...step(at)],
    ...[...get(at), ...get(length), 0x49, 0x0d, 0, end, end], // again while at < length
  ];
  const section = (id: number, ...content: number[]) => [id, ...unsigned(content.length), ...content];
  const text = (value: string) => [value.length, ...new TextEncoder().encode(value)];
  const bytes = Uint8Array.of(
    ...[0, ...new TextEncoder().encode('asm'), 1, 0, 0, 0],
    ...section(1, 1, 0x60, 2, i32, i32, 0), // the function's type
    ...section(3, 1, 0),
    ...section(5, 1, 1, 1, 1), // a memory of 64 KiB
    ...section(7, 2, ...text('add'), 0, 0, ...text('memory'), 2, 0),
    ...section(10, 1, ...unsigned(code.length), ...code),
  );
  const { add, memory } = new WebAssembly.Instance(new WebAssembly.Module(bytes)).exports;
  const { buffer } = memory as { readonly buffer: ArrayBuffer };
  return { memory: new Uint8Array(buffer), words: new DataView(buffer), add: add as Machine['add'] };
}
