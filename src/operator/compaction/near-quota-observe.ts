/** Observes the space of clusters that are compacted near their quota. It makes no request. */
import { type AnyCluster, hibernates } from '../../api/cluster.ts';
import type { RaftCompactionPolicy } from '../../api/compaction.ts';
import { pause } from '../../base/clock.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../kube/objects.ts';
import { allClusters, anyCluster, type Dependencies, type Views } from '../resources/dependencies.ts';
import { guardOf } from '../resources/space/quota-guard.ts';
import { findFullest, selectCurrent } from '../resources/space/space.ts';
import { listArchiving } from './compaction-observe.ts';
import { describePressure, LOOK_EVERY_MS, type SpaceObserved } from './near-quota-plan.ts';
import type { RevisionMemory } from './revision-history.ts';
import { type SampleSource, secondsToSample } from './revision-sampler.ts';

/** A run that is created for any other cluster would only wait. */
const isAtWork = (cluster: AnyCluster): boolean =>
  cluster.status?.formed === true &&
  !cluster.spec.paused &&
  !hibernates(cluster) &&
  !cluster.metadata.deletionTimestamp;

function readGuarded(views: Views, source: SampleSource, cluster: AnyCluster) {
  const guard = source.acts(cluster.metadata.namespace ?? '') ? guardOf(views, cluster) : undefined;
  if (!guard || (!guard.policy && !isAtWork(cluster))) return undefined;
  return { ...guard, answers: selectCurrent(cluster, source.members(keyOf(cluster))) };
}

export class SpaceObserver {
  readonly #deps: Dependencies;
  readonly #source: SampleSource;
  readonly #revisions: RevisionMemory;

  constructor(deps: Dependencies, source: SampleSource, revisions: RevisionMemory) {
    this.#deps = deps;
    this.#source = source;
    this.#revisions = revisions;
  }

  /** Undefined if the policy neither acts near the quota, nor asks for that. */
  forPolicy(policy: Live<RaftCompactionPolicy>): SpaceObserved | undefined {
    const { metadata, spec } = policy;
    const cluster = anyCluster(this.#deps.views, keyBeside(policy, spec.clusterName));
    if (!cluster || spec.suspend || metadata.deletionTimestamp !== undefined) return undefined;
    const space = this.#observe(cluster);
    return space?.actingPolicy === metadata.name || (spec.nearQuota && space?.actingPolicy) ? space : undefined;
  }

  forDefault(cluster: Live<AnyCluster>): SpaceObserved | undefined {
    const space = this.#observe(cluster);
    return space?.actingPolicy === undefined ? space : undefined;
  }

  #observe(cluster: Live<AnyCluster>): SpaceObserved | undefined {
    const { views } = this.#deps;
    const guarded = readGuarded(views, this.#source, cluster);
    if (!guarded) return undefined;
    const key = keyOf(cluster);
    return {
      cluster,
      rule: guarded.rule,
      answers: guarded.answers,
      actingPolicy: guarded.policy?.metadata.name,
      compactions: views.compactions.byIndex('cluster', key),
      archiving: listArchiving(this.#deps, key),
      samples: this.#revisions.of(cluster),
    };
  }
}

/** Changes whenever a plan may change. */
function summarize(views: Views, source: SampleSource, cluster: AnyCluster): string {
  const guarded = readGuarded(views, source, cluster);
  if (!guarded) return '';
  const { rule, policy, answers } = guarded;
  const fullest = findFullest(cluster, answers);
  return [policy?.metadata.name, answers.size, !fullest, !describePressure(rule, fullest, answers)].join();
}

/** Wakes a cluster and its policies when it passes the threshold. Its status would tell that up to a minute later. */
export async function watchQuotas(
  { views, clock }: Pick<Dependencies, 'views' | 'clock'>,
  source: SampleSource,
  wake: { cluster(key: Key): void; policy(key: Key): void },
  signal: AbortSignal,
): Promise<void> {
  let before = new Map<Key, string>();
  while (!signal.aborted) {
    const states = new Map(allClusters(views).map((cluster) => [keyOf(cluster), summarize(views, source, cluster)]));
    for (const [key, state] of states) {
      if ((before.get(key) ?? '') === state) continue;
      wake.cluster(key);
      for (const policy of views.compactionPolicies.cache.byIndex('cluster', key)) wake.policy(keyOf(policy));
    }
    before = states;
    await pause(clock, Math.max(LOOK_EVERY_MS, secondsToSample(states.size) * 1000), signal);
  }
}
