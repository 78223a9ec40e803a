/**
 * Keeps the members of a new cluster from starting, until it is certain which data they get. Without
 * `spec.autoRestore`, the operator looks for backups all the same, and leaves the choice to a person.
 */

import { fillChangesDefaults, MARKER_MS } from '../../../../api/changes.ts';
import type { RaftCluster, RaftClusterStatus } from '../../../../api/cluster.ts';
import { findCondition, isTrue, upTo } from '../../../../api/conditions.ts';
import { type FirstStart, MAX_SEARCHED_STORES } from '../../../../api/first-start.ts';
import { type RaftRestore, toOrigin } from '../../../../api/restore.ts';
import { timestamp } from '../../../../api/timestamp.ts';
import { describeUnknownAt } from '../../../../api/unknown-fields.ts';
import type { EventInput } from '../../../../kube/contract.ts';
import type { Live, Manifest } from '../../../../kube/objects.ts';
import {
  describeFirstStart,
  describeSearch,
  describeSilent,
  isWorthTelling,
  startEmptyCommand,
} from '../../../health/first-start-words.ts';
import {
  type ChosenBackup,
  chooseBackup,
  expectsData,
  hasWrites,
  MAX_OFFERS,
  type Offer,
  type SilentStore,
} from '../../../rebuild/choose-backup.ts';
import { recordAcceptedStart, recordStart, type Watch, watchForMissedData } from '../../../rebuild/missed-data.ts';
import { isNamed } from '../../../rebuild/searched-stores.ts';
import {
  createdAt,
  isRehearsal,
  listActions,
  removeJobs,
  type Survey,
  surveyStore,
} from '../../../rebuild/survey-store.ts';
import { automaticName, automaticRestore } from '../../../resources/backups/first-data.ts';
import { type Advised, findAdvice } from '../../../resources/conditions/advice.ts';
import type { Progress, ProgressReason } from '../../../resources/conditions/progress-reasons.ts';
import type { JobAction } from '../../../resources/jobs/job-state.ts';
import { startsEmpty } from '../../../resources/labels.ts';
import { secretNames } from '../../../resources/tls/certificates.ts';
import { note, warning } from '../../../runtime/event-words.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { Blocked } from '../cluster-step.ts';
import { listKeptDisks, type Ownership } from '../objects/cluster-ownership.ts';
import { offerData, offerRepair, offerShortcut, type Waiting } from './questions.ts';

export type AutoRestoreAction =
  | JobAction
  | { readonly kind: 'createRestore'; readonly restore: Manifest }
  | { readonly kind: 'event'; readonly event: EventInput };

export interface AutoRestorePlan extends Omit<Watch, 'actions'> {
  /** Absent: the members may start. */
  readonly blocked?: Blocked | undefined;
  readonly record?: RaftClusterStatus['autoRestore'];
  readonly actions: readonly AutoRestoreAction[];
}

/** `asks`: a RaftRestore that is created from now on is a person's answer. */
type Step = Partial<AutoRestorePlan> & { readonly asks?: boolean };

/** For an upload, and for clocks that differ. */
const MARGIN_MS = 50_000;
/** Keep these reasons in the status until the next Job has a result. */
const RESULTS: readonly ProgressReason[] = [
  'StoreNotListed',
  'StoreNotQuiet',
  'StoreInUse',
  'BackupUnclear',
  'BackupFound',
  'NoBackupFound',
  'DisksInUse',
];

