/**
 * Every reason of the condition `Complete` of a snapshot, restore, recovery or compaction. A reason without a row does
 * not compile, so none needs a person only because it was forgotten.
 */
import type { Explanation } from '../../../api/conditions.ts';

export interface RunWeight {
  readonly state: 'works' | 'waits' | 'ended';
  /** How long that may last before it needs a person: a name in `limitsMs`. `none`: it needs one at once. */
  readonly limit: 'none' | 'settling' | 'step' | 'transfer';
}

/** A step that moves data gets more time (`movesData` in run-state.ts). */
const works: RunWeight = { state: 'works', limit: 'step' };
const ended: RunWeight = { state: 'ended', limit: 'none' };
const waits = (limit: RunWeight['limit']): RunWeight => ({ state: 'waits', limit });
const forPerson = waits('none');
const forObject = waits('settling');
const forStep = waits('step');
const forTransfer = waits('transfer');

const runWeights = {
  Running: works,
  Settling: works,
  LookingForArchive: works,
  Saving: works,
  Verifying: works,
  Shutting: works,
  Replacing: works,
  Comparing: works,
  Opening: works,
  Returning: works,
  Restoring: works,
  ProvingWrite: works,
  Sending: works,
  Planning: works,
  Writing: works,
  Checking: works,
  Looking: works,
  Choosing: works,
  Applying: works,
  Renewing: works,
  Growing: works,
  /** A recovery gives the members their data back, since those that it made were not equal. */
  DataDiffer: works,

  ClusterHibernated: forObject,
  ClusterNotFound: forObject,
  RestoreNotFound: forObject,
  SnapshotNotFound: forObject,
  StoreNotFound: forObject,
  StoreNotReady: forObject,
  StoreReadOnly: forObject,

  /** The object has no status yet. */
  New: forStep,
  JobStarting: forStep,
  Retrying: forStep,
  ClusterNotReady: forStep,
  MembersBusy: forStep,
  MembersNotReady: forStep,
  MembersStarting: forStep,
  MembersUnseen: forStep,
  TargetTerminating: forStep,
  WaitingForHistory: forStep,

  SnapshotNotComplete: forTransfer,
  WaitingForChanges: forTransfer,
  WaitingForCompaction: forTransfer,
  WaitingForOperation: forTransfer,
  WaitingForRestore: forTransfer,
  WaitingForBackup: forTransfer,
  WaitingForSnapshot: forTransfer,

  AuthenticationRequired: forPerson,
  ClusterIsExternal: forPerson,
  ClusterPaused: forPerson,
  ClusterRefused: forPerson,
  JobRefused: forPerson,
  MemoryTooSmall: forPerson,
  NeedsAcknowledgement: forPerson,
  NeedsYou: forPerson,
  ClaimDeleted: forPerson,
  NoSurvivor: forPerson,
  PodsRefused: forPerson,
  PutBackNotAllowed: forPerson,
  QuorumLost: forPerson,
  QuotaTooSmall: forPerson,
  SpecNotKnown: forPerson,
  TargetDisksLeft: forPerson,
  VolumesTooSmall: forPerson,
  WritesRefused: forPerson,
  // A restore into a new cluster repeats the reason of its `UsersReady`.
  CertificateNameless: forPerson,
  RootSecretRequired: forPerson,

  Succeeded: ended,
  Complete: ended,
  NotNeeded: ended,
  NothingDone: ended,
  Failed: ended,
  Rejected: ended,
  // A restore ends as `Rejected` for these.
  ClusterDeleted: ended,
  ClusterRecovered: ended,
  MomentGone: ended,
  MomentInFuture: ended,
  NothingToUndo: ended,
  TargetExists: ended,
} as const satisfies Record<string, RunWeight>;

export type RunReason = keyof typeof runWeights;
export type RunExplanation = Explanation<RunReason>;

export const isRunReason = (reason: string): reason is RunReason => Object.hasOwn(runWeights, reason);

/** A reason of a newer operator needs a person at once. */
export const weighRun = (reason: string): RunWeight => (isRunReason(reason) ? runWeights[reason] : forPerson);
