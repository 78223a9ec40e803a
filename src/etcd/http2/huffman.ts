/** HPACK’s Huffman code, in which most clients write the values of headers (RFC 7541 §5.2, appendix B). */

/**
 * The length in bits of each byte's code; the last one is for the end of a text. The codes follow from their lengths:
 * shorter ones come first, and those of one length are in the order of their bytes.
 */
const lengths = [
  [13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28],
  [28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15],
  [6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6],
  [15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20],
  [20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23],
  [24, 22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22],
  [22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27],
  [24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26],
  [26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30],
].flat();
const endOfText = 256;

/** Two entries for each node of the tree: where a 0 and a 1 lead. A negative one is the complement of a byte. */
let tree: Int16Array | undefined;

function growTree(): Int16Array {
  const knots: number[] = [0, 0];
  const order = lengths
    .map((length, byte) => ({ length, byte }))
    .sort((a, b) => a.length - b.length || a.byte - b.byte);
  let code = 0;
  let before = 0;
  for (const { length, byte } of order) {
    code <<= length - before;
    before = length;
    let knot = 0;
    for (let bit = length - 1; bit > 0; bit--) {
      const at = knot + ((code >>> bit) & 1);
      if (knots[at] === 0) {
        knots[at] = knots.length;
        knots.push(0, 0);
      }
      knot = knots[at]!;
    }
    knots[knot + (code & 1)] = ~byte;
    code++;
  }
  return Int16Array.from(knots);
}

/** Undefined when the bytes are not valid in this code. */
export function decodeHuffman(bytes: Uint8Array): string | undefined {
  // Made only when it is needed: V8 may optimise `growTree`, and keeps 5 MiB for that.
  tree ??= growTree();
  let text = '';
  let knot = 0;
  /** Bits since the last decoded byte, and whether all of them are 1, as the padding at the end must be. */
  let bits = 0;
  let areOnes = true;
  for (const byte of bytes) {
    for (let at = 7; at >= 0; at--) {
      const bit = (byte >>> at) & 1;
      const next = tree[knot + bit]!;
      bits++;
      areOnes &&= bit === 1;
      if (next >= 0) {
        knot = next;
        continue;
      }
      if (~next === endOfText) return undefined;
      text += String.fromCharCode(~next);
      [knot, bits, areOnes] = [0, 0, true];
    }
  }
  return bits < 8 && areOnes ? text : undefined;
}
