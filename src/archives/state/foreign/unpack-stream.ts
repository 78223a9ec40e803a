import type { Transform } from 'node:stream';
import { constants } from 'node:zlib';
import { ArchiveError } from '../../format/types.ts';

/**
 * Unpacks the source, and reads it to its end even where the compressed data end earlier: the checksum covers all of
 * it.
 */
export async function* unpackBy(
  source: AsyncIterable<Uint8Array>,
  unpack: Transform,
): AsyncGenerator<Uint8Array, void, undefined> {
  let failure: unknown;
  const feed = async () => {
    try {
      for await (const chunk of source) if (!unpack.destroyed) await taken(unpack, chunk);
      if (!unpack.destroyed) unpack.end();
    } catch (error) {
      failure = error;
      unpack.destroy();
    }
  };
  const feeding = feed();
  try {
    for await (const chunk of unpack as AsyncIterable<Buffer>) yield chunk;
    await feeding;
  } catch (error) {
    if (failure === undefined) throw unpackError(error as NodeJS.ErrnoException);
  } finally {
    unpack.destroy();
  }
  if (failure !== undefined) throw failure;
}

/** Resolves when the chunk was taken, or when the stream takes no more. */
function taken(unpack: Transform, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      unpack.off('close', done);
      resolve();
    };
    unpack.once('close', done);
    unpack.write(chunk, done);
  });
}

function unpackError(cause: NodeJS.ErrnoException): ArchiveError {
  const cut = cause.errno === constants.Z_BUF_ERROR || /unexpected end/i.test(cause.message);
  return new ArchiveError(
    cut ? 'ARCHIVE_TRUNCATED' : 'ARCHIVE_SOURCE_INVALID',
    `the compressed etcd snapshot is ${cut ? 'cut' : `damaged (${cause.message})`}: copy it again`,
    { cause },
  );
}
