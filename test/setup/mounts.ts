/** Small disks for tests of a full one. Only root can mount them. */
import { execFileSync } from 'node:child_process';
import { newFolder } from './folder.ts';

/** `size` as `mount` takes it, such as `1m`. */
export const mountDisk = (folder: string, size: string | number): void =>
  void execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'raftsman-test', folder], { stdio: 'ignore' });

/** For a file whose other tests need no root. It skips those that do, which the last line of the run shows. */
export function canMount(): boolean {
  const folder = newFolder();
  try {
    mountDisk(folder, '1m');
  } catch {
    return false;
  }
  execFileSync('umount', [folder]);
  return true;
}
