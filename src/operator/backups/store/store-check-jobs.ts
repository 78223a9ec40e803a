/**
 * Checks stores that only pods can check, by Jobs: one when the store or an object that it names changes, and then
 * seldom.
 */

import { findCondition } from '../../../api/conditions.ts';
import { locationOf, type RaftSnapshotStore } from '../../../api/store.ts';
import type { RecentQuestion } from '../../../archives/stores/compare-listing.ts';
import { jobs } from '../../../kube/kinds.ts';
import { controllerOf, type Key, keyOf, type Live, refOf } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { readJob, remedy, withCure } from '../../resources/jobs/job-state.ts';
import { actForOwner } from '../../resources/jobs/owned-jobs.ts';
import { createJob } from '../../resources/scheduling/claim-node.ts';
import { PodRefusals, withoutPods } from '../../resources/scheduling/refused-pods.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';
import type { ReconcileContext, ReconcileResult } from '../../runtime/runtime-types.ts';
import { deleteCascading } from '../../runtime/writes.ts';
import { planSearch } from './earlier-search.ts';
import { awaitedSince } from './existing-archives.ts';
import type { StoreTotals } from './own-archives.ts';
import { checkJob, checkName, needsTrial, readCheck } from './store-check.ts';
import { notesOn } from './store-look.ts';
import { countFailures, jobPace, type KeyQuestion, nextLookMs, type StoreFinding, type Volume } from './store-plan.ts';
import type { StoreWaiters } from './waiting-for-store.ts';

/** How often to look while a Job runs: its pods have no watch here. */
const JOB_POLL_MS = 2_000;

/** The outcome of a check, and when the next one is due. */
export interface Looked {
  readonly finding: StoreFinding;
  readonly failures: number;
  readonly afterMs: number;
}

interface LookedByJob extends Looked {
  /** The name of the Job. It depends on what the Job has checked. */
  readonly of: string;
  /** The volume at that time, if it is known. */
  readonly volume?: Volume;
  /** On the monotonic clock. */
  readonly dueAt: number;
}

export type Report = (
  store: Live<RaftSnapshotStore>,
  finding: StoreFinding,
  afterMs: number,
  context: ReconcileContext,
) => Promise<void>;

/** The volume and the certificates that a Job would use now. If they change, the store is checked again. */
export interface JobInputs {
  readonly volume?: Volume;
  readonly trust?: string;
  /** Only for a Job that is created now. */
  readonly recent?: RecentQuestion | undefined;
  readonly keyQuestion?: KeyQuestion | undefined;
}

export class StoreCheckJobs {
  readonly #deps: Dependencies;
  readonly #waiters: StoreWaiters;
  readonly #totals: StoreTotals;
  readonly #report: Report;
  readonly #refusedPods: PodRefusals;
  readonly #looked = new Map<Key, LookedByJob>();
  /** Stores that were doubted after their last Job was created. That Job may have looked too early. */
  readonly #stale = new Set<Key>();

  constructor(deps: Dependencies, controller: string, waiters: StoreWaiters, totals: StoreTotals, report: Report) {
    this.#deps = deps;
    this.#waiters = waiters;
    this.#totals = totals;
    this.#report = report;
    this.#refusedPods = new PodRefusals(deps, controller);
  }

