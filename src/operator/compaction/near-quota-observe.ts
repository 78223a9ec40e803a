/** Observes the space of clusters for policies with `nearQuota`. It reads the members' last answers, and makes no request. */
import type { RaftCompactionPolicy } from '../../api/compaction.ts';
import { pause } from '../../base/clock.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../kube/objects.ts';
import { anyCluster, type Dependencies, type Views } from '../resources/dependencies.ts';
import { findFullest } from '../resources/space.ts';
import { listArchiving } from './compaction-observe.ts';
import { describePressure, LOOK_EVERY_MS, type SpaceObserved } from './near-quota-plan.ts';
import type { RevisionMemory } from './revision-history.ts';
import type { SampleSource } from './revision-sampler.ts';

type Policy = Live<RaftCompactionPolicy>;

const watchesQuota = ({ metadata, spec }: Policy): boolean =>
  spec.nearQuota !== undefined && !spec.suspend && metadata.deletionTimestamp === undefined;

/** The one policy that acts near this cluster's quota. It is the oldest, so a new one changes nothing. */
export function findQuotaPolicy(views: Pick<Views, 'compactionPolicies'>, cluster: Key): Policy | undefined {
  const order = ({ metadata }: Policy) => `${metadata.creationTimestamp} ${metadata.name}`;
  const policies = views.compactionPolicies.cache.byIndex('cluster', cluster).filter(watchesQuota);
  return policies.sort((a, b) => (order(a) < order(b) ? -1 : 1))[0];
}

function readMembers(views: Views, source: SampleSource, policy: Policy) {
  if (!watchesQuota(policy) || !source.acts(policy.metadata.namespace ?? '')) return undefined;
  const key = keyBeside(policy, policy.spec.clusterName);
  const cluster = anyCluster(views, key);
  if (!cluster) return undefined;
  // A member that is cut off, or has the data from before a restore, reports sizes and alarms of the past.
  const current = [...source.members(key)].filter(
    ([, { clusterId, leaderId }]) => clusterId === cluster.status?.clusterId && leaderId !== undefined,
  );
  return { cluster, answers: new Map(current), actingPolicy: (findQuotaPolicy(views, key) ?? policy).metadata.name };
}

/** Undefined if the policy does not watch a quota. */
export function observeSpace(
  deps: Dependencies,
  source: SampleSource,
  revisions: RevisionMemory,
  policy: Policy,
): SpaceObserved | undefined {
  const seen = readMembers(deps.views, source, policy);
  if (!seen) return undefined;
  const key = keyOf(seen.cluster);
  return {
    ...seen,
    compactions: deps.views.compactions.byIndex('cluster', key),
    archiving: listArchiving(deps, key),
    samples: revisions.of(seen.cluster),
  };
}

/** Wakes a policy when its cluster passes the threshold. The cluster's status would tell that up to a minute later. */
export async function watchQuotas(
  { views, clock }: Pick<Dependencies, 'views' | 'clock'>,
  source: SampleSource,
  wake: (policy: Key) => void,
  signal: AbortSignal,
): Promise<void> {
  let before = new Map<Key, string>();
  while (!signal.aborted) {
    const states = new Map<Key, string>();
    for (const policy of views.compactionPolicies.cache.list()) {
      const seen = readMembers(views, source, policy);
      if (!seen) continue;
      const { cluster, answers, actingPolicy } = seen;
      const fullest = findFullest(cluster, answers);
      states.set(
        keyOf(policy),
        [actingPolicy, answers.size, !fullest, !describePressure(policy, fullest, answers)].join(),
      );
    }
    for (const [key, state] of states) if (before.get(key) !== state) wake(key);
    before = states;
    await pause(clock, LOOK_EVERY_MS, signal);
  }
}
