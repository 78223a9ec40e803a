/** Reads `raftcluster/demo` and the other ways in which kubectl names an object. */
import { UsageError } from './flag.ts';

/** A kind, as the API server lists it. */
export interface Spelled {
  readonly kind: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
  readonly group: string;
  readonly version: string;
}

export const podKind: Spelled = { kind: 'Pod', plural: 'pods', shortNames: ['po'], group: '', version: 'v1' };

/**
 * As kubectl: the kind, its plural or a short name, in any case. Version and group may follow, and the group may be cut
 * short.
 */
export function spellsKind(word: string, { kind, plural, shortNames, group, version }: Spelled): boolean {
  const [resource = '', rest = ''] = word.toLowerCase().split(/\.(.*)/s);
  const isOfGroup = group.startsWith(rest) || rest === `${version}.${group}`;
  return isOfGroup && [kind.toLowerCase(), plural, ...shortNames].includes(resource);
}

/** `NAME` or `KIND/NAME`. Throws UsageError. */
export function parseObjectName(word: string, expected: Spelled): string {
  const [before = '', name] = word.split(/\/(.*)/s);
  if (name === undefined) return word;
  const isName = /^[^/]+$/.test(name);
  if (isName && spellsKind(before, expected)) return name;
  // `status -A` prints NAMESPACE/NAME.
  const cure = isName && /^[a-z0-9-]+$/.test(before) ? `. If ${before} is a namespace, add -n ${before}` : '';
  throw new UsageError(`"${word}" names no ${expected.kind}: use NAME or ${expected.kind.toLowerCase()}/NAME${cure}`);
}
