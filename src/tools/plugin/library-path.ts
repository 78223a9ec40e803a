/**
 * On a machine without libatomic, the script of a standalone archive puts the archive's copy first on LD_LIBRARY_PATH.
 */
import { resolve } from 'node:path';

const [first, ...others] = process.env['LD_LIBRARY_PATH']?.split(':') ?? [];

/** The library path that this Node.js needs to start again. Undefined if the user's is enough. */
export const ownLibraryPath =
  first === resolve(process.execPath, '../../atomic') ? process.env['LD_LIBRARY_PATH'] : undefined;

/** The user's shell, kubectl and login programs must not load our libatomic. This process has loaded it already. */
export function restoreLibraryPath(): void {
  if (ownLibraryPath === undefined) return;
  if (others.length === 0) delete process.env['LD_LIBRARY_PATH'];
  else process.env['LD_LIBRARY_PATH'] = others.join(':');
}
