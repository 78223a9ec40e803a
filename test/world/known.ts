import type { FailureKind } from './story.ts';

/** Kinds of failures that the operator still has. This list may only shrink: the long test fails for a kind that no seed shows any more. */
export const knownFailures: readonly FailureKind[] = [
  'writes-lost',
  'users-off',
  'aside-deleted',
  'untrue-status',
  'shut-in-vain',
  'other-history',
  'never-serves',
  'lock-kept',
  'never-whole',
  'never-ends',
];
