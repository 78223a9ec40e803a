import { describe, expect, test } from '@jest/globals';
import type { ClusterReport } from '../../../src/archives/contract/follow-report.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { ChangesObserved } from '../../../src/operator/changes/changes-types.ts';
import { ArchivedChanges } from '../../../src/operator/resources/stores/archived-changes.ts';
import { clusterOf, completeJob, condition, formedStatus, now, settings, storeOf } from '../resources/objects.ts';
import {
  ago,
  change,
  cluster,
  type Does,
  external,
  observe,
  plan,
  policy,
  report,
  settle,
  start,
  withClusters,
  withStores,
} from './observed.ts';

const running = (does: Does = [report()]) => start(observe(), does);
const later = (seconds: number) => new Date(now.getTime() + seconds * 1000);
const nameAt = ({ jobs }: ChangesObserved, at: number) => jobs[at]!.metadata.name;
const waiting = report({
  state: 'StoreAway',
  code: 'STORE_UNREACHABLE',
  message: 'no route',
  waitingBytes: 99,
  atRiskSeconds: 200,
});
const starting = report({ state: 'Starting', safeUntil: undefined, archivedRevision: undefined, atRiskSeconds: 1 });
const newImage = { settings: { ...settings, image: 'raftsman:next' } };
const deleting = clusterOf('c', {}, formedStatus, { deletionTimestamp: ago(1) });

test('a store without such policies causes nothing, and is not looked at again', () => {
  expect(plan(observe({ policies: [] }))).toMatchObject({ actions: [], requeueAfterMs: undefined });
});

describe('whether there is a Job', () => {
  const etcd = { engine: 'Etcd', endpoints: ['https://etcd:2379'], secretNames: ['other'] };

  test.each<[string, Partial<ChangesObserved>, string, string]>([
    ['the policy is suspended', { policies: [policy({ suspend: true })] }, 'Unknown Suspended', 'spec.suspend'],
    ['the cluster does not exist', withClusters(), 'False ClusterNotFound', 'spec.clusterName'],
    [
      'the cluster is deleted',
      withClusters(cluster('c', {}, { cluster: deleting, hasPods: false })),
      'False ClusterNotFound',
      'stay in the store',
    ],
    [
      'the cluster hibernates',
      withClusters(cluster('c', { replicas: 0 }, { hasPods: false })),
      'Unknown ClusterHibernated',
      'once it wakes',
    ],
    [
      'the cluster has not formed',
      withClusters(cluster('c', {}, { cluster: clusterOf() })),
      'Unknown Starting',
      'serve',
    ],
    ...['Vault', 'Nomad', 'Consul'].map((engine): [string, Partial<ChangesObserved>, string, string] => [
      `the cluster is a ${engine}`,
      withClusters(external({ engine, endpoints: ['https://server'] })),
      'False NotSupported',
      `is a ${engine} cluster`,
    ]),
    [
      'a Secret lacks its label',
      withClusters(external(etcd, { missingSecrets: ['other'] })),
      'False SecretNotFound',
      'Secret "other"',
    ],
    ['the store does not exist', withStores(), 'False StoreNotFound', 'spec.storeName'],
  ])('none if %s', (_, more, verdict, words) => {
    const { created, condition } = plan(observe(more));
    expect([created, `${condition?.status} ${condition?.reason}`]).toEqual([undefined, verdict]);
    expect(condition?.message).toContain(words);
    const before = running();
    expect(plan({ ...before, ...more }).deleted).toEqual([nameAt(before, 0)]);
  });

  test.each<[string, Partial<ChangesObserved>]>([
    ['the cluster is paused', withClusters(cluster('c', { paused: true }))],
    ['the members of a deleted cluster still run', withClusters(cluster('c', {}, { cluster: deleting }))],
    [
      'members are still stopping to hibernate',
      withClusters(cluster('c', {}, { cluster: clusterOf('c', { replicas: 0 }, { ...formedStatus, size: 3 }) })),
    ],
    ['the store is not ready', withStores(storeOf('s', false))],
    ['the store is not ready, and the image is new', { ...withStores(storeOf('s', false)), ...newImage }],
    ['a second policy asks for the same', { policies: [policy(), policy({}, 'q')] }],
    ['the schedule changes', { policies: [policy({ schedule: '@daily' })] }],
  ])('it stays as it is if %s', (_, more) => {
    expect(plan({ ...running(), ...more })).toMatchObject({ created: undefined, deleted: [] });
  });

  test('none is created for a store that is not ready', () => {
    expect(plan(observe(withStores(storeOf('s', false))))).toMatchObject({
      created: undefined,
      condition: { reason: 'StoreNotReady' },
    });
  });

  test.each<[string, Partial<ChangesObserved>]>([
    ['the image', newImage],
    ['the store', withStores(storeOf('s', true, { s3: { bucket: 'other' } }))],
    ['the members', withClusters(cluster('c', { replicas: 5 }))],
    ['the settings', { policies: [policy({ changes: { keepDays: 8 } })] }],
    [
      'the clusters',
      { ...withClusters(cluster(), cluster('d')), policies: [policy(), policy({ clusterName: 'd' }, 'q')] },
    ],
  ])('another one starts beside it after a change of %s', (_, more) => {
    const before = running();
    const { created, deleted } = plan({ ...before, ...more });
    expect(deleted).toEqual([]);
    expect(created?.metadata.name).toMatch(/^s-changes-/);
    expect(created?.metadata.name).not.toBe(nameAt(before, 0));
  });

  test.each([
    ['has ended', 15, completeJob, true],
    ['has ended right after its start', 5, completeJob, false],
    ['has lost its pod after a long time', 600, { failed: 1 }, true],
    ['loses its pods soon', 100, { failed: 3 }, false],
    ['has never had a pod', 6000, {}, false],
  ])('one that %s', (_, seconds, status, isRenewed) => {
    const observed = start(observe(), 'podless', seconds, status);
    const { created, deleted } = plan(observed);
    expect([created?.metadata.name, deleted[0]]).toEqual(Array(2).fill(isRenewed ? nameAt(observed, 0) : undefined));
  });
});

