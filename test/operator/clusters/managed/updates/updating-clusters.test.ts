/** How clusters learn how far the others are. */
import { expect, test } from '@jest/globals';
import {
  type OperatorUpdate,
  UpdatingClusters,
  waitsFor,
} from '../../../../../src/operator/clusters/managed/updates/operator-update.ts';
import { clusterOf, formedStatus, now, settings, view } from '../../../resources/objects.ts';

const since = new Date(now.getTime() - 60_000).toISOString();
const state = (is: OperatorUpdate['state']): OperatorUpdate => ({ update: 'u', state: is, since });

function fleet(states: Readonly<Record<string, OperatorUpdate['state'] | undefined>>, more: object = {}) {
  const clusters = Object.entries(states).map(([name, is]) =>
    clusterOf(name, {}, { ...formedStatus, operatorUpdate: is && state(is), ...more }),
  );
  const woken: string[] = [];
  const deps = { views: { clusters: view(...clusters) }, settings, clustersAtOnce: 1, settleMs: 10_000 };
  return { woken, updating: new UpdatingClusters(deps as never, (key) => woken.push(key)) };
}
const mayBegin = (updating: UpdatingClusters, name: string) =>
  waitsFor(
    { key: name, isSmall: false, isStuck: false, operatorUpdate: state('Waiting') },
    updating.paceOf(`default/${name}`, now),
    now,
  ) === undefined;

test('an operator that has just started finds the updating clusters by their status', () => {
  expect(mayBegin(fleet({ a: undefined, b: 'Replacing' }).updating, 'a')).toBe(false);
  expect(mayBegin(fleet({ a: undefined, b: 'Done' }).updating, 'a')).toBe(true);
});

test('a place counts as taken at once, although no status shows it yet', () => {
  // The annotation of the first version with the operator's name does not matter either.
  for (const operator of [undefined, 'nobody/yet']) {
    const { updating } = fleet({ a: 'Waiting', b: 'Waiting' }, { operator });
    expect(mayBegin(updating, 'a')).toBe(true);
    updating.planned('default/b', state('Replacing'), now);
    expect(mayBegin(updating, 'a')).toBe(false);
  }
});

test('a cluster of another operator takes no place', () => {
  expect(mayBegin(fleet({ a: undefined, b: 'Replacing' }, { operator: 'other/raftsman' }).updating, 'a')).toBe(true);
});

test('a cluster that is done, stuck or deleted lets the next one begin', () => {
  for (const ends of [state('Done'), state('Stuck'), undefined]) {
    const { updating, woken } = fleet({ a: 'Waiting', b: 'Replacing' });
    updating.planned('default/b', state('Replacing'), now);
    if (ends) updating.planned('default/b', ends, now);
    else updating.forget('default/b', now);
    expect(woken).toEqual(['default/a']);
  }
});
