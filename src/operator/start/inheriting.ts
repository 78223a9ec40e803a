/**
 * Gives `spec.inheritedMetadata` to the objects that the operator creates, and keeps it up to date on them. An object
 * that the operator applies has it in its manifest instead, and so do the templates of pods and claims.
 */
import {
  raftCluster,
  raftCompaction,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../api/kinds.ts';
import type { KubeClient } from '../../kube/contract.ts';
import { isNotFound } from '../../kube/errors.ts';
import { configMaps, jobs, persistentVolumeClaims, pods, secrets } from '../../kube/kinds.ts';
import { ownedFields } from '../../kube/needs-apply.ts';
import {
  controllerOf,
  type Key,
  type KubeObject,
  keyBeside,
  keyOf,
  type Live,
  type ResourceType,
  refOf,
} from '../../kube/objects.ts';
import { anyCluster, type Dependencies, selections, type Views } from '../resources/dependencies.ts';
import { FOUND_BY, MANAGED_BY } from '../resources/labels.ts';
import {
  diffMarks,
  mergeInherited,
  readAncestry,
  readInherited,
  withInherited,
} from '../resources/pods/inheritance.ts';
import { same } from '../runtime/manifests.ts';
import { type ControllerDefinition, watch } from '../runtime/runtime-types.ts';

/** cert-manager keeps such a Secret as the template in its Certificate says. */
const OF_CERT_MANAGER = 'cert-manager.io/certificate-name';

/** The metadata that an object should have. */
function inherit<T extends KubeObject>(views: Views, object: T): T['metadata'] {
  const owner = object.kind === pods.kind ? controllerOf(object) : undefined;
  const job = owner?.kind === jobs.kind ? views.jobs.get(keyBeside(object, owner.name)) : undefined;
  if (owner?.kind === jobs.kind && !job) return object.metadata;
  const { own, clusterName, storeName } = readAncestry(job ?? object);
  const cluster = clusterName === undefined ? undefined : anyCluster(views, keyBeside(object, clusterName));
  const store = storeName === undefined ? undefined : views.stores.get(keyBeside(object, storeName));
  // A deleted cluster or store takes nothing back: its claims and snapshots must still pass an admission rule. A Job
  // may have more ancestors.
  const isUnsure = (clusterName && !cluster) || (storeName && !store) || (job ?? object).kind === jobs.kind;
  const kept = isUnsure ? { inheritedMetadata: readInherited(object.metadata) } : undefined;
  const inherited = mergeInherited(kept, own, cluster?.spec, store?.spec);
  // Users have labelled these by hand, while no field did it. A pod may have a key from `podTemplate`.
  return withInherited(object.metadata, inherited, [persistentVolumeClaims.kind, secrets.kind].includes(object.kind));
}

/** A client whose new objects have what they inherit. */
export function withInheritance(client: KubeClient, views: Views): KubeClient {
  const create: KubeClient['create'] = (type, object, options) => {
    const metadata = options?.subresource ? object.metadata : inherit(views, object);
    return client.create(type, { ...object, metadata }, options);
  };
  return Object.create(client, { create: { value: create } });
}

export function inheritanceController({ client, views, namespace }: Dependencies): ControllerDefinition {
  const { own, managed } = selections(namespace);
  const ofCluster = (view: { byIndex(index: string, key: Key): readonly Live[] }) => (key: Key) =>
    view.byIndex('cluster', key);
  const heirs: readonly (readonly [ResourceType, typeof own, (cluster: Key) => readonly Live[]])[] = [
    [pods, managed, ofCluster(views.pods)],
    [persistentVolumeClaims, managed, ofCluster(views.disks)],
    [secrets, managed, ofCluster(views.secrets)],
    [configMaps, managed, ofCluster(views.configMaps)],
    [jobs, managed, ofCluster(views.jobs)],
    [raftSnapshot, own, ofCluster(views.snapshots)],
    [raftCompaction, own, ofCluster(views.compactions)],
    [raftSnapshotPolicy, own, ofCluster(views.policies)],
    [raftRestore, own, (key) => views.restores.byIndex('target', key)],
  ];

  function planPatch(object: Live) {
    const { labels, annotations, deletionTimestamp } = object.metadata;
    const isMade = labels?.[MANAGED_BY] === 'raftsman' || annotations?.[FOUND_BY] !== undefined;
    const isApplied = object.kind === configMaps.kind && ownedFields(object) !== undefined;
    // A RaftSnapshot that is being deleted still has to lose its finalizer.
    const isLeaving = deletionTimestamp !== undefined && object.kind !== raftSnapshot.kind;
    if (!isMade || isApplied || isLeaving || annotations?.[OF_CERT_MANAGER]) return undefined;
    const wanted = inherit(views, object);
    return wanted === object.metadata ? undefined : diffMarks(object.metadata, wanted);
  }

  async function reconcile(key: Key) {
    if (anyCluster(views, key)?.spec.paused) return {};
    const errors: unknown[] = [];
    for (const [type, , list] of heirs)
      for (const object of list(key)) {
        const marks = planPatch(object);
        if (marks === undefined) continue;
        // One object that admission refuses must not keep the others from their labels.
        await client
          .patch(type, refOf(keyOf(object)), { metadata: { ...marks, uid: object.metadata.uid } })
          .catch((error: unknown) => isNotFound(error) || errors.push(error));
      }
    if (errors.length > 0) throw errors[0];
    return {};
  }

  const listClusters = (object: Live): Key[] => {
    const { clusterName } = readAncestry(object);
    return clusterName === undefined ? [] : [keyBeside(object, clusterName)];
  };
  return {
    name: 'inheritance',
    kind: raftCluster,
    selector: own,
    changed: (before, after) => before.metadata.generation !== after.metadata.generation,
    watches: [
      watch({
        kind: raftSnapshotStore,
        selector: own,
        keys: (store) => [...new Set(views.snapshots.byIndex('store', keyOf(store)).flatMap(listClusters))],
        changed: (before, after) => !same(before.spec.inheritedMetadata, after.spec.inheritedMetadata),
      }),
      // Kubernetes may create a pod or a claim from an old template, and a user may remove a label.
      ...heirs.map(([kind, selector]) =>
        watch({ kind, selector, keys: (object) => (planPatch(object) ? listClusters(object) : []) }),
      ),
    ],
    reconcile,
  };
}
