/** The message about an object that another one names, but that does not exist. */

import { nearest } from '../../../base/did-you-mean.ts';
import type { KubeObject, ObjectRef } from '../../../kube/objects.ts';

/**
 * Says where the object was looked for, and which existing one may be meant. `others`: existing objects, of any kind
 * and namespace.
 */
export function notFound(
  kind: string,
  { namespace = 'default', name }: ObjectRef,
  others: readonly KubeObject[] = [],
): string {
  const names = others
    .filter((object) => object.kind === kind && object.metadata.namespace === namespace)
    .map(({ metadata }) => metadata.name);
  const near = nearest(name, names);
  return `${kind} "${name}" does not exist in namespace "${namespace}"${near === undefined ? '' : ` (did you mean "${near}"?)`}`;
}
