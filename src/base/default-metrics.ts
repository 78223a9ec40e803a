/** The metrics of a Node process, as members and the operator serve them. */
import { collectDefaultMetrics, type Registry } from '@prometheus-io/client';

/** The longest interval of a timer. The library has no other way to turn a measurement off. */
export const NEVER_MS = 2 ** 31 - 1;

/**
 * `lagEveryMs`: how often the event loop's lag is measured. Its utilization is left out, which would cost ten wake-ups
 * a second.
 */
export function registerDefaultMetrics(register: Registry, lagEveryMs = 10): void {
  const settings = { register, eventLoopMonitoringPrecision: lagEveryMs, eventLoopUtilizationTimeout: NEVER_MS };
  collectDefaultMetrics(settings);
  for (const form of ['summary', 'histogram']) register.removeSingleMetric(`nodejs_eventloop_utilization_${form}`);
}
