/** Measures how long something takes, and its peak memory. */
import { once } from 'node:events';
import { start } from './owned.ts';
import { memoryOf } from './spent.ts';

export async function timed(work: () => Promise<unknown>): Promise<number> {
  const from = performance.now();
  await work();
  return (performance.now() - from) / 1000;
}

/** Resolves to the seconds until the command has ended, and its peak memory in MiB. */
export async function watched(command: string, args: readonly string[]): Promise<[seconds: number, peak: number]> {
  const from = performance.now();
  const child = start(command, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  let peak = 0;
  const look = setInterval(() => {
    if (child.exitCode === null) peak = Math.max(peak, memoryOf(child.pid!, 'VmHWM') / 2 ** 20);
  }, 50);
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    if (code !== 0) throw new Error(`${command} ${args.join(' ')} ended with ${code}`);
    return [(performance.now() - from) / 1000, peak];
  } finally {
    clearInterval(look);
  }
}
