/** Changes inputs as damage, typing errors and other programs do. The same random numbers give the same changes. */
import type { Chance } from '../soak/random.ts';

export const MAX_BYTES = 64 * 1024;
/** Numbers at which lengths, counts and signs often go wrong. */
const edges = [0, 1, 0x7f, 0x80, 0xff, 0x7fff, 0x8000, 0xffff, 0x7fffffff, 0x80000000, 0xffffffff];

type Change = (input: Buffer, chance: Chance, others: readonly Buffer[], words: readonly Buffer[]) => Buffer;

const between = (chance: Chance, input: Buffer): readonly [from: number, to: number] => {
  const from = chance.below(input.length + 1);
  return [from, Math.min(input.length, from + 1 + chance.below(chance.pick([4, 32, 512])))];
};

/** Replaces one byte by the result of `change`. */
function withByte(input: Buffer, chance: Chance, change: (byte: number) => number): Buffer {
  const copy = Buffer.from(input);
  const at = chance.below(copy.length);
  if (at < copy.length) copy[at] = change(copy[at]!);
  return copy;
}

/** Replaces one, two or four bytes by one of these numbers. */
function withEdge(input: Buffer, chance: Chance): Buffer {
  const copy = Buffer.from(input);
  const size = Math.min(copy.length, chance.pick([1, 2, 4]));
  if (size === 0) return copy;
  const value = chance.pick(edges) % 2 ** (8 * size);
  const at = chance.below(copy.length - size + 1);
  if (chance.below(2) === 0) copy.writeUIntLE(value, at, size);
  else copy.writeUIntBE(value, at, size);
  return copy;
}

const changes: readonly Change[] = [
  (input, chance) => withByte(input, chance, (byte) => byte ^ (1 << chance.below(8))),
  (input, chance) => withByte(input, chance, () => chance.below(256)),
  (input, chance) => withByte(input, chance, (byte) => byte + chance.below(33) - 16),
  withEdge,
  (input, chance) => {
    const [from, to] = between(chance, input);
    return Buffer.concat([input.subarray(0, from), input.subarray(to)]);
  },
  (input, chance) => {
    const [from, to] = between(chance, input);
    const part = input.subarray(from, to);
    const times = chance.pick([1, 1, 2, 50]);
    return Buffer.concat([input.subarray(0, to), ...Array.from({ length: times }, () => part), input.subarray(to)]);
  },
  (input, chance, others) => {
    const other = chance.pick(others);
    const [from, to] = between(chance, other);
    const at = chance.below(input.length + 1);
    return Buffer.concat([
      input.subarray(0, at),
      other.subarray(from, to),
      input.subarray(at + chance.below(2) * (to - from)),
    ]);
  },
  (input, chance, others) => {
    const other = chance.pick(others);
    return Buffer.concat([
      input.subarray(0, chance.below(input.length + 1)),
      other.subarray(chance.below(other.length + 1)),
    ]);
  },
  (input, chance, _, words) => {
    if (words.length === 0) return input;
    const word = chance.pick(words);
    const at = chance.below(input.length + 1);
    return Buffer.concat([input.subarray(0, at), word, input.subarray(at + chance.below(2) * word.length)]);
  },
  (input, chance) => input.subarray(0, chance.below(input.length + 1)),
];

/** Makes one to eight changes, one after another. */
export function mutate(input: Buffer, chance: Chance, others: readonly Buffer[], words: readonly Buffer[]): Buffer {
  let result = input;
  for (let left = 2 ** chance.below(4); left > 0; left--) result = chance.pick(changes)(result, chance, others, words);
  return result.subarray(0, MAX_BYTES);
}
