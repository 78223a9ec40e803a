import { type Clock, pause, systemClock } from '../base/clock.ts';
import type { Log } from '../base/log.ts';
import type { KubeClient } from './contract.ts';
import { isAbsent, isAlreadyExists, isConflict } from './errors.ts';
import { type Lease, leases } from './kinds.ts';
import { microTime } from './micro-time.ts';
import type { Live } from './objects.ts';

export interface ElectionOptions {
  /** Must not be fenced by this very election. */
  readonly client: KubeClient;
  readonly log: Log;
  readonly clock?: Clock;
  readonly random?: () => number;
  /** Namespace and name of the Lease. */
  readonly namespace: string;
  readonly name: string;
  /**
   * The identity of this candidate: a new one for each process and each start, unless a successor is to take over the
   * Lease (`keep`).
   */
  readonly identity: string;
  /** How long other candidates wait after the last renewal that they saw. Default: 15 000 ms. */
  readonly leaseDurationMs?: number;
  /**
   * How long after the start of its last renewal a leader stops leading. Shorter than the Lease. Default: 10 000 ms.
   */
  readonly renewDeadlineMs?: number;
  /** Time between two tries. Default: 2 000 ms. */
  readonly retryPeriodMs?: number;
  /** Time between two looks while another process holds the Lease. Default: retryPeriodMs. */
  readonly lookPeriodMs?: number;
  /** Written on the Lease, so that others know what it is. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Called at each try that fails, with the holder of the Lease, and the time when it expires unless it is renewed. */
  readonly waiting?: (holder: string, until: Date) => void;
  /**
   * Leaves the Lease as it is at the end, for a successor of the same identity. Other candidates wait until it expires.
   */
  readonly keep?: boolean;
}

export interface Election {
  /** True while no other process can lead. Looks at the clock each time: a process may have slept for a minute. */
  readonly leading: boolean;
  /** Throws NotLeadingError unless `leading`: the fence of a client that writes. */
  assertLeading(): void;
  /**
   * Waits until this process leads, then calls `lead` once. Its signal aborts when `signal` does, or when leadership is
   * lost. Resolves once `lead` has ended and the Lease was given back. Rejects with LeadershipLostError if the Lease
   * was lost (once `lead` has ended), or with what `lead` threw.
   */
  run(signal: AbortSignal, lead: (signal: AbortSignal) => Promise<void>): Promise<void>;
}

export class LeadershipLostError extends Error {
  readonly code: string = 'LEADERSHIP_LOST';
  constructor(lease: string) {
    super(`the lease ${lease} could not be renewed in time: another process may lead now, this one has to end`);
    this.name = 'LeadershipLostError';
  }
}

class NotLeadingError extends Error {
  readonly code: string = 'NOT_LEADING';
  constructor(lease: string) {
    super(`not sent: this process does not hold the lease ${lease}`);
    this.name = 'NotLeadingError';
  }
}

/**
 * Leader election over a Lease. Times of wall clocks are written down for people but never compared. A candidate takes
 * over once the Lease has not changed for the whole of its duration, on the candidate's own forward-only clock. The
 * leader counts from before it sent its last successful renewal, so that its term ends before any other can begin.
 */
