/** Tries inputs on which a parser once failed, and some changed ones for each parser. `make fuzz` tries many more. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { Chance } from '../soak/random.ts';
import { mutate } from './mutate.ts';
import { parsers } from './parsers.ts';
import type { Target } from './target.ts';

const targets = new Map<string, Target>();
for (const name of Object.keys(parsers))
  targets.set(name, ((await import(`./targets/${name}.ts`)) as { target: Target }).target);
afterAll(async () => {
  for (const target of targets.values()) await target.close?.();
});

test('every target is in the list, and every parser has one', () => {
  const files = readdirSync(join(import.meta.dirname, 'targets')).map((file) => file.replace(/\.ts$/, ''));
  expect(files.sort()).toEqual(Object.keys(parsers).sort());
});

test('the files that guide the search exist', () => {
  const root = join(import.meta.dirname, '../../..');
  const missing = Object.values(parsers)
    .flat()
    .filter((place) => !existsSync(join(root, place)));
  expect(missing).toEqual([]);
});

describe.each([...targets])('%s', (name, target) => {
  test('accepts an input that once made it fail', async () => {
    const folder = join(import.meta.dirname, 'found', name);
    for (const file of existsSync(folder) ? readdirSync(folder) : [])
      await expect([file, await target.take(readFileSync(join(folder, file)))]).toEqual([file, undefined]);
  });

  test('accepts good input, and refuses changed input in the way that callers expect', async () => {
    const seeds = await target.seeds();
    const chance = new Chance(31);
    const words = (target.words ?? []).map((word) => Buffer.from(word, 'latin1'));
    for (const seed of seeds) await target.take(seed);
    for (let left = 150; left > 0; left--) {
      const input = mutate(chance.pick(seeds), chance, seeds, words);
      await target.take(input).catch((error: unknown) => {
        throw new Error(`falls over ${input.toString('base64')}`, { cause: error });
      });
    }
  });
});
