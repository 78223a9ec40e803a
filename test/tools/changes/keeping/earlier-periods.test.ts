import { expect, test } from '@jest/globals';
import { listEarlierPeriods } from '../../../../src/tools/changes/keeping/assess-folder.ts';
import { baseOf, folder, objectOf, prefix } from './names.ts';

const whole = [objectOf(2, 4, 20), objectOf(5, 9, 30)];
const broken = [...whole, objectOf(20, 22, 50), objectOf(23, 25, 70)];

test.each([
  ['is whole', whole, [baseOf(1, 10)], ['10-30']],
  ['has lost its first snapshot', whole, [baseOf(4, 21)], ['21-30']],
  ['has no snapshot', whole, [], []],
  ['has an open gap', broken, [baseOf(1, 10)], ['10-30']],
  ['has a closed gap', broken, [baseOf(1, 10), baseOf(22, 55)], ['10-30', '55-70']],
  ['was never written to', [objectOf(2, 1, 20)], [baseOf(1, 10)], []],
  ['continues beside this one', [...whole, objectOf(10, 11, 200)], [baseOf(1, 10)], []],
])('the moments of an earlier history that %s', (_, links, bases, periods) => {
  const own = `${prefix}c2/`;
  const folders = new Map([
    [folder, links],
    [own, [objectOf(1001, 1000, 100)]],
  ]);
  expect(listEarlierPeriods(own, folders, bases, new Map()).map(({ from, until }) => `${from}-${until}`)).toEqual(
    periods,
  );
});
