/** Quantities in a pod template that Kubernetes accepts, but whose unit is plainly wrong. */
import type { PodTemplate } from '../../../api/pod.ts';
import { quantity } from '../../../kube/quantity.ts';

const MIN_BYTES = 1e6;
/** A limit above a node's cores does no harm, while such a request finds no node. */
const MAX_CORES = { limits: 1_000, requests: 100 } as const;

export interface WrongUnits {
  /** The first of them. */
  readonly field: string;
  readonly message: string;
  /** No pod can run within such a limit. */
  readonly isFatal: boolean;
}

export function findWrongUnits(template: Pick<PodTemplate, 'resources'> | undefined): WrongUnits | undefined {
  const wrong = (['limits', 'requests'] as const).flatMap((part) =>
    Object.entries(template?.resources?.[part] ?? {}).flatMap(([resource, value]) => {
      const field = `spec.podTemplate.resources.${part}.${resource}`;
      const why = explainUnit(resource, quantity(value) ?? 0, MAX_CORES[part]);
      return why
        ? [{ field, message: `${field} is ${value}, ${why}`, isFatal: part === 'limits' && resource === 'memory' }]
        : [];
    }),
  );
  const [first] = wrong;
  return (
    first && {
      field: first.field,
      message: wrong.map((mistake) => mistake.message).join('. '),
      isFatal: wrong.some((mistake) => mistake.isFatal),
    }
  );
}

function explainUnit(resource: string, amount: number, maxCores: number): string | undefined {
  if (resource === 'cpu' && amount >= maxCores) return `which is ${amount} cores. For half a core, write 500m`;
  if (['memory', 'ephemeral-storage'].includes(resource) && amount > 0 && amount < MIN_BYTES)
    return `which is ${amount} bytes. Write it with Mi or Gi, such as 512Mi`;
  return undefined;
}
