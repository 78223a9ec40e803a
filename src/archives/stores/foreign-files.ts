import type { Dirent } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isKeyOfChanges } from './archive-key.ts';

/**
 * Names that file systems and storage servers create in every volume. Names that begin with a dot are ignored as well.
 */
const furniture = new Set(['lost+found', '@eaDir', '#recycle', '#snapshot', 'System Volume Information']);
/**
 * The names of archives: ours, and those that users bring. Facts count as well, since they may outlive their archive.
 */
const archive = /\.(snap|tgz|tar\.gz)$|-[0-9a-f]{8}\.json$/;
/** How many folders are searched for an archive. Beyond that, the files count as another program's. */
const MAX_FOLDERS = 2000;

/**
 * The names in a folder that holds files but no archive, and so belongs to another program. Undefined if it has no
 * files, or holds an archive. `within`: the subfolder for the caller's archives.
 */
export async function listForeignFiles(folder: string, within = ''): Promise<readonly string[] | undefined> {
  // Searched first, so that an archive there is found however many files lie beside it.
  if (within !== '' && (await contentOf(join(folder, within))) === 'archives') return undefined;
  return (await contentOf(folder)) === 'others' ? (await entriesOf(folder)).map(({ name }) => name).sort() : undefined;
}

async function contentOf(folder: string): Promise<'nothing' | 'archives' | 'others'> {
  const top = await entriesOf(folder);
  const folders: string[] = [];
  let files = false;
  const unreadable: unknown[] = [];
  const take = (at: string, entries: readonly Dirent[]): boolean => {
    for (const entry of entries) {
      if (entry.isDirectory()) folders.push(join(at, entry.name));
      else if (archive.test(entry.name) || isKeyOfChanges(entry.name)) return true;
      else files = true;
    }
    return false;
  };
  if (take(folder, top)) return 'archives';
  for (let at = 0; at < folders.length && at < MAX_FOLDERS; at += 1) {
    const path = folders[at] as string;
    const entries = await entriesOf(path).catch((error: unknown) => void unreadable.push(error));
    if (entries && take(path, entries)) return 'archives';
  }
  // It may have the archives of a user ID that the pods no longer have.
  if (unreadable.length > 0) throw unreadable[0];
  return files || folders.length > MAX_FOLDERS ? 'others' : 'nothing';
}

async function entriesOf(folder: string): Promise<readonly Dirent[]> {
  try {
    const entries = await readdir(folder, { withFileTypes: true });
    return entries.filter(({ name }) => !name.startsWith('.') && !furniture.has(name));
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
}
