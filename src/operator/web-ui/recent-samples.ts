/** Keys, size, lag and leader of each cluster over the last hours, in the operator's memory. */
import type { Key } from '../../kube/objects.ts';
import type { Sample } from '../screens/web-ui-answers.ts';

export const SAMPLE_MS = 60_000;
export const HISTORY_MS = 6 * 3_600_000;

/** A sample has five words: its minute, the size, the lag, the number of the leader's name, and the keys. */
const WORDS = 5;
const UNKNOWN = 2 ** 32 - 1;
/** Up to here, a size counts bytes, so that a small cluster's line is exact. Above, it counts KiB, to fit a word. */
const MAX_EXACT = 2 ** 31;
const scaleExcess = (size: number | undefined, by: number) =>
  size && size > MAX_EXACT ? MAX_EXACT + Math.floor((size - MAX_EXACT) * by) : size;

interface Series {
  /** Only samples that differ from the one before, so a cluster at rest has one. At most 360 of them take 7 KB. */
  readonly words: Uint32Array;
  /** Each member that has led. */
  readonly leaders: readonly string[];
}

const wordOf = (value: number | undefined) => (value === undefined ? UNKNOWN : Math.min(UNKNOWN - 1, value));
const known = (word: number | undefined) => (word === UNKNOWN ? undefined : word);

export class RecentSamples {
  readonly #series = new Map<Key, Series>();

  add(key: Key, { time, sizeBytes, lag, leader, keys }: Sample): void {
    const { words, leaders: before } = this.#series.get(key) ?? { words: new Uint32Array(), leaders: [] };
    const leaders = leader === undefined || before.includes(leader) ? before : [...before, leader];
    const leads = leader === undefined ? undefined : leaders.indexOf(leader);
    const next = [scaleExcess(sizeBytes, 1 / 1024), lag, leads, keys].map(wordOf);
    if (next.every((word, at) => word === words[words.length - next.length + at])) return;
    const minute = Math.floor(time / SAMPLE_MS);
    let end = words.length;
    // The clock may have been set back.
    while (end > 0 && words[end - WORDS]! >= minute) end -= WORDS;
    const kept = words.subarray(Math.min(end, firstIn(words, time)), end);
    const grown = new Uint32Array(kept.length + WORDS);
    grown.set(kept);
    grown.set([minute, ...next], kept.length);
    this.#series.set(key, { words: grown, leaders });
  }

  /** The samples that count in the hours until `now`. The first one may be older than these. */
  of(key: Key, now: number): Sample[] {
    const { words = new Uint32Array(), leaders = [] } = this.#series.get(key) ?? {};
    const samples: Sample[] = [];
    for (let at = firstIn(words, now); at < words.length; at += WORDS) {
      const time = words[at]! * SAMPLE_MS;
      const sizeBytes = scaleExcess(known(words[at + 1]), 1024);
      samples.push({
        time,
        sizeBytes,
        lag: known(words[at + 2]),
        leader: leaders[words[at + 3]!],
        keys: known(words[at + 4]),
      });
    }
    return samples;
  }

  forget(key: Key): void {
    this.#series.delete(key);
  }
}

/** Where the oldest sample begins that still counts. */
function firstIn(words: Uint32Array, now: number): number {
  let at = 0;
  while (at + WORDS < words.length && words[at + WORDS]! * SAMPLE_MS <= now - HISTORY_MS) at += WORDS;
  return at;
}
