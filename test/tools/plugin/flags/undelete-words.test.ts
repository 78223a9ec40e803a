import { expect, test } from '@jest/globals';
import { faultIn } from '../../../../src/api/check-schema.ts';
import { objectsTarget } from '../../../../src/api/put-back.ts';
import { UsageError } from '../../../../src/tools/plugin/flags/flag.ts';
import { parseUndeletion } from '../../../../src/tools/plugin/flags/undelete-words.ts';
import { Chance } from '../../../stress/soak/random.ts';

const now = Date.parse('2026-12-22T15:00:00Z');
const pieces = ['ns', 'namespace', 'deploy', 'cm', 'shop', 'Web', 'a.b', '/', '/', ',', ' ', '', 'é', '-', '\n'];
const moments = ['5m', '2h', '14:02', '6', '0', '', 'undo', 'never', '2026-12-22T14:03Z', '99999999999999999999'];

test('any words are refused as a usage error, or give a target that the API takes and that has a selector', () => {
  const chance = new Chance(47);
  const some = <T>(most: number, make: () => T) => Array.from({ length: chance.below(most + 1) }, make);
  const word = () =>
    chance.pick([`${chance.pick(pieces)}/${chance.pick(pieces)}`, some(3, () => chance.pick(pieces)).join('')]);
  const maybe = (name: string, choices: string[]) => (chance.below(4) === 0 ? { [name]: chance.pick(choices) } : {});
  let accepted = 0;
  for (let round = 0; round < 5_000; round++) {
    const words = some(2, word);
    const flags = {
      ...maybe('in', pieces),
      ...maybe('since', moments),
      ...maybe('until', moments),
      ...maybe('at', moments),
    };
    let parsed: ReturnType<typeof parseUndeletion>;
    try {
      parsed = parseUndeletion(words, flags, now);
    } catch (error) {
      expect([words, flags, error]).toEqual([words, flags, expect.any(UsageError)]);
    }
    if (parsed === undefined) continue;
    accepted++;
    const fault = faultIn(objectsTarget, { clusterName: 'demo', ...parsed.selection }, 'objects');
    expect([words, flags, fault, Object.keys(parsed.selection).length > 0]).toEqual([words, flags, undefined, true]);
  }
  expect(accepted).toBeGreaterThan(200);
});

test.each([
  [undefined, '2026-12-22T15:00:04Z'],
  ['2026-12-22T15:00:00Z', '2026-12-22T15:00:04Z'],
  ['2026-12-22T14:59:00Z', '2026-12-22T14:59:00Z'],
])('--until %s ends at %s: a period until now includes the next poll of the operator', (until, deletedUntil) => {
  expect(parseUndeletion([], { since: '6', until }, now)?.selection).toEqual({ deletedUntil });
});
