/**
 * The pieces that every schema is built from. A schema is a TypeBox schema that holds, beside the type, what a
 * CustomResourceDefinition says of a field: its description, bounds, default and CEL rules.
 *
 * A field with a default is *required* in the TypeScript type, since the API server has filled it in before any program
 * reads it. It is *optional* in the CRD, so that users can leave it out.
 */
import * as Type from 'typebox';
import { isObject } from './is-object.ts';
import { maxObjectName, objectNamePattern } from './names.ts';

/** One CEL rule of a field. The message names the field and says what to do. */
export interface Rule {
  readonly rule: string;
  readonly message: string;
  /** The rule also applies to a new value, for which `oldSelf` is empty. */
  readonly optionalOldSelf?: true;
  /** Path of the field at fault, relative to the schema that holds the rule, such as `.name`. */
  readonly fieldPath?: string;
  readonly reason?: 'FieldValueInvalid' | 'FieldValueForbidden' | 'FieldValueRequired';
}

export const rules = (...list: readonly Rule[]) => ({ 'x-kubernetes-validations': list });

/** A transition rule: the field may be set once. It applies only if the field has both an old and a new value. */
export const immutable = (path: string, advice: string): Rule => ({
  rule: 'self == oldSelf',
  message: `${path} is immutable: ${advice}`,
  reason: 'FieldValueForbidden',
});

/**
 * A pattern, with a sentence that says what it accepts. Without that, the API server would show users the expression.
 * The field needs a `maxLength`.
 */
export const spelled = (pattern: string, takes: string) => ({ pattern, [TAKES]: takes });
export const TAKES = 'x-takes';
/** The CEL expression that replaces a `spelled` pattern in the CRD, if matching the pattern would cost too much. */
export const CHEAP_RULE = 'x-cheap-rule';

export const text = (description: string, maxLength: number) => Type.String({ description, maxLength });

export const time = (description: string) => Type.String({ description, format: 'date-time' });

/** An int64 that JavaScript holds exactly. */
export const count = (description: string) =>
  Type.Integer({ description, format: 'int64', minimum: 0, maximum: Number.MAX_SAFE_INTEGER });

export const integer = (
  description: string,
  options: { readonly minimum: number; readonly maximum: number; readonly default?: number } & Record<string, unknown>,
) => Type.Integer({ description, format: options.maximum > 2 ** 31 - 1 ? 'int64' : 'int32', ...options });

export const flag = (description: string, byDefault?: boolean) =>
  Type.Boolean({ description, ...(byDefault === undefined ? {} : { default: byDefault }) });

/** One of a few words. */
export const choice = <const Words extends readonly string[]>(
  words: Words,
  description: string,
  options: Record<string, unknown> & { readonly default?: Words[number] } = {},
) => Type.Unsafe<Words[number]>(Type.String({ description, enum: [...words], ...options }));

/** The name of a member as it calls itself. Members of external clusters can have any name. */
export const memberName = (description: string) => Type.String({ description, minLength: 1, maxLength: 253 });

/** The name of another object of the same namespace. */
export const nameOf = (description: string, options: Record<string, unknown> = {}) =>
  Type.String({
    description,
    minLength: 1,
    maxLength: maxObjectName,
    ...spelled(
      objectNamePattern,
      'must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."',
    ),
    ...options,
  });

/** The form of a key of a Secret or ConfigMap. */
export const keyOfData = spelled(
  '^[-.\\w]+$',
  'must be the name of a key, as kubectl describe prints it: letters, digits, "-", "_" and "."',
);

interface ListOptions {
  readonly description: string;
  readonly maxItems: number;
  /** The fields that tell items apart: makes a list of type `map`, which server-side apply merges by item. */
  readonly keys?: readonly string[];
  /** Items are scalars and none comes twice. */
  readonly set?: boolean;
  readonly rules?: readonly Rule[];
}

