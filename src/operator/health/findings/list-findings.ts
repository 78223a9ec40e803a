/**
 * All that is worth knowing about a cluster, as one list. HEALTH, the heartbeat, the screens and the metrics only
 * filter it.
 */

import type { AnyCluster } from '../../../api/cluster.ts';
import { findIgnoredInCluster } from '../../../api/ignored-settings.ts';
import { isLasting } from '../../resources/labels.ts';
import { findDeletedClaims } from '../disk-troubles.ts';
import type { Finding } from '../finding.ts';
import { findMissedData } from '../first-start-words.ts';
import { findDifferenceTrouble, findMemberTrouble, findRefusedClients } from '../member-troubles.ts';
import { Patience } from '../patience.ts';
import { findPodMistakes } from '../pod-mistakes.ts';
import { nameWithKind, type Related, selectOwn } from '../related.ts';
import { outcomeOf } from '../rows.ts';
import { withStoreCure } from '../store-troubles.ts';
import { isOutage } from '../weights.ts';
import { findBackupLack, findWritesWithoutBackup, listBackupFindings } from './backup-findings.ts';
import { listHeartbeatFindings } from './heartbeat-findings.ts';
import { addKeyFindings } from './key-findings.ts';
import { listNotes } from './note-findings.ts';
import { listOtherWriters } from './other-writers.ts';
import { listPolicyFindings } from './policy-findings.ts';
import { findVerificationTrouble } from './proof-findings.ts';
import {
  byKindAndName,
  explainOpenRestore,
  explainStuckRestore,
  findRunTrouble,
  findUnprovenStart,
} from './run-findings.ts';
import { explainFull, findSpaceTrouble } from './space-findings.ts';
import {
  describeIgnored,
  describeUnattended,
  findChange,
  findCopy,
  findSizeTrouble,
  listSpecFindings,
} from './spec-findings.ts';
import { markRepeats } from './tell-once.ts';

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
  const { unattendedSince } = related;
  const away = unattendedSince === undefined ? [] : [describeUnattended(cluster.metadata.namespace, unattendedSince)];
  const copy = findCopy(cluster);
  // All else about a copy follows from that, and its cures are for the original.
  if (copy) return [...away, copy];
  const own = selectOwn(cluster, related);
  const { runs, policies } = own;
  // The summary of a restore test's cluster says what it is, and reports no other object.
  const recorded = isLasting(cluster) ? readRecorded(cluster, related) : undefined;
  const ofSpace =
    policies.map((policy) => findSpaceTrouble(cluster, policy)).find(Boolean) ?? findSpaceTrouble(cluster);
  const ofMembers = explainFull(cluster, runs, explainStuckRestore(findMemberTrouble(cluster, patience), runs), {
    ofSpace,
    recorded,
  });
  const open = runs.filter((run) => outcomeOf(run) === 'Running').sort(byKindAndName);
  const ofRuns = open.flatMap((run) => findRunTrouble(run, patience, cluster.status?.sizeBytes) ?? []);
  const ofBackups =
    findWritesWithoutBackup(cluster, own) ??
    findBackupLack(cluster, { ...related, runs: open, policies }, patience, recorded);
  const { ofKeys, lack } = addKeyFindings(cluster, own, ofBackups, now);
  const isUnderway = lack?.id === 'TakingBackup';
  const outage = ofMembers && isOutage(ofMembers) ? explainOpenRestore(ofMembers, open) : undefined;
  const ofSpec = listSpecFindings(cluster, related, patience);
  const ofPods = isLasting(cluster) ? findPodMistakes(cluster) : [];
  const found = [
    ...away,
    recorded?.id === 'Recorded' ? recorded : undefined,
    outage,
    // These keep members from serving.
    ...ofPods.filter(({ id }) => id === 'WrongUnit'),
    ...ofSpec.filter((finding) => finding?.id === 'CertificatesFaulty'),
    outage ? undefined : ofMembers,
    findDeletedClaims(cluster, related),
    ...ofSpec.filter((finding) => finding?.id !== 'CertificatesFaulty'),
    findMissedData(cluster),
    findDifferenceTrouble(cluster),
    findUnprovenStart(cluster, runs),
    findRefusedClients(cluster),
    ofSpace,
    ...ofPods.filter(({ id }) => id !== 'WrongUnit'),
    findSizeTrouble(cluster),
    // A restore may wait for such a key.
    ...ofKeys,
    ...ofRuns.filter(({ id }) => id === 'RunNeedsYou'),
    describeIgnored(cluster, findIgnoredInCluster(cluster)),
    ...listBackupFindings(cluster, runs, isUnderway ? undefined : lack),
    ...ofRuns.filter(({ id }) => id === 'SnapshotNeedsYou'),
    ...listPolicyFindings(cluster, policies, patience),
    findVerificationTrouble(cluster, runs),
    ...listOtherWriters(cluster, own),
    ...listHeartbeatFindings(policies, related.policies, patience),
    findChange(cluster),
    isUnderway ? lack : undefined,
    recorded?.id === 'KeysDropped' ? recorded : undefined,
    ...listNotes(cluster, own, now),
  ];
  return markRepeats(found.flatMap((finding) => (finding ? withStoreCure(finding, related.stores) : [])));
}

/** What the operator has concluded from an object that the caller does not see. */
function readRecorded({ status }: AnyCluster, { runs, policies, stores = [] }: Related): Finding | undefined {
  const { state, summary: title = '', about, command = '' } = status?.health ?? {};
  // A summary with `about` stands for a trouble, so this one has none.
  if (state === 'Healthy' && title !== '' && policies.length === 0)
    return { id: 'KeysDropped', title, message: 'the condition KeysDropped of its policy says more' };
  if (about === undefined || [...runs, ...policies, ...stores].some((store) => nameWithKind(store) === about))
    return undefined;
  if (state === 'Changing') return { id: 'TakingBackup', title, message: '', about };
  return { id: 'Recorded', title, message: `the status of ${about} says more`, command, about, follows: ['members'] };
}
