/** The status of a RaftSnapshot, as far as it is about verifications. */
import { type Observation, setCondition } from '../../../api/conditions.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { SnapshotVerification, VerificationMode } from '../../../api/verification.ts';
import type { Live } from '../../../kube/objects.ts';
import { isWritten } from '../../resources/backups/restorable.ts';

export const VERIFIED = 'Verified';

export type Running = NonNullable<SnapshotVerification['running']>;

/** Whether the snapshot has an archive that can be proven. */
export function hasArchive(snapshot: Live<RaftSnapshot>): boolean {
  return snapshot.metadata.deletionTimestamp === undefined && isWritten(snapshot);
}

type VerifiedCondition = Omit<Observation, 'type' | 'observedGeneration'>;

function withVerification(
  { metadata, status }: Live<RaftSnapshot>,
  verdict: VerifiedCondition,
  verification: SnapshotVerification,
  now: Date,
): RaftSnapshotStatus {
  const observed = { ...verdict, type: VERIFIED, observedGeneration: metadata.generation };
  const conditions = [...setCondition(status?.conditions, observed, now)];
  return { ...status, conditions, verification };
}

/** The archive is being verified, or about to be. Its snapshot is not deleted meanwhile. */
export function isBeingVerified(
  snapshot: Live<RaftSnapshot>,
  running: Running,
  reason: string,
  message: string,
  now: Date,
): RaftSnapshotStatus {
  const verification = { ...snapshot.status?.verification, running };
  return withVerification(snapshot, { status: 'Unknown', reason, message }, verification, now);
}

/**
 * The status of a snapshot whose verification is wanted from now on. `request`: the annotation that asks for it, if one
 * does.
 */
export function markWanted(
  snapshot: Live<RaftSnapshot>,
  mode: VerificationMode,
  now: Date,
  request?: string,
): RaftSnapshotStatus {
  // Only a result ends the report of a failure.
  const failure = snapshot.status?.verification?.running?.failure;
  const status = isBeingVerified(
    snapshot,
    { mode, since: timestamp(now), ...(failure && { failure }) },
    'Waiting',
    'the archive is about to be verified',
    now,
  );
  return request === undefined ? status : { ...status, verification: { ...status.verification, request } };
}

export function provenGood(
  snapshot: Live<RaftSnapshot>,
  reason: string,
  message: string,
  now: Date,
): RaftSnapshotStatus {
  const { running, restoreSeconds: _, ...proofs } = snapshot.status?.verification ?? {};
  const restoreSeconds = Math.floor((now.getTime() - Date.parse(running?.tried ?? '')) / 1000);
  const good = {
    ...proofs,
    ...(running ? { mode: running.mode } : {}),
    ...(running?.mode === 'Restore' && restoreSeconds > 0 && { restoreSeconds }),
    time: timestamp(now),
  };
  return withVerification(snapshot, { status: 'True', reason, message }, good, now);
}

export function provenBad(
  snapshot: Live<RaftSnapshot>,
  reason: string,
  message: string,
  now: Date,
): RaftSnapshotStatus {
  const { running: _, ...proofs } = snapshot.status?.verification ?? {};
  return withVerification(snapshot, { status: 'False', reason, message }, proofs, now);
}

/** The verification can never have a result, so the previous result counts again. */
export function markAbandoned(snapshot: Live<RaftSnapshot>, why: string, now: Date): RaftSnapshotStatus {
  const { status } = snapshot;
  const { running: _, ...proofs } = status?.verification ?? {};
  if (proofs.time !== undefined) {
    const reason = proofs.mode === 'Checksum' ? 'ChecksumRight' : 'Restored';
    const message = `the archive was good at ${proofs.time}; a later verification had no result: ${why}`;
    return withVerification(snapshot, { status: 'True', reason, message }, proofs, now);
  }
  const conditions = status?.conditions?.filter(({ type }) => type !== VERIFIED);
  return { ...status, conditions, verification: proofs };
}
