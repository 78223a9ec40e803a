/** Which command runs a test file. The file's name says so, and for units its recorded time. */
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import seconds from './seconds.json' with { type: 'json' };

export const root = resolve(import.meta.dirname, '../..');

/**
 * - quick: `make test`. Nothing is compiled for these.
 * - processes: `make test-processes`, beside real members, etcds and API servers, and the slow units.
 * - stories: `make test-stories`, on real nodes.
 * - long: only `make test-all`.
 * - flows: the same, on real nodes.
 * - timed: the same, but with nothing beside them, because they have bounds on real time.
 * - weekly: only `make test-weekly`. These search for faults for half an hour or more.
 */
export const suiteNames = ['quick', 'processes', 'stories', 'long', 'flows', 'timed', 'weekly'] as const;

export type Suite = (typeof suiteNames)[number];

/** A node with its pods, and the second Kubernetes that some files start. */
const BYTES_OF_NODE = 5 * 2 ** 30;

/**
 * How many files of a suite run side by side. Tests with processes wait much of their time, so they get one more worker
 * than there are cores.
 */
export function countWorkers(suite: Suite, cores: number, memoryBytes: number): number {
  if (suite === 'timed' || suite === 'weekly') return 1;
  if (suite === 'quick') return cores;
  if (suite === 'processes' || suite === 'long') return cores + 1;
  // Pods and their clients never rest. More nodes than cores starve the tests' own commands, such as the build of an
  // image.
  return Math.max(1, Math.min(cores, 4, Math.floor(memoryBytes / BYTES_OF_NODE)));
}

/**
 * In `make test`, whatever their names and times. The first runs three real members, backs them up and restores them.
 */
export const alwaysQuick: readonly string[] = [
  'test/hack/demo/short-story.clusters.test.ts',
  'test/architecture/commands.test.ts',
  'test/member/raft/safety.test.ts',
  'test/tools/put-back/keys-job.clusters.test.ts',
];

const MAX_QUICK_SECONDS = 2;

/** `file` is relative to the root of the repository. */
export function suiteOf(file: string): Suite {
  if (file.includes('.timed.')) return 'timed';
  if (file.includes('.weekly.')) return 'weekly';
  if (file.startsWith('test/e2e/')) return file.includes('.long.') ? 'flows' : 'stories';
  if (file.includes('.long.') || file.endsWith('.clients.test.ts')) return 'long';
  const isSlow =
    /\.(clusters|peers|integration)\./.test(file) || (seconds[file as keyof typeof seconds] ?? 0) > MAX_QUICK_SECONDS;
  return isSlow && !alwaysQuick.includes(file) ? 'processes' : 'quick';
}

export const allTestFiles = (): string[] => globSync('test/**/*.test.ts', { cwd: root }).sort();

export const filesOfTestAll = (): string[] => allTestFiles().filter((file) => suiteOf(file) !== 'weekly');

/**
 * How long a test of this file may take, and how long it waits for one thing. The wait ends first, since its message
 * says more.
 */
export function limitsOf(file: string, project: string): { readonly testMs: number; readonly patienceMs: number } {
  if (!['quick', 'processes'].includes(suiteOf(file))) return { testMs: 900_000, patienceMs: 300_000 };
  return project === 'unit' ? { testMs: 60_000, patienceMs: 45_000 } : { testMs: 300_000, patienceMs: 180_000 };
}
