/**
 * Reads the metadata of an object with ranges, since a server sends and bills much more than a reader takes before it
 * stops.
 */
import { buffer } from 'node:stream/consumers';
import { chunkBytes } from '../../../archives/format/encryption.ts';
import { readMeta } from '../../../archives/format/file.ts';
import { peekMeta } from '../../../archives/format/peek-meta.ts';
import type { ArchiveMeta } from '../../../archives/format/types.ts';
import type { StoredObject } from '../../../archives/stores/store.ts';
import type { KeptStore } from './kept-store.ts';

const META_BYTES = 16 * 1024;
/** An encrypted chunk opens only whole, and so does a block of zstd, which is smaller. */
const LENGTHS = [META_BYTES, chunkBytes + META_BYTES];

/** Unverified. Throws as `readMeta` does. */
export async function readBeginning(
  { store, keys }: KeptStore,
  { key, sizeBytes }: StoredObject,
  signal: AbortSignal,
): Promise<ArchiveMeta | undefined> {
  for (const length of LENGTHS.filter((length) => length < sizeBytes)) {
    const { chunks } = await store.get(key, { signal, range: { start: 0, end: length - 1 } });
    const meta = await peekMeta(await buffer(chunks), keys);
    if (meta) return meta;
  }
  return readMeta((await store.get(key, { signal })).chunks, keys);
}
