/** Do compaction and stores keep the cluster running? */

import { CHANGES_ARCHIVED } from '../../../api/changes.ts';
import { isExternal, productOf } from '../../../api/cluster.ts';
import { deletesHistory, type RaftCompactionPolicy } from '../../../api/compaction.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftCompactionPolicy, raftSnapshotPolicy, raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore, StoreTrial } from '../../../api/store.ts';
import type { Live } from '../../../kube/objects.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../../../operator/health/cluster-state.ts';
import { nearQuota } from '../../../operator/health/findings/space.ts';
import { policyRow } from '../../../operator/health/rows.ts';
import { adviseOnStore } from '../../../operator/health/store-troubles.ts';
import { describeTimeLeft, fromNow, spanWords } from '../../../operator/health/time-words.ts';
import { isArchiveKept, ownsArchive } from '../../../operator/resources/backups/archive-ownership.ts';
import { isSound, judgeArchive, newestFirst } from '../../../operator/resources/backups/restorable.ts';
import { CHECK } from '../../../operator/resources/labels.ts';
import {
  compactsByFlag,
  findQuotaGuard,
  isRetentionOn,
  type QuotaRule,
  RETENTION_FLAG,
} from '../../../operator/resources/space/quota-guard.ts';
import { expireCommand } from '../../../operator/resources/stores/expired-snapshots.ts';
import { asChecked, NOT_CHECKED, whyNotReady } from '../../../operator/resources/stores/store-readiness.ts';
import { describeFault, describeVersions, FULL_WITH_VERSIONS } from '../../../operator/resources/stores/trial-words.ts';
import { counted, formatSize } from '../../../operator/resources/words/units.ts';
import { holdsKubernetes } from './control-plane.ts';
import {
  adviseResuming,
  type CheckFacts,
  type CheckFinding,
  findMissingRight,
  joinNames,
  pickWorst,
} from './finding.ts';
import { advisePending, findUnseenPod, listRunning, readFlag } from './running-members.ts';

/** Allows for other work on the cluster, and for a wrong clock. */
const MAX_LATE_MS = 3_600_000;

export function checkCompaction(facts: CheckFacts): CheckFinding | undefined {
  const { cluster, around, details, now } = facts;
  if (productOf(cluster)) return undefined;
  const all = around.policies.filter((policy) => policy.kind === 'RaftCompactionPolicy');
  const policies = all.filter(({ spec }) => !spec.suspend);
  const failing = policies.map(policyRow).find(({ problem }) => problem !== undefined);
  if (failing)
    return {
      result: 'Problem',
      message: `policy ${failing.name}: ${failing.problem}`,
      command: kubectlCommand('describe', failing.kind, failing),
    };
  const unseen = findMissingRight(facts, raftCompactionPolicy);
  if (unseen) return unseen;
  const guard = findQuotaGuard(cluster, all);
  const [full] = describeTimeLeft(details.fullTime, now);
  const isScheduled = policies.some(({ spec }) => deletesHistory(spec));
  if (guard?.rule.keepSeconds && !isScheduled) return checkDefault(facts, guard.rule, full);
  if (holdsKubernetes(facts) && policies.length === 0)
    return full
      ? {
          result: 'Problem',
          message: `the database would be ${full}, although kube-apiserver compacts it`,
          advice: "delete objects, or raise etcd's quota. To see what grows:",
          command: pluginCommand('usage', details),
        }
      : { result: 'Note', message: 'kube-apiserver compacts its etcd every five minutes, unless that is turned off' };
  const suspended = all.find(({ spec }) => spec.suspend && deletesHistory(spec));
  if (full && !deletesHistory(guard?.rule ?? {})) {
    const advice = 'add a RaftCompactionPolicy with keepSeconds and nearQuota. To see what grows:';
    return {
      result: 'Problem',
      message: `the database would be ${full}`,
      ...(suspended ? adviseResuming(suspended) : { advice, command: pluginCommand('usage', details) }),
    };
  }
  const ways = [
    ...policies.filter(({ spec }) => deletesHistory(spec)).map((policy) => checkPolicy(policy, now)),
    checkRetentionFlag(facts),
  ];
  const best = ways.find((finding) => finding?.result === 'Good') ?? ways[0];
  if (best) return best;
  const advice = `unless ${isExternal(cluster) ? 'its members or ' : ''}clients compact, add a RaftCompactionPolicy with keepSeconds`;
  return {
    result: 'Note',
    message: 'no policy deletes old revisions, so they may fill the quota',
    ...(suspended ? adviseResuming(suspended) : { advice }),
  };
}

