import { createHistogram } from 'node:perf_hooks';
import { Gauge, type Registry } from '@prometheus-io/client';
import { NEVER_MS, registerDefaultMetrics } from '../../base/default-metrics.ts';

/**
 * The library would measure every ten milliseconds: half of what an operator at rest takes, and half a megabyte for the
 * counts.
 */
const lookMs = 500;
const MAX_NANOSECONDS = 3600e9;

/** Memory, CPU and event loop of the process. */
export function measureProcess(registry: Registry): void {
  registerDefaultMetrics(registry, NEVER_MS);
  const late = createHistogram({ highest: MAX_NANOSECONDS, figures: 2 });
  let due = performance.now() + lookMs;
  const look = (): void => {
    const now = performance.now();
    late.record(Math.min(Math.max(1, Math.round((now - due) * 1e6)), MAX_NANOSECONDS));
    due = now + lookMs;
  };
  setInterval(look, lookMs).unref();
  const gaugeOf = (which: string, help: string, collect?: (this: Gauge) => void | Promise<void>): Gauge => {
    const name = `nodejs_eventloop_lag_${which}seconds`;
    registry.removeSingleMetric(name);
    return new Gauge({ name, help, registers: [registry], ...(collect && { collect }) });
  };
  gaugeOf('', 'How late the event loop is now.', async function () {
    const startedAt = performance.now();
    await new Promise((done) => setImmediate(done));
    this.set((performance.now() - startedAt) / 1000);
  });
  const figures = {
    min: () => late.min,
    max: () => late.max,
    mean: () => late.mean,
    stddev: () => late.stddev,
    p50: () => late.percentile(50),
    p90: () => late.percentile(90),
    p99: () => late.percentile(99),
  };
  const gauges = Object.entries(figures).map(([which, figure]) => {
    const help = `How late the event loop was since the last look at the metrics (${which}).`;
    // The first gauge that is read sets all of them.
    return { figure, gauge: gaugeOf(`${which}_`, help, which === 'min' ? setAll : undefined) };
  });
  function setAll(): void {
    for (const { figure, gauge } of gauges) gauge.set(late.count > 0 ? figure() / 1e9 : 0);
    late.reset();
  }
}
