/** What the CRDs and the chart's schema say about one field, in words for a table. */
import { formatCode } from './markdown.ts';

export interface Schema {
  readonly description?: string;
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, Schema>>;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-validations'?: readonly { readonly message?: string }[];
}

/** `null` is left out: in the chart, it removes the default of any value. */
export function describeType(schema: Schema): string {
  const { type = [], format, items, additionalProperties: values } = schema;
  if (schema.enum) return schema.enum.flatMap((word) => (word === null ? [] : formatCode(word))).join(', ');
  if (schema['x-kubernetes-int-or-string']) return 'integer or string';
  if (format === 'date-time') return 'time';
  if (items) return `list of ${describeType(items)}`;
  if (typeof values === 'object') return `map of ${describeType(values)}`;
  return [type]
    .flat()
    .filter((name) => name !== 'null')
    .join(' or ');
}

function describeRange(least: number | undefined, most: number | undefined, unit = ''): string[] {
  // This maximum only says that JavaScript can count that far.
  if (most === undefined || most === Number.MAX_SAFE_INTEGER) {
    if (least === undefined) return [];
    return [least === 1 && unit !== '' ? 'not empty' : `at least ${least}${unit}`];
  }
  if (least === most) return [`${most}${unit}`];
  return [least === undefined ? `at most ${most}${unit}` : `${least} to ${most}${unit}`];
}

export function describeBounds(schema: Schema): string[] {
  const inner = schema.items ?? schema.additionalProperties;
  return [
    ...describeRange(schema.minimum, schema.maximum),
    ...describeRange(schema.minLength, schema.maxLength, ' characters'),
    ...describeRange(schema.minItems, schema.maxItems ?? schema.maxProperties, ' entries'),
    ...(typeof inner === 'object' ? describeBounds(inner).map((bound) => `each ${bound}`) : []),
  ];
}
