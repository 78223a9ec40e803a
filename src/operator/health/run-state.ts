/** Whether a snapshot, restore, recovery or compaction that has not ended works, waits, or needs a person. */

import type { RaftCompaction } from '../../api/compaction.ts';
import { findCondition } from '../../api/conditions.ts';
import type { RaftRecovery } from '../../api/recovery.ts';
import { isPutBack, type RaftRestore, storeNameIn, storeNameOf, targetName } from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { allowTimeFor } from '../../base/time-for-data.ts';
import { weighRun } from '../resources/conditions/run-reasons.ts';
import { kubectlCommand, namedAs, pluginCommand, spelledOut } from './cluster-state.ts';
import { limitsMs, type Patience } from './patience.ts';
import { formatResume } from './put-back-words.ts';
import { blameStore } from './store-troubles.ts';
import { spanWords } from './time-words.ts';

export type Run = RaftRestore | RaftRecovery | RaftCompaction | RaftSnapshot;

export const clusterOf = (run: Run): string => (run.kind === 'RaftRestore' ? targetName(run) : run.spec.clusterName);

const { step, transfer } = limitsMs;

export interface RunState {
  readonly reason: string;
  readonly message: string;
  readonly isWaiting: boolean;
  /**
   * Set if it needs a person. `problem` follows its name, as in `waits: volumes too small`. `stores`: those that hold
   * it up.
   */
  readonly need?: { readonly problem: string; readonly command: string; readonly stores?: readonly string[] };
}

export function judgeRun(run: Run, patience: Patience, clusterBytes?: number): RunState {
  const { metadata, status } = run;
  const { reason = 'New', message = 'the operator has not looked at it yet' } =
    findCondition(status?.conditions, 'Complete') ?? {};
  const { state, limit } = weighRun(reason);
  const isWaiting = state !== 'works';
  const usualMs = limit === 'none' ? 0 : limitsMs[limit];
  const moreMs = allowTimeFor(clusterBytes, run.kind === 'RaftRestore' ? run.status?.archive?.stateBytes : 0);
  const limitMs = isWaiting ? usualMs : movesData(run, reason) ? transfer : usualMs + moreMs;
  if (limitMs > 0 && !patience.hasRunOut(limitMs, metadata.creationTimestamp, status?.startTime, stepBegan(run)))
    return { reason, message, isWaiting };
  const what = reason === 'New' ? 'without a status' : spelledOut(reason).toLowerCase();
  const problem = limitMs < step ? `waits: ${what}` : `is stuck: ${what} for over ${spanWords(limitMs)}`;
  const store = ['StoreNotReady', 'StoreReadOnly'].includes(reason) ? storeOf(run) : undefined;
  const advice = store ? blameStore(run, store) : { command: chooseCommand(run, reason) };
  return { reason, message, isWaiting, need: { problem, ...advice } };
}

function stepBegan(run: Run): string | undefined {
  if (run.kind === 'RaftRestore') return (run.status?.replacement ?? run.status?.sending ?? run.status?.putBack)?.since;
  return run.kind === 'RaftRecovery' ? run.status?.replacement?.since : undefined;
}

/**
 * The time that these steps take grows with the data. A Job that cannot start has the same reason, but has read
 * nothing.
 */
function movesData(run: Run, reason: string): boolean {
  if (run.kind !== 'RaftRestore') return reason === 'Running' || reason === 'Settling';
  return (
    reason === 'Saving' ||
    (['Verifying', 'Sending', 'Planning', 'Writing'].includes(reason) && (run.status?.progress?.bytes ?? 0) > 0)
  );
}

function chooseCommand(run: Run, reason: string): string {
  const own = namedAs(run);
  const cluster = { ...own, name: clusterOf(run) };
  // No command here accepts a loss: the user has to read the question first.
  if (reason === 'NeedsAcknowledgement' && run.kind === 'RaftRecovery') return pluginCommand('recover', cluster);
  if (reason === 'NeedsAcknowledgement' && run.kind === 'RaftRestore' && isPutBack(run)) return formatResume(run);
  if (['VolumesTooSmall', 'QuotaTooSmall', 'MemoryTooSmall', 'ClusterPaused', 'ClusterHibernated'].includes(reason))
    return kubectlCommand('edit', 'RaftCluster', cluster);
  if (reason === 'PodsRefused') return kubectlCommand('describe', 'StatefulSet', cluster);
  return weighRun(reason).state === 'works'
    ? pluginCommand('logs', cluster)
    : kubectlCommand('describe', run.kind, own);
}

/** Undefined unless the run has exactly one store. */
function storeOf(run: Run): string | undefined {
  if (run.kind === 'RaftSnapshot') return run.spec.copyOf === undefined ? run.spec.storeName : undefined;
  return run.kind === 'RaftRestore' ? (storeNameOf(run.status?.archive) ?? storeNameIn(run.spec.source)) : undefined;
}
