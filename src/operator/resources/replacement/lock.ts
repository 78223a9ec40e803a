/**
 * The one lock of a cluster, `status.operation`. Only this file decides who holds it, and writes it for other holders
 * than the cluster.
 */

import type { AnyCluster, ClusterOperation } from '../../../api/cluster.ts';
import type { RaftCompaction } from '../../../api/compaction.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftCompaction, raftRecovery, raftRestore } from '../../../api/kinds.ts';
import { isPutBack, type RaftRestore, type Replacement } from '../../../api/restore.ts';
import type { RunStatus } from '../../../api/scheduled.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { type KubeObject, keyOf, type Live } from '../../../kube/objects.ts';
import type { Dependencies, Views } from '../dependencies.ts';
import { writeClusterStatus } from '../dependencies.ts';
import { isCure } from '../space/space.ts';
import { OWN_DEADLINE_MS, STANDSTILL_MS } from './deadlines.ts';
import { decodeRestoreState, hadNoData } from './restore-state.ts';

type Holders = Pick<Views, 'compactions' | 'restores' | 'recoveries'>;

/**
 * Keeps a RaftRestore or RaftRecovery until the cluster takes writes again, even if a user deletes the object in the
 * meantime.
 */
export const REPLACING_FINALIZER = 'raftsman.dev/replacing';

/** Which data the members are to hold, and how far the object is that wants it. */
export interface WantedData extends Pick<Replacement, 'lineage' | 'server'> {
  readonly step: string;
  /** Otherwise it is a RaftRecovery. */
  readonly isRestore?: boolean;
  readonly isForEmptyDisks?: boolean;
}

/** This suffix is stored in `status.operation.holder`. */
const PUT_BACK = ' (put-back)';

/** The name of a holder in the status. */
export function holderName(holder: KubeObject): string {
  const mark = holder.kind === raftRestore.kind && isPutBack(holder as RaftRestore) ? PUT_BACK : '';
  return `${holder.kind}/${holder.metadata.name}${mark}`;
}

/** Takes the lock, or changes what it says. Without an operation: releases it. */
export interface LockAction {
  readonly kind: 'lock';
  readonly operation: ClusterOperation | undefined;
}

type Locked = Pick<AnyCluster, 'status'> | undefined;

export const holdsLock = (cluster: Locked, holder: KubeObject): boolean =>
  cluster?.status?.operation?.holder === holderName(holder);

export function takeLock(
  holder: KubeObject,
  what: Pick<ClusterOperation, 'type' | 'member' | 'message'>,
  now: Date,
): LockAction {
  return { kind: 'lock', operation: { ...what, holder: holderName(holder), since: timestamp(now) } };
}

/** Nothing if the holder does not have it. */
export function releaseLock(cluster: Locked, holder: KubeObject): LockAction[] {
  return holdsLock(cluster, holder) ? [{ kind: 'lock', operation: undefined }] : [];
}

/**
 * The operation that `holder` has to wait for. Undefined if it has the lock, or may take it.
 *
 * A RaftRecovery begins only without a majority, and no other operation can go on then. It waits only for a holder that
 * has begun to give the members other data: that one first brings them back to one lineage, and then ends. A
 * RaftRestore takes the lock from an operation of the cluster itself that is overdue `now`.
 */
export function lockedAgainst(cluster: Locked, holder: KubeObject, now?: Date): ClusterOperation | undefined {
  const operation = cluster?.status?.operation;
  if (operation === undefined || holdsLock(cluster, holder)) return undefined;
  const isOwn = operation.holder === undefined;
  if (holder.kind === raftRecovery.kind) return isOwn || operation.type !== 'Restore' ? undefined : operation;
  const isOverdue = now !== undefined && now.getTime() - Date.parse(operation.since) >= OWN_DEADLINE_MS;
  return holder.kind === raftRestore.kind && isOwn && isOverdue ? undefined : operation;
}

type Contender = KubeObject & { readonly status?: RunStatus };

export const waitsForLock = ({ metadata, status }: Contender): boolean =>
  metadata.deletionTimestamp === undefined &&
  findCondition(status?.conditions, 'Complete')?.reason === 'WaitingForOperation';

/**
 * Passes the lock of the cluster's own operation, which stands still, to a compaction that waits for it. Only the
 * cluster's controller may do that, since it alone knows that no step is underway. Its operations follow from spec, so
 * they continue afterwards.
 *
 * A compaction that is no cure waits until the operation is overdue. It also needs `isWhole`: all voters serve.
 */
