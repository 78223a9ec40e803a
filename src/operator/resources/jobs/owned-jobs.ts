/**
 * Jobs do the work of snapshots, restores and proofs, and each Job runs once. The controllers of these objects find
 * their Jobs here, and have their plans carried out here. What to do is decided by the pure plan of each kind.
 */
import type { RunStatus } from '../../../api/scheduled.ts';
import { type JobProgress, parseProgress } from '../../../archives/contract/job-result.ts';
import { progressPort } from '../../../engines/member-containers.ts';
import type { EventInput } from '../../../kube/contract.ts';
import { isNotFound } from '../../../kube/errors.ts';
import { type Job, jobs, type Pod, pods } from '../../../kube/kinds.ts';
import { controllerOf, type Key, type KubeObject, keyOf, type Live, refOf } from '../../../kube/objects.ts';
import { carryOut, type Plan } from '../../runtime/carry-out.ts';
import { Polls } from '../../runtime/polls.ts';
import { Refusals } from '../../runtime/refusals.ts';
import type { ReconcileContext, ReconcileResult } from '../../runtime/runtime-types.ts';
import { deleteCascading } from '../../runtime/writes.ts';
import type { Dependencies } from '../dependencies.ts';
import { createJob } from '../scheduling/claim-node.ts';
import { PodRefusals, withoutPods } from '../scheduling/refused-pods.ts';
import { type JobAction, type JobsObserved, lookAgainMs, readVerb } from './job-state.ts';
import { deleteLeftWork } from './left-work.ts';

/** How often a running Job is asked. Its progress changes a status at most this often. */
const EVERY_MS = 2_000;
const TIMEOUT_MS = 1_500;

/** What plans of all kinds can do. An event is on the owner, unless `on` names another object. */
export type OwnerAction = JobAction | { readonly kind: 'event'; readonly event: EventInput; readonly on?: Live };

const ownerActions: readonly string[] = [
  'createJob',
  'deleteJob',
  'endPod',
  'expireJob',
  'event',
] satisfies OwnerAction['kind'][];

const isOwnerAction = (action: { readonly kind: string }): action is OwnerAction => ownerActions.includes(action.kind);

interface Owner extends KubeObject {
  readonly status?: RunStatus;
}

interface Options<T extends Owner> {
  /** The name of the controller, which is woken by changes that no watch reports. */
  readonly controller: string;
  /** The index by which the Jobs of an object and their pods are found. */
  readonly index: 'snapshot' | 'restore' | 'proof';
  /** The names that the Jobs of an object may have. A Job that was created a moment ago is found by its name. */
  readonly names: readonly ((owner: string) => string)[];
  /** Whether the object needs no Job any more. */
  isDone(owner: Live<T>): boolean;
}

export class OwnedJobs<T extends Owner> {
  readonly #deps: Dependencies;
  readonly #options: Options<T>;
  readonly #progress: Polls<JobProgress>;
  readonly #refusals: Refusals;
  readonly #refusedPods: PodRefusals;

