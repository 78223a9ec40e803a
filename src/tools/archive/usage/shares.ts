/** What a key, or a group of keys, takes of a database. */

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
  for (const counts of all) {
    sum.liveBytes += counts.liveBytes;
    sum.historyBytes += counts.historyBytes;
    sum.keys += counts.keys;
    sum.writes += counts.writes;
  }
  return sum;
}

/** The heaviest first, without sorting all. Leaves out those without weight. */
export function pickHeaviest<T extends Share>(all: readonly T[], count: number, weigh: (item: T) => number): T[] {
  const picked: T[] = [];
  for (const item of all) {
    const weight = weigh(item);
    if (weight <= (picked.length < count ? 0 : weigh(picked.at(-1)!))) continue;
    picked.splice(picked.findLastIndex((other) => weigh(other) >= weight) + 1, 0, item);
    if (picked.length > count) picked.pop();
  }
  return picked;
}
