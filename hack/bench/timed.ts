/** Measures how long something takes, and its peak memory. */
import { once } from 'node:events';
import { start } from './owned.ts';
import { memoryOf } from './spent.ts';

export async function timed(work: () => Promise<unknown>): Promise<number> {
  const from = performance.now();
  await work();
  return (performance.now() - from) / 1000;
}

/**
 * Resolves to the seconds until the command has ended, and its peak memory in MiB. `isQuiet`: its log shows only if it
 * fails.
 */
export async function watched(
  command: string,
  args: readonly string[],
  {
    env,
    isQuiet = false,
    onLook,
  }: { readonly env?: NodeJS.ProcessEnv; readonly isQuiet?: boolean; readonly onLook?: (pid: number) => void } = {},
): Promise<[seconds: number, peak: number]> {
  const from = performance.now();
  const child = start(command, args, { env, stdio: ['ignore', 'ignore', isQuiet ? 'pipe' : 'inherit'] });
  let log = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    log += text;
  });
  let peak = 0;
  const look = setInterval(() => {
    if (child.exitCode !== null) return;
    peak = Math.max(peak, memoryOf(child.pid!, 'VmHWM') / 2 ** 20);
    onLook?.(child.pid!);
  }, 50);
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    if (code !== 0) throw new Error(`${command} ${args.join(' ')} ended with ${code}\n${log}`.trimEnd());
    return [(performance.now() - from) / 1000, peak];
  } finally {
    clearInterval(look);
  }
}
