import { MINUTE_MS } from './time-units.ts';

/**
 * How much longer a step may take that reads or writes all of a member's data. At worst, each value is read by itself:
 * a GiB of Kubernetes' objects has 330,000 of them, and a network disk takes about 1 ms for each.
 */
export const allowTimeFor = (...sizesInBytes: readonly (number | undefined)[]): number =>
  5 * MINUTE_MS * Math.floor(Math.max(0, ...sizesInBytes.map((bytes) => bytes ?? 0)) / 2 ** 30);
