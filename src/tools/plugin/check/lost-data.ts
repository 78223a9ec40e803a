/** Which data come back after the loss of all disks, the namespace, Kubernetes or the bucket? */

import { hibernates, productOf } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftSnapshot, raftSnapshotPolicy, raftSnapshotStore } from '../../../api/kinds.ts';
import { listStoreNames } from '../../../api/policy.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { findLastMoment, isOverLimit } from '../../../operator/health/changes-words.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../../../operator/health/cluster-state.ts';
import { isVerificationTrouble } from '../../../operator/health/findings/policies.ts';
import { adviseOnStore } from '../../../operator/health/store-troubles.ts';
import { fromNow, spanWords } from '../../../operator/health/time-words.ts';
import { asChecked, isReadable } from '../../../operator/resources/stores/store-readiness.ts';
import {
  adviseResuming,
  type CheckFacts,
  type CheckFinding,
  describeWithCommand,
  findingsFor,
  findMissingRight,
  isBriefInStatus,
  joinNames,
} from './finding.ts';
import { listNeededSecrets } from './needed-secrets.ts';
import { compareBuckets, locateStore } from './store-places.ts';

/** A store that holds a good snapshot, and the time of its newest one. */
interface Holder {
  readonly store: RaftSnapshotStore;
  readonly time: string;
  readonly isConfirmed: boolean;
}

/** The stores of policies come first, since they get the next backups too. */
function listHolders({ details, around }: CheckFacts): Holder[] {
  const held = details.snapshots
    .filter((snapshot) => !snapshot.isOfLostHistory)
    .flatMap((snapshot) =>
      snapshot.restoresFrom.map((store) => {
        const { archive } = [snapshot, ...snapshot.copies].find((each) => each.store === store)!;
        return { store, time: snapshot.time, isConfirmed: archive === 'Good' };
      }),
    );
  const names = new Set([details.changes?.store, ...listFedStores(details), ...held.map(({ store }) => store)]);
  return [...names].flatMap((name) => {
    const store = around.stores.find(({ metadata }) => metadata.name === name);
    const newest = held.find((snapshot) => snapshot.store === name);
    return store && newest ? [{ ...newest, store }] : [];
  });
}

const listFedStores = ({ policies }: CheckFacts['details']) =>
  policies.flatMap(({ isSuspended, stores }) => (isSuspended ? [] : stores));

const listPolicies = ({ around }: CheckFacts) =>
  around.policies.filter((policy) => policy.kind === 'RaftSnapshotPolicy');

/** Whether new backups arrive in the store. A policy that names it may be failing. */
function getsBackups(facts: CheckFacts, { metadata: { name } }: RaftSnapshotStore): boolean {
  if (findingsFor(facts, 'data').length > 0) return false;
  return listPolicies(facts).some(({ spec, status }) => {
    const copies = findCondition(status?.conditions, 'Copied')?.status === 'False' ? [] : (spec.copies ?? []);
    return !spec.suspend && [spec, ...copies].some(({ storeName }) => storeName === name);
  });
}

function withBackups(
  facts: CheckFacts,
  judge: (holders: readonly [Holder, ...Holder[]]) => CheckFinding,
): CheckFinding {
  const unseen = findMissingRight(facts, raftSnapshot, raftSnapshotPolicy, raftSnapshotStore);
  if (unseen) return unseen;
  const all = listHolders(facts);
  const [first, ...others] = all.filter(({ store }) => isReadable(asChecked(store)));
  if (first) {
    const finding = judge([first, ...others]);
    const silent = [first, ...others].find(({ isConfirmed }) => !isConfirmed);
    if (silent === undefined || finding.result === 'Problem') return finding;
    const [sure, ...more] = [first, ...others].filter(({ isConfirmed }) => isConfirmed);
    // The answer holds if it does not rest on that store.
    if (sure && judge([sure, ...more]).message === finding.message) return finding;
    return {
      result: 'Unknown',
      message: `store ${silent.store.metadata.name} does not tell whether it still has the backups`,
      advice: 'allow its credentials to list and read archives',
      secrets: finding.secrets,
    };
  }
  const edited = all.find(({ store }) => isReadable(store))?.store.metadata.name;
  if (edited)
    return { result: 'Unknown', message: `the operator has not checked store ${edited} since it was changed` };
  if (all[0])
    return {
      result: 'Problem',
      message: `no backup can be read now: store ${all[0].store.metadata.name} is not ready`,
      command: adviseOnStore(all[0].store),
    };
  return {
    result: 'Problem',
    message: 'there is no good snapshot to restore',
    advice: facts.around.stores.length === 0 ? 'create a RaftSnapshotStore, then take one:' : undefined,
    command: pluginCommand('snapshot', facts.details),
  };
}

