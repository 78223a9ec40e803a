/**
 * Restarts members that refuse the operator because they trust only earlier CAs. That happens if the old certificates
 * have expired, or if the operator had no copy of them. Clients with new certificates are refused too, so this does not
 * wait for a majority.
 */
import type { StatefulSet } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { TRUST } from '../../../resources/labels.ts';
import type { ClusterWork } from '../cluster-step.ts';
import type { MemberObserved } from '../members/cluster-members.ts';
import { templateAnnotations } from './template-revision.ts';

/** The first restarted member has no peer that it trusts, so it cannot get ready. */
const START_MS = 20_000;

export function planOutdatedTrust(
  members: readonly Pick<MemberObserved, 'name' | 'pod' | 'ready' | 'refusedCertificate'>[],
  statefulSet: Live<StatefulSet> | undefined,
  now: Date,
): ClusterWork | undefined {
  const wanted = templateAnnotations(statefulSet)[TRUST];
  const isOutdated = ({ pod }: (typeof members)[number]) => pod && pod.metadata.annotations?.[TRUST] !== wanted;
  const next = members.find((member) => member.refusedCertificate && isOutdated(member));
  if (next === undefined || wanted === undefined) return undefined;
  const why = 'it trusts only earlier CAs, and refuses the operator';
  const operation = { type: 'Update', member: next.name, message: `${next.name} restarts: ${why}` } as const;
  const haveStarted = members.every((member) => {
    const { pod, ready } = member;
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return false;
    const hasRun =
      pod.status?.phase === 'Running' && now.getTime() - Date.parse(pod.status.startTime ?? '') >= START_MS;
    return ready || hasRun || isOutdated(member);
  });
  if (!haveStarted || statefulSet?.status?.observedGeneration !== statefulSet?.metadata.generation)
    return { operation, recheckMs: 2_000 };
  return {
    operation,
    step: { kind: 'replaceMember', pod: next.name, uid: next.pod!.metadata.uid, mayLead: true, hasOldTrust: true, why },
  };
}
