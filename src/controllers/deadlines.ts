/**
 * How long each step that holds a cluster's lock may take, and what follows if it takes longer. Every chain of exits ends with a free lock. A
 * step without a row does not compile.
 */

import type { Operation } from '../api/cluster.ts';
import type { RecoveryStep } from '../api/recovery.ts';
import type { Replacement } from '../api/restore.ts';

const MINUTE_MS = 60_000;

interface Row<Exit extends string> {
  readonly deadlineMs: number;
  readonly exit: Exit;
}

/**
 * The steps of a restore in place, told apart further than its status does. Rechecking: `Comparing`, for the data of before. Reviving:
 * `Returning`, to the untouched folders.
 */
export type RestoreStep = Exclude<Replacement['step'], 'Saving' | 'Verifying'> | 'Rechecking' | 'Reviving';

export const restoreDeadlines = {
  Shutting: { deadlineMs: 10 * MINUTE_MS, exit: 'Opening' },
  Replacing: { deadlineMs: 10 * MINUTE_MS, exit: 'Returning' },
  Comparing: { deadlineMs: 10 * MINUTE_MS, exit: 'Returning' },
  Returning: { deadlineMs: 10 * MINUTE_MS, exit: 'Reviving' },
  Rechecking: { deadlineMs: 10 * MINUTE_MS, exit: 'Reviving' },
  Reviving: { deadlineMs: 2 * MINUTE_MS, exit: 'Failed' },
  Opening: { deadlineMs: 2 * MINUTE_MS, exit: 'Failed' },
} as const satisfies Record<RestoreStep, Row<RestoreStep | 'Failed'>>;

/** The steps of a recovery. Reviving: `Renewing`, to the untouched folders. */
export type RecoveryPhase = RecoveryStep['step'] | 'Reviving';

export const recoveryDeadlines = {
  Choosing: { deadlineMs: 10 * MINUTE_MS, exit: 'Reviving' },
  Applying: { deadlineMs: 10 * MINUTE_MS, exit: 'Choosing' },
  Renewing: { deadlineMs: 10 * MINUTE_MS, exit: 'Choosing' },
  Reviving: { deadlineMs: MINUTE_MS, exit: 'Failed' },
  Opening: { deadlineMs: 2 * MINUTE_MS, exit: 'Failed' },
} as const satisfies Record<RecoveryPhase, Row<RecoveryPhase | 'Failed'>>;

/**
 * The cluster's own operations follow from its spec, and wait for as long as a node is away. So none of them fails. After its deadline it yields
 * the lock to a RaftRestore, and begins again after that.
 */
const yields = { deadlineMs: 10 * MINUTE_MS, exit: 'Yields' } as const;

export const ownDeadlines = {
  ScaleUp: yields,
  ScaleDown: yields,
  ReplaceMember: yields,
  Update: yields,
  GrowDisk: yields,
  Rotation: yields,
  Snapshot: yields,
  Restore: yields,
  Compaction: yields,
} as const satisfies Record<Operation['type'], Row<'Yields'>>;
