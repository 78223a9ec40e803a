import { expect, test } from '@jest/globals';
import { expectNamed } from '../../../src/tools/archive/history/absent.ts';
import { describeFailure } from '../../../src/tools/plugin/failure-words.ts';

test('a key that does not exist is told in a sentence, and a fault of the program with its stack', async () => {
  const history = { oldest: 1, newest: 5, *changes() {} };
  const selected = { of: 'keys', names: ['/nope'], prefix: '', isWanted: () => true } as const;
  const past = { history, decrypted: history, revision: 5 };
  const error = await expectNamed(past, selected, [], new AbortController().signal).catch((error: unknown) => error);
  expect(describeFailure(error, undefined)).toMatch(/^key \/nope does not exist at revision 5\. Use --prefix/);
  expect(() => describeFailure(new TypeError('a fault'), undefined)).toThrow('a fault');
});
