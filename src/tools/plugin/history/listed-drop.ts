/** Finds the drop in the number of keys that a user asks `changes` about, by the revision in `--since`. */
import type { KeyDrop } from '../../../api/key-drop.ts';
import { raftSnapshot, raftSnapshotPolicy } from '../../../api/kinds.ts';
import { findAroundDrop } from '../../../operator/resources/holds.ts';
import type { Bound } from '../../archive/history-flags.ts';
import type { Session } from '../session.ts';
import type { OneArchive } from './whole-history.ts';

export interface ListedDrop extends KeyDrop {
  readonly revision: number;
  /** Whether the snapshot from before the drop still exists. */
  readonly isHeld: boolean;
  /** That of the snapshot after the drop. It has the old revisions that the members had then. */
  readonly nextArchive: OneArchive | undefined;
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
    // The alert names the snapshot's revision, and `status` the next one.
    const drop = status?.keyDrops?.findLast(({ revision = -1 }) => [revision, revision + 1].includes(since.revision));
    if (drop?.revision === undefined) continue;
    const snapshots = (await session.visible(raftSnapshot)).filter(
      (snapshot) => snapshot.spec.clusterName === cluster && snapshot.spec.storeName === spec.storeName,
    );
    const { before, next } = findAroundDrop(drop, snapshots);
    if ((before ?? next)?.kubernetes) return undefined;
    const nextArchive = next?.key === undefined ? undefined : { store: spec.storeName, key: next.key };
    return { ...drop, revision: drop.revision, isHeld: before !== undefined, nextArchive };
  }
  return undefined;
}
