/** Checks against a schema what no API server has checked, such as a file or an environment variable. */
import type { TSchema } from 'typebox';
import { Errors } from 'typebox/schema';
import { isObject } from './is-object.ts';
import { type Rule, TAKES } from './schema.ts';

/**
 * Keywords that restrict the form of a text. Files and Jobs may name what no resource could, such as a bucket with
 * capitals.
 */
const formsOfText = ['pattern', 'minLength', 'maxLength'];

interface Fields extends TSchema {
  readonly description?: string;
  readonly default?: unknown;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Fields>>;
  readonly items?: Fields;
  readonly additionalProperties?: Fields;
}

interface Ruled {
  readonly 'x-kubernetes-validations'?: readonly Rule[];
}

/**
 * The CEL expressions that the rules of stores use, each with a function that does the same: the rules hold in a file
 * too.
 */
const forms: readonly (readonly [RegExp, (value: unknown, said: string) => boolean])[] = [
  [/^self\.matches\(r'(.*)'\)$/, (value, pattern) => new RegExp(pattern).test(String(value))],
  [/^!self\.matches\(r'(.*)'\)$/, (value, pattern) => !new RegExp(pattern).test(String(value))],
  [
    /^\[(has\(.*\))\]\.exists_one\(set, set\)$/,
    (value, expression) => {
      const names = [...expression.matchAll(/has\(self\.(\w+)\)/g)].map(([, name = '']) => name);
      return names.filter((name) => (value as Readonly<Record<string, unknown>>)[name] !== undefined).length === 1;
    },
  ],
];

function brokenRule(schema: Ruled, value: unknown): string | undefined {
  return schema['x-kubernetes-validations']?.find(({ rule }) =>
    forms.some(([form, holds]) => {
      const operand = form.exec(rule)?.[1];
      return operand !== undefined && !holds(value, operand);
    }),
  )?.message;
}

/**
 * The first fault of `value`, in a sentence that begins with the name of its field; undefined if there is none. A field
 * with a default may be missing. The form of a text is only checked with `strict`, which is for what goes into
 * resources: the API server has to accept that. Without it, a text only must not be empty.
 */
export function faultIn(schema: TSchema, value: unknown, name: string, strict = false): string | undefined {
  const { properties, required = [], items, additionalProperties: others } = schema as Fields;
  if (items !== undefined && Array.isArray(value))
    return firstOf(value, (item, at) => faultIn(items, item, `${name}[${at}]`, strict)) ?? plainFault();
  if (properties === undefined) {
    const within = typeof others === 'object' && isObject(value) ? Object.entries(value) : [];
    return firstOf(within, ([key, field]) => faultIn(others!, field, `${name}.${key}`, strict)) ?? plainFault();
  }
  if (!isObject(value)) return `${name} must be an object`;
  const unknown = Object.keys(value).find((key) => !Object.hasOwn(properties, key));
  if (unknown !== undefined) return `${name}.${unknown} is not a field: use ${Object.keys(properties).join(', ')}`;
  const inside = firstOf(Object.entries(properties), ([key, field]) => {
    const given = value[key];
    const path = `${name}.${key}`;
    if (given === undefined && required.includes(key) && field.default === undefined)
      return `${path} is missing${describe(field)}`;
    return given === undefined ? undefined : faultIn(field, given, path, strict);
  });
  return inside ?? brokenRule(schema as Ruled, value);

  /** The fault of the value itself, without its fields. */
  function plainFault(): string | undefined {
    const [, errors] = Errors(schema, value);
    const error = errors.find(
      ({ keyword }) => strict || !formsOfText.includes(keyword) || (keyword === 'minLength' && !value),
    );
    if (error === undefined) return brokenRule(schema as Ruled, value);
    const field = `${name}${error.instancePath.replaceAll('/', '.')}`;
    const allowed = error.keyword === 'enum' ? `: ${error.params.allowedValues.join(', ')}` : '';
    const takes = (schema as { readonly [TAKES]?: string })[TAKES] ?? 'does not fit';
    const fits = error.keyword === 'pattern' ? `${takes}: ${JSON.stringify(value)}` : `${error.message}${allowed}`;
    return `${field} ${value === '' ? 'must not be empty' : fits}${describe(schema)}`;
  }
}

const describe = ({ description }: Fields): string => (description ? ` (${description})` : '');

function firstOf<T>(list: readonly T[], faultOf: (item: T, at: number) => string | undefined): string | undefined {
  for (const [at, entry] of list.entries()) {
    const fault = faultOf(entry, at);
    if (fault !== undefined) return fault;
  }
  return undefined;
}
