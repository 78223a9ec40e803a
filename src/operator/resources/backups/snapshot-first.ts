/** The snapshot that comes before a change of all members. */

import type { RaftCluster } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import { maxRunName, type RaftSnapshot } from '../../../api/snapshot.ts';
import type { Live } from '../../../kube/objects.ts';
import type { ManifestOf } from '../../../kube/shapes.ts';
import { hashOf } from '../../runtime/manifests.ts';
import type { Progress } from '../conditions/progress-reasons.ts';
import { CLUSTER, type Labels, MANAGED_BY } from '../labels.ts';

export interface SnapshotInput {
  readonly cluster: Live<RaftCluster>;
  /** Enough members serve for a snapshot to be taken. */
  readonly quorum: boolean;
  readonly snapshots: readonly Live<RaftSnapshot>[];
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
}

export interface Occasion {
  /** Tells it from other changes in this generation of spec. */
  readonly id: string;
  /** Such as "the update to 3.7". */
  readonly title: string;
  /** The same in the message of a failure. */
  readonly longTitle?: string;
  readonly annotations?: Labels;
  /** Whether a snapshot that ended at this time was for an earlier change with the same ID. */
  readonly isBygone?: (done: string) => boolean;
}

export type SnapshotFirst =
  /** Nothing is in the way. `note`: what a person should know. */
  | { readonly kind: 'free'; readonly note?: string }
  /** The snapshot is created now, or is underway. */
  | { readonly kind: 'snapshot'; readonly message: string; readonly make?: ManifestOf<RaftSnapshot['spec']> }
  | { readonly kind: 'failed'; readonly waiting: Progress };

/**
 * One snapshot for each change that is tried. The name follows from the change, so that each reconcile finds the same
 * one. Once spec changes the name does, too, so that a failure is tried again. The snapshot has no owner, like those of
 * policies: a user who deletes the cluster does not mean to delete its backups.
 */
export function planSnapshotFirst(input: SnapshotInput, occasion: Occasion): SnapshotFirst {
  const { title, longTitle = title, annotations } = occasion;
  const { cluster, policies, quorum } = input;
  const { name, there } = latestTry(input, occasion);
  if (there !== undefined) {
    const complete = findCondition(there.status?.conditions, 'Complete');
    if (complete?.status === 'True') return { kind: 'free' };
    if (there.status?.completionTime !== undefined)
      return {
        kind: 'failed',
        waiting: {
          reason: 'SnapshotFailed',
          message: `${longTitle} waits: RaftSnapshot "${name}", which has to come first, has failed: ${complete?.message ?? 'no reason given'}. Fix the cause and delete that RaftSnapshot, or change spec: the operator then takes another one`,
        },
      };
    const detail = complete === undefined ? '' : `: ${complete.message}`;
    return { kind: 'snapshot', message: `RaftSnapshot "${name}" is taken before ${title}${detail}` };
  }
  const none = (why: string): SnapshotFirst => ({
    kind: 'free',
    note: `no snapshot was taken before ${title}: ${why}`,
  });
  if (!quorum) return none('too few members serve');
  const storeName = storeOf(policies);
  if (storeName === undefined) return none('no RaftSnapshotPolicy of this cluster names a store for it');
  return {
    kind: 'snapshot',
    message: `RaftSnapshot "${name}" is taken before ${title}`,
    make: {
      apiVersion,
      kind: 'RaftSnapshot',
      metadata: {
        name,
        namespace: cluster.metadata.namespace ?? 'default',
        labels: { [MANAGED_BY]: 'raftsman', [CLUSTER]: cluster.metadata.name },
        annotations,
      },
      spec: { clusterName: cluster.metadata.name, storeName, deletionPolicy: 'Retain' },
    },
  };
}

/**
 * The first name that is not used up, and its snapshot. A name is also used up if the store still has the archive of a
 * deleted RaftSnapshot: no other is taken under that name.
 */
function latestTry({ cluster, snapshots }: SnapshotInput, { id, isBygone = () => false }: Occasion) {
  for (let turn = 0; ; turn++) {
    const name = snapshotName(cluster, id, turn);
    const there = snapshots.find(({ metadata }) => metadata.name === name);
    const done = there?.status?.completionTime;
    const isUsedUp = findCondition(there?.status?.conditions, 'Complete')?.reason === 'Rejected';
    if (done === undefined || !(isUsedUp || isBygone(done))) return { name, there };
  }
}

/** Its length is limited by the API. The hash distinguishes clusters whose names begin alike. */
export function snapshotName({ metadata, spec }: Live<RaftCluster>, id: string, turn = 0): string {
  const { uid, generation = 0 } = metadata;
  const all = [uid, generation, spec.engine.version, id, ...(turn === 0 ? [] : [turn])];
  const tail = `-before-${hashOf(all).slice(0, 10)}`;
  return `${metadata.name.slice(0, maxRunName - tail.length)}${tail}`;
}

/** The store of a policy that can take snapshots at present, or else of any policy. */
function storeOf(policies: readonly Live<RaftSnapshotPolicy>[]): string | undefined {
  const own = policies
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  return (own.find(({ status }) => isTrue(status?.conditions, 'Ready')) ?? own[0])?.spec.storeName;
}