export function planAutoRestore(observed: ClusterObserved, ownership: Ownership, now: Date): AutoRestorePlan {
  const { cluster, children, backups } = observed;
  const { bootstrap, replicas } = cluster.spec;
  const { autoRestore: record, firstStart } = cluster.status ?? {};
  const chosen = record?.from && record;
  // A cluster that was created with no members has its first start when it gets some.
  const hasStarted = ownership.formed || (children.statefulSet?.spec.replicas ?? 0) > 0;
  // Without these fields, the cluster might start empty, or with other data than the user has asked for.
  const unknown = hasStarted || chosen ? undefined : describeUnknownAt(cluster, 'spec.autoRestore');
  if (unknown !== undefined)
    return { record, firstStart, actions: [], blocked: { reason: 'SpecNotKnown', message: unknown } };
  if (!backups) return { record: chosen, firstStart, actions: [] };
  const waiting = { ...observed, backups };
  if (chosen || (hasStarted && (!ownership.blocked || !record)))
    return { record: chosen, ...watchForMissedData(waiting, backups.restores, now) };
  const actions = removeJobs(backups.jobs);
  if (bootstrap || replicas === 0) return { actions };
  if (ownership.blocked) return { record, firstStart, actions };
  return chooseFirstData(waiting, now);
}

function chooseFirstData(waiting: Waiting, now: Date): AutoRestorePlan {
  const { cluster, backups } = waiting;
  const { autoRestore: record } = cluster.status ?? {};
  const actions = removeJobs(backups.jobs);
  if (startsEmpty(cluster)) {
    const firstStart = recordAcceptedStart(cluster, now);
    return { firstStart, actions: [...actions, ...announce(cluster, firstStart)] };
  }
  const { asks, ...plan } = { actions, ...(followRestore(waiting) ?? lookForBackup(waiting, now)) };
  // Without a store, no data are on their way, so restores and screens treat it as any cluster that starts.
  if (!plan.blocked || (backups.stores.length === 0 && !asks && !record && !plan.record)) return plan;
  const asked = asks && { askedTime: timestamp(now) };
  return { ...plan, blocked: { ...plan.blocked, recheck: true }, record: { ...asked, ...record, ...plan.record } };
}

/** Undefined until this cluster has had a RaftRestore. After that, only a person orders another. */
function followRestore(waiting: Waiting): Step | undefined {
  const { cluster, backups } = waiting;
  const recorded = cluster.status?.autoRestore?.restoreName;
  const isOwn = ({ metadata, status: { orderedFor, acknowledge } = {} }: Live<RaftRestore>) =>
    metadata.name === automaticName(cluster)
      ? (recorded ?? metadata.name) === metadata.name
      : orderedFor?.uid === cluster.metadata.uid && orderedFor.firstStart && acknowledge === undefined;
  // What a person orders overrules what the operator has ordered, even after it is deleted.
  const own = backups.restores
    .filter((restore) => isOwn(restore) && restore.metadata.deletionTimestamp === undefined)
    .sort((a, b) => rank(b).localeCompare(rank(a)));
  function rank({ metadata }: Live<RaftRestore>): string {
    return `${Number(metadata.name !== automaticName(cluster))} ${metadata.creationTimestamp} ${metadata.name}`;
  }
  const [restore] = own;
  const restoreName = restore?.metadata.name ?? recorded;
  if (restoreName === undefined) return undefined;
  // If a person has chosen, no data count as missed.
  const firstStart = restoreName === automaticName(cluster) ? cluster.status?.firstStart : undefined;
  const plan = { record: { restoreName }, firstStart };
  const { conditions, completionTime, archive = {} } = restore?.status ?? {};
  const state = upTo(2048, findCondition(conditions, 'Complete')?.message ?? 'it begins');
  if (!restore || completionTime !== undefined) {
    const end = restore ? `has failed: ${state}` : 'was deleted';
    const storeName = firstStart?.taken?.storeName ?? restore?.spec.source.moment?.storeName;
    const names = new Set([...(storeName === undefined ? [] : [storeName]), ...backups.stores.map(({ name }) => name)]);
    const offers = [...names].slice(0, MAX_OFFERS).map((name) => ({ storeName: name }));
    return {
      ...plan,
      ...askPerson(
        waiting,
        'RestoreEnded',
        `RaftRestore "${restoreName}" ${end}`,
        offers,
        `RaftRestore/${restoreName}`,
      ),
    };
  }
  const disks = findUnfinishedDisks(waiting);
  const blocked = disks ?? {
    reason: 'AutoRestoring',
    message: `RaftRestore "${restoreName}": ${state}`,
    advice: { about: `RaftRestore/${restoreName}` },
  };
  const origin = !disks && isTrue(conditions, 'Verified') && toOrigin(restore, archive);
  if (!origin) return { ...plan, blocked };
  // The members start at the next reconcile, when the status has this choice.
  const { revision, firstRevision } = archive;
  const from = { ...origin.archive, until: origin.until, revision, firstRevision, restoreUid: restore.metadata.uid };
  return { ...plan, blocked, record: { restoreName, from } };
}

