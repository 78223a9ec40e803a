/** What passes work that only waits, and what does not. Whole stories are in test/stress/world/stalls.ts. */
import { expect, test } from '@jest/globals';
import type { ClusterOperation } from '../../../../src/api/cluster.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import type { Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { decide } from '../../../../src/operator/clusters/managed/cluster-decision.ts';
import { factsOf } from '../../../../src/operator/clusters/managed/cluster-facts.ts';
import type { ClusterObserved } from '../../../../src/operator/clusters/managed/cluster-observe.ts';
import type { ClusterStep } from '../../../../src/operator/clusters/managed/cluster-step.ts';
import { withCures } from '../../../../src/operator/clusters/managed/cures.ts';
import { condition, formedStatus, listOf, memberPod, meta, now, viewsOf } from '../../resources/objects.ts';
import { actionsOf, type Look, running } from './scene.ts';

const alarms = [{ type: 'NoSpace' as const, member: 'c-0', message: '' }];
const lockedFor = (seconds: number, type: ClusterOperation['type'] = 'ScaleUp') => ({
  ...formedStatus,
  operation: { type, since: timestamp(new Date(now.getTime() - seconds * 1000)) },
});
const waiter = (kind: string, spec = {}) => ({
  kind,
  metadata: meta('x'),
  spec,
  status: { conditions: [condition('Complete', 'False', 'WaitingForOperation')] },
});
const [plain, urgent] = [waiter('RaftCompaction'), waiter('RaftCompaction', { urgentBecause: 'it is full' })];
const decideOn = (observed: ClusterObserved) => decide(observed, factsOf(observed), now);

function cure(look: Look, step?: ClusterStep['kind']) {
  const observed = running(look);
  const work = { operation: { type: 'ScaleUp' as const }, step: step && ({ kind: step } as ClusterStep) };
  return withCures(observed, factsOf(observed), { voters: ['c-0', 'c-1', 'c-2'], outdated: [] }, work, now);
}

test.each<[string, boolean, number, object[], Look & { step?: ClusterStep['kind'] }]>([
  ['an urgent one', true, 15, [urgent], {}],
  ['at once', false, 5, [urgent], {}],
  ['while a step is due', false, 60, [urgent], { step: 'promoteMember' }],
  ['while members refuse that step', true, 60, [urgent], { step: 'promoteMember', waitsFor: 'no' }],
  ['while a removal is in doubt', false, 60, [urgent], { step: 'removeMember', waitsFor: 'no' }],
  ['without a majority', false, 60, [urgent], { views: viewsOf('c', 0, 1) }],
  ['one that is not urgent', false, 599, [plain], {}],
  ['the same after ten minutes', true, 600, [plain], {}],
  ['the same with a voter down', false, 600, [plain], { views: viewsOf('c', 0, 2) }],
  ['the same ahead of a restore', false, 600, [plain, waiter('RaftRestore')], {}],
])('a compaction gets the lock: %s: %s', (_, passes, seconds, runs, { step, ...look }) => {
  const work = cure({ ...look, status: lockedFor(seconds), related: { runs, policies: [] } as never }, step);
  expect([work.passedLock?.holder, work.step?.kind]).toEqual(
    passes ? ['RaftCompaction/x', undefined] : [undefined, step],
  );
});

test.each<[string, boolean, Look]>([
  ['all have room', true, {}],
  ['they have none', false, { views: viewsOf('c', 0, 3, { quotaBytes: 101 }) }],
  ['one does not answer', false, { views: viewsOf('c', 0, 2) }],
  ['a policy forbids it', false, { related: { runs: [], policies: [{ spec: { disarm: false } }] } as never }],
  ['there was no update', false, { status: { ...formedStatus, alarms } }],
])('the alarm ends after an update, if %s: %s', (_, ends, look) => {
  expect(cure({ status: { ...lockedFor(60, 'Update'), alarms }, ...look }).step?.kind === 'disarm').toBe(ends);
});

/** Four members, of which one is a learner without a node. The others lack the memory that spec now gives them. */
function withLearner(learner: number, message: string, end: object | undefined): ClusterObserved {
  const members = listOf('c', 4).map((member, at) => ({ ...member, isLearner: at === learner }));
  const pods = members.map((_, at) => {
    const pod = memberPod('c', at, { template: 'old' });
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
    const containerStatuses = [{ name: 'member', lastState: { terminated: end } }];
    return at === learner
      ? { ...pod, spec: {}, status: { phase: 'Pending', conditions } }
      : { ...pod, status: { ...pod.status, containerStatuses } };
  });
  const views = new Map([...viewsOf('c', 0, 4, { members })].filter((_, at) => at !== learner));
  return running({ spec: { replicas: 4 }, status: lockedFor(60), pods: pods as Live<Pod>[], views });
}

const killed = { reason: 'OOMKilled' };

test('more memory passes a learner, but restarts no member while that one could take its node', () => {
  const observed = withLearner(3, 'Insufficient memory', killed);
  expect(decideOn(observed).work).toEqual({ operation: expect.objectContaining({ type: 'Update' }) });
  expect(actionsOf(observed).find((one) => one.kind === 'apply' && one.part === 'statefulSet')).toMatchObject({
    object: { spec: { replicas: 3, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } } },
  });
  expect(decideOn(withLearner(3, 'Insufficient memory', undefined)).bypass).toBeUndefined();
});

test('a learner between voters is passed only if it does not wait for room', () => {
  expect(decideOn(withLearner(1, 'Insufficient memory', killed)).bypass).toBeUndefined();
  const { work } = decideOn(withLearner(1, "didn't find available persistent volumes to bind", killed));
  expect(work.step).toMatchObject({ kind: 'replaceMember', pod: 'c-3' });
});

test('a full cluster gets larger disks while an update waits for a member', () => {
  const status = { ...lockedFor(60, 'Update'), alarms };
  const observed = running({ status, spec: { storage: { size: '20Gi' } }, views: viewsOf('c', 0, 2) });
  const spec = { volumeName: 'v', storageClassName: 'fast', resources: { requests: { storage: '1Gi' } } };
  const { work } = decideOn({ ...observed, disks: observed.disks.map((disk) => ({ ...disk, spec })) });
  expect(work).toMatchObject({ operation: { type: 'Update' }, step: { kind: 'growDisk' } });
});

test('an update of the operator is not done while its last member is down, even after it has lost the lock', () => {
  const operatorUpdate = { update: 'u', state: 'Stuck', since: timestamp(now) } as const;
  const { update } = decideOn(running({ status: { ...formedStatus, operatorUpdate }, views: viewsOf('c', 0, 2) }));
  expect([update.operation?.type, update.operatorUpdate?.state === 'Done']).toEqual(['Update', false]);
});
