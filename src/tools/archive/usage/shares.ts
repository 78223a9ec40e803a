/** What a key, or a group of keys, takes of a database. Pure. The plugin runs it on Node.js 20, which has no `Map.groupBy`. */

export interface Counts {
  /** Names and values of the keys that exist. */
  liveBytes: number;
  /** Names and values of replaced and deleted versions, and the names in deletions. */
  historyBytes: number;
  /** The keys that exist. */
  keys: number;
  /** Puts and deletions since the last compaction. */
  writes: number;
}

export interface Share extends Counts {
  /** Its bytes, as latin1. */
  readonly name: string;
  /** For a prefix: the keys below longer prefixes count in other shares. */
  readonly isDirect?: true;
}

export const measureBytes = ({ liveBytes, historyBytes }: Counts): number => liveBytes + historyBytes;

export function addUp(all: Iterable<Counts>): Counts {
  const sum = { liveBytes: 0, historyBytes: 0, keys: 0, writes: 0 };
  for (const one of all) {
    sum.liveBytes += one.liveBytes;
    sum.historyBytes += one.historyBytes;
    sum.keys += one.keys;
    sum.writes += one.writes;
  }
  return sum;
}

export function groupShares(all: readonly Share[], nameGroup: (name: string) => string): Map<string, Share[]> {
  const groups = new Map<string, Share[]>();
  for (const one of all) {
    const name = nameGroup(one.name);
    const group = groups.get(name);
    if (group) group.push(one);
    else groups.set(name, [one]);
  }
  return groups;
}

/** The heaviest first, without sorting all. Leaves out those without weight. */
export function pickHeaviest<T extends Share>(all: readonly T[], count: number, weigh: (one: T) => number): T[] {
  const picked: T[] = [];
  for (const one of all) {
    const weight = weigh(one);
    if (weight <= (picked.length < count ? 0 : weigh(picked.at(-1)!))) continue;
    picked.splice(picked.findLastIndex((other) => weigh(other) >= weight) + 1, 0, one);
    if (picked.length > count) picked.pop();
  }
  return picked;
}
