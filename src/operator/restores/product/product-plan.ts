/**
 * A restore into a running Vault, Nomad or Consul, whose servers apply the archive themselves. A Job first compares it
 * with what they have, and nothing changes until a user has accepted that. Then a snapshot of the present data is
 * taken, the archive is sent once, and the data are compared again. Each step is in the status before it is taken.
 */

import type { ExternalCluster } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { isOpenBao, type Product } from '../../../api/external.ts';
import { type Sending, targetName } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { NOT_SENT } from '../../../archives/contract/job-outcome.ts';
import type { ArchiveResult, ProductComparison } from '../../../archives/contract/job-result.ts';
import type { Live, Manifest } from '../../../kube/objects.ts';
import type { JobManifest } from '../../../kube/shapes.ts';
import type { RunReason } from '../../resources/conditions/run-reasons.ts';
import { currentJob, expiries, remedy, withCure } from '../../resources/jobs/job-state.ts';
import { TEMPLATE } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { holdsLock, lockedAgainst, releaseLock, takeLock } from '../../resources/replacement/lock.ts';
import { formatRestoreQuestion, parseQuestionFacts } from '../../resources/replacement/question.ts';
import { storeFor } from '../../resources/stores/store-readiness.ts';
import { entries } from '../../resources/words/units.ts';
import { inShort, note } from '../../runtime/event-words.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { REQUEUE_NOW, retryDelay } from '../../runtime/retry.ts';
import { describeOutcome, planEnd, planProgress, planWait, restoreStatus } from '../restore-status.ts';
import type { RestoreAction, RestoreObserved, RestorePlan, RestoreTarget } from '../restore-types.ts';
import { phrasesOfExisting } from '../restore-types.ts';
import type { SafetyFacts } from '../source/safety-snapshot.ts';
import { planSafetySnapshot, safetyName, safetyNameOf } from '../source/safety-snapshot.ts';
import { planSource } from '../source/verifying-archive.ts';
import { describeKeyringNeeds, describeUnsealing, describeUnusableKeyring } from './keys-advice.ts';
import { type ServersTask, serversJob } from './servers-job.ts';

const RECHECK_MS = 1_000;
/** A user who has just unsealed Vault, or fixed a policy, waits for the next try. */
const MAX_WAIT_MS = 60_000;
/**
 * Until it has a leader of its own, a restored Vault turns to the leader that the archive names, and believes that
 * one's list of members.
 */
const KEEP_APART =
  'If the servers that wrote it still run, first block the way from these servers to their cluster port (8201). Otherwise Vault can mark these servers as removed, and then no key unseals them';
const PARTIAL = 'These numbers are for the first entries only, since Raftsman cannot read the form of the rest';

interface Into extends RestoreObserved, SafetyFacts {
  readonly product: Product;
  /** For messages: OpenBao has the engine Vault. */
  readonly productName: string;
  readonly cluster: Live<ExternalCluster>;
}

/** `product`: undefined if the RaftCluster was deleted meanwhile. */
export function planIntoProduct(
  observed: RestoreObserved & SafetyFacts,
  product: Product | undefined,
  now: Date,
): RestorePlan {
  const { restore, target } = observed;
  const productName = isOpenBao(target?.status) ? 'OpenBao' : `${product}`;
  const plan =
    product && target && target.metadata.deletionTimestamp === undefined
      ? planNextStep({ ...observed, product, productName, cluster: target as unknown as Live<ExternalCluster> }, now)
      : planEnd(
          observed,
          'Failed',
          `RaftCluster "${targetName(restore)}" was deleted. ${describeState(observed)}`,
          now,
        );
  const hasEnded = plan.actions.some(
    (action) => action.kind === 'status' && action.status.completionTime !== undefined,
  );
  return hasEnded ? { actions: [...plan.actions, ...releaseLock(target, restore)] } : plan;
}

const receiverOf = ({ cluster, target, product }: Into): RestoreTarget => ({
  name: cluster.metadata.name,
  spec: target!.spec,
  product,
  phrases: phrasesOfExisting,
});

