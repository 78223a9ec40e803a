/**
 * Prints one line for each step, with the time since the start and the time of the step, because users wait for
 * minutes.
 */
export interface Progress {
  /** Runs `work`, and then prints one line. `begin`: also prints a line before it, for long steps. */
  step<T>(title: string, work: () => Promise<T>, options?: { begin?: boolean }): Promise<T>;
  note(text: string): void;
  /** What is happening now. A terminal shows it in a line that changes, and a log gets one line a minute. */
  now(text: string): void;
  /** Seconds since the start. */
  elapsed(): number;
}

export function progressTo(write: (line: string) => void, now: () => number = () => performance.now()): Progress {
  const start = now();
  const elapsed = () => (now() - start) / 1000;
  const stamp = () => `[${elapsed().toFixed(1).padStart(6)} s]`;
  let last = 0;
  const note = (text: string) => {
    last = now();
    write(`${stamp()} ${text}\n`);
  };
  return {
    elapsed,
    note,
    now(text) {
      if (now() - last >= 60_000) note(text);
    },
    async step(title, work, options) {
      const began = now();
      if (options?.begin) note(`${title} …`);
      try {
        const result = await work();
        note(`${title}: done in ${((now() - began) / 1000).toFixed(1)} s`);
        return result;
      } catch (error) {
        note(`${title}: FAILED after ${((now() - began) / 1000).toFixed(1)} s`);
        throw error;
      }
    },
  };
}

export const toStderr = (): Progress => progressTo((line) => process.stderr.write(line));

/** For tests, whose output belongs to the test runner. */
export const silent: Progress = progressTo(() => {});
