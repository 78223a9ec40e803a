/**
 * Frees a deleted disk of a member from the Jobs that read its kept data. Kubernetes keeps a claim while a pod names
 * it, even a pod that has ended. Until the claim is gone, the member gets no new pod.
 */

import type { Job } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { type JobAction, readJob } from '../../resources/jobs/job-state.ts';
import { listClaims } from '../../resources/pods/pods.ts';
import { holdsLock } from '../../resources/replacement/lock.ts';
import type { RestoreObserved } from '../restore-types.ts';

export function freeDeletedDisks(observed: RestoreObserved, now: Date): JobAction[] {
  const deleted = observed.disks.filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  return observed.jobs
    .filter((job) => deleted.some(({ metadata }) => mounts(job, metadata.name)) && mayGo(observed, job, now))
    .map(({ metadata: { name, uid } }) => ({ kind: 'deleteJob', name, uid }));
}

const mounts = ({ spec }: Live<Job>, claim: string): boolean => listClaims(spec.template?.spec ?? {}).includes(claim);

function mayGo({ restore, target, pods }: RestoreObserved, job: Live<Job>, now: Date): boolean {
  // A Job gets its expiry once its result is recorded.
  if (job.spec.ttlSecondsAfterFinished !== undefined) return true;
  // The Job may write. The plan stops it if it does not start, and waits for its pod before the next one.
  if (holdsLock(target, restore)) return false;
  // A Job that runs may be reading the last copy.
  return ['starting', 'failed', 'lost'].includes(readJob(job, pods, now).kind);
}
