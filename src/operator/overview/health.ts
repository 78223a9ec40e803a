/** Is a cluster all right? The one answer for the page, the plugin and `status.health`, which `kubectl get` prints. Pure. */

import { type AnyCluster, awaitsData, hibernates, type RaftClusterStatus } from '../../api/cluster.ts';
import { deletesHistory } from '../../api/compaction.ts';
import { type Condition, findCondition, upTo } from '../../api/conditions.ts';
import { findIgnoredInCluster, findIgnoredInPolicy, type IgnoredSetting } from '../../api/ignored-settings.ts';
import { type RaftSnapshot, STORED } from '../../api/snapshot.ts';
import { findFailedProof } from '../../api/verification.ts';
import { NOTABLE_SECONDS } from '../../base/clock-difference.ts';
import { allowTimeFor } from '../../base/time-for-data.ts';
import { listAdvised, separateCommand } from '../resources/advice.ts';
import { BACKUP_LOST } from '../resources/cluster-backups.ts';
import { declaredNameOf, isLasting, SKIP_SNAPSHOTS } from '../resources/labels.ts';
import { NAMESPACE_COPY } from '../resources/pods/brought-back.ts';
import { judgeArchive, newestFirst } from '../resources/restorable.ts';
import { STORE_READ_ONLY } from '../resources/stores/store-readiness.ts';
import { kubectlCommand, namedAs, pluginCommand, spelledOut } from './cluster-state.ts';
import { findMissedData } from './first-start-words.ts';
import { findDifferenceTrouble, findMemberTrouble, findRefusedClients, isBelowQuota } from './member-troubles.ts';
import { limitsMs, Patience } from './patience.ts';
import { findPodMistakes } from './pod-mistakes.ts';
import { findChangesProblem, findPolicyProblem, outcomeOf, type Policy } from './rows.ts';
import { clusterOf, judgeRun, type Run } from './run-state.ts';
import type { ShownTrouble, State } from './shown.ts';
import { areExplained, blameStore, blameStoresOf, waitsForStore } from './store-troubles.ts';
import { spanWords } from './time-words.ts';

/** Objects in the cluster's namespace, as far as the caller may list them. Those of other clusters are ignored. */
export interface Related {
  /** Snapshots are among them. */
  readonly runs: readonly Run[];
  readonly policies: readonly Policy[];
}

export interface Health {
  readonly state: State;
  /** Why it is not healthy, in a few words. */
  readonly summary?: string | undefined;
  /** The other object that decides the answer, as Kind/name. */
  readonly about?: string | undefined;
  /** The one that matters most comes first. */
  readonly troubles: readonly ShownTrouble[];
  /** When the answer may change although no object does, in milliseconds since 1970. */
  readonly changesAt?: number | undefined;
}

interface Change {
  readonly title: string;
  readonly about?: string;
}

export const nameWithKind = ({ kind, metadata }: Run | Policy): string => `${kind}/${metadata.name}`;