describe('an outdated Job', () => {
  const both = (old: Does, next: Does) => start({ ...start(observe(), old, 900), ...newImage }, next);
  const away = report({ state: 'ClusterAway', atRiskSeconds: 90 });

  test.each<[string, Does, Does, 'stays' | 'goes']>([
    ['its successor has no pod', [report()], 'podless', 'stays'],
    ['its successor cannot start', [report()], 'unpullable', 'stays'],
    ['its successor is silent', [report()], 'silent', 'stays'],
    ['its successor is starting', [report()], [starting], 'stays'],
    ['its successor is still catching up', [report()], [report({ atRiskSeconds: 300 })], 'stays'],
    ['its successor cannot reach the cluster', [report()], [away], 'stays'],
    ['its successor follows', [report()], [report()], 'goes'],
    ['its successor follows another history', [report()], [report({ folder: 'other/', atRiskSeconds: 300 })], 'goes'],
    ['it has not been asked yet', 'unasked', 'podless', 'stays'],
    ['it is silent, and its successor has no pod', 'silent', 'podless', 'stays'],
    ['both are silent', 'silent', 'silent', 'goes'],
    ['it cannot start', 'unpullable', 'podless', 'goes'],
    ['neither reaches the cluster', [away], [away], 'goes'],
    ['it has changes that the store has not taken', [waiting], [waiting], 'stays'],
    ['it has had these for a day', [{ ...waiting, atRiskSeconds: 86_400 }], [waiting], 'goes'],
    ['its successor has stored them', [waiting], [report()], 'goes'],
  ])('if %s', (_, old, next, fate) => {
    const observed = both(old, next);
    expect(plan(observed).deleted).toEqual(fate === 'goes' ? [nameAt(observed, 0)] : []);
  });

  test('stays for a deleted cluster until its last changes are in the store', () => {
    const gone = { ...running([waiting]), ...withClusters() };
    expect(plan(gone).deleted).toEqual([]);
    expect(plan(change(gone, 0, [report()])).deleted).toEqual([nameAt(gone, 0)]);
  });

  test('of several with waiting changes, only the oldest stays', () => {
    const three = start({ ...both([waiting], [waiting]), settings: { ...settings, image: 'third' } }, [waiting], 10);
    expect(plan(three).deleted).toEqual([nameAt(three, 1)]);
  });

  test('the policy says why its successor does not start', () => {
    const { condition, events } = plan(both([report()], 'unpullable'));
    expect(condition).toMatchObject({
      status: 'True',
      reason: 'JobOutdated',
      message: expect.stringContaining('ErrImagePull'),
    });
    expect(condition?.message).not.toContain('delete Job');
    expect(events).toEqual(['Warning JobOutdated']);
  });
});

