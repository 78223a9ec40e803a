import { expect, test } from '@jest/globals';
import { compare } from 'bcryptjs';
import { parsePassword } from '../../src/base/bare-text.ts';
import { hashRootPassword } from '../../src/etcd/root-password.ts';

test('members of one cluster get the same hash, and those of another get their own', async () => {
  const hash = await hashRootPassword('pässword ', 'one');
  expect(await compare('pässword ', hash!)).toBe(true);
  expect(await hashRootPassword('\ufeffpässword \r\n', 'one')).toBe(hash);
  expect(await hashRootPassword('pässword ', 'other')).not.toBe(hash);
});

test('the hash is that of a member of 0.11.0, beside which it may begin', async () => {
  expect(await hashRootPassword('pässword', 'one')).toBe(
    '$2a$10$bnJBpRT.s2.6.eq45kZLg.kIGUbNRrsq/31R8jp5KrfZHg7Xfh1N2',
  );
});

test.each([undefined, '', '\n'])('root never gets the password %j', async (value) => {
  expect(await hashRootPassword(value, 'one')).toBeUndefined();
});

test('a password in UTF-16 is not decoded, because members have stored the hash of another reading', () => {
  expect(parsePassword(Buffer.from('\ufeffa', 'utf16le'))).toBe('\ufffd\ufffda\0');
});