export function judgeCluster(cluster: AnyCluster, related: Related, now: number): Health {
  const copy = findCopyTrouble(cluster);
  if (copy) return { state: 'Warning', summary: copy.title, troubles: [copy] };
  const patience = new Patience(now);
  const { runs, policies } = selectOwn(cluster, related);
  const recorded = readRecorded(cluster, [...runs, ...policies]);
  const ofSpace = policies.map((policy) => findSpaceTrouble(cluster, policy)).find(Boolean);
  const whyFull = ofSpace ?? findFutileCompaction(cluster, runs);
  const ofMembers = explainFull(cluster, findMemberTrouble(cluster, patience), whyFull, recorded.trouble);
  const ofSpec = findSpecTroubles(cluster, patience);
  const open = runs.filter((run) => outcomeOf(run) === 'Running').sort(byWeight);
  const backups = judgeBackups(cluster, { runs: open, policies }, patience, recorded);
  const ofRuns = open.flatMap((run) => findRunTrouble(run, patience, cluster.status?.sizeBytes) ?? []);
  const change = findChange(cluster);
  const isOfSnapshot = ({ about }: ShownTrouble) => about?.startsWith('RaftSnapshot/');
  const ofPolicies = policies.map(
    (one) => findPolicyTrouble(cluster, one) ?? findChangesTrouble(cluster, one, patience, backups.trouble),
  );
  const mistakes = isLasting(cluster) ? findPodMistakes(cluster) : [];
  const lesser = [
    findMissedData(cluster),
    findDifferenceTrouble(cluster),
    findUnprovenStart(cluster, runs),
    findRefusedClients(cluster),
    ofSpace,
    ...mistakes,
    findSizeTrouble(cluster),
    describeIgnored(cluster, findIgnoredInCluster(cluster)),
    ...ofRuns.filter((trouble) => !isOfSnapshot(trouble)),
    ...listBackupTroubles(cluster, runs, backups.trouble),
    ...ofRuns.filter((one) => isOfSnapshot(one) && !areExplained(one.stores, [backups.trouble, ...ofPolicies])),
    ...ofPolicies,
    ...policies.map((policy) => describeIgnored(policy, findIgnoredInPolicy(policy, cluster))),
  ];
  const found = [
    ofMembers,
    ...ofSpec,
    ofMembers === undefined && ofSpec.length === 0 ? findStandstill(cluster, patience) : undefined,
    // Runs and backups wait for a cluster that is down, and would only repeat its trouble.
    ...(ofMembers?.isOutage ? [...mistakes, ...listBackupTroubles(cluster, runs)] : lesser),
  ].filter((trouble) => trouble !== undefined);
  const all = recorded.trouble && !ofMembers ? [recorded.trouble, ...found] : found;
  // Ten snapshots that wait for one store are one trouble.
  const troubles = all.filter((one, at) => all.findIndex((other) => isSame(one, other)) === at);
  const { title: summary, about } = troubles[0] ?? change ?? backups.change ?? {};
  const calm = hibernates(cluster) ? 'Hibernated' : summary === undefined ? 'Healthy' : 'Changing';
  const state = troubles[0] === undefined ? calm : troubles[0].isOutage ? 'Down' : 'Warning';
  return { state, summary, about, troubles, changesAt: patience.endsAt };
}

/** All other troubles of a copy follow from this one, and their cures are for the original. */
function findCopyTrouble(cluster: AnyCluster): ShownTrouble | undefined {
  const { reason, message = '' } = findCondition(cluster.status?.conditions, 'Stalled') ?? {};
  if (reason !== NAMESPACE_COPY) return undefined;
  const command = kubectlCommand('describe', cluster.kind, namedAs(cluster));
  return {
    isOutage: false,
    title: 'It is a copy from another namespace',
    command,
    ...separateCommand(cluster, message),
  };
}

/** The first of its troubles that puts the cluster's backups in doubt. */
export function findBackupTrouble(cluster: AnyCluster, related: Related, now: number): ShownTrouble | undefined {
  const patience = new Patience(now);
  const { runs, policies } = selectOwn(cluster, related);
  const open = runs.filter((run) => outcomeOf(run) === 'Running');
  return (
    listBackupTroubles(cluster, runs, judgeBackups(cluster, { runs: open, policies }, patience, {}).trouble).find(
      Boolean,
    ) ?? policies.map((policy) => findChangesTrouble(cluster, policy, patience)).find(Boolean)
  );
}

export const selectOwn = ({ metadata: { name } }: AnyCluster, { runs, policies }: Related): Related => ({
  runs: runs.filter((run) => clusterOf(run) === name && isLasting(run)),
  policies: policies.filter(({ spec }) => 'clusterName' in spec && spec.clusterName === name),
});

const isSame = (a: ShownTrouble, b: ShownTrouble) =>
  a.title === b.title || (a.about !== undefined && b.about !== undefined && a.command === b.command);

