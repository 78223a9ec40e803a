/** What the tests of archived changes against a real API server share. */
import { CHANGES_ARCHIVED } from '../../../src/api/changes.ts';
import type { RaftSnapshotPolicy } from '../../../src/api/policy.ts';
import { type Job, jobs } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { CHANGES } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put } from '../resources/data.ts';
import { type Ground, kinds, small } from '../resources/plane.ts';

/** Its schedule takes no snapshot during a test. */
export const archiving = { storeName: 'archives', schedule: '0 0 29 2 *', changes: { everySeconds: 1 } } as const;

export async function createCluster(on: Ground, name: string, spec: object = {}): Promise<void> {
  await on.create(kinds.cluster, name, { ...small, replicas: 1, ...spec });
  await on.condition(kinds.cluster, name, 'Ready', { status: 'True' });
}

/** Jobs keep their clock when a test sets the operator's forward. A policy that archives then says so. */
export const waitForReason = (on: Ground, policy: string, reason: string): Promise<Live<RaftSnapshotPolicy>> =>
  on.condition(kinds.policy, policy, CHANGES_ARCHIVED, {
    reason: reason === 'Archiving' && on.clock.aheadMs >= 60_000 ? 'ClockDiffers' : reason,
  });

export async function listJobs({ client, namespace }: Ground): Promise<readonly Live<Job>[]> {
  return (await client.listAll(jobs, { namespace, labelSelector: CHANGES })).items;
}

/** Until these are the only Jobs: one for each entry, with these clusters. */
export function waitForJobs(on: Ground, ...clusters: readonly string[]): Promise<readonly Live<Job>[]> {
  return until(`Jobs for ${clusters.join(' and ') || 'nothing'}`, async () => {
    const all = await listJobs(on);
    const found = all.map(({ metadata }) => metadata.annotations?.['raftsman.dev/clusters']).sort();
    return found.join(' ') === clusters.join(' ') && all;
  });
}

export async function write(on: Ground, cluster: string, ...keys: readonly string[]): Promise<void> {
  const client = clientOf(on, cluster, 1);
  for (const key of keys) await put(client, key, 'value');
  client.close();
}

/** Until the status has this revision. The operator's clock moves on, since it writes figures only now and then. */
export async function waitForRevision(on: Ground, policy: string, revision: number): Promise<Live<RaftSnapshotPolicy>> {
  let written: string | undefined;
  const found = await on.until(kinds.policy, policy, (one) => {
    const { archivedRevision = 0, updateTime } = one?.status?.changes ?? {};
    if (archivedRevision >= revision) return true;
    if (updateTime !== written) on.clock.aheadMs += 61_000;
    written = updateTime;
    return false;
  });
  return found!;
}
