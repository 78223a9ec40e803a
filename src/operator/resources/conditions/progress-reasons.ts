/** Every reason of a RaftCluster's condition `Progressing`. A reason without a row does not compile. */
import { type Condition, type Explanation, findCondition } from '../../../api/conditions.ts';

export interface ProgressWeight {
  /**
   * - `rests`: spec is met, apart from an update of the operator, which can wait for days.
   * - `moves`: the operator works, or waits for something that can come by itself.
   * - `stalls`: it ends only when a person changes the spec, or what the message names.
   */
  readonly state: 'rests' | 'moves' | 'stalls';
  /** How long it may last before it needs a person: a name in `limitsMs`. `own`: another object has a limit for it. */
  readonly limit: 'settling' | 'step' | 'own';
  /**
   * Whether the operator cannot give the members new pods, or cannot ask them. `ifNotReady`: only if `Ready` has that
   * reason too.
   */
  readonly blocks: boolean | 'ifNotReady';
}

const rests: ProgressWeight = { state: 'rests', limit: 'step', blocks: false };
const moves: ProgressWeight = { ...rests, state: 'moves' };
const stalls: ProgressWeight = { ...rests, state: 'stalls' };
const blocks: ProgressWeight = { ...moves, blocks: true };
const blocksAndStalls: ProgressWeight = { ...stalls, blocks: true };
/** Objects that are applied together come in any order. */
const awaitsStore: ProgressWeight = { ...moves, limit: 'settling' };

const progressWeights = {
  UpToDate: rests,
  External: rests,
  Paused: rests,
  UpdateWaits: rests,
  OutsideWindow: rests,
  ReplaceScheduled: rests,

  StartingMembers: moves,
  ReplacingMembers: moves,
  ScaleUp: moves,
  ScaleDown: moves,
  ReplaceMember: moves,
  GrowDisk: moves,
  Compaction: moves,
  Restore: moves,
  PutBack: moves,
  Rotation: moves,
  Snapshot: moves,
  Restoring: moves,
  QuorumLost: moves,
  Locked: moves,
  UpdateFirst: moves,
  MemberDown: moves,
  MemberLost: moves,
  PodEnding: moves,
  AwaitingVolumes: moves,
  AwaitingArchive: moves,
  LookingForBackup: moves,
  StoreNotQuiet: moves,
  AutoRestoring: { ...moves, limit: 'own' },
  StoreNotFound: awaitsStore,
  StoreNotReady: awaitsStore,
  StoreNotListed: awaitsStore,

  ArchiveUnreadable: stalls,
  BackupFound: stalls,
  BackupUnclear: stalls,
  ClaimDeleted: stalls,
  DataKeptAside: stalls,
  DataLost: stalls,
  DiskCannotGrow: stalls,
  DiskTooSmall: stalls,
  EngineInvalid: stalls,
  ForeignMember: stalls,
  MemberNotReady: stalls,
  NoBackupFound: stalls,
  NoExtraMember: stalls,
  NoPlaceForMember: stalls,
  OddMemberStays: stalls,
  QuotaTooSmall: stalls,
  MemoryTooSmall: stalls,
  ReplaceInvalid: stalls,
  RestoreEnded: stalls,
  SnapshotFailed: stalls,
  SpecNotKnown: stalls,
  StorageClassNotFound: stalls,
  StoreInUse: stalls,
  UpdateRefused: stalls,
  VersionRefused: stalls,
  WrongUnit: stalls,
  // One such disk holds up only its own member. Disks of several clusters stop all changes.
  DisksDiffer: { ...stalls, blocks: 'ifNotReady' },

  CertificateRefused: blocks,
  MembersUnseen: blocks,
  WaitingForRemoval: blocks,
  AuthenticationRequired: blocksAndStalls,
  CopyOfAnotherNamespace: blocksAndStalls,
  DisksInUse: blocksAndStalls,
  EngineChanged: blocksAndStalls,
  NameTaken: blocksAndStalls,
  PlainTextMembers: blocksAndStalls,
  Refused: blocksAndStalls,
  TlsModeChanged: blocksAndStalls,

  // `CertificatesReady` has these too. They appear here while it is not known which CAs the members have to trust.
  CertManagerNotFound: blocks,
  CertificateExpired: blocks,
  CertificateInvalid: blocks,
  CertificateNotYetValid: blocks,
  CertificatePending: blocks,
  CertificateUntrusted: blocks,
  ExpiresSoon: blocks,
  HostNotCovered: blocks,
  KeyMismatch: blocks,
  NamesMissing: blocks,
  ReplacingCA: blocks,
  SecretKeyMissing: blocks,
  SecretNotFound: blocks,
  UsageMissing: blocks,
  Valid: blocks,
  AuthorityInvalid: blocksAndStalls,
  CertificateNameless: blocksAndStalls,
  SeedInvalid: blocksAndStalls,
  SeedNotFound: blocksAndStalls,
} as const satisfies Record<string, ProgressWeight>;

export type ProgressReason = keyof typeof progressWeights;
export type Progress = Explanation<ProgressReason>;

/** A reason of a newer operator gets the usual time. */
export const weighProgress = (reason = ''): ProgressWeight =>
  Object.hasOwn(progressWeights, reason) ? progressWeights[reason as ProgressReason] : moves;

/** Whether it calls for no action. */
export const isResting = (reason: string | undefined): boolean => weighProgress(reason).state === 'rests';

/** The condition `Progressing`, if it says that the operator cannot give the members new pods, or cannot ask them. */
export function findBlock(conditions: readonly Condition[] | undefined): Condition | undefined {
  const progressing = findCondition(conditions, 'Progressing');
  if (progressing?.status !== 'False') return undefined;
  const { blocks } = weighProgress(progressing.reason);
  const isBlocked =
    blocks === 'ifNotReady' ? findCondition(conditions, 'Ready')?.reason === progressing.reason : blocks;
  return isBlocked ? progressing : undefined;
}
