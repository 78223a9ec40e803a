/** A moment that the members have compacted may be in the store in which a policy archives their changes. */

import { fillChangesDefaults } from '../../../api/changes.ts';
import type { AnyCluster } from '../../../api/cluster.ts';
import { upTo } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { ArchiveResult } from '../../../archives/job-result.ts';
import type { Key, Live } from '../../../kube/objects.ts';
import type { Views } from '../../resources/dependencies.ts';
import type { RestoreFacts } from '../restore-status.ts';
import type { RestoreObserved } from '../restore-types.ts';

/** Undefined unless a policy archives the changes of this cluster. Of several, the one that keeps them longest counts. */
export function findChangesPolicy({ policies }: Pick<Views, 'policies'>, cluster: Key) {
  const keepDays = ({ spec }: RaftSnapshotPolicy) => fillChangesDefaults(spec.changes ?? {}).keepDays;
  return policies
    .byIndex('cluster', cluster)
    .filter(({ spec }) => spec.changes !== undefined)
    .sort((a, b) => keepDays(b) - keepDays(a) || a.metadata.name.localeCompare(b.metadata.name))[0];
}

/** What a restore records to go on in that store. `why`: the refusal of the members. Undefined if there is no such store. */
export function turnToStore({ restore, changesStoreName: storeName }: RestoreObserved, why: string) {
  if (storeName === undefined || restore.spec.source.moment === undefined) return undefined;
  const facts: RestoreFacts = { archive: { storeName }, notInMembers: upTo(2048, why) };
  return {
    message: `the members do not have the moment, so it is looked for in RaftSnapshotStore "${storeName}"`,
    facts,
  };
}

/** The end of the message of a restore that has found its moment in neither place. Empty if it has not asked the members. */
export function describeMembersRefusal({ restore }: RestoreObserved): string {
  const { notInMembers } = restore.status ?? {};
  return notInMembers === undefined ? '' : `. The members do not have it either: ${notInMembers}`;
}

/** A store also has the archives of deleted clusters with the same name. A user who has named no store does not mean these. */
export function isOfEarlierCluster(
  { metadata, status }: Live<AnyCluster>,
  { clusterId, createdAt }: ArchiveResult,
): boolean {
  return clusterId !== status?.clusterId && Date.parse(createdAt ?? '') < Date.parse(metadata.creationTimestamp);
}