export const listOf = <Item extends Type.TSchema>(
  item: Item,
  { description, maxItems, keys, set, rules: list }: ListOptions,
) =>
  Type.Array(item, {
    description,
    maxItems,
    ...(keys !== undefined
      ? { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': [...keys] }
      : { 'x-kubernetes-list-type': set === true ? 'set' : 'atomic' }),
    ...(list && rules(...list)),
  });

interface MapOptions {
  readonly description: string;
  readonly maxProperties: number;
}

/** A string-keyed map. JSON Schema's patternProperties are not structural, hence additionalProperties. */
export const mapOf = <Value extends Type.TSchema>(value: Value, { description, maxProperties }: MapOptions) =>
  Type.Unsafe<Record<string, Type.Static<Value>>>({
    type: 'object',
    description,
    maxProperties,
    additionalProperties: value,
  });

const quantityPattern = '^[+-]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$';

export const quantityTakes = 'must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and without B';

// Before 1.34, Kubernetes ignores the maxLength of a quantity when it prices a rule, and assumes 3 MiB. A rule may then
// read 31 quantities in all, over all entries of its list or map. `isQuantity`, `quantity` and `string` each read one,
// and the pattern counts as twenty. A comparison with a short text, or `in` a short list, costs next to nothing.
const isInteger = (value: string) => `type(${value}) in [int]`;

/** CEL: Kubernetes can parse this value as a quantity. */
export const isParsable = (value: string) => `${isInteger(value)} || isQuantity(${value})`;

/** CEL: the quantity has a number. Kubernetes would parse a bare `Gi` as zero. In ASCII, ":" follows "9". */
export const beginsWithNumber = [
  isInteger('self'),
  ...['', '.', '+', '+.', '-', '-.'].map((start) => `self >= '${start}0' && self < '${start}:'`),
].join(' || ');

/** CEL: the lower bound of a quantity. A value that is no quantity passes, since another rule reports it. */
export const atLeastMebibytes = (least: number) =>
  `${isInteger('self')} ? self >= ${least * 2 ** 20} : !isQuantity(self) || quantity(self).compareTo(quantity('${least}Mi')) >= 0`;

/** A Kubernetes quantity, such as `10Gi` or `500m`; whole numbers may come without quotes. */
export const quantity = (description: string, options: Record<string, unknown> = {}) =>
  Type.Unsafe<string | number>({
    description,
    anyOf: [{ type: 'integer' }, { type: 'string' }],
    ...spelled(quantityPattern, quantityTakes),
    [CHEAP_RULE]: `(${beginsWithNumber}) && (${isParsable('self')})`,
    maxLength: 64,
    'x-kubernetes-int-or-string': true,
    ...options,
  });

type OneOf<Members extends Record<string, Type.TSchema>> = {
  [Chosen in keyof Members]: { [Key in Chosen]: Type.Static<Members[Key]> } & {
    [Other in Exclude<keyof Members, Chosen>]?: never;
  };
}[keyof Members];

/**
 * A union: exactly one of the members must be set. `path`: the name of the object that holds them, for messages. A CEL
 * rule checks this, and not `maxProperties`: with that, the API server would skip the rules, and say "must have at most
 * 1 item" without naming a field.
 */
export const exactlyOne = <Members extends Record<string, Type.TSchema>>(
  path: string,
  members: Members,
  { description, rules: more = [] }: { readonly description: string; readonly rules?: readonly Rule[] },
) => {
  const names = Object.keys(members);
  const optional: Type.TProperties = {};
  for (const [name, member] of Object.entries(members)) optional[name] = Type.Optional(member);
  return Type.Unsafe<OneOf<Members>>(
    Type.Object(optional, {
      description,
      ...rules(
        {
          rule: `[${names.map((name) => `has(self.${name})`).join(', ')}].exists_one(set, set)`,
          message: `${path} must have ${names.length === 1 ? '' : 'exactly one of '}${names.join(', ')}`,
        },
        ...more,
      ),
    }),
  );
};

/**
 * The schema without its transition rules, for a spec inside another object, as in a RaftRestore. The outer object has
 * a rule of its own if it is immutable.
 */
export function withoutTransitions<Schema extends Type.TSchema>(schema: Schema): Schema {
  const strip = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(strip);
    if (!isObject(value)) return value;
    const copy: Record<string, unknown> = {};
    for (const [key, field] of Object.entries(value)) copy[key] = strip(field);
    const list = copy['x-kubernetes-validations'];
    if (!Array.isArray(list)) return copy;
    const kept = list.filter((rule: Rule) => !/\boldSelf\b/.test(rule.rule));
    if (kept.length > 0) copy['x-kubernetes-validations'] = kept;
    else delete copy['x-kubernetes-validations'];
    return copy;
  };
  return strip(schema) as Schema;
}

/**
 * An object before its defaults are filled in. Only the schema knows which fields have one, so any may be missing here.
 */
export type AsWritten<Value> = { readonly [Field in keyof Value]?: AsWritten<Value[Field]> };

/**
 * `value` with every missing field that has a default filled in, as the API server does it. A default applies where the
 * field is missing or null (no field is nullable), inside objects that exist, and inside defaults themselves. Values
 * without a schema stay. It modifies nothing, and shares what needs no change.
 */
export function fillDefaults(schema: unknown, value: unknown): unknown {
  if (!isObject(schema)) return value;
  if (Array.isArray(value)) return value.map((item) => fillDefaults(schema['items'], item));
  if (!isObject(value)) return value;
  const filled: Record<string, unknown> = { ...value };
  const properties = isObject(schema['properties']) ? schema['properties'] : {};
  for (const [name, field] of Object.entries(properties)) {
    const missing = filled[name] === undefined || filled[name] === null;
    if (!missing) filled[name] = fillDefaults(field, filled[name]);
    else if (isObject(field) && field['default'] !== undefined)
      filled[name] = fillDefaults(field, structuredClone(field['default']));
  }
  const others = schema['additionalProperties'];
  if (isObject(others)) {
    for (const name of Object.keys(value)) if (!(name in properties)) filled[name] = fillDefaults(others, value[name]);
  }
  return filled;
}

/** For a column: kubectl prints numbers as they are. */
export const withUnit = (field: string) => Type.Optional(text(`The field ${field} for people, such as 12.5 MiB.`, 32));
