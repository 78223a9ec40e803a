/** Observes what the choice of a cluster's first data needs, and remembers which clusters came and went here. */
import type { RaftCluster } from '../../../../api/cluster.ts';
import { raftSnapshotPolicy } from '../../../../api/kinds.ts';
import type { RaftRestore } from '../../../../api/restore.ts';
import type { Clock } from '../../../../base/clock.ts';
import { HOUR_MS } from '../../../../base/time-units.ts';
import type { Job, StatefulSet } from '../../../../kube/kinds.ts';
import { controllerOf, type Key, keyBeside, keyOf, type Live } from '../../../../kube/objects.ts';
import { listSearchedStores } from '../../../rebuild/searched-stores.ts';
import { type SurveysObserved, surveyName } from '../../../rebuild/survey-store.ts';
import { automaticName } from '../../../resources/backups/first-data.ts';
import type { Dependencies } from '../../../resources/dependencies.ts';
import { isMember } from '../../../resources/labels.ts';
import { podEnded } from '../../../resources/pods/pods.ts';

export interface BackupsObserved extends SurveysObserved {
  /** Those with this cluster's name as their target. */
  readonly restores: readonly Live<RaftRestore>[];
  /** The IDs of earlier clusters with this name that this operator has seen deleted. */
  readonly deletedIds: readonly string[];
  /** A pod may still write the last changes of an earlier cluster. */
  readonly isFollowed: boolean;
  /** For so long, a policy that was applied together with the cluster may still come. */
  readonly policiesDueInMs?: number;
}

/** Undefined for a cluster that has got its first data without the operator's choice. */
export async function observeBackups(
  deps: Pick<Dependencies, 'client' | 'views'>,
  cluster: Live<RaftCluster>,
  statefulSet: Live<StatefulSet> | undefined,
  { deletedIds, policiesDueInMs }: Required<Pick<BackupsObserved, 'deletedIds' | 'policiesDueInMs'>>,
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
  // Objects are applied in any order, and the cache may lack a policy that names the store with the data.
  const policies =
    mayChoose && policiesDueInMs === 0
      ? (await deps.client.listAll(raftSnapshotPolicy, { namespace: metadata.namespace, signal })).items
      : views.policies.cache.byIndex('cluster', keyOf(cluster));
  const keys = new Set([
    keyBeside(cluster, name),
    ...views.restores.cache.byIndex('target', keyOf(cluster)).map(keyOf),
  ]);
  return {
    stores: listSearchedStores(cluster, policies).map((store) => ({
      ...store,
      store: views.stores.get(keyBeside(cluster, store.name)),
    })),
    jobs,
    jobPods: views.pods.byIndex('cluster', keyOf(cluster)).filter((pod) => !isMember(pod)),
    restores: [...keys].flatMap((key) => views.restores.get(key) ?? []),
    deletedIds,
    policiesDueInMs: status?.firstStart ? 0 : policiesDueInMs,
    isFollowed: !status?.formed && !views.pods.byIndex('follows', keyOf(cluster)).every(podEnded),
  };
}

const POLICIES_WITHIN_MS = 2_000;

/**
 * Counts the time for policies from the operator's first sight of a cluster. `creationTimestamp` has only whole
 * seconds, and the operator's clock may differ from the API server's.
 */
export class FirstSights {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #seen = new Map<Key, { readonly uid: string; readonly at: number }>();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /** `cluster`: the one that has this key now. */
  note(key: Key, cluster: Live<RaftCluster> | undefined): void {
    if (cluster === undefined) this.#seen.delete(key);
    else if (this.#seen.get(key)?.uid !== cluster.metadata.uid)
      this.#seen.set(key, { uid: cluster.metadata.uid, at: this.#clock.monotonic() });
  }

  policiesDueInMs(key: Key): number {
    return Math.max(0, Math.ceil(this.#seen.get(key)!.at + POLICIES_WITHIN_MS - this.#clock.monotonic()));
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