const kindsByWeight = ['RaftRecovery', 'RaftRestore', 'RaftCompaction', 'RaftSnapshot'];
const byWeight = (a: Run, b: Run) =>
  kindsByWeight.indexOf(a.kind) - kindsByWeight.indexOf(b.kind) || (a.metadata.name < b.metadata.name ? -1 : 1);

/** `status` with the answer in it. `related` has to be complete. `clockAheadMs`: of the operator's machine. */
export function recordHealth(
  cluster: AnyCluster,
  given: RaftClusterStatus,
  related: Related,
  now: number,
  clockAheadMs = 0,
) {
  const { health: _, operatorClockAheadSeconds: __, ...status } = given;
  const { state, summary, about, troubles, changesAt } = judgeCluster({ ...cluster, status }, related, now);
  const health: RaftClusterStatus['health'] = {
    state: state === 'Warning' ? 'NeedsYou' : state,
    ...(summary !== undefined && { summary: upTo(512, summary) }),
    ...(troubles[0] && { command: troubles[0].command }),
    ...(about !== undefined && { about }),
  };
  const shown = cluster.status?.operatorClockAheadSeconds ?? 0;
  // The measurement wavers, which is not worth a write.
  const isNear = clockAheadMs !== 0 && Math.abs(clockAheadMs / 1000 - shown) < NOTABLE_SECONDS;
  const seconds = isNear ? shown : Math.round(clockAheadMs / 1000);
  const clock = Math.abs(seconds) >= NOTABLE_SECONDS && { operatorClockAheadSeconds: seconds };
  return { status: { ...status, health, ...clock }, changesAt };
}

/** Whether a change of a run can change the answer for its cluster. The progress of a snapshot does not. */
export function changesHealth(before: Run, after: Run, now: number): boolean {
  const [was, is] = [before, after].map((run) => {
    const patience = new Patience(now);
    const trouble = outcomeOf(run) === 'Running' ? findRunTrouble(run, patience) : findBadArchive([run]);
    const archive = run.kind === 'RaftSnapshot' && judgeArchive(run);
    return {
      summary: `${outcomeOf(run)} ${archive} ${trouble?.title}`,
      endsAt: patience.endsAt ?? Number.POSITIVE_INFINITY,
    };
  });
  return was!.summary !== is!.summary || is!.endsAt < was!.endsAt;
}

/** The same for a policy. */
export const changesProblem = (before: Policy, after: Policy): boolean =>
  before.spec.suspend !== after.spec.suspend ||
  before.metadata.generation !== after.metadata.generation ||
  [findPolicyProblem, findChangesProblem].some((find) => find(before)?.reason !== find(after)?.reason);

/** What the operator has concluded from an object that the caller does not see. */
function readRecorded(
  { status }: AnyCluster,
  seen: readonly (Run | Policy)[],
): { trouble?: ShownTrouble; change?: Change } {
  const { state, summary: title = '', about, command = '' } = status?.health ?? {};
  if (about === undefined || seen.some((one) => nameWithKind(one) === about)) return {};
  if (state === 'Changing') return { change: { title, about } };
  return { trouble: { isOutage: false, title, message: `the status of ${about} says more`, command, about } };
}

/** A cluster counts as healthy only if its status says so. */
function findChange({ status }: AnyCluster): Change | undefined {
  const [ready, progressing, reconciling] = ['Ready', 'Progressing', 'Reconciling'].map((type) =>
    findCondition(status?.conditions, type),
  );
  const condition = progressing?.status === 'True' ? progressing : ready?.status === 'True' ? reconciling : ready;
  return ready?.status === 'True' && condition === undefined
    ? undefined
    : { title: spelledOut(condition?.reason ?? 'New') };
}

