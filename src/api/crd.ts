/** Turns a kind's schema into its CustomResourceDefinition, and that into the YAML that is checked in. */
import { isObject } from './is-object.ts';
import type { AnyKind } from './kinds.ts';
import { group } from './meta.ts';
import { CHEAP_RULE, fillDefaults, TAKES } from './schema.ts';

type Json = Readonly<Record<string, unknown>>;

/**
 * Replaces a pattern by a rule with a readable message. The status keeps its patterns, because users do not write it.
 */
function inWords(schema: Json, path: string): Json {
  const { [TAKES]: takes, [CHEAP_RULE]: cheap, ...plain } = schema;
  if (takes === undefined || !path.startsWith('spec')) return plain;
  const { pattern, 'x-kubernetes-validations': more = [], ...rest } = plain;
  // A backslash begins an escape in CEL.
  const expression = String(pattern).replaceAll('\\', '\\\\');
  const rule = { rule: cheap ?? `self.matches('${expression}')`, message: `${path} ${takes}` };
  return { ...rest, 'x-kubernetes-validations': [rule, ...(more as readonly unknown[])] };
}

/** `kubectl explain` shows a field's description and not its default, so the description ends with it. */
function described({ description, default: byDefault }: Json): string {
  const isSaid = byDefault === undefined || isObject(byDefault) || /\bDefault:/.test(String(description));
  return isSaid ? String(description) : `${description} Default: ${byDefault}.`;
}

/**
 * What a list or a map holds. `kubectl explain` would print the description of a plain value below that of its field.
 */
function inner(schema: unknown, path: string): unknown {
  const copy = structural(schema, path) as Record<string, unknown>;
  if (copy['type'] !== 'object') delete copy['description'];
  return copy;
}

/**
 * A copy as a structural schema. A field with a default is not required, and the description comes first for readers.
 */
function structural(schema: unknown, path: string): unknown {
  if (!isObject(schema)) return schema;
  const { description, type, properties, required, items, additionalProperties, ...rest } = inWords(schema, path);
  const copy: Record<string, unknown> = {};
  if (description !== undefined) copy['description'] = described(schema);
  if (type !== undefined) copy['type'] = type;
  Object.assign(copy, rest);
  // The API server checks a default against the rules of its own object before it fills in the defaults inside.
  if (isObject(rest['default'])) copy['default'] = fillDefaults(schema, rest['default']);
  if (items !== undefined) copy['items'] = inner(items, path);
  if (additionalProperties !== undefined) copy['additionalProperties'] = inner(additionalProperties, path);
  if (!isObject(properties)) return copy;
  if (Array.isArray(required)) {
    const missing = required.filter((name: string) => {
      const field = properties[name];
      return !(isObject(field) && field['default'] !== undefined);
    });
    if (missing.length > 0) copy['required'] = missing;
  }
  const fields: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(properties)) fields[name] = structural(field, `${path}.${name}`);
  copy['properties'] = fields;
  return copy;
}

/** The default status. Without it, Flux takes an object that no operator has looked at yet for current. */
const unobserved = { observedGeneration: 0 };

export interface CustomResourceDefinition {
  readonly apiVersion: 'apiextensions.k8s.io/v1';
  readonly kind: 'CustomResourceDefinition';
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: Json;
}

/**
 * Annotation of a CRD: the number of its fields and enum values. A later version has more of them, never fewer, so the
 * chart can recognize a newer CRD and leave it in place.
 */
const EXTENT = 'raftsman.dev/extent';

function extentOf(schema: unknown): number {
  if (!isObject(schema)) return 0;
  const { properties = {}, items, additionalProperties, enum: words = [] } = schema;
  const inside = [...Object.values(properties as Json), items, additionalProperties];
  return inside.reduce<number>((sum, part) => sum + extentOf(part), 1 + (words as readonly unknown[]).length);
}

export function customResourceDefinition(
  definition: AnyKind,
  annotations?: Readonly<Record<string, string>>,
): CustomResourceDefinition {
  const { kind, plural, singular, shortNames, columns, selectableFields, scale } = definition;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${group}`,
      annotations: { ...annotations, [EXTENT]: `${extentOf(definition.spec) + extentOf(definition.status)}` },
    },
    spec: {
      group,
      names: { kind, listKind: `${kind}List`, plural, singular, shortNames, categories: ['raftsman'] },
      scope: 'Namespaced',
      versions: [
        {
          name: definition.version,
          served: true,
          storage: true,
          subresources: { status: {}, scale },
          additionalPrinterColumns: columns.map(({ priority, ...column }) => ({
            ...column,
            ...(priority === undefined || priority === 0 ? {} : { priority }),
          })),
          ...(selectableFields.length === 0
            ? {}
            : { selectableFields: selectableFields.map((jsonPath) => ({ jsonPath })) }),
          schema: {
            openAPIV3Schema: {
              description: definition.description,
              type: 'object',
              required: ['spec'],
              'x-kubernetes-validations': definition.rules,
              properties: {
                apiVersion: {
                  description: `The version of the schema of this object: ${group}/${definition.version}.`,
                  type: 'string',
                },
                kind: { description: `The kind of this object: ${kind}.`, type: 'string' },
                metadata: { type: 'object' },
                spec: structural(definition.spec, 'spec'),
                status: { ...(structural(definition.status, 'status') as Json), default: unobserved },
              },
            },
          },
        },
      ],
    },
  };
}
