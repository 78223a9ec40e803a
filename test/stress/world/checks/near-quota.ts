/** A policy with `nearQuota` makes room or says why not, and keeps the history that it was told to keep. */
import { isTrue } from '../../../../src/api/conditions.ts';
import { raftCluster, raftCompaction, raftCompactionPolicy } from '../../../../src/api/kinds.ts';
import type { Failure } from '../story.ts';
import { CLUSTER, type World } from '../world.ts';

const NAME = 'near-quota';
const KEPT_REVISIONS = 5;
/** Clients fill the quota fewer times than this, and pauses double. */
const MAX_RUNS = 40;

/** `isAlone`: nothing but steady writes happens, so none of them may be refused. */
export function addQuotaPolicy({ api, story, members }: World, isAlone: boolean): void {
  const nearQuota = { keepRevisions: KEPT_REVISIONS };
  const spec = { clusterName: CLUSTER, schedule: '0 0 29 2 *', keepSeconds: 86_400, nearQuota };
  api.create(raftCompactionPolicy, { metadata: { name: NAME }, spec });
  let runs = 0;
  api.on(raftCompaction, ({ type, object: { spec, status }, before }) => {
    if (spec.urgentBecause === undefined) return;
    if (type === 'ADDED' && ++runs > MAX_RUNS) story.fail('quota-unguarded', 'too many compactions');
    if (type !== 'MODIFIED' || before?.status?.compactedRevision !== undefined) return;
    const leader = members.leaders().find(({ data }) => data.clusterId === status?.clusterId);
    if (leader && status?.compactedRevision && status.compactedRevision > leader.data.state.revision - KEPT_REVISIONS)
      story.fail('quota-unguarded', 'too much history was deleted');
  });
  api.on(raftCluster, ({ object }) => {
    if (isAlone && object.status?.alarms) story.fail('quota-unguarded', 'writes were refused');
  });
}

/** Undefined if there is no such policy, if all members have room, or if the policy says what is wrong. */
export function findSilentPressure({ api, members }: World): Failure | undefined {
  const policy = api.find(raftCompactionPolicy, NAME);
  if (!policy || isTrue(policy.status?.conditions, 'Degraded')) return undefined;
  const near = members.all().find(({ data, quotaBytes }) => data.fileBytes > 0.8 * quotaBytes);
  return near && { kind: 'quota-unguarded', cause: 'a member stays near its quota', details: near.name };
}