function describeState(observed: RestoreObserved & SafetyFacts): string {
  const { step } = observed.restore.status?.sending ?? {};
  return step === 'Sending' || step === 'Comparing'
    ? `Its servers may have the archive. RaftSnapshot "${safetyNameOf(observed)}" has their data of before`
    : 'Nothing was changed';
}

function planNextStep(into: Into, now: Date): RestorePlan {
  const { restore, productName, cluster } = into;
  const { source, acknowledge } = restore.spec;
  const { sending, conditions } = restore.status ?? {};
  if (source.moment || source.undoOf !== undefined) {
    const instead = source.undoOf === undefined ? 'a RaftSnapshot' : `RaftSnapshot "${safetyName(source.undoOf)}"`;
    const message = `${productName} keeps no old revisions, so spec.source.${source.moment ? 'moment' : 'undoOf'} does not work for it. Name ${instead} in spec.source.snapshotName of another RaftRestore. Nothing was changed`;
    return planEnd(into, 'Rejected', message, now);
  }
  if (!isTrue(conditions, 'Verified')) return planSource(into, receiverOf(into), now);
  if (sending === undefined)
    return runComparison(into, jobNames.look, undefined, now, (result) => ask(into, result, now));
  if (sending.step === 'Comparing') return compareAfterSending(into, sending, now);
  if (sending.step === 'Sending') return sendArchive(into, sending, now);
  if (sending.acknowledge !== valueFor(into)) {
    const message = `RaftCluster "${cluster.metadata.name}" leads to other servers than those that were compared with the archive. Create another RaftRestore. Nothing was changed`;
    return planEnd(into, 'Rejected', message, now);
  }
  if (sending.step === 'Asking' && acknowledge !== sending.acknowledge) return askAgain(into, sending, now);
  const locking = acquireLock(into, now);
  if (locking) return locking;
  if (sending.step === 'Asking')
    return recordStep(into, { ...sending, step: 'Saving' }, 'a snapshot of the present data is taken', now);
  const storeName = restore.spec.target.cluster?.safetyStoreName ?? restore.status?.archive?.storeName;
  return (
    planSafetySnapshot(into, storeName, now) ??
    recordStep(into, { ...sending, step: 'Sending' }, `the archive is sent to ${productName}`, now)
  );
}

function recordStep(
  into: Into,
  sending: Omit<Sending, 'since'> & { readonly step: RunReason },
  message: string,
  now: Date,
): RestorePlan {
  const facts = { sending: { ...sending, since: timestamp(now) }, clusterName: into.cluster.metadata.name };
  return { ...planProgress(into, sending.step, message, now, facts), requeueAfterMs: REQUEUE_NOW };
}

/** It stands for this restore and these servers, so that no manifest has it in advance. */
const valueFor = ({ restore, cluster }: Into): string =>
  `replace-${hashOf([restore.metadata.uid, cluster.metadata.uid, cluster.status?.clusterId]).slice(0, 6)}`;

/** Takes the lock of the cluster, or says why nothing may change now. */
function acquireLock(into: Into, now: Date): RestorePlan | undefined {
  const { restore, cluster } = into;
  const name = `RaftCluster "${cluster.metadata.name}"`;
  const operation = lockedAgainst(cluster, restore);
  if (cluster.metadata.unknownFields !== undefined)
    return planWait(into, 'SpecNotKnown', cluster.metadata.unknownFields, now);
  if (cluster.spec.paused)
    return planWait(into, 'ClusterPaused', `${name} is paused: the restore goes on once it is not`, now);
  if (holdsLock(cluster, restore)) return undefined;
  if (operation)
    return planWait(
      into,
      'WaitingForOperation',
      `${operation.holder} is in progress: the restore goes on after that`,
      now,
    );
  return { actions: [takeLock(restore, { type: 'Restore' }, now)], requeueAfterMs: REQUEUE_NOW };
}

