/** Whether "the newest data" of a restore lack keys that a policy reports as dropped. */
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftRestoreSpec } from '../../../api/restore.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { findAroundDrop, listReportedDrops } from './holds.ts';

/**
 * Undefined for a source that names its data, or takes them from another namespace or history. `policies` and
 * `snapshots`: of the restore's namespace.
 */
export function describeDropBefore(
  { newest, moment }: RaftRestoreSpec['source'],
  policies: readonly RaftSnapshotPolicy[],
  snapshots: readonly RaftSnapshot[],
): { readonly policy: RaftSnapshotPolicy; readonly words: string } | undefined {
  const source = moment?.last ? moment : newest;
  if (source === undefined) return undefined;
  const { clusterName, clusterId, namespace } = source;
  const own = snapshots.filter(({ spec }) => spec.clusterName === clusterName);
  for (const policy of policies) {
    if (policy.spec.clusterName !== clusterName || (namespace && namespace !== policy.metadata.namespace)) continue;
    const drop = listReportedDrops(policy).findLast((reported) => {
      const { next } = findAroundDrop(reported, own);
      const isEarlier = Date.parse(newest?.notAfter ?? '') < Date.parse(next?.startTime ?? reported.time);
      return !isEarlier && (clusterId?.startsWith(next?.clusterId ?? '') ?? true);
    });
    if (drop === undefined) continue;
    const words = `the newest data of RaftCluster "${clusterName}" are from after a drop to ${drop.keysAfter} keys. RaftSnapshot "${drop.snapshotName}" has the ${drop.keysBefore} keys from before`;
    return { policy, words };
  }
  return undefined;
}
