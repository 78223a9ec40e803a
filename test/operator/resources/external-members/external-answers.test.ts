/** Finds out whether two RaftClusters observe the same members, by the applied index in each answer. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  areSame,
  type Heard,
  SURELY_BEFORE_MS,
  withAnswer,
} from '../../../../src/operator/resources/external-members/external-answers.ts';

const BEAT_MS = 3_000;
const KEPT = 4;

/** One answer in each round, from round `from` on. */
const heard = (indexes: readonly number[], { memberId = 'm', term = 2, from = 0, lateMs = 0 } = {}): Heard[] =>
  indexes.map((index, nth) => ({ memberId, term, index, at: (from + nth) * BEAT_MS + lateMs }));

test.each<[string, readonly Heard[], readonly Heard[], boolean | undefined]>([
  ['at rest', heard([7, 7, 7]), heard([7, 7, 7]), true],
  ['another cluster with a higher index', heard([7, 7, 7]), heard([9, 9, 9]), false],
  ['another cluster with a lower index', heard([9, 9, 9]), heard([7, 7, 7]), false],
  ['another cluster with another term', heard([7, 7, 7]), heard([7, 7, 7], { term: 3 }), false],
  ['too few answers in between yet', heard([7, 7]), heard([7, 7]), undefined],
  ['one has never answered', heard([7, 7, 7]), [], undefined],
  ['the other has never answered in between', heard([7, 7, 7, 7]), [], false],
  ['the other no longer answers', heard([7, 7, 7, 7], { from: 4 }), heard([7, 7, 7, 7]), false],
  ['one was restarted and is behind its own index', heard([90, 91, 89, 92]), heard([90, 89, 90, 92]), undefined],
  ['each reaches another member', heard([7, 7, 7, 7]), heard([9, 9, 9, 9], { memberId: 'n' }), true],
  ['too soon to know whether each reaches another', heard([7]), heard([9], { memberId: 'n' }), undefined],
])('%s', (_, own, others, expected) => {
  expect(areSame(own, others)).toBe(expected);
});

test('the last four answers of each member are kept, and only one of two addresses that lead to it', () => {
  let all: readonly Heard[] = [];
  for (let beat = 0; beat < 6; beat++) {
    for (const memberId of ['m', 'n', 'm'])
      all = withAnswer(all, { memberId, term: 1, index: beat, at: beat * BEAT_MS + all.length });
  }
  expect(all.map(({ memberId, index }) => `${memberId}${index}`)).toEqual(
    [2, 3, 4, 5].flatMap((beat) => [`m${beat}`, `n${beat}`]),
  );
});

test('one running member is never taken for two, however late the answers come', async () => {
  const steps = fc.array(fc.record({ grows: fc.nat(50), elects: fc.boolean() }), { minLength: 60, maxLength: 60 });
  const late = fc.array(fc.nat(SURELY_BEFORE_MS), { minLength: 2 * KEPT, maxLength: 2 * KEPT });
  await fc.assert(
    fc.property(steps, late, (life, delays) => {
      const stepMs = (KEPT * BEAT_MS + SURELY_BEFORE_MS) / life.length;
      const statusAt = (ms: number) => {
        const past = life.slice(0, Math.floor(ms / stepMs));
        return {
          term: past.filter(({ elects }) => elects).length,
          index: past.reduce((sum, { grows }) => sum + grows, 0),
        };
      };
      // The member may have read its status at any moment between the question and the answer.
      const answers = (of: readonly number[]) =>
        of.map((delay, nth) => ({
          memberId: 'm',
          at: nth * BEAT_MS + delay,
          ...statusAt(nth * BEAT_MS + (nth % 2 ? 0 : delay)),
        }));
      expect(areSame(answers(delays.slice(0, KEPT)), answers(delays.slice(KEPT)))).not.toBe(false);
    }),
    { seed: 21, numRuns: 2_000 },
  );
});
