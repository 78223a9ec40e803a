/** Observes what the choice of a cluster's first data needs, and remembers which clusters came and went here. */
import { awaitsData, type RaftCluster } from '../../../../api/cluster.ts';
import { raftSnapshotPolicy, raftSnapshotStore } from '../../../../api/kinds.ts';
import type { RaftRestore } from '../../../../api/restore.ts';
import type { Clock } from '../../../../base/clock.ts';
import { HOUR_MS } from '../../../../base/time-units.ts';
import { type Job, type Secret, type StatefulSet, secrets } from '../../../../kube/kinds.ts';
import { controllerOf, type Key, keyBeside, keyOf, type Live, refOf } from '../../../../kube/objects.ts';
import { isNamed, listSearchedStores } from '../../../rebuild/searched-stores.ts';
import { type SurveysObserved, surveyName } from '../../../rebuild/survey-store.ts';
import { automaticName } from '../../../resources/backups/first-data.ts';
import type { Dependencies } from '../../../resources/dependencies.ts';
import { isMember } from '../../../resources/labels.ts';
import { podEnded } from '../../../resources/pods/pods.ts';
import { isOwnSeed, isSeedOfName } from '../../../resources/tls/ca-seed.ts';
import { secretNames } from '../../../resources/tls/certificates.ts';

export interface BackupsObserved extends SurveysObserved {
  /** Those with this cluster's name as their target. */
  readonly restores: readonly Live<RaftRestore>[];
  /** The IDs of earlier clusters with this name that this operator has seen deleted. */
  readonly deletedIds: readonly string[];
  /** A pod may still write the last changes of an earlier cluster. */
  readonly isFollowed: boolean;
  /** For so long, a policy that was applied together with the cluster may still come. */
  readonly policiesDueInMs?: number;
  /** The operator has kept the CA of an earlier cluster with this name. */
  readonly hasSeed?: boolean;
}

/** Undefined for a cluster that has got its first data without the operator's choice. */
export async function observeBackups(
  deps: Pick<Dependencies, 'client' | 'views'>,
  cluster: Live<RaftCluster>,
  statefulSet: Live<StatefulSet> | undefined,
  { deleted, sights }: { readonly deleted: DeletedClusters; readonly sights: FirstSights },
  signal: AbortSignal,
): Promise<BackupsObserved | undefined> {
  const { views } = deps;
  const { metadata, spec, status } = cluster;
  if (!status?.firstStart && (status?.formed || (spec.bootstrap && !status?.autoRestore))) return undefined;
  const name = automaticName(cluster);
  const isSurvey = (job: Live<Job>) =>
    controllerOf(job)?.uid === metadata.uid && job.metadata.name.startsWith(surveyName(cluster));
  const jobs = views.jobs.byIndex('cluster', keyOf(cluster)).filter(isSurvey);
  const mayChoose =
    !status?.formed &&
    spec.replicas > 0 &&
    !statefulSet?.spec.replicas &&
    status?.autoRestore?.restoreName === undefined;
  const policiesDueInMs = sights.policiesDueInMs(keyOf(cluster));
  const { policies, stores, hasSeed } =
    mayChoose && policiesDueInMs === 0
      ? await readNamespace(deps, cluster, signal)
      : {
          policies: views.policies.cache.byIndex('cluster', keyOf(cluster)),
          stores: mayChoose ? views.stores.cache.byIndex('namespace', metadata.namespace ?? '') : [],
          hasSeed: false,
        };
  const others = stores.map(({ metadata }) => metadata.name);
  const keys = new Set([
    keyBeside(cluster, name),
    ...views.restores.cache.byIndex('target', keyOf(cluster)).map(keyOf),
  ]);
  return {
    stores: listSearchedStores(cluster, policies, others).map((store) => ({
      ...store,
      dueInMs: isNamed(store) || status?.firstStart ? undefined : sights.answerDueInMs(cluster, store.name),
      store: views.stores.get(keyBeside(cluster, store.name)),
    })),
    jobs,
    jobPods: views.pods.byIndex('cluster', keyOf(cluster)).filter((pod) => !isMember(pod)),
    restores: [...keys].flatMap((key) => views.restores.get(key) ?? []),
    deletedIds: deleted.idsOf(keyOf(cluster)),
    hasSeed,
    policiesDueInMs: status?.firstStart ? 0 : policiesDueInMs,
    isFollowed: !status?.formed && !views.pods.byIndex('follows', keyOf(cluster)).every(podEnded),
  };
}

