/**
 * When a Job that archives changes is followed by one that is just like it. The two overlap, so no change is missed.
 */
import { timestamp } from '../../api/timestamp.ts';
import type { ClusterReport } from '../../archives/contract/follow-report.ts';
import { backoffMs } from '../../base/backoff.ts';
import type { Job } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import { isUsable } from '../resources/stores/store-readiness.ts';
import { MAX_RETRY_MS } from '../runtime/retry.ts';
import type { ChangesObserved, Renewal } from './changes-types.ts';
import { readCopyStoreNames } from './follow-job.ts';

/** On the Job: a hash of its stores' Secrets when it was created. Its pod reads them only when it starts. */
const CREDENTIALS = 'raftsman.dev/credentials';
/** On the Job: how many Jobs in a row a store had refused before it. */
const REFUSALS = 'raftsman.dev/refusals';
/**
 * On the Job: when it was created, by the operator's clock. Compared with another clock, each new Job could seem old.
 */
const BEGAN = 'raftsman.dev/began';

const DENIED = 'STORE_ACCESS_DENIED';
const FIRST_RENEWAL_MS = 60_000;
/** The standard alert KubeJobNotCompleted fires after twelve hours. */
const MAX_AGE_MS = 10 * 3_600_000;

interface Reporting {
  readonly job: Live<Job>;
  readonly reports: ReadonlyMap<string, ClusterReport>;
}

/** `followers`: the newest first. */
export function planRenewal(observed: ChangesObserved, followers: readonly Reporting[], now: Date): Renewal {
  const { credentials } = observed;
  const isOutdated = ({ metadata: { annotations = {} } }: Live<Job>) =>
    annotations[CREDENTIALS] !== credentials || now.getTime() - Date.parse(annotations[BEGAN] ?? '') >= MAX_AGE_MS;
  const refused = followers.filter((follower) => isRefused(observed, follower) && countPauses(follower.job, now) >= 1);
  const [newest] = followers;
  const isInARow =
    newest !== undefined && refused.includes(newest) && newest.job.metadata.annotations?.[CREDENTIALS] === credentials;
  // A Job that is refused from its start lasts for one pause. One that has lasted longer has worked.
  const refusals = isInARow ? 1 + (countPauses(newest.job, now) < 2 ? readRefusals(newest.job) : 0) : 0;
  return {
    due: followers.filter((follower) => refused.includes(follower) || isOutdated(follower.job)).map(({ job }) => job),
    annotations: {
      ...(credentials !== undefined && { [CREDENTIALS]: credentials }),
      [REFUSALS]: String(refusals),
      [BEGAN]: timestamp(now),
    },
  };
}

const readRefusals = ({ metadata }: Live<Job>): number => Number(metadata.annotations?.[REFUSALS]) || 0;

/** The Job's age, in pauses. These double while new Jobs are refused too. */
const countPauses = (job: Live<Job>, now: Date): number =>
  (now.getTime() - Date.parse(job.metadata.creationTimestamp)) /
  backoffMs(FIRST_RENEWAL_MS, MAX_RETRY_MS, readRefusals(job));

/**
 * By a store that the operator finds ready. A new pod may get another identity, or a newer Secret than the operator has
 * seen.
 */
function isRefused({ stores, storeName }: ChangesObserved, { job, reports }: Reporting): boolean {
  const copies = readCopyStoreNames(job);
  const refusing = [...reports.values()].flatMap((report) => [
    ...(report.code === DENIED ? [storeName] : []),
    ...(report.copies ?? []).flatMap(({ store, code }) => (code === DENIED && copies[store - 1]) || []),
  ]);
  return refusing.flatMap((name) => stores.get(name) ?? []).some(isUsable);
}
