/**
 * Reads a file of `etcdctl snapshot save` that has the state in the engine's own form, and no database of etcd. The
 * state has a checksum of its own, whether etcdctl's follows or not.
 */

import { crc32c } from '../../../base/crc/crc32c.ts';
import { piecesOf } from '../../format/file.ts';
import { ArchiveError, type ArchiveMeta } from '../../format/types.ts';
import { type Examined, makeForeignMeta } from '../etcd/snapshot-file.ts';
import { digestState } from './embedded-history.ts';
import { type StateHeader, StateReader } from './state-reader.ts';

interface Users {
  readonly enabled: boolean;
  readonly users: readonly { readonly name: string; readonly roles: readonly string[] }[];
}

export const looksLikeState = (head: Buffer): boolean => head.toString('latin1', 0, 8) === 'RAFTSMAN';

/** The metadata for an archive of this state. */
export async function examineState({ file, sizeBytes, folder, signal, digest }: Examined): Promise<ArchiveMeta> {
  let header: StateHeader | undefined;
  let users: Users | undefined;
  const reader = new StateReader({
    onHeader: (found) => {
      header = found;
    },
    onChange: () => {},
    onSection: (name, content) => {
      if (name === 'users') users = JSON.parse(content.toString()) as Users;
    },
  });
  const sum = new StateSum();
  let failure: unknown;
  for await (const piece of piecesOf(file)) {
    signal?.throwIfAborted();
    sum.update(piece);
    try {
      if (failure === undefined) reader.write(piece);
    } catch (error) {
      failure = error;
    }
  }
  // Checked first: damage may also have caused the other error.
  sum.expectRight();
  if (failure !== undefined) throw failure;
  reader.end();
  const { index, term, revision, keys, attachment } = header!;
  const servers = Object.entries(attachment?.members ?? {}).map(([id, { peerUrls = [] }]) => ({
    id,
    address: peerUrls[0] ?? '',
    suffrage: 'voter' as const,
  }));
  const roots = users?.users.filter(({ roles }) => roles.includes('root')).map(({ name }) => name);
  return makeForeignMeta(
    { index, term, servers, sizeBytes },
    {
      engine: 'Embedded',
      engineVersion: '',
      revision,
      keys,
      hash: digest ? (await digestState(file, { folder, signal })).hash : '',
      ...(users && roots ? { users: { enabled: users.enabled, root: roots.slice(0, 16) } } : {}),
    },
  );
}

/** Checks the checksum at the end of a state. The state's head tells where it is. */
class StateSum {
  #crc = 0;
  #at = 0;
  #end = 0;
  readonly #stated = Buffer.alloc(4);

  update(piece: Uint8Array): void {
    if (this.#at === 0) {
      const head = Buffer.from(piece.buffer, piece.byteOffset, piece.length);
      this.#end = head.length < 17 ? 0 : Number(head.readBigUInt64LE(9)) - this.#stated.length;
    }
    const covered = Math.max(0, Math.min(piece.length, this.#end - this.#at));
    this.#crc = crc32c(this.#crc, piece, 0, covered);
    const from = this.#at + covered - this.#end;
    if (from >= 0 && from < this.#stated.length) this.#stated.set(piece.subarray(covered, covered + 4 - from), from);
    this.#at += piece.length;
  }

  expectRight(): void {
    if (this.#stated.readUInt32LE() === this.#crc) return;
    throw new ArchiveError(
      'ARCHIVE_HASH_MISMATCH',
      'the snapshot is damaged: the checksum in it is not that of its bytes. Copy it again, or take another one',
    );
  }
}
