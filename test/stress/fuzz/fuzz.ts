/**
 * Tries changed inputs on a parser, and keeps those that take a new path through it. This runs in a thread, which may
 * hang or die.
 */
import { Chance } from '../soak/random.ts';
import { counts } from './counts.ts';
import { mutate } from './mutate.ts';
import type { Target } from './target.ts';

export interface Setting {
  readonly seed: number;
  readonly untilMs: number;
  /** Inputs that earlier runs kept. */
  readonly known: readonly Uint8Array[];
  /** The current input, which stays readable if this thread hangs or dies: its number, its length, and its bytes. */
  readonly trying: SharedArrayBuffer;
}

export interface Report {
  readonly tried: number;
  readonly kept: readonly Uint8Array[];
  readonly failure?: { readonly input: Uint8Array; readonly why: string };
}

/** For each file, how often each branch was taken. */
type Counted = Readonly<Record<string, { readonly b: Record<string, number[]>; readonly s: Record<string, number> }>>;

/** The paths through the parser so far. For each counter, the orders of magnitude that it has had after an input. */
class Ways {
  readonly #counters: { readonly of: number[] | Record<string, number>; readonly at: string; seen: number }[] = [];

  constructor(counted: Counted) {
    for (const { b, s } of Object.values(counted)) {
      for (const branches of Object.values(b))
        for (const at of branches.keys()) this.#counters.push({ of: branches, at: String(at), seen: 0 });
      for (const at of Object.keys(s)) this.#counters.push({ of: s, at, seen: 0 });
    }
  }

  /** Whether the last input took a new path. Resets the counters. */
  isNew(): boolean {
    let isNew = false;
    for (const counter of this.#counters) {
      const of = counter.of as Record<string, number>;
      const count = of[counter.at]!;
      if (count === 0) continue;
      of[counter.at] = 0;
      const order = 1 << (32 - Math.clz32(count));
      if ((counter.seen & order) !== 0) continue;
      counter.seen |= order;
      isNew = true;
    }
    return isNew;
  }
}

export async function fuzz(target: Target, { seed, untilMs, known, trying }: Setting): Promise<Report> {
  const chance = new Chance(seed);
  const words = (target.words ?? []).map((word) => Buffer.from(word, 'latin1'));
  const [state, bytes] = [new Int32Array(trying, 0, 2), new Uint8Array(trying, 8)];
  let rejected: unknown;
  process.on('unhandledRejection', (error) => {
    rejected ??= error;
  });
  const begin = [...(await target.seeds()), ...known.map((one) => Buffer.from(one))];
  const ways = new Ways((globalThis as Record<string, unknown>)[counts] as Counted);
  ways.isNew();
  const corpus: Buffer[] = [];
  const kept: Buffer[] = [];
  let tried = 0;
  try {
    while (Date.now() < untilMs) {
      const isFirst = tried < begin.length;
      const input = isFirst ? begin[tried]! : mutate(chance.pick(corpus), chance, corpus, words);
      bytes.set(input.subarray(0, bytes.length));
      state[1] = input.length;
      Atomics.add(state, 0, 1);
      tried++;
      try {
        await target.take(input);
        if (rejected !== undefined) throw rejected;
      } catch (error) {
        return { tried, kept, failure: { input, why: (error as Error).stack ?? String(error) } };
      }
      const isNew = ways.isNew();
      if (!isNew && !isFirst) continue;
      corpus.push(input);
      if (!isFirst) kept.push(Buffer.from(input));
    }
    return { tried, kept };
  } finally {
    await target.close?.();
  }
}
