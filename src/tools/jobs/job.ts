/** What the file of a verb gets from the command, and how it opens its stores. */
import { engineTypes } from '../../api/engine.ts';
import { products } from '../../api/external.ts';
import type { JobOutcome } from '../../archives/contract/job-result.ts';
import type { Keys } from '../../archives/format/types.ts';
import type { openStore } from '../../archives/stores/open-store.ts';
import type { Store } from '../../archives/stores/store.ts';
import type { Log } from '../../base/log.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { unknownEngine } from '../../engines/engine.ts';
import type { Env } from './command-io.ts';
import type { JobFlags } from './job-flags.ts';
import type { Tracker } from './job-report.ts';
import { keysFrom, storeFrom } from './store-from-env.ts';

export interface Job {
  /** Checked by the verb's row. */
  readonly given: JobFlags;
  readonly env: Env;
  readonly open: typeof openStore;
  readonly tracker: Tracker;
  readonly signal: AbortSignal;
  readonly log: Log;
}

/** A failure in the pod of a member. The operator reads it as that member's last line, and not as a `JobOutcome`. */
export interface FailureWithVerdict {
  readonly verdict: string;
}

/** Each file in `verbs` exports one, as `run`. */
export type RunVerb = (job: Job) => Promise<JobOutcome | FailureWithVerdict>;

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
  const { given, env, tracker, signal } = job;
  const store = storeFrom(env, job.open);
  try {
    return await use({
      store,
      key: given.key ?? '',
      keys: keysFrom(env),
      tracker,
      signal,
      lockUntil: computeLockEnd(given),
    });
  } finally {
    store.close();
  }
}

/** Throws `ENGINE_UNKNOWN` unless `--engine` names an engine or a product. */
export function parseEngine({ engine = 'Embedded' }: JobFlags): string {
  const engines: readonly string[] = [...engineTypes, ...products];
  if (!engines.includes(engine)) throw unknownEngine(engine, engines);
  return engine;
}

/**
 * Until when the archive is locked, by the clock of this node. If that is wrong, the store refuses the request. The
 * API server's clock is never checked that way, and a lock cannot be shortened.
 */
function computeLockEnd({ 'lock-days': days }: JobFlags): Date | undefined {
  return days === undefined ? undefined : new Date(Math.ceil(Date.now() / 1000) * 1000 + Number(days) * DAY_MS);
}
