import { expect, test } from '@jest/globals';
import { sayOnce } from '../../../../src/tools/plugin/inspect/say-once.ts';
import { Chance } from '../../../stress/soak/random.ts';

const long = 'the disk holds no data of this member';

test.each([
  [`c-2: ${long}. It does not start empty, to lose nothing. Wait`, 'c-2: as above. Wait'],
  [`c-0 is lost (it ended: ${long}): it is replaced`, 'c-0 is lost (it ended: as above): it is replaced'],
  [`Wait. ${long}:`, 'Wait. As above:'],
  ['c-1: it is down', 'c-1: it is down'],
])('after a first text, "%s" becomes "%s"', (text, shown) => {
  const once = sayOnce();
  once(`c-0: it is down: ${long}. It does not start empty, to lose nothing`);
  expect(once(text)).toBe(shown);
});

test.each([
  [`${long} (1 of 3)`, 'as above'],
  [`${long} (c-0: it is down)`, `${long} (c-0: it is down)`],
  [`c-0 is lost (c-1: no answer), and ${long}`, `c-0 is lost (c-1: no answer), and ${long}`],
])('a repeat of "%s" leaves no single bracket', (text, shown) => {
  const once = sayOnce();
  once(text);
  expect(once(text)).toBe(shown);
});

test('a text without a long repeat stays as it is', () => {
  const chance = new Chance(1);
  for (let round = 0; round < 2000; round++) {
    const text = Array.from({ length: chance.below(12) }, () => chance.pick([...'a.:;) \n'])).join('');
    expect(sayOnce()(text)).toBe(text);
  }
});