function lookForBackup(waiting: Waiting, now: Date): Step {
  const surveys = waiting.backups.stores.map((asked) => surveyStore(waiting, asked, now));
  const { actions = [], ...step } = awaitPolicies(waiting) ?? followChoice(waiting, surveys, now);
  const dueInMs = waiting.backups.stores.flatMap((asked) => asked.dueInMs || []);
  return {
    ...(step.blocked && dueInMs.length > 0 && { recheckMs: Math.min(...dueInMs) }),
    ...(step.asks && noteOffered(waiting.cluster, surveys)),
    ...step,
    actions: [...actions, ...listActions(waiting.backups, surveys)],
  };
}

function noteOffered({ status }: RaftCluster, surveys: readonly Survey[]): Step | undefined {
  const offered = surveys.filter((survey) =>
    survey.found ? !isNamed(survey) && 'spans' in survey.found : survey.wasOffered,
  );
  if (offered.length === 0 && !status?.autoRestore?.offeredStores) return undefined;
  return { record: { offeredStores: offered.slice(0, MAX_SEARCHED_STORES).map(({ name }) => name) } };
}

/** Objects that are applied together come in any order. The stores that are known already are asked meanwhile. */
function awaitPolicies({ backups: { policiesDueInMs } }: Waiting): Step | undefined {
  if (!policiesDueInMs) return undefined;
  const message = 'the operator waits a moment for policies, whose stores may have backups of this cluster';
  return { blocked: { reason: 'LookingForBackup', message }, recheckMs: policiesDueInMs };
}

function followChoice(waiting: Waiting, surveys: readonly Survey[], now: Date): Step {
  const choice = chooseBackup(surveys, waiting.cluster, waiting.backups.hasSeed === true);
  if (choice.kind === 'Looking') return { blocked: describeLooking(waiting, choice.storeName) };
  if (choice.kind === 'Silent') return waitForStore(waiting, choice.store, choice.offers);
  if (choice.kind === 'Empty') return startEmpty(waiting, surveys, now);
  const disks = findUnfinishedDisks(waiting);
  if (disks) return { blocked: disks };
  if (choice.kind === 'Restore')
    return waitForQuiet(waiting, choice, surveys, now) ?? orderRestore(waiting, choice, surveys, now);
  const why = `the operator does not choose among the backups in ${choice.why}`;
  if (choice.offers.length > 0) return askPerson(waiting, 'BackupUnclear', why, choice.offers);
  const cure = 'Thaw a snapshot in that store, copy one into it, or name another store';
  return askPerson(waiting, 'BackupUnclear', `${why}. ${cure}`, []);
}

function describeLooking({ cluster }: Waiting, storeName: string): Progress {
  const { reason = '', message = '' } = findCondition(cluster.status?.conditions, 'Progressing') ?? {};
  const result = RESULTS.find((result) => result === reason);
  if (result) return { reason: result, message, advice: findAdvice(cluster, 'Progressing') };
  return { reason: 'LookingForBackup', message: `the operator looks for backups in RaftSnapshotStore "${storeName}"` };
}