test('C1: a Job hands over before it is twelve hours old', () => {
  expect(plan(running(), later(10 * 3600 - 1)).created).toBeUndefined();
  expect(plan(running(), later(10 * 3600))).toMatchObject({ created: expect.anything(), deleted: [] });
});

describe('credentials that the store refuses', () => {
  const denied = [{ ...waiting, code: 'STORE_ACCESS_DENIED' }];

  test('another Job reads them again, with pauses that double', () => {
    expect(plan(start(observe(), denied, 59)).created).toBeUndefined();
    const first = start(observe(), denied, 900);
    expect(plan(start(first, denied, 119))).toMatchObject({ created: undefined, deleted: [] });
    expect(plan(start(first, denied, 120)).created?.metadata.annotations).toMatchObject({
      'raftsman.dev/attempt': '2',
    });
  });

  test('B3: a Job that has worked for a while resets the pause', () => {
    const second = start(start(observe(), denied, 70), denied, 0);
    const refusalsAt = (seconds: number) =>
      plan(second, later(seconds)).created?.metadata.annotations?.['raftsman.dev/refusals'];
    expect([119, 120, 239, 240].map(refusalsAt)).toEqual([undefined, '2', '2', '1']);
  });

  test('B3: a renewed Secret gets a Job at once, whatever the pause, and the old one works until then', () => {
    const working = start(observe({ credentials: 'old' }), [report()], 5);
    expect(plan(working).created).toBeUndefined();
    expect(plan({ ...working, credentials: 'new' })).toMatchObject({
      created: { metadata: { annotations: { 'raftsman.dev/refusals': '0' } } },
      deleted: [],
    });
    expect(plan(start({ ...working, credentials: 'new' }, denied, 5))).toMatchObject({
      created: undefined,
      deleted: [],
    });
  });

  test('the Job whose credentials work stays alone', () => {
    const both = start(start(observe(), denied, 900), [report()]);
    expect(plan(both)).toMatchObject({ created: undefined, deleted: [nameAt(both, 0)] });
    expect(plan({ ...both, jobs: both.jobs.slice(1) })).toMatchObject({ created: undefined, deleted: [] });
  });

  test("an operator whose clock is behind Kubernetes' does not renew each new Job at once", () => {
    expect(plan(start(observe(), denied, -3600)).created).toBeUndefined();
  });

  test('no other Job starts while the store refuses the operator too', () => {
    expect(plan({ ...start(observe(), denied, 900), ...withStores(storeOf('s', false)) }).created).toBeUndefined();
  });
});

