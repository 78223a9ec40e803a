/** One line for each snapshot, run, policy and store. Pure. */
import type { RaftCompaction, RaftCompactionPolicy } from '../api/compaction.ts';
import { type Condition, findCondition, isTrue } from '../api/conditions.ts';
import { type AnySnapshotPolicy, isFleet } from '../api/policy.ts';
import type { RaftRecovery } from '../api/recovery.ts';
import { type RaftRestore, targetName } from '../api/restore.ts';
import type { RaftSnapshot } from '../api/snapshot.ts';
import { locationOf, type RaftSnapshotStore } from '../api/store.ts';
import { TAKEN_AT } from '../controllers/labels.ts';
import { namedAs, pluginCommand, spelledOut } from './cluster-state.ts';
import type { Outcome, PolicyRow, RunRow, SnapshotRow, StoreRow } from './shown.ts';
import { spanWords } from './time-words.ts';

export type Run = RaftRestore | RaftRecovery | RaftCompaction | RaftSnapshot;
export type Policy = AnySnapshotPolicy | RaftCompactionPolicy;

export function outcomeOf({ status }: Run): Outcome {
  if (isTrue(status?.conditions, 'Complete')) return 'Succeeded';
  return status?.completionTime === undefined ? 'Running' : 'Failed';
}

export const clusterOf = (run: Run): string => (run.kind === 'RaftRestore' ? targetName(run) : run.spec.clusterName);

const timeOf = ({ metadata, status }: Run): string => status?.completionTime ?? metadata.creationTimestamp ?? '';

export function runRow(run: Run): RunRow {
  const complete = findCondition(run.status?.conditions, 'Complete');
  const outcome = outcomeOf(run);
  const hasPercent = run.kind === 'RaftRestore' || run.kind === 'RaftSnapshot';
  return {
    ...namedAs(run),
    kind: run.kind,
    cluster: clusterOf(run),
    outcome,
    step: spelledOut(complete?.reason ?? 'New'),
    message: complete?.message ?? 'the operator has not looked at it yet',
    percent: hasPercent ? run.status?.progress?.percent : undefined,
    time: timeOf(run),
    command: outcome === 'Running' ? awaitedBy(run) : undefined,
  };
}

function awaitedBy(run: Run): string | undefined {
  if (run.kind === 'RaftRecovery' && run.status?.state === 'NeedsAcknowledgement')
    return pluginCommand('recover', { ...namedAs(run), name: run.spec.clusterName });
  return undefined;
}

/** A copy is shown with its original. One whose original is gone has a row of its own. The newest comes first. */
export function snapshotRows(snapshots: readonly RaftSnapshot[]): SnapshotRow[] {
  const copies = new Map(snapshots.map(({ metadata }) => [metadata.name, [] as RaftSnapshot[]]));
  const originals: RaftSnapshot[] = [];
  for (const snapshot of snapshots) (copies.get(snapshot.spec.copyOf ?? '') ?? originals).push(snapshot);
  return originals
    .map((snapshot) => snapshotRow(snapshot, copies.get(snapshot.metadata.name)!))
    .sort((a, b) => Date.parse(b.time) - Date.parse(a.time));
}

const outcomes: Readonly<Record<Condition['status'], Outcome>> = {
  True: 'Succeeded',
  False: 'Failed',
  Unknown: 'Running',
};

function snapshotRow(snapshot: RaftSnapshot, copies: readonly RaftSnapshot[]): SnapshotRow {
  const { metadata, spec, status } = snapshot;
  const { outcome, message, time } = runRow(snapshot);
  const verified = findCondition(status?.conditions, 'Verified');
  const takenAt = metadata.annotations?.[TAKEN_AT] ?? '';
  return {
    ...namedAs(snapshot),
    outcome,
    time: Number.isNaN(Date.parse(takenAt)) ? time : takenAt,
    store: spec.storeName,
    message: outcome !== 'Succeeded' ? message : verified?.status === 'False' ? verified.message : undefined,
    revision: status?.revision,
    keys: status?.keys,
    sizeBytes: status?.sizeBytes,
    keptFor: status?.keptFor?.split(',').filter(Boolean) ?? [],
    givenUpBy: status?.givenUpBy,
    verified: verified && {
      outcome: outcomes[verified.status],
      mode: status?.verification?.mode,
      time: status?.verification?.time,
    },
    copies: copies.map((copy) => ({ store: copy.spec.storeName, outcome: outcomeOf(copy) })),
  };
}

export function policyRow(policy: Policy): PolicyRow {
  const { spec, status } = policy;
  const fails = (type: string, is: Condition['status']) =>
    status?.conditions?.find((one) => one.type === type && one.status === is)?.message;
  const common = {
    ...namedAs(policy),
    kind: policy.kind,
    schedule: spec.schedule,
    timeZone: spec.timeZone,
    isSuspended: spec.suspend,
    lastSuccess: status?.lastSuccessfulTime,
    next: status?.nextScheduleTime,
    problem: fails('Ready', 'False') ?? fails('Degraded', 'True') ?? fails('Copied', 'False'),
  };
  if (policy.kind === 'RaftCompactionPolicy') {
    const { clusterName, keepRevisions, keepSeconds } = policy.spec;
    const history = keepSeconds === undefined ? 'all history' : `the history of ${spanWords(keepSeconds * 1000)}`;
    const keeps = keepRevisions === undefined ? history : `${keepRevisions} revisions`;
    return { ...common, cluster: clusterName, stores: [], keeps };
  }
  const { storeName, copies = [], retention } = policy.spec;
  const rules = (['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const).filter((rule) => retention[rule]);
  return {
    ...common,
    cluster: isFleet(policy) ? undefined : policy.spec.clusterName,
    stores: [storeName, ...copies.map((copy) => copy.storeName)],
    keeps: rules.map((rule) => (rule === 'last' ? `last ${retention.last}` : `${retention[rule]} ${rule}`)).join(', '),
  };
}

export function storeRow(store: RaftSnapshotStore): StoreRow {
  const { spec, status } = store;
  const ready = findCondition(status?.conditions, 'Ready');
  return {
    ...namedAs(store),
    location: locationOf(store),
    isEncrypted: spec.encryption !== undefined,
    archives: status?.archives?.count,
    bytes: status?.archives?.bytes,
    newest: status?.archives?.newestTime,
    problem: ready?.status === 'True' ? undefined : (ready?.message ?? 'the operator has not checked it yet'),
  };
}
