/**
 * Finds the fields of an object's spec that this operator does not know. Either a newer version has them; or users have
 * set them, and Kubernetes has dropped them while CRDs of an older version were in force. It drops fields that the CRD
 * lacks without a word, but managedFields still name them.
 */

import { isObject } from './is-object.ts';
import type { AnyKind } from './kinds.ts';
import type { ObjectMeta } from './meta.ts';

type Json = Readonly<Record<string, unknown>>;

interface Fields {
  readonly properties?: Readonly<Record<string, Fields>>;
  readonly items?: Fields;
  readonly additionalProperties?: Fields | boolean;
  readonly enum?: readonly unknown[];
}

interface Written {
  readonly metadata: ObjectMeta & {
    readonly managedFields?: readonly { readonly fieldsV1?: Json; readonly subresource?: string }[];
  };
  readonly spec?: unknown;
}

/** Names these fields and says what to do; undefined if this operator knows the whole spec. */
export function describeUnknownFields(
  { kind, plural, spec: schema }: AnyKind,
  { metadata, spec }: Written,
): string | undefined {
  const newer = unknownIn(schema as Fields, spec, 'spec');
  if (newer.length > 0)
    return `${listed(newer, 'is', 'are')} of a newer version than this operator: upgrade the operator, or remove ${newer.length === 1 ? 'this' : 'these'} from the ${kind}`;
  const trees = metadata.managedFields?.filter(({ subresource }) => !subresource) ?? [];
  const dropped = trees.flatMap(({ fieldsV1 }) => droppedFrom(schema as Fields, fieldsV1?.['f:spec'], spec, 'spec'));
  if (dropped.length === 0) return undefined;
  const { namespace = 'default', name } = metadata;
  return `${listed(dropped, 'was', 'were')} dropped when an older version of Raftsman was installed: upgrade Raftsman if you have not yet, and apply the manifest of the ${kind} again. To continue without: kubectl -n ${namespace} patch ${plural} ${name} --type=merge -p '{"metadata":{"managedFields":[{}]}}'`;
}

/** What `describeUnknownFields` has recorded on the object, if it names this field or one inside it. */
export const describeUnknownAt = ({ metadata }: Written, path: string): string | undefined =>
  metadata.unknownFields?.includes(path) ? metadata.unknownFields : undefined;

/**
 * The spec without the fields that this operator does not know. It is for the pods of Jobs, which would refuse those
 * fields.
 */
export function known<Spec>({ spec: schema }: AnyKind, spec: Spec): Spec {
  return knownOf(schema as Fields, spec) as Spec;
}

function knownOf(schema: Fields, value: unknown): unknown {
  if (Array.isArray(value)) return schema.items ? value.map((item) => knownOf(schema.items!, item)) : value;
  if (!isObject(value)) return value;
  const left = Object.entries(value).flatMap(([name, inner]) => {
    const field = fieldOf(schema, name);
    return field === 'unknown' ? [] : [[name, field ? knownOf(field, inner) : inner] as const];
  });
  return Object.fromEntries(left);
}

function listed(paths: readonly string[], singular: string, several: string): string {
  const all = [...new Set(paths)];
  return `${all.join(', ')} ${all.length === 1 ? singular : several}`;
}

/** Fields, and values of an enum, that the schema does not have. */
function unknownIn(schema: Fields, value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return schema.items ? value.flatMap((item) => unknownIn(schema.items!, item, path)) : [];
  if (!isObject(value)) return schema.enum && !schema.enum.includes(value) ? [`${path}: ${value}`] : [];
  return Object.entries(value).flatMap(([name, inner]) => {
    const field = fieldOf(schema, name);
    if (field === 'unknown') return [`${path}.${name}`];
    return field ? unknownIn(field, inner, `${path}.${name}`) : [];
  });
}

/** Fields that a client has set and that the spec no longer has. `owned`: a tree of managedFields. */
function droppedFrom(schema: Fields, owned: unknown, value: unknown, path: string): readonly string[] {
  if (!isObject(owned) || !isObject(value)) return [];
  return Object.entries(owned).flatMap(([key, inner]) => {
    // Items of lists are not followed: they come and go as a whole.
    if (!key.startsWith('f:')) return [];
    const name = key.slice(2);
    const field = fieldOf(schema, name);
    if (field === undefined) return [];
    if (field === 'unknown' || (schema.properties && value[name] === undefined)) return [`${path}.${name}`];
    return droppedFrom(field, inner, value[name], `${path}.${name}`);
  });
}

/** `unknown`: the schema has no field of this name. Undefined: it takes any value there. */
function fieldOf({ properties, additionalProperties }: Fields, name: string): Fields | 'unknown' | undefined {
  if (properties && Object.hasOwn(properties, name)) return properties[name];
  if (typeof additionalProperties === 'object') return additionalProperties;
  return properties && !additionalProperties ? 'unknown' : undefined;
}
