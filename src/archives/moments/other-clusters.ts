/**
 * Distinguishes the histories of clusters that back up under one name at the same time, as production and a rehearsal
 * may.
 */

import { parseRestores } from '../../base/given-up.ts';
import { OVERLAP_MS } from '../contract/found-backups.ts';
import type { RunningCluster } from '../contract/running-cluster.ts';
import { type Candidate, type ClusterHistory, clusterIdIn, RAISED_BY } from './histories.ts';

export const haveOverlapped = (a: ClusterHistory, b: ClusterHistory): boolean =>
  a !== b && a.first.time + OVERLAP_MS < b.last.time && b.first.time + OVERLAP_MS < a.last.time;

/**
 * Whether one etcd can have given both snapshots. Each revision takes an entry of its log, and a restore begins a new
 * log.
 */
export function canFollow(before: Candidate | undefined, after: Candidate | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  const writes = after.revision - before.revision;
  const entries = after.index === undefined || before.index === undefined ? writes : after.index - before.index;
  return writes >= 0 && writes < RAISED_BY && entries >= writes;
}

/**
 * Whether two etcds with one cluster ID have taken snapshots in turn. Without archived changes, each turn looks like a
 * restore. But an etcd that a restore has replaced never goes on where it was.
 */
export function haveTakenTurns(all: readonly ClusterHistory[], newest: ClusterHistory): boolean {
  if (newest.folder !== undefined) return false;
  const taken = all
    .flatMap((history) => (clusterIdIn(history) === clusterIdIn(newest) ? history.snapshots : []))
    .sort((a, b) => a.time - b.time);
  const isTurn = (at: number) => at > 0 && !canFollow(taken[at - 1], taken[at]);
  const turn = taken.findLastIndex((_, at) => isTurn(at));
  if (turn < 0) return false;
  const other = taken[turn - 1]!;
  const next = taken[turn]!;
  return taken.slice(0, turn - 1).some((archive, at) => {
    const wasInterrupted = isTurn(at + 1) || (isTurn(at) && canFollow(taken[at - 1], taken[at + 1]));
    return (
      wasInterrupted &&
      canFollow(archive, next) &&
      (other.revision < archive.revision || other.revision > next.revision)
    );
  });
}

/** When its RaftCluster was created. The first history of a cluster that began empty does not record that. */
function readCreation({ snapshots, origin }: ClusterHistory): number | undefined {
  const since = snapshots.find(({ descent }) => descent)?.descent?.since;
  return since === undefined ? parseRestores(origin?.restores ?? '')?.since : Date.parse(since);
}

/**
 * Leaves out the clusters that were created after the running one, unless it has restored their data. With
 * `isForNewest`, also an earlier cluster that has continued beside it: that one still has the moments before their
 * fork.
 */
export function withoutOtherClusters(
  all: readonly ClusterHistory[],
  { id, createdAt }: RunningCluster,
  isForNewest: boolean,
): readonly ClusterHistory[] {
  const own = all.filter((history) => clusterIdIn(history) === id || readCreation(history) === createdAt);
  const [present] = own;
  const isLater = (history: ClusterHistory) =>
    !own.some(({ origin }) => origin?.from?.id === history.id) &&
    ((readCreation(history) ?? 0) > createdAt || (present !== undefined && history.first.time > present.first.time));
  const hasData = present !== undefined && present.snapshots.length > 0 && present.last.revision > 1;
  const hasContinued = (history: ClusterHistory) =>
    hasData && (history.last.time > present.last.time || haveOverlapped(history, present));
  const left = all.filter(
    (history) => own.includes(history) || !(isLater(history) || (isForNewest && hasContinued(history))),
  );
  // A store that has nothing of this cluster was named for the data of another.
  return own.length > 0 || left.some(({ snapshots }) => snapshots.length > 0) ? left : all;
}