/** Runs a Job that compares the archive with the servers' data until `then` accepts its result. It changes nothing. */
function runComparison(
  into: Into,
  nameOf: (restore: string) => string,
  before: string | undefined,
  now: Date,
  then: (result: ArchiveResult & { readonly comparison: ProductComparison }) => RestorePlan | string,
): RestorePlan {
  const { restore, cluster, productName } = into;
  const { sending, startTime } = restore.status ?? {};
  const name = nameOf(restore.metadata.name);
  const [job, state] = currentJob(into, [name], now);
  const wanted = jobOf(into, name, { verb: 'compare', before });
  const after = sending === undefined ? '' : `${productName} has got the archive, and its data are not compared yet: `;
  const planStop = (reason: RunReason, why: string, lead = after) =>
    planWait(into, reason, `${lead}${why}${sending?.keys ? `. ${sending.keys}` : ''}`, now);
  const planComparing = (message: string) => planProgress(into, 'Comparing', message, now, {});
  if (typeof wanted === 'string') return planStop('StoreNotReady', wanted);
  if (!job || !state) {
    if (!isTrue(cluster.status?.conditions, 'Available', cluster.metadata.generation))
      return planStop(
        'ClusterNotReady',
        findCondition(cluster.status?.conditions, 'Ready')?.message ?? 'the servers are being asked',
      );
    return startJob(into, wanted, planComparing(`the archive is compared with the data of ${productName}`), now);
  }
  if (job.metadata.deletionTimestamp !== undefined || state.kind === 'running') return { actions: [] };
  if (state.kind === 'ending') return { actions: [], requeueAfterMs: RECHECK_MS };
  if (state.kind === 'starting')
    return {
      actions: [...(state.obstacle ? planComparing(state.obstacle).actions : []), ...remedy(job, state, wanted)],
    };
  const result = state.kind === 'succeeded' && state.verb === 'compare' ? state.result : undefined;
  const failure = state.kind === 'failed' ? state.message : 'the result of the Job was lost';
  const outcome = result?.comparison ? then({ ...result, comparison: result.comparison }) : failure;
  if (typeof outcome !== 'string') return outcome;
  const tried = Date.parse(job.metadata.creationTimestamp);
  const waitMs = tried + retryDelay(tried - Date.parse(sending?.since ?? startTime ?? ''), MAX_WAIT_MS) - now.getTime();
  const isOutdated = wanted.metadata.annotations?.[TEMPLATE] !== job.metadata.annotations?.[TEMPLATE];
  if (isOutdated || !(waitMs > 0 && waitMs <= MAX_WAIT_MS))
    return { actions: [{ kind: 'deleteJob', name, uid: job.metadata.uid }], requeueAfterMs: RECHECK_MS };
  return {
    ...planStop('NeedsYou', `${outcome}. The operator tries again`, result ? '' : after),
    requeueAfterMs: waitMs,
  };
}

/** Or why a store keeps it from being made. */
function jobOf(into: Into, name: string, task: ServersTask): JobManifest | string {
  const { restore, cluster, store, safety, safetyStore, settings } = into;
  const archive = restore.status!.archive!;
  const found = storeFor('read', store, { ...restore.metadata, name: archive.storeName ?? '' });
  const isElsewhere =
    safety && safety.spec.storeName !== archive.storeName && restore.status?.sending?.step === 'Comparing';
  const other = isElsewhere
    ? storeFor('read', safetyStore, { ...restore.metadata, name: safety.spec.storeName })
    : undefined;
  if (found.reason) return found.message;
  if (other?.reason) return other.message;
  return serversJob({ name, restore, cluster, task, store: found.store, other: other?.store, settings });
}

function startJob(into: Into, job: Manifest, plan: RestorePlan, now: Date): RestorePlan {
  const { refused, store } = into;
  const create = { kind: 'createJob', job } as const;
  if (refused === undefined) return { actions: [...plan.actions, create] };
  const message = `the Job cannot be created, and the operator tries again: ${withCure(refused, store?.metadata.name ?? '')}`;
  return { actions: [...planWait(into, 'JobRefused', message, now).actions, create] };
}

