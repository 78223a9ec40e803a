/** Recognizes files of other programs that have a name like our archives. Their first bytes tell what they are. */
import { constants, gunzipSync } from 'node:zlib';
import { type Store, type StoreCallOptions, type StoredObject, StoreError } from './store.ts';

/** Bytes to read: an archive has its metadata at the beginning. */
const enough = 16 * 1024;

/** What the file is, in words for messages. Undefined if it is an archive of ours, or if that cannot be told. */
export async function describeForeignObject(
  store: Store,
  { key, sizeBytes }: Pick<StoredObject, 'key' | 'sizeBytes'>,
  options: StoreCallOptions = {},
): Promise<string | undefined> {
  if (sizeBytes === 0) return 'an empty file';
  const chunks: Uint8Array[] = [];
  let length = 0;
  try {
    const found = await store.get(key, { ...options, range: { start: 0, end: enough - 1 } });
    for await (const chunk of found.chunks) {
      chunks.push(chunk);
      length += chunk.length;
      if (length >= enough) break;
    }
  } catch (error) {
    if (error instanceof StoreError && (error.code === 'STORE_KEY_MISSING' || error.code === 'STORE_ACCESS_DENIED'))
      return undefined;
    throw error;
  }
  return describeForeignHead(Buffer.concat(chunks));
}

const zstd = Buffer.from('28b52ffd', 'hex');
const gzip = Buffer.from('1f8b', 'hex');
/** Files of bbolt have this at byte 16. */
const bolt = Buffer.from('edda0ced', 'hex');

export function describeForeignHead(head: Buffer): string | undefined {
  const begins = (bytes: Uint8Array) => head.subarray(0, bytes.length).equals(bytes);
  if (begins(Buffer.from('raftsman-encrypted ')) || begins(zstd)) return undefined;
  if (head.subarray(16, 20).equals(bolt)) return 'a snapshot as etcdctl saves it';
  if (!begins(gzip)) return 'no archive';
  let text: string;
  try {
    text = gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH, maxOutputLength: 64 * enough }).toString('latin1');
  } catch {
    // A damaged one of ours looks like this as well.
    return undefined;
  }
  if (text.includes('"Raftsman":')) return undefined;
  if (!text.startsWith('meta.json')) return text === '' ? undefined : 'a gzip file that is no archive';
  // `Size` is the last of HashiCorp's fields. In our archives, `Raftsman` follows.
  return /"Size":\d+\s*\}/.test(text) ? 'a snapshot of a program with HashiCorp’s raft' : undefined;
}