/** A change that has not moved for too long. Each member that leaves or returns counts as a move. */
function findStandstill(cluster: AnyCluster, patience: Patience): ShownTrouble | undefined {
  const { conditions = [], operation, sizeBytes } = cluster.status ?? {};
  const change = findChange(cluster);
  // A restore or a compaction that holds the lock has limits of its own.
  if (change === undefined || operation?.holder !== undefined) return undefined;
  const moving = ['Reconciling', 'Progressing', 'Ready'].flatMap((type) => findCondition(conditions, type) ?? []);
  const { reason = '', message = '' } = moving.find(({ status }) => status === 'True') ?? moving.at(-1) ?? {};
  if (reason === 'AutoRestoring') return undefined;
  const limitMs = ['StoreNotFound', 'StoreNotReady', 'StoreNotListed'].includes(reason)
    ? limitsMs.settling
    : limitsMs.step + allowTimeFor(sizeBytes);
  if (!patience.hasRunOut(limitMs, operation?.since, ...moving.map((one) => one.lastTransitionTime))) return undefined;
  const title = `It is stuck: ${change.title.toLowerCase()} for over ${spanWords(limitMs)}`;
  return {
    isOutage: false,
    title,
    command: pluginCommand('logs', namedAs(cluster)),
    ...separateCommand(cluster, message),
  };
}

function findSpecTroubles(cluster: AnyCluster, patience: Patience): ShownTrouble[] {
  const { metadata, status } = cluster;
  const findWithStatus = (type: string, is: Condition['status']) =>
    status?.conditions?.find((one) => one.type === type && one.status === is);
  const warning = (
    title: string,
    condition: Pick<Condition, 'message'> | undefined,
    command: string,
  ): ShownTrouble[] =>
    condition ? [{ isOutage: false, title, command, ...separateCommand(cluster, condition.message) }] : [];
  const describe = kubectlCommand('describe', cluster.kind, namedAs(cluster));
  const edit = kubectlCommand('edit', cluster.kind, namedAs(cluster));
  const isUnseen =
    status?.conditions === undefined && patience.hasRunOut(limitsMs.firstStatus, metadata.creationTimestamp);
  const unseen = { message: 'it has no status. Check that an operator runs, and that it watches this namespace' };
  const stalled = findWithStatus('Stalled', 'True');
  const certificates = findWithStatus('CertificatesReady', 'False');
  const users = findWithStatus('UsersReady', 'False');
  const isTold = [certificates?.reason, users?.reason, 'WrongUnit'].includes(stalled?.reason) || status?.quorumLoss;
  const resting = findWithStatus('Ready', 'False') && findWithStatus('Progressing', 'False');
  // This wait ends by itself, but a person who knows more can shorten the outage.
  const mayShorten = resting?.reason === 'StoreNotQuiet' && listAdvised(cluster, resting.message).length > 0;
  return [
    ...warning('It waits until the old cluster is silent', mayShorten ? resting : undefined, describe),
    ...warning('No operator manages it', isUnseen ? unseen : undefined, 'kubectl get pods -A -l raftsman.dev/operator'),
    ...warning(
      awaitsData(cluster) ? 'It waits for its data' : 'A change cannot go on',
      isTold ? undefined : stalled,
      edit,
    ),
    ...warning('It is paused, and not ready', resting?.reason === 'Paused' ? resting : undefined, edit),
    ...warning('Certificates are not in order', certificates, describe),
    ...warning('Users are not in order', users, describe),
  ];
}

/** The members serve data that their restore could not confirm. No person may have watched it. */
function findUnprovenStart({ status }: AnyCluster, runs: readonly Run[]): ShownTrouble | undefined {
  const { from } = status?.autoRestore ?? {};
  const restore =
    from && status?.lineage === undefined && runs.find(({ metadata }) => metadata.uid === from.restoreUid);
  if (!restore || outcomeOf(restore) !== 'Failed') return undefined;
  return {
    isOutage: false,
    title: 'The restore of its data has failed',
    message: findCondition(restore.status?.conditions, 'Complete')?.message ?? '',
    command: kubectlCommand('describe', restore.kind, namedAs(restore)),
    about: nameWithKind(restore),
  };
}

