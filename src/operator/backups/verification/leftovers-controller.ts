/**
 * Deletes the leftovers of restore tests (leftovers.ts). Its keys are the names of clusters: most leftovers do not name
 * their snapshot.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import { raftCluster } from '../../../api/kinds.ts';
import { HOUR_MS } from '../../../base/time-units.ts';
import { isConflict } from '../../../kube/errors.ts';
import {
  configMaps,
  networkPolicies,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  secrets,
  services,
  statefulSets,
} from '../../../kube/kinds.ts';
import { type Key, keyOf, type Live, type ResourceType, refOf } from '../../../kube/objects.ts';
import type { PodSpec } from '../../../kube/shapes.ts';
import { byLabel, type Dependencies, selections, type Views } from '../../resources/dependencies.ts';
import { CLUSTER, isMember } from '../../resources/labels.ts';
import { clusterNames, mayBeVerificationName } from '../../resources/names.ts';
import { secretNames } from '../../resources/tls/certificates.ts';
import { warning } from '../../runtime/event-words.ts';
import type { ControllerDefinition, ReconcileContext } from '../../runtime/runtime-types.ts';
import { findOwnerKind, hasNoClaim, isWithoutTest, listToDelete, type Namesakes } from './leftovers.ts';

/**
 * Velero creates the disk first, and it is deleted at once. For this long it is still the proof for the objects that
 * follow.
 */
const EVIDENCE_LASTS_MS = HOUR_MS;

export function observeNamesakes(views: Views, key: Key): Namesakes {
  const { namespace, name } = refOf(key);
  const names = clusterNames(name);
  const named = (type: ResourceType, view: { get(key: Key): Live | undefined }, ...own: string[]) =>
    own.flatMap((ownName) => view.get(keyOf({ namespace, name: ownName })) ?? []).map((object) => ({ type, object }));
  // A test has no seed, so one of this name is a user's.
  const { seed: _, ...ofCluster } = secretNames;
  const members = views.pods.byIndex('cluster', key).filter(isMember);
  const disks = views.disks.byIndex('cluster', key);
  return {
    name,
    cluster: views.clusters.get(key),
    statefulSet: views.statefulSets.get(keyOf({ namespace, name: names.statefulSet })),
    disks,
    all: [
      ...named(secrets, views.secrets, ...Object.values(ofCluster).map((nameOf) => nameOf(name))),
      ...named(configMaps, views.configMaps, names.config),
      ...named(services, views.services, names.peers, names.client),
      ...named(podDisruptionBudgets, views.disruptionBudgets, names.disruptionBudget),
      ...named(networkPolicies, views.networkPolicies, names.networkPolicy),
      ...members.map((object) => ({ type: pods, object })),
      ...named(statefulSets, views.statefulSets, names.statefulSet),
      ...disks.map((object) => ({ type: persistentVolumeClaims, object })),
    ].filter(({ object }) => object.metadata.labels?.[CLUSTER] === name),
  };
}

export function leftoversController({
  client,
  views,
  events,
  namespace: watched,
}: Dependencies): ControllerDefinition<RaftCluster> {
  const { own, managed } = selections(watched);
  const provenAt = new Map<Key, number>();

  /** The cache does not keep the volumes of pods. */
  async function hasMemberWithoutClaim(key: Key, { all }: Namesakes, signal: AbortSignal): Promise<boolean> {
    if (!all.some(({ type, object }) => type.kind === pods.kind && !object.metadata.ownerReferences?.length))
      return false;
    const { namespace, name } = refOf(key);
    const { items } = await client.listAll(pods, { namespace, labelSelector: `${CLUSTER}=${name}`, signal });
    return items.some((pod) => isMember(pod) && hasNoClaim(pod.spec as Pick<PodSpec, 'volumes'>));
  }

  async function isOfTest(key: Key, found: Namesakes, { now, signal }: ReconcileContext): Promise<boolean> {
    for (const [proven, at] of provenAt) if (now - at > EVIDENCE_LASTS_MS) provenAt.delete(proven);
    const kind = findOwnerKind(found);
    if (kind === 'user') provenAt.delete(key);
    else if (kind === 'test' || (await hasMemberWithoutClaim(key, found, signal))) provenAt.set(key, now);
    return provenAt.has(key);
  }

  async function reconcile(key: Key, context: ReconcileContext) {
    const { namespace, name } = refOf(key);
    if (!mayBeVerificationName(name)) return {};
    const found = observeNamesakes(views, key);
    if (found.cluster && isWithoutTest(found.cluster)) {
      const message = `this cluster is left from a restore test that no longer exists. Run: kubectl delete raftcluster ${name} -n ${namespace}`;
      events.record(found.cluster, warning('ProofAbandoned', 'Prove', message));
    }
    for (const { type, object } of listToDelete(found, await isOfTest(key, found, context))) {
      const { uid, resourceVersion } = object.metadata;
      // An object that has got an owner meanwhile stays.
      const only = {
        preconditions: { uid, resourceVersion },
        propagationPolicy: 'Background',
        signal: context.signal,
      } as const;
      await client.delete(type, refOf(keyOf(object)), only).catch((error: unknown) => {
        if (!isConflict(error)) throw error;
      });
    }
    return {};
  }

  const kinds = [
    secrets,
    configMaps,
    services,
    podDisruptionBudgets,
    networkPolicies,
    pods,
    statefulSets,
    persistentVolumeClaims,
  ];
  return {
    name: 'leftovers',
    kind: raftCluster,
    selector: own,
    changed: (before, after) => before.metadata.ownerReferences?.length !== after.metadata.ownerReferences?.length,
    watches: kinds.map((kind: ResourceType) => ({
      kind,
      selector: managed,
      keys: (object) => byLabel(CLUSTER)(object).filter((key) => mayBeVerificationName(refOf(key).name)),
    })),
    workers: 1,
    reconcile,
  };
}
