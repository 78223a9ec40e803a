/** Where a user writes an archive to: a file, or a key in a store. */
import { access, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { keyForNew } from '../../archives/format/keys.ts';
import type { Keys, Packing } from '../../archives/format/types.ts';
import type { Store } from '../../archives/stores/store.ts';
import type { ArchiveCommand } from './archive-flags.ts';
import { escapeControls } from './change-lines.ts';
import { openNamedKeys } from './named-keys.ts';
import type { StoreFile, TypedPlace } from './source-flags.ts';
import type { Terminal } from './terminal.ts';
import { reword } from './terminal-words.ts';

/**
 * Opens the store that an archive is written to, if it is one, and says how to write it. The command's flags win over
 * the store's settings.
 */
export async function openTarget(
  command: Extract<ArchiveCommand, { verb: 'save' | 'convert' }>,
  io: Terminal,
): Promise<{ readonly store?: Store; readonly packing: Packing; readonly keys?: Keys }> {
  const { verb, place, keys: named, keyId } = command;
  const own = await openNamedKeys(named);
  const opened = place.kind === 'store' ? await openStoreAt(place, io) : undefined;
  const keys = own ?? opened?.keys;
  // With `convert`, the keys may only be for the archive that is read.
  const isEncrypted = opened?.keys !== undefined || keyId !== undefined || (verb === 'save' && own !== undefined);
  try {
    if (isEncrypted && keys === undefined)
      throw new Error('--key-id needs --keys, the folder or file that has the key');
    const key = isEncrypted && keys ? await keyForNew(keyId ?? opened?.keyId, keys) : undefined;
    // Whoever chooses such a name will unpack it with gzip.
    const byName = /\.t?gz$/.test(nameOf(place)) ? 'Gzip' : undefined;
    const compression = command.compression ?? opened?.compression ?? byName;
    return { store: opened?.store, packing: { compression, key }, keys };
  } catch (error) {
    opened?.store.close();
    throw error;
  }
}

/** Fails before anything is read: if the path is a folder, or if its folder does not exist. */
export async function refuseFolder(place: TypedPlace): Promise<void> {
  if (place.kind === 'store') return;
  const { path } = place;
  if ((await stat(path).catch(() => undefined))?.isDirectory())
    throw new Error(`${path} is a folder: name the file in it`);
  await stat(dirname(path));
}

/** Fails before anything is read, if the archive already exists. */
export async function refuseTaken(
  place: TypedPlace,
  store: Store | undefined,
  advice: string,
  signal: AbortSignal,
): Promise<void> {
  const taken =
    store === undefined ? await exists(nameOf(place)) : (await store.head(storeKeyOf(place), { signal })) !== undefined;
  if (taken) throw new Error(`${nameOf(place)} already exists: ${advice}`);
}

export function nameOf(place: TypedPlace): string {
  return place.kind === 'file' ? place.path : place.key;
}

export function storeKeyOf(place: TypedPlace): string {
  return place.kind === 'store' ? place.key : '';
}

export async function openStoreAt(place: StoreFile, io: Terminal) {
  const { openStorePlace } = await import('./store-file.ts');
  return openStorePlace(place, io.env, noteTo(io), io.findLogin);
}

export const noteTo = (io: Terminal) => (text: string) =>
  io.note ? io.note(text) : io.stderr(`raftsman archive: ${escapeControls(reword(text))}\n`);

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
