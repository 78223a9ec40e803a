/** The folders in which a member keeps the data of earlier lineages: their names, and when they are deleted. */
import { join } from 'node:path';
import type { KeepAside, Lineage } from '../../base/lineage.ts';
import type { Disk } from './disk.ts';

export const asideName = (lineage: number): string => `before-${lineage}`;

/**
 * The lineage of the data in a folder of this name. A second folder of one lineage has a suffix, such as `before-1.2`.
 */
export function lineageAside(name: string): number | undefined {
  const lineage = /^before-(\d+)(\.\d+)?$/.exec(name)?.[1];
  return lineage === undefined ? undefined : Number(lineage);
}

export const isGivenUp = ({ below, keep }: KeepAside, lineage: number): boolean =>
  lineage < below && !keep.includes(lineage);

/** The earlier lineage that the data of this one come from, if a member has to have it on its own disk. */
export function findSourceLineage(lineage: Lineage | undefined): number | undefined {
  const origin = lineage?.origin;
  if (origin === undefined) return undefined;
  if ('aside' in origin) return origin.aside;
  return 'untouched' in origin ? origin.untouched : undefined;
}

/** A folder has this suffix while it is being deleted, so that no start takes a part of it for whole data. */
const gone = '.gone';

/**
 * Deletes the folders of the lineages that `goes` names, and what an interrupted deletion has left. Resolves to their
 * names.
 */
export async function deleteAside(root: string, goes: (lineage: number) => boolean, disk: Disk): Promise<string[]> {
  const names = await disk.list(root);
  for (const name of names) if (name.startsWith('before-') && name.endsWith(gone)) await disk.remove(join(root, name));
  const old = names.filter((name) => {
    const lineage = lineageAside(name);
    return lineage !== undefined && goes(lineage);
  });
  for (const name of old) {
    await disk.rename(join(root, name), join(root, name + gone));
    await disk.syncFolder(root);
    await disk.remove(join(root, name + gone));
  }
  return old;
}
