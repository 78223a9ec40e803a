import { type FileHandle, open, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openNameless, piecesOf, readAt } from '../../format/file.ts';
import { ArchiveError, type VerifyOptions } from '../../format/types.ts';
import { examineForeign, type ForeignSnapshot, stateOf } from './examine-foreign.ts';
import { formOf, headBytes } from './foreign-form.ts';

/** A verified snapshot on this machine. */
export interface ForeignFile extends ForeignSnapshot {
  /** The file that was read. */
  readonly path: string;
  /** It has the unpacked snapshot, and must not be written. */
  readonly file: FileHandle;
  /** Can be read any number of times until `close`. */
  state(): AsyncIterable<Uint8Array>;
  close(): Promise<void>;
}

/** Where etcd's database may be in a folder that people name: etcd's data folder, one within it, or that of k3s. */
const databases = ['member/snap/db', 'snap/db', 'db', 'etcd/member/snap/db', 'server/db/etcd/member/snap/db'];

/**
 * Undefined when `named` is neither a snapshot nor a folder with a database of etcd. An uncompressed file is read in
 * place. System errors (`ENOENT` and the like) pass unchanged.
 */
export async function openForeignFile(
  named: string,
  { signal, onProgress, digest = true }: Pick<VerifyOptions, 'signal' | 'onProgress' | 'digest'> = {},
): Promise<ForeignFile | undefined> {
  const path = await databaseAt(named);
  if (path === undefined) return undefined;
  const source = await open(path, 'r');
  let spool: FileHandle | undefined;
  try {
    const form = formOf(Buffer.from(await readAt(source, 0, headBytes)));
    if (form === undefined) {
      await source.close();
      return undefined;
    }
    const before = await source.stat();
    if (form.unpack !== undefined) spool = await openNameless(tmpdir());
    const file = spool ?? source;
    const looking = { form, file, isCopied: spool !== undefined, folder: tmpdir(), digest, signal, onProgress };
    const found = await examineForeign(piecesOf(source), looking).catch(async (error: unknown) => {
      throw (await hasChanged(source, before)) ? inUseError() : error;
    });
    if (await hasChanged(source, before)) throw inUseError();
    const close = async () => {
      await source.close();
      await spool?.close();
    };
    return { ...found, path, file, state: () => stateOf(file, found, signal), close };
  } catch (error) {
    await source.close();
    await spool?.close();
    if (!(error instanceof ArchiveError)) throw error;
    throw new ArchiveError(error.code, `${path}: ${error.message}`, { cause: error, place: error.place });
  }
}

async function databaseAt(named: string): Promise<string | undefined> {
  if (!(await stat(named)).isDirectory()) return named;
  for (const path of databases.map((database) => join(named, database)))
    if ((await stat(path).catch(() => undefined))?.isFile()) return path;
  return undefined;
}

type Stats = Awaited<ReturnType<FileHandle['stat']>>;

async function hasChanged(file: FileHandle, before: Stats): Promise<boolean> {
  const after = await file.stat();
  return after.mtimeMs !== before.mtimeMs || after.size !== before.size;
}

function inUseError(): ArchiveError {
  return new ArchiveError(
    'ARCHIVE_CHANGED',
    'it was written to while it was read, so its etcd runs: take a snapshot of that by raftsman archive save --engine Etcd, or stop it first',
  );
}
