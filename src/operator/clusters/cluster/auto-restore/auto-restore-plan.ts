/** `spec.autoRestore`: keeps the members of a new cluster from starting, until it is certain which data they get. Pure. */
import { fillChangesDefaults, MARKER_MS } from '../../../../api/changes.ts';
import type { RaftClusterStatus } from '../../../../api/cluster.ts';
import { type Explanation, findCondition, isTrue, upTo } from '../../../../api/conditions.ts';
import { type RaftRestore, toOrigin } from '../../../../api/restore.ts';
import { timestamp } from '../../../../api/timestamp.ts';
import type { FoundBackups } from '../../../../archives/contract/job-result.ts';
import type { Live, Manifest } from '../../../../kube/objects.ts';
import { namedAs, pluginCommand } from '../../../overview/cluster-state.ts';
import { quoteWord } from '../../../overview/context-flag.ts';
import { automaticName, automaticRestore } from '../../../resources/first-data.ts';
import type { JobAction } from '../../../resources/jobs/job-state.ts';
import { isSound } from '../../../resources/restorable.ts';
import { storeFor } from '../../../resources/stores/store-readiness.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { Blocked } from '../cluster-step.ts';
import { listKeptDisks, type Ownership } from '../objects/cluster-ownership.ts';
import type { BackupsObserved } from './observe-backups.ts';
import { removeJob, surveyStore } from './survey-store.ts';

export type AutoRestoreAction = JobAction | { readonly kind: 'createRestore'; readonly restore: Manifest };

export interface AutoRestorePlan {
  /** Absent: the members may start. */
  readonly blocked?: Blocked | undefined;
  readonly record?: RaftClusterStatus['autoRestore'];
  readonly actions: readonly AutoRestoreAction[];
}

type Waiting = ClusterObserved & { readonly backups: BackupsObserved; readonly storeName: string };

/** For an upload, and for clocks that differ. */
const MARGIN_MS = 50_000;
const START_EMPTY = 'To start empty, remove spec.autoRestore until the cluster is ready';
/** A RaftRestore that is created after one of these is a person's answer. */
const QUESTIONS = ['StoreNotQuiet', 'StoreInUse', 'BackupUnclear', 'BackupFound', 'RestoreEnded'];
/** These stand while the next Job looks. */
const RESULTS = ['StoreNotListed', 'StoreNotQuiet', 'StoreInUse', 'BackupUnclear', 'BackupFound', 'DisksInUse'];

export function planAutoRestore(observed: ClusterObserved, ownership: Ownership, now: Date): AutoRestorePlan {
  const { cluster, children, backups } = observed;
  const { autoRestore, bootstrap, replicas } = cluster.spec;
  const record = cluster.status?.autoRestore;
  const actions = removeJob(backups?.job);
  if (record?.from) return { record, actions };
  // A cluster that was created with no members has its first start when it gets some.
  const hasStarted = ownership.formed || (children.statefulSet?.spec.replicas ?? 0) > 0;
  if (!autoRestore || !backups || bootstrap || replicas === 0 || (hasStarted && !ownership.blocked)) return { actions };
  if (ownership.blocked) return { record, actions };
  const waiting = { ...observed, backups, storeName: autoRestore.storeName };
  const plan = followRestore(waiting) ?? lookForBackup(waiting, now);
  if (!plan.blocked) return plan;
  const asked = QUESTIONS.includes(plan.blocked.reason) && { askedTime: timestamp(now) };
  return { ...plan, blocked: { ...plan.blocked, recheck: true }, record: { ...asked, ...record, ...plan.record } };
}

