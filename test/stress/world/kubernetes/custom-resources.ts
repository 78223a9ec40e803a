/** What an API server does with our own kinds because of their CRDs: defaults, and the checks of a status. */
import { Compile } from 'typebox/schema';
import { faultIn } from '../../../../src/api/check-schema.ts';
import { kinds, withDefaults } from '../../../../src/api/kinds.ts';
import type { KubeObject } from '../../../../src/kube/objects.ts';
import type { Fields } from './patches.ts';

const definitions = new Map<string, (typeof kinds)[number]>(kinds.map((kind) => [kind.kind, kind]));
const validators = new Map(kinds.map(({ kind, status }) => [kind as string, Compile(status)]));

export function fillDefaults<T extends KubeObject & { readonly status?: unknown }>(object: T): T {
  const definition = definitions.get(object.kind);
  if (!definition) return object;
  const filled = withDefaults(definition as never, object) as unknown as T;
  return { ...filled, status: fillStatus(object.kind, object.status) };
}

export const fillStatus = (kind: string, status: unknown): unknown =>
  definitions.has(kind) ? { observedGeneration: 0, ...(status as Fields) } : status;

/** Why the status would be refused. Undefined if it would not. */
export function findFaultInStatus(kind: string, status: unknown): string | undefined {
  const schema = definitions.get(kind)?.status;
  if (!schema) return undefined;
  if (!validators.get(kind)!.Check(status))
    return faultIn(schema, status, 'status', true) ?? 'it does not fit its schema';
  const { properties } = schema as { readonly properties: Readonly<Record<string, Fields>> };
  for (const [name, list] of Object.entries(status as Record<string, readonly Fields[]>)) {
    const keys = properties[name]?.['x-kubernetes-list-map-keys'] as readonly string[] | undefined;
    if (keys && new Set(list.map((item) => keys.map((key) => item[key]).join())).size < list.length)
      return `status.${name} has two items with the same ${keys.join(' and ')}`;
  }
  return undefined;
}
