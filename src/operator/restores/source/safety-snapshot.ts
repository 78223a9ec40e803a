/** The snapshot that is taken of a cluster before a restore replaces its data. */

import { findCondition, isTrue } from '../../../api/conditions.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { targetName } from '../../../api/restore.ts';
import { maxRunName, type RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { Live } from '../../../kube/objects.ts';
import { keyBeside } from '../../../kube/objects.ts';
import type { ManifestOf } from '../../../kube/shapes.ts';
import type { Views } from '../../resources/dependencies.ts';
import { RESTORE, RESTORE_UID } from '../../resources/labels.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { planEnd, planProgress } from '../restore-status.ts';
import type { RestoreObserved, RestorePlan } from '../restore-types.ts';
export interface SafetyFacts {
  readonly safety?: Live<RaftSnapshot> | undefined;
  /** An earlier restore of this name has left its snapshot, or the archive of it. */
  readonly isSafetyNameTaken?: boolean;
  readonly safetyStore?: Live<RaftSnapshotStore> | undefined;
}

export function observeSafety(views: Views, restore: Live<RaftRestore>): SafetyFacts {
  const { name, uid } = restore.metadata;
  const names = [safetyName(name), secondName(restore)];
  const found = names.map((snapshotName) => views.snapshots.get(keyBeside(restore, snapshotName)));
  const [first, second] = found.map((snapshot) =>
    snapshot?.metadata.annotations?.[RESTORE_UID] === uid ? snapshot : undefined,
  );
  // Only its Job can tell that the store still has an archive of that name.
  const isRejected = findCondition(first?.status?.conditions, 'Complete')?.reason === 'Rejected';
  const safety = second ?? (isRejected ? undefined : first);
  return {
    safety,
    isSafetyNameTaken: found[0] !== undefined && found[0] !== safety,
    safetyStore: safety && views.stores.get(keyBeside(restore, safety.spec.storeName)),
  };
}

const SUFFIX = '-before';

/** The name of the snapshot that is taken before a restore of this name. */
export function safetyName(restore: string, more = ''): string {
  return `${restore.slice(0, maxRunName - SUFFIX.length - more.length)}${SUFFIX}${more}`;
}

const secondName = ({ metadata }: Live<RaftRestore>) =>
  safetyName(metadata.name, `-${hashOf(metadata.uid).slice(0, 5)}`);

/** The name that the snapshot of this restore has, or will have. */
export function safetyNameOf({ restore, safety, isSafetyNameTaken }: RestoreObserved & SafetyFacts): string {
  return safety?.metadata.name ?? (isSafetyNameTaken ? secondName(restore) : safetyName(restore.metadata.name));
}

/** The snapshot that is taken first, if there is a store for it. Undefined: there is none, or it is complete. */
export function planSafetySnapshot(
  observed: RestoreObserved & SafetyFacts,
  storeName: string | undefined,
  now: Date,
): RestorePlan | undefined {
  const { safety } = observed;
  if (storeName === undefined) return undefined;
  const name = safetyNameOf(observed);
  const planSaving = (message: string) => planProgress(observed, 'Saving', message, now, { started: true });
  if (safety === undefined) {
    const plan = planSaving(`RaftSnapshot "${name}" is taken first`);
    return {
      actions: [...plan.actions, { kind: 'createSnapshot', snapshot: safetySnapshot(observed, name, storeName) }],
    };
  }
  if (isTrue(safety.status?.conditions, 'Complete')) return undefined;
  const why = findCondition(safety.status?.conditions, 'Complete')?.message ?? 'it has not begun yet';
  if (safety.status?.completionTime === undefined) return planSaving(`RaftSnapshot "${name}" is taken first: ${why}`);
  return planEnd(observed, 'Failed', `the snapshot of the present data failed: ${why}. Nothing was changed`, now);
}

function safetySnapshot(
  { restore }: RestoreObserved,
  name: string,
  storeName: string,
): ManifestOf<Partial<RaftSnapshot['spec']>> {
  return {
    apiVersion,
    kind: 'RaftSnapshot',
    metadata: {
      name,
      namespace: restore.metadata.namespace ?? 'default',
      annotations: { [RESTORE]: restore.metadata.name, [RESTORE_UID]: restore.metadata.uid },
    },
    spec: { clusterName: targetName(restore), storeName },
  };
}
