/**
 * The state of a restore in place. Its status spreads that over several fields, which other versions read too, and this
 * file decodes them. docs/internals/restores.md draws the states.
 */

import type { Replacement } from '../../../api/restore.ts';

/**
 * The steps of a restore in place, told apart further than its status does. Rechecking: `Comparing`, for the data of
 * before. Reviving: `Returning`, to the untouched folders.
 */
export type RestoreStep = Exclude<Replacement['step'], 'Saving' | 'Verifying'> | 'Rechecking' | 'Reviving';

/** The cluster is to end with the restored data. */
interface Forward {
  readonly data: 'restored';
  readonly step: RestoreStep;
  readonly failure?: undefined;
}

/** The cluster is to end with the data that it had before. */
export interface Backward {
  readonly data: 'old';
  readonly step: RestoreStep;
  /** The first thing that went wrong. */
  readonly failure: string;
}

export type RestoreState =
  /** Nothing has gone wrong. Only this state ends in success. */
  | (Forward & { readonly kind: 'restoring' })
  /** A client has ended the alarm, and may have written. So the members keep the restored data without a comparison. */
  | (Forward & { readonly kind: 'keepingWrites' })
  /** The restore failed before it asked for a new lineage. */
  | (Backward & { readonly kind: 'cancelled' })
  /** The restore asked for a new lineage, which the cluster has not taken up and must not take up any more. */
  | (Backward & { readonly kind: 'abandoned' })
  /** The members make one more lineage out of the data that they have put aside. */
  | (Backward & { readonly kind: 'rollingBack' })
  /** The members start with earlier folders, as they left them. */
  | (Backward & { readonly kind: 'fallingBack' });

export function decodeRestoreState(replacement: Replacement): RestoreState {
  const { failure, lineage, before, compared } = replacement;
  const step = stepOf(replacement);
  if (failure === undefined) {
    const keepsWrites = replacement.step === 'Returning' || (step === 'Opening' && compared === 0);
    return { kind: keepsWrites ? 'keepingWrites' : 'restoring', data: 'restored', step };
  }
  const backward = { data: 'old', step, failure } as const;
  if (before === undefined) return { kind: 'cancelled', ...backward };
  // Every way back has a higher lineage than the first attempt.
  if (step === 'Opening' && lineage?.number === before.lineage + 1) return { kind: 'abandoned', ...backward };
  return { kind: lineage?.origin?.untouched === undefined ? 'rollingBack' : 'fallingBack', ...backward };
}

/** Whether the restore began after all members had lost their data. */
export const hadNoData = ({ before }: Pick<Replacement, 'before'>): boolean => before?.members?.length === 0;

function stepOf({ step, failure, lineage }: Replacement): RestoreStep {
  if (step === 'Saving' || step === 'Verifying') return 'Shutting';
  if (step === 'Comparing' && failure !== undefined) return 'Rechecking';
  return step === 'Returning' && lineage?.origin?.untouched !== undefined ? 'Reviving' : step;
}
