/** A live object as a manifest that `kubectl apply` takes without changing anything. */

import { isObject } from '../../base/is-object.ts';
import type { KubeObject } from '../../kube/objects.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

type Fields = Readonly<Record<string, unknown>>;

/**
 * `kubectl apply` removes each field that the last manifest had and this one lacks. So this has exactly the fields of
 * the last manifest, with their present values: with more, the user's next `apply` would remove those. Without such a
 * manifest, it has the whole spec.
 */
export function toAppliedManifest(live: KubeObject & { readonly spec: object }, annotations: Fields): KubeObject {
  const { apiVersion, kind, metadata } = live;
  const last = parseLastApplied(live) ?? { metadata: findServerSideFields(live) };
  const own = pick(metadata, isObject(last['metadata']) ? last['metadata'] : {});
  const { [LAST_APPLIED]: _, ...kept } = (own['annotations'] ?? {}) as Fields;
  const { labels, finalizers, ownerReferences } = own;
  const { name, namespace } = metadata;
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, labels, annotations: { ...kept, ...annotations }, finalizers, ownerReferences },
    spec: isObject(last['spec']) ? pick(live.spec, last['spec']) : live.spec,
  } as KubeObject;
}

function parseLastApplied({ metadata }: KubeObject): Fields | undefined {
  try {
    const last: unknown = JSON.parse(metadata.annotations?.[LAST_APPLIED] ?? '');
    return isObject(last) ? last : undefined;
  } catch {
    return undefined;
  }
}

/** The labels and annotations of `kubectl apply --server-side`. */
function findServerSideFields({ metadata }: KubeObject): Fields {
  const applied = metadata.managedFields?.find(
    ({ manager, operation }) => manager === 'kubectl' && operation === 'Apply',
  );
  const owned = applied?.fieldsV1?.['f:metadata'] as Readonly<Record<string, Fields>> | undefined;
  return Object.fromEntries(
    ['labels', 'annotations'].flatMap((part) => {
      const keys = Object.keys(owned?.[`f:${part}`] ?? {}).map((key) => [key.replace(/^f:/, ''), true]);
      return keys.length === 0 ? [] : [[part, Object.fromEntries(keys)]];
    }),
  );
}

/** The fields of `value` that `shape` has too. */
function pick(value: object, shape: Fields): Fields {
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, part]) => {
      if (!Object.hasOwn(shape, key)) return [];
      const inner = shape[key];
      return [[key, isObject(part) && isObject(inner) ? pick(part, inner) : part]];
    }),
  );
}
