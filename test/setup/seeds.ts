import { spawnSync } from 'node:child_process';

/**
 * The first of the seeds that simulations add for this commit. Fixed seeds prove nothing new on code that has passed them, and seeds by
 * chance could not be repeated. Outside a clone it is a fixed number.
 */
export function seedOfCommit(): number {
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: import.meta.dirname, encoding: 'utf8' });
  return 1_000_000 + (status === 0 ? Number.parseInt(stdout.slice(0, 7), 16) : 0);
}
