/** Compares the keys that a policy expects in its archives with those that were counted. Pure. */
import type { Verification } from '../../../api/verification.ts';
import type { Wanted } from '../../../engines/count-keys.ts';
import { counted } from '../../resources/units.ts';

type Expected = NonNullable<Verification['expect']>;

export function wantedKeys(expected: Expected): readonly Wanted[] {
  return expected.map(({ key, prefix = '' }) => (key === undefined ? { prefix } : { key }));
}

/** The missing keys, as phrases for a message. */
export function missingKeys(expected: Expected, counts: readonly number[]): readonly string[] {
  return expected.flatMap(({ key, prefix, atLeast = 1 }, at) => {
    const count = counts[at] ?? 0;
    if (count >= (key === undefined ? atLeast : 1)) return [];
    if (key !== undefined) return [`there is no key "${key}"`];
    return [`there ${count === 1 ? 'is' : 'are'} ${counted(count, 'key')} under "${prefix}", not ${atLeast} or more`];
  });
}
