/** Equality and hashes of JSON, whatever the order of its fields. */

import { createHash } from 'node:crypto';
import { isObject } from '../../base/is-object.ts';

/** JSON with sorted keys: equal values give equal text. Undefined fields do not count. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) =>
    isObject(inner) ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1))) : inner,
  );
}

export function hashOf(value: unknown): string {
  return createHash('sha256').update(canonical(value)).digest('hex').slice(0, 16);
}

export function same(a: unknown, b: unknown): boolean {
  // Members' answers are compared thousands of times a minute, mostly with ones that have the same order of fields.
  if (a === b) return true;
  const first = JSON.stringify(a);
  const other = JSON.stringify(b);
  // With another order of fields the text is just as long.
  return first === other || (first?.length === other?.length && canonical(a) === canonical(b));
}
