/**
 * Returns memory to the system when a process is at rest. V8 keeps garbage while there is room. A process without work
 * would keep for good what its busiest minute took.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * The share of one processor up to which a process is at rest. Above it, V8 is left alone: saving memory would then
 * slow clients down.
 */
const restingShare = 0.1;
/** After a shorter pause, a process keeps its memory: V8 would need many small collections to grow the heap again. */
const restAfterMs = 10_000;
/** How long after its last collection under load V8 looks for garbage by itself. */
const collectAfterMs = 15_000;

export interface Collector {
  /** Processor time of this process so far, in microseconds. */
  readonly spent: () => number;
  readonly now: () => number;
  readonly setFlag: (flag: string) => void;
  readonly collect: () => void;
}

/**
 * `goes`: V8 drops compiled code that has not run since the last collection. `stays`: V8's default, which drops only
 * bytecode, after six collections.
 */
const idleCode = {
  goes: ['--bytecode-old-age=1', '--flush-baseline-code'],
  stays: ['--bytecode-old-age=6', '--no-flush-baseline-code'],
};

/** Collects all garbage at once. Everything else waits meanwhile, the longer the larger the heap is. */
export function collectGarbage(flavor: 'regular' | 'last-resort' = 'regular'): void {
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as (options: object) => void;
  setFlagsFromString('--no-expose-gc');
  gc({ type: 'major', flavor });
}

/** Also returns the memory to the system. */
function collect(withIdleCode: boolean): void {
  if (withIdleCode) for (const flag of idleCode.goes) setFlagsFromString(flag);
  collectGarbage('last-resort');
  if (withIdleCode) for (const flag of idleCode.stays) setFlagsFromString(flag);
}

const collectorOf = (largestHeapBytes: number, withIdleCode: boolean): Collector => ({
  spent: () => {
    const { user, system } = process.cpuUsage();
    return user + system;
  },
  now: () => performance.now(),
  setFlag: setFlagsFromString,
  collect: () => {
    if (process.memoryUsage().heapUsed < largestHeapBytes) collect(withIdleCode);
  },
});

/**
 * The returned function compares how busy the process was since its last call. It tells V8 when a rest begins, and when
 * work does. At the first rest, it collects what the start has left: a process that has little to do makes too little
 * garbage for V8 to look.
 */
export function watchRest({ spent, now, setFlag, collect }: Collector): () => void {
  let resting = false;
  let hasRested = false;
  let at = now();
  let before = spent();
  let busyAt = at;
  return () => {
    const time = now();
    const total = spent();
    if (total - before >= (time - at) * 1000 * restingShare) busyAt = time;
    [at, before] = [time, total];
    const rests = time - busyAt >= restAfterMs;
    if (rests === resting) return;
    resting = rests;
    setFlag(rests ? '--memory-saver-mode' : '--no-memory-saver-mode');
    if (hasRested) return;
    hasRested = true;
    collect();
  };
}

export interface SpareMemoryOptions {
  /** A heap up to this size is collected at once when the process rests for the first time. */
  readonly largestHeapBytes: number;
  /**
   * Also drops compiled code that only the start needed. Some of it is compiled again later, so this is not for
   * processes with clients that wait.
   */
  readonly withIdleCode?: boolean;
  /**
   * How often to compare how busy the process was. Work that takes less than a tenth of this time does not end a rest.
   * Default: 500.
   */
  readonly lookEveryMs?: number;
}

/** Saves memory for as long as the process lives. Garbage is marked beside other work. */
export function spareMemoryAtRest({
  largestHeapBytes,
  withIdleCode = false,
  lookEveryMs = 500,
}: SpareMemoryOptions): void {
  const v8 = collectorOf(largestHeapBytes, withIdleCode);
  v8.setFlag(`--gc-memory-reducer-start-delay-ms=${collectAfterMs}`);
  setInterval(watchRest(v8), lookEveryMs).unref();
}

/**
 * For processes that use many buffers, as for archives. Otherwise, V8 counts their bytes separately, and walks its heap
 * for every few megabytes, which takes a fifth of the CPU time. To be called once the program is loaded: V8 accepts
 * compiled code only with the flags that it was compiled with, and the image has one set of compiled code for all
 * commands.
 */
export function collectLess(): void {
  setFlagsFromString('--external-memory-accounted-in-global-limit');
}

/**
 * V8's last and largest compiler takes 5 MiB as soon as it has work. It pays where one function runs millions of times,
 * and not in processes that mostly wait, such as the operator.
 */
export function doWithoutLastCompiler(): void {
  setFlagsFromString('--no-turbofan');
}
