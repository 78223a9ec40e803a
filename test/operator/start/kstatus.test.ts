import { describe, expect, test } from '@jest/globals';
import { type Condition, setRun, setUnfinished } from '../../../src/api/conditions.ts';
import { kinds } from '../../../src/api/kinds.ts';
import { now } from '../resources/objects.ts';
import { states } from '../resources/states.ts';
import { kstatus } from './kstatus.ts';

describe('a program that waits by the rules of kstatus, as Flux does, gets the right answer', () => {
  test.each(states)('%s: %s: %s', (_kind, _state, verdict, object) => {
    expect(kstatus(object)).toBe(verdict);
  });

  test('of every kind, applied, working and refused', () => {
    for (const { kind } of kinds) {
      const verdicts = states.filter(([of]) => of === kind).map(([, , verdict]) => verdict);
      expect(verdicts).toEqual(expect.arrayContaining(['Current', 'InProgress', 'Failed']));
    }
  });
});

describe('the conditions of kstatus', () => {
  const waits = { type: 'Reconciling', reason: 'Waiting', message: 'it waits' } as const;
  const types = (conditions: readonly Condition[]) => conditions.map(({ type }) => type);

  test('replace each other, and neither stays once it is over', () => {
    const waiting = setUnfinished(undefined, waits, 1, now);
    expect(types(waiting)).toEqual(['Reconciling']);
    const stalled = setUnfinished(waiting, { ...waits, type: 'Stalled' }, 1, now);
    expect(types(stalled)).toEqual(['Stalled']);
    expect(setUnfinished(stalled, undefined, 1, now)).toEqual([]);
  });

  test('do not change when they are set again', () => {
    const later = new Date(now.getTime() + 60_000);
    const waiting = setUnfinished(undefined, waits, 1, now);
    expect(setUnfinished(waiting, waits, 1, later)).toBe(waiting);
    const none: readonly Condition[] = [];
    expect(setUnfinished(none, undefined, 1, now)).toBe(none);
  });

  test('of a run: Failed is set beside Complete, as with Jobs, once the run has failed', () => {
    const incomplete = { status: 'False', reason: 'Running', message: 'it runs' } as const;
    const runs = setRun(undefined, incomplete, false, now);
    expect(types(runs)).toEqual(['Complete', 'Reconciling']);
    expect(types(setRun(runs, { ...incomplete, status: 'True' }, true, now))).toEqual(['Complete']);
    const failed = setRun(runs, { ...incomplete, reason: 'Failed' }, true, now);
    expect(failed).toMatchObject([
      { type: 'Complete', status: 'False' },
      { type: 'Failed', status: 'True', reason: 'Failed' },
      { type: 'Stalled', status: 'True' },
    ]);
  });
});
