/** An object of Kubernetes, in the words that `undelete` takes. */
import { kindOfKey, matchesKind, type ObjectKey, qualifyResource } from '../../../archives/kubernetes/object-keys.ts';
import { quoteWord } from '../../../base/quote-word.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { plain } from '../screen.ts';

type Located = ObjectKey & { readonly etcdPrefix?: string | undefined };

/**
 * `deployment/web --in shop`, for objects of one namespace. A custom resource has its group, since its kind alone may
 * mean another one.
 */
export function formatObject(...objects: readonly Located[]): string {
  const { namespace, etcdPrefix } = objects[0]!;
  const formatKind = (key: ObjectKey) =>
    matchesKind('crd', key) ? 'crd' : (qualifyResource(key) ?? kindOfKey(key).toLowerCase());
  const words = [
    ...objects.map((object) => `${formatKind(object)}/${object.name}`),
    ...(namespace === undefined ? [] : ['--in', namespace]),
    ...(etcdPrefix === undefined ? [] : ['--etcd-prefix', etcdPrefix]),
  ];
  return plain(words.map(quoteWord).join(' '));
}

export const formatUndelete = (cluster: Named, object: Located): string =>
  pluginCommand('undelete', cluster, formatObject(object));
