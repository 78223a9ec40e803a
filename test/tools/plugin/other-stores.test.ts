import { expect, test } from '@jest/globals';
import { adviseOtherStores } from '../../../src/tools/plugin/other-stores.ts';
import { condition, snapshotOf } from '../../operator/resources/objects.ts';

const day = (number: number) => Date.UTC(2026, 10, number);

function takenIn(storeName: string, number: number, clusterName = 'c') {
  const time = new Date(day(number)).toISOString();
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  return snapshotOf(
    'n',
    { clusterName, storeName },
    { conditions, startTime: time, completionTime: time, revision: number },
  );
}

test.each([
  [{ time: day(2) }, ['old']],
  [{ revision: 2 }, ['old']],
  [{}, ['old']],
  [{ time: day(6) }, []],
  [{ revision: 6 }, []],
])('after a move to another store, %j may be in %j', async (wanted, stores) => {
  const snapshots = [takenIn('old', 1), takenIn('old', 3), takenIn('new', 5), takenIn('copy', 5), takenIn('x', 1, 'd')];
  const told: string[] = [];
  const session = { flags: {}, visible: async () => snapshots, screen: { tell: (text: string) => told.push(text) } };
  await adviseOtherStores(session as never, 'c', 'new', wanted);
  expect(told.map((text) => text.split('--store ')[1])).toEqual(stores);
});
