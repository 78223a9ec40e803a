/**
 * The end of a restore into an existing cluster: clients are let in, and the result is told. The cluster's own
 * controller then releases the lock, in the same write in which it records what is kept aside.
 */

import type { RaftClusterStatus } from '../../../api/cluster.ts';
import { targetName } from '../../../api/restore.ts';
import { adviseRestart, nameClients } from '../../resources/clients/affected-clients.ts';
import { currentJob, expiries, remedy } from '../../resources/jobs/job-state.ts';
import { jobNames } from '../../resources/names.ts';
import { undoTime } from '../../resources/replacement/kept-aside.ts';
import { isAbandonRecorded, recordAbandon } from '../../resources/replacement/lock.ts';
import { describeEndedKeys, describeUsersRule } from '../../resources/replacement/restore-rules.ts';
import { hadNoData, type RestoreState } from '../../resources/replacement/restore-state.ts';
import { describeUndo } from '../../resources/replacement/undo-words.ts';
import { storeFor } from '../../resources/stores/store-readiness.ts';
import { counted } from '../../resources/words/units.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { REQUEUE_NOW } from '../../runtime/retry.ts';
import { findCure, isFull } from '../replacement/replaced-members.ts';
import { describeAppliedChanges, describeOutcome, planEnd, planProgress, restoreStatus } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import { originJob } from '../source/source-jobs.ts';
import type { Pending, Underway } from './replacement-steps.ts';
import { listBeginners, rollBack } from './replacement-steps.ts';

/** How long the result waits for the stores. Clients do not wait for them. */
const NOTE_MS = 60_000;

/**
 * Whether clients may be let in. The cluster's controller may be about to take up data that were given up. It writes
 * the cluster's status first, and is refused if that has changed. So the lock is written once more: then it either has
 * taken them up, or never will.
 */
export function mayOpen(state: RestoreState, status: RaftClusterStatus | undefined): boolean {
  return state.kind !== 'Abandoned' || isAbandonRecorded(status?.operation);
}

export function letClientsIn(underway: Underway): RestorePlan | Pending {
  const { restore, replaced, target, replacement, state, now } = underway;
  if (state.data === 'old' && state.kind === 'Abandoned') {
    if (target.status?.lineage === replacement.lineage?.number) return rollBack(underway, state.failure);
    if (!mayOpen(state, target.status)) return { actions: [recordAbandon(restore, now)], requeueAfterMs: REQUEUE_NOW };
  }
  if (!replaced?.takesWrites) {
    const { error } = replaced?.shutCall ?? {};
    const message = `clients are let in again${error === undefined ? '' : `: ${error}`}`;
    return {
      message,
      failure: error ?? 'its members do not answer',
      isHopeless: replaced !== undefined && isFull(replaced),
    };
  }
  if (state.kind === 'Restoring') return recordOrigin(underway);
  if (state.kind === 'KeepingWrites') return endUncompared(underway);
  return planEnd(
    underway,
    'Failed',
    `${state.failure}. RaftCluster "${targetName(restore)}" takes writes. ${describeOldData(state)}`,
    now,
  );
}

const describeOldData = ({ kind }: RestoreState): string =>
  kind === 'RollingBack' ? 'It has the data again that it had before' : 'Its data are as they were';

/** The restore ends although the cluster takes no writes: what cures that needs the lock. */
export function endWithoutWrites(underway: Underway, why: string): RestorePlan {
  const { restore, state, replaced, now } = underway;
  const name = targetName(restore);
  if (state.data === 'old' && hadNoData(underway.replacement))
    return planEnd(
      underway,
      'Failed',
      `${state.failure}. RaftCluster "${name}" still has no data: remove the cause, and restore again`,
      now,
    );
  const cure =
    findCure(replaced, name) ??
    `The operator lets clients in once a majority of the members runs. If they do not come back, create a RaftRecovery with spec: {clusterName: ${name}}`;
  const refuses = `RaftCluster "${name}" takes no writes: ${why}`;
  // Only members that start can tell.
  const unless = state.step === 'Reviving' ? ', unless a client has ended the alarm meanwhile' : '';
  if (state.data === 'old')
    return planEnd(
      underway,
      'Failed',
      `${state.failure}. ${refuses}. ${describeOldData(state)}${unless}. ${cure}`,
      now,
    );
  return failWithRestoredData(underway, `${refuses}. ${cure}`);
}

/** A client has ended the alarm before the members were found equal. */
function endUncompared(underway: Underway): RestorePlan {
  const check = 'Compare them with etcdctl endpoint hashkv --cluster, and replace a member that differs';
  return failWithRestoredData(
    underway,
    `they are not known to be equal: a client has ended the alarm too early. ${check}`,
  );
}

