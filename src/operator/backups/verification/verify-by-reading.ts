/**
 * Proves an archive by its bytes: a Job reads it back whole, and the result is compared with what was recorded. For
 * Vault, Nomad and Consul, the same Job can have a server restore it.
 */

import { isOpenBao } from '../../../api/external.ts';
import type { RaftSnapshotStatus } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { isArchiveResult } from '../../../archives/contract/job-outcome.ts';
import type { ProductComparison } from '../../../archives/contract/job-result.ts';
import type { Live } from '../../../kube/objects.ts';
import { PROVING } from '../../resources/dependencies.ts';
import { currentJob, remedy, withCure } from '../../resources/jobs/job-state.ts';
import { verificationName } from '../../resources/names.ts';
import { readySince } from '../../resources/stores/store-readiness.ts';
import { counted, describeContents, entries } from '../../resources/words/units.ts';
import { nextTry } from '../../runtime/retry.ts';
import { explainWait, isBad, isGood, lacksKeys, planCondition } from './verification-conditions.ts';
import { planBlocked, withFailure } from './verification-failure.ts';
import { readingJob } from './verification-jobs.ts';
import { listDifferences, verdictOf } from './verification-outcome.ts';
import type { Running } from './verification-status.ts';
import type { VerificationObserved, VerificationPlan } from './verification-types.ts';

export const VERIFICATION_RECHECK_MS = 1_000;

export function planReading(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  running: Running,
  now: Date,
): VerificationPlan {
  const { snapshot } = observed;
  const { status } = snapshot;
  const [job, state] = currentJob(observed, [verificationName(snapshot.metadata.name)], now);
  if (!job || !state) return planStart(observed, store, running, now);
  const { name, uid, deletionTimestamp } = job.metadata;
  const again = { actions: [{ kind: 'deleteJob', name, uid }] } as const;
  if (deletionTimestamp !== undefined) return { actions: [] };
  // This is the Job of an earlier verification.
  if (running.tried === undefined) return again;
  const where = `archive "${status?.key}" in RaftSnapshotStore "${snapshot.spec.storeName}"`;
  switch (state.kind) {
    case 'starting':
      return {
        actions: [
          ...planCondition(observed, running, PROVING, state.obstacle ?? 'the Job that reads it is starting', now),
          ...remedy(job, state, readingJob(observed, store)),
        ],
      };
    case 'running':
      return { actions: planCondition(observed, running, PROVING, `${where} is being read and checked`, now) };
    case 'ending':
      return { actions: [], requeueAfterMs: VERIFICATION_RECHECK_MS };
    case 'lost':
      return again;
    case 'succeeded': {
      if (!isArchiveResult(state.result)) return again;
      const different = listDifferences(status ?? {}, state.result);
      if (different.length > 0) {
        const message = `${where} is not the one that was written: ${different.join('; ')}`;
        return isBad(observed, 'ArchiveChanged', message, now);
      }
      if (state.result.comparison) return judgeProductRestore(observed, where, state.result.comparison, now);
      const contents = describeContents(state.result);
      return isGood(
        observed,
        'ChecksumRight',
        `${where} was read back whole and is as it was written${contents && `: ${contents}`}`,
        now,
      );
    }
    case 'failed': {
      const verdict = verdictOf(state.code);
      const why = `${state.message} (${state.code})`;
      if (state.code === 'ARCHIVE_CHANGED') {
        const message = `${where} is not the one that was written, ${describeRecorded(status)}: ${why}`;
        return isBad(observed, 'ArchiveChanged', message, now);
      }
      if (verdict) return isBad(observed, verdict, `${where} cannot be restored: ${why}`, now);
      if (state.code === 'VAULT_STAYS_SEALED') {
        const cure =
          'If Vault was rekeyed, keep the old keys as long as its archives, and put the new ones into the Secret of spec.external.verification.unsealSecretName';
        return isBad(observed, 'StaysSealed', `${where} is whole, but ${state.message}. ${cure}`, now);
      }
      const next = nextTry(running.since, job, readySince(store), now);
      const waitMs = next.getTime() - now.getTime();
      const isCertain = state.code === 'DeadlineExceeded';
      const failed = withFailure(running, { message: why, time: job.metadata.creationTimestamp, isCertain });
      if (waitMs <= 0 && !failed.failure?.needsYou) return again;
      const [reason, what] =
        state.code === 'SERVER_CANNOT_DECRYPT'
          ? ['NotRestored', 'is whole, but was not decrypted']
          : ['NotLookedAt', 'could not be read'];
      const message = `${where} ${what}, and the operator tries again at ${timestamp(next)}: ${why}`;
      const actions = planCondition(observed, failed, reason, message, now);
      return waitMs <= 0 ? { actions: [...actions, ...again.actions] } : { actions, requeueAfterMs: waitMs };
    }
  }
}