function ask(
  into: Into,
  result: ArchiveResult & { readonly comparison: ProductComparison },
  now: Date,
): RestorePlan | string {
  const { restore, productName, cluster } = into;
  const { comparison, seal } = result;
  const { missing, newer, version, isOfAnother, hasOtherKeys, needsForce = false, lack } = comparison;
  const { engineVersion: archived, clusterId } = restore.status!.archive!;
  if (archived !== undefined && version !== undefined && isNewer(archived, version)) {
    const message = `${productName} ${archived} wrote the archive, and the servers run ${version}, which may not be able to read it. Upgrade them, and create another RaftRestore. Nothing was changed`;
    return planEnd(into, 'Rejected', message, now);
  }
  if (lack !== undefined)
    return `${lack}. For this restore, you can put another token into a Secret, and name that first in spec.external.secretNames of the RaftCluster`;
  const ids = [clusterId, cluster.status?.clusterId];
  const isStranger = ids.includes(undefined) ? isOfAnother : ids[0] !== ids[1];
  const keys = hasOtherKeys ? describeUnsealing(isOpenBao(cluster.status), seal, comparison.presentSeal) : undefined;
  const keyring = describeKeyringNeeds(comparison);
  const words = [
    `this replaces all data of ${productName} "${cluster.metadata.name}": it loses ${entries(newer)} that the archive does not have as they are, and gets ${entries(missing)} back`,
    ...(comparison.isPartial ? [PARTIAL] : []),
    ...(isStranger ? ['The archive is of ANOTHER cluster'] : []),
    ...(into.product === 'Vault' && (isStranger || isOfAnother) ? [KEEP_APART] : []),
    'Tokens that were issued after the snapshot stop working',
    ...(keys ? [keys] : []),
    ...(keyring ? [keyring] : []),
    ...(restore.spec.target.cluster?.undoHours === undefined
      ? []
      : [
          `spec.target.cluster.undoHours has no effect, since ${productName} keeps no earlier data. To go back, restore RaftSnapshot "${safetyNameOf(into)}"`,
        ]),
  ];
  const sending = {
    step: 'Asking',
    since: timestamp(now),
    acknowledge: valueFor(into),
    force: needsForce,
    ...(keys && { keys }),
  } as const;
  const plan = planWait(
    into,
    'NeedsAcknowledgement',
    formatRestoreQuestion(restore, `${words.join('. ')}.`, sending.acknowledge),
    now,
    {
      sending,
    },
  );
  return { actions: [...plan.actions, ...expiries(into.jobs, now)], requeueAfterMs: REQUEUE_NOW };
}

/** By major and minor version: a patch release does not change the form of the data. */
function isNewer(first: string, other: string): boolean {
  const minor = (version: string) => /\d+\.\d+/.exec(version)?.[0] ?? '';
  return minor(other) !== '' && minor(first).localeCompare(minor(other), 'en', { numeric: true }) > 0;
}

function askAgain(into: Into, sending: Sending, now: Date): RestorePlan {
  const facts = parseQuestionFacts(findCondition(into.restore.status?.conditions, 'Complete')?.message ?? '');
  return planWait(into, 'NeedsAcknowledgement', formatRestoreQuestion(into.restore, facts, sending.acknowledge), now);
}

