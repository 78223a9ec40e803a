/**
 * Sorts many keys as numbers, a few characters at a time. A usual sort visits each key about twenty times, and waits
 * for the memory at each visit.
 */
import type { Key } from './types.ts';

/** A character, or the end of the key. */
const BASE = 257;
/** So few keys stay in the processor's cache. */
const FEW = 12;

/** The places of the keys, in the order of the keys. All keys must differ. */
export function sortKeys(keys: readonly Key[]): Uint32Array {
  const order = new Uint32Array(keys.length).map((_, place) => place);
  if (keys.every((key, place) => place === 0 || keys[place - 1]! < key)) return order;
  const memory = new Float64Array(keys.length);
  // Each number has as many characters as fit, and then the key's place.
  const characters = Math.floor(Math.log(2 ** 52 / keys.length) / Math.log(BASE));
  // The keys of a run agree in their first `depth` characters.
  const runs = [{ places: order, depth: 0 }];
  for (let run = runs.pop(); run; run = runs.pop()) {
    const { places, depth } = run;
    const begin = measureShared(keys, places, depth);
    const numbers = memory.subarray(0, places.length);
    for (let n = 0; n < places.length; n++)
      numbers[n] = readWord(keys[places[n]!]!, begin, begin + characters) * keys.length + places[n]!;
    numbers.sort();
    for (let n = 0; n < places.length;) {
      const [first, word] = [n, numbers[n]! - (numbers[n]! % keys.length)];
      for (; n < places.length && numbers[n]! < word + keys.length; n++) places[n] = numbers[n]! - word;
      if (n - first > FEW) runs.push({ places: places.subarray(first, n), depth: begin + characters });
      else sortFew(keys, places, first, n);
    }
  }
  return order;
}

function sortFew(keys: readonly Key[], places: Uint32Array, from: number, to: number): void {
  for (let n = from + 1; n < to; n++) {
    const place = places[n]!;
    let at = n;
    for (; at > from && keys[places[at - 1]!]! > keys[place]!; at--) places[at] = places[at - 1]!;
    places[at] = place;
  }
}

/** How many first characters these keys share. */
function measureShared(keys: readonly Key[], places: Uint32Array, known: number): number {
  const first = keys[places[0]!]!;
  let shared = first.length;
  for (let n = 1; n < places.length && shared > known; n++) {
    const key = keys[places[n]!]!;
    let at = known;
    while (at < shared && at < key.length && key.charCodeAt(at) === first.charCodeAt(at)) at++;
    shared = at;
  }
  return shared;
}

function readWord(key: Key, begin: number, end: number): number {
  let word = 0;
  for (let at = begin; at < end; at++) word = word * BASE + (at < key.length ? key.charCodeAt(at) + 1 : 0);
  return word;
}
