/** Unpacks a zip with one file, as k3s and RKE2 write it: its length and checksum follow the data. */
import { crc32, createInflateRaw, inflateRawSync, type ZlibOptions } from 'node:zlib';
import { ByteReader } from '../../format/bytes.ts';
import { ArchiveError } from '../../format/types.ts';
import { unpackBy } from './unpack-stream.ts';

const headerBytes = 30;
const deflate = 8;
/**
 * How many bytes of the end are kept. They have to hold the list of files and the record after it; with one file, both
 * are short.
 */
const tailBytes = 4096;
const endRecord = 0x06054b50;
const endBytes = 22;
const locatorRecord = 0x07064b50;
const wideEndBytes = 76;

export function zipBeginning(head: Buffer, options: ZlibOptions): Buffer {
  return inflateRawSync(head.subarray(headerBytes + namesIn(head)), options);
}

export async function* unpackZip(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const input = new ByteReader(source, 'gzip');
  let tail = Buffer.alloc(0);
  let checksum = 0;
  try {
    const header = Buffer.from(await input.exactly(headerBytes, 'the header of the zip'));
    if (header.readUInt16LE(8) !== deflate) throw unpackFirst('stores its file in a way that is not read here');
    await input.exactly(namesIn(header), 'the header of the zip');
    const rest = async function* () {
      for (let chunk = await input.some(); chunk !== undefined; chunk = await input.some()) {
        tail = Buffer.concat([tail.subarray(-tailBytes), chunk.subarray(-tailBytes)]);
        yield chunk;
      }
    };
    for await (const chunk of unpackBy(rest(), createInflateRaw({ chunkSize: 64 * 1024 }))) {
      checksum = crc32(chunk, checksum);
      yield chunk;
    }
  } finally {
    await input.close();
  }
  const listed = listedIn(tail);
  if (listed.files !== 1) throw unpackFirst(`has ${listed.files} files`);
  if (listed.checksum !== checksum)
    throw new ArchiveError(
      'ARCHIVE_HASH_MISMATCH',
      'the zip is damaged: its file has another CRC-32 than it says. Copy it again',
    );
}

function namesIn(header: Buffer): number {
  return header.readUInt16LE(26) + header.readUInt16LE(28);
}

function listedIn(tail: Buffer): { readonly files: number; readonly checksum: number } {
  for (let at = tail.length - endBytes; at >= 0; at--) {
    if (tail.readUInt32LE(at) !== endRecord) continue;
    const isWide = at >= wideEndBytes && tail.readUInt32LE(at - 20) === locatorRecord;
    const first = at - (isWide ? wideEndBytes : 0) - tail.readUInt32LE(at + 12);
    const files = tail.readUInt16LE(at + 10);
    return { files, checksum: first < 0 || files !== 1 ? -1 : tail.readUInt32LE(first + 16) };
  }
  throw new ArchiveError('ARCHIVE_TRUNCATED', 'the zip is cut: the list of its files is missing. Copy it again');
}

function unpackFirst(why: string): ArchiveError {
  return new ArchiveError('ARCHIVE_SOURCE_UNKNOWN', `the zip ${why}: unpack it and name the etcd snapshot in it`);
}