/** Undefined until this cluster has had a RaftRestore. After that, only a person orders another. */
function followRestore(waiting: Waiting): AutoRestorePlan | undefined {
  const { cluster, backups } = waiting;
  const recorded = cluster.status?.autoRestore?.restoreName;
  const isOwn = ({ metadata, status: { orderedFor, acknowledge } = {} }: Live<RaftRestore>) =>
    metadata.name === automaticName(cluster)
      ? (recorded ?? metadata.name) === metadata.name
      : orderedFor?.uid === cluster.metadata.uid && orderedFor.firstStart && acknowledge === undefined;
  // What a person orders overrules what the operator has ordered, even after it is deleted.
  const own = backups.restores
    .filter((one) => isOwn(one) && one.metadata.deletionTimestamp === undefined)
    .sort((a, b) => rank(b).localeCompare(rank(a)));
  function rank({ metadata }: Live<RaftRestore>): string {
    return `${Number(metadata.name !== automaticName(cluster))} ${metadata.creationTimestamp} ${metadata.name}`;
  }
  const [restore] = own;
  const restoreName = restore?.metadata.name ?? recorded;
  if (restoreName === undefined) return undefined;
  const plan = { record: { restoreName }, actions: removeJob(backups.job) };
  const { conditions, completionTime, archive = {} } = restore?.status ?? {};
  const state = upTo(2048, findCondition(conditions, 'Complete')?.message ?? 'it begins');
  if (!restore || completionTime !== undefined) {
    const end = restore ? `has failed: ${state}` : 'was deleted';
    return { ...plan, blocked: askPerson(waiting, 'RestoreEnded', `RaftRestore "${restoreName}" ${end}`) };
  }
  const disks = findUnfinishedDisks(waiting);
  const blocked = disks ?? { reason: 'AutoRestoring', message: `RaftRestore "${restoreName}": ${state}` };
  const origin = !disks && isTrue(conditions, 'Verified') && toOrigin(restore, archive);
  if (!origin) return { ...plan, blocked };
  // The members start at the next reconcile, when the status has this choice.
  const from = { ...origin.archive, until: origin.until, revision: archive.revision, restoreUid: restore.metadata.uid };
  return { ...plan, blocked, record: { restoreName, from } };
}

function lookForBackup(waiting: Waiting, now: Date): AutoRestorePlan {
  const { cluster, backups, storeName } = waiting;
  const usable = storeFor('read', backups.store, { ...cluster.metadata, name: storeName });
  if (usable.reason) {
    const message = `spec.autoRestore.storeName: ${usable.message}. No member starts until that store tells whether it has a backup. ${START_EMPTY}`;
    return { blocked: { reason: usable.reason, message }, actions: removeJob(backups.job) };
  }
  const { found, since = 0, obstacle, actions } = surveyStore(waiting, backups, usable.store, now);
  if (obstacle !== undefined) return { blocked: notListed(waiting, obstacle), actions };
  if (found === undefined) {
    const { reason = '', message = '' } = findCondition(cluster.status?.conditions, 'Progressing') ?? {};
    const looking = {
      reason: 'LookingForBackup',
      message: `a Job looks for backups in RaftSnapshotStore "${storeName}"`,
    };
    return { blocked: RESULTS.includes(reason) ? { reason, message } : looking, actions };
  }
  return judgeBackups(waiting, found, since, now);
}