function waitForStore(waiting: Waiting, store: SilentStore, offers: readonly Offer[]): Step {
  const { name, field, silence } = store;
  const { reason } = silence;
  const cause = upTo(1500, silence.message).replace(/\.$/, '');
  if (store.wasOffered)
    return askPerson(
      waiting,
      'BackupFound',
      `RaftSnapshotStore "${name}" had a backup of this cluster, and gives no answer now: ${cause}`,
      offers,
    );
  const why =
    reason === 'StoreNotListed'
      ? `no member starts until RaftSnapshotStore "${name}" tells whether it has a backup: ${cause}. The operator tries again`
      : `${cause}. No member starts until that store tells whether it has a backup, since ${field} names it`;
  const about = reason === 'StoreNotListed' ? undefined : `RaftSnapshotStore/${name}`;
  if (offers.length === 0) return { blocked: toProgress(reason, offerRepair(waiting, why, store), about) };
  return askPerson(
    waiting,
    reason,
    `${why}. RaftSnapshotStore "${offers[0]!.storeName}" has one, which may be older`,
    offers,
    about,
  );
}

function startEmpty(waiting: Waiting, surveys: readonly Survey[], now: Date): Step {
  const { cluster, backups } = waiting;
  const firstStart = recordStart(cluster, surveys, undefined, now);
  if (!expectsData(cluster, backups.hasSeed === true)) return { firstStart, actions: announce(cluster, firstStart) };
  const cause = backups.hasSeed
    ? `Secret "${secretNames.seed(cluster.metadata.name)}" shows that an earlier cluster had this name`
    : 'spec.autoRestore.whenEmpty is Wait';
  const search = upTo(2048, describeSearch(firstStart));
  const lack = search
    ? `there is no backup with data under this name in ${search}. Check the name, the bucket and the prefix`
    : 'no store of this namespace shows a backup. If you have backups, apply their RaftSnapshotStore and its Secrets';
  const why = [`${cause}, and ${lack}`, ...describeSilent(firstStart).slice(0, 2)].join('. ');
  return askPerson(waiting, 'NoBackupFound', why, []);
}

/** Undefined if the restore may begin without a person. */
function waitForQuiet(
  waiting: Waiting,
  { storeName, isUnnamed, found }: ChosenBackup,
  surveys: readonly Survey[],
  now: Date,
): Step | undefined {
  const { cluster, backups, policies } = waiting;
  const store = `RaftSnapshotStore "${storeName}"`;
  const older = surveys
    .filter(
      (survey) => isUnnamed && isNamed(survey) && survey.found?.kind === 'One' && survey.found.spans.some(hasWrites),
    )
    .slice(0, 1);
  const offers = [{ storeName }, ...older.map(({ name }) => ({ storeName: name }))];
  const ask = (reason: ProgressReason, why: string) => askPerson(waiting, reason, why, offers);
  // An idle cluster has the same revision in all its stores, but may still write to only one of them.
  const same = surveys.flatMap((survey) =>
    survey.found?.kind === 'One' && survey.found.clusterId === found.clusterId ? survey.found : [],
  );
  const datedAt = Math.max(...same.map((backup) => backup.datedAt));
  const writtenAt = Math.max(...same.map((backup) => backup.writtenAt));
  const [dated, written] = [datedAt, writtenAt].map((time) => timestamp(new Date(time)));
  const needsQuiet = !isRehearsal(backups) && !backups.deletedIds.includes(found.clusterId);
  if (needsQuiet && datedAt > Date.parse(cluster.metadata.creationTimestamp) + MARGIN_MS) {
    const why = `another cluster with this name has written to ${store} at ${dated}, after this one was created. Stop that one first, or give this store another prefix`;
    return ask('StoreInUse', why);
  }
  const everySeconds = Math.max(
    ...[{}, ...policies.map(({ spec }) => spec.changes ?? {})].map(
      (settings) => fillChangesDefaults(settings).everySeconds,
    ),
  );
  const quietAt = writtenAt + MARKER_MS + everySeconds * 1000 + MARGIN_MS;
  const tooEarly = surveys.flatMap(({ job, found }) =>
    needsQuiet && found && job && createdAt(job) < quietAt ? job : [],
  );
  const { autoRestore } = cluster.spec;
  if (autoRestore === undefined || autoRestore.mode === 'Confirm' || isUnnamed) {
    const cause = autoRestore?.mode === 'Confirm' ? 'spec.autoRestore.mode is Confirm' : 'it has no data yet';
    const unnamed = autoRestore && isUnnamed ? '. Neither spec.autoRestore nor a policy names that store' : '';
    const caution = tooEarly.length === 0 ? '' : '. Make sure that the cluster that wrote it has stopped';
    return ask('BackupFound', `${cause}, and ${store} has a backup of this cluster until ${dated}${unnamed}${caution}`);
  }
  if (backups.isFollowed) {
    const message =
      'a pod still archives the last changes of an earlier cluster with this name. The restore begins once it has ended';
    return { asks: true, blocked: { reason: 'StoreNotQuiet', message } };
  }
  if (tooEarly.length === 0) return undefined;
  const why = `${store} got a backup with this name at ${written}, so that cluster may still run. If it writes nothing more, the restore begins at ${timestamp(new Date(quietAt))}`;
  const blocked = toProgress('StoreNotQuiet', offerShortcut(cluster, why, { storeName }));
  return { asks: true, blocked, actions: now.getTime() > quietAt + 1000 ? removeJobs(tooEarly) : [] };
}

