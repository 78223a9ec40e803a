import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { writeAll } from '../../base/durable-files.ts';
import { readBytes, writeAside } from './file.ts';
import { largestMeta } from './meta.ts';
import { passArchive } from './passing.ts';
import { addSourcePath, type ForeignSource } from './sources/source.ts';
import { ArchiveError, type ArchiveSummary, type ArchiveWriting, type Packing } from './types.ts';
import { verifyArchive } from './verify.ts';
import { writeArchive } from './write.ts';

export interface ConvertOptions extends Packing {
  readonly now: Date;
  readonly signal?: AbortSignal;
}

/**
 * Makes an archive of a snapshot that another program took. Index, term, configuration and every byte of the state stay
 * as they were. Like all archives that we write, it is of version 1.
 */
export function convertSource(
  source: ForeignSource,
  { now, signal, compression, key }: ConvertOptions,
): ArchiveWriting {
  const { meta, engine, convertedFrom, facts, kept, sealed } = source;
  if (sealed) return passArchive(sealed.read(), { keys: sealed.keys, key, signal });
  return writeArchive(
    {
      ...meta,
      version: 1,
      id: meta.id === '' ? `${meta.term}-${meta.index}-${now.getTime()}` : meta.id,
      raftsman:
        kept ??
        (facts ? { ...facts, takenFrom: convertedFrom } : { engine, convertedFrom, convertedAt: now.toISOString() }),
    },
    readUnchanged(source),
    {
      modifiedAt: now,
      signal,
      compression,
      key,
      // Consul and Nomad read metadata of any size.
      ...(engine === 'Consul' || engine === 'Nomad' ? { metaLimit: largestMeta } : {}),
    },
  );
}

/** Reads the state again, and throws if it is no longer the one that was verified. */
async function* readUnchanged(source: ForeignSource): AsyncGenerator<Uint8Array, void, undefined> {
  const hash = createHash('sha256');
  let size = 0;
  try {
    for await (const chunk of source.state()) {
      hash.update(chunk);
      size += chunk.length;
      if (size > source.meta.size) break;
      yield chunk;
    }
  } catch (error) {
    throw addSourcePath(source.path, error);
  }
  if (hash.digest('hex') === source.stateHash) return;
  throw new ArchiveError(
    'ARCHIVE_CHANGED',
    `${source.path} has changed while it was being converted: convert it again`,
  );
}

/** Fails with `EEXIST` if the target exists. No failure leaves a new file behind. */
export async function convertToFile(
  source: ForeignSource,
  target: string,
  options: ConvertOptions,
): Promise<ArchiveSummary> {
  return writeAside(
    target,
    async (file) => {
      const writing = convertSource(source, options);
      for await (const chunk of writing.chunks) await writeAll(file, chunk);
      const written = createReadStream(target, { fd: file, start: 0, autoClose: false, highWaterMark: readBytes });
      return verifyWritten(writing.summary(), written, options);
    },
    { overwrite: false },
  );
}

/**
 * Reads the written archive back: it must be undamaged and have the checksum of what was written. `readUnchanged` has
 * compared its state with that of the source.
 */
export async function verifyWritten(
  summary: ArchiveSummary,
  written: AsyncIterable<Uint8Array>,
  { signal, key }: ConvertOptions,
): Promise<ArchiveSummary> {
  const keys = key && { place: 'what it was written with', held: async () => new Map([[key.id, key.key]]) };
  const verified = await verifyArchive(written, { signal, keys });
  if (verified.checksum === summary.checksum) return verified;
  throw new ArchiveError(
    'ARCHIVE_CHANGED',
    'the archive on disk differs from what was written: do not trust this disk',
  );
}
