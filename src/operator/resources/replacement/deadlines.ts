/**
 * How long each step that holds a cluster's lock may take, and what follows if it takes longer. Every chain of exits
 * ends with a free lock. A step without a row does not compile.
 */

import type { RecoveryStep } from '../../../api/recovery.ts';
import { allowTimeFor } from '../../../base/time-for-data.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { RestoreStep } from './restore-state.ts';

interface Row {
  readonly deadlineMs: number;
  readonly exit: RestoreStep | 'Failed';
}

export const restoreDeadlines = {
  Shutting: { deadlineMs: 10 * MINUTE_MS, exit: 'Opening' },
  Replacing: { deadlineMs: 10 * MINUTE_MS, exit: 'Returning' },
  Comparing: { deadlineMs: 10 * MINUTE_MS, exit: 'Returning' },
  Returning: { deadlineMs: 10 * MINUTE_MS, exit: 'Reviving' },
  Rechecking: { deadlineMs: 10 * MINUTE_MS, exit: 'Reviving' },
  Reviving: { deadlineMs: 2 * MINUTE_MS, exit: 'Failed' },
  Opening: { deadlineMs: 2 * MINUTE_MS, exit: 'Failed' },
} as const satisfies Record<RestoreStep, Row>;

/** The steps of a recovery. Reviving: `Renewing`, to the untouched folders. */
export type RecoveryPhase = RecoveryStep['step'] | 'Reviving';

/** What follows depends on which members are left, so recovering.ts chooses it. */
export const recoveryDeadlinesMs = {
  // Then the members start with their untouched folders.
  Choosing: 10 * MINUTE_MS,
  // Then another survivor is chosen.
  Applying: 10 * MINUTE_MS,
  Renewing: 10 * MINUTE_MS,
  // Then the recovery fails.
  Reviving: MINUTE_MS,
  Opening: 2 * MINUTE_MS,
} as const satisfies Record<RecoveryPhase, number>;

/** What a step gets beyond its deadline, for the largest of these sizes. */
export const extendDeadline = (step: RestoreStep | RecoveryPhase, ...sizes: readonly (number | undefined)[]): number =>
  step === 'Shutting' || step === 'Opening' ? 0 : allowTimeFor(...sizes);

/**
 * The cluster's own operations follow from its spec, and wait for as long as a node is away. So none of them fails.
 * After this time it yields the lock to a RaftRestore or RaftCompaction, and begins again after that.
 */
export const OWN_DEADLINE_MS = 10 * MINUTE_MS;

/** After this time, work that only waits lets the cure of a full cluster pass. Most waits are over sooner. */
export const STANDSTILL_MS = 15_000;

/** A restore of keys or objects releases the lock if its Job is not at work after this time. */
export const PUT_BACK_START_MS = 2 * MINUTE_MS;

/**
 * For so long at each of its steps, a restore of keys or objects keeps compactions from removing its moment and its
 * base.
 */
export const PUT_BACK_HISTORY_MS = 60 * MINUTE_MS;
