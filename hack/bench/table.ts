export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** The figures of both kinds in one round. */
export interface Pair<T> {
  readonly ours: T;
  readonly theirs: T;
}

export const medianOf = <T>(pairs: readonly Pair<T>[], side: 'ours' | 'theirs', figure: (of: T) => number): number =>
  median(pairs.map((pair) => figure(pair[side])));

/** Raftsman's figure divided by the peer's, for each round. Most disturbances of a round affect both. */
export const ratiosOf = <T>(pairs: readonly Pair<T>[], figure: (of: T) => number): number[] =>
  pairs.map(({ ours, theirs }) => figure(ours) / figure(theirs));

export const ratioOf = <T>(pairs: readonly Pair<T>[], figure: (of: T) => number): number =>
  median(ratiosOf(pairs, figure));

export function title(text: string): void {
  console.log(`\n${text}\n`);
}

/** Prints one line with right-aligned columns. */
export function row(...cells: readonly (string | number)[]): void {
  console.log(cells.map((cell) => String(cell).padStart(14)).join(''));
}

/** Measures both kinds in each round. The order alternates. */
export async function inTurn<K, T>(
  [ours, theirs]: readonly [K, K],
  rounds: number,
  measure: (kind: K) => Promise<T>,
): Promise<Pair<T>[]> {
  const found: Pair<T>[] = [];
  for (let round = 0; round < rounds; round++) {
    if (round % 2 === 0) found.push({ ours: await measure(ours), theirs: await measure(theirs) });
    else found.push({ theirs: await measure(theirs), ours: await measure(ours) });
  }
  return found;
}
