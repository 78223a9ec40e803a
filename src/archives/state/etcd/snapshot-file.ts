/**
 * Reads etcd snapshots that Raftsman has not made: the backend's file, to which `etcdctl snapshot save` appends its
 * SHA-256, the seal. A file from a data folder has no seal.
 */
import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { EngineError } from '../../../base/engine-error.ts';
import { Bolt, CorruptBoltError, type ReadAt } from '../../format/etcd/bolt.ts';
import { RecordView } from '../../format/etcd/record-view.ts';
import { type Pages, readRecords, type StoredRecord } from '../../format/etcd/records.ts';
import { readAt } from '../../format/file.ts';
import { ArchiveError, type ArchiveMeta, type TakenFacts } from '../../format/types.ts';
import { type DigestOptions, digestFile, type ReadRecords } from '../digest/digest-file.ts';
import { readBackendFacts } from './backend-file.ts';
import { readStateFacts } from './users-and-alarms.ts';

const sealBytes = 32;
/** All pages are multiples of this. So the rest tells whether there is a seal; etcd itself uses this rule. */
const sectorBytes = 512;

/** Hashes a snapshot while it is read, and checks the seal at its end. */
export class Seal {
  readonly #hash = createHash('sha256');
  /** The last bytes so far, which may be the seal. */
  #tail: Uint8Array = new Uint8Array(0);
  #size = 0;

  update(chunk: Uint8Array): void {
    this.#size += chunk.length;
    if (chunk.length >= sealBytes) {
      const end = chunk.length - sealBytes;
      this.#hash.update(this.#tail).update(chunk.subarray(0, end));
      this.#tail = Uint8Array.from(chunk.subarray(end));
      return;
    }
    const joined = Buffer.concat([this.#tail, chunk]);
    const end = Math.max(0, joined.length - sealBytes);
    this.#hash.update(joined.subarray(0, end));
    this.#tail = joined.subarray(end);
  }

  end(): Sealing {
    const rest = this.#size % sectorBytes;
    if (rest !== 0 && rest !== sealBytes)
      throw new ArchiveError(
        'ARCHIVE_TRUNCATED',
        `the etcd snapshot is cut: it ends after ${this.#size} bytes, in the middle of a page. Copy it again`,
      );
    const plain = this.#hash.copy().update(this.#tail);
    if (rest === 0) {
      const seal = plain.copy().digest();
      return { seal, sealed: false, plain: seal, state: plain.update(seal).digest() };
    }
    const seal = this.#hash.digest();
    if (!seal.equals(this.#tail))
      throw new ArchiveError(
        'ARCHIVE_HASH_MISMATCH',
        'the etcd snapshot is damaged: the SHA-256 at its end is not that of what comes before. Copy it again, or take another one. If a tool such as etcdutl has opened it, its keys may be sound: head -c -32 FILE > COPY makes a copy that is read without that check',
      );
    const whole = plain.digest();
    return { seal, sealed: true, plain: whole, state: whole };
  }
}

export interface Sealing {
  readonly seal: Buffer;
  /** Whether the snapshot had it. */
  readonly sealed: boolean;
  /** `plain`: SHA-256 of the bytes as they came. `state`: SHA-256 of the snapshot with its seal. */
  readonly plain: Buffer;
  readonly state: Buffer;
}

export interface Examined {
  /** Begins with the state. `sizeBytes` is its size without the seal. */
  readonly file: FileHandle;
  readonly sizeBytes: number;
  readonly sealed: boolean;
  /** For temporary files. */
  readonly folder: string;
  readonly signal?: AbortSignal | undefined;
  /** Whether to hash the keys, which takes the longest. Otherwise `hash` is empty, and an etcd's `keys` is 0. */
  readonly digest: boolean;
}

/** The metadata for an archive of this snapshot. `ARCHIVE_SOURCE_INVALID` when it is damaged or not etcd's. */
export async function examine({ file, sizeBytes, sealed, folder, signal, digest }: Examined): Promise<ArchiveMeta> {
  try {
    const read = (position: number, length: number) => readAt(file, position, length);
    const bolt = await Bolt.open(read);
    if (sizeBytes < bolt.endsAt)
      throw new ArchiveError(
        'ARCHIVE_TRUNCATED',
        `the etcd snapshot is cut: it has ${sizeBytes} bytes of ${bolt.endsAt}. Copy it again`,
      );
    const { index, term, revision, servers, clusterVersion } = await readBackendFacts(read);
    const held = await readStateFacts(read);
    const place = { fd: file.fd, sizeBytes, isCopy: !sealed };
    const content = digest ? await digestBackend(read, place, { folder, signal }) : { keys: 0, hash: '' };
    const engineVersion = held.storageVersion ?? clusterVersion;
    return makeForeignMeta(
      { index, term, servers, sizeBytes },
      { engine: 'Etcd', engineVersion, revision, ...content, ...held },
    );
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    throw new ArchiveError('ARCHIVE_SOURCE_INVALID', error.message, { cause: error });
  }
}

interface ForeignState {
  readonly index: number;
  readonly term: number;
  readonly servers: ArchiveMeta['configuration']['servers'];
  /** Without its seal. */
  readonly sizeBytes: number;
}

/**
 * The metadata for an archive of a state that other tools have saved. Such a state tells neither its cluster nor when
 * it was saved.
 */
export function makeForeignMeta(
  { index, term, servers, sizeBytes }: ForeignState,
  { engine, engineVersion, revision, keys, hash, ...held }: Omit<TakenFacts, 'clusterId' | 'cluster' | 'createdAt'>,
): ArchiveMeta {
  return {
    version: 1,
    id: `${term}-${index}`,
    index: BigInt(index),
    term: BigInt(term),
    configuration: { servers },
    configurationIndex: 0n,
    size: sizeBytes + sealBytes,
    raftsman: { engine, engineVersion, clusterId: '', cluster: '', revision, keys, hash, createdAt: '', ...held },
  };
}

/**
 * Computes the hash over all keys in such a file, as they were at the revision `until`. `sizeBytes`: without the seal.
 */
export async function digestBackend(
  read: ReadAt,
  place: Omit<Pages, 'pageSize'>,
  options: DigestOptions,
  until?: number,
): ReturnType<typeof digestFile> {
  const bolt = await Bolt.open(read);
  const keys = await bolt.bucket('key');
  if (keys === undefined) throw new CorruptBoltError('it has no bucket of the name key');
  const pages = { ...place, pageSize: bolt.pageSize };
  const record = new RecordView();
  const reading: ReadRecords = (add) => {
    const onRecord = ({ page, from, length, position, isTombstone }: StoredRecord) => {
      // etcdutl restore --bump-revision leaves an empty record, which only raises the revision.
      if (length === 0) return;
      record.read(page, from, length);
      add(page, record.keyAt, record.keyEnd, position, isTombstone ? 0 : length);
    };
    return readRecords(pages, keys.root, onRecord, until);
  };
  return digestFile(pages, record, reading, options);
}