function findSizeTrouble(cluster: AnyCluster): ShownTrouble | undefined {
  const { reason, message } = findCondition(cluster.status?.conditions, 'Undersized') ?? {};
  if (message === undefined || !isLasting(cluster)) return undefined;
  const title = reason === 'MemoryLow' ? 'Members need more memory' : 'Members need larger disks';
  return { isOutage: false, title, message, command: kubectlCommand('edit', cluster.kind, namedAs(cluster)) };
}

function describeIgnored(object: AnyCluster | Policy, ignored: readonly IgnoredSetting[]): ShownTrouble | undefined {
  const [first] = ignored;
  if (first === undefined || !isLasting(object)) return undefined;
  const named = { ...namedAs(object), name: declaredNameOf(object) };
  const about = object.kind === 'RaftCluster' ? undefined : nameWithKind(object);
  return {
    isOutage: false,
    title: `${about ? `Policy ${named.name}: ` : ''}${first.field} has no effect`,
    message: ignored.map(({ field, why }) => `${field}: ${why}`).join('. '),
    command: kubectlCommand('edit', object.kind, named),
    ...(about && { about }),
  };
}

function findRunTrouble(run: Run, patience: Patience, clusterBytes?: number): ShownTrouble | undefined {
  const { need, message } = judgeRun(run, patience, clusterBytes);
  if (need === undefined) return undefined;
  const { problem, ...advice } = need;
  const title = `${run.kind.replace('Raft', '')} ${run.metadata.name} ${problem}`;
  return { isOutage: false, title, message, ...advice, about: nameWithKind(run) };
}

/** `open`: the runs that have not ended. */
function judgeBackups(
  cluster: AnyCluster,
  { runs: open, policies }: Related,
  patience: Patience,
  recorded: { readonly change?: Change },
): { trouble?: ShownTrouble; change?: Change } {
  const { metadata, status = {} } = cluster;
  const { formed, lastSnapshot, snapshotDueTime = status.nextSnapshotTime } = status;
  const backedUp = findCondition(status.conditions, 'BackedUp');
  const isSkipped = (metadata.annotations?.[SKIP_SNAPSHOTS] ?? 'false') !== 'false' && backedUp === undefined;
  // A cluster that has never served has no data yet, and those of a hibernating one do not change.
  if (!formed || !isLasting(cluster) || isSkipped) return {};
  const named = namedAs(cluster);
  const warning = (
    title: string,
    message: string,
    command = pluginCommand('snapshot', named),
    more?: Partial<ShownTrouble>,
  ) => ({
    trouble: { isOutage: false, title, message, command, ...more },
  });
  if (backedUp?.reason === BACKUP_LOST)
    return warning(
      lastSnapshot ? 'The newest backup cannot be restored' : 'No backup can be restored',
      backedUp.message,
      pluginCommand('snapshots', named),
    );
  if (backedUp?.reason === STORE_READ_ONLY)
    return warning(
      'No new backups: the store is read-only',
      `${backedUp.message}. Unless this is a rehearsal, remove that field, or name another store`,
      `kubectl get raftsnapshotstores -n ${named.namespace}`,
    );
  // A policy needs a moment to see that the cluster has formed.
  if (backedUp?.status === 'False' && backedUp.reason !== 'ClusterNotReady')
    return warning(
      lastSnapshot ? 'Backups fail' : 'No backup: snapshots fail',
      backedUp.message,
      pluginCommand('logs', named),
      blameStoresOf(policies.filter((one) => one.kind === 'RaftSnapshotPolicy')),
    );
  if (hibernates(cluster)) return {};
  const lateMs = limitsMs.lateSnapshot + (snapshotDueTime === undefined ? limitsMs.unscheduled : 0);
  if (lastSnapshot && !patience.hasRunOut(lateMs, snapshotDueTime ?? lastSnapshot.time)) return {};
  const lack = lastSnapshot ? 'The backup is overdue' : 'No backup';
  const taking = open.filter((run) => run.kind === 'RaftSnapshot' && run.spec.copyOf === undefined);
  const troubles = taking.map((run) => findRunTrouble(run, patience));
  const underway = taking.find((_, at) => troubles[at] === undefined);
  if (underway) return { change: { title: 'Taking a backup', about: nameWithKind(underway) } };
  if (recorded.change) return recorded;
  const [stuck] = troubles;
  if (stuck) return { trouble: { ...stuck, title: `${lack}. ${stuck.title}` } };
  const schedule = backedUp ? '' : '. For regular ones, create a RaftSnapshotPolicy, or resume one that is suspended';
  const last = lastSnapshot ? `the last good snapshot is of ${lastSnapshot.time}` : 'it has no good snapshot';
  return warning(lack, `${last}. Take one now${schedule}`);
}

