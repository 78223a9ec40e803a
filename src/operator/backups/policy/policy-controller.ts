/** Reconciles policies: carries out their plan (policy-plan.ts). Each kind of policy has its own controller. */
import { type AnyCluster, hibernates, isExternal, type RaftCluster } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { RunStatus, ScheduledPolicy, ScheduledRun } from '../../../api/scheduled.ts';
import { isAlreadyExists } from '../../../kube/errors.ts';
import {
  type Key,
  type KubeObject,
  keyOf,
  type Live,
  type Manifest,
  type ResourceType,
  refOf,
} from '../../../kube/objects.ts';
import { byLabel, type Dependencies, type Selections, selections } from '../../resources/dependencies.ts';
import { POLICY } from '../../resources/labels.ts';
import { notFound } from '../../resources/words/not-found.ts';
import { carryOut } from '../../runtime/carry-out.ts';
import type { Latest } from '../../runtime/latest.ts';
import { isApiRefusal, Refusals } from '../../runtime/refusals.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../../runtime/runtime-types.ts';
import { deleteCascading, writeStatus } from '../../runtime/writes.ts';
import { planPolicy } from './policy-plan.ts';
import { hasSlept, no, type PolicyVerdict, yes } from './policy-status.ts';
import type { PolicyAction, PolicyObserved, PolicyPlan, RunKind } from './policy-types.ts';
import { Steadiness } from './steadiness.ts';

export interface PolicyControllerOptions<P extends ScheduledPolicy, R extends ScheduledRun> {
  /** Of the controller, for logs and metrics. */
  readonly name: string;
  readonly runs: RunKind<P, R>;
  readonly policyType: ResourceType<P>;
  readonly policies: Latest<P>;
  readonly runType: ResourceType<R>;
  /** With an index `policy`. */
  readonly made: Latest<R>;
  look(
    policy: Live<P>,
    made: readonly Live<R>[],
  ): Pick<
    PolicyObserved<P, R>,
    | 'obstacle'
    | 'ofCluster'
    | 'needed'
    | 'shared'
    | 'full'
    | 'copies'
    | 'restoredClusterId'
    | 'searchesSince'
    | 'mayLackData'
    | 'isAwaited'
    | 'restoreTimes'
    | 'space'
    | 'counted'
    | 'followed'
  >;
  /**
   * Called before a run is deleted, so that what belongs to the run is deleted too. Resolves to the run if another
   * controller deletes it.
   */
  hold?(run: Live<R>): Promise<Live<R> | undefined>;
  /** The queue in which runs wait for those of other policies. */
  readonly queue?: {
    /** How long the run that is due must let others go first, in milliseconds; undefined if it can begin. */
    wait(policy: Live<P>, run: Manifest, scheduled: Date): number | undefined;
    /** No run of this policy is due. */
    leave(policy: Key): void;
  };
  /** Beside the policies and their runs. */
  readonly watches: readonly Watch[];
}

/**
 * Why no run of a policy can be created. `runs`: what they are called. `others`: existing objects, one of which may be
 * meant.
 */
export function findPolicyObstacle(
  policy: ScheduledPolicy,
  cluster: Live<AnyCluster> | undefined,
  runs: string,
  others?: readonly KubeObject[],
): PolicyVerdict | undefined {
  const name = policy.spec.clusterName as string | undefined;
  // The policy has selected clusters by their labels, and CRDs of an older version have dropped the selector.
  if (name === undefined) return no('SpecNotKnown', policy.metadata.unknownFields ?? 'spec.clusterName is missing');
  if (!cluster || cluster.metadata.deletionTimestamp !== undefined) {
    const message = notFound('RaftCluster', { ...policy.metadata, name }, others);
    return no('ClusterNotFound', `spec.clusterName: ${message}: ${runs} continue once it exists`);
  }
  if (hibernates(cluster))
    return yes(
      'ClusterHibernated',
      `RaftCluster "${name}" hibernates (spec.replicas is 0): ${runs} continue once it wakes`,
    );
  if (!cluster.status?.formed) return no('ClusterNotReady', notFormed(cluster, runs));
  if (hasSlept(policy) && !isTrue(cluster.status.conditions, 'Available'))
    return yes('ClusterWakes', `RaftCluster "${name}" wakes: ${runs} continue once its members serve`);
  return undefined;
}