describe('the status', () => {
  const archiving = settle(running());
  const withReport = (more: Partial<ClusterReport>) => change(archiving, 0, [report(more)]);
  const gap = {
    afterRevision: 10,
    nextRevision: 30,
    from: '2026-11-22T01:00:00.900Z',
    until: '2026-11-22T01:05:00.100Z',
  };

  test.each(['ClusterAway', 'StoreAway'] as const)('keeps a gap open if %s hides the need for a snapshot', (state) => {
    const { changes } = plan(running([report({ state, gapCount: 1, gaps: [gap], needsSnapshotAfter: 29 })]));
    expect(changes).toMatchObject({ archivedRevision: 40, lastGaps: [{ nextRevision: 41, until: ago(4) }] });
  });

  test('has the figures of the report, with times on the side on which a restore succeeds', () => {
    const observed = running([report({ gapCount: 1, gaps: [gap], anyMomentSince: '2026-11-22T00:00:00.001Z' })]);
    const { changes, events } = plan(observed);
    expect(changes).toEqual({
      storeName: 's',
      clusterId: 'cafe',
      archivedRevision: 40,
      safeUntil: ago(4),
      atRiskSeconds: 4,
      atRisk: '4s',
      anyMomentSince: '2026-11-22T00:00:01Z',
      earliestMoment: '2026-11-22T00:00:01Z',
      gaps: 1,
      lastGaps: [{ ...gap, from: '2026-11-22T01:00:00Z', until: '2026-11-22T01:05:01Z' }],
      job: nameAt(observed, 0),
      updateTime: ago(0),
    });
    expect(events).toEqual(['Normal Archiving', 'Warning ChangesGap']);
    expect(plan(settle(observed), later(600)).events).toEqual([]);
  });

  test.each<[string, Partial<ClusterReport>, number]>([
    ['a cluster at rest', {}, 600],
    ['a new revision', { archivedRevision: 41 }, 60],
    ['a gap', { gapCount: 1, gaps: [gap] }, 0],
    ['another cluster ID', { clusterId: 'beef' }, 0],
    ['a need for a snapshot', { state: 'NeedsSnapshot', needsSnapshotAfter: 40 }, 0],
  ])('%s is written after so many seconds', (_, more, seconds) => {
    expect(plan(withReport(more), later(seconds)).written).toHaveLength(1);
    if (seconds > 0) expect(plan(withReport(more), later(seconds - 1)).written).toEqual([]);
  });

  test.each<[Partial<ClusterReport>, string, string]>([
    [waiting, 'StoreAway', 'does not take them: no route'],
    [{ state: 'ClusterAway', message: 'no leader' }, 'ClusterAway', 'no leader'],
    [{}, 'Behind', 'kubectl -n default logs job/s-changes-'],
  ])('trouble counts once more than 50 s are at risk: %j', (more, reason, words) => {
    const at = (atRiskSeconds: number) =>
      plan(withReport({ ...more, archivedRevision: 41, atRiskSeconds, safeUntil: ago(atRiskSeconds) }));
    expect(at(50).written).toEqual([]);
    expect(at(51)).toMatchObject({
      condition: { status: 'False', reason, message: expect.stringContaining(words) },
      events: [`Warning ${reason}`],
    });
  });

  test.each<[Does, string]>([
    ['silent', 'PodNotAnswering'],
    ['podless', 'JobNotStarting'],
    ['unpullable', 'JobNotStarting'],
    [[starting], 'Behind'],
  ])('the risk grows from the last safe time while the pod is %j', (does, reason) => {
    const planAfter = (seconds: number) => plan(change(settle(archiving, seconds), 0, does), later(seconds));
    expect(planAfter(20).written).toEqual([]);
    expect(planAfter(296)).toMatchObject({
      condition: { status: 'False', reason },
      changes: { atRiskSeconds: 300, atRisk: '5m', safeUntil: ago(4), archivedRevision: 40 },
    });
  });

  test('a pod on a dead node, or one whose volume stays there, gets the cure for a dead node', () => {
    const taint = expect.stringContaining('node.kubernetes.io/out-of-service');
    const silent = change(settle(archiving, 296), 0, 'silent');
    const conditions = [
      { type: 'Ready', status: 'False' },
      { type: 'ContainersReady', status: 'True' },
    ];
    const pods = silent.pods.map((pod) => ({ ...pod, spec: { nodeName: 'n' }, status: { ...pod.status, conditions } }));
    expect(plan({ ...silent, pods }, later(296)).condition?.message).toEqual(taint);
    const waiting = silent.pods.map((pod) => ({ ...pod, status: { phase: 'Pending' as const } }));
    const refusedPods = { [pods[0]!.metadata.uid]: 'Multi-Attach error for volume "v"' };
    expect(plan({ ...silent, pods: waiting, refusedPods }, later(296)).condition?.message).toEqual(taint);
  });

  test('a new operator goes on from the status, and writes nothing before it has asked', () => {
    const fresh = { ...archiving, recorded: new Map(), monotonic: 5 };
    expect(plan(change(fresh, 0, 'unasked'), later(500)).written).toEqual([]);
    expect(plan(change(fresh, 0, 'silent'), later(500)).changes).toMatchObject({
      atRiskSeconds: 504,
      archivedRevision: 40,
    });
  });

  test('another writer under the same name is a warning', () => {
    expect(plan(running([report({ foreignFolder: 'default.changes/c/beef/' })])).condition).toMatchObject({
      status: 'True',
      reason: 'PrefixShared',
      message: expect.stringMatching(/c\/beef\/.*its own prefix/),
    });
  });

  test("the risk does not depend on the pod's clock", () => {
    const { changes, condition } = plan(running([report({ safeUntil: ago(-300), clockAheadSeconds: 300 })]));
    expect([changes?.atRiskSeconds, condition?.message]).toEqual([4, expect.stringContaining('set that clock')]);
  });

  test.each<[Partial<ClusterReport>, object?]>([
    [{ anyMomentSince: ago(60) }],
    [{ wantsSnapshotFor: 'Users' }],
    [{ isOutgrown: true }, { wantsSnapshotFor: 'Size' }],
    [{ isOutgrown: true, wantsSnapshotFor: 'Users' }, { wantsSnapshotFor: 'Users' }],
    [{ undated: [{ from: ago(90), until: ago(30) }] }],
    [{ folder: 'default.changes/c/cafe-2/' }, { historyId: 'cafe-2' }],
  ])('what a restore can have is written at once: %j', (...[more, expected = more]) => {
    expect(plan(change(settle(running()), 0, [report(more)])).changes).toMatchObject(expected);
  });

  test('changes do not count as archived before the pod has found their snapshot', () => {
    const { condition } = plan(running([report({ anyMomentSince: undefined })]));
    expect(condition).toMatchObject({ status: 'Unknown', reason: 'Starting' });
  });

  test('a Job that Kubernetes refuses is named with the cause', () => {
    expect(plan(observe({ refused: 'exceeded quota' })).condition).toMatchObject({
      reason: 'JobNotStarting',
      message: expect.stringMatching(/exceeded quota.*spec\.podTemplate of RaftSnapshotStore "s"/),
    });
  });

  test('a store for copies that fails is named, and the changes count as archived', () => {
    const copying = observe({
      ...withStores(storeOf(), storeOf('away')),
      policies: [policy({ copies: [{ storeName: 'away' }] })],
    });
    expect(plan(start(copying, [report({ copies: [{ store: 1, code: 'STORE_FULL' }] })])).condition).toMatchObject({
      status: 'True',
      reason: 'NotCopied',
      message: expect.stringContaining('"away" fails with STORE_FULL'),
    });
  });

  test('of two policies both have the figures, and only the older takes the snapshot', () => {
    const policies = [policy({}, 'new', { creationTimestamp: ago(5) }), policy({}, 'old')];
    const { written } = plan(
      start(observe({ policies }), [report({ state: 'NeedsSnapshot', needsSnapshotAfter: 33 })]),
    );
    expect(
      written.map(({ policy, status: { changes } }) => [
        policy.metadata.name,
        changes?.archivedRevision,
        changes?.needsSnapshotAfter,
      ]),
    ).toEqual([
      ['old', 40, 33],
      ['new', 40, undefined],
    ]);
  });

  test('a suspended policy keeps its last figures, has nothing at risk, and is not written again', () => {
    const suspended = {
      ...archiving,
      policies: archiving.policies.map((one) => ({ ...one, spec: { ...one.spec, suspend: true } })),
    };
    const { changes, recorded } = plan(suspended);
    expect([changes?.archivedRevision, changes?.atRisk, changes?.job, recorded.size]).toEqual([
      40,
      undefined,
      undefined,
      0,
    ]);
    expect(plan(settle(suspended), later(9999)).written).toEqual([]);
  });

  test('the figures of one store are not shown for another', () => {
    const policies = archiving.policies.map((one) => ({
      ...one,
      spec: { ...one.spec, storeName: 't' },
      metadata: { ...one.metadata, generation: 2 },
    }));
    const { changes, condition } = plan(observe({ storeName: 't', ...withStores(storeOf('t')), policies }));
    expect([changes?.storeName, changes?.archivedRevision, condition?.reason]).toEqual(['t', undefined, 'Starting']);
  });
});

