/** Findings of the policies that send a heartbeat for a cluster. */

import { type Condition, findCondition } from '../../../api/conditions.ts';
import { HEARTBEAT } from '../../../api/policy.ts';
import { HEARTBEAT_WITHHELD } from '../../resources/backups/cluster-backups.ts';
import { declaredNameOf } from '../../resources/labels.ts';
import { kubectlCommand, namedAs } from '../cluster-state.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind } from '../related.ts';
import type { Policy } from '../rows.ts';
import type { ClusterDetails } from '../shown.ts';
import { defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';

/**
 * `own`: the cluster's policies. `all` has those that select many clusters, which send the heartbeat for their parts.
 */
export function listSenders(own: readonly Policy[], all: readonly Policy[]): Policy[] {
  const names = new Set(own.filter(({ kind }) => kind === 'RaftSnapshotPolicy').map(declaredNameOf));
  return all.filter(
    (policy) => policy.kind === 'RaftSnapshotPolicy' && policy.spec.heartbeat && names.has(policy.metadata.name),
  );
}

/** A heartbeat that reports a trouble by its silence works as it should. */
export function findFailedHeartbeat({ status }: Policy): Condition | undefined {
  const beat = findCondition(status?.conditions, HEARTBEAT);
  return beat?.status === 'False' && beat.reason !== HEARTBEAT_WITHHELD ? beat : undefined;
}

export function describeHeartbeat(own: readonly Policy[], all: readonly Policy[]): ClusterDetails['heartbeat'] {
  const beats = listSenders(own, all)
    .sort((a, b) => Number(!findFailedHeartbeat(a)) - Number(!findFailedHeartbeat(b)))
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

export const heartbeatFails = defineTrouble({
  id: 'HeartbeatFails',
  // Only another call can end this.
  weight: { ...NEEDS_YOU, stopsHeartbeat: false, check: 'heartbeat' },
  manual:
    "[Its heartbeat](monitoring.md#the-heartbeat) has failed for 15 minutes. The call is a GET, and needs a status from 200 to 299 within ten seconds. Redirects and login pages count as failures. It obeys the operator's `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`.",
  find(policy: Policy, patience: Patience) {
    const failed = findFailedHeartbeat(policy);
    if (!failed || !patience.hasRunOut(limitsMs.heartbeat, failed.lastTransitionTime)) return undefined;
    const command = kubectlCommand('describe', policy.kind, namedAs(policy));
    const title = `The heartbeat of policy ${policy.metadata.name} fails`;
    return { title, message: failed.message, command, about: nameWithKind(policy), tells: ['heartbeat'] };
  },
});

export const heartbeatNotSent = defineFinding({
  id: 'HeartbeatNotSent',
  weight: { ...NOTE, place: 'backups', check: 'heartbeat' },
  manual: '[Its heartbeat](monitoring.md#the-heartbeat) is withheld, or has just failed.',
  find(own: readonly Policy[], all: readonly Policy[]) {
    const { isSent = true, message = '' } = describeHeartbeat(own, all) ?? {};
    return isSent ? undefined : { title: 'heartbeat', message: `not sent by ${message}`, follows: ['heartbeat'] };
  },
});
