/** The snapshot that is taken of a cluster before a restore replaces its data. */

import { findCondition, isTrue } from '../../api/conditions.ts';
import { apiVersion } from '../../api/meta.ts';
import type { RaftRestore } from '../../api/restore.ts';
import { targetName } from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { maxRunName } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import type { Views } from '../../controllers/dependencies.ts';
import { RESTORE, RESTORE_UID } from '../../controllers/labels.ts';
import type { Live, Manifest } from '../../kube/objects.ts';
import { keyBeside } from '../../kube/objects.ts';
import { planEnd, planProgress } from '../restore-status.ts';
import type { RestoreObserved, RestorePlan } from '../restore-types.ts';
export interface SafetyFacts {
  readonly safety?: Live<RaftSnapshot> | undefined;
  readonly safetyStore?: Live<RaftSnapshotStore> | undefined;
}

export function observeSafety(views: Views, restore: Live<RaftRestore>): SafetyFacts {
  const safety = views.snapshots.get(keyBeside(restore, safetyName(restore.metadata.name)));
  return { safety, safetyStore: safety && views.stores.get(keyBeside(restore, safety.spec.storeName)) };
}

const SUFFIX = '-before';

/** The name of the snapshot that is taken before a restore of this name. */
export const safetyName = (restore: string): string => `${restore.slice(0, maxRunName - SUFFIX.length)}${SUFFIX}`;

/** The snapshot that is taken first, if there is a store for it. Undefined: there is none, or it is complete. */
export function planSafetySnapshot(
  observed: RestoreObserved & SafetyFacts,
  storeName: string | undefined,
  now: Date,
): RestorePlan | undefined {
  const { restore, safety } = observed;
  if (storeName === undefined) return undefined;
  const name = safetyName(restore.metadata.name);
  const says = (message: string) => planProgress(observed, 'Saving', message, now, { started: true });
  if (safety === undefined) {
    const plan = says(`RaftSnapshot "${name}" is taken first`);
    return {
      actions: [...plan.actions, { kind: 'createSnapshot', snapshot: safetySnapshot(observed, name, storeName) }],
    };
  }
  if (safety.metadata.annotations?.[RESTORE_UID] !== restore.metadata.uid)
    return planEnd(
      observed,
      'Rejected',
      `RaftSnapshot "${name}" exists already, and is of something else. Nothing was changed`,
      now,
    );
  if (isTrue(safety.status?.conditions, 'Complete')) return undefined;
  const why = findCondition(safety.status?.conditions, 'Complete')?.message ?? 'it has not begun yet';
  if (safety.status?.completionTime === undefined) return says(`RaftSnapshot "${name}" is taken first: ${why}`);
  return planEnd(observed, 'Failed', `the snapshot of the present data failed: ${why}. Nothing was changed`, now);
}

function safetySnapshot({ restore }: RestoreObserved, name: string, storeName: string): Manifest {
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