/** `full`: when the quota is reached at the present rate. Only a compaction shows how much of that is history. */
function checkDefault({ cluster, details }: CheckFacts, rule: QuotaRule, full: string | undefined): CheckFinding {
  const trouble = nearQuota.find(cluster);
  if (trouble) return { result: 'Problem', message: trouble.message, command: trouble.command };
  const { percent, keepSeconds = 0 } = rule;
  const message = `keeps all revisions, or ${spanWords(keepSeconds * 1000)} at ${percent} % of the quota`;
  if (!full) return { result: 'Good', message };
  return {
    result: 'Note',
    message: `${message}. If live keys are what grows, the database would be ${full}`,
    command: pluginCommand('usage', details),
  };
}

function checkPolicy(policy: RaftCompactionPolicy, now: number): CheckFinding {
  const { name, keeps, next, lastSuccess } = policyRow(policy);
  if (findCondition(policy.status?.conditions, 'Ready')?.observedGeneration !== policy.metadata.generation)
    return { result: 'Unknown', message: `no operator has looked at the present spec of policy ${name} yet` };
  if (next && now - Date.parse(next) > MAX_LATE_MS)
    return {
      result: 'Note',
      message: `policy ${name} was due ${fromNow(next, now)}, and has not run`,
      command: kubectlCommand('describe', policy.kind, namedAs(policy)),
    };
  const kept = keeps.replaceAll('the revisions of ', '');
  if (lastSuccess) return { result: 'Good', message: `keeps ${kept}` };
  return {
    result: 'Unknown',
    message: `policy ${name} has not compacted yet. It would keep ${kept}`,
    advice: next && `check again after its next run, ${fromNow(next, now)}`,
  };
}

function checkRetentionFlag(facts: CheckFacts): CheckFinding | undefined {
  if (!compactsByFlag(facts.cluster)) return undefined;
  const unseen = findUnseenPod(facts);
  if (unseen) return unseen;
  const members = listRunning(facts);
  const without = members.find((member) => !isRetentionOn(readFlag(member, RETENTION_FLAG)));
  if (without)
    return { result: 'Note', message: `${without.name} runs without ${RETENTION_FLAG}`, ...advisePending(facts) };
  const kept = new Set(members.map((member) => readFlag(member, RETENTION_FLAG)));
  return { result: 'Good', message: `members keep ${[...kept].join(' or ')}, by ${RETENTION_FLAG}` };
}

export function checkStores(facts: CheckFacts): CheckFinding | undefined {
  const { policies, stores } = facts.details;
  const names = [...new Set([...policies.flatMap((policy) => policy.stores), ...stores.map(({ name }) => name)])];
  const findings = names.map((name) => {
    const store = facts.around.stores.find(({ metadata }) => metadata.name === name);
    return {
      name,
      ...(store
        ? pickWorst([checkStore(asChecked(store), hasJobWritten(facts, store)), ...checkContents(facts, store)])!
        : MISSING_STORE),
    };
  });
  const worst = pickWorst(
    findings.map(({ name: _, ...finding }) => {
      const alike = findings.filter(({ message }) => message === finding.message).map(({ name }) => name);
      return {
        ...finding,
        message: `${joinNames(alike)}: ${finding.message}`,
        ...(finding.stores && { stores: alike }),
      };
    }),
  );
  return findMissingRight(facts, raftSnapshotPolicy, raftSnapshotStore) ?? worst;
}

const MISSING_STORE: CheckFinding = {
  result: 'Problem',
  message: 'it does not exist',
  advice: 'create it, or correct the policy',
};

/** A lower retention frees nothing at once, since archived changes build on the snapshots. `own`: the newest first. */
function adviseOnFullStore(
  store: RaftSnapshotStore,
  own: readonly RaftSnapshot[],
): Pick<CheckFinding, 'advice' | 'command'> {
  const { status } = store;
  if (status?.trial?.keepsVersions) return { advice: FULL_WITH_VERSIONS };
  const orChanges = status?.archives?.changesBytes ? ", or lower the policy's spec.changes.keepDays" : '';
  const older = own.filter(isSound).slice(1) as Live<RaftSnapshot>[];
  const oldest = older.findLast(
    (snapshot) => isSpare(snapshot) && ownsArchive(snapshot, store as Live<RaftSnapshotStore>),
  );
  if (!oldest) return { advice: `enlarge it${orChanges}` };
  const { namespace, name } = oldest.metadata;
  return {
    advice: `enlarge it${orChanges}. Or delete archives, such as the oldest:`,
    command: expireCommand(namespace, name),
  };
}