/** The Job runs once at most. Whatever else becomes of it, the servers' data tell what has happened. */
function sendArchive(into: Into, sending: Sending, now: Date): RestorePlan {
  const { restore, productName } = into;
  const name = jobNames.send(restore.metadata.name);
  const [job, state] = currentJob(into, [name], now);
  const beginComparing = (failure?: string) =>
    recordStep(
      into,
      { ...sending, step: 'Comparing', ...(failure && { failure }) },
      `the data of ${productName} are compared with the archive`,
      now,
    );
  const planSending = (message: string) =>
    planProgress(into, 'Sending', message, now, { sending: { ...sending, job: job?.metadata.uid } });
  if (!job || !state) {
    if (sending.job !== undefined) return beginComparing('the Job that sent the archive was deleted');
    const wanted = jobOf(into, name, { verb: 'send', force: sending.force || undefined });
    return typeof wanted === 'string'
      ? planWait(into, 'StoreNotReady', wanted, now)
      : startJob(into, wanted, { actions: [] }, now);
  }
  switch (state.kind) {
    case 'starting':
      if (state.nextTry) return { actions: state.nextTry };
      return state.isCutOff
        ? beginComparing(state.obstacle)
        : planSending(state.obstacle ?? `the archive is sent to ${productName}`);
    case 'running':
    case 'ending':
      return { ...planSending(`the archive is sent to ${productName}`), requeueAfterMs: RECHECK_MS };
    case 'failed':
      return state.code === NOT_SENT
        ? planEnd(
            into,
            'Failed',
            `${state.message}. Nothing was changed; to try again, create another RaftRestore`,
            now,
            {
              failureCode: state.code,
            },
          )
        : beginComparing(inShort(state.message));
    case 'lost':
      return beginComparing('the result of the Job that sent the archive was lost');
    default:
      return beginComparing();
  }
}

function compareAfterSending(into: Into, { failure }: Sending, now: Date): RestorePlan {
  const { restore, productName, safety, cluster, jobs } = into;
  const before = `RaftSnapshot "${safetyNameOf(into)}"`;
  const key = safety?.status?.key;
  if (key === undefined)
    return planEnd(
      into,
      'Failed',
      `${productName} may have the archive, but its data cannot be compared: ${before} was deleted`,
      now,
    );
  return runComparison(into, jobNames.compare, key, now, ({ comparison }) => {
    const { entries: all, missing, newer, isApplied, isProven = true, isPartial, keyring, behind = [] } = comparison;
    if (!isApplied) {
      const message = `${productName} still has data of before the restore: ${failure ?? 'the log of its leader says why'}. ${before} has these data`;
      return planEnd(into, 'Failed', message, now, { failureCode: 'DATA_DIFFER' });
    }
    if (!isProven && failure !== undefined) {
      const message = `${productName} has not confirmed the restore: ${failure}. Its data do not show whether it has taken the archive. To send it again, create another RaftRestore. ${before} has the data of before`;
      return planEnd(into, 'Failed', message, now);
    }
    if (keyring?.answer === 'Unusable') return describeUnusableKeyring(comparison);
    const warnings = [
      ...(isProven
        ? []
        : [`${productName} has accepted the archive, but these entries could be the same without a restore`]),
      ...(isPartial ? [PARTIAL] : []),
      ...(keyring?.answer === 'Unknown' ? ['Nomad does not tell whether it can decrypt its variables: read one'] : []),
    ];
    const since =
      missing + newer === 0
        ? ''
        : `; since the restore, clients have changed or deleted ${missing} and written ${newer}`;
    const late =
      behind.length === 0
        ? ''
        : `. ${behind.join(', ')} ${behind.length === 1 ? 'has' : 'have'} not caught up yet: see whether ${behind.length === 1 ? 'it is' : 'they are'} sealed or down`;
    const first = describeOutcome(into, undefined)
      .map((sentence) => `${sentence}. `)
      .join('');
    const message = `${first}${productName} "${cluster.metadata.name}" has the data of the archive: ${all - missing} of its ${entries(all)} that users have stored are equal${since}${late}${warnings.map((warning) => `. ${warning}`).join('')}. To undo this, restore ${before}`;
    const done = { type: 'Complete', status: 'True', reason: 'Succeeded', message } as const;
    const actions: RestoreAction[] = [
      { kind: 'status', status: restoreStatus(restore, [done], now, { completed: true, percent: 100 }) },
      { kind: 'event', event: note('RestoreCompleted', 'Restore', message) },
    ];
    return { actions: [...actions, ...expiries(jobs, now)] };
  });
}
