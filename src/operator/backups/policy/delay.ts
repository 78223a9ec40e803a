/** How long after a scheduled time the run of a policy begins. */
import type { KubeObject } from '../../../kube/objects.ts';
import { delayWithin } from '../../schedule/index.ts';

/** In milliseconds; 0 without `spec.spreadMinutes`. */
export function delayMsOf({ metadata, spec }: KubeObject & { readonly spec: unknown }): number {
  const { spreadMinutes = 0 } = spec as { readonly spreadMinutes?: number };
  return delayWithin(spreadMinutes, `${metadata.namespace}/${metadata.name}`);
}
