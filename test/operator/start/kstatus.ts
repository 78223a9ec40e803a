/**
 * What kstatus (sigs.k8s.io/cli-utils/pkg/kstatus) concludes from an object whose kind has no rules of its own. Flux
 * and others wait by this result.
 */
import type { Condition } from '../../../src/api/conditions.ts';
import type { KubeObject } from '../../../src/kube/objects.ts';

export type Verdict = 'Current' | 'InProgress' | 'Failed' | 'Terminating';

interface Conditioned extends KubeObject {
  readonly status?: { readonly observedGeneration?: number; readonly conditions?: readonly Condition[] };
}

export function kstatus({ metadata, status }: Conditioned): Verdict {
  const { deletionTimestamp, generation } = metadata;
  if (deletionTimestamp !== undefined) return 'Terminating';
  const observed = status?.observedGeneration;
  if (generation !== undefined && observed !== undefined && observed !== generation) return 'InProgress';
  const conditions = status?.conditions ?? [];
  // The first of the two conditions that is true decides, in the order of the list.
  for (const { type, status: holds } of conditions) {
    if (type === 'Reconciling' && holds === 'True') return 'InProgress';
    if (type === 'Stalled' && holds === 'True') return 'Failed';
  }
  const ready = conditions.find(({ type }) => type === 'Ready');
  return ready === undefined || ready.status === 'True' ? 'Current' : 'InProgress';
}
