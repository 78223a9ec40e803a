/** Chooses the prefixes that tell where the bytes are. Each key counts in exactly one. */
import { addUp, measureBytes, pickHeaviest, type Share } from './shares.ts';

/** Each takes a pass over the keys. */
const MAX_SPLITS = 4;

interface Group extends Share {
  readonly members: readonly Share[];
}

export function groupByPrefix(keys: readonly Share[]): Share[] {
  const total = measureBytes(addUp(keys));
  let groups = split(keys);
  for (let splits = 0; splits < MAX_SPLITS; splits++) {
    const largest = groups.find((group) => measureBytes(group) > total / 2);
    if (largest === undefined) break;
    const parts = split(largest.members);
    // A folder for each of many IDs tells nothing.
    if (parts.length === 1 || measureBytes(pickHeaviest(parts, 1, measureBytes)[0]!) < total / 20) break;
    groups = groups.filter((group) => group !== largest).concat(parts);
  }
  return groups;
}

/** Groups keys by the next segment after their common prefix. */
function split(keys: readonly Share[]): Group[] {
  if (keys.length === 0) return [];
  const common = findCommonPrefix(keys);
  const separator = /[/:]/g;
  const groups = Map.groupBy(keys, ({ name }) => {
    // A leading slash belongs to the first segment.
    separator.lastIndex = Math.max(1, common.length);
    return separator.test(name) ? name.slice(0, separator.lastIndex) : common;
  });
  return Array.from(groups, ([name, members]) =>
    name === common && groups.size > 1
      ? { name, isDirect: true, members, ...addUp(members) }
      : { name: findCommonPrefix(members), members, ...addUp(members) },
  );
}

/** It ends with a separator, or is empty. */
function findCommonPrefix(keys: readonly Share[]): string {
  const first = keys[0]!.name;
  let length = first.length;
  for (const { name } of keys) {
    let same = 0;
    while (same < length && name[same] === first[same]) same++;
    length = same;
  }
  const common = first.slice(0, length);
  return common.slice(0, Math.max(common.lastIndexOf('/'), common.lastIndexOf(':')) + 1);
}
