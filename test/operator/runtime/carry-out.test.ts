/** The order in which a controller carries out the actions of a plan. */
import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { carryOut } from '../../../src/operator/runtime/carry-out.ts';

test('one kind after the other; actions of one kind run at the same time', async () => {
  const told: string[] = [];
  const actions = ['mark 1', 'mark 2', 'status', 'apply 1', 'mark 3'].map((name) => ({
    kind: name.split(' ')[0]!,
    name,
  }));
  await carryOut(actions, async ({ name }) => {
    told.push(`${name} begins`);
    await Promise.resolve();
    told.push(`${name} ends`);
  });
  expect(told).toEqual([
    'mark 1 begins',
    'mark 2 begins',
    'mark 1 ends',
    'mark 2 ends',
    'status begins',
    'status ends',
    'apply 1 begins',
    'apply 1 ends',
    'mark 3 begins',
    'mark 3 ends',
  ]);
});

test('after a failed action the later kinds are not carried out', async () => {
  const done: string[] = [];
  const refused = carryOut([{ kind: 'a' }, { kind: 'b' }, { kind: 'c' }], async ({ kind }) => {
    if (kind === 'b') throw new Error('refused');
    done.push(kind);
  });
  await expect(refused).rejects.toThrow('refused');
  expect(done).toEqual(['a']);
});

test('when several actions of one kind fail, the first in the plan is reported, once all have ended', async () => {
  const ended: string[] = [];
  const actions = ['late', 'early', 'good'].map((name) => ({ kind: 'apply', name }));
  const refused = carryOut(actions, async ({ name }) => {
    if (name !== 'early') await setImmediate();
    ended.push(name);
    if (name !== 'good') throw new Error(`${name} is refused`);
  });
  await expect(refused).rejects.toThrow('late is refused');
  expect(ended).toEqual(['early', 'late', 'good']);
});