function notFormed(cluster: Live<AnyCluster>, runs: string): string {
  const { name } = cluster.metadata;
  return isExternal(cluster)
    ? `the members of RaftCluster "${name}" have not answered yet: ${runs} continue once they have`
    : `RaftCluster "${name}" is still being started or restored: ${runs} continue after that`;
}

/** Wakes the policies of a cluster when it is created or deleted, has formed, hibernates, wakes or serves again. */
export function clusterWatch<P extends ScheduledPolicy>(
  kind: ResourceType<RaftCluster>,
  selector: Selections['own'],
  policies: Latest<P>,
): Watch {
  return watch({
    kind,
    selector,
    keys: (cluster) => policies.cache.byIndex('cluster', keyOf(cluster)).map((policy) => keyOf(policy)),
    changed: (before, after) =>
      before.status?.formed !== after.status?.formed ||
      (before.spec.replicas === 0) !== (after.spec.replicas === 0) ||
      isTrue(before.status?.conditions, 'Available') !== isTrue(after.status?.conditions, 'Available') ||
      before.metadata.deletionTimestamp !== after.metadata.deletionTimestamp,
  });
}

export function policyController<P extends ScheduledPolicy, R extends ScheduledRun>(
  deps: Dependencies,
  options: PolicyControllerOptions<P, R>,
): ControllerDefinition<P> {
  const { client } = deps;
  const { own } = selections(deps.namespace);
  const { name, runs, policyType, policies, runType, made, queue } = options;
  const reportedLate = new Map<Key, number>();
  const refusals = {
    run: new Refusals(deps.clock),
    copy: new Refusals(deps.clock),
    deletion: new Refusals(deps.clock),
  };
  const steadiness = new Steadiness(deps.clock, client);

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const policy = policies.get(key);
    if (!policy) {
      reportedLate.delete(key);
      for (const each of Object.values(refusals)) each.forget(key);
      queue?.leave(key);
      // The policy is deleted. Its runs stay, but no longer because of its retention.
      for (const run of made.byIndex('policy', key))
        if (runs.shown?.keptFor(run) !== undefined) await tell(run, undefined);
      return {};
    }
    const theirs = made.byIndex('policy', key);
    const observed: PolicyObserved<P, R> = {
      policy,
      runs: theirs,
      ...options.look(policy, theirs),
      reportedLate: reportedLate.get(key),
      isClockUncertain: steadiness.isUncertain(context.log),
      refused: {
        run: refusals.run.of(key).refused,
        copy: refusals.copy.of(key).refused,
        deletion: refusals.deletion.of(key).refused,
      },
    };
    const plan = inTurn(key, observed, new Date(context.now));
    const waitsMs = await carryOutPlan(key, policy, plan.actions, context);
    if (plan.requeueAfterMs !== undefined) waitsMs.push(plan.requeueAfterMs);
    return waitsMs.length === 0 ? {} : { requeueAfterMs: Math.min(...waitsMs) };
  }

  /** The plan, in which a run that is due takes its place in the queue. */
  function inTurn(key: Key, observed: PolicyObserved<P, R>, now: Date): PolicyPlan {
    if (!queue) return planPolicy(runs, observed, now);
    let isDue = false;
    const waitOf = (run: Manifest, scheduled: Date): number | undefined => {
      isDue = true;
      return queue.wait(observed.policy, run, scheduled);
    };
    const plan = planPolicy(runs, { ...observed, waitOf }, now);
    if (!isDue) queue.leave(key);
    return plan;
  }

  /**
   * Returns how soon to try again what Kubernetes has refused, in milliseconds. It holds up only what depends on it.
   */
  async function carryOutPlan(
    key: Key,
    policy: Live<P>,
    actions: readonly PolicyAction[],
    context: ReconcileContext,
  ): Promise<number[]> {
    const refused = new Map<PolicyAction, unknown>();
    let isWhole = true;
    try {
      await carryOut(actions, async (action) => {
        try {
          await act(key, policy, action, context);
        } catch (error) {
          const part = partOf(action);
          if (part === undefined || !isApiRefusal(error)) throw error;
          refused.set(action, error);
          if (part === 'run') throw new RunRefusedError();
        }
      });
    } catch (error) {
      if (!(error instanceof RunRefusedError)) throw error;
      isWhole = false;
    }
    return parts.flatMap((part) => {
      // The first in the plan's order: another one would change the status, and each change causes another try.
      const first = actions.find((action) => partOf(action) === part && refused.has(action));
      if (first === undefined) {
        if (isWhole) refusals[part].forget(key);
        return [];
      }
      const sinceMs = part === 'run' ? refusedMs(policy, context.now) : 0;
      return refusals[part].note(key, refused.get(first), sinceMs).requeueAfterMs;
    });
  }

  async function act(
    key: Key,
    policy: Live<P>,
    action: PolicyAction,
    { log, signal }: ReconcileContext,
  ): Promise<unknown> {
    const { namespace } = refOf(key);
    const runOf = ({ name: run, uid }: { readonly name: string; readonly uid: string }) => {
      const there = made.get(keyOf({ namespace, name: run }));
      return there?.metadata.uid === uid ? there : undefined;
    };
    switch (action.kind) {
      case 'create':
      case 'copy':
        try {
          made.wrote(await client.create<R>(runType, action.run as unknown as R));
          log.info(`${action.kind === 'copy' ? 'copy' : 'run'} scheduled`, {
            policy: key,
            run: action.run.metadata.name,
          });
        } catch (error) {
          // The name of a run says when it was due, and that of a copy what it copies: one that exists was created
          // before.
          if (!isAlreadyExists(error)) throw error;
        }
        return undefined;
      case 'prove':
        return writeStatus(client, runType, made, action.run as Live<R>, action.status);
      case 'delete': {
        const run = runOf(action);
        const marked = run && (await options.hold?.(run));
        if (marked) made.wrote(marked);
        else await deleteCascading(client, runType, { namespace, name: action.name }, action.uid, signal);
        return log.info('run deleted', { policy: key, run: action.name, why: action.why });
      }
      case 'patch': {
        const patch = { ...action.patch, metadata: { ...action.patch.metadata, uid: action.uid } };
        return made.wrote(await client.patch<R>(runType, { namespace, name: action.name }, patch));
      }
      case 'keptFor': {
        const run = runOf(action);
        return run && tell(run, action.keptFor);
      }
      case 'reportedLate':
        return reportedLate.set(key, action.scheduled.getTime());
      case 'status':
        return writeStatus(client, policyType, policies, policy, action.status);
      case 'event':
        return deps.events.record(policy, action.event);
    }
  }

  const tell = (run: Live<R>, keptFor: string | undefined) => {
    const status = { ...run.status, keptFor };
    return writeStatus<RunStatus, R>(client, runType, made, run, status);
  };

  const ofPolicy: Watch = watch({
    kind: runType,
    selector: own,
    keys: byLabel(POLICY),
    changed: (before, after) => stage(before) !== stage(after),
  });
  return {
    name,
    kind: policyType,
    selector: own,
    watches: [ofPolicy, ...options.watches],
    workers: deps.workers,
    followsWallClock: true,
    reconcile,
  };
}