/** The line about stores has the message of a store that is not ready. */
const listUnreported = (facts: CheckFacts) =>
  findingsFor(facts, 'data').filter(
    (finding) => !finding.isRepeat && isBriefInStatus(facts, finding) && !finding.stores?.length,
  );

export function checkDiskLoss(facts: CheckFacts): CheckFinding {
  const line = judgeDiskLoss(facts);
  // Otherwise the line about health reports these troubles.
  if (line.result !== 'Problem') return line;
  return { ...line, message: [line.message, ...listUnreported(facts).map(describeWithCommand)].join('. ') };
}

const judgeDiskLoss = (facts: CheckFacts): CheckFinding =>
  withBackups(facts, (holders) => {
    const { details, now } = facts;
    const { changes, lastSnapshotNote } = details;
    const isArchived = changes?.anyMomentSince !== undefined && holders[0].store.metadata.name === changes.store;
    const seconds = isArchived ? changes.atRiskSeconds : undefined;
    const newest = [...holders.map(({ time }) => time), (isArchived && findLastMoment(changes)) || ''].sort().at(-1)!;
    const loss =
      seconds === undefined
        ? `you would lose the writes since the backup of ${fromNow(newest, now)}${lastSnapshotNote ? `, ${lastSnapshotNote}` : ''}`
        : `you would lose ${spanWords(1000 * seconds)} of writes`;
    const [trouble] = findingsFor(facts, 'data');
    // Backups only wait for a cluster that is down, and have no cure of their own.
    const command = trouble?.isRepeat && details.state === 'Down' ? pluginCommand('status', details) : trouble?.command;
    if (trouble) {
      const message = listUnreported(facts).includes(trouble) ? loss : `${loss}. ${trouble.title}`;
      return { result: 'Problem', message, command };
    }
    if (changes && isOverLimit(changes))
      return { result: 'Problem', message: `${loss}. Archiving is late`, command: pluginCommand('status', details) };
    return judgeUpkeep(facts, loss, seconds !== undefined);
  });

/** Whether restores are tested and new backups are taken. `loss` says which writes a restore would lose. */
function judgeUpkeep(facts: CheckFacts, loss: string, isArchiving: boolean): CheckFinding {
  const { cluster, details, now } = facts;
  const { changes, restoreTest } = details;
  const isScheduled = listFedStores(details).length > 0;
  const [suspended] = isScheduled ? [] : listPolicies(facts);
  // The line about health has the cause and the next step.
  const stuck = details.findings.find(isVerificationTrouble);
  if (stuck) return { result: 'Note', message: `${loss}. ${stuck.title}` };
  if (restoreTest?.lastPassed === undefined)
    return {
      result: 'Note',
      message: `${loss}. No restore test has passed`,
      ...(suspended ? adviseResuming(suspended) : { command: pluginCommand('verify', details) }),
    };
  const took = restoreTest.seconds === undefined ? 'passed' : `took ${spanWords(1000 * restoreTest.seconds)},`;
  const message = `${loss}. A restore test ${took} ${fromNow(restoreTest.lastPassed, now)}`;
  if (isArchiving || (isScheduled && (productOf(cluster) || hibernates(cluster)))) return { result: 'Good', message };
  if (isScheduled) {
    const advice = changes ? undefined : 'with spec.changes in the policy, you would lose only seconds';
    return { result: 'Note', message, advice };
  }
  return {
    result: 'Note',
    message,
    ...(suspended ? adviseResuming(suspended) : { advice: 'create a RaftSnapshotPolicy' }),
  };
}

