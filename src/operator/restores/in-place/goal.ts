/** What the cluster is to hold, and which members have it. */

import type { KeptAside } from '../../../api/cluster-status.ts';
import { isTrue } from '../../../api/conditions.ts';
import { type Replacement, toOrigin } from '../../../api/restore.ts';
import { CONFIRMED } from '../../resources/labels.ts';
import { notFound } from '../../resources/words/not-found.ts';
import type { Obstacle, WithCluster } from '../existing-cluster/existing-cluster.ts';
import { keepersOf } from '../source/named-archive.ts';
/** Undefined: the source has to be read first. */
export function goalOf(observed: WithCluster): Goal | Obstacle | undefined {
  const { restore, target } = observed;
  const { source } = restore.spec;
  if (source.undoOf !== undefined) return goalOfUndo(observed, source.undoOf);
  const { archive, conditions, moment } = restore.status ?? {};
  if (!isTrue(conditions, 'Verified') || archive?.revision === undefined) return undefined;
  const { lineage: present = 1, sizeBytes = 0, keptAside = [] } = target.status ?? {};
  const { revision, stateBytes = sizeBytes } = archive;
  const origin = toOrigin(restore, archive);
  if (origin) return { origin, revision, sizeBytes: stateBytes };
  const { lineage: aside = present } = moment ?? {};
  if (aside === present) return { origin: { aside, until: revision }, revision, sizeBytes };
  const entry = keptAside.find(({ lineage }) => lineage === aside);
  const message = `no member keeps the data in which revision ${revision} was found any more`;
  return (entry && goalIn(observed, entry, revision)) ?? { reason: 'MomentGone', message, isFinal: true };
}

/** The state that replaces the cluster's data. */
export interface Goal {
  readonly origin: NonNullable<NonNullable<Replacement['lineage']>['origin']>;
  /** The revision of that state, in the history that it is from. */
  readonly revision: number;
  /** The members that have it. Absent: all. */
  readonly members?: readonly string[];
  readonly sizeBytes: number;
}

function goalOfUndo(observed: WithCluster, undoOf: string): Goal | Obstacle {
  const { restore, target, undone } = observed;
  const { keptAside = [], pastRestores = [] } = target.status ?? {};
  const name = `RaftRestore "${undoOf}"`;
  const cluster = `RaftCluster "${target.metadata.name}"`;
  const refuse = (message: string): Obstacle => ({ reason: 'NothingToUndo', message, isFinal: true });
  // Once the undo has begun, an unfinished restore of that name is a later one, which waits for the lock.
  if (undone && undone.status?.completionTime === undefined && !restore.status?.replacement)
    return { reason: 'WaitingForRestore', message: `${name} has not ended yet: it is undone after that` };
  const past = pastRestores.findLast((earlier) => earlier.name === undoOf);
  if (past === undefined)
    return undone
      ? refuse(`${name} has not replaced the data of ${cluster}`)
      : {
          reason: 'RestoreNotFound',
          message: `spec.source.undoOf: ${notFound('RaftRestore', { ...restore.metadata, name: undoOf })}`,
        };
  const entry = keptAside.find(({ uid }) => uid === past.uid);
  const instead = 'Restore a moment before that restore instead, with spec.source.moment, or else a snapshot';
  if (undone?.metadata.annotations?.[CONFIRMED] !== undefined)
    return refuse(`${name} has the annotation ${CONFIRMED}, so the members do not keep the data of before. ${instead}`);
  if (entry === undefined) {
    const { undoUntil } = undone?.status?.replacement ?? {};
    const kept = undoUntil === undefined ? '' : ` (kept until ${undoUntil} at most)`;
    return refuse(`the members do not keep the data of before ${name} any more${kept}. ${instead}`);
  }
  return (
    goalIn(observed, entry, past.from.revision) ??
    refuse(`no volume of ${cluster} has the data of before ${name} any more. ${instead}`)
  );
}

function goalIn(observed: WithCluster, entry: KeptAside, until: number): Goal | undefined {
  const members = keepersOf(observed, entry);
  const { lineage: aside, sizeBytes = 0 } = entry;
  return members.length === 0 ? undefined : { origin: { aside, until }, revision: until, members, sizeBytes };
}
