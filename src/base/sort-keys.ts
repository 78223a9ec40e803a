/**
 * Sorts many keys as numbers, a few bytes at a time. A sort by comparisons reads the long beginnings that keys share
 * again and again, and waits for the memory each time.
 */

/** A byte of the key at this place, or -1 beyond its end. */
export type ByteAt = (place: number, at: number) => number;

/** A byte, or the end of the key. */
const BASE = 257;
/** The most keys that are sorted by comparisons. They stay in the processor's cache. */
const FEW = 12;
/** Of the bytes that all keys of a run share. Without a limit, long keys could be read again for each run. */
const MAX_SKIPPED = 32;

/** The places of the keys, in the order of their bytes. Equal keys keep their order. */
export function sortKeys(count: number, byteAt: ByteAt): Uint32Array {
  const order = new Uint32Array(count).map((_, place) => place);
  if (order.every((place) => place === 0 || compareKeys(byteAt, place - 1, place) <= 0)) return order;
  const memory = new Float64Array(count);
  // Each number has as many bytes as fit, and then the key's place.
  const wordBytes = Math.floor(Math.log(2 ** 52 / count) / Math.log(BASE));
  // The keys of a run agree in their first `depth` bytes.
  const runs = [{ places: order, depth: 0 }];
  for (let run = runs.pop(); run; run = runs.pop()) {
    const { places } = run;
    let begin = run.depth + MAX_SKIPPED;
    for (let n = 1; n < places.length && begin > run.depth; n++)
      begin = findDifference(byteAt, places[0]!, places[n]!, run.depth, begin);
    const depth = begin + wordBytes;
    const numbers = memory.subarray(0, places.length);
    for (let n = 0; n < places.length; n++)
      numbers[n] = readWord(byteAt, places[n]!, begin, depth) * count + places[n]!;
    numbers.sort();
    for (let n = 0; n < places.length;) {
      const [first, least] = [n, numbers[n]! - (numbers[n]! % count)];
      for (; n < places.length && numbers[n]! < least + count; n++) places[n] = numbers[n]! - least;
      const haveEnded = (least / count) % BASE === 0;
      if (n - first === 1 || haveEnded) continue;
      if (n - first > FEW) runs.push({ places: places.subarray(first, n), depth });
      else sortFew(byteAt, places.subarray(first, n), depth);
    }
  }
  return order;
}

function sortFew(byteAt: ByteAt, places: Uint32Array, depth: number): void {
  for (let n = 1; n < places.length; n++) {
    const place = places[n]!;
    let hole = n;
    for (; hole > 0 && compareKeys(byteAt, places[hole - 1]!, place, depth) > 0; hole--)
      places[hole] = places[hole - 1]!;
    places[hole] = place;
  }
}

/** `depth`: they agree in that many first bytes. */
export function compareKeys(byteAt: ByteAt, a: number, b: number, depth = 0): number {
  const at = findDifference(byteAt, a, b, depth, Number.POSITIVE_INFINITY);
  return byteAt(a, at) - byteAt(b, at);
}

/** Where two keys first differ or end, or else `to`. */
function findDifference(byteAt: ByteAt, a: number, b: number, from: number, to: number): number {
  let at = from;
  for (; at < to; at++) {
    const byte = byteAt(a, at);
    if (byte < 0 || byte !== byteAt(b, at)) break;
  }
  return at;
}

function readWord(byteAt: ByteAt, place: number, from: number, to: number): number {
  let word = 0;
  for (let at = from; at < to; at++) word = word * BASE + byteAt(place, at) + 1;
  return word;
}