const describeLostToo = ({ store }: Holder, place: string) => ({
  message: `the backups would be lost too: store ${store.metadata.name} keeps them in this ${place}`,
  advice: "back up to a bucket elsewhere, or name one in the policy's spec.copies",
});

function describeSurvivor(facts: CheckFacts, { store, time }: Holder): CheckFinding {
  const isFed = getsBackups(facts, store);
  const source = `store ${store.metadata.name} has ${isFed ? 'the backups' : `a snapshot of ${fromNow(time, facts.now)}`}`;
  const { cluster, around, fleets = [], ca, details } = facts;
  const secrets = listNeededSecrets(cluster, { ...around, policies: [...around.policies, ...fleets] }, ca);
  if (secrets.length === 0)
    return { result: isFed ? 'Good' : 'Note', message: `${source}. You would need no Secret`, secrets };
  const message = `${source}. You would also need the Secret${secrets.length === 1 ? '' : 's'} ${joinNames(secrets)}`;
  return {
    result: 'Note',
    message,
    advice: 'save each Secret outside this Kubernetes:',
    command: pluginCommand('save-secrets', details),
    secrets,
  };
}

export const checkNamespaceLoss = (facts: CheckFacts): CheckFinding =>
  withBackups(facts, (holders) => {
    const outside = holders.find(({ store }) => locateStore(store).site !== 'Namespace');
    return outside
      ? describeSurvivor(facts, outside)
      : { result: 'Problem', ...describeLostToo(holders[0], 'namespace') };
  });

export const checkKubernetesLoss = (facts: CheckFacts): CheckFinding =>
  withBackups(facts, (holders) => {
    const outside = holders.find(({ store }) => ['Cloud', 'Elsewhere'].includes(locateStore(store).site));
    if (outside) return describeSurvivor(facts, outside);
    const unclear = holders.find(({ store }) => locateStore(store).site === 'Unclear')?.store.metadata.name;
    if (unclear)
      return {
        result: 'Unknown',
        message: `the address of store ${unclear} does not show whether its server runs in this Kubernetes`,
      };
    // Some sites have nothing but this Kubernetes, so it must not fail a pipeline for ever.
    return { result: 'Note', ...describeLostToo(holders[0], 'Kubernetes') };
  });

export const checkBucketLoss = (facts: CheckFacts): CheckFinding =>
  withBackups(facts, ([first, ...others]) => {
    for (const policy of facts.around.policies) {
      const { status, message } = findCondition(policy.status?.conditions, 'Copied') ?? {};
      if (status === 'False' && !policy.spec.suspend)
        return {
          result: 'Problem',
          message: `copies are missing: ${message}`,
          command: kubectlCommand('describe', policy.kind, namedAs(policy)),
        };
    }
    const own = first.store.metadata.name;
    const different = others.find(({ store }) => compareBuckets(store, first.store) === 'Different');
    const second = different ?? others.find(({ store }) => compareBuckets(store, first.store) === 'Unclear');
    const advice = "name a store with another bucket in the policy's spec.copies";
    if (!second) {
      const message = first.store.spec.volume
        ? `store ${own} has no bucket. Without its volume, all backups would be lost`
        : 'all backups would be lost: no second bucket has a copy';
      return { result: 'Note', message, advice };
    }
    const { name } = second.store.metadata;
    const message = `store ${name} has a snapshot of ${fromNow(second.time, facts.now)}`;
    if (!different)
      return {
        result: 'Note',
        message: `${message}, but its bucket has the name of store ${own}'s, and may be the same`,
        advice: 'make sure that the two endpoints are different servers',
      };
    if (getsBackups(facts, second.store)) return { result: 'Good', message };
    if (listFedStores(facts.details).includes(name))
      return {
        result: 'Note',
        message: `${message}, but newer backups are in doubt`,
        command: pluginCommand('status', facts.details),
      };
    const suspended = listPolicies(facts).find((policy) => listStoreNames(policy).includes(name));
    return { result: 'Note', message, ...(suspended ? adviseResuming(suspended) : { advice }) };
  });
