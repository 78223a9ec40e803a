import { open, readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ArchiveError } from '../types.ts';
import { isPacked } from '../unpack.ts';
import { openFileStore, openStoredSnapshot } from './file-store.ts';
import { goraftNames, openGoraftFile, openGoraftFolder } from './goraft.ts';
import { openSnap } from './snap.ts';
import type { ForeignSource, SourceKind, SourceOptions } from './source.ts';

/** A snapshot that was found, and the function that reads it. */
interface Candidate {
  readonly kind: SourceKind;
  readonly open: (options: SourceOptions) => Promise<ForeignSource>;
}

/**
 * Recognizes the snapshot at `path` by its content, and reads it whole. From a folder it takes the newest. System
 * errors (`ENOENT` and the like) pass unchanged.
 */
export async function openSource(
  path: string,
  options: SourceOptions & { readonly kind?: SourceKind } = {},
): Promise<ForeignSource> {
  const { kind, ...rest } = options;
  const isFolder = (await stat(path)).isDirectory();
  const candidates = isFolder ? await findInFolder(path) : await findInFile(path, kind);
  const fit = kind === undefined ? candidates : candidates.filter((candidate) => candidate.kind === kind);
  const [found, another] = fit;
  if (found === undefined) throw unknownSourceError(path, isFolder, kind);
  if (another === undefined) return found.open(rest);
  throw new ArchiveError(
    'ARCHIVE_SOURCE_UNKNOWN',
    `${path} has snapshots of ${found.kind} and of ${another.kind}: say with --from which to take`,
  );
}

const wanted: Readonly<Record<SourceKind, string>> = {
  etcd: 'an etcd snapshot, nor a data folder of etcd',
  goraft: 'a .ss file of goraft, nor a folder with a <term>_<index>.ss',
  hashicorp: 'a snapshot folder of hashicorp/raft, nor a folder with one',
  snap: 'a .snap file',
};

function unknownSourceError(path: string, isFolder: boolean, kind: SourceKind | undefined): ArchiveError {
  const problem =
    kind !== undefined
      ? `is not ${wanted[kind]}`
      : isFolder
        ? 'is a folder without member/snap/db of etcd, a <term>_<index>.ss of goraft or a snapshot of hashicorp/raft: it cannot be converted'
        : 'is neither an etcd snapshot, a .ss file of goraft nor a .snap: it cannot be converted (of hashicorp/raft, name the folder)';
  return new ArchiveError('ARCHIVE_SOURCE_UNKNOWN', `${path} ${problem}`);
}

/** If the user names a kind, the file is not examined first: the reader of that kind reports what is wrong. */
async function findInFile(path: string, forced: SourceKind | undefined): Promise<Candidate[]> {
  const goraft: Candidate = { kind: 'goraft', open: (options) => openGoraftFile(path, options) };
  const snap: Candidate = { kind: 'snap', open: (options) => openSnap(path, options) };
  if (forced !== undefined) return [goraft, snap];
  const head = await readFirstBytes(path, 9);
  if (isPacked(head)) return [snap];
  return /^[0-9a-f]{8}\n$/i.test(Buffer.from(head).toString('latin1')) ? [goraft] : [];
}

async function findInFolder(path: string): Promise<Candidate[]> {
  const found: Candidate[] = [];
  const names = await readdir(path);
  if (names.includes('meta.json') || names.includes('state.bin') || isStoredName(basename(path))) {
    return [{ kind: 'hashicorp', open: (options) => openStoredSnapshot(path, options) }];
  }
  // The user can name the folder with the snapshots, or the one above, with which a store was opened.
  for (const folder of names.some(isStoredName) ? [path] : await listFolders(path, names, 'snapshots')) {
    found.push({ kind: 'hashicorp', open: (options) => openFileStore(folder, options) });
  }
  // The same for goraft: its server keeps its log beside the folder with the snapshots (GR-06).
  for (const folder of goraftNames(names).length > 0 ? [path] : await listFolders(path, names, 'snapshot')) {
    found.push({ kind: 'goraft', open: (options) => openGoraftFolder(folder, options) });
  }
  return found;
}

/** `<term>-<index>-<unix ms>`, with an ending while it is being written (HR-33). */
function isStoredName(name: string): boolean {
  return /^\d+-\d+-\d+(\.tmp)?$/.test(name);
}

async function listFolders(path: string, names: readonly string[], name: string): Promise<string[]> {
  const folder = join(path, name);
  return names.includes(name) && (await stat(folder)).isDirectory() ? [folder] : [];
}

async function readFirstBytes(path: string, size: number): Promise<Uint8Array> {
  const file = await open(path, 'r');
  try {
    const { bytesRead, buffer } = await file.read(Buffer.alloc(size), 0, size, 0);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}
