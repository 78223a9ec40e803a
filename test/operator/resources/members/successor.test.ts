import { expect, test } from '@jest/globals';
import { chooseAnySuccessor, chooseSuccessor } from '../../../../src/operator/resources/members/successor.ts';

const member = (name: string, appliedIndex: number, goesSoon = false) => ({ name, status: { appliedIndex }, goesSoon });

test.each([
  ['the first by name', [member('b', 5), member('a', 5)], [], 'a', 'a'],
  ['the one that has applied most', [member('a', 5), member('b', 6)], [], 'b', 'b'],
  ['one that stays, even if it lags', [member('a', 9, true), member('b', 5)], [], 'b', 'b'],
  ["one with the majority's data, even if it goes", [member('a', 9), member('b', 5, true)], ['a'], 'b', 'b'],
  ['an odd one only if the leader has to stop', [member('a', 9)], ['a'], undefined, 'a'],
])('the next leader is %s', (_, candidates, odd, byChoice, byNeed) => {
  expect([chooseSuccessor(candidates, odd)?.name, chooseAnySuccessor(candidates, odd).name]).toEqual([
    byChoice,
    byNeed,
  ]);
});