/** A server of Vault, Nomad or Consul has taken the archive. */
function judgeProductRestore(
  observed: VerificationObserved,
  where: string,
  comparison: ProductComparison,
  now: Date,
): VerificationPlan {
  const { entries: all, missing, missingKinds, counts = [], isPartial } = comparison;
  const { engine, engineVersion } = observed.snapshot.status ?? {};
  const name = isOpenBao(observed.cluster?.status, observed.snapshot.status) ? 'OpenBao' : engine;
  const took = `${[name, engineVersion].join(' ').trim()} has taken ${where}`;
  if (missing > 0) {
    const kinds = missingKinds ? ` (${missingKinds.join(', ')})` : '';
    const message = `${took}, but lacks ${missing} of its ${entries(all)} that users have stored${kinds}`;
    return isBad(observed, 'DataDiffer', message, now);
  }
  const lacking = lacksKeys(observed, where, counts, now);
  if (lacking) return lacking;
  const contents = isPartial
    ? `the first ${entries(all)} that users have stored (the rest is in a form that Raftsman cannot compare)`
    : `its ${entries(all)} that users have stored`;
  return isGood(observed, 'Restored', `${took}, and held ${contents}${describeKeys(engine, comparison)}`, now);
}

function describeKeys(engine: string | undefined, { isUnsealed, keyring }: ProductComparison): string {
  if (engine === 'Vault')
    return isUnsealed
      ? ', and was unsealed with it'
      : '. It stayed sealed: to try its keys too, set spec.external.verification.unsealSecretName';
  if (keyring === undefined) return '';
  if (keyring.isInKeystore)
    return '. It could read no variable, since their keys are not in the archive: also back up the folder keystore of a server';
  return keyring.answer === 'Usable'
    ? ', and unwrapped the keys of its variables'
    : '. It does not tell whether it can read its variables';
}

function describeRecorded({ revision, keys = 0, hash, sizeBytes = 0 }: RaftSnapshotStatus = {}): string {
  if (revision === undefined) return `which had ${counted(sizeBytes, 'byte')}`;
  return `which had ${counted(sizeBytes, 'byte')} with revision ${revision}, ${counted(keys, 'key')} and hash ${hash}`;
}

function planStart(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  running: Running,
  now: Date,
): VerificationPlan {
  const { refused } = observed;
  const contents = explainWait(observed, store, running, now);
  if (contents) return contents;
  const refusal = 'the Job that reads it cannot be created, and the operator tries again';
  const tried = { ...running, tried: running.tried ?? timestamp(now) };
  const reporting =
    refused === undefined
      ? planCondition(observed, tried, PROVING, 'the Job that reads it is starting', now)
      : planBlocked(observed, tried, 'ProofRefused', `${refusal}: ${withCure(refused, store.metadata.name)}`, now)
          .actions;
  return { actions: [...reporting, { kind: 'createJob', job: readingJob(observed, store) }] };
}
