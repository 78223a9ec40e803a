/**
 * Encrypted archives: a first line that names the key, then chunks that are encrypted with AES-256-GCM.
 *
 *     raftsman-encrypted 1 KEY-ID WRAPPED-KEY CRC-32
 *
 * Each archive has a random key of its own. The first line holds it, encrypted with the user's key KEY-ID. The nonce of
 * a chunk consists of its number and whether it is the last, and the first line is authenticated with each chunk. So no
 * chunk can be changed, left out, repeated, moved or taken from another archive without notice.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { blocksOf } from './blocks.ts';
import { ByteReader } from './bytes.ts';
import { adviseAddingOld, findEncryptionKey, isKeyId, keyBytes, listKeys } from './keys.ts';
import { ArchiveError, type ArchiveKey, type Keys } from './types.ts';

const algorithm = 'aes-256-gcm';
const nonceBytes = 12;
const tagBytes = 16;
const magic = Buffer.from('raftsman-encrypted ');
/** The first line has at most this many bytes. */
export const lineLimit = 512;
/** Plain bytes in each chunk. Only the last may have fewer. */
export const chunkBytes = 512 * 1024;
/** Each chunk begins with its length. The highest bit marks the last chunk. */
const lengthBytes = 4;
const lastBit = 2 ** 31;

export function isEncrypted(head: Uint8Array): boolean {
  return head.length > 0 && magic.subarray(0, head.length).equals(head.subarray(0, magic.length));
}

export async function* encrypt(
  source: AsyncIterable<Uint8Array>,
  { id, key }: ArchiveKey,
): AsyncGenerator<Uint8Array, void, undefined> {
  const own = randomBytes(keyBytes);
  const line = lineOf(id, key, own);
  yield line;
  let number = 0;
  const seal = (plain: Uint8Array, isLast: boolean): readonly Uint8Array[] => {
    const cipher = createCipheriv(algorithm, own, nonceOf(number++, isLast)).setAAD(line);
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt32BE(plain.length + (isLast ? lastBit : 0));
    const bytes = cipher.update(plain);
    cipher.final();
    return [length, bytes, cipher.getAuthTag()];
  };
  const spent: Buffer[] = [];
  let before: Buffer | undefined;
  for await (const block of blocksOf(source, spent, chunkBytes)) {
    if (before !== undefined) {
      yield* seal(before, false);
      spent.push(before);
    }
    before = block;
  }
  yield* seal(before ?? Buffer.alloc(0), true);
}

/** Decrypts an archive. One that is not encrypted passes unchanged. */
export async function* decrypt(
  source: AsyncIterable<Uint8Array>,
  keys: Keys | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  const input = new ByteReader(source, 'encryption');
  try {
    const head = await input.upTo(magic.length);
    input.unread(head);
    if (!isEncrypted(head)) yield* input.rest();
    else if (head.length < magic.length) throw input.truncated('its first line');
    else yield* opened(input, keys);
  } finally {
    await input.close();
  }
}

/**
 * The id of the key that an archive needs, if none of these opens it. `beginning`: its first bytes, up to `lineLimit`.
 * Throws an ArchiveError if they are damaged.
 */
export async function findLackingKey(
  beginning: AsyncIterable<Uint8Array>,
  keys: readonly Uint8Array[],
): Promise<string | undefined> {
  const input = new ByteReader(beginning, 'encryption');
  try {
    const head = await input.upTo(magic.length);
    input.unread(head);
    if (!isEncrypted(head)) return undefined;
    const { id, wrapped } = readingOf(await readLine(input));
    // The id ends up in commands.
    if (!isKeyId(id)) throw damageError(0);
    return unwrap(wrapped, id, keys) ? undefined : id;
  } finally {
    await input.close();
  }
}

