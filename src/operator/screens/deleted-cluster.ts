/** What people are shown of a cluster that is gone, while its backups exist. */
import { isProduct } from '../../api/external.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { pluginCommand } from '../health/cluster-state.ts';
import { type Run, runRow, snapshotRows } from '../health/rows.ts';
import { MAX_SNAPSHOTS, type Named } from '../health/shown.ts';
import type { DeletedCluster } from './web-ui-answers.ts';

/** Undefined if it has no snapshot. `restores`: those with it as their target. */
export function describeDeletedCluster(
  named: Named,
  snapshots: readonly RaftSnapshot[],
  restores: readonly Run[],
  now: number,
): DeletedCluster | undefined {
  const rows = snapshotRows(snapshots);
  if (rows.length === 0) return undefined;
  const product = snapshots.map(({ status }) => status?.engine).find(isProduct);
  const formatRestore = (source: string) =>
    product ? undefined : pluginCommand('restore', named, `${source} --size 10Gi`);
  const store = rows.find(({ restoresFrom }) => restoresFrom.length > 0)?.restoresFrom[0];
  return {
    ...named,
    isDeleted: true,
    product,
    restoreCommand: store && formatRestore(`last moment --store ${store}`),
    snapshots: rows.slice(0, MAX_SNAPSHOTS).map((row) => ({
      ...row,
      restoreCommand: row.restoresFrom.length === 0 ? undefined : formatRestore(`snapshot ${row.name}`),
    })),
    snapshotCount: rows.length,
    runs: restores.map((restore) => runRow(restore, now)).filter(({ outcome }) => outcome === 'Running'),
  };
}