test('the risk in memory grows between plans, and that of the better store counts', () => {
  const observed = running();
  const clock = { ...systemClock, monotonic: () => observed.monotonic + 30_000 };
  const changes = new ArchivedChanges(clock);
  changes.record('default/t', plan(running([waiting])).recorded);
  changes.record('default/s', plan(observed).recorded);
  expect(changes.of('default/c')?.atRiskSeconds).toBe(34);
  changes.record('default/s', new Map());
  expect(changes.inStores('default/c').map(({ atRiskSeconds }) => atRiskSeconds)).toEqual([230]);
});

test('a full store gets a Job, so that a lower keepDays can make room', () => {
  const full = { ...storeOf(), status: { conditions: [condition('Ready', 'False', 'Full')] } };
  expect(plan(observe(withStores(full))).created).toBeDefined();
});

test('a suspended policy offers no moment once its store has lost the snapshots', () => {
  const following = settle(start(observe(), [report()]));
  const policies = following.policies.map((one) => ({ ...one, spec: { ...one.spec, suspend: true } }));
  expect(plan({ ...following, policies }).changes?.anyMomentSince).toBe(ago(3600));
  expect(plan({ ...following, policies, snapshotsOf: () => [] }).changes).toMatchObject({
    archivedRevision: 40,
    anyMomentSince: undefined,
  });
});

