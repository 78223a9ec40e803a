/**
 * The key in a RaftClient's Secret that tells an application of a restore.
 *
 * Its value is the ID of the Raft cluster, and after a put-back `/` and the UID of that RaftRestore. Members get
 * another ID with each restore, undo and recovery, and keep it with their disks. A part that is unknown for now stays
 * as the Secret has it.
 */
import type { RaftClient } from '../../../api/client.ts';
import type { RaftCluster } from '../../../api/cluster.ts';
import { isTrue } from '../../../api/conditions.ts';

export const RESTORE_MARKER = 'restore-marker';

/** The ID of the data that clients get. Undefined while they get none, or a restore may still replace these. */
export function servedIdOf({ status }: RaftCluster): string | undefined {
  const { formed, conditions, operation, alarms = [], clusterId } = status ?? {};
  const keepsOut = operation?.type === 'Restore' || alarms.some(({ type }) => type === 'Shut');
  return formed && isTrue(conditions, 'Available') && !keepsOut ? clusterId : undefined;
}

interface Marked {
  readonly client: RaftClient;
  readonly cluster: RaftCluster;
  /** The Service of a new cluster admits clients last. */
  readonly hasService: boolean;
  /** The value in the Secret. */
  readonly before: string | undefined;
}

/** Undefined if the Secret has no value yet, and the cluster no ID. */
export function restoreMarker({ client, cluster, hasService, before }: Marked): string | undefined {
  const [idBefore, putBackBefore] = before ? before.split('/') : [];
  const id = (hasService ? servedIdOf(cluster) : undefined) ?? idBefore ?? cluster.status?.clusterId;
  const putBack = client.status?.lastPutBack ?? putBackBefore;
  return id === undefined || putBack === undefined ? id : `${id}/${putBack}`;
}
