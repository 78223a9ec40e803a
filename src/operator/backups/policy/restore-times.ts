/** What the restores that people asked for have done to the number of keys of a cluster, and when. */
import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { isTrue } from '../../../api/conditions.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { Live } from '../../../kube/objects.ts';

export interface RestoreTime {
  /** When it ended. Undefined while it runs. */
  readonly time: string | undefined;
  readonly startTime?: string | undefined;
  /** Whether it gives the cluster another ID. */
  readonly beginsHistory?: boolean;
  /** For a restore of all data: how many keys it leaves. 0 if that is not known. */
  readonly keys?: number;
  /** For a restore of some keys or objects: how many it has created, and how many it may have deleted. */
  readonly created?: number;
  readonly deleted?: number;
}

/** `restores`: those with this cluster as their target. */
export function listRestoreTimes(
  cluster: Live<AnyCluster> | undefined,
  restores: readonly RaftRestore[],
): RestoreTime[] {
  const { pastRestores = [], restoredFrom, autoRestore } = cluster?.status ?? {};
  const beginsHistory = cluster !== undefined && !isExternal(cluster);
  const describe = (restore: RaftRestore): RestoreTime[] => {
    const { conditions, completionTime: time, replacement, restored, archive } = restore.status ?? {};
    const isComplete = time !== undefined && isTrue(conditions, 'Complete');
    if (restore.spec.target.cluster === undefined) return isComplete ? countPutBack(restore) : [];
    // Members serve the restored data before the restore ends, so a snapshot of these can be complete first.
    const isUnderway = time === undefined && replacement !== undefined;
    return isComplete || isUnderway ? [{ time, beginsHistory, keys: restored?.keys ?? archive?.keys ?? 0 }] : [];
  };
  const isCounted = (uid: string) =>
    restores.some((restore) => restore.metadata.uid === uid && describe(restore).length > 0);
  const uncounted = [
    ...pastRestores.filter(({ uid }) => !isCounted(uid)).map(({ time }) => time),
    ...(cluster && restoredFrom && !autoRestore?.from ? [cluster.metadata.creationTimestamp] : []),
  ];
  return [...restores.flatMap(describe), ...uncounted.map((time) => ({ time, beginsHistory: true, keys: 0 }))];
}

function countPutBack({ spec: { target }, status = {} }: RaftRestore): RestoreTime[] {
  if (target.keys === undefined && target.objects === undefined) return [];
  const { comesBack, written } = status.putBack ?? {};
  const countPlanned = (...kinds: string[]) =>
    comesBack?.reduce((sum, { kind, count }) => sum + (kinds.includes(kind) ? count : 0), 0);
  const others = target.keys ? (countPlanned('Overwritten', 'Deleted') ?? 0) : 0;
  const { count = 0, goneAgain = 0 } = written ?? {};
  const deleted = target.keys?.mode === 'Exact' ? (countPlanned('Deleted') ?? Number.POSITIVE_INFINITY) : 0;
  const created = Math.max(0, count - goneAgain - others);
  return [{ time: status.completionTime, startTime: status.startTime, created, deleted }];
}
