/** A store with policies, Jobs and reports, for tables of the plan. */
import { CHANGES_ARCHIVED } from '../../../src/api/changes.ts';
import type { AnyCluster } from '../../../src/api/cluster.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { ClusterReport } from '../../../src/archives/contract/follow-report.ts';
import type { FollowedCluster } from '../../../src/archives/contract/job-requests.ts';
import type { Job, Pod } from '../../../src/kube/kinds.ts';
import type { Live, Manifest } from '../../../src/kube/objects.ts';
import { planChanges } from '../../../src/operator/changes/changes-plan.ts';
import type { ChangesObserved, ObservedCluster } from '../../../src/operator/changes/changes-types.ts';
import {
  clusterOf,
  condition,
  formedStatus,
  jobPod,
  meta,
  namespace,
  now,
  policyOf,
  settings,
  snapshotOf,
  storeOf,
} from '../resources/objects.ts';

const MONOTONIC = 1_000_000;
export const ago = (seconds: number): string => timestamp(new Date(now.getTime() - seconds * 1000));

export const policy = (spec: object = {}, name = 'p', more: object = {}) =>
  policyOf({ changes: {}, ...spec }, undefined, { name, uid: `uid-of-${name}`, ...more });

export const cluster = (name = 'c', spec: object = {}, more: Partial<ObservedCluster> = {}): ObservedCluster => ({
  cluster: clusterOf(name, spec, formedStatus),
  hasPods: true,
  missingSecrets: [],
  storeNames: ['s'],
  ...more,
});

export const external = (spec: object, more: Partial<ObservedCluster> = {}) =>
  cluster(
    'c',
    {},
    { cluster: { ...clusterOf('c', {}, formedStatus), spec: { external: spec } } as Live<AnyCluster>, ...more },
  );

export const withClusters = (...all: readonly ObservedCluster[]) => ({
  clusters: new Map(all.map((one) => [one.cluster.metadata.name, one])),
});
export const withStores = (...all: readonly ReturnType<typeof storeOf>[]) => ({
  stores: new Map(all.map((one) => [one.metadata.name, one])),
});

const base = snapshotOf(
  'base',
  {},
  {
    conditions: [condition('Complete', 'True', 'Succeeded')],
    clusterId: 'cafe',
    revision: 1,
    startTime: ago(3605),
    completionTime: ago(3595),
  },
);

export function observe(more: Partial<ChangesObserved> = {}): ChangesObserved {
  return {
    namespace,
    storeName: 's',
    ...withStores(storeOf()),
    ...withClusters(cluster()),
    policies: [policy()],
    restores: [],
    snapshotsOf: () => [base],
    jobs: [],
    pods: [],
    answers: new Map(),
    recorded: new Map(),
    monotonic: MONOTONIC,
    settings,
    ...more,
  };
}

export function report(more: Partial<ClusterReport> = {}): ClusterReport {
  const { atRiskSeconds = 4 } = more;
  return {
    name: 'c',
    state: 'Following',
    clusterId: 'cafe',
    folder: 'default.changes/c/cafe/',
    archivedRevision: 40,
    safeUntil: ago(atRiskSeconds),
    atRiskSeconds,
    anyMomentSince: ago(3600),
    gapCount: 0,
    gaps: [],
    waitingBytes: 0,
    ...more,
  };
}

/** What the plan does, by the kinds of its actions. */
export function plan(observed: ChangesObserved, at = now) {
  const { actions, ...rest } = planChanges(observed, at);
  const written = actions.flatMap((action) => (action.kind === 'status' ? [action] : []));
  const [created] = actions.flatMap((action) => (action.kind === 'createJob' ? [action.job] : []));
  return {
    ...rest,
    actions,
    written,
    created,
    deleted: actions.flatMap((action) => (action.kind === 'deleteJob' ? [action.name] : [])),
    changes: written[0]?.status.changes,
    condition: findCondition(written[0]?.status.conditions, CHANGES_ARCHIVED),
    events: written.flatMap(({ events }) => events.map(({ type, reason }) => `${type} ${reason}`)),
  };
}

interface PodSpec {
  readonly containers: readonly {
    readonly args: readonly string[];
    readonly env: readonly { readonly name: string }[];
  }[];
}

export const readPod = (job: Manifest | undefined): PodSpec =>
  (job!['spec'] as { template: { spec: PodSpec } }).template.spec;

export function readEntries(job: Manifest | undefined): readonly FollowedCluster[] {
  return JSON.parse(readPod(job).containers[0]!.args[2]!).clusters;
}

/** What the pod of a Job does: it has these reports, or none for this reason. */
export type Does = readonly ClusterReport[] | 'podless' | 'unpullable' | 'unasked' | 'silent';

/** With the Job that the plan creates, `seconds` old. */
export function start(
  observed: ChangesObserved,
  does: Does,
  seconds = 100,
  status: Job['status'] = {},
): ChangesObserved {
  const manifest = plan(observed).created!;
  const { name } = manifest.metadata;
  const job = { ...manifest, metadata: meta(name, { ...manifest.metadata, creationTimestamp: ago(seconds) }), status };
  return change({ ...observed, jobs: [...observed.jobs, job as Live<Job>] }, observed.jobs.length, does);
}

/** With another doing of the pod of one Job. */
export function change(observed: ChangesObserved, at: number, does: Does): ChangesObserved {
  const waiting = { reason: 'ErrImagePull', message: 'not found' };
  const unpullable = { phase: 'Pending', containerStatuses: [{ name: 'job', state: { waiting } }] } as Pod['status'];
  const pod = jobPod(observed.jobs[at]!, does === 'unpullable' ? unpullable : { phase: 'Running', podIP: '10.0.0.9' });
  const { name } = pod.metadata;
  const answer =
    typeof does === 'string'
      ? { failures: does === 'silent' ? 2 : 0, error: new Error('no answer within 5000 ms') }
      : { value: { clusters: [...does], now: 0 }, at: observed.monotonic, failures: 0 };
  return {
    ...observed,
    pods: [...observed.pods.filter(({ metadata }) => metadata.name !== name), ...(does === 'podless' ? [] : [pod])],
    answers: new Map([...observed.answers, [name, answer]]),
  };
}

/** With the statuses and the records of its plan, `seconds` later on the monotonic clock. */
export function settle(observed: ChangesObserved, seconds = 0): ChangesObserved {
  const { written, recorded } = plan(observed);
  const policies = observed.policies.map((one) => ({
    ...one,
    status: written.find((action) => action.policy === one)?.status ?? one.status,
  }));
  return { ...observed, policies, recorded, monotonic: observed.monotonic + seconds * 1000 };
}
