/** Measures what a member's volume holds. */
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pickEnded, type VolumeReport } from '../../base/lineage.ts';
import { lineageAside } from './aside-folders.ts';
import { type Disk, readDiskSize } from './disk.ts';
import { type MemberFolders, readMark } from './lineage-folders.ts';

export interface Meter {
  /** Of the volume that holds this folder. */
  freeBytes(folder: string): Promise<number>;
  /** The room that a folder takes with all that is in it; 0 if it does not exist. */
  usedBytes(folder: string): Promise<number>;
}

export const realMeter: Meter = {
  // A file system that does not say how large it is has no limit that we could know.
  freeBytes: async (folder) => Math.min((await readDiskSize(folder))?.free ?? Infinity, Number.MAX_SAFE_INTEGER),
  usedBytes,
};

async function usedBytes(path: string): Promise<number> {
  try {
    const found = await lstat(path);
    let bytes = found.blocks * 512;
    if (found.isDirectory()) for (const name of await readdir(path)) bytes += await usedBytes(join(path, name));
    return bytes;
  } catch (error) {
    // A member that runs deletes files meanwhile.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}

export async function measureVolume(folders: MemberFolders, disk: Disk, meter: Meter): Promise<VolumeReport> {
  const { root } = folders;
  const sizes = new Map<number, number>();
  for (const name of await disk.list(root)) {
    const lineage = lineageAside(name);
    if (lineage !== undefined)
      sizes.set(lineage, (sizes.get(lineage) ?? 0) + (await meter.usedBytes(join(root, name))));
  }
  const { begunWith, ...ended } = (await readMark(folders, disk)) ?? {};
  return {
    freeBytes: await meter.freeBytes(root),
    presentBytes: await meter.usedBytes(join(root, folders.data)),
    aside: Array.from(sizes, ([lineage, bytes]) => ({ lineage, bytes })).sort((a, b) => a.lineage - b.lineage),
    ...(begunWith && { begunWith }),
    ...pickEnded(ended),
  };
}
