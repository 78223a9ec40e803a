/**
 * A policy whose `clusterName` has changed leaves the snapshots of its former cluster alone. They get a label that
 * names no policy.
 */
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { Live } from '../../../kube/objects.ts';
import { isBeforeDrop } from '../../resources/key-drops/holds.ts';
import { COPIED_BY, formerPolicyLabel, POLICY } from '../../resources/labels.ts';
import { counted } from '../../resources/words/units.ts';
import { note } from '../../runtime/event-words.ts';
import type { PolicyAction, PolicyObserved } from './policy-types.ts';

type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>;

/** What is left for the rest of the plan, and the actions that follow its status. */
export function setFormerAside(observed: Observed): { observed: Observed; actions: readonly PolicyAction[] } {
  const { policy, runs, copies, ofCluster = [] } = observed;
  const { name } = policy.metadata;
  const clusterName = policy.spec.clusterName as string | undefined;
  // CRDs of an older version have dropped the policy's selector.
  if (clusterName === undefined) return { observed, actions: [] };
  const isOwn = ({ spec }: RaftSnapshot) => spec.clusterName === clusterName;
  const former = [...runs, ...(copies?.made ?? [])].filter((snapshot) => !isOwn(snapshot));
  // The name was mistyped, and has been corrected.
  const returning = ofCluster.flatMap((snapshot) => relabel(snapshot, formerPolicyLabel(name), name));
  const leaving = former.flatMap((snapshot): PolicyAction[] => [
    { kind: 'keptFor', name: snapshot.metadata.name, uid: snapshot.metadata.uid, keptFor: undefined },
    ...relabel(snapshot, name, formerPolicyLabel(name)),
  ]);
  if (former.length === 0) return { observed, actions: returning };
  const formerDrops = policy.status?.keyDrops?.filter((drop) =>
    former.some((snapshot) => isBeforeDrop(snapshot, drop) || (snapshot.status?.completionTime ?? '') >= drop.time),
  );
  const text = `${counted(former.length, 'RaftSnapshot')} of another cluster than "${clusterName}" no longer belong to this policy, and no retention deletes them. To hand them over: kubectl raftsman snapshots -n ${policy.metadata.namespace}`;
  return {
    observed: {
      ...observed,
      runs: runs.filter(isOwn),
      ...(copies && { copies: { ...copies, made: copies.made.filter(isOwn) } }),
      formerDrops,
    },
    actions: [...returning, ...leaving, { kind: 'event', event: note('SnapshotsSpared', 'Schedule', text) }],
  };
}

function relabel({ metadata: { name, uid, labels } }: Live<RaftSnapshot>, from: string, to: string): PolicyAction[] {
  return [POLICY, COPIED_BY]
    .filter((label) => labels?.[label] === from)
    .map((label) => ({ kind: 'patch', name, uid, patch: { metadata: { labels: { [label]: to } } } }));
}
