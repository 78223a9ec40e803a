/**
 * All that is worth knowing about a cluster, as one list. HEALTH, the heartbeat, the screens and the metrics only
 * filter it.
 */

import type { AnyCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { findIgnoredInCluster, findIgnoredInPolicy } from '../../../api/ignored-settings.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import { isLasting } from '../../resources/labels.ts';
import { chooseChanges } from '../changes-row.ts';
import { type Finding, isOutage, type Trouble } from '../finding.ts';
import { listLostHistories } from '../lost-histories.ts';
import { Patience } from '../patience.ts';
import { nameWithKind, type Own, type Related, selectOwn } from '../related.ts';
import { outcomeOf, snapshotRows } from '../rows.ts';
import type { Run } from '../run-state.ts';
import { withStoreCure } from '../store-troubles.ts';
import * as agreement from './agreement.ts';
import * as archives from './archives.ts';
import * as backups from './backups.ts';
import * as clients from './clients.ts';
import * as disks from './disks.ts';
import type { FindingEntry } from './entry.ts';
import * as heartbeat from './heartbeat.ts';
import * as histories from './histories.ts';
import { blameLackingKey, findBackupLack } from './judge-backups.ts';
import { findMemberTrouble } from './judge-members.ts';
import * as majority from './lost-majority.ts';
import * as members from './members.ts';
import * as operator from './operator.ts';
import * as policies from './policies.ts';
import * as progress from './progress.ts';
import { byKindAndName, findRunTrouble, runNeedsYou, runOpen, snapshotNeedsYou } from './runs.ts';
import * as space from './space.ts';
import { explainFull } from './space.ts';
import * as spec from './spec.ts';
import { markRepeats } from './tell-once.ts';

/** Causes come before their consequences: a finding can only be a repeat of an earlier one. */
// biome-ignore format: a line for each would take two screens
export const findingEntries: readonly FindingEntry[] = [
  operator.operatorAway, spec.namespaceCopy, members.restoreStuck, majority.majorityLost, majority.allDisksLost,
  majority.outOfResources, majority.onlyMemberDown, space.full, members.otherAlarm, members.servesNoClient,
  members.membersUnseen, disks.claimDeleted, agreement.diverged, operator.noOperator, clients.certificatesFaulty,
  clients.usersFaulty, spec.wrongUnit, progress.stalled, progress.pausedNotReady, members.membersNotServing,
  operator.recorded, progress.standstill, histories.missedData, agreement.dataDiffer, histories.unprovenStart,
  clients.clientsRefused, space.nearQuota, spec.tightSpread, disks.undersized, spec.settingIgnored, runNeedsYou,
  archives.encryptionKeyGone, backups.backupLost, backups.storeReadOnly, backups.backupsFail, backups.backupOverdue,
  archives.archiveBad, archives.archiveMissing, policies.policyFails, policies.changesNotArchived, snapshotNeedsYou,
  histories.secondWriter, heartbeat.heartbeatFails, progress.changing, progress.awaitsSilence, backups.takingBackup,
  progress.hibernated, backups.notBackedUpYet, backups.keysDropped, heartbeat.heartbeatNotSent, clients.noClientReady,
  clients.rootPassword, histories.lostHistory, archives.oldEncryptionKeyGone, clients.certificatesEnd,
  clients.openWatches, members.crowded, members.memberRemark, runOpen, progress.progress, progress.leaderAsked,
  policies.policyRemark, policies.burstSchedule, archives.storeRemark, archives.snapshotRemark,
];

/** `status` lists this many snapshots. */
export const NEWEST_SNAPSHOTS = 3;

/**
 * The one to mend first comes first: an outage, and otherwise a cause before its effects. `patience` learns when the
 * list may change although no object does.
 */
export function listFindings(
  cluster: AnyCluster,
  related: Related,
  now: number,
  patience = new Patience(now),
): Finding[] {
  const { unattendedSince: since } = related;
  const away = since === undefined ? [] : [operator.operatorAway.describe(cluster.metadata.namespace, since)];
  const copy = spec.namespaceCopy.find(cluster);
  // All else about a copy follows from that, and its cures are for the original.
  if (copy) return [...away, copy];
  const own = selectOwn(cluster, related);
  const { runs, stores } = own;
  const snapshots = runs.filter((run) => run.kind === 'RaftSnapshot');
  const open = runs.filter((run) => outcomeOf(run) === 'Running').sort(byKindAndName);
  const isOfUser = isLasting(cluster);
  // The summary of a restore test's cluster says what it is, and reports no other object.
  const recorded = isOfUser ? readRecorded(cluster, related) : {};
  const ofSpace =
    own.policies.map((policy) => space.nearQuota.find(cluster, policy)).find(Boolean) ?? space.nearQuota.find(cluster);
  const ofMembers = explainFull(cluster, runs, explainByRuns(findMemberTrouble(cluster, patience), runs, open), {
    ofSpace,
    recorded: recorded.trouble,
  });
  const outage = ofMembers && isOutage(ofMembers) ? ofMembers : undefined;
  const ofRuns = open.flatMap((run) => findRunTrouble(run, patience, cluster.status?.sizeBytes) ?? []);
  const backupLack = blameLackingKey(
    cluster,
    snapshots,
    backups.storeReadOnly.findWritesWithoutBackup(cluster, own) ??
      findBackupLack(cluster, { ...related, runs: open, policies: own.policies }, patience, recorded.underway),
  );
  const isUnderway = backupLack?.id === backups.takingBackup.id;
  const ofBackups = [archives.archiveBad.find(runs), isUnderway ? undefined : backupLack];
  // A bad archive explains why a backup lacks, so it comes first unless the policy has a trouble of its own.
  if (findCondition(cluster.status?.conditions, 'BackedUp')?.status === 'False') ofBackups.reverse();
  const found = [
    ...away,
    recorded.trouble,
    outage,
    // These keep members from serving.
    isOfUser ? spec.wrongUnit.find(cluster) : undefined,
    clients.certificatesFaulty.find(cluster),
    outage ? undefined : ofMembers,
    disks.claimDeleted.find(cluster, related),
    operator.noOperator.find(cluster, patience),
    progress.stalled.find(cluster),
    progress.pausedNotReady.find(cluster),
    clients.usersFaulty.find(cluster),
    progress.standstill.find(cluster, related, patience),
    histories.missedData.find(cluster),
    agreement.dataDiffer.find(cluster),
    histories.unprovenStart.find(cluster, runs),
    clients.clientsRefused.find(cluster),
    ofSpace,
    isOfUser ? spec.tightSpread.find(cluster) : undefined,
    disks.undersized.find(cluster),
    // A restore may wait for such a key.
    ...stores.map((store) => archives.findLackingKeys(store, snapshots, now)),
    ...ofRuns.filter(({ id }) => id === runNeedsYou.id),
    spec.settingIgnored.find(cluster, findIgnoredInCluster(cluster)),
    ...ofBackups,
    archives.archiveMissing.find(cluster, runs),
    ...ofRuns.filter(({ id }) => id === snapshotNeedsYou.id),
    ...listOfPolicies(cluster, own, related, patience),
    progress.findChange(cluster),
    isUnderway ? backupLack : undefined,
    recorded.drop,
    ...listNotes(cluster, own, now),
  ];
  return markRepeats(
    found.flatMap((finding) => (finding ? withStoreCure(finding, related.stores) : [])),
    findingEntries,
  );
}

/** `open`: the runs that have not ended. */
function explainByRuns(trouble: Trouble | undefined, runs: readonly Run[], open: readonly Run[]): Trouble | undefined {
  if (trouble?.id === members.restoreStuck.id) return members.restoreStuck.withItsCause(trouble, runs);
  const restore = open.find((run) => run.kind === 'RaftRestore' && run.spec.target.cluster !== undefined);
  return trouble?.id === majority.allDisksLost.id && restore
    ? majority.allDisksLost.whileRestored(trouble, restore)
    : trouble;
}

const listOfPolicies = (cluster: AnyCluster, own: Own, related: Related, patience: Patience) => [
  ...own.policies.flatMap((policy) => [
    policies.policyFails.find(cluster, policy),
    policies.changesNotArchived.find(cluster, policy, patience),
  ]),
  ...own.policies.map((policy) => spec.settingIgnored.find(policy, findIgnoredInPolicy(policy, cluster))),
  policies.policyFails.findStuckVerification(cluster, own.runs),
  ...own.stores.map((store) => histories.secondWriter.find(cluster, store, own.policies)),
  ...heartbeat
    .listSenders(own.policies, related.policies)
    .map((policy) => heartbeat.heartbeatFails.find(policy, patience)),
  heartbeat.heartbeatNotSent.find(own.policies, related.policies),
];

/** The findings that need no person. */
function listNotes(cluster: AnyCluster, own: Own, now: number): (Finding | undefined)[] {
  const snapshots = own.runs.filter((run) => run.kind === 'RaftSnapshot');
  const archiving = own.policies.filter((policy): policy is RaftSnapshotPolicy => policy.kind === 'RaftSnapshotPolicy');
  const ended = snapshotRows(snapshots)
    .slice(0, NEWEST_SNAPSHOTS)
    .filter(({ outcome }) => outcome !== 'Running');
  return [
    progress.hibernated.find(cluster),
    backups.notBackedUpYet.find(cluster),
    ...archiving.map((policy) => backups.keysDropped.find(policy, snapshots)),
    ...listLostHistories(cluster, snapshots, chooseChanges(archiving, now)?.store).map(histories.lostHistory.describe),
    clients.noClientReady.find(cluster),
    clients.certificatesEnd.find(cluster),
    clients.openWatches.find(cluster),
    clients.rootPassword.find(cluster),
    members.crowded.find(cluster),
    ...(cluster.status?.members ?? []).map(members.memberRemark.find),
    ...own.runs.filter((run) => outcomeOf(run) === 'Running').map((run) => runOpen.describe(cluster, run, now)),
    progress.progress.find(cluster),
    progress.leaderAsked.find(cluster),
    ...own.policies.map(policies.policyRemark.find),
    ...own.stores.map(archives.storeRemark.find),
    ...ended.map((row, at) => archives.snapshotRemark.find(row, at === 0, snapshots)),
    ...own.policies.map(policies.burstSchedule.find),
  ];
}

/** What the operator has concluded from an object that the caller does not see. */
function readRecorded(
  { status }: AnyCluster,
  related: Related,
): { trouble?: Trouble; underway?: Finding; drop?: Finding } {
  const { state, summary: title = '', about, command = '' } = status?.health ?? {};
  // A summary with `about` stands for a trouble, so this one has none.
  if (state === 'Healthy' && title !== '' && related.policies.length === 0)
    return { drop: backups.keysDropped.asRecorded(title) };
  const seen = [...related.runs, ...related.policies, ...(related.stores ?? [])];
  if (about === undefined || seen.some((object) => nameWithKind(object) === about)) return {};
  return state === 'Changing'
    ? { underway: backups.takingBackup.describe(about, title) }
    : { trouble: operator.recorded.describe(title, about, command) };
}