/** Whether only the counts of its policy keep a snapshot, or the moments that build on it. */
const isSpare = (snapshot: RaftSnapshot): boolean =>
  snapshot.spec.deletionPolicy === 'Delete' &&
  !isArchiveKept(snapshot) &&
  !/held|proven|earlier|in-use|locked/.test(snapshot.status?.keptFor ?? '');

/** A store that passes its own small test may still refuse an archive, or have lost some. */
function checkContents({ around, details }: CheckFacts, store: RaftSnapshotStore): CheckFinding[] {
  const { name } = store.metadata;
  const own = around.runs
    .filter((run) => run.kind === 'RaftSnapshot')
    .filter(({ spec }) => spec.storeName === name && spec.clusterName === details.name)
    .sort(newestFirst);
  const [missing, cold] = ['Missing', 'Cold'].map(
    (state) => own.filter((snapshot) => judgeArchive(snapshot) === state).length,
  );
  const command = pluginCommand('snapshots', details);
  const findings: CheckFinding[] = [];
  if (own[0]?.status?.failureCode === 'STORE_FULL') {
    const { changesBytes } = store.status?.archives ?? {};
    findings.push({
      result: 'Problem',
      message: `it had no room for the last snapshot${changesBytes ? `. Archived changes take ${formatSize(changesBytes)}` : ''}`,
      ...adviseOnFullStore(store, own),
    });
  }
  for (const policy of around.policies) {
    const { reason, message = '' } = findCondition(policy.status?.conditions, CHANGES_ARCHIVED) ?? {};
    if (reason === 'StoreAway' && policy.kind === 'RaftSnapshotPolicy' && policy.spec.storeName === name)
      findings.push({ result: 'Problem', message });
  }
  if (missing) findings.push({ result: 'Problem', message: `it has lost ${counted(missing, 'archive')}`, command });
  if (cold)
    findings.push({
      result: 'Note',
      message: `it has ${counted(cold, 'archive')} in cold storage, which a restore would have to wait for`,
      command,
    });
  return findings;
}

/** Snapshots that are older than the store were only found in its bucket. */
function hasJobWritten({ around }: CheckFacts, { metadata }: RaftSnapshotStore): boolean {
  return around.runs
    .filter((run) => run.kind === 'RaftSnapshot')
    .filter((snapshot) => snapshot.spec.storeName === metadata.name && judgeArchive(snapshot) !== undefined)
    .some(({ status }) => (status?.completionTime ?? '') >= (metadata.creationTimestamp ?? ''));
}

function checkStore(store: RaftSnapshotStore, isWritten: boolean): CheckFinding {
  const ready = findCondition(store.status?.conditions, 'Ready');
  const command = adviseOnStore(store);
  if (ready?.status === 'False' && ready.reason !== NOT_CHECKED)
    return { result: 'Problem', message: whyNotReady(store), command, stores: [store.metadata.name] };
  if (ready?.status !== 'True') return { result: 'Unknown', message: whyNotReady(store) };
  if (store.spec.readOnly) return { result: 'Note', message: 'it has spec.readOnly, and gets no new backups' };
  if (store.spec.volume) return { result: 'Good', message: 'a Job has written to its volume' };
  return checkTrial(store.status?.trial ?? {}, isWritten);
}

function checkTrial(trial: Partial<StoreTrial>, isWritten: boolean): CheckFinding {
  const { lists, ranges, writeOnce, message } = trial;
  if (lists === undefined && trial.fault === undefined)
    return {
      result: 'Unknown',
      message: message ? `ready, but not tried: ${message}` : 'ready, but the operator has not tried its server',
    };
  const advice = 'use another server, or remove the cache or proxy in front of it';
  if (lists === false)
    return { result: 'Problem', message: 'lists lack new objects, so a restore may miss backups', advice };
  if (ranges === false)
    return { result: 'Problem', message: 'it sends no ranges, so a broken download would not continue', advice };
  const fault = describeFault(trial);
  if (fault)
    return {
      result: trial.fault === 'Unfinished' ? 'Unknown' : 'Problem',
      message: fault,
      advice: `check the bucket's policy and any proxy, then give the store's annotation ${CHECK} a new value`,
    };
  const versions = describeVersions(trial);
  if (!writeOnce) {
    const notes = ['it ignores write-once, so a second writer could replace an archive', versions];
    return { result: 'Note', message: notes.filter(Boolean).join('; ') };
  }
  // The operator tries a bucket from its own namespace, which has other NetworkPolicies.
  if (!isWritten)
    return {
      result: 'Unknown',
      message: 'the operator reaches it, but no Job has stored a snapshot there yet',
      advice: 'check again after the first one',
    };
  if (versions) return { result: 'Note', message: versions };
  return { result: 'Good', message: 'lists, ranges and write-once work' };
}
