/** The status of a recovery, and the event that goes with it. */

import { findCondition, setRun } from '../../../api/conditions.ts';
import type { RaftRecoveryStatus, RecoveryState } from '../../../api/recovery.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { RunReason } from '../../resources/conditions/run-reasons.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import type { RecoveryAction, RecoveryObserved, RecoveryPlan } from './recovery-types.ts';

const results: readonly RecoveryState[] = ['Complete', 'NotNeeded', 'Rejected', 'Failed'];

export interface RecoveryReport {
  readonly state: RecoveryState;
  readonly message: string;
  /** Why nothing can be done yet. Default: the state. */
  readonly reason?: RunReason;
}

/** Fields of `facts` that are undefined are removed from the status. */
export function planStatus(
  { recovery }: Pick<RecoveryObserved, 'recovery'>,
  { state, message, reason = state }: RecoveryReport,
  now: Date,
  facts: { readonly [Field in keyof RaftRecoveryStatus]?: RaftRecoveryStatus[Field] | undefined } = {},
): RecoveryPlan {
  const { metadata, status: old } = recovery;
  const hasEnded = results.includes(state);
  const isGood = state === 'Complete' || state === 'NotNeeded';
  const observed = { reason: reason satisfies RunReason, message, observedGeneration: metadata.generation };
  const conditions = setRun(old?.conditions, { status: isGood ? 'True' : 'False', ...observed }, hasEnded, now);
  const whole = {
    ...old,
    observedGeneration: metadata.generation,
    conditions,
    state,
    ...facts,
    ...(hasEnded && { completionTime: timestamp(now) }),
  };
  const status = Object.fromEntries(
    Object.entries(whole).filter(([, value]) => value !== undefined),
  ) as RaftRecoveryStatus;
  const actions: RecoveryAction[] = same(status, old) ? [] : [{ kind: 'status', status }];
  if (findCondition(old?.conditions, 'Complete')?.reason !== reason)
    actions.push({ kind: 'event', event: (needsYou(state) ? warning : note)(reason, 'Recover', message) });
  return { actions };
}

const needsYou = (state: RecoveryState) =>
  state === 'NeedsAcknowledgement' || state === 'Looking' || state === 'Rejected' || state === 'Failed';
