/**
 * How long clients' calls take. Every call pays for this, so it counts in plain numbers: a Histogram would hash the
 * labels each time.
 */
import type { Metric, Registry } from '@prometheus-io/client';

const NAME = 'grpc_server_handling_seconds';
/** Those of etcd, so that a query can add up both engines. */
const BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

interface Series {
  readonly labels: object;
  /** One for each bound, and one for longer calls. */
  readonly counts: Float64Array;
  sum: number;
}

function listValues({ labels, counts, sum }: Series) {
  let total = 0;
  const buckets = Array.from(counts, (count, at) => {
    total += count;
    return { metricName: `${NAME}_bucket`, labels: { le: BOUNDS[at] ?? '+Inf', ...labels }, value: total };
  });
  // Most methods are never called.
  if (total === 0) return [];
  return [
    ...buckets,
    { metricName: `${NAME}_sum`, labels, value: sum },
    { metricName: `${NAME}_count`, labels, value: total },
  ];
}

/** Returns a function that makes the recorder of one method. */
export function callDurations(registry: Registry): (labels: object) => (seconds: number) => void {
  const all: Series[] = [];
  const get = async () => ({
    name: NAME,
    help: 'Time that calls took.',
    type: 'histogram',
    values: all.flatMap(listValues),
  });
  registry.registerMetric({ name: NAME, get } as unknown as Metric);
  return (labels) => {
    const series = { labels, counts: new Float64Array(BOUNDS.length + 1), sum: 0 };
    all.push(series);
    return (seconds) => {
      let at = 0;
      while (at < BOUNDS.length && seconds > BOUNDS[at]!) at++;
      series.counts[at]!++;
      series.sum += seconds;
    };
  };
}
