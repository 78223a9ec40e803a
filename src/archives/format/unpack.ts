import { ByteReader } from './bytes.ts';
import { isEncrypted } from './encryption.ts';
import { gunzip } from './gzip.ts';
import { isZstd, unzstd } from './zstd.ts';

/** Whether an archive can begin with these bytes. */
export function isPacked(head: Uint8Array): boolean {
  return isGzip(head) || isZstd(head) || isEncrypted(head);
}

export function isGzip(head: Uint8Array): boolean {
  return head[0] === 0x1f && head[1] === 0x8b;
}

/** Unpacks the tar of an archive. Its first bytes tell how it is compressed. */
export async function* unpacked(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const input = new ByteReader(source, 'gzip');
  try {
    const head = await input.upTo(4);
    input.unread(head);
    yield* isZstd(head) ? unzstd(input.rest()) : gunzip(input.rest());
  } finally {
    await input.close();
  }
}