export function passLock(
  cluster: AnyCluster,
  runs: readonly Contender[],
  isWhole: boolean,
  now: Date,
): { readonly passedLock?: ClusterOperation | undefined; readonly recheckMs?: number } {
  const { operation } = cluster.status ?? {};
  if (operation === undefined || operation.holder !== undefined) return {};
  const waiting = runs.filter(waitsForLock);
  const compactions = waiting.filter((run): run is RaftCompaction => run.kind === raftCompaction.kind);
  // A policy's urgent run comes first: it never waits long for a member.
  const cure = compactions.find(({ spec }) => spec.urgentBecause) ?? compactions.find((run) => isCure(run, cluster));
  const next = cure ?? (isWhole && compactions.length === waiting.length ? compactions[0] : undefined);
  if (next === undefined) return {};
  const leftMs = (cure ? STANDSTILL_MS : OWN_DEADLINE_MS) - Math.abs(now.getTime() - Date.parse(operation.since));
  if (leftMs > 0) return { recheckMs: leftMs };
  const message = `passes ${operation.type}, which waits`;
  return { passedLock: takeLock(next, { type: 'Compaction', message }, now).operation };
}

/** `cluster`: as the plan saw it. The API server refuses the write (409) if another controller has written since. */
export async function writeLock(
  deps: Pick<Dependencies, 'client' | 'views'>,
  cluster: Live<AnyCluster> | undefined,
  { operation }: LockAction,
): Promise<void> {
  if (cluster) await writeClusterStatus(deps, cluster, { ...cluster.status, operation });
}

/** The lock that the cluster's own controller leaves in place: that of another object, until that one has ended. */
export function foreignLock(cluster: Locked, hasHolderEnded = false): ClusterOperation | undefined {
  const operation = cluster?.status?.operation;
  return operation?.holder === undefined || hasHolderEnded ? undefined : operation;
}

const KEEPS_DATA = 'the cluster keeps the data that it has';

/**
 * Makes the lock say that the cluster must not take up the data that its holder has given up. Its sentence is a format:
 * do not change it.
 */
export const recordAbandon = (holder: KubeObject, now: Date): LockAction =>
  takeLock(holder, { type: 'Restore', message: KEEPS_DATA }, now);

export const isAbandonRecorded = (operation: ClusterOperation | undefined): boolean =>
  operation?.message === KEEPS_DATA;

/**
 * Whether the holder is deleted, or has ended without releasing the lock. The cluster's own controller then releases
 * it.
 */
export function holderEnded(cluster: Live<AnyCluster>, views: Holders): boolean {
  const kind = cluster.status?.operation?.holder?.split('/')[0];
  if (![raftCompaction.kind, raftRestore.kind, raftRecovery.kind].some((holderKind) => holderKind === kind))
    return false;
  const holder = holderOf(cluster, views);
  if (holder === undefined || holder.status?.completionTime !== undefined) return true;
  // A restore of keys or objects takes the lock only to write. So this one is a later one of its name, or has lost its
  // status.
  const { step } = (holder.kind === raftRestore.kind && holder.status?.putBack) || {};
  return cluster.status?.operation?.type === 'PutBack' && step !== 'Writing' && step !== 'Checking';
}

/** What the RaftRestore or RaftRecovery that holds the lock wants to be done with the members' data. */
export function replacementOf(cluster: Live<AnyCluster>, views: Holders): WantedData | undefined {
  const holder = holderOf(cluster, views);
  if (holder?.status?.completionTime !== undefined) return undefined;
  if (holder?.kind === raftRecovery.kind) return holder.status?.replacement;
  const replacement = holder?.kind === raftRestore.kind ? holder.status?.replacement : undefined;
  if (!replacement) return undefined;
  const { step, lineage, server } = replacement;
  const { kind } = decodeRestoreState(replacement);
  return {
    step,
    isRestore: true,
    ...(server !== undefined && { server }),
    ...(hadNoData(replacement) && { isForEmptyDisks: true }),
    ...(lineage && kind !== 'Abandoned' && { lineage }),
  };
}

function holderOf({ metadata, status }: Live<AnyCluster>, { compactions, restores, recoveries }: Holders) {
  const [kind, name = ''] = status?.operation?.holder?.replace(PUT_BACK, '').split('/') ?? [];
  const key = keyOf({ namespace: metadata.namespace ?? '', name });
  if (kind === raftCompaction.kind) return compactions.get(key);
  if (kind === raftRecovery.kind) return recoveries.get(key);
  return kind === raftRestore.kind ? restores.get(key) : undefined;
}
