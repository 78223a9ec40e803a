import { createHash } from 'node:crypto';
import { changesEngine } from './check.ts';
import { checksumOf } from './checksum.ts';
import { gzip } from './compress.ts';
import { encrypt } from './encryption.ts';
import { encodeMeta } from './meta.ts';
import { encodeSums } from './sums.ts';
import { encodeHeader, padding, tarEnd } from './tar.ts';
import {
  ArchiveError,
  type ArchiveMeta,
  type ArchiveSummary,
  type ArchiveWriting,
  type Compression,
  type WriteOptions,
} from './types.ts';
import { zstd } from './zstd.ts';

/**
 * Writes an archive around `state`, a chunk at a time, compressing in zlib's thread pool. `state` must yield exactly
 * `meta.size` bytes (NS-15), else the writing fails with `ARCHIVE_SIZE_MISMATCH` before the archive is complete: what
 * has been handed out until then does not verify.
 */
export function writeArchive(
  meta: ArchiveMeta,
  state: AsyncIterable<Uint8Array>,
  options: WriteOptions,
): ArchiveWriting {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  let stateBytes = 0;
  let summary: ArchiveSummary | undefined;

  async function* tar(): AsyncGenerator<Uint8Array, void, undefined> {
    const metaBytes = encodeMeta(meta, options.metaLimit);
    const hashes = new Map<string, Uint8Array>([['meta.json', createHash('sha256').update(metaBytes).digest()]]);
    const whole = (name: string, bytes: Uint8Array) =>
      Buffer.concat([
        encodeHeader({ name, size: bytes.length }, options.modifiedAt),
        bytes,
        new Uint8Array(padding(bytes.length)),
      ]);
    yield whole('meta.json', metaBytes);
    yield encodeHeader({ name: 'state.bin', size: meta.size }, options.modifiedAt);
    const stateHash = options.stateHash === undefined ? createHash('sha256') : undefined;
    for await (const chunk of state) {
      options.signal?.throwIfAborted();
      stateBytes += chunk.length;
      // Bytes beyond the size would shift what follows: stop before them.
      if (stateBytes > meta.size) throw wrongSizeError(`more bytes than the ${meta.size} announced`);
      stateHash?.update(chunk);
      yield chunk;
    }
    if (stateBytes < meta.size) throw wrongSizeError(`${stateBytes} bytes instead of the ${meta.size} announced`);
    hashes.set('state.bin', stateHash?.digest() ?? options.stateHash!());
    yield new Uint8Array(padding(meta.size));
    yield whole('SHA256SUMS', encodeSums(hashes));
    yield tarEnd;
  }

  async function* chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    const packed = (options.compression ?? chooseCompression(meta)) === 'Zstd' ? zstd(tar()) : gzip(tar());
    for await (const chunk of options.key === undefined ? packed : encrypt(packed, options.key)) {
      hash.update(chunk);
      sizeBytes += chunk.length;
      options.onProgress?.({ bytes: sizeBytes, stateBytes, stateTotal: meta.size });
      yield chunk;
    }
    summary = { meta, sizeBytes, checksum: checksumOf(hash.digest()) };
  }

  return {
    chunks: chunks(),
    summary() {
      if (summary === undefined) throw new Error('the archive has not been read to its end');
      return summary;
    },
  };
}

function wrongSizeError(got: string): ArchiveError {
  return new ArchiveError('ARCHIVE_SIZE_MISMATCH', `the state has ${got}`);
}

/** Other data may have to be read by HashiCorp's programs, which know only Gzip. */
const chooseCompression = ({ raftsman }: ArchiveMeta): Compression =>
  ['Etcd', 'Embedded', changesEngine].includes(raftsman?.engine ?? '') ? 'Zstd' : 'Gzip';
