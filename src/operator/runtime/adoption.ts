/**
 * Takes back objects that have lost their owner. A tool such as Velero creates all objects of a namespace again, with
 * new uids and without owner references. Objects that the operator applies get their owner from the `Applier`.
 */
import type { KubeClient } from '../../kube/contract.ts';
import {
  controllerOf,
  type KubeObject,
  keyOf,
  type Live,
  ownedBy,
  type ResourceType,
  refOf,
} from '../../kube/objects.ts';
import { isOwnerAlive } from '../../kube/owners.ts';
import type { Latest } from './latest.ts';

/**
 * Whether the operator may take the object back: it has these labels, and no owner reference at all. The caller has
 * found it by the name that it expects. An object of an earlier owner is no orphan: Kubernetes is about to delete it.
 */
export function isOrphan({ metadata }: KubeObject, labels: Readonly<Record<string, string>>): boolean {
  if (metadata.deletionTimestamp !== undefined || metadata.ownerReferences?.length) return false;
  return Object.entries(labels).every(([name, value]) => metadata.labels?.[name] === value);
}

/** Whether the object belongs to this owner, or may be taken back for it. */
export const mayManage = (owner: Live, object: KubeObject, labels: Readonly<Record<string, string>>): boolean =>
  controllerOf(object)?.uid === owner.metadata.uid || isOrphan(object, labels);

/**
 * Gives an orphan its owner, unless that is being deleted. The API server refuses this (409 Conflict) if the orphan has
 * changed since.
 */
export async function adopt<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  latest: Latest<T>,
  owner: Live,
  orphan: Live<T>,
): Promise<Live<T>> {
  const { namespace, resourceVersion } = orphan.metadata;
  if (!(await isOwnerAlive(client, namespace, ownedBy(owner)))) return orphan;
  const metadata = { resourceVersion, ownerReferences: [ownedBy(owner)] };
  const adopted = await client.patch<T>(type, refOf(keyOf(orphan)), { metadata });
  latest.wrote(adopted);
  return adopted;
}
