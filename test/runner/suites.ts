/** Which command runs a test file. The file's name says so. */
import { globSync } from 'node:fs';
import { resolve } from 'node:path';

export const root = resolve(import.meta.dirname, '../..');

/**
 * - quick: `make test`.
 * - stories: `make test-stories`, one after the other on one real node.
 * - long: only `make test-all`.
 * - timed: the same, but with nothing beside them, because they have bounds on real time.
 */
export type Suite = 'quick' | 'stories' | 'long' | 'timed';

/** `file` is relative to the root of the repository. */
export function suiteOf(file: string): Suite {
  if (file.includes('.timed.')) return 'timed';
  if (file.includes('.long.') || file.endsWith('.clients.test.ts')) return 'long';
  return file.startsWith('test/e2e/') ? 'stories' : 'quick';
}

export const allTestFiles = (): string[] => globSync('test/**/*.test.ts', { cwd: root }).sort();

/** How long a test of this file may take, and how long it waits for one thing. The wait ends first, since its message says more. */
export function limitsOf(file: string, project: string): { readonly testMs: number; readonly patienceMs: number } {
  if (suiteOf(file) !== 'quick') return { testMs: 900_000, patienceMs: 300_000 };
  return project === 'unit' ? { testMs: 60_000, patienceMs: 45_000 } : { testMs: 300_000, patienceMs: 180_000 };
}
