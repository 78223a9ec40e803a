import { expect, test } from '@jest/globals';
import { compareSync, encodeBase64, hashSync } from 'bcryptjs';
import * as fc from 'fast-check';
import { hashPassword, matchesHash, SALT_BYTES } from '../../src/etcd/bcrypt.ts';

const anyPassword = fc.string({ unit: fc.constantFrom('a', '\0', 'ä', '\ufffd', '😀'), maxLength: 80, size: 'max' });
const anySalt = fc.uint8Array({ minLength: SALT_BYTES, maxLength: SALT_BYTES });

test('hashes and verdicts are those of another implementation, also for empty and long passwords', async () => {
  await fc.assert(
    fc.property(anyPassword, anySalt, fc.constantFrom('2a', '2b', '2y'), async (password, salt, kind) => {
      const theirs = hashSync(password, `$${kind}$04$${encodeBase64(salt, SALT_BYTES)}`);
      expect(await hashPassword(password, salt, 4)).toBe(theirs.replace(kind, '2a'));
      for (const typed of [password, `${password}x`, `x${password}`, ''])
        expect(await matchesHash(typed, theirs)).toBe(compareSync(typed, theirs));
    }),
    { seed: 5, numRuns: 50, examples: [['', new Uint8Array(SALT_BYTES), '2a']] },
  );
});

test.each(['', 'secret', `$2a$99$${'a'.repeat(53)}`, '!'.repeat(60)])(
  'no password matches the hash %j',
  async (hash) => {
    expect([await matchesHash('secret', hash), await matchesHash('', hash)]).toEqual([false, false]);
  },
);
