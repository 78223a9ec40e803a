/**
 * Converts a state of the embedded engine, while it is read, to a database file like those of `etcdctl snapshot save`,
 * which every tool and release of etcd takes. It has the format of etcd 3.5, which later releases convert to their own.
 *
 * Alarms are left out: they belong to the old members, and each restore ends them. So are the checkpoints of leases:
 * each lease gets its whole time again, so that its holder can find the new cluster.
 */
import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { writeAll } from '../../../base/durable-files.ts';
import { type Beside, makeBuckets, revisionKey, writeBeside } from '../../format/etcd/backend-writer.ts';
import { BoltWriter } from '../../format/etcd/bolt-writer.ts';
import { piecesOf } from '../../format/file.ts';
import { ArchiveError, type ArchiveMeta } from '../../format/types.ts';
import { type EncodedChange, type StateHeader, StateReader } from './state-reader.ts';

/** As `member/mvcc/leases.ts` writes it. */
type Lease = readonly [id: string, ttl: number, remaining: number];

const sealBytes = 32;
/** The tags of a record's fields in protobuf. */
const [keyTag, createTag, modTag, versionTag, valueTag, leaseTag] = [0x0a, 0x10, 0x18, 0x20, 0x2a, 0x30].map((tag) =>
  Buffer.of(tag),
) as [Buffer, Buffer, Buffer, Buffer, Buffer, Buffer];

export class EtcdFile {
  readonly #file: FileHandle | undefined;
  readonly #meta: ArchiveMeta;
  readonly #until: number;
  readonly #bolt: BoltWriter;
  readonly #reader = new StateReader({
    onHeader: (header) => {
      this.#header = header;
    },
    onChange: (change) => this.#addChange(change),
    onSection: (name, content) => this.#addSection(name, JSON.parse(content.toString())),
  });
  #header: StateHeader | undefined;
  #revision = 0;
  #leases: Beside['leases'] = [];
  #users: unknown;
  #failure: Error | undefined;

  /**
   * `meta`: of the archive. `file`: an empty file. Without one nothing is written, and `end` tells how large it would
   * be. Changes after the revision `until` are left out.
   */
  constructor(meta: ArchiveMeta, file?: FileHandle, until = Number.POSITIVE_INFINITY) {
    this.#until = until;
    this.#meta = meta;
    this.#file = file;
    this.#bolt = new BoltWriter(file);
    makeBuckets(this.#bolt);
  }

  /** The next bytes of the state. */
  async write(chunk: Uint8Array): Promise<void> {
    if (this.#failure !== undefined) return;
    try {
      this.#reader.write(chunk);
    } catch (error) {
      this.#failure = error as Error;
    }
    await this.#bolt.flush();
  }

  /**
   * Finishes the file and returns its size. To be called after the archive was verified: where the archive is damaged,
   * its own error says more than one from this conversion.
   */
  async end(): Promise<number> {
    if (this.#failure instanceof ArchiveError) throw this.#failure;
    if (this.#failure !== undefined) {
      const message = `the state in the archive cannot be read: ${this.#failure.message}`;
      throw new ArchiveError('ARCHIVE_SOURCE_INVALID', message, { cause: this.#failure });
    }
    this.#reader.end();
    const { index, term, revision, compactRevision } = this.#header!;
    const members = this.#meta.configuration.servers.map(({ id, address, suffrage }) => ({
      id,
      peerUrls: address === '' ? [] : [address],
      isLearner: suffrage !== 'voter',
    }));
    const beside = { index, term, compactRevision, members, leases: this.#leases, users: this.#users };
    writeBeside(this.#bolt, beside, Math.min(revision, this.#until), this.#revision);
    await this.#bolt.end();
    if (this.#file !== undefined) {
      const hash = createHash('sha256');
      for await (const piece of piecesOf(this.#file)) hash.update(piece);
      await writeAll(this.#file, hash.digest(), this.#bolt.sizeBytes);
    }
    return this.#bolt.sizeBytes + sealBytes;
  }

  #addChange({ revision, sub, modRevision, key, put }: EncodedChange): void {
    if (revision > this.#until) return;
    this.#revision = revision;
    const fields = [keyTag, key];
    if (put !== undefined) {
      fields.push(createTag, put.createRevision, modTag, modRevision, versionTag, put.version);
      // Empty fields are left out.
      if (put.value[0] !== 0) fields.push(valueTag, put.value);
      if (put.lease[0] !== 0) fields.push(leaseTag, put.lease);
    }
    this.#bolt.bucket('key').add(revisionKey(revision, sub, put === undefined), Buffer.concat(fields));
  }

  #addSection(name: string, content: unknown): void {
    switch (name) {
      case 'leases':
        this.#leases = (content as Lease[]).map(([id, ttl]) => ({ id, ttl }));
        return;
      case 'users':
        this.#users = content;
        return;
      default:
        throw new ArchiveError(
          'ARCHIVE_FOREIGN',
          `the archive is whole, but holds "${name}", which etcd cannot store: restore it into a cluster whose engine.type is Embedded`,
        );
    }
  }
}