/** A bad archive explains why a backup lacks, so it comes first unless the policy has a trouble of its own. */
function listBackupTroubles(cluster: AnyCluster, runs: readonly Run[], lack?: ShownTrouble) {
  const isFailing = findCondition(cluster.status?.conditions, 'BackedUp')?.status === 'False';
  const bad = findBadArchive(runs);
  return [...(isFailing ? [lack, bad] : [bad, lack]), findMissingArchives(cluster, runs)];
}

/** Newer snapshots do not end this trouble: what has deleted one archive may delete the next. */
function findMissingArchives(cluster: AnyCluster, runs: readonly Run[]): ShownTrouble | undefined {
  const missing = runs
    .filter((run): run is RaftSnapshot => run.kind === 'RaftSnapshot' && judgeArchive(run) === 'Missing')
    .sort((a, b) => newestFirst(a, b) || byWeight(a, b));
  const [newest] = missing;
  return (
    newest && {
      isOutage: false,
      title: missing.length === 1 ? 'An archive is missing' : `${missing.length} archives are missing`,
      message: `RaftSnapshot "${newest.metadata.name}": ${findCondition(newest.status?.conditions, STORED)?.message}`,
      command: pluginCommand('snapshots', namedAs(cluster)),
      about: nameWithKind(newest),
    }
  );
}

/** The status of a cluster does not say that one of its archives has failed verification. */
function findBadArchive(runs: readonly Run[]): ShownTrouble | undefined {
  const findFailure = ({ status }: Run) => findFailedProof(status?.conditions);
  const [newest] = runs
    .filter((run): run is RaftSnapshot => run.kind === 'RaftSnapshot' && findFailure(run) !== undefined)
    .sort((a, b) => newestFirst(a, b) || byWeight(a, b));
  return (
    newest && {
      isOutage: false,
      title: 'A backup is bad',
      message: `RaftSnapshot "${newest.metadata.name}": ${findFailure(newest)!.message}`,
      command: kubectlCommand('describe', newest.kind, namedAs(newest)),
      about: nameWithKind(newest),
    }
  );
}

const spaceTitles: Readonly<Record<string, string>> = {
  DataFillQuota: 'compaction cannot free enough',
  CompactionHeldUp: 'compaction is held up',
  FileGrowsBack: 'its file grows back after each defragmentation',
};

/** Why a policy with `nearQuota` has not made room. */
function findSpaceTrouble(cluster: AnyCluster, policy: Policy): ShownTrouble | undefined {
  const { reason = '', message = '' } = findPolicyProblem(policy) ?? {};
  if (!(reason in spaceTitles)) return undefined;
  return {
    isOutage: false,
    title: `It is ${isFull(cluster) ? 'full' : 'near its quota'}, and ${spaceTitles[reason]}`,
    message,
    command:
      reason !== 'CompactionHeldUp'
        ? pluginCommand('usage', namedAs(cluster))
        : kubectlCommand('describe', policy.kind, namedAs(policy)),
    about: nameWithKind(policy),
  };
}

