/** The parts of which the schemas of requests and results are made. */
import * as Type from 'typebox';

export const text = Type.String();
export const name = Type.String({ minLength: 1 });
export const count = Type.Integer({ minimum: 0 });
export const positive = Type.Integer({ minimum: 1 });
export const flag = Type.Boolean();
/** RFC 3339. */
export const time = Type.String({ format: 'date-time' });

export const list = <Item extends Type.TSchema>(item: Item, options: { readonly minItems?: number } = {}) =>
  Type.Unsafe<readonly Type.Static<Item>[]>(Type.Array(item, options));

/** An object whose type has its home elsewhere. Its fields are passed on as they are. */
export const passedOn = <Value extends object>() => Type.Unsafe<Value>({ type: 'object' });

export function shape<Required extends Type.TProperties, Optional extends Type.TProperties = Record<never, never>>(
  required: Required,
  optional?: Optional,
) {
  const others = Object.entries(optional ?? {}).map(([field, schema]) => [field, Type.Optional(schema)]);
  return Type.Object({
    ...required,
    ...(Object.fromEntries(others) as { [Field in keyof Optional]: Type.TOptional<Optional[Field]> }),
  });
}
