import { spawn } from 'node:child_process';
import { lockFile } from './places.ts';

/** The result of `ifUnlocked` if another process holds the lock. */
export const HELD = Symbol('held');

/**
 * Runs `work` while this process holds a lock. A child process, `flock`, has the lock in the kernel, and lives as long as its stdin. So the
 * lock always ends with this process.
 */
export async function withLock<T>(name: string, work: () => Promise<T>): Promise<T> {
  const result = await locked(name, [], work);
  if (result === HELD) throw new Error(`lock ${name} could not be taken`);
  return result;
}

/** Like `withLock`, but resolves to HELD at once if another process has the lock. */
export const ifUnlocked = <T>(name: string, work: () => Promise<T>): Promise<T | typeof HELD> =>
  locked(name, ['--nonblock'], work);

async function locked<T>(name: string, flags: readonly string[], work: () => Promise<T>): Promise<T | typeof HELD> {
  const child = spawn('flock', [...flags, lockFile(name), 'sh', '-c', 'echo held; exec cat >/dev/null'], {
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  const ended = new Promise<void>((resolve) => child.on('close', () => resolve()));
  child.stdin.on('error', () => {});
  const got = await new Promise<boolean>((resolve, reject) => {
    child.on('error', reject);
    child.stdout.once('data', () => resolve(true));
    child.on('close', () => resolve(false));
  });
  if (!got) return HELD;
  try {
    return await work();
  } finally {
    child.stdin.end();
    await ended;
  }
}
