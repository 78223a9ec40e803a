/** Histograms in Prometheus' text format. */

/**
 * For each upper limit in seconds, how many samples were at most that long. The limits rise, and the last is infinite.
 */
export type Buckets = readonly (readonly [limit: number, count: number])[];

/** One histogram for each value of `label`. Without that label, the value is empty. */
export function parseHistograms(text: string, name: string, label = ''): Map<string, Buckets> {
  const found = new Map<string, [number, number][]>();
  for (const [, labels = '', count] of text.matchAll(new RegExp(`^${name}_bucket\\{(.*)\\} (\\S+)`, 'gm'))) {
    const read = (wanted: string) => new RegExp(`(?:^|,)${wanted}="([^"]*)"`).exec(labels)?.[1];
    const limit = Number(read('le')?.replace('Inf', 'Infinity'));
    const key = read(label) ?? '';
    if (!found.has(key)) found.set(key, []);
    if (limit > 0 && Number(count) >= 0) found.get(key)!.push([limit, Number(count)]);
  }
  for (const buckets of found.values()) buckets.sort(([a], [b]) => a - b);
  return found;
}

/** Enough for a median. */
export const MIN_SAMPLES = 3;

export const countSamples = (buckets: Buckets): number => buckets.at(-1)?.[1] ?? 0;

/** The samples between two readings. A member that has restarted meanwhile counts from zero. */
export const subtractBuckets = (later: Buckets, earlier: Buckets): Buckets =>
  countSamples(later) < countSamples(earlier)
    ? later
    : later.map(([limit, count], at) => [limit, count - (earlier[at]?.[1] ?? 0)]);

/** Interpolates as Prometheus does, so that the figure agrees with the dashboard. It needs at least one sample. */
export function estimateQuantileMs(buckets: Buckets, share: number): number {
  const rank = share * countSamples(buckets);
  const at = buckets.findIndex(([, count]) => count >= rank);
  const [lower, below] = buckets[at - 1] ?? [0, 0];
  const [upper, count] = buckets[at]!;
  return 1000 * (Number.isFinite(upper) ? lower + ((upper - lower) * (rank - below)) / (count - below) : lower);
}
