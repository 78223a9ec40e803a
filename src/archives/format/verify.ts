import { createHash } from 'node:crypto';
import { isTaken } from './check.ts';
import { decodeMeta, largestMeta } from './meta.ts';
import { ContentsReader } from './products/contents.ts';
import { Received } from './received.ts';
import { checkSums, sumsLimit } from './sums.ts';
import { type TarEntry, TarReader } from './tar.ts';
import { ArchiveError, type ArchiveMeta, type ArchiveSummary, type VerifyOptions } from './types.ts';
import { unpacked } from './unpack.ts';

/** Written by Vault. It is not checked, since that takes Vault's key (NS-17). */
const sealedSums = 'SHA256SUMS.sealed';

/**
 * A state that exceeds its announced size by up to this much is read to its end, so that its hash can show the damage.
 * A larger one is refused at once, because it could have any size.
 */
const damagedBytes = 1024 * 1024;

/** Reads a whole archive once and throws an ArchiveError for the first thing that is wrong with it. */
export async function verifyArchive(
  source: AsyncIterable<Uint8Array>,
  options: VerifyOptions = {},
): Promise<ArchiveSummary> {
  const { onState, ...rest } = options;
  const reading = readArchive(source, rest);
  try {
    for (;;) {
      const next = await reading.next();
      if (next.done === true) return next.value;
      await onState?.(next.value);
    }
  } finally {
    await reading.return(undefined as never);
  }
}

/**
 * Yields the bytes of `state.bin` and returns what the archive is. The bytes are tentative: hashes, sizes, the tar's
 * end, the end of what is compressed and anything after it (NS-08..NS-11) are checked by the time it returns. Holds one
 * chunk at a time.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
export async function* readArchive(
  source: AsyncIterable<Uint8Array>,
  options: Omit<VerifyOptions, 'onState'> = {},
): AsyncGenerator<Uint8Array, ArchiveSummary, undefined> {
  const { digest = true } = options;
  const seen = { stateBytes: 0 };
  let meta: ArchiveMeta | undefined;
  let metaFailure: unknown;
  let sums: Uint8Array | undefined;
  let contents: ContentsReader | undefined;
  const present = new Set<string>();
  const hashes = new Map<string, Uint8Array>();
  const empty = createHash('sha256').digest();
  for (const name of ['meta.json', 'state.bin']) hashes.set(name, empty);

  const report = () => options.onProgress?.({ bytes: received.bytes, ...seen, stateTotal: meta?.size });
  const received = new Received(source, { ...options, onBytes: report });

  async function* plain(): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of received.plain()) {
      await options.onPlain?.(chunk);
      yield chunk;
    }
  }

  const tar = new TarReader(unpacked(plain()));
  try {
    for (;;) {
      const place = tar.place;
      const entry = await tar.next();
      if (entry === undefined) break;
      if (present.has(entry.name)) {
        throw new ArchiveError('ARCHIVE_DUPLICATE_FILE', `"${entry.name}" is twice in the snapshot`, { place });
      }
      switch (entry.name) {
        case 'meta.json': {
          const bytes = await readSmallFile(tar, entry, largestMeta);
          hashes.set(entry.name, createHash('sha256').update(bytes).digest());
          try {
            meta = decodeMeta(bytes);
          } catch (error) {
            // Thrown later: if the hash is wrong as well, the file is damaged, and that error comes first.
            metaFailure = error;
          }
          if (meta !== undefined) options.onMeta?.(meta);
          break;
        }
        case 'state.bin': {
          // The caller has room for the announced size only, so a state of another size is not handed out.
          const isAsSaid = meta === undefined || meta.size === entry.size;
          if (meta !== undefined && entry.size - meta.size > damagedBytes) throw wrongSizeError(meta.size, entry.size);
          const hash = digest && options.stateHash === undefined ? createHash('sha256') : undefined;
          const isOurs = meta?.raftsman !== undefined && isTaken(meta.raftsman);
          contents = isOurs ? undefined : new ContentsReader(options.onEntry);
          for await (const chunk of tar.contents(entry)) {
            hash?.update(chunk);
            contents?.write(chunk);
            seen.stateBytes += chunk.length;
            if (isAsSaid) yield chunk;
          }
          if (digest) hashes.set(entry.name, hash?.digest() ?? options.stateHash!());
          break;
        }
        case 'SHA256SUMS':
          sums = await readSmallFile(tar, entry, sumsLimit);
          break;
        case sealedSums:
          await readSmallFile(tar, entry, sumsLimit);
          break;
        default:
          throw new ArchiveError(
            'ARCHIVE_UNEXPECTED_FILE',
            `unexpected file "${entry.name}" in snapshot. If this is a tar with a snapshot in it, unpack it first`,
            { place },
          );
      }
      present.add(entry.name);
    }
    await tar.conclude();
  } finally {
    await tar.close();
  }
  if (digest) checkSums(sums, hashes, present);
  if (metaFailure !== undefined) throw metaFailure;
  if (meta === undefined) throw new ArchiveError('ARCHIVE_FILE_MISSING', 'file missing for "meta.json"');
  if (meta.size !== seen.stateBytes) throw wrongSizeError(meta.size, seen.stateBytes);
  report();
  const counted = contents?.end();
  return {
    meta,
    sizeBytes: received.bytes,
    checksum: received.checksum(),
    ...(counted && { contents: counted }),
    ...(present.has(sealedSums) && { hasSealedSums: true }),
  };
}

/** A file that is kept in memory, hence capped (NS-22, D19). */
async function readSmallFile(tar: TarReader, entry: TarEntry, limit: number): Promise<Uint8Array> {
  if (entry.size >= limit) {
    throw new ArchiveError(
      'ARCHIVE_FILE_TOO_LARGE',
      `"${entry.name}" has ${entry.size} bytes; a snapshot archive has fewer than ${limit} there`,
      { place: tar.place },
    );
  }
  const parts: Uint8Array[] = [];
  for await (const chunk of tar.contents(entry)) parts.push(Uint8Array.from(chunk));
  return Buffer.concat(parts);
}

function wrongSizeError(stated: number, is: number): ArchiveError {
  return new ArchiveError('ARCHIVE_SIZE_MISMATCH', `state.bin has ${is} bytes, and meta.json says ${stated}`);
}