/** A compaction that has left the alarm, if no key was deleted since. */
function findFutileCompaction(cluster: AnyCluster, runs: readonly Run[]): ShownTrouble | undefined {
  const { clusterId, revision = 0 } = cluster.status ?? {};
  const futile = runs
    .filter((run) => run.kind === 'RaftCompaction')
    .filter(({ spec, status }) => deletesHistory(spec) && status?.disarmed === false)
    .find(({ status }) => status?.clusterId === clusterId && (status?.revision ?? 0) >= revision);
  if (futile === undefined || isBelowQuota(cluster)) return undefined;
  return {
    isOutage: true,
    title: `It is full, and ${spaceTitles['DataFillQuota']}`,
    message: findCondition(futile.status?.conditions, 'Complete')?.message ?? '',
    command: pluginCommand('usage', namedAs(cluster)),
    about: nameWithKind(futile),
  };
}

const isFull = ({ status }: AnyCluster): boolean => status?.alarms?.[0]?.type === 'NoSpace' && !status.quorumLoss;

/** The usual advice for a full cluster is to compact it. That is wrong once a compaction has been tried. */
function explainFull(
  cluster: AnyCluster,
  ofMembers?: ShownTrouble,
  ofSpace?: ShownTrouble,
  recorded?: ShownTrouble,
): ShownTrouble | undefined {
  const cause = ofSpace ?? (recorded?.about?.startsWith('RaftCompaction') ? recorded : undefined);
  return ofMembers && cause && isFull(cluster) ? { ...cause, isOutage: true } : ofMembers;
}

/** Problems that the condition `BackedUp` leaves out: with copies, retention and compaction. */
function findPolicyTrouble({ status }: AnyCluster, policy: Policy): ShownTrouble | undefined {
  const problem = findPolicyProblem(policy);
  if (problem === undefined || problem.reason === 'ClusterNotReady' || problem.reason === 'ClusterNotFound')
    return undefined;
  const isTold =
    policy.kind === 'RaftSnapshotPolicy' && findCondition(status?.conditions, 'BackedUp')?.status === 'False';
  if (isTold || problem.reason === 'ArchiveMissing' || policy.spec.suspend || problem.reason in spaceTitles)
    return undefined;
  return {
    isOutage: false,
    title: `Policy ${policy.metadata.name}: ${spelledOut(problem.reason).toLowerCase()}`,
    message: problem.message,
    command: kubectlCommand('describe', policy.kind, namedAs(policy)),
    about: nameWithKind(policy),
  };
}

/** A pod is replaced within seconds. The snapshot that a policy takes for its changes may need minutes. */
function findChangesTrouble(
  cluster: AnyCluster,
  policy: Policy,
  patience: Patience,
  ofBackups?: ShownTrouble,
): ShownTrouble | undefined {
  const problem = findChangesProblem(policy);
  if (problem === undefined || !cluster.status?.formed) return undefined;
  const { reason, message, lastTransitionTime } = problem;
  if (!patience.hasRunOut(reason === 'NeedsSnapshot' ? limitsMs.step : limitsMs.settling, lastTransitionTime))
    return undefined;
  const isOfStore =
    ['StoreAway', 'StoreNotReady'].includes(reason) && policy.kind === 'RaftSnapshotPolicy' && waitsForStore(policy);
  const ofStore = isOfStore ? blameStore(policy, policy.spec.storeName) : undefined;
  return {
    isOutage: false,
    title: `Changes are not archived: ${spelledOut(reason).toLowerCase()}`,
    message: areExplained(ofStore?.stores, [ofBackups]) ? 'the store takes no snapshots either' : message,
    command: adviseOnChanges(reason, cluster, policy),
    ...ofStore,
    about: nameWithKind(policy),
  };
}

function adviseOnChanges(reason: string, cluster: AnyCluster, policy: Policy): string {
  if (reason === 'NeedsSnapshot') return pluginCommand('snapshots', namedAs(cluster));
  if (['StoreAway', 'ClusterAway', 'Behind', 'PodNotAnswering'].includes(reason))
    return pluginCommand('logs', namedAs(cluster));
  return kubectlCommand('describe', policy.kind, namedAs(policy));
}
