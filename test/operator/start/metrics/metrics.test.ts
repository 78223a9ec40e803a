import { beforeEach, describe, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import {
  clusterOf,
  condition,
  formedStatus,
  policyOf,
  restoreOf,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';
import { type Caches, filledCaches } from './caches.ts';

let caches: Caches;
beforeEach(() => {
  caches = filledCaches();
});

const at = (time: string) => Date.parse(time) / 1000;
/** The series whose names begin with `start`, without that part. */
async function said(start: string): Promise<Record<string, number>> {
  const series = [...(await caches.scrape())].filter(([name]) => name.startsWith(start));
  return Object.fromEntries(series.map(([name, value]) => [name.slice(start.length), value]));
}

const succeeded = [condition('Complete', 'True', 'Succeeded')];
const taken = {
  startTime: '2026-11-22T02:00:00Z',
  completionTime: '2026-11-22T02:00:40Z',
  sizeBytes: 4096,
  conditions: succeeded,
};

describe('a cluster', () => {
  const status: RaftClusterStatus = {
    ...formedStatus,
    version: '3.6.0',
    readyReplicas: 2,
    conditions: [condition('Available', 'True', 'QuorumServes'), condition('Ready', 'False', 'MembersNotReady')],
    members: ['c-0', 'c-1', 'c-2'].map((name) => ({ name, ready: name !== 'c-2' })),
    alarms: [{ type: 'NoSpace', member: 'c-1', message: '' }],
    certificatesExpire: '2027-01-01T00:00:00Z',
    lastSnapshot: { name: 'n', time: taken.completionTime },
  };

  test('has metrics for its service, its members, their version and its last snapshot', async () => {
    caches.put(clusterOf('c', {}, status), snapshotOf('n', {}, taken));
    expect(await said('raftsman_cluster_')).toEqual({
      'available{namespace="default",raftcluster="c"}': 1,
      'ready{namespace="default",raftcluster="c"}': 0,
      'compacts_near_quota{namespace="default",raftcluster="c"}': 1,
      'members_wanted{namespace="default",raftcluster="c"}': 3,
      'majority_on_one_node{namespace="default",raftcluster="c"}': 0,
      'members_ready{namespace="default",raftcluster="c"}': 2,
      'hibernated{namespace="default",raftcluster="c"}': 0,
      'paused{namespace="default",raftcluster="c"}': 0,
      'leader_changes_total{namespace="default",raftcluster="c"}': 0,
      'lag_entries{namespace="default",raftcluster="c"}': 0,
      'certificate_expiration_timestamp_seconds{namespace="default",raftcluster="c"}': at('2027-01-01T00:00:00Z'),
      'last_snapshot_timestamp_seconds{namespace="default",raftcluster="c"}': at(taken.completionTime),
      'finding{namespace="default",raftcluster="c",id="Full",health="Down"}': 1,
      'finding{namespace="default",raftcluster="c",id="Standstill",health="NeedsYou"}': 1,
      'finding{namespace="default",raftcluster="c",id="Changing",health="Changing"}': 1,
      'finding{namespace="default",raftcluster="c",id="NotBackedUpYet",health="none"}': 1,
      'last_snapshot_size_bytes{namespace="default",raftcluster="c"}': 4096,
      'last_snapshot_duration_seconds{namespace="default",raftcluster="c"}': 40,
      'info{namespace="default",raftcluster="c",engine="Embedded",version="3.6.0"}': 1,
      'alarm{namespace="default",raftcluster="c",member="c-1",type="NoSpace"}': 1,
    });
    expect(await said('raftsman_member_')).toMatchObject({
      'ready{namespace="default",raftcluster="c",member="c-1"}': 1,
      'ready{namespace="default",raftcluster="c",member="c-2"}': 0,
      'database_size_bytes{namespace="default",raftcluster="c",member="c-0"}': 20,
      'database_in_use_bytes{namespace="default",raftcluster="c",member="c-0"}': 10,
      'database_quota_bytes{namespace="default",raftcluster="c",member="c-0"}': 100,
      'info{namespace="default",raftcluster="c",member="c-0",version="3.6.0"}': 1,
    });
  });

  test('that exists only for a proof has none', async () => {
    caches.put(clusterOf('proof-n', {}, status, { labels: { 'raftsman.dev/proof': 'n' } }));
    expect(await said('raftsman_cluster_')).toEqual({});
    expect(await said('raftsman_member_')).toEqual({});
  });

  test('has the used part of its quota as its engine counts it, if the engine reports it', async () => {
    const used = 'database_quota_used_ratio{namespace="default",raftcluster="c",member="c-0"}';
    caches.put(clusterOf('c', {}, status));
    expect(await said('raftsman_member_')).toMatchObject({ [used]: 0.1 });
    const etcd = { engine: { type: 'Etcd', quotaBytes: 200 } };
    caches.put(clusterOf('c', etcd, status, { resourceVersion: '101' }));
    caches.answer = { sizeBytes: 20 };
    expect(await said('raftsman_member_')).toMatchObject({ [used]: 0.1 });
    caches.answer = { quotaBytes: -1 };
    expect(await said('raftsman_member_database_quota')).toEqual({});
  });

  test('that is deleted, or managed by another operator, is removed from the metrics at once', async () => {
    const cluster = clusterOf('c', {}, status);
    caches.put(cluster, policyOf(), storeOf());
    expect(Object.keys(await said('raftsman_'))).not.toEqual([]);
    caches.acts = false;
    expect(await said('raftsman_')).toEqual({});
    caches.acts = true;
    caches.remove(cluster);
    expect(await said('raftsman_cluster_')).toEqual({});
  });

  test('that hibernates, or has not formed yet, is not reported as unavailable', async () => {
    const unavailable = [condition('Available', 'False', 'X'), condition('Ready', 'False', 'X')];
    caches.put(
      clusterOf('asleep', { replicas: 0 }, { ...status, conditions: unavailable }),
      clusterOf('starting', {}, { ...status, conditions: unavailable, formed: false }),
      clusterOf('broken', {}, { ...status, conditions: unavailable }),
    );
    expect(await said('raftsman_cluster_available')).toEqual({ '{namespace="default",raftcluster="broken"}': 0 });
    expect(Object.keys(await said('raftsman_cluster_ready'))).toHaveLength(2);
    expect(Object.keys(await said('raftsman_member_ready')).filter((name) => name.includes('asleep'))).toEqual([]);
  });

  test('counts changes of its leader, and none for a short time without one', async () => {
    for (const [version, leader] of [undefined, 'c-0', undefined, 'c-0', 'c-1', undefined, 'c-2'].entries())
      caches.put(clusterOf('c', {}, { ...status, leader }, { resourceVersion: `${version + 1}` }));
    expect(await said('raftsman_cluster_leader_changes_total')).toEqual({
      '{namespace="default",raftcluster="c"}': 2,
    });
  });
});

describe('a policy', () => {
  const labels = '{namespace="default",raftcluster="c",policy="p"}';
  const inForce = [condition('Ready', 'True', 'Scheduled')];
  const status = {
    conditions: inForce,
    consecutiveFailures: 3,
    lastSuccessfulTime: taken.completionTime,
    nextScheduleTime: '2026-11-22T02:20:00Z',
  };
  const made = { labels: { 'raftsman.dev/policy': 'p' } };

  test('has metrics for its last good run, the failures since, and since when a run is missing', async () => {
    caches.put(policyOf({}, status), snapshotOf('n', {}, taken, made));
    expect(await said('raftsman_snapshot_policy_')).toEqual({
      [`ready${labels}`]: 1,
      [`suspended${labels}`]: 0,
      [`consecutive_failures${labels}`]: 3,
      [`last_success_timestamp_seconds${labels}`]: at(taken.completionTime),
      [`last_success_duration_seconds${labels}`]: 40,
      [`last_success_size_bytes${labels}`]: 4096,
      [`next_run_timestamp_seconds${labels}`]: at('2026-11-22T02:20:00Z'),
      [`due_timestamp_seconds${labels}`]: at('2026-11-22T02:10:00Z'),
      [`interval_seconds${labels}`]: 600,
    });
  });

  test('follows its own schedule: over the weekend no run is missing of one for working days', async () => {
    const friday = { ...status, lastSuccessfulTime: '2026-11-20T02:05:00Z' };
    caches.put(policyOf({ schedule: '0 2 * * MON-FRI' }, friday));
    expect(await said('raftsman_snapshot_policy_due_timestamp_seconds')).toEqual({
      [labels]: at('2026-11-23T02:00:00Z'),
    });
  });

  test('without a good run is due since the first time after its creation', async () => {
    caches.put(policyOf({}, { conditions: inForce }));
    expect(await said('raftsman_snapshot_policy_due')).toEqual({
      [`_timestamp_seconds${labels}`]: at('2026-11-22T00:10:00Z'),
    });
  });

  test('counts a good archive as failed if the changes before it have failed verification', async () => {
    const conditions = [...succeeded, condition('Verified', 'True', 'R'), condition('ChangesVerified', 'False', 'R')];
    caches.put(policyOf({ verification: {} }, status), snapshotOf('n', {}, { ...taken, conditions }, made));
    expect(await said('raftsman_snapshot_policy_failed_proofs')).toEqual({ [labels]: 1 });
  });

  test('has metrics for its last proof, the number of bad archives, and since when a proof is missing', async () => {
    const ended = (completionTime: string, verified: 'True' | 'False') => ({
      ...taken,
      completionTime,
      key: 'default/c/n.snap',
      conditions: [...succeeded, condition('Verified', verified, 'R')],
    });
    const proven = { ...status, verification: { lastTime: '2026-11-22T01:10:00Z' } };
    caches.put(
      policyOf({ verification: {} }, proven),
      snapshotOf('n', {}, ended('2026-11-22T01:00:00Z', 'True'), made),
      snapshotOf('m', {}, ended('2026-11-22T02:00:00Z', 'False'), made),
    );
    expect(await said('raftsman_snapshot_policy_last_proof')).toEqual({
      [`_timestamp_seconds${labels}`]: at('2026-11-22T01:10:00Z'),
    });
    expect(await said('raftsman_snapshot_policy_failed_proofs')).toEqual({ [labels]: 1 });
    expect(await said('raftsman_snapshot_policy_proof_due')).toEqual({
      [`_timestamp_seconds${labels}`]: at('2026-11-22T02:00:00Z'),
    });
  });

  test('with a proof of every seventh archive is due also when fewer are kept', async () => {
    const verification = { every: 7 };
    caches.put(
      policyOf({ verification }, { ...status, verification: { lastTime: '2026-11-22T00:00:30Z' } }),
      ...['01:00', '01:10', '01:20'].map((time) =>
        snapshotOf(
          time.replace(':', ''),
          {},
          { ...taken, completionTime: `2026-11-22T${time}:30Z`, key: 'k', conditions: [...succeeded] },
          made,
        ),
      ),
    );
    expect(Object.values(await said('raftsman_snapshot_policy_proof_due'))).toEqual([at('2026-11-22T01:10:00Z')]);
  });

  test.each([
    ['is suspended', { suspend: true }, inForce],
    ['has a cluster that hibernates', {}, [condition('Ready', 'True', 'ClusterHibernated')]],
    ['cannot be read', { schedule: '61 * * * *' }, [condition('Ready', 'False', 'InvalidSchedule')]],
  ])('that %s has no due run', async (_, spec, conditions) => {
    caches.put(policyOf(spec, { ...status, conditions }));
    expect(await said('raftsman_snapshot_policy_due')).toEqual({});
  });
});

test('a store has a metric once the operator has checked it', async () => {
  caches.put(storeOf('good'), storeOf('bad', false), storeOf('new', null));
  expect(await said('raftsman_store_ready')).toEqual({
    '{namespace="default",store="good"}': 1,
    '{namespace="default",store="bad"}': 0,
  });
});

test('of several restores under one name the one that ended last counts, and none that still runs', async () => {
  const restore = (name: string, completionTime: string | undefined, status: 'True' | 'False') => {
    const one = restoreOf({ snapshotName: 'n' }, { completionTime, conditions: [condition('Complete', status, 'R')] });
    return { ...one, metadata: { ...one.metadata, name } };
  };
  caches.put(
    restore('second', '2026-11-22T02:00:00Z', 'True'),
    restore('first', '2026-11-22T01:00:00Z', 'False'),
    restore('third', undefined, 'False'),
  );
  expect(await said('raftsman_restore_')).toEqual({
    'succeeded{namespace="default",raftcluster="c2"}': 1,
    'completion_timestamp_seconds{namespace="default",raftcluster="c2"}': at('2026-11-22T02:00:00Z'),
  });
});

test.each([
  ['two scrapes that overlapped', (names: string[]) => names.flatMap((name) => [name, name])],
  ['a scrape that broke off', (names: string[]) => names.slice(0, names.indexOf('raftsman_member_ready') + 1)],
])('after %s, the next one has the objects of its own time', async (_, readsOf) => {
  const { registry } = caches;
  const names = registry.getMetricsAsArray().map(({ name }) => name);
  for (const name of readsOf(names)) await registry.getSingleMetricAsString(name);
  caches.put(clusterOf('c', {}, { ...formedStatus, members: [{ name: 'c-0', ready: true }] }));
  const next = await caches.scrape();
  expect(next.get('raftsman_member_database_size_bytes{namespace="default",raftcluster="c",member="c-0"}')).toBe(20);
  expect(next).toEqual(await caches.scrape());
});

test('archived changes are measured by the last report, only for policies that ask for them', async () => {
  caches.put(policyOf());
  expect(await said('raftsman_changes_')).toEqual({});
  caches.put(policyOf({ changes: { everySeconds: 30 } }, {}, { resourceVersion: '101' }));
  const anyMomentSince = '2026-11-20T00:00:00Z';
  const report = { storeName: 's', policies: ['p'], everySeconds: 30, riskSince: 0, gaps: 2, anyMomentSince };
  caches.changes.record('default/s', new Map([['default/c', report]]));
  caches.clock.freeze(45_000);
  const labels = '{namespace="default",raftcluster="c",policy="p"}';
  expect(await said('raftsman_changes_')).toEqual({
    [`at_risk_seconds${labels}`]: 45,
    [`at_risk_limit_seconds${labels}`]: 100,
    [`gaps${labels}`]: 2,
    [`earliest_moment_timestamp_seconds${labels}`]: at(anyMomentSince),
  });
});
