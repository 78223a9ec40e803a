/** Whether the policies of a cluster send their heartbeat. Pure. */
import { findCondition } from '../../../api/conditions.ts';
import { HEARTBEAT, type RaftSnapshotPolicy } from '../../../api/policy.ts';
import { declaredNameOf } from '../../resources/labels.ts';
import type { Related } from '../related.ts';
import type { ClusterDetails } from '../shown.ts';

/** `all` has the policies that select many clusters, which send the heartbeat for their parts. */
export function findHeartbeat(
  own: readonly RaftSnapshotPolicy[],
  all: Related['policies'],
): ClusterDetails['heartbeat'] {
  const senders = new Set(own.map(declaredNameOf));
  const beats = all
    .filter((one) => one.kind === 'RaftSnapshotPolicy' && one.spec.heartbeat && senders.has(one.metadata.name))
    .map(({ metadata, status }) => {
      const {
        status: sent,
        reason,
        message = 'the operator has not tried yet',
      } = findCondition(status?.conditions, HEARTBEAT) ?? {};
      return { isSent: sent === 'True', reason, message: `policy ${metadata.name}: ${message}` };
    });
  return beats.find(({ isSent }) => !isSent) ?? beats[0];
}
