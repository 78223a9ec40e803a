/** Plugins and operators of other versions read these messages: a failure here is a break of the format. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  formatRecoveryQuestion,
  formatRestoreQuestion,
  parseQuestionFacts,
} from '../../../../src/operator/resources/replacement/question.ts';

const run = (acknowledge?: string) => ({ metadata: { name: 'r', namespace: 'shop' }, spec: { acknowledge } }) as never;
const patch = `r --namespace shop --type merge -p '{"spec":{"acknowledge":"v"}}'`;

test.each([
  [`It loses data. To go on: kubectl patch raftrestore ${patch}`, formatRestoreQuestion, undefined],
  [
    `It loses data. To go on: spec.acknowledge is "yes", which is not this value. kubectl patch raftrestore ${patch}`,
    formatRestoreQuestion,
    'yes',
  ],
  [`It loses data. To go on: kubectl patch raftrecovery ${patch}`, formatRecoveryQuestion, undefined],
  [`It loses data. To go on: kubectl patch raftrecovery ${patch}`, formatRecoveryQuestion, 'v'],
  [
    `It loses data. spec.acknowledge is "yes", which stands for other facts than these. To go on: kubectl patch raftrecovery ${patch}`,
    formatRecoveryQuestion,
    'yes',
  ],
])('a question is stored as: %s', (stored, format, given) => {
  expect(format(run(given), 'It loses data.', 'v')).toBe(stored);
  expect(parseQuestionFacts(stored)).toBe('It loses data.');
});

test('the facts come back whole, whatever the user has put into spec.acknowledge', async () => {
  const given = fc.oneof(fc.string(), fc.constantFrom(undefined, 'a To go on: b', 'a spec.acknowledge is "b"'));
  const formats = fc.constantFrom(formatRestoreQuestion, formatRecoveryQuestion);
  const isRead = fc.property(fc.string(), given, formats, (facts, acknowledge, format) => {
    expect(parseQuestionFacts(format(run(acknowledge), facts, 'v'))).toBe(facts);
    expect(parseQuestionFacts(facts)).toBe(facts);
  });
  await fc.assert(isRead, { seed: 1 });
});
