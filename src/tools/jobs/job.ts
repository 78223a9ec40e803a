/** What the file of a verb gets from the command, and how it opens its stores. */
import type { JobRequest, Verb } from '../../archives/contract/job-requests.ts';
import type { JobResult } from '../../archives/contract/job-result.ts';
import type { Keys } from '../../archives/format/types.ts';
import type { openStore } from '../../archives/stores/open-store.ts';
import type { Store } from '../../archives/stores/store.ts';
import type { Log } from '../../base/log.ts';
import { DAY_MS } from '../../base/time-units.ts';
import type { Env } from './command-io.ts';
import type { Tracker } from './job-report.ts';
import { keysFrom, storeFrom } from './store-from-env.ts';

export interface Job<Request = JobRequest> {
  readonly request: Request;
  readonly env: Env;
  readonly open: typeof openStore;
  readonly tracker: Tracker;
  readonly signal: AbortSignal;
  readonly log: Log;
}

export type JobOf<Chosen extends Verb> = Job<JobRequest<Chosen>>;

/** A failure in the pod of a member. The operator reads it as that member's last line, and not as a `JobFailure`. */
export interface FailureWithVerdict {
  readonly verdict: string;
}

/** Each file in `verbs` exports one, as `run`. */
export type RunVerb<Chosen extends Verb> = (job: JobOf<Chosen>) => Promise<JobResult<Chosen> | FailureWithVerdict>;

/** The request cannot be carried out as it is. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'JOB_USAGE';
}

/** One archive in an open store. */
export interface ArchiveWork {
  readonly store: Store;
  readonly key: string;
  /** For archives that are encrypted. */
  readonly keys?: Keys;
  readonly tracker: Tracker;
  readonly signal: AbortSignal;
  /** Until when a written archive is locked. */
  readonly lockUntil?: Date;
}

/** Opens the store that `job.env` describes. */
export async function withStore<T>(job: Job, use: (work: ArchiveWork) => Promise<T>): Promise<T> {
  const { request, env, tracker, signal } = job;
  const store = storeFrom(env, job.open);
  try {
    return await use({
      store,
      key: 'key' in request ? request.key : '',
      keys: keysFrom(env),
      tracker,
      signal,
      lockUntil: computeLockEnd('lockDays' in request ? request.lockDays : undefined),
    });
  } finally {
    store.close();
  }
}

/**
 * Until when the archive is locked, by the clock of this node. If that is wrong, the store refuses the request. The
 * API server's clock is never checked that way, and a lock cannot be shortened.
 */
function computeLockEnd(days: number | undefined): Date | undefined {
  return days === undefined ? undefined : new Date(Math.ceil(Date.now() / 1000) * 1000 + days * DAY_MS);
}