export function createElection(options: ElectionOptions): Election {
  const { client, clock = systemClock, random = Math.random, namespace, name, identity, labels, keep } = options;
  const { leaseDurationMs = 15_000, renewDeadlineMs = 10_000, retryPeriodMs = 2_000 } = options;
  const { lookPeriodMs = retryPeriodMs } = options;
  if (!(retryPeriodMs < renewDeadlineMs && renewDeadlineMs < leaseDurationMs)) {
    throw new RangeError('leader election needs retryPeriodMs < renewDeadlineMs < leaseDurationMs');
  }
  const ref = { namespace, name };
  const shown = `${namespace}/${name}`;
  const log = options.log.with({ lease: shown, identity });
  /** The Lease as last seen, and when it was first seen so. */
  let observed: { readonly lease: Live<Lease>; readonly at: number } | undefined;
  /** Until when this process leads, on the forward-only clock. */
  let until = Number.NEGATIVE_INFINITY;
  const leading = (): boolean => clock.monotonic() < until;

  /** For how much longer another process may lead, by the Lease as last seen. */
  const remainingMs = (): number => {
    const { holderIdentity: holder, leaseDurationSeconds = 0 } = observed?.lease.spec ?? {};
    if (observed === undefined || !holder || holder === identity) return 0;
    return observed.at + Math.max(leaseDurationMs, leaseDurationSeconds * 1000) - clock.monotonic();
  };
  const held = (): boolean => remainingMs() > 0;

  const look = async (timeoutMs: number): Promise<void> => {
    const lease = await client.find(leases, ref, { timeoutMs });
    if (lease !== undefined) observe(lease);
    // The Lease was deleted, which its holder may not have noticed yet.
    else if (!held()) observed = undefined;
  };

  const observe = (lease: Live<Lease>): void => {
    if (observed?.lease.metadata.resourceVersion !== lease.metadata.resourceVersion) {
      observed = { lease, at: clock.monotonic() };
    }
  };

  const spec = (holder: string, durationMs: number, before?: Lease['spec']): NonNullable<Lease['spec']> => {
    const now = microTime(clock.now());
    const mine = before?.holderIdentity === identity;
    return {
      holderIdentity: holder,
      leaseDurationSeconds: Math.max(1, Math.ceil(durationMs / 1000)),
      renewTime: now,
      acquireTime: mine && before?.acquireTime !== undefined ? before.acquireTime : now,
      leaseTransitions: (before?.leaseTransitions ?? 0) + (before === undefined || mine ? 0 : 1),
    };
  };

  const write = async (there: Live<Lease> | undefined, content: NonNullable<Lease['spec']>, timeoutMs: number) => {
    const marks = labels === undefined ? {} : { labels: { ...there?.metadata.labels, ...labels } };
    const written =
      there === undefined
        ? await client.create(
            leases,
            { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { ...ref, ...marks }, spec: content },
            { timeoutMs },
          )
        : await client.replace(
            leases,
            { ...there, metadata: { ...there.metadata, ...marks }, spec: { ...there.spec, ...content } },
            { timeoutMs },
          );
    observe(written);
  };

  /** One try to become or stay leader. */
  const attempt = async (timeoutMs: number): Promise<boolean> => {
    // While this process leads, the Lease is as it wrote it last. That saves a request, and a conflict shows if it is
    // otherwise.
    if (!leading() || observed === undefined) await look(timeoutMs);
    if (held()) return false;
    // Taken before the request: however long that takes, other candidates see its result later, and wait for longer.
    const began = clock.monotonic();
    try {
      await write(observed?.lease, spec(identity, leaseDurationMs, observed?.lease.spec), timeoutMs);
    } catch (error) {
      const deleted = isAbsent(error) && observed !== undefined;
      if (!isConflict(error) && !isAlreadyExists(error) && !deleted) throw error;
      // Another process wrote the Lease, or deleted it. This look tells the next try.
      await look(timeoutMs);
      if (deleted || observed?.lease.spec?.holderIdentity !== identity) until = Number.NEGATIVE_INFINITY;
      return false;
    }
    until = began + renewDeadlineMs;
    return leading();
  };

  const tryOnce = async (timeoutMs: number): Promise<boolean> => {
    try {
      return await attempt(timeoutMs);
    } catch (error) {
      log.warn('lease could not be reached; trying again', { error });
      return false;
    }
  };

  const release = async (): Promise<void> => {
    if (!leading() || observed === undefined) return;
    until = Number.NEGATIVE_INFINITY;
    try {
      await write(observed.lease, spec('', 1000, observed.lease.spec), renewDeadlineMs);
      log.info('lease given back');
    } catch (error) {
      log.warn('lease could not be given back; others wait until it runs out', { error });
    }
  };

  const run: Election['run'] = async (signal, lead) => {
    while (!(await tryOnce(renewDeadlineMs))) {
      if (signal.aborted) return;
      const leftMs = remainingMs();
      if (leftMs > 0) options.waiting?.(observed?.lease.spec?.holderIdentity ?? '', new Date(clock.now() + leftMs));
      // Out of step, so that candidates do not collide.
      await pause(clock, (leftMs > 0 ? lookPeriodMs : retryPeriodMs) * (1 + random() * 0.2), signal);
      if (signal.aborted) return;
    }
    log.info('leading');
    const term = new AbortController();
    const stop = (): void => term.abort();
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    const ended = new AbortController();
    // A watchdog of its own, which does not wait for an answer from the server.
    const guard = async (): Promise<void> => {
      while (!ended.signal.aborted && leading()) await pause(clock, until - clock.monotonic(), ended.signal);
      if (!ended.signal.aborted) term.abort();
    };
    const renew = async (): Promise<void> => {
      while (!ended.signal.aborted && leading()) {
        await pause(clock, retryPeriodMs, ended.signal);
        if (!ended.signal.aborted && leading()) await tryOnce(Math.max(1, until - clock.monotonic()));
      }
      if (!ended.signal.aborted) term.abort();
    };
    const renewing = Promise.all([guard(), renew()]);
    try {
      await lead(term.signal);
    } finally {
      const kept = leading();
      ended.abort();
      signal.removeEventListener('abort', stop);
      await renewing;
      if (kept && !keep) await release();
      else until = Number.NEGATIVE_INFINITY;
      // Even if `lead` ended well: another process may have led while it did its last work.
      if (!kept) {
        log.error('leadership lost');
        // biome-ignore lint/correctness/noUnsafeFinally: losing the lease is what the caller must know first.
        throw new LeadershipLostError(shown);
      }
    }
  };

  return {
    get leading() {
      return leading();
    },
    assertLeading() {
      if (!leading()) throw new NotLeadingError(shown);
    },
    run,
  };
}
