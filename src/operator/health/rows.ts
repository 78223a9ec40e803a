/** One line for each snapshot, run, policy and store. */

import { CHANGES_ARCHIVED, fillChangesDefaults } from '../../api/changes.ts';
import { fillNearQuota, type RaftCompactionPolicy } from '../../api/compaction.ts';
import { type Condition, findCondition, isTrue } from '../../api/conditions.ts';
import { type AnySnapshotPolicy, isFleet } from '../../api/policy.ts';
import { isPutBack, qualifiedName, type RaftRestore } from '../../api/restore.ts';
import { fillRetention, periodFields } from '../../api/retention.ts';
import { DECRYPTS, OUTVOTED, type RaftSnapshot, STORED } from '../../api/snapshot.ts';
import { locationOf, type RaftSnapshotStore } from '../../api/store.ts';
import { findRestorable, judgeArchive } from '../resources/backups/restorable.ts';
import { TAKEN_AT } from '../resources/labels.ts';
import { hadNoData } from '../resources/replacement/restore-state.ts';
import { describeUndoManifest } from '../resources/replacement/undo-words.ts';
import { describePart } from '../resources/words/restored-part.ts';
import { counted } from '../resources/words/units.ts';
import { findPause } from './changes-row.ts';
import { namedAs, pluginCommand, spelledOut } from './cluster-state.ts';
import { Patience } from './patience.ts';
import { formatUndo, listPlanFacts } from './put-back-words.ts';
import { clusterOf, judgeRun, type Run } from './run-state.ts';
import type { PolicyRow, RunOutcome, RunRow, SnapshotRow, StoreRow } from './shown.ts';
import { formatUtc, spanWords } from './time-words.ts';

export { clusterOf, type Run };
export type Policy = AnySnapshotPolicy | RaftCompactionPolicy;

export function outcomeOf({ status }: Run): RunOutcome {
  if (isTrue(status?.conditions, 'Complete')) return 'Succeeded';
  return status?.completionTime === undefined ? 'Running' : 'Failed';
}

const timeOf = ({ metadata, status }: Run): string => status?.completionTime ?? metadata.creationTimestamp ?? '';

/** Without `now`, no time limit has passed. */
export function runRow(run: Run, now = 0): RunRow {
  const outcome = outcomeOf(run);
  const { reason, message, isWaiting, need } = judgeRun(run, new Patience(now));
  const hasPercent = run.kind === 'RaftRestore' || run.kind === 'RaftSnapshot';
  return {
    ...namedAs(run),
    kind: run.kind,
    cluster: clusterOf(run),
    outcome,
    step: spelledOut(reason),
    message,
    percent: hasPercent ? run.status?.progress?.percent : undefined,
    time: timeOf(run),
    source: run.kind === 'RaftRestore' ? describeSource(run) : undefined,
    part: run.kind === 'RaftRestore' ? describePart(run) : undefined,
    plan: run.kind === 'RaftRestore' && reason === 'NeedsAcknowledgement' ? listPlanFacts(run) : undefined,
    ...(run.kind === 'RaftRestore' && outcome !== 'Running' && showUndo(run, now)),
    isWaiting: outcome === 'Running' && isWaiting,
    ...(outcome === 'Running' && need),
  };
}

function showUndo(run: RaftRestore, now: number): Pick<RunRow, 'undoCommand' | 'undoWords'> {
  const { replacement } = run.status ?? {};
  if (replacement?.undoUntil === undefined || hadNoData(replacement)) return { undoCommand: formatUndo(run) };
  const command = pluginCommand('restore', { ...namedAs(run), name: clusterOf(run) }, `undo ${run.metadata.name}`);
  return {
    undoCommand: Date.parse(replacement.undoUntil) > now ? command : undefined,
    undoWords: describeUndoManifest(run),
  };
}

