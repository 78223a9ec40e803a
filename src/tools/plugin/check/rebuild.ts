/** What `spec.autoRestore` would do if the cluster were lost now, and its files applied again. */

import type { AnyCluster, RaftCluster } from '../../../api/cluster.ts';
import { raftSnapshotPolicy, raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { FoundBackups } from '../../../archives/contract/found-backups.ts';
import type { Live } from '../../../kube/objects.ts';
import { kubectlCommand, pluginCommand } from '../../../operator/health/cluster-state.ts';
import type { Run } from '../../../operator/health/run-state.ts';
import { fromNow } from '../../../operator/health/time-words.ts';
import {
  type Choice,
  type ChosenBackup,
  chooseBackup,
  expectsData,
  type StoreAnswer,
  toAnswer,
  toFound,
} from '../../../operator/rebuild/choose-backup.ts';
import { isNamed, listSearchedStores, type SearchedStore } from '../../../operator/rebuild/searched-stores.ts';
import { isRestored, takenAt } from '../../../operator/resources/backups/cluster-backups.ts';
import { judgeArchive, lacksKey, newestFirst, usesWithKey } from '../../../operator/resources/backups/restorable.ts';
import { ACCEPT_LOSS, ANY_LOSS, acceptsAnyLoss } from '../../../operator/resources/labels.ts';
import { sizeMember } from '../../../operator/resources/pods/sizing.ts';
import { fitsNewDisks } from '../../../operator/resources/space/restore-disk.ts';
import { asChecked, storeFor } from '../../../operator/resources/stores/store-readiness.ts';
import { wantsCopy } from '../../../operator/resources/tls/ca-seed.ts';
import { formatSize } from '../../../operator/resources/words/units.ts';
import { type CheckFacts, type CheckFinding, findMissingRight, joinNames } from './finding.ts';
import { checkStores } from './upkeep.ts';

export const listRebuildStores = (
  cluster: RaftCluster,
  { policies, stores, runs }: CheckFacts['around'],
): SearchedStore[] =>
  cluster.spec.autoRestore === undefined
    ? []
    : listSearchedStores(
        cluster,
        policies.filter((policy) => policy.kind === 'RaftSnapshotPolicy'),
        // Reading all unnamed stores would take long.
        stores
          .map(({ metadata }) => metadata.name)
          .filter((name) => runs.some((run) => isSnapshotIn(run, cluster, name))),
      );

const isSnapshotIn = (run: Run, { metadata }: AnyCluster, storeName: string): run is Live<RaftSnapshot> =>
  run.kind === 'RaftSnapshot' && run.spec.clusterName === metadata.name && run.spec.storeName === storeName;

const hasSeed = (cluster: RaftCluster): boolean => cluster.spec.tls.mode === 'Managed' && wantsCopy(cluster);

export function checkRebuild(facts: CheckFacts, cluster: RaftCluster): CheckFinding | undefined {
  if (acceptsAnyLoss(cluster) && !cluster.spec.bootstrap) return describeAcceptedLoss(facts, cluster);
  if (cluster.spec.autoRestore === undefined) return undefined;
  if (cluster.spec.bootstrap)
    return { result: 'Note', message: 'it would start from spec.bootstrap, which wins over autoRestore' };
  if (!fitsNewDisks(cluster)) return describeMisfit(cluster);
  const unseen = findMissingRight(facts, raftSnapshotPolicy, raftSnapshotStore);
  if (unseen) return unseen;
  const ask = (asRestored: boolean) =>
    listRebuildStores(cluster, facts.around).flatMap((asked) => listAnswers(facts, asked, asRestored));
  const answers = ask(isRestored(cluster));
  const choice = chooseBackup(answers, cluster, hasSeed(cluster));
  const finding = describeChoice(facts, cluster, choice);
  const unread = new Set(answers.flatMap(({ name, found }) => (found && !facts.backups?.has(name) ? name : [])));
  if (unread.size === 0 || choice.kind === 'Silent') return finding;
  const notRead = describeUnread(facts, [...unread]);
  // A RaftCluster that was created again, or has lost its status, does not know of its restore. Only the archives do.
  if (choice.kind === 'Unclear' && chooseBackup(ask(true), cluster, hasSeed(cluster)).kind !== 'Unclear') {
    const message = `the operator's records do not say whether the newest backups continue the older ones, and ${notRead}`;
    return { result: 'Unknown', message, command: finding.command };
  }
  // A store may hold more than this Kubernetes has records of.
  const message = `${finding.message}. This rests on the operator's records: ${notRead}`;
  // A store that does not answer is a fact, whatever the others hold.
  const lacksStore = choice.kind === 'Restore' && choice.passedOver.length > 0;
  return { ...finding, result: lacksStore && finding.result === 'Note' ? 'Note' : 'Unknown', message };
}

/** A backup of the RaftCluster has the annotation, even if its manifest does not. */
function describeAcceptedLoss({ details }: CheckFacts, { kind, spec }: RaftCluster): CheckFinding {
  return {
    result: spec.autoRestore ? 'Problem' : 'Note',
    message: `with its annotation ${ACCEPT_LOSS}=${ANY_LOSS}, it would start empty, whatever its stores have`,
    command: `${kubectlCommand('annotate', kind, details)} ${ACCEPT_LOSS}-`,
  };
}

/** This holds whichever store has the backup. */
function describeMisfit({ spec, status }: RaftCluster): CheckFinding {
  const { sizeBytes: dataBytes = 0 } = status ?? {};
  return {
    result: 'Problem',
    message: `it would be refused: the data take ${formatSize(dataBytes)}, and new disks get the ${spec.storage.size} of spec.storage.size`,
    advice: `set it to ${sizeMember(spec, { dataBytes }).disk.suggested} in your manifest`,
  };
}

function describeUnread({ whyUnread }: CheckFacts, names: readonly string[]): string {
  const causes = [...new Set(names.flatMap((name) => whyUnread?.get(name) ?? []))].join('; ');
  const stores = names.length === 1 ? `store ${names[0]} was` : `stores ${joinNames(names)} were`;
  return `${stores} not read from here${causes && ` (${causes})`}`;
}

function listAnswers(facts: CheckFacts, asked: SearchedStore, asRestored: boolean): StoreAnswer[] {
  const store = facts.around.stores.find(({ metadata }) => metadata.name === asked.name);
  const usable = storeFor('read', store && (asChecked(store) as Live<typeof store>), {
    ...facts.details,
    name: asked.name,
  });
  if (usable.reason)
    return [{ ...asked, silence: { reason: usable.reason, message: usable.message, isOverdue: true } }];
  const read = facts.backups?.get(asked.name);
  return (read ? [read] : listRecorded(facts, asked.name, asRestored)).map((found) => ({
    ...asked,
    ...toAnswer(found),
  }));
}

/** One answer for each snapshot and for the changes, since no survey has compared their histories. */
function listRecorded({ cluster, around }: CheckFacts, storeName: string, asRestored: boolean): FoundBackups[] {
  const snapshots = around.runs
    .filter((run) => isSnapshotIn(run, cluster, storeName))
    .filter((snapshot) => usesWithKey(snapshot).restores)
    .map((snapshot) => ({ ...snapshot.status, time: takenAt(snapshot) }));
  const changes = around.policies.flatMap((policy) => {
    const {
      anyMomentSince,
      clusterId,
      archivedRevision: revision,
      safeUntil = '',
    } = (policy.kind === 'RaftSnapshotPolicy' && policy.spec.storeName === storeName && policy.status?.changes) || {};
    return anyMomentSince ? [{ clusterId, revision, time: Date.parse(safeUntil) }] : [];
  });
  const descent = { createdAt: Date.parse(cluster.metadata.creationTimestamp ?? ''), isRestored: asRestored };
  const found = [...snapshots, ...changes].flatMap((record) => toFound(record, descent) ?? []);
  return found.length > 0 ? found : [{ kind: 'None' }];
}

function describeChoice(facts: CheckFacts, cluster: RaftCluster, choice: Choice): CheckFinding {
  switch (choice.kind) {
    case 'Looking':
      return { result: 'Unknown', message: `store ${choice.storeName} has not answered` };
    case 'Silent': {
      const { field } = choice.store;
      return {
        result: 'Problem',
        message: `it would wait for ${describeSilence(facts, choice.store)}`,
        advice: `fix that store, or change ${field}`,
      };
    }
    case 'Unclear':
      return {
        result: 'Problem',
        message: `it would wait for your choice among the backups in ${choice.why}`,
        command: pluginCommand('snapshots', facts.details),
      };
    case 'Empty': {
      const outcome = expectsData(cluster, hasSeed(cluster)) ? 'wait' : 'start empty';
      return {
        result: 'Problem',
        message: `it would ${outcome}: none of its stores has a backup`,
        command: pluginCommand('snapshot', facts.details),
      };
    }
    case 'Restore':
      if (!choice.isUnnamed) return describeRestore(facts, cluster, choice, choice.passedOver.filter(isNamed));
      return {
        result: 'Note',
        message: `it would wait for your choice: store ${choice.storeName} has the newest data, but no policy names it`,
      };
  }
}

function describeRestore(
  facts: CheckFacts,
  cluster: RaftCluster,
  { storeName, found, history }: ChosenBackup,
  passedOver: readonly StoreAnswer[],
): CheckFinding {
  const { now, details } = facts;
  const { spec, status } = cluster;
  const [newest] = facts.around.runs
    .filter((run) => isSnapshotIn(run, cluster, storeName))
    .filter(judgeArchive)
    .sort(newestFirst);
  if (newest && lacksKey(newest))
    return {
      result: 'Problem',
      message: `it would fail: the newest archive in store ${storeName} lacks the encryption key ${newest.status?.lackingKeyId}`,
      command: pluginCommand('status', details),
    };
  const verb = spec.autoRestore?.mode === 'Confirm' ? 'offer you' : 'restore';
  const { store, archivedRevision = Infinity, anyMomentSince, needsSnapshot } = details.changes ?? {};
  // A quiet cluster's store is marked only every few minutes, so its time would contradict the figure for "all disks".
  const isCurrent = store === storeName && anyMomentSince && !needsSnapshot && history.revision >= archivedRevision;
  const data = isCurrent ? 'the last moment' : `the data of ${fromNow(new Date(history.until).toISOString(), now)}`;
  const message = `it would ${verb} ${data}, from store ${storeName}`;
  if (status?.clusterId !== undefined && found.clusterId !== status.clusterId)
    return {
      result: 'Problem',
      message: `${message}. They are of history ${history.id}, and this cluster has ${status.clusterId}`,
      command: pluginCommand('snapshots', details),
    };
  const [silent] = passedOver;
  if (silent)
    return { result: 'Note', message: `${message}, without an answer from ${describeSilence(facts, silent)}` };
  if (expectsData(cluster, hasSeed(cluster))) return { result: 'Good', message };
  const advice =
    'with a wrong bucket or prefix, it would start empty. Set spec.autoRestore.whenEmpty: Wait in your manifest';
  return { result: 'Note', message, advice };
}

/** The line about the stores has only the worst one, and only of those that take backups. */
function describeSilence(facts: CheckFacts, { name, silence }: StoreAnswer): string {
  const isReported = silence?.reason === 'StoreNotReady' && checkStores(facts)?.stores?.includes(name);
  return isReported ? `store ${name}, which is not ready (see "store" below)` : `store ${name}: ${silence?.message}`;
}