/** Kubernetes refuses the run that is due, and nothing that depends on it is carried out. */
class RunRefusedError extends Error {}

/** The parts of a plan that Kubernetes may refuse without holding up the others. */
const parts = ['run', 'copy', 'deletion'] as const;

function partOf(action: PolicyAction): (typeof parts)[number] | undefined {
  switch (action.kind) {
    case 'create':
      return 'run';
    case 'copy':
      return 'copy';
    case 'delete':
      // The run that is due takes the place of this one.
      return action.why === 'replaced' ? 'run' : 'deletion';
    default:
      return undefined;
  }
}

/** For how long the status has said that runs are refused. */
function refusedMs({ status }: ScheduledPolicy, now: number): number {
  const ready = findCondition(status?.conditions, 'Ready');
  return ready?.reason === 'Refused' ? now - Date.parse(ready.lastTransitionTime) : 0;
}

function stage({ metadata, status }: Live<ScheduledRun>): string {
  const deleting = findCondition(status?.conditions, 'Deleting')?.reason;
  const proven = findCondition(status?.conditions, 'Verified')?.status;
  return [
    metadata.labels?.[POLICY],
    metadata.generation,
    metadata.deletionTimestamp,
    status?.startTime,
    status?.completionTime,
    deleting,
    proven,
  ].join(' ');
}