export function describeSource(run: RaftRestore): string {
  const { source } = run.spec;
  const { status } = run;
  const { snapshotName, archive, newest, moment, undoOf } = source;
  if (snapshotName !== undefined) return `snapshot ${snapshotName}`;
  if (archive) return `archive ${archive.key} in store ${archive.storeName}`;
  if (newest)
    return `the newest backup of ${qualifiedName(newest)}${newest.notAfter ? ` before ${formatUtc(newest.notAfter)}` : ''}`;
  if (!moment) return `the data from before restore ${undoOf}`;
  const changes = status?.archive?.changes
    ? `, from archived changes in store ${status.archive.changes.storeName}`
    : '';
  const cluster = moment.namespace === undefined ? '' : ` of ${qualifiedName(moment)}`;
  const where = cluster + changes;
  if (moment.revision !== undefined) return `revision ${moment.revision}${where}`;
  const wanted = moment.before
    ? `the moment before ${isPutBack(run) ? 'a deletion' : `the deletion of ${moment.before.deletionOf}`}`
    : moment.time === undefined
      ? 'the last revision'
      : formatUtc(moment.time);
  return status?.moment ? `${wanted}, which is revision ${status.moment.revision}${where}` : wanted + cluster;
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

const outcomes: Readonly<Record<Condition['status'], RunOutcome>> = {
  True: 'Succeeded',
  False: 'Failed',
  Unknown: 'Running',
};

function snapshotRow(snapshot: RaftSnapshot, copies: readonly RaftSnapshot[]): SnapshotRow {
  const { metadata, spec, status } = snapshot;
  const { outcome, message, time, isWaiting } = runRow(snapshot);
  const verified = findCondition(status?.conditions, 'Verified');
  const stored = [STORED, DECRYPTS, OUTVOTED].map((type) => findCondition(status?.conditions, type)).find(Boolean);
  const sources = findRestorable([snapshot, ...copies]).get(snapshot) ?? [];
  const takenAt = metadata.annotations?.[TAKEN_AT] ?? '';
  return {
    ...namedAs(snapshot),
    outcome,
    isWaiting,
    time: Number.isNaN(Date.parse(takenAt)) ? time : takenAt,
    store: spec.storeName,
    message:
      outcome !== 'Succeeded'
        ? message
        : (stored?.status === 'False' || verified?.status !== 'False' ? stored : verified)?.message,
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
    archive: judgeArchive(snapshot),
    restoresFrom: sources.map((source) => source.spec.storeName),
    copies: copies.map((copy) => ({
      store: copy.spec.storeName,
      outcome: outcomeOf(copy),
      archive: judgeArchive(copy),
    })),
  };
}

export function findPolicyProblem({ status }: Policy): Condition | undefined {
  const fails = (type: string, is: Condition['status']) =>
    status?.conditions?.find((condition) => condition.type === type && condition.status === is);
  return fails('Ready', 'False') ?? fails('Degraded', 'True') ?? fails('Copied', 'False');
}

/** A pause is intended, and no problem. */
export function findChangesProblem(policy: Policy): Condition | undefined {
  if (policy.kind !== 'RaftSnapshotPolicy' || findPause(policy) !== undefined) return undefined;
  const archived = findCondition(policy.status?.conditions, CHANGES_ARCHIVED);
  return archived?.status === 'False' ? archived : undefined;
}

function describeKept({ keepRevisions, keepSeconds }: { keepRevisions?: number; keepSeconds?: number }): string {
  if (keepRevisions !== undefined) return `${keepRevisions} revisions`;
  return keepSeconds === undefined ? 'all revisions' : `the revisions of ${spanWords(keepSeconds * 1000)}`;
}

export function policyRow(policy: Policy): PolicyRow {
  const { spec, status } = policy;
  const common = {
    ...namedAs(policy),
    kind: policy.kind,
    schedule: spec.schedule,
    timeZone: spec.timeZone,
    isSuspended: spec.suspend,
    lastSuccess: status?.lastSuccessfulTime,
    next: status?.nextScheduleTime,
    problem: (findPolicyProblem(policy) ?? findChangesProblem(policy))?.message,
  };
  if (policy.kind === 'RaftCompactionPolicy') {
    const { clusterName, nearQuota } = policy.spec;
    const near = fillNearQuota(policy.spec);
    const usual = describeKept(policy.spec);
    const urgent = describeKept(near);
    const keeps = nearQuota
      ? `${usual}, ${urgent === usual ? 'also' : `or ${urgent}`} at ${near.percent} % of the quota`
      : usual;
    return { ...common, cluster: clusterName, stores: [], keeps };
  }
  const { storeName, copies = [], changes } = policy.spec;
  const retention = fillRetention(policy.spec.retention);
  const { last, youngerThanDays } = retention;
  return {
    ...common,
    cluster: isFleet(policy) ? undefined : policy.spec.clusterName,
    stores: [storeName, ...copies.map((copy) => copy.storeName)],
    keeps: [
      youngerThanDays ? `all for ${counted(youngerThanDays, 'day')}` : `last ${last}`,
      ...periodFields.flatMap((rule) => (retention[rule] ? `${retention[rule]} ${rule}` : [])),
      ...(changes ? [`changes for ${counted(fillChangesDefaults(changes).keepDays, 'day')}`] : []),
    ].join(', '),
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
    changesBytes: status?.archives?.changesBytes,
    newest: status?.archives?.newestTime,
    problem: ready?.status === 'True' ? undefined : (ready?.message ?? 'the operator has not checked it yet'),
  };
}
