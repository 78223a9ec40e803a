import { expect, test } from '@jest/globals';
import { countSurvivors, findLoss } from '../../../../src/tools/plugin/history/lost-keys.ts';
import { selectPutBacks } from '../../../../src/tools/plugin/history/put-back-selections.ts';
import { Chance } from '../../../stress/soak/random.ts';
import { play } from './played-history.ts';

const names = (some: readonly { key: string }[]) =>
  some
    .map(({ key }) => key)
    .sort()
    .join('');

test.each([
  ['one request', ['+a +b', '+a', '-a -b'], [3, 'ab', '', '']],
  ['a loop', ['+a +b +c', '+c', '-a', '-b', '-c'], [3, 'abc', '', '']],
  ['a loop, and a change during it', ['+a +b +c +d', '-a -b', '+d', '-c', '-d'], [2, 'abc', 'd', '']],
  ['a queue beside it', ['+a +b', '+x', '-x', '-a -b', '+y', '-y'], [3, 'abx', '', 'y']],
  [
    'a loop, and a queue that is as deep as its first step',
    ['+a +b', '+b', '-a', '+x', '-x', '-b'],
    [3, 'ab', '', 'x'],
  ],
  ['a lease', ['+a ~x ~y', '-a', '-x -y'], [2, 'a', '', '']],
  ['a key that exists again', ['+a +b', '-a -b', '+b'], [2, 'a', '', '']],
  ['only leases', ['~a', '-a'], undefined],
])('the revision for a deletion by %s', async (_, steps, expected) => {
  const loss = await findLoss(play(steps).history, { prefix: '', from: 1, to: 99 });
  expect(loss && [loss.revision, names(loss.current), names(loss.older), names(loss.lacking)]).toEqual(expected);
});

test('no revision has more lost keys with their last values, and the counts are true', async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const chance = new Chance(seed);
    const drawWord = () => chance.pick(['+', '+', '-', '-', '~']) + chance.pick([...'abcdefgh']);
    const steps = Array.from({ length: 30 }, drawWord);
    const oldest = 1 + chance.below(10);
    const { history, states, records } = play(steps, oldest);
    const span = { prefix: '', from: oldest + 1 + chance.below(5), to: 20 + chance.below(12) };
    const lost = [...'abcdefgh']
      .filter((key) =>
        records.some(
          (one) => one.key === key && one.isDeletion && one.revision >= span.from && one.revision <= span.to,
        ),
      )
      .map((key) => records.findLast((one) => one.key === key && !one.isDeletion)!)
      .filter(({ key, lease }) => lease === '0' && !states.at(-1)!.has(key));
    const currentAt = (state: Map<string, object>) => lost.filter((last) => state.get(last.key) === last);
    const loss = await findLoss(history, span);
    expect(loss?.current.length ?? 0).toBe(Math.max(...states.slice(oldest).map((state) => currentAt(state).length)));
    if (!loss) continue;
    const state = states[loss.revision]!;
    expect([loss.revision >= oldest, names(loss.current)]).toEqual([true, names(currentAt(state))]);
    expect(names(loss.lacking)).toBe(names(lost.filter(({ key }) => state.get(key)?.lease !== '0')));
    expect(loss.current.length + loss.older.length + loss.lacking.length).toBe(lost.length);
  }
});

test('the keys of a snapshot that are left after a compaction', async () => {
  expect(await countSurvivors(play(['+a +b +c ~x', '-a +b +d', '-b'], 3).history, 2)).toBe(2);
});

const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}${at}`);

test.each<[string, string[], string[], unknown]>([
  ['a few keys', ['/a', 'b'], [], [{ names: ['/a', 'b'] }]],
  ['a common prefix', numbered('/shop/', 12), numbered('/other/', 30), [{ prefix: '/shop/' }]],
  ['no common prefix', [...numbered('a/', 6), ...numbered('b/', 6)], [], [{ prefix: 'a/' }, { prefix: 'b/' }]],
  [
    'too many other keys below it',
    [...numbered('/a/', 6), ...numbered('/b/', 6)],
    numbered('/c/', 9),
    [{ prefix: '/a/' }, { prefix: '/b/' }],
  ],
  ['keys that are no text', numbered('/bin/\x00', 6), [], [{ prefix: '/bin/' }]],
  ['such keys without a prefix', numbered('\xff', 6), [], undefined],
  ['too many prefixes', [...'abcdefghijklmnopq'], [], undefined],
])('the put-backs for %s, with a limit of 20 keys', async (_, lost, others, expected) => {
  const { history } = play([[...lost, ...others].map((key) => `+${key}`).join(' ')]);
  expect(await selectPutBacks(history, 2, lost, undefined, { keys: 20, nameBytes: 1000 })).toEqual(expected);
});

test('keys beyond the limit are split into put-backs that each stay within it', async () => {
  const lost = numbered('/shop/', 100);
  const { history } = play([lost.map((key) => `+${key}`).join(' ')]);
  const selections = await selectPutBacks(history, 2, lost, undefined, { keys: 20, nameBytes: 1000 });
  const parts = selections!.map(({ prefix, names }) => names ?? lost.filter((key) => key.startsWith(prefix!)));
  expect(parts.flat().sort()).toEqual(lost.sort());
  expect(Math.max(...parts.map((part) => part.length))).toBe(11);
});
