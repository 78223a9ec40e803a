/** Plans the next step in the verification of a RaftSnapshot's archive. */

import { isProduct } from '../../../api/external.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { VerificationMode } from '../../../api/verification.ts';
import type { Live } from '../../../kube/objects.ts';
import { isOfOriginal } from '../../resources/backups/archive-ownership.ts';
import { expiries, readJob, remedy } from '../../resources/jobs/job-state.ts';
import { VERIFY } from '../../resources/labels.ts';
import { storeFor } from '../../resources/stores/store-readiness.ts';
import { warning } from '../../runtime/event-words.ts';
import { withoutJobs, withoutRestore } from './verification-jobs.ts';
import { hasArchive, markAbandoned, markWanted } from './verification-status.ts';
import type { VerificationAction, VerificationObserved, VerificationPlan } from './verification-types.ts';
import { planReading } from './verify-by-reading.ts';
import { planRestoreTest } from './verify-by-restore.ts';
import { planChangesVerification } from './verify-changes.ts';

/** The ways to verify an archive that a user can ask for. */
const modes: readonly VerificationMode[] = ['Checksum', 'Restore'];
const knownModes = modes.join(' or ');

export function planVerification(observed: VerificationObserved, now: Date): VerificationPlan {
  const { snapshot, store } = observed;
  const { storeName } = snapshot.spec;
  const running = snapshot.status?.verification?.running;
  if (!hasArchive(snapshot)) return { actions: planRemovals(observed) };
  if (!running) return planRequested(observed, now);
  const { failure } = running;
  const found = storeFor('read', store, { ...snapshot.metadata, name: storeName });
  if (found.reason === 'StoreNotFound') return planAbandoned(observed, found.message, now);
  const answered = failure?.needsYou && planAnswer(observed, running.mode, failure.message, now);
  if (answered) return answered;
  const ofChanges = planChangesVerification(observed, found.store, running, now);
  if (ofChanges) return ofChanges;
  // The Job itself starts a server of Vault, Nomad or Consul.
  const needsCluster = running.mode === 'Restore' && !isProduct(snapshot.status?.engine);
  return (needsCluster ? planRestoreTest : planReading)(observed, found.store, running, now);
}

function planAbandoned(observed: VerificationObserved, why: string, now: Date): VerificationPlan {
  const event = warning('ProofAbandoned', 'Prove', `the archive cannot be verified: ${why}`);
  const status = { kind: 'status', status: markAbandoned(observed.snapshot, why, now) } as const;
  return { actions: [status, { kind: 'event', event }, ...planRemovals(observed)] };
}

/**
 * A person answers a verification that cannot run: by a new request, since the next try may be hours away, or by no
 * longer asking for it.
 */
function planAnswer(
  observed: VerificationObserved,
  mode: VerificationMode,
  cause: string,
  now: Date,
): VerificationPlan | undefined {
  const { snapshot, policy } = observed;
  const request = requestOf(snapshot);
  if (request?.mode === mode)
    return { actions: [{ kind: 'status', status: markWanted(snapshot, mode, now, request.text) }] };
  const isWanted = [policy?.spec.verification?.mode, modeOf(snapshot.metadata.annotations?.[VERIFY])].includes(mode);
  return isWanted ? undefined : planAbandoned(observed, cause, now);
}

/** No verification is running: starts one if a user has asked for it. */
function planRequested(observed: VerificationObserved, now: Date): VerificationPlan {
  const { snapshot, jobs } = observed;
  const request = isOfOriginal(snapshot) ? undefined : requestOf(snapshot);
  // An operator that was stopped right after the verdict has left the restored cluster.
  if (!request) return { actions: [...expiries(jobs, now), ...helpNoting(observed, now), ...withoutRestore(observed)] };
  if (request.mode)
    return { actions: [{ kind: 'status', status: markWanted(snapshot, request.mode, now, request.text) }] };
  const { status } = snapshot;
  const verification = { ...status?.verification, request: request.text };
  const text = `the annotation raftsman.dev/verify must begin with ${knownModes}, not with "${request.text}"`;
  return {
    actions: [
      { kind: 'status', status: { ...status, verification } },
      { kind: 'event', event: warning('UnknownProof', 'Prove', text) },
    ],
  };
}

/** The Job that notes a restore test in the store runs after the verdict. */
const helpNoting = ({ jobs, pods, refusedPods }: VerificationObserved, now: Date) =>
  jobs.flatMap((job) => remedy(job, readJob(job, pods, now, refusedPods), undefined));

function planRemovals(observed: VerificationObserved): VerificationAction[] {
  return [...withoutJobs(observed), ...withoutRestore(observed)];
}

interface Request {
  /** As it was written, cut to what the status can hold. */
  readonly text: string;
  /** Undefined: its first word is no known mode. */
  readonly mode: VerificationMode | undefined;
}

/**
 * The verification that a user asks for by an annotation, unless it was already made. Each new value of the annotation
 * is a new request.
 */
function requestOf({ metadata, status }: Live<RaftSnapshot>): Request | undefined {
  const text = metadata.annotations?.[VERIFY]?.trim().slice(0, 253);
  if (!text || text === status?.verification?.request) return undefined;
  return { text, mode: modeOf(text) };
}

function modeOf(annotation = ''): VerificationMode | undefined {
  const [word = ''] = annotation
    .trim()
    .toLowerCase()
    .split(/[^a-z]/);
  return modes.find((mode) => mode.toLowerCase() === word);
}
