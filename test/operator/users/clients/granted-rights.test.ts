/** The rights that a RaftClient gets, against a model that judges one key at a time. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { commonRights, type Right, refusedRights } from '../../../../src/api/client-rights.ts';

/** `/a/=rw /b/=r` */
const rights = (words: string): Right[] =>
  words
    .split(' ')
    .filter(Boolean)
    .map((word) => ({ prefix: word.split('=')[0]!, permission: word.endsWith('=rw') ? 'ReadWrite' : 'Read' }));

test.each([
  ['/a/=rw', '/a/=rw', '/a/=rw', ''],
  ['/a/b=r', '/a/=rw', '/a/b=r', ''],
  ['/a/=rw /b/=rw', '/a/=rw', '/a/=rw', '/b/=rw'],
  ['/a/=rw', '/a/=r', '/a/=r', '/a/=rw'],
  ['/=r', '/a/=rw /b/=r', '/a/=r /b/=r', '/=r'],
  ['/a/=rw', '/=r /a/b=rw', '/a/=r /a/b=rw', '/a/=rw'],
  ['/a/=rw', '/=r /a/=rw /a/b=r', '/a/=rw', ''],
  ['/=rw /a/=r', '/a/=rw', '/a/=rw', '/=rw'],
  ['/a/=rw', '/ab=rw', '', '/a/=rw'],
  ['/a/=rw', '', '', '/a/=rw'],
])('asking for "%s" where "%s" is allowed gives "%s", and refuses "%s"', (asked, allowed, granted, refused) => {
  expect(commonRights(rights(asked), rights(allowed))).toEqual(rights(granted));
  expect(refusedRights(rights(asked), rights(allowed))).toEqual(rights(refused));
});

const letters = ['/', 'a', 'ä'];
const longer = (texts: string[]) => texts.flatMap((text) => letters.map((letter) => text + letter));
const prefixes = [...letters, ...longer(letters), ...longer(longer(letters))];
const keys = prefixes.flatMap((prefix) => [prefix, `${prefix}z`]);
const someRights = fc.uniqueArray(
  fc.record({
    prefix: fc.string({ unit: fc.constantFrom(...letters), minLength: 1, maxLength: 3 }),
    permission: fc.constantFrom('Read', 'ReadWrite'),
  }),
  { selector: ({ prefix }) => prefix, maxLength: 6 },
);

/** 0: nothing, 1: read, 2: read and write. */
const levelOf = (held: readonly Right[], key: string): number =>
  Math.max(0, ...held.filter(({ prefix }) => key.startsWith(prefix)).map((one) => (one.permission === 'Read' ? 1 : 2)));

test('each key gets the lower of what is asked for and what is allowed', async () => {
  const holds = fc.property(someRights, someRights, (asked, allowed) => {
    const granted = commonRights(asked, allowed);
    const lower = keys.map((key) => Math.min(levelOf(asked, key), levelOf(allowed, key)));
    expect(keys.map((key) => levelOf(granted, key))).toEqual(lower);
    // A role has one permission for each range.
    expect(new Set(granted.map(({ prefix }) => prefix)).size).toBe(granted.length);
    const refused = refusedRights(asked, allowed);
    expect(refused).toEqual(asked.filter((one) => keys.some((key) => levelOf([one], key) > levelOf(allowed, key))));
    if (refused.length === 0) expect(granted).toEqual(asked);
  });
  await fc.assert(holds, { seed: 1, numRuns: 500 });
});