function orderRestore(
  { cluster, refused }: Waiting,
  chosen: ChosenBackup,
  surveys: readonly Survey[],
  now: Date,
): Step {
  const firstStart = recordStart(cluster, surveys, chosen, now);
  const message = `RaftRestore "${automaticName(cluster)}": ${refused ?? `it begins, from RaftSnapshotStore "${chosen.storeName}"`}`;
  return {
    firstStart,
    blocked: {
      reason: refused === undefined ? 'AutoRestoring' : 'Refused',
      message,
      advice: { about: `RaftRestore/${automaticName(cluster)}` },
    },
    actions: [
      { kind: 'createRestore', restore: automaticRestore(cluster, chosen.storeName) },
      ...announce(cluster, firstStart),
    ],
  };
}

function announce({ status }: RaftCluster, firstStart: FirstStart): AutoRestoreAction[] {
  if (status?.firstStart || !isWorthTelling(firstStart)) return [];
  const tell = firstStart.stores.some(({ message }) => message) ? warning : note;
  const words = describeFirstStart(firstStart);
  return [
    {
      kind: 'event',
      event: firstStart.taken
        ? tell('BackupChosen', 'CreateMembers', words)
        : tell('StartedEmpty', 'CreateMembers', words),
    },
  ];
}

/** They may be empty, as after a restore that was given up. Or they have writes that no backup has. */
function findUnfinishedDisks(waiting: Waiting): Progress | undefined {
  const left = listKeptDisks(waiting);
  if (left.length === 0) return undefined;
  const why = `an earlier cluster that never became ready has left PersistentVolumeClaims ${left.map(({ metadata }) => metadata.name).join(', ')}. To restore the backup, delete them`;
  return {
    reason: 'DisksInUse',
    message: `${why}. To start on them, and give up the backup's data, type "${startEmptyCommand(waiting.cluster)}"`,
  };
}

const toProgress = (reason: ProgressReason, { message, advice }: Advised, about?: string): Progress => ({
  reason,
  message,
  advice: { ...advice, ...(about && { about }) },
});

function askPerson(
  waiting: Waiting,
  reason: ProgressReason,
  why: string,
  offers: readonly Offer[],
  about?: string,
): Step {
  return { asks: true, blocked: toProgress(reason, offerData(waiting, why, offers), about) };
}
