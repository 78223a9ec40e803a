/** The archive server of a restore in place, from the end of its safety snapshot until the members have their data. */
import { toOrigin } from '../../../api/restore.ts';
import { type ArchiveServer, nameServer, needsServer } from '../../archive-server/archive-server.ts';
import { planServer, SERVER_RECHECK_MS, type ServerWait } from '../../archive-server/server-plan.ts';
import { releaseLock } from '../../resources/replacement/lock.ts';
import { decodeRestoreState } from '../../resources/replacement/restore-state.ts';
import type { WithCluster } from '../existing-cluster/existing-cluster.ts';
import { planEnd, planProgress, planWait } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';

/** Clients go on writing while the server does not start. */
const SAFETY_LASTS_MS = 600_000;

/**
 * Calls `begin` with the name of the server once that serves, or at once if the members need none. Until then no client
 * is shut out.
 */
export function afterServerStart(
  observed: WithCluster,
  now: Date,
  begin: (server?: string) => RestorePlan,
): RestorePlan {
  const served = describeServed(observed);
  if (!served || !needsServer(served.store)) return begin();
  const name = nameServer(served);
  const { actions, wait } = planServer(observed, { ...served, name }, now);
  if (wait && !wait.isStarting && isSafetyStale(observed, now)) {
    const why = `${wait.message}. Nothing was changed. The safety snapshot lacks the writes of this wait, so create another RaftRestore after the cure`;
    return planEnd(observed, 'Failed', why, now);
  }
  if (wait?.isHopeless) return planEnd(observed, 'Failed', `${wait.message}. Nothing was changed`, now);
  const plan = wait ? planServerWait(observed, wait, now) : begin(name);
  return { ...plan, actions: [...plan.actions, ...actions] };
}

const isSafetyStale = ({ safety }: WithCluster, now: Date): boolean =>
  now.getTime() - Date.parse(safety?.status?.completionTime ?? '') > SAFETY_LASTS_MS;

function planServerWait(observed: WithCluster, { message, isRefused }: ServerWait, now: Date): RestorePlan {
  const { actions } = isRefused
    ? planWait(observed, 'JobRefused', message, now)
    : planProgress(observed, 'JobStarting', message, now, {});
  return {
    actions: [...actions, ...releaseLock(observed.target, observed.restore)],
    requeueAfterMs: SERVER_RECHECK_MS,
  };
}

/**
 * Keeps the server of a restore that has begun, and tells `goOn` why it does not serve. It ends before clients return,
 * so that the next Job finds the claim free.
 */
export function keepServer(
  observed: WithCluster,
  now: Date,
  goOn: (serverWait?: ServerWait) => RestorePlan,
): RestorePlan {
  const { replacement } = observed.restore.status ?? {};
  const served = describeServed(observed);
  if (replacement?.server === undefined || !served) return goOn();
  const { kind, step } = decodeRestoreState(replacement);
  if (kind !== 'Restoring' || step === 'Opening') return goOn();
  const { actions, wait } = planServer(observed, { ...served, name: replacement.server }, now);
  const plan = goOn(wait);
  return { ...plan, actions: [...plan.actions, ...actions] };
}

function describeServed({ restore, target, store }: WithCluster): Omit<ArchiveServer, 'name'> | undefined {
  const origin = toOrigin(restore, restore.status?.archive ?? {});
  return (
    origin && store && { owner: restore, cluster: target, store, archive: { ...origin.archive, until: origin.until } }
  );
}
