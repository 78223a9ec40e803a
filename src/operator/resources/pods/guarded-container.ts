/**
 * Gives a container the variables by which it notices that its pod was copied to another namespace
 * (namespace-guard.ts).
 */
import { madeForVariable, runsInVariable } from '../../../base/namespace-guard.ts';
import type { Container, EnvVar } from '../../../kube/shapes.ts';

export const isGuardVariable = ({ name }: EnvVar): boolean => name === madeForVariable || name === runsInVariable;

/** Replaces variables of the same names, which a podTemplate may have got from the manifest of another pod. */
export function withNamespaceGuard<C extends Container>(container: C, namespace: string): C {
  const env: EnvVar[] = [
    ...(container.env ?? []).filter((variable) => !isGuardVariable(variable)),
    { name: madeForVariable, value: namespace },
    { name: runsInVariable, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } } },
  ];
  return { ...container, env };
}