async function* opened(input: ByteReader, keys: Keys | undefined): AsyncGenerator<Uint8Array, void, undefined> {
  const line = await readLine(input);
  const { id, wrapped } = readingOf(line);
  const own = unwrap(wrapped, id, await listKeys(keys)) ?? (await refuseKeys(id, keys));
  for (let [number, isLast] = [0, false]; !isLast; number++) {
    const { place } = input;
    const what = `chunk ${number + 1} of what is encrypted`;
    const lengthField = Buffer.from(await input.exactly(lengthBytes, what)).readUInt32BE();
    isLast = lengthField >= lastBit;
    const length = isLast ? lengthField - lastBit : lengthField;
    if (isLast ? length > chunkBytes : length !== chunkBytes) throw damageError(place.offset);
    const bytes = await input.exactly(length + tagBytes, what);
    const decipher = createDecipheriv(algorithm, own, nonceOf(number, isLast), { authTagLength: tagBytes })
      .setAAD(line)
      .setAuthTag(bytes.subarray(length));
    const plain = decipher.update(bytes.subarray(0, length));
    try {
      decipher.final();
    } catch {
      throw damageError(place.offset);
    }
    if (plain.length > 0) yield plain;
  }
  await input.expectEnd('archive');
}

/**
 * Differs for each chunk of an archive, and each archive has a key of its own. So no nonce is used twice with a key.
 */
function nonceOf(number: number, isLast: boolean): Uint8Array {
  const nonce = Buffer.alloc(nonceBytes);
  nonce.writeUIntBE(number, 5, 6);
  nonce[nonceBytes - 1] = isLast ? 1 : 0;
  return nonce;
}

/** Authenticated with the wrapped key, so that it opens only under the id of the key that encrypted it. */
const boundTo = (id: string) => Buffer.from(`raftsman archive key ${id}`);

function lineOf(id: string, key: Uint8Array, own: Uint8Array): Buffer {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv(algorithm, key, nonce).setAAD(boundTo(id));
  const wrapped = Buffer.concat([nonce, cipher.update(own), cipher.final(), cipher.getAuthTag()]);
  const text = `${magic}1 ${id} ${wrapped.toString('base64')} `;
  return Buffer.from(`${text}${checksumOf(text)}\n`);
}

const checksumOf = (text: string) => crc32(Buffer.from(text, 'latin1')).toString(16).padStart(8, '0');

async function readLine(input: ByteReader): Promise<Buffer> {
  const bytes = Buffer.from(await input.upTo(lineLimit));
  const end = bytes.indexOf('\n') + 1;
  if (end === 0 && bytes.length < lineLimit) throw input.truncated('its first line');
  if (end === 0) throw damageError(0);
  input.unread(bytes.subarray(end));
  return bytes.subarray(0, end);
}

function readingOf(line: Buffer): { readonly id: string; readonly wrapped: Buffer } {
  const text = line.toString('latin1', 0, line.length - 1);
  const end = text.lastIndexOf(' ') + 1;
  if (text.slice(end) !== checksumOf(text.slice(0, end))) throw damageError(0);
  const [, version, id = '', wrapped = ''] = text.split(' ');
  if (version === '1') return { id, wrapped: Buffer.from(wrapped, 'base64') };
  throw new ArchiveError(
    'ARCHIVE_VERSION_UNSUPPORTED',
    `the archive is encrypted in form ${version}, which this version of Raftsman does not know: use a newer one`,
  );
}

/** The archive's own key. Undefined if none of these keys has encrypted it. */
function unwrap(wrapped: Buffer, id: string, keys: readonly Uint8Array[]): Buffer | undefined {
  if (wrapped.length !== nonceBytes + keyBytes + tagBytes) throw damageError(0);
  const end = wrapped.length - tagBytes;
  for (const key of keys) {
    const decipher = createDecipheriv(algorithm, key, wrapped.subarray(0, nonceBytes), { authTagLength: tagBytes })
      .setAAD(boundTo(id))
      .setAuthTag(wrapped.subarray(end));
    try {
      return Buffer.concat([decipher.update(wrapped.subarray(nonceBytes, end)), decipher.final()]);
    } catch {
      // The line itself is undamaged, as its checksum shows: so this key is wrong.
    }
  }
  return undefined;
}

/** Says what is wrong with the entry that the archive names. */
async function refuseKeys(id: string, keys: Keys | undefined): Promise<never> {
  await findEncryptionKey(id, keys);
  throw new ArchiveError(
    'ARCHIVE_KEY_WRONG',
    `the archive was encrypted with another key than the "${id}" in ${keys!.place}: ${adviseAddingOld(keys!)}`,
  );
}

function damageError(offset: number): ArchiveError {
  return new ArchiveError(
    'ARCHIVE_ENCRYPTION_CORRUPT',
    `damaged archive: the encrypted data from byte ${offset} on are not as they were written`,
    { place: { layer: 'encryption', offset } },
  );
}
