/** Memory at the start and the maximum, in bytes, and the number of measurements. */
export interface MemoryInUse {
  start: number;
  most: number;
  samples: number;
}

/**
 * Runs the work, and measures meanwhile the memory that is left after a garbage collection. The resident set would
 * include garbage, whose amount depends on the machine. The process needs --expose-gc.
 */
export async function memoryInUse(work: () => Promise<void>): Promise<MemoryInUse> {
  const inUse = () => {
    if (globalThis.gc === undefined) throw new Error('run with --expose-gc');
    globalThis.gc();
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  const start = inUse();
  const watched = { start, most: start, samples: 0 };
  const sampling = setInterval(() => {
    watched.most = Math.max(watched.most, inUse());
    watched.samples += 1;
  }, 40);
  try {
    await work();
  } finally {
    clearInterval(sampling);
  }
  return watched;
}
