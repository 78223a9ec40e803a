/** The state of a restore in place, as its status records it. docs/internals/restores.md draws the states. */

import type { Replacement } from '../../../api/restore.ts';

/**
 * The steps of a restore in place, told apart further than its status does. Rechecking: `Comparing`, for the data of
 * before. Reviving: `Returning`, to the untouched folders.
 */
export type RestoreStep = Exclude<Replacement['step'], 'Saving' | 'Verifying'> | 'Rechecking' | 'Reviving';

export type StateName = NonNullable<Replacement['state']>;

export type RestoreState = { readonly kind: StateName; readonly step: RestoreStep } & (
  | { readonly data: 'restored'; readonly failure?: undefined }
  /** `failure`: the first thing that went wrong. */
  | { readonly data: 'old'; readonly failure: string }
);

export function decodeRestoreState(replacement: Replacement): RestoreState {
  const { state = 'Restoring', failure } = replacement;
  // After a rollback of the operator, 0.11.0 leaves this one state without changing the name.
  const kind = state === 'Restoring' ? inferName(replacement) : state;
  const step = stepOf(replacement);
  return failure === undefined ? { kind, step, data: 'restored' } : { kind, step, data: 'old', failure };
}

/** A stored status may have no name: 0.11.0 wrote none, and its CRD drops it. */
function inferName({ step, failure, lineage, before, compared }: Replacement): StateName {
  if (failure === undefined)
    return step === 'Returning' || (step === 'Opening' && compared === 0) ? 'KeepingWrites' : 'Restoring';
  if (before === undefined) return 'Cancelled';
  // Every way back has a higher lineage than the first attempt.
  if (step === 'Opening' && lineage?.number === before.lineage + 1) return 'Abandoned';
  return lineage?.origin?.untouched === undefined ? 'RollingBack' : 'FallingBack';
}

/** Whether the restore began after all members had lost their data. */
export const hadNoData = ({ before }: Pick<Replacement, 'before'>): boolean => before?.members?.length === 0;

function stepOf({ step, failure, lineage }: Replacement): RestoreStep {
  if (step === 'Saving' || step === 'Verifying') return 'Shutting';
  if (step === 'Comparing' && failure !== undefined) return 'Rechecking';
  return step === 'Returning' && lineage?.origin?.untouched !== undefined ? 'Reviving' : step;
}
