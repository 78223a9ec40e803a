/** Recognises snapshots that other tools have saved in buckets and folders, by their first bytes. */
import {
  constants,
  createGunzip,
  createInflate,
  createZstdDecompress,
  gunzipSync,
  inflateSync,
  zstdDecompressSync,
} from 'node:zlib';
import type { EngineType } from '../../../api/cluster.ts';
import { looksLikeBolt } from '../../format/etcd/bolt.ts';
import { ArchiveError } from '../../format/types.ts';
import { isGzip } from '../../format/unpack.ts';
import { looksLikeState } from '../embedded/saved-file.ts';
import { Lzw, unpackLzw } from './lzw.ts';
import { unpackBy } from './unpack-stream.ts';
import { unpackZip, zipBeginning } from './zip.ts';

export interface Form {
  /** The engine whose state it is. */
  readonly engine: EngineType;
  /** For people. */
  readonly name: string;
  /** Yields the unpacked bytes of the snapshot, and reads the source to its end. Absent for an uncompressed one. */
  readonly unpack?: (source: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;
}

interface Packing extends Required<Omit<Form, 'engine'>> {
  isOf(head: Buffer): boolean;
  /** How many compressed bytes are enough. Default: 4,096, which may unpack to a thousand times as many. */
  packedBytes?(head: Buffer): number;
  /** Unpacks the first bytes without the rest. Throws when they are damaged. */
  beginning(head: Buffer): Buffer;
}

/** How many of the first bytes `formOf` looks at. They hold the largest block of zstd, with its headers. */
export const headBytes = 129 * 1024;

const cut = { finishFlush: constants.Z_SYNC_FLUSH };
const chunkSize = 64 * 1024;

const packings: readonly Packing[] = [
  {
    // etcd-druid, kops, and most people's scripts.
    name: 'gzip',
    isOf: isGzip,
    beginning: (head) => gunzipSync(head, cut),
    unpack: (source) => unpackBy(source, createGunzip({ chunkSize })),
  },
  {
    // k3s and RKE2.
    name: 'zip',
    isOf: (head) => head.length > 30 && head.readUInt32LE(0) === 0x04034b50,
    beginning: (head) => zipBeginning(head, cut),
    unpack: unpackZip,
  },
  {
    // etcd-druid.
    name: 'zlib',
    isOf: (head) => head[0] === 0x78 && head.length > 1 && head.readUInt16BE(0) % 31 === 0,
    beginning: (head) => inflateSync(head, cut),
    unpack: (source) => unpackBy(source, createInflate({ chunkSize })),
  },
  {
    // etcd-druid. The first code of nine bits clears the table.
    name: 'lzw',
    isOf: (head) => head[0] === 0 && ((head[1] ?? 0) & 1) === 1,
    beginning: (head) => Buffer.concat([...new Lzw().decode(head)]),
    unpack: unpackLzw,
  },
  {
    name: 'zstd',
    isOf: (head) => head.length > 4 && head.readUInt32LE(0) === 0xfd2fb528,
    packedBytes: endOfFirstBlock,
    beginning: (head) => zstdDecompressSync(head, { finishFlush: constants.ZSTD_e_flush }),
    unpack: (source) => unpackBy(source, createZstdDecompress({ chunkSize })),
  },
];

/** zstd unpacks only whole blocks (RFC 8878). The first is enough: all of `head` could unpack to gigabytes. */
function endOfFirstBlock(head: Buffer): number {
  const descriptor = head[4]!;
  const hasWindow = (descriptor & 0x20) === 0;
  const sizeBytes = [hasWindow ? 0 : 1, 2, 4, 8][descriptor >> 6]!;
  const at = 5 + Number(hasWindow) + sizeBytes;
  const block = head.readUIntLE(at, 3);
  // A block of one repeated byte stores it once.
  return at + 3 + ((block & 6) === 2 ? 1 : block >> 3);
}

/**
 * Undefined for an archive and for an unknown form. `ARCHIVE_SOURCE_UNKNOWN` for files that people mistake for a
 * snapshot.
 */
export function formOf(head: Buffer): Form | undefined {
  const packing = packings.find((each) => each.isOf(head));
  const plain = packing === undefined ? head : unpackBeginning(packing, head);
  const packed = packing && plainFormOf(plain);
  if (packed) return { ...packed, name: `${packed.name}, ${packing.name}`, unpack: packing.unpack };
  // Only now: zstd may leave bbolt's magic number as it is, and where an unpacked file has it.
  const whole = plainFormOf(head);
  if (whole !== undefined) return whole;
  const description = describeOtherFile(plain);
  if (description === undefined) return undefined;
  throw new ArchiveError('ARCHIVE_SOURCE_UNKNOWN', `this is no snapshot, but ${description}`);
}

function plainFormOf(head: Buffer): Form | undefined {
  if (looksLikeBolt(head)) return { name: 'etcd snapshot', engine: 'Etcd' };
  return looksLikeState(head) ? { name: 'snapshot of a member of Raftsman', engine: 'Embedded' } : undefined;
}

function unpackBeginning(packing: Packing, head: Buffer): Buffer {
  try {
    return packing.beginning(head.subarray(0, packing.packedBytes?.(head) ?? 4096));
  } catch (error) {
    // Such a window could take gigabytes of a Job's memory.
    if ((error as NodeJS.ErrnoException).code === 'ZSTD_error_frameParameter_windowTooLarge')
      throw new ArchiveError(
        'ARCHIVE_SOURCE_UNKNOWN',
        'this is compressed by zstd with a window over 128 MiB: unpack it first with zstd -d --long=31',
      );
    return Buffer.alloc(0);
  }
}

/** A file that people mistake for a snapshot: what it is, and what to take instead. */
interface Neighbour {
  /** The first bytes, as Latin-1: each is a character. */
  readonly is: (text: string) => boolean;
  readonly description: string | ((text: string) => string);
}

const neighbours: readonly Neighbour[] = [
  {
    is: (text) => /^\W*<(\?xml|!doctype|html|error)/i.test(text),
    description: (text) => `the answer of a web server${quoteErrorPage(text)}: the download failed. Download it again`,
  },
  {
    is: (text) => text.startsWith('[{"etcdEvent"'),
    description: 'a delta of etcd-druid, which holds changes only: take the full snapshot, Full-…',
  },
  {
    is: (text) => /^\s*\{/.test(text) && /"(etcdVersion|etcd_version|clusterSpec)"/.test(text),
    description: 'the description that etcd-manager writes beside a backup: take etcd.backup.gz in the same folder',
  },
  {
    is: (text) => /^[0-9a-f]{64}(\s|$)/i.test(text),
    description: 'the checksum of a file: take the file that it is of',
  },
  {
    // After the length of its first record, every log begins with this record: the checksum of no data.
    is: (text) => text.startsWith('\x08\x04\x10\x00', 8),
    description: 'a log file of etcd, of member/wal: take member/snap/db',
  },
  {
    is: (text) => text.includes('{"Root":{"Path":"/"'),
    description: 'a store of etcd v2, which lies beside that of v3 in every data folder: take member/snap/db',
  },
  {
    is: (text) => text.startsWith('SQLite format 3'),
    description: 'an SQLite database, in which k3s keeps its data when it runs without etcd: no etcd can be made of it',
  },
  { is: (text) => text.startsWith('age-encryption.org/'), description: 'something encrypted by age: decrypt it first' },
  { is: (text) => text.startsWith('Salted__'), description: 'something encrypted by openssl: decrypt it first' },
  { is: (text) => text.startsWith('P*M\x18'), description: 'something compressed by pzstd: unpack it first' },
  { is: (text) => /^BZh[1-9]/.test(text), description: 'something compressed by bzip2: unpack it first' },
  { is: (text) => text.startsWith('\xfd7zXZ'), description: 'something compressed by xz: unpack it first' },
  { is: (text) => text.startsWith('\x04\x22\x4d\x18'), description: 'something compressed by lz4: unpack it first' },
];

function describeOtherFile(head: Buffer): string | undefined {
  const text = head.subarray(0, 4096).toString('latin1');
  const found = neighbours.find(({ is }) => is(text));
  return typeof found?.description === 'function' ? found.description(text) : found?.description;
}

/** The reason that a store or web server gives in an error page. */
function quoteErrorPage(text: string): string {
  const reasons = ['Code', 'title'].map((tag) => new RegExp(`<${tag}>([^<]{1,80})<`, 'i').exec(text)?.[1]?.trim());
  const [description] = reasons.filter((each) => each !== undefined && each !== '');
  return description === undefined ? '' : ` (${description})`;
}
