/** Snapshots, restores, recoveries and compactions that need a person. */
import type { AnyCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { kubectlCommand, namedAs } from '../cluster-state.ts';
import type { Finding, Trouble } from '../finding.ts';
import type { Patience } from '../patience.ts';
import { nameWithKind } from '../related.ts';
import { outcomeOf } from '../rows.ts';
import { judgeRun, type Run } from '../run-state.ts';

const kindsByWeight = ['RaftRecovery', 'RaftRestore', 'RaftCompaction', 'RaftSnapshot'];

export const byKindAndName = (a: Run, b: Run): number =>
  kindsByWeight.indexOf(a.kind) - kindsByWeight.indexOf(b.kind) || (a.metadata.name < b.metadata.name ? -1 : 1);

export function findRunTrouble(run: Run, patience: Patience, clusterBytes?: number): Trouble | undefined {
  const { need, message } = judgeRun(run, patience, clusterBytes);
  if (need === undefined) return undefined;
  const { problem, ...advice } = need;
  const title = `${run.kind.replace('Raft', '')} ${run.metadata.name} ${problem}`;
  const trouble = { title, message, ...advice, about: nameWithKind(run) };
  if (run.kind !== 'RaftSnapshot') return { id: 'RunNeedsYou', ...trouble };
  return { id: 'SnapshotNeedsYou', ...trouble, follows: advice.stores?.map((name) => `store/${name}` as const) };
}

/** Members that get their archive from a Job cannot tell why it is away, but their restore can. */
export function explainStuckRestore(trouble: Trouble | undefined, runs: readonly Run[]): Trouble | undefined {
  const run = trouble?.id === 'RestoreStuck' ? runs.find((run) => nameWithKind(run) === trouble.about) : undefined;
  if (run?.kind !== 'RaftRestore' || run.status?.replacement?.server === undefined) return trouble;
  return (
    trouble && { ...trouble, message: findCondition(run.status.conditions, 'Complete')?.message ?? trouble.message }
  );
}

/**
 * Once the user has ordered the restore that all lost disks call for, the same command would only order a second one.
 * `open`: runs that have not ended.
 */
export function explainOpenRestore(outage: Finding, open: readonly Run[]): Finding {
  const restore = open.find((run) => run.kind === 'RaftRestore' && run.spec.target.cluster !== undefined);
  if (outage.id !== 'AllDisksLost' || restore === undefined) return outage;
  const { message = 'the operator has not looked at it yet' } =
    findCondition(restore.status?.conditions, 'Complete') ?? {};
  return {
    ...outage,
    message: `RaftRestore ${restore.metadata.name} is to bring the data back: ${message}`,
    command: kubectlCommand('describe', restore.kind, namedAs(restore)),
    about: nameWithKind(restore),
  };
}

/** The members serve data that their restore could not confirm. No person may have watched it. */
export function findUnprovenStart({ status }: AnyCluster, runs: readonly Run[]): Trouble | undefined {
  const { from } = status?.autoRestore ?? {};
  const restore =
    from && status?.lineage === undefined && runs.find(({ metadata }) => metadata.uid === from.restoreUid);
  if (!restore || outcomeOf(restore) !== 'Failed') return undefined;
  return {
    id: 'UnprovenStart',
    title: 'The restore of its data has failed',
    message: findCondition(restore.status?.conditions, 'Complete')?.message ?? '',
    command: kubectlCommand('describe', restore.kind, namedAs(restore)),
    about: nameWithKind(restore),
  };
}
