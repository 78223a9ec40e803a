/**
 * Reads the metadata from the first bytes of an archive. The readers of whole archives cannot: they work megabytes
 * ahead.
 */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { constants, createGunzip, createZstdDecompress } from 'node:zlib';
import { decrypt } from './encryption.ts';
import { decodeMeta, largestMeta } from './meta.ts';
import { TarReader } from './tar.ts';
import { ArchiveError, type ArchiveMeta, type Keys } from './types.ts';
import { isZstd } from './zstd.ts';

/**
 * Unverified. Undefined if these bytes are too few or cannot be unpacked. Throws an ArchiveError if they cannot be
 * decrypted.
 */
export async function peekMeta(beginning: Uint8Array, keys: Keys | undefined): Promise<ArchiveMeta | undefined> {
  const packed = await decryptBeginning(beginning, keys);
  const unpacking = isZstd(packed.subarray(0, 4))
    ? createZstdDecompress({ finishFlush: constants.ZSTD_e_flush })
    : createGunzip({ finishFlush: constants.Z_SYNC_FLUSH });
  const tar = new TarReader(unpacking.end(packed));
  try {
    const entry = await tar.next();
    if (entry?.name !== 'meta.json' || entry.size >= largestMeta) return undefined;
    return decodeMeta(await buffer(tar.contents(entry)));
  } catch {
    return undefined;
  } finally {
    await tar.close();
  }
}

async function decryptBeginning(beginning: Uint8Array, keys: Keys | undefined): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of decrypt(Readable.from([beginning]), keys)) chunks.push(chunk);
  } catch (error) {
    // The last chunk is cut off.
    if (!(error instanceof ArchiveError) || error.code !== 'ARCHIVE_TRUNCATED') throw error;
  }
  return Buffer.concat(chunks);
}