  async reconcile(
    key: Key,
    store: Live<RaftSnapshotStore>,
    context: ReconcileContext,
    { volume, trust = '', recent, keyQuestion }: JobInputs,
  ): Promise<ReconcileResult> {
    const { client, views, clock, settings } = this.#deps;
    const of = checkName(store, trust);
    const ref = { namespace: refOf(key).namespace ?? '', name: of };
    const before = this.#looked.get(key) ?? this.#remembered(store, of);
    if (before) this.#looked.set(key, before);
    const known = before?.of === of ? before : undefined;
    const conclude = async (finding: StoreFinding): Promise<ReconcileResult> => {
      const failures = countFailures(finding, known?.failures);
      const afterMs = nextLookMs(jobPace, failures, this.#waiters.findNewest(key) !== '');
      this.#looked.set(key, { finding, failures, afterMs, of, volume, dueAt: clock.monotonic() + afterMs });
      await this.#report(store, finding, afterMs, context);
      return { requeueAfterMs: this.#stale.has(key) ? JOB_POLL_MS : afterMs };
    };
    const job = views.jobs.get(keyOf(ref));
    if (!job) {
      this.#refusedPods.of(key, []);
      const waitMs = this.#stale.has(key) ? 0 : this.#waitMs(known, volume);
      const awaited = known && known.finding.kind !== 'ready' && this.#waiters.isNewly(key);
      if (known && waitMs > 0 && !awaited) {
        // The report on a working store also depends on which fields of its spec this operator knows.
        if (known.finding.kind === 'ready') await this.#report(store, known.finding, known.afterMs, context);
        return { requeueAfterMs: waitMs };
      }
      this.#stale.delete(key);
      this.#totals.noteCountStart(key, store);
      try {
        const wanted = checkJob(store, of, settings, views.snapshots.byIndex('store', key), recent, keyQuestion);
        await createJob(this.#deps, store, wanted, context.signal);
      } catch (error) {
        if (!isApiRefusal(error)) throw error;
        const message = `Kubernetes refuses the Job that would check ${locationOf(store)}: ${withCure(messageOf(error), store.metadata.name)}`;
        return conclude({ kind: 'unseen', message });
      }
      return { requeueAfterMs: JOB_POLL_MS };
    }
    const pods = views.pods.list().filter((pod) => controllerOf(pod)?.uid === job.metadata.uid);
    const refused = this.#refusedPods.of(key, withoutPods([job], pods), pods);
    const state = readJob(job, pods, new Date(context.now), refused);
    const found = readCheck(job, state, locationOf(store));
    if (found?.kind === 'checking') {
      for (const action of remedy(job, state, checkJob(store, of, settings)))
        await actForOwner(this.#deps, store, action, context.signal);
      // The last result stands until there is a new one.
      if (!known) await this.#report(store, found, 0, context);
      return { requeueAfterMs: JOB_POLL_MS };
    }
    if (!found) this.markStale(key);
    const result = found
      ? await conclude(found.kind === 'ready' ? { ...found, notes: [...found.notes, ...notesOn(store)] } : found)
      : { requeueAfterMs: JOB_POLL_MS };
    await deleteCascading(client, jobs, ref, job.metadata.uid);
    views.jobs.gone(keyOf(ref));
    return result;
  }

  /** Makes the next check due at once, or after the one that runs. */
  markStale(key: Key): void {
    this.#stale.add(key);
    const known = this.#looked.get(key);
    if (known) this.#looked.set(key, { ...known, dueAt: 0 });
  }

  /** Forgets the results for a store that needs no Job, or not now. */
  leave(key: Key): void {
    this.#looked.delete(key);
    this.#stale.delete(key);
  }

  forget(key: Key): void {
    this.leave(key);
    this.#refusedPods.of(key, []);
  }

  close(): void {
    this.#refusedPods.close();
  }

  /** Milliseconds until the next check is due. */
  #waitMs(known: LookedByJob | undefined, volume: Volume | undefined): number {
    if (known?.volume && volume && isAnother(known.volume, volume, known.finding.kind === 'ready')) return 0;
    return (known?.dueAt ?? 0) - this.#deps.clock.monotonic();
  }

  /**
   * After a restart, the status tells what was found last, so that not all working stores are checked again at once.
   */
  #remembered(store: Live<RaftSnapshotStore>, of: string): LookedByJob | undefined {
    const ready = findCondition(store.status?.conditions, 'Ready');
    if (ready?.status !== 'True' || ready.observedGeneration !== store.metadata.generation) return undefined;
    const { left, request } = planSearch(store).earlierSearch ?? {};
    if (needsTrial(store, of) || (awaitedSince(store) && (left || request))) return undefined;
    const { clock } = this.#deps;
    const finding = { kind: 'ready', location: locationOf(store), notes: notesOn(store) } as const;
    // Each store keeps its own times, so that an operator that restarts often still gets to look.
    const ageMs = Math.abs(clock.now() - Date.parse(ready.lastTransitionTime));
    const afterMs = jobPace.working - (ageMs % jobPace.working);
    return { finding, failures: 0, afterMs, of, dueAt: clock.monotonic() + afterMs };
  }
}

/** Another volume is checked at once, and so is a volume that did not work and has grown. */
function isAnother(before: Volume, after: Volume, worked: boolean): boolean {
  return before.uid !== after.uid || (!worked && before.size !== after.size);
}