/** `since`: the store was listed at this time or later. */
function judgeBackups(waiting: Waiting, found: FoundBackups, since: number, now: Date): AutoRestorePlan {
  const { cluster, backups, storeName, snapshots, policies } = waiting;
  const store = `RaftSnapshotStore "${storeName}"`;
  const wait = (blocked: Explanation | undefined, actions: AutoRestoreAction[] = []) => ({ blocked, actions });
  if (found.kind === 'None') {
    // A list can end early.
    const known = snapshots.find((one) => one.spec.storeName === storeName && isSound(one));
    return wait(known && notListed(waiting, `its list lacks the archive of RaftSnapshot "${known.metadata.name}"`));
  }
  const disks = findUnfinishedDisks(waiting);
  if (disks) return wait(disks);
  if (found.kind === 'Unclear') {
    const why = `the operator does not choose among the backups in ${store}: ${upTo(2048, found.why)}`;
    if (found.histories.length === 0) {
      const cure = 'Thaw a snapshot in that store, copy one into it, or name another store in spec.autoRestore';
      return wait({ reason: 'BackupUnclear', message: `${why}. ${cure}. ${START_EMPTY}` });
    }
    return wait(askPerson(waiting, 'BackupUnclear', why, found.histories));
  }
  const isDeleted = backups.deletedIds.includes(found.clusterId);
  const [dated, written] = [found.datedAt, found.writtenAt].map((time) => timestamp(new Date(time)));
  if (!isDeleted && found.datedAt > Date.parse(cluster.metadata.creationTimestamp) + MARGIN_MS) {
    const why = `another cluster with this name has written to ${store} at ${dated}, after this one was created. Stop that one first, or give this store another prefix`;
    return wait(askPerson(waiting, 'StoreInUse', why));
  }
  const everySeconds = Math.max(
    ...[{}, ...policies.map(({ spec }) => spec.changes ?? {})].map((one) => fillChangesDefaults(one).everySeconds),
  );
  const quietAt = found.writtenAt + MARKER_MS + everySeconds * 1000 + MARGIN_MS;
  const isQuiet = isDeleted || since >= quietAt;
  if (cluster.spec.autoRestore?.mode === 'Confirm') {
    const caution = isQuiet ? '' : '. Make sure that the cluster that wrote it has stopped';
    const why = `spec.autoRestore.mode is Confirm, and ${store} has a backup of this cluster until ${dated}${caution}`;
    return wait(askPerson(waiting, 'BackupFound', why));
  }
  if (backups.isFollowed)
    return wait({
      reason: 'StoreNotQuiet',
      message:
        'a pod still archives the last changes of an earlier cluster with this name. The restore begins once it has ended',
    });
  if (!isQuiet) {
    const why = `${store} got a backup with this name at ${written}, so that cluster may still run. If it writes nothing more, the restore begins at ${timestamp(new Date(quietAt))}`;
    return wait(askPerson(waiting, 'StoreNotQuiet', why), now.getTime() > quietAt + 1000 ? removeJob(backups.job) : []);
  }
  const { refused } = waiting;
  const message = `RaftRestore "${automaticName(cluster)}": ${refused ?? 'it begins'}`;
  return wait({ reason: refused === undefined ? 'AutoRestoring' : 'Refused', message }, [
    { kind: 'createRestore', restore: automaticRestore(cluster, storeName) },
  ]);
}

const notListed = ({ storeName }: Waiting, why: string): Explanation => ({
  reason: 'StoreNotListed',
  message: `no member starts until RaftSnapshotStore "${storeName}" tells whether it has a backup: ${upTo(2048, why)}. The operator tries again. ${START_EMPTY}`,
});

/** They may be empty, as after a restore that was given up. Or they have writes that no backup has. */
function findUnfinishedDisks(waiting: Waiting): Explanation | undefined {
  const left = listKeptDisks(waiting);
  if (left.length === 0) return undefined;
  return {
    reason: 'DisksInUse',
    message: `an earlier cluster that never became ready has left PersistentVolumeClaims ${left.map(({ metadata }) => metadata.name).join(', ')}. To restore the backup, delete them. To start on them, remove spec.autoRestore until the cluster is ready`,
  };
}

/** The message ends with a command. With several histories, it has one for each, and then the one that shows them. */
function askPerson(
  { cluster, storeName }: Waiting,
  reason: string,
  why: string,
  histories: readonly string[] = [],
): Explanation {
  const restore = (more = '') => pluginCommand('restore', namedAs(cluster), `last moment --store ${storeName}${more}`);
  const commands =
    histories.length > 0 ? histories.map((id) => restore(` --cluster-id ${quoteWord(id)}`)) : [restore()];
  const how =
    commands.length > 1
      ? `To restore, type ${commands.map((one) => `"${one}"`).join(' or ')}. To compare them first: ${pluginCommand('snapshots', namedAs(cluster))}`
      : `To restore now: ${commands[0]}`;
  return { reason, message: `${why}. ${START_EMPTY}. For earlier data, put a time in place of "last moment". ${how}` };
}