/** Objects are applied in any order, and the caches may lack the one that leads to the data. */
async function readNamespace(
  { client }: Pick<Dependencies, 'client'>,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
) {
  const { name, namespace } = cluster.metadata;
  const [policies, stores, seed] = await Promise.all([
    client.listAll(raftSnapshotPolicy, { namespace, signal }),
    client.listAll(raftSnapshotStore, { namespace, signal }),
    client.find<Secret>(secrets, refOf(keyBeside(cluster, secretNames.seed(name))), { signal }),
  ]);
  const hasSeed = seed !== undefined && isOwnSeed(cluster, seed) && isSeedOfName(cluster, seed);
  return { policies: policies.items, stores: stores.items, hasSeed };
}

const POLICIES_WITHIN_MS = 2_000;
const UNNAMED_WITHIN_MS = 30_000;

/**
 * Counts the time for policies from the operator's first sight of a cluster, and that for an unnamed store from its
 * first question. `creationTimestamp` has only whole seconds, and the API server's clock may differ.
 */
export class FirstSights {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #seen = new Map<Key, { readonly uid: string; readonly at: number; readonly asked: Map<string, number> }>();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /** `cluster`: the one that has this key now. */
  note(key: Key, cluster: Live<RaftCluster> | undefined): void {
    if (cluster === undefined) this.#seen.delete(key);
    else if (this.#seen.get(key)?.uid !== cluster.metadata.uid)
      this.#seen.set(key, { uid: cluster.metadata.uid, at: this.#clock.monotonic(), asked: new Map() });
  }

  policiesDueInMs(key: Key): number {
    return this.#countDownTo(this.#seen.get(key)!.at + POLICIES_WITHIN_MS);
  }

  answerDueInMs(cluster: Live<RaftCluster>, storeName: string): number {
    const { asked } = this.#seen.get(keyOf(cluster))!;
    // No store is asked while the cluster waits for something else, such as the removal of earlier disks.
    if (!awaitsData(cluster)) asked.clear();
    return this.#countDownTo(asked.getOrInsert(storeName, this.#clock.monotonic()) + UNNAMED_WITHIN_MS);
  }

  #countDownTo(end: number): number {
    return Math.max(0, Math.ceil(end - this.#clock.monotonic()));
  }
}

/** Longer than any store has to be quiet. */
const REMEMBERED_MS = 2 * HOUR_MS;

/**
 * A cluster that was deleted here writes no more. Without this knowledge, only some minutes of silence suggest that.
 */
export class DeletedClusters {
  readonly #running = new Map<Key, { readonly uid: string; readonly id: string }>();
  #deleted: readonly { readonly key: Key; readonly id: string; readonly at: number }[] = [];

  /** `cluster`: the one that has this key now. */
  note(key: Key, cluster: Live<RaftCluster> | undefined, now: number): void {
    const before = this.#running.get(key);
    if (before && before.uid !== cluster?.metadata.uid) {
      this.#deleted = [...this.#deleted.filter(({ at }) => now - at < REMEMBERED_MS), { key, id: before.id, at: now }];
      this.#running.delete(key);
    }
    const id = cluster?.status?.clusterId;
    if (cluster && id !== undefined) this.#running.set(key, { uid: cluster.metadata.uid, id });
  }

  idsOf(key: Key): string[] {
    return this.#deleted.filter((deletion) => deletion.key === key).map(({ id }) => id);
  }
}