function failWithRestoredData(underway: Underway, flaw: string): RestorePlan {
  const { restore, replacement, now } = underway;
  const undoUntil = undoTime(restore, now);
  const advice = adviseRestart(nameClients(underway.target.status?.clients));
  const message = `the members hold the restored data, but ${flaw}. ${advice}. ${describeUndo(restore, { ...replacement, undoUntil })}`;
  return planEnd(underway, 'Failed', message, now, {
    clusterName: targetName(restore),
    replacement: { ...replacement, undoUntil },
  });
}

/** The cluster may be lost before its next snapshot. Its stores must then know which of their changes were given up. */
function recordOrigin(underway: Underway): RestorePlan {
  const { restore, changesStores = [], refused, ageMs, now } = underway;
  const id = listBeginners(underway).find(({ status }) => status?.clusterId)?.status?.clusterId;
  const left = changesStores.flatMap((store, at) => {
    const name = jobNames.origin(restore.metadata.name, at + 1);
    const [job, state] = currentJob(underway, [name], now);
    const mayWork = job
      ? state.kind !== 'failed'
      : refused === undefined && !storeFor('write', store, store.metadata).reason;
    return state?.kind === 'succeeded' || state?.kind === 'lost' ? [] : [{ store, name, job, state, mayWork }];
  });
  const awaited = left.filter(({ mayWork }) => mayWork);
  const missing =
    id === undefined
      ? []
      : awaited.flatMap((waiting) => (waiting.job ? [] : [originJob(underway, { ...waiting, id })]));
  if (awaited.length === 0 || (ageMs >= NOTE_MS && missing.length === 0) || restore.metadata.deletionTimestamp)
    return succeed(
      underway,
      left.map(({ store }) => store.metadata.name),
    );
  // A Job that is deleted is missing at the next look.
  const remedies = awaited.flatMap(({ job, state }) => (job && state ? remedy(job, state, undefined) : []));
  const { actions } = planProgress(
    underway,
    'Opening',
    'the cluster takes writes, and the store records the restore',
    now,
    {},
  );
  return {
    actions: [...actions, ...remedies, ...missing.map((job) => ({ kind: 'createJob', job }) as const)],
    requeueAfterMs: 1_000,
  };
}

/** What the restore has done to leases, and to users unless they have stayed. */
function describeRules({ restore, replacement }: Underway): string[] {
  const { backupUsers, endedKeys } = restore.status ?? {};
  return [
    ...describeEndedKeys(endedKeys, replacement.lineage ?? {}),
    ...(backupUsers ? [`Users, roles and passwords ${describeUsersRule(backupUsers)}`] : []),
  ];
}

/** `uninformed`: the stores that have no record of this restore. */
function succeed(underway: Underway, uninformed: readonly string[]): RestorePlan {
  const { restore, target, replacement, jobs, userChanges = [], now } = underway;
  const name = targetName(restore);
  const undoUntil = undoTime(restore, now);
  const { revision = 0, members = [] } = replacement.lineage ?? {};
  const { revision: restored, keys, hash = '' } = restore.status?.archive ?? {};
  const { compared = members.length } = replacement;
  const size = Math.max(compared, target.status?.size ?? target.spec.replicas);
  const all = size === 1 ? 'The one member' : `All ${size} members`;
  const who = compared === size ? all : `${compared} of the ${size} members`;
  const [hold, take] = compared === 1 ? ['holds', 'takes'] : ['hold', 'take'];
  const what = keys === undefined ? 'the data' : `the ${counted(keys, 'key')}`;
  const warnings = uninformed.map(
    (store) =>
      `RaftSnapshotStore "${store}" has not recorded this restore. Until it has a new snapshot, its last moment has the data that were given up`,
  );
  const message = [
    ...describeOutcome(underway, keys),
    `${who} of RaftCluster "${name}" ${hold} the data of revision ${restored}, and ${take} writes`,
    `Revisions continue from ${revision}`,
    ...(compared === size ? [] : ['The others join them']),
    ...describeAppliedChanges(restore.status?.archive),
    ...describeRules(underway),
    ...(userChanges.length === 0 ? [] : [`As to users, ${userChanges.join(', and ')}`]),
    ...warnings,
    adviseRestart(nameClients(target.status?.clients)),
    describeUndo(restore, { ...replacement, undoUntil }),
  ].join('. ');
  const status = restoreStatus(restore, [{ type: 'Complete', status: 'True', reason: 'Succeeded', message }], now, {
    completed: true,
    percent: 100,
    clusterName: name,
    replacement: { ...replacement, undoUntil },
    ...(keys === undefined ? {} : { restored: { revision, keys, hash } }),
  });
  const onCluster = `RaftRestore "${restore.metadata.name}" has restored ${what} of revision ${restored}`;
  const events = [
    note('RestoreCompleted', 'CompareData', message),
    ...warnings.map((text) => warning('RestoreMayNeedYou', 'CompareData', text)),
  ];
  return {
    actions: [
      { kind: 'status', status },
      ...events.map((event) => ({ kind: 'event', event }) as const),
      { kind: 'event', event: note('Restored', 'Restore', onCluster), on: target },
      ...expiries(jobs, now),
    ],
  };
}
