/**
 * Reads the keys that encrypt archives. Each is an entry of a Secret or a file in a folder, and its name is the key's
 * id.
 */

import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { bareText } from '../../base/bare-text.ts';
import { cureWords } from '../../base/cure-words.ts';
import { type Entries, findFreeId, newKeyIn } from '../../base/key-commands.ts';
import { decodeText } from '../../base/saved-text.ts';
import { ArchiveError, type ArchiveKey, type Keys } from './types.ts';

export const keyBytes = 32;

/** A key's id has the form of an entry's name in a Secret. */
export const isKeyId = (id: string): boolean => /^[-._a-zA-Z0-9]{1,253}$/.test(id);

/** The key whose id an archive names. */
export async function findEncryptionKey(id: string, keys: Keys | undefined): Promise<Uint8Array> {
  if (keys === undefined)
    throw missingKeyError(
      `the archive is encrypted with the key "${id}", and no keys were given: name ${cureWords().encryptionKeys}`,
    );
  const held = await keys.held();
  if (held === undefined)
    throw missingKeyError(
      `the archive is encrypted with the key "${id}", and ${keys.place}, which should have it, does not exist: put it back`,
    );
  const value = keys.isAny ? held.values().next().value : held.get(id);
  if (value === undefined)
    throw missingKeyError(
      `the archive is encrypted with the key "${id}", which ${keys.place} does not have (${formatIds(held)}): ${adviseAddingOld(keys)}`,
    );
  return keyIn(value, id, keys.place, 'Use the saved key that the archive was encrypted with: no other key opens it');
}

/** All entries that are keys. A user may have added an old key under a new name. */
export async function listKeys(keys: Keys | undefined): Promise<Uint8Array[]> {
  return [...((await keys?.held())?.values() ?? [])].flatMap((value) => decodeKey(value) ?? []);
}

/** Newer archives may need each present entry, so none must be replaced. */
export function adviseAddingOld({ secretName }: Keys): string {
  const commands = secretName === undefined ? '' : ". The manual's page on encryption has the commands";
  return `add the old key as another entry, and keep the present ones${commands}`;
}

/** The key for a new archive: the one that is asked for, or the only one there is. */
export async function keyForNew(id: string | undefined, keys: Keys): Promise<ArchiveKey> {
  const held = await keys.held();
  if (held === undefined)
    throw missingKeyError(
      `${keys.place} does not exist, but new archives are to be encrypted with a key in it. ${adviseMakingKey(keys, undefined, id)}`,
    );
  const [first, another] = held.keys();
  if (first === undefined) throw missingKeyError(`${keys.place} has no key. ${adviseMakingKey(keys, [], id)}`);
  if (id === undefined && another !== undefined)
    throw missingKeyError(
      `${keys.place} has several keys (${formatIds(held)}): say in keyId which one new archives get`,
    );
  const chosen = id ?? first;
  const value = keys.isAny ? held.get(first) : held.get(chosen);
  if (value === undefined)
    throw missingKeyError(
      `keyId is "${chosen}", and ${keys.place} has no such key (${formatIds(held)}): add it, or name one of those`,
    );
  if (!isKeyId(chosen))
    throw new ArchiveError(
      'ARCHIVE_KEY_INVALID',
      `"${chosen}" is not a name for a key: use letters, digits, "-", "_" and "."`,
    );
  // Existing archives may need what is left of this key, so no other must take its place.
  const ids = [...held.keys()];
  const advice = `Add another entry, and name it in keyId. ${adviseMakingKey(keys, ids, findFreeId(`${chosen}-new`, ids))}`;
  return { id: chosen, key: keyIn(value, chosen, keys.place, advice) };
}

function formatIds(held: ReadonlyMap<string, unknown>): string {
  const ids = [...held.keys()];
  if (ids.length === 0) return 'it has none';
  const shown = ids
    .slice(0, 5)
    .map((id) => `"${id}"`)
    .join(', ');
  const more = ids.length - 5;
  return `it has ${shown}${more > 0 ? ` and ${more} more` : ''}`;
}

/**
 * Decodes a key as users store it: 32 raw bytes, or Base64 or hexadecimal text, perhaps with a line break or quotes.
 */
function decodeKey(value: Uint8Array): Uint8Array | undefined {
  if (value.length === keyBytes) return value;
  const text = bareText(decodeText(value));
  if (/^[0-9a-f]{64}$/i.test(text)) return Buffer.from(text, 'hex');
  if (/^[-_+/A-Za-z0-9]{43}=?$/.test(text)) return Buffer.from(text, 'base64');
  // 32 raw bytes, and the line break that an editor added.
  const ending = value.subarray(keyBytes);
  if (ending.length > 0 && ending.length <= 2 && Buffer.from(ending).toString('latin1').trim() === '')
    return value.subarray(0, keyBytes);
  return undefined;
}

function keyIn(value: Uint8Array, id: string, place: string, advice: string): Uint8Array {
  const key = decodeKey(value);
  if (key) return key;
  throw new ArchiveError(
    'ARCHIVE_KEY_INVALID',
    `the key "${id}" in ${place} is not a key: it has ${value.length} bytes instead of 32, as they are or in Base64 or hex. ${advice}`,
  );
}

function adviseMakingKey({ secretName }: Keys, ids: Entries, id = new Date().toISOString().slice(0, 7)): string {
  return `To create a new one: ${secretName === undefined ? `openssl rand -base64 32 > ${id}` : newKeyIn(secretName, ids, id)}`;
}

function missingKeyError(message: string): ArchiveError {
  return new ArchiveError('ARCHIVE_KEY_MISSING', message);
}

/** Larger than any key, however it is written. */
const largestKey = 4096;

/** The keys in a folder, or the key in a file. */
export function keysAt(path: string): Keys {
  return { place: path, held: () => readKeysIn(path) };
}

/** The keys of a Secret in Kubernetes. Its cures are commands of kubectl. */
export function keysOfSecret(secretName: string, held: Keys['held']): Keys {
  return { place: `Secret "${secretName}"`, secretName, held };
}

/** Like `keysAt`, for a path that the user named. A file is the key, whatever its name. */
export async function keysNamed(path: string): Promise<Keys> {
  return { ...keysAt(path), isAny: (await stat(path)).isFile() };
}

async function readKeysIn(path: string): Promise<ReadonlyMap<string, Uint8Array> | undefined> {
  const found = await stat(path).catch(unlessMissing);
  if (found === undefined) return undefined;
  if (found.isFile()) return new Map([[basename(path), await readKey(path)]]);
  const held = new Map<string, Uint8Array>();
  for (const name of (await readdir(path)).toSorted()) {
    // Kubernetes keeps the versions of a mounted Secret there.
    if (name.startsWith('..')) continue;
    if ((await stat(join(path, name))).isFile()) held.set(name, await readKey(join(path, name)));
  }
  return held;
}

async function readKey(path: string): Promise<Uint8Array> {
  const { size } = await stat(path);
  // Too large for a key: the error only needs its length.
  return size > largestKey ? new Uint8Array(size) : readFile(path);
}

function unlessMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
