/**
 * One policy for many clusters: which clusters it selects, the policy that it makes for each, which is next, and the
 * summary in its status.
 */
import { describe, expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { FleetPolicy, RaftSnapshotPolicy } from '../../../../src/api/policy.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { type FleetObserved, partName, planFleet } from '../../../../src/operator/backups/policy/fleet-plan.ts';
import { FleetQueues } from '../../../../src/operator/backups/policy/fleet-queue.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { maxRunNameLength, runName } from '../../../../src/operator/schedule/index.ts';
import { clusterOf, condition, now, policyOf } from '../../resources/objects.ts';

const shop = { labels: { team: 'shop' } };
const fleetOf = (spec: object = {}, more: object = {}) =>
  policyOf({ clusterName: undefined, clusterSelector: { matchLabels: { team: 'shop' } }, ...spec }, undefined, {
    name: 'nightly',
    ...more,
  }) as unknown as Live<FleetPolicy>;

/** The policies that exist after the plan was carried out. */
function partsOf(observed: FleetObserved, status: (cluster: string) => object = () => ({})) {
  return planFleet(observed, now).flatMap((action) => {
    if (action.kind !== 'part') return [];
    const part = action.part as unknown as RaftSnapshotPolicy;
    const metadata = { ...policyOf().metadata, ...part.metadata, uid: `uid-of-${part.metadata.name}` };
    return [{ ...part, metadata, status: status(part.spec.clusterName) } as Live<RaftSnapshotPolicy>];
  });
}
const selected = (clusters: readonly Live<RaftCluster>[], policy = fleetOf()) =>
  partsOf({ policy, clusters, parts: [] }).map(({ spec }) => spec.clusterName);

describe('the selected clusters', () => {
  test.each<[string, object, boolean]>([
    ['one with the label', shop, true],
    ['one with another value of the label', { labels: { team: 'bank' } }, false],
    ['one without labels', {}, false],
    ['one that its annotation excludes', { ...shop, annotations: { 'raftsman.dev/skip-snapshots': 'true' } }, false],
    [
      'one that its annotation includes again',
      { ...shop, annotations: { 'raftsman.dev/skip-snapshots': 'false' } },
      true,
    ],
    ['one that is being deleted', { ...shop, deletionTimestamp: '2026-11-22T02:13:00Z' }, false],
    ['one that was created for a proof', { labels: { ...shop.labels, 'raftsman.dev/proof': 'n' } }, false],
  ])('%s', (_, metadata, isSelected) => {
    expect(selected([clusterOf('c', {}, undefined, metadata)])).toEqual(isSelected ? ['c'] : []);
  });

  test('match requirements in the way that Kubernetes defines', () => {
    const clusters = ['prod', 'test', undefined].map((stage) =>
      clusterOf(stage ?? 'none', {}, undefined, { labels: stage === undefined ? {} : { stage } }),
    );
    const by = (operator: string, values?: string[]) =>
      selected(clusters, fleetOf({ clusterSelector: { matchExpressions: [{ key: 'stage', operator, values }] } }));
    expect(by('In', ['prod', 'live'])).toEqual(['prod']);
    expect(by('NotIn', ['prod'])).toEqual(['test', 'none']);
    expect(by('Exists')).toEqual(['prod', 'test']);
    expect(by('DoesNotExist')).toEqual(['none']);
    expect(selected(clusters, fleetOf({ clusterSelector: {} }))).toEqual(['prod', 'test', 'none']);
  });
});

describe('the policy for each cluster', () => {
  test('is not changed by a policy with unknown fields, and new ones delete nothing', () => {
    const policy = fleetOf({}, { unknownFields: 'spec.decades is of a newer version' });
    const clusters = ['a', 'b'].map((name) => clusterOf(name, {}, undefined, shop));
    const parts = partsOf({ policy, clusters: clusters.slice(0, 1), parts: [] });
    const made = partsOf({ policy, clusters, parts });
    expect(made.map(({ spec }) => [spec.clusterName, spec.retention])).toEqual([['b', { dryRun: true }]]);
  });

  const clusters = ['a', 'b'].map((name) => clusterOf(name, {}, undefined, shop));

  test('is not deleted by a policy with unknown fields, which may select more', () => {
    const parts = partsOf({ policy: fleetOf({}), clusters, parts: [] });
    const deletes = (policy: ReturnType<typeof fleetOf>) =>
      planFleet({ policy, clusters: [], parts }, now).filter(({ kind }) => kind === 'delete').length;
    expect([fleetOf({}), fleetOf({}, { unknownFields: 'spec.x was dropped' })].map(deletes)).toEqual([2, 0]);
  });

  test('has the schedule and the retention of its owner, and is deleted with it', () => {
    const policy = fleetOf({ retention: { last: 3, daily: 7 }, maxConcurrent: 1, spreadMinutes: 30 });
    const [part] = partsOf({ policy, clusters, parts: [] });
    expect(part).toMatchObject({
      metadata: {
        labels: { 'raftsman.dev/fleet': 'nightly', 'raftsman.dev/cluster': 'a' },
        ownerReferences: [{ kind: 'RaftSnapshotPolicy', name: 'nightly', controller: true }],
      },
      spec: { clusterName: 'a', storeName: 's', retention: { last: 3, daily: 7 }, spreadMinutes: 30 },
    });
    expect(part?.spec).not.toHaveProperty('clusterSelector');
    expect(part?.spec).not.toHaveProperty('maxConcurrent');
  });

  test('is deleted when its cluster is no longer selected, and no other one is', () => {
    const policy = fleetOf();
    const parts = partsOf({ policy, clusters, parts: [] });
    const deleted = planFleet({ policy, clusters: clusters.slice(0, 1), parts }, now).flatMap((action) =>
      action.kind === 'delete' ? [action.name] : [],
    );
    expect(deleted).toEqual([partName('nightly', 'b')]);
  });

  test('has a valid name that shows its owner, and that no other cluster has', () => {
    expect(partName('nightly', 'shop')).toMatch(/^nightly-shop-[0-9a-f]{10}$/);
    expect(partName('a-b', 'c')).not.toBe(partName('a', 'b-c'));
    const names = Array.from({ length: 500 }, (_, at) => partName('p'.repeat(43), `${'c'.repeat(36)}${at}`));
    expect(new Set(names).size).toBe(500);
    for (const name of names) expect(name.length).toBeLessThanOrEqual(43);
    expect(runName(names[0]!, now)).toBe(`${names[0]}-${Math.floor(now.getTime() / 60_000)}`);
    expect(runName(names[0]!, now).length).toBeLessThanOrEqual(maxRunNameLength);
  });
});

describe('the time of their snapshots', () => {
  const midnight = Date.parse('2026-11-22T00:00:00Z');
  const policy = (name: string) =>
    policyOf({ schedule: '0 0 * * *', spreadMinutes: 60 }, { lastScheduleTime: '2026-11-21T00:00:00Z' }, { name });
  const plan = (name: string, at: number) => planPolicy(snapshotRuns, { policy: policy(name), runs: [] }, new Date(at));
  const begins = (name: string) => {
    const { actions } = plan(name, midnight - 600_000);
    const status = actions.find((action) => action.kind === 'status')?.status;
    return Date.parse(status?.nextScheduleTime ?? '');
  };

  test('is different for each within the spread, and in the status; the run has the scheduled minute in its name', () => {
    const at = begins('p');
    expect(at).toBeGreaterThan(midnight);
    expect(plan('p', at - 1_000).actions.some(({ kind }) => kind === 'create')).toBe(false);
    const made = plan('p', at).actions.find((action) => action.kind === 'create');
    expect(made?.run.metadata).toMatchObject({
      name: `p-${midnight / 60_000}`,
      annotations: { 'raftsman.dev/scheduled-at': '2026-11-22T00:00:00Z' },
    });
    expect(begins('p')).toBe(at);
  });

  test('is spread evenly over five hundred clusters', () => {
    const minutes = Array.from({ length: 500 }, (_, at) => begins(partName('nightly', `c${at}`)) - midnight).map((ms) =>
      Math.floor(ms / 600_000),
    );
    const each = [0, 1, 2, 3, 4, 5].map((ten) => minutes.filter((one) => one === ten).length);
    for (const count of each) expect(count).toBeGreaterThan(50);
    expect(each.reduce((sum, count) => sum + count, 0)).toBe(500);
  });
});

describe('the queue', () => {
  test('the policy that has been due for longest is next, and never more run at once than allowed', () => {
    const queues = new FleetQueues();
    const waiting = new Map(Array.from({ length: 20 }, (_, at) => [`p${String(at).padStart(2, '0')}`, at * 1_000]));
    const begun: string[] = [];
    let running = new Set<string>();
    const ask = (who: string, at: number) =>
      queues.ask('f', who, `${who}-1`, waiting.get(who)!, { running, max: 3, isMade: () => false, now: at });
    // The policies ask in the wrong order, again and again. Each run takes half a minute.
    for (let at = 0; waiting.size > begun.length && at < 3_600_000; at += 5_000) {
      for (const who of [...waiting.keys()].reverse())
        if (!begun.includes(who)) if (ask(who, at) === undefined) begun.push(who);
      expect(begun.length - begun.slice(0, -3).length).toBeLessThanOrEqual(3);
      running = new Set(at % 30_000 === 0 ? [] : begun.slice(-3));
    }
    expect(begun).toHaveLength(20);
    // The first policy that asks is the only one in the queue. After that three begin together, in any order.
    const left = [...waiting.keys()].filter((who) => !begun.slice(0, 3).includes(who));
    for (let at = 0; at < left.length; at += 3)
      expect(begun.slice(3 + at, 6 + at).sort()).toEqual(left.slice(at, at + 3));
  });

  test('a policy that does not ask again loses its place, and the first in the queue asks soonest', () => {
    const queues = new FleetQueues();
    const ask = (who: string, due: number, now: number, running: readonly string[] = []) =>
      queues.ask('f', who, `${who}-1`, due, { running: new Set(running), max: 1, isMade: () => false, now });
    expect(ask('gone', 1, 0, ['x'])).toBe(5_000);
    expect(ask('next', 2, 0, ['x'])).toBe(10_000);
    expect(ask('next', 2, 60_000)).toBe(10_000);
    expect(ask('next', 2, 121_000)).toBeUndefined();
  });
});

describe('the summary of all clusters', () => {
  const clusters = Array.from({ length: 30 }, (_, at) =>
    clusterOf(`c${String(at).padStart(2, '0')}`, {}, undefined, shop),
  );
  const good = { lastSuccessfulTime: '2026-11-22T01:00:00Z', nextScheduleTime: '2026-11-22T03:00:00Z' };
  const failing = {
    ...good,
    lastSuccessfulTime: '2026-11-20T01:00:00Z',
    consecutiveFailures: 2,
    conditions: [condition('Degraded', 'True', 'RunsFail', 'the last 2 snapshots were not good')],
  };
  const statusOf = (policy: Live<FleetPolicy>, of: (cluster: string) => object) => {
    const parts = partsOf({ policy, clusters, parts: [] }, of);
    return planFleet({ policy, clusters, parts }, now).flatMap((one) => (one.kind === 'status' ? [one.status] : []))[0];
  };

  test('has their number, how many are backed up, which fail, and the age of the oldest last snapshot', () => {
    const status = statusOf(fleetOf(), (cluster) => (cluster === 'c07' ? failing : good));
    expect(status).toMatchObject({
      clusters: { matching: 30, backedUp: 29, troubled: [{ name: 'c07', reason: 'RunsFail' }] },
      consecutiveFailures: 2,
      lastSuccessfulTime: '2026-11-20T01:00:00Z',
      nextScheduleTime: '2026-11-22T03:00:00Z',
    });
    expect(findCondition(status?.conditions, 'Ready')).toMatchObject({ status: 'True', reason: 'Scheduled' });
    expect(findCondition(status?.conditions, 'Degraded')?.message).toContain('c07');
  });

  test('does not count a cluster as late that has hibernated for weeks', () => {
    const conditions = [condition('Ready', 'True', 'ClusterHibernated')];
    const asleep = { lastSuccessfulTime: '2026-10-20T01:00:00Z', conditions };
    const status = statusOf(fleetOf(), (cluster) => (cluster === 'c07' ? asleep : good));
    expect(status).toMatchObject({ clusters: { backedUp: 30 }, lastSuccessfulTime: good.lastSuccessfulTime });
  });

  test('stays short, however many fail', () => {
    const status = statusOf(fleetOf(), () => failing);
    expect(status?.clusters).toMatchObject({ backedUp: 0 });
    expect(status?.clusters?.troubled).toHaveLength(20);
    expect(findCondition(status?.conditions, 'Degraded')?.message).toContain('and 10 more');
  });

  test('is written only when it changes', () => {
    const policy = fleetOf();
    const status = statusOf(policy, () => good);
    expect(statusOf({ ...policy, status } as Live<FleetPolicy>, () => good)).toBeUndefined();
  });

  test('has an obstacle for all clusters, and not one for a single cluster', () => {
    const without = { conditions: [condition('Ready', 'False', 'StoreNotFound', 'there is none')] };
    const readyOf = (of: (cluster: string) => object) => findCondition(statusOf(fleetOf(), of)?.conditions, 'Ready');
    expect(readyOf(() => without)).toMatchObject({
      status: 'False',
      reason: 'StoreNotFound',
      message: 'there is none',
    });
    expect(readyOf((cluster) => (cluster === 'c07' ? without : good))).toMatchObject({ status: 'True' });
  });

  test('reports that no cluster is selected', () => {
    const [action] = planFleet({ policy: fleetOf(), clusters: [], parts: [] }, now);
    const ready = action?.kind === 'status' && findCondition(action.status.conditions, 'Ready');
    expect(ready).toMatchObject({ status: 'False', reason: 'ClusterNotFound' });
  });
});
