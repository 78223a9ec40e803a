import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { findEncryptionKey, keyForNew, keysAt, keysNamed, keysOfSecret } from '../../../src/archives/format/keys.ts';
import type { Keys } from '../../../src/archives/format/types.ts';
import { newFolder } from '../../setup/folder.ts';
import { sampleState } from './samples.ts';

const bytes = Buffer.from(sampleState(32));
const [base64, hex] = [bytes.toString('base64'), bytes.toString('hex')];
const holding = (entries: Readonly<Record<string, string | Uint8Array>>): Keys => ({
  place: 'Secret "keys"',
  secretName: 'keys',
  held: async () => new Map(Object.entries(entries).map(([id, value]) => [id, Buffer.from(value as string)])),
});

test.each([
  ['the bytes', bytes],
  ['the bytes and a line break', Buffer.concat([bytes, Buffer.from('\n')])],
  ['Base64', base64],
  ['Base64 and a line break', `${base64}\n`],
  ['Base64 from Windows', `${base64}\r\n`],
  ['Base64 without its end', base64.replace('=', '')],
  ['Base64 for addresses', bytes.toString('base64url')],
  ['Base64 in quotes', `"${base64}"\n`],
  ['Base64 with a byte order mark', `\ufeff${base64}\r\n`],
  ['UTF-16, as PowerShell writes it', Buffer.from(`\ufeff${base64}\r\n`, 'utf16le')],
  ['UTF-16 in the other byte order', Buffer.from(`\ufeff${hex}`, 'utf16le').swap16()],
  ['UTF-16 with the mark twice', Buffer.from(`\ufeff\ufeff${hex}`, 'utf16le')],
  ['hex', hex],
  ['hex in capitals, with a line break', `${hex.toUpperCase()}\n`],
])('a key is 32 bytes: %s', async (_, value) => {
  expect(Buffer.from(await findEncryptionKey('k', holding({ k: value }))).equals(bytes)).toBe(true);
});

test.each([
  ['nothing', ''],
  ['a password', 'correct horse'],
  ['half a key', hex.slice(0, 30)],
  ['twice as much', hex + hex],
  ['a PEM', `-----BEGIN PRIVATE KEY-----\n${base64}\n`],
])('%s is no key: a new one is advised only for new archives, and under a free name', async (_, value) => {
  await expect(findEncryptionKey('k', holding({ k: value }))).rejects.toMatchObject({
    code: 'ARCHIVE_KEY_INVALID',
    message: expect.stringMatching(/or hex\. Use the saved key .* no other key opens it$/),
  });
  await expect(keyForNew('k', holding({ k: value }))).rejects.toMatchObject({
    code: 'ARCHIVE_KEY_INVALID',
    message: expect.stringMatching(
      /^the key "k" in Secret "keys" is not a key: .*kubectl patch secret keys .*"op":"test","path":"\/data\/k-new","value":null.*openssl rand -base64 32/,
    ),
  });
});

test('a new archive gets the requested key, or the only one', async () => {
  expect((await keyForNew(undefined, holding({ a: base64 }))).id).toBe('a');
  expect((await keyForNew('b', holding({ a: hex, b: base64 }))).id).toBe('b');
  for (const [id, held, words] of [
    [undefined, { a: hex, b: hex }, 'several keys (it has "a", "b"): say in keyId'],
    ['c', { a: hex, b: hex }, 'keyId is "c", and Secret "keys" has no such key (it has "a", "b")'],
    [undefined, {}, 'Secret "keys" has no key. To create a new one: kubectl patch secret'],
  ] as const)
    await expect(keyForNew(id, holding(held))).rejects.toMatchObject({
      code: 'ARCHIVE_KEY_MISSING',
      message: expect.stringContaining(words),
    });
});

let folder: string;
beforeEach(async () => {
  folder = newFolder();
});

test('a folder as Kubernetes mounts a Secret, and a single file of any name', async () => {
  await mkdir(join(folder, '..2026'));
  await writeFile(join(folder, '..2026', 'first'), base64);
  await symlink('..2026', join(folder, '..data'));
  await symlink('..data/first', join(folder, 'first'));
  expect([...((await keysAt(folder).held()) ?? [])].map(([id]) => id)).toEqual(['first']);
  expect(await keysAt(join(folder, 'away')).held()).toBeUndefined();
  expect(Buffer.from(await findEncryptionKey('another', await keysNamed(join(folder, 'first')))).equals(bytes)).toBe(
    true,
  );
  await expect(findEncryptionKey('another', keysOfSecret('s', keysAt(folder).held))).rejects.toThrow(
    'Secret "s" does not have (it has "first")',
  );
});

test.each(['fffe', 'feff', 'efbbbf', 'ff', 'fe'])(
  'raw bytes that begin like a byte order mark, %s, stay',
  async (mark) => {
    const key = Buffer.concat([Buffer.from(mark, 'hex'), bytes], 32);
    for (const ending of ['', '\n', '\r\n']) {
      const saved = Buffer.concat([key, Buffer.from(ending)]);
      expect(Buffer.from(await findEncryptionKey('k', holding({ k: saved })))).toEqual(key);
    }
  },
);
