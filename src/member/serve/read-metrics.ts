/** Metrics whose values are read at each request for them. */
import { Counter, Gauge, type Registry } from '@prometheus-io/client';

export type ReadMetric = (name: string, help: string, read: () => number) => void;

export const countersOf =
  (registry: Registry): ReadMetric =>
  (name, help, read) => {
    new Counter({
      name,
      help,
      registers: [registry],
      collect() {
        this.reset();
        this.inc(read());
      },
    });
  };

export const gaugesOf =
  (registry: Registry): ReadMetric =>
  (name, help, read) => {
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        this.set(read());
      },
    });
  };
