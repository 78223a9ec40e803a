/**
 * Reads what `etcdctl snapshot save` wrote: the database of an etcd, or a state in the engine's own form.
 */
import { open, stat } from 'node:fs/promises';
import { factsIn } from '../../archives/format/etcd/backend-facts.ts';
import { looksLikeBolt } from '../../archives/format/etcd/bolt.ts';
import { piecesOf, readAt } from '../../archives/format/file.ts';
import { ArchiveError, type ArchiveMeta, type TakenFacts } from '../../archives/format/types.ts';
import { isSealed, SealedState } from '../../etcd/maintenance-stream.ts';
import { headerIn } from '../mvcc/snapshot.ts';

/** Enough for the longest header. */
const headBytes = 2 * 1024 * 1024;

export async function isSavedState(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const head = await readAt(file, 0, headBytes);
    return looksLikeBolt(head) || headerIn(head) !== undefined;
  } finally {
    await file.close();
  }
}

/** Undefined for any other file, such as an archive. */
export async function savedMetaOf(path: string): Promise<ArchiveMeta | undefined> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const head = await readAt(file, 0, headBytes);
    if (looksLikeBolt(head)) {
      const { index, term, revision, servers } = await factsIn((position, length) => readAt(file, position, length));
      // An etcd is at revision 1 before anything is written.
      return metaWith(size, { index, term, revision: Math.max(1, revision), keys: 0 }, servers, 'Etcd');
    }
    const header = headerIn(head);
    return header && metaWith(size, header, [], 'Embedded');
  } finally {
    await file.close();
  }
}

function metaWith(
  size: number,
  { index, term, revision, keys }: { index: number; term: number; revision: number; keys: number },
  servers: ArchiveMeta['configuration']['servers'],
  engine: string,
): ArchiveMeta {
  const unknown = { engineVersion: '', clusterId: '', cluster: '', hash: '', createdAt: '' };
  const raftsman: TakenFacts = { engine, revision, keys, ...unknown };
  return {
    ...{ version: 1, id: '', index: BigInt(index), term: BigInt(term), configurationIndex: 0n, size },
    configuration: { servers },
    raftsman,
  };
}

/** Throws unless the file matches the SHA-256 at its end. */
export async function verifySeal(path: string): Promise<void> {
  const { size } = await stat(path);
  if (!isSealed(size))
    throw new ArchiveError(
      'ARCHIVE_TRUNCATED',
      'it does not end with the checksum that etcdctl snapshot save writes. If it was copied from member/snap/db, make an archive of it by raftsman archive convert; otherwise copy it again',
    );
  const file = await open(path);
  try {
    for await (const _ of new SealedState(size).open(piecesOf(file)));
  } finally {
    await file.close();
  }
}
