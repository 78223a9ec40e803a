/** Finds the drop in the number of keys that a user asks `changes` about, by the revision in `--since`. */
import type { ChangesStatus } from '../../../api/changes.ts';
import type { KeyDrop } from '../../../api/key-drop.ts';
import { raftSnapshot, raftSnapshotPolicy } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { Bound } from '../../../archives/moments/sample-snapshots.ts';
import { findAroundDrop, findLastBefore } from '../../../operator/resources/key-drops/holds.ts';
import type { Session } from '../session.ts';
import type { DropArchive } from './whole-history.ts';

export interface ListedDrop extends KeyDrop {
  readonly revision: number;
  /** Whether the snapshot from before the drop still exists. */
  readonly isHeld: boolean;
  /** That of the snapshot after the drop. It has the old revisions that the members had then. */
  readonly nextArchive: DropArchive | undefined;
  /** Whether the policy's status says that the archived changes cover all revisions between the two snapshots. */
  readonly isArchived: boolean;
  /** Set if they break off between the two: the last revision that they have. */
  readonly lastBeforeGap: number | undefined;
}

/** Undefined for a Kubernetes, whose objects `undelete` brings back. */
export async function findListedDrop(
  session: Session,
  cluster: string,
  since: Bound | undefined,
): Promise<ListedDrop | undefined> {
  if (since === undefined || !('revision' in since)) return undefined;
  const policies = await session.visible(raftSnapshotPolicy);
  for (const { spec, status } of policies.filter((policy) => policy.spec.clusterName === cluster)) {
    // The alert names the last revision before the drop, and `status` the next one. A user may name the snapshot's.
    const drop = status?.keyDrops?.findLast((known) =>
      [findLastBefore(known), known.revision].some((last = -2) => [last, last + 1].includes(since.revision)),
    );
    if (drop?.revision === undefined) continue;
    const snapshots = (await session.visible(raftSnapshot)).filter(
      (snapshot) => snapshot.spec.clusterName === cluster && snapshot.spec.storeName === spec.storeName,
    );
    const { before, next } = findAroundDrop(drop, snapshots);
    if ((before ?? next)?.kubernetes) return undefined;
    const after = Math.max(drop.revision, since.revision - 1);
    const span = { after, until: next?.revision ?? drop.revision, time: Date.parse(drop.time) };
    const nextArchive = next?.key === undefined ? undefined : { store: spec.storeName, key: next.key, ...span };
    const last = findLastArchived(status?.changes, before, span);
    const isArchived = last > after && last >= span.until;
    const lastBeforeGap = last > after && !isArchived ? last : undefined;
    return { ...drop, revision: drop.revision, isHeld: before !== undefined, nextArchive, isArchived, lastBeforeGap };
  }
  return undefined;
}

/**
 * The revision until which the archived changes go on from the snapshot before a drop. Infinite if they are unbroken at
 * the drop's time.
 */
function findLastArchived(
  changes: ChangesStatus | undefined,
  before: RaftSnapshot['status'],
  { after, time }: Pick<DropArchive, 'after' | 'time'>,
): number {
  const { clusterId, anyMomentSince = '', safeUntil, archivedRevision = 0, lastGaps = [] } = changes ?? {};
  // One time is rounded up, and the other down.
  const isCovered = Date.parse(anyMomentSince) <= Date.parse(before?.completionTime ?? '') + 1000;
  if (!isCovered || clusterId !== before?.clusterId) return after;
  const isLater = (moment = '') => Date.parse(moment) > time;
  const gaps = lastGaps.filter(({ nextRevision, from }) => nextRevision > after && !isLater(from));
  // A Job that does not run has not recorded its gap yet.
  return Math.min(...(isLater(safeUntil) ? [] : [archivedRevision]), ...gaps.map(({ afterRevision }) => afterRevision));
}
