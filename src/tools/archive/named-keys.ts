/** Opens what `--keys` names: a folder of keys, one key, or a Secret as kubectl prints it. */
import { readFile, stat } from 'node:fs/promises';
import { keyBytes, keysNamed } from '../../archives/format/keys.ts';
import type { Keys } from '../../archives/format/types.ts';
import { decodeText } from '../../base/saved-text.ts';

/** Kubernetes stores no object that is as large. */
const MAX_MANIFEST_BYTES = 4 * 1024 * 1024;

export async function openNamedKeys(path: string | undefined): Promise<Keys | undefined> {
  if (path === undefined) return undefined;
  const found = await stat(path);
  const mayBeManifest = found.isFile() && found.size > keyBytes && found.size < MAX_MANIFEST_BYTES;
  const bytes = mayBeManifest ? await readFile(path) : Buffer.alloc(0);
  if (!/\bkind["']?\s*:/.test(decodeText(bytes))) return keysNamed(path);
  return (await import('./store-file.ts')).parseSavedKeys(path, bytes);
}