  constructor(deps: Dependencies, options: Options<T>) {
    const { controller } = options;
    this.#deps = deps;
    this.#options = options;
    this.#progress = new Polls({
      clock: deps.clock,
      everyMs: () => EVERY_MS,
      timeoutMs: TIMEOUT_MS,
      concurrency: 32,
      wake: (key) => deps.manager.enqueue(controller, key),
    });
    this.#refusals = new Refusals(deps.clock);
    this.#refusedPods = new PodRefusals(deps, controller);
  }

  /** What plans are told about the Jobs of an object. */
  of(owner: Live<T>): JobsObserved {
    const { views, settings } = this.#deps;
    const { index, names, isDone } = this.#options;
    const key = keyOf(owner);
    const { namespace, name } = refOf(key);
    const keys = new Set([
      ...views.jobs.cache.byIndex(index, key).map((job) => keyOf(job)),
      ...names.map((nameOf) => keyOf({ namespace, name: nameOf(name) })),
    ]);
    const own = [...keys]
      .flatMap((each) => views.jobs.get(each) ?? [])
      .filter((job) => controllerOf(job)?.uid === owner.metadata.uid);
    const theirPods = views.pods.byIndex(index, key);
    // Notes are written beside an archive after the work on it has ended.
    const needed = isDone(owner) ? own.filter((job) => readVerb(job) === 'note') : own;
    const lacking = withoutPods(needed, theirPods, owner.status?.completionTime !== undefined);
    return {
      jobs: own,
      pods: theirPods,
      refusedPods: this.#refusedPods.of(key, lacking, theirPods),
      ...this.#refusals.of(key),
      settings,
    };
  }

  /**
   * Asks these pods of an object how far they are, from now on, and no others. Returns the last answer of the slowest
   * one.
   */
  progress(key: Key, asked: readonly Live<Pod>[]): JobProgress | undefined {
    this.#progress.ask(
      key,
      asked.flatMap(({ metadata: { name }, status }) => {
        const ip = status?.podIP;
        if (ip === undefined) return [];
        const url = `http://${ip.includes(':') ? `[${ip}]` : ip}:${progressPort}/progress`;
        return [{ id: name, of: `${name} ${ip}`, ask: (signal) => this.#askProgress(url, signal) }];
      }),
    );
    const answers = [...this.#progress.answers(key).values()].flatMap(({ value }) => value ?? []);
    return answers.sort((a, b) => (a.percent ?? 0) - (b.percent ?? 0))[0];
  }

  /** An invalid answer counts as none, since progress is only for display. */
  async #askProgress(url: string, signal: AbortSignal): Promise<JobProgress> {
    const progress = parseProgress(await this.#deps.fetchProgress(url, signal));
    if (!progress) throw new Error('the answer is no progress');
    return progress;
  }

  /**
   * Carries out a plan for an object. `perform` does what only this kind does, and resolves to the object as it then
   * is.
   */
  async carryOut<A extends { readonly kind: string }>(
    owner: Live<T>,
    { actions, requeueAfterMs }: Plan<A | OwnerAction>,
    { now, signal }: ReconcileContext,
    perform: (action: A, current: Live<T>) => Promise<Live<T>>,
  ): Promise<ReconcileResult> {
    const { index, names, isDone } = this.#options;
    const key = keyOf(owner);
    const { name } = owner.metadata;
    let current = owner;
    try {
      await deleteLeftWork(this.#deps, index, key, [`${name}-`, ...names.map((nameOf) => nameOf(name))], signal);
      await carryOut(actions, async (action) => {
        if (isOwnerAction(action)) await actForOwner(this.#deps, current, action, signal);
        else current = await perform(action, current);
      });
    } catch (error) {
      return this.#refusals.note(key, error);
    }
    if (isDone(current) || actions.some(({ kind }) => kind.startsWith('create'))) this.#refusals.forget(key);
    return { requeueAfterMs: lookAgainMs(requeueAfterMs, this.#deps.views.pods.byIndex(index, key), new Date(now)) };
  }

  forget(key: Key): void {
    this.#progress.ask(key, []);
    this.#refusals.forget(key);
    this.#refusedPods.of(key, []);
  }

  close(): void {
    this.#progress.close();
    this.#refusedPods.close();
  }
}

/** `owner`: the object that the Job or the event belongs to. */
export async function actForOwner(
  deps: Dependencies,
  owner: Live,
  action: OwnerAction,
  signal: AbortSignal,
): Promise<void> {
  const { client, events, views } = deps;
  const { namespace = '' } = owner.metadata;
  switch (action.kind) {
    case 'event':
      events.record(action.on ?? owner, action.event);
      return;
    case 'createJob':
      return createJob(deps, owner, action.job, signal);
    case 'deleteJob':
      return deleteCascading(client, jobs, { namespace, name: action.name }, action.uid, signal);
    case 'endPod':
      return deleteCascading(client, pods, { namespace, name: action.name }, action.uid, signal);
    case 'expireJob': {
      const { name, seconds, activeSeconds } = action;
      const limit: Job['spec'] = activeSeconds === undefined ? {} : { activeDeadlineSeconds: activeSeconds };
      try {
        const ref = { namespace, name };
        views.jobs.wrote(
          await client.patch(jobs, ref, { spec: { ttlSecondsAfterFinished: seconds, ...limit } satisfies Job['spec'] }),
        );
      } catch (error) {
        // It makes no difference if the Job is already deleted.
        if (!isNotFound(error)) throw error;
      }
    }
  }
}
