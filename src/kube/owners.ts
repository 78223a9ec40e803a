/** What Kubernetes needs when an object that has lost its owner gets one again. */
import { kinds } from '../api/kinds.ts';
import { isObject } from '../base/is-object.ts';
import type { KubeClient } from './contract.ts';
import { isOwnEntry } from './needs-apply.ts';
import type { KubeObject, ManagedFieldsEntry, OwnerReference, ResourceType } from './objects.ts';

/**
 * Asks the API server, not a cache. A deletion with `--cascade=orphan` removes the references to an owner that a cache
 * may still show. If they came back, Kubernetes would delete the objects that the user wants to keep.
 */
export async function isOwnerAlive(
  client: KubeClient,
  namespace: string | undefined,
  { kind, name, uid }: OwnerReference,
): Promise<boolean> {
  const type = kinds.find((other) => other.kind === kind) as ResourceType | undefined;
  if (type === undefined) return true;
  const { metadata } = (await client.find(type, { namespace, name })) ?? {};
  return metadata?.uid === uid && metadata.deletionTimestamp === undefined;
}

type Tree = Readonly<Record<string, unknown>>;

/**
 * The managed fields with the operator as the only manager of what it applies. Undefined if it is already. The tool
 * that has created the object again manages all its fields too, and Kubernetes would keep them when the operator no
 * longer applies them.
 */
export function withoutSharedFields({ metadata }: KubeObject): readonly ManagedFieldsEntry[] | undefined {
  const { managedFields = [] } = metadata;
  const own = managedFields.find(isOwnEntry)?.fieldsV1 ?? {};
  const entries = managedFields.map((entry) =>
    entry.operation === 'Update' && entry.fieldsV1 ? { ...entry, fieldsV1: subtract(entry.fieldsV1, own) } : entry,
  );
  return JSON.stringify(entries) === JSON.stringify(managedFields) ? undefined : entries;
}

function subtract(tree: Tree, own: Tree): Tree {
  const left = Object.entries(tree).flatMap(([key, inner]): [string, unknown][] => {
    const shared = own[key];
    if (!isObject(shared) || !isObject(inner)) return [[key, inner]];
    const rest = subtract(inner, shared);
    // An item of a list goes as a whole, with the defaults that the server has added to it.
    return key.startsWith('k:') || Object.keys(rest).length === 0 ? [] : [[key, rest]];
  });
  return Object.fromEntries(left);
}
