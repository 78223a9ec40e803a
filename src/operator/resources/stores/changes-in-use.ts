/** The archived changes that restores still read. Retention leaves them alone, whatever their age. */

import type { RaftRestore } from '../../../api/restore.ts';

/** The folders below `prefix` that these restores have chosen, sorted. A restore that has ended holds none. */
export function listFoldersInUse(restores: readonly RaftRestore[], prefix: string): string[] {
  const folders = restores.flatMap(({ status }) =>
    status?.completionTime === undefined ? (status?.archive?.changes?.folder ?? []) : [],
  );
  return [...new Set(folders.filter((folder) => folder.startsWith(prefix)))].sort();
}