describe('the moments from before a restore', () => {
  const earlier = [{ from: ago(3600), until: ago(1800) }];
  const restored = cluster('c', {}, { cluster: clusterOf('c', {}, { ...formedStatus, lineage: 2 }) });
  const following = settle(start(observe(withClusters(restored)), [report({ earlier })]));
  const policies = following.policies.map((one) => ({ ...one, spec: { ...one.spec, suspend: true } }));

  test('stay while the policy is suspended, as long as they have a snapshot', () => {
    expect(plan({ ...following, policies }).changes).toMatchObject({ earlier, earliestMoment: earlier[0]!.from });
    expect(plan({ ...following, policies, snapshotsOf: () => [] }).changes?.earlier).toBeUndefined();
  });

  test.each([
    ['are offered for an external etcd, which its owner restores', 7200, earlier],
    ['are not offered if they ended before its RaftCluster was created', 900, undefined],
  ])('%s', (_, age, offered) => {
    const one = external({ engine: 'Etcd', endpoints: ['http://theirs:2379'] });
    const metadata = { ...one.cluster.metadata, creationTimestamp: ago(age) };
    const theirs = withClusters({ ...one, cluster: { ...one.cluster, metadata } });
    expect(plan(start(observe(theirs), [report({ earlier })])).changes?.earlier).toEqual(offered);
  });

  test('stay while no pod reports, unless the cluster was created again, empty', () => {
    const silent = { ...change(following, 0, 'silent'), recorded: new Map() };
    expect(plan(silent, later(9999)).changes?.earlier).toEqual(earlier);
    expect(plan({ ...silent, ...withClusters(cluster()) }, later(9999)).changes?.earlier).toBeUndefined();
  });
});
