/** What each kind of restore does with a moment that lies in archived changes. */

import { describe, expect, test } from '@jest/globals';
import type { RaftCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftRestore, RaftRestoreStatus } from '../../../../src/api/restore.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { toWritten } from '../../../../src/archives/contract/job-outcome.ts';
import { lineageFrom } from '../../../../src/base/lineage.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { holderName } from '../../../../src/operator/resources/replacement/lock.ts';
import { listFoldersInUse } from '../../../../src/operator/resources/stores/changes-in-use.ts';
import { goalOf } from '../../../../src/operator/restores/in-place/goal.ts';
import { findChangesPolicy } from '../../../../src/operator/restores/restore-controller.ts';
import { type AnyRestoreObserved, planRestore } from '../../../../src/operator/restores/restore-plan.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  checksumHex,
  clusterOf,
  completeJob,
  condition,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  now,
  ownerOf,
  policyOf,
  restoreOf,
  runningVerb,
  settings,
  storeOf,
} from '../../resources/objects.ts';

type Source = RaftRestore['spec']['source'];

const folder = 'default.changes/c/cafe/';
const { key } = archiveResult;
const result = { ...archiveResult, revision: 41, recordsHash: 5, changes: { folder, count: 34 } };
const recorded = {
  checksum: checksumHex,
  revision: 41,
  changes: { storeName: 's', baseKey: key, folder, count: 34 },
};
const verified = { conditions: [condition('Verified', 'True', 'ArchiveWhole')], archive: recorded };
const last: Source = { moment: { clusterName: 'c', storeName: 's', last: true } };
const deletion: Source = { moment: { clusterName: 'c', before: { deletionOf: '/a' } } };
const inPlace = { cluster: { name: 'c' } };
const keys = { keys: { clusterName: 'c', prefix: '/shop/' } };
const serving = { ...formedStatus, clusterId: 'cafe', conditions: [condition('Available', 'True', 'QuorumServes')] };
const cluster = (status: RaftClusterStatus = {}) => clusterOf('c', {}, { ...serving, ...status }) as Live<RaftCluster>;

function restoreInto(target: object, source: Source, status: RaftRestoreStatus = {}): Live<RaftRestore> {
  const begun = {
    conditions: [condition('Complete', 'False', 'Verifying')],
    orderedFor: { uid: 'uid-of-c', lineage: 1 },
  };
  const restore = restoreOf(source, { ...begun, ...status });
  return { ...restore, spec: { source, target } } as Live<RaftRestore>;
}

function decide(restore: Live<RaftRestore>, more: Partial<AnyRestoreObserved> = {}) {
  const nothing = { jobs: [], pods: [], disks: [], inherited: [], fingerprints: new Map() };
  const target = restore.spec.target.newCluster ? undefined : cluster();
  const { actions } = planRestore({ restore, target, store: storeOf(), settings, ...nothing, ...more }, now);
  const status = actions.find((action) => action.kind === 'status')?.status;
  const job = actions.find((action) => action.kind === 'createJob')?.job;
  return {
    actions,
    status,
    job: job?.metadata.name,
    request: findRequest(job),
    created: actions.find((action) => action.kind === 'createCluster')?.cluster['spec'],
    complete: findCondition(status?.conditions, 'Complete'),
    verified: findCondition(status?.conditions, 'Verified')?.message,
  };
}

function ended(name: string, outcome: object) {
  const isFailure = 'error' in outcome;
  const job = jobOf(
    name,
    ownerOf('RaftRestore', 'r'),
    isFailure ? failedJob() : completeJob,
    runningVerb(name.startsWith('r-put') ? 'put-back' : 'moment'),
  );
  return { jobs: [job], pods: [endedPod(job, JSON.stringify(toWritten(outcome as never)), isFailure ? 3 : 0)] };
}

const missing = (message: string) => ({ error: { code: 'ARCHIVE_MOMENT_MISSING', message, permanent: true } });
const gap = missing('it lies in a gap. The nearest moments are revision 30 and revision 50');

describe('a new cluster', () => {
  test('the status has base and changes, and no key of its own', () => {
    const { status, verified } = decide(restoreOf(last), ended('r-verify', result));
    expect(status?.archive).toMatchObject(recorded);
    for (const field of ['storeName', 'key']) expect(status?.archive).not.toHaveProperty(field);
    expect(verified).toBe(
      `archive "${key}" and 34 archived changes after it are whole, and lead to revision 41, with 5 keys; users and roles are those of the archive. Note: authentication is off in the archive, so clients read all restored keys without a login. If it was turned on after that snapshot, set spec.engine.embedded.users.enabled of RaftCluster "c2" to true, and create its users again`,
    );
  });

  test.each([
    ['with changes, also the last moment names its revision', recorded, { changes: folder, until: 41 }],
    ['without, it is the whole archive', { storeName: 's', key, checksum: checksumHex, revision: 41 }, {}],
  ])('%s', (_, archive, more) => {
    expect(decide(restoreOf(last, { ...verified, archive })).created).toHaveProperty('bootstrap', {
      restore: { storeName: 's', key, checksum: checksumHex, ...more },
    });
  });

  test('a moment in a gap is refused, with the nearest moments', () => {
    const { status, complete } = decide(restoreOf(last), ended('r-verify', gap));
    expect(status?.failureCode).toBe('ARCHIVE_MOMENT_MISSING');
    expect(complete).toMatchObject({ reason: 'Rejected', message: expect.stringContaining(gap.error.message) });
  });

  test('the newest archive is restored alone, with a warning that there is more', () => {
    const changesReach = { folder, revision: 41, safeUntil: '2026-11-22T02:13:00Z' };
    const restore = restoreOf({ newest: { clusterName: 'c', storeName: 's', verified: false } });
    const { status, verified, actions } = decide(restore, ended('r-verify', { ...archiveResult, changesReach }));
    expect(status?.archive).toMatchObject({ key, revision: 7 });
    expect(verified).toMatch(/until revision 41 .*\{moment: \{clusterName: c, storeName: s, last: true\}\}$/);
    expect(actions).toContainEqual({ kind: 'event', event: expect.objectContaining({ reason: 'RestoreMayNeedYou' }) });
  });
});

describe('a running cluster', () => {
  const compacted = missing('it is compacted');
  const turned = { archive: { storeName: 's' }, notInMembers: 'it is compacted' };

  test('its members get the folder and the revision, also through the variable', () => {
    const restore = restoreInto(inPlace, last, verified);
    const goal = goalOf({ restore, target: cluster() } as never) as { origin: object };
    const archive = { key, checksum: checksumHex, changes: folder };
    expect(goal.origin).toEqual({ archive: { storeName: 's', ...archive }, until: 41 });
    expect(lineageFrom(JSON.stringify({ number: 2, origin: goal.origin }))?.origin).toEqual({ archive, until: 41 });
    expect(lineageFrom(JSON.stringify({ number: 2, origin: { archive } }))).toBeUndefined();
  });

  test.each([
    ['is looked for in the store of its changes', 's', 'Verifying', turned],
    ['is refused if no policy archives changes', undefined, 'Rejected', { failureCode: 'ARCHIVE_MOMENT_MISSING' }],
  ])('a moment that the members lack %s', (_, changesStoreName, reason, facts) => {
    const { status, complete } = decide(restoreInto(inPlace, deletion), {
      ...ended('r-verify', compacted),
      changesStoreName,
    });
    expect(complete?.reason).toBe(reason);
    expect(status).toMatchObject(facts);
  });

  test('the Job for the store has a name of its own, and needs the policy no more', () => {
    const { job, request } = decide(restoreInto(inPlace, deletion, turned), ended('r-verify', compacted));
    expect(job).toBe('r-verify-5');
    expect(request).toMatchObject({
      verb: 'moment',
      prefix: 'default/c/',
      moment: { kind: 'beforeDeletion', key: '/a' },
    });
  });

  test.each([
    ['a moment of this cluster is taken', result, 'Restoring', /34 archived changes/],
    [
      'so is one of its earlier lineages',
      { ...result, clusterId: 'beef', createdAt: timestamp(now) },
      'Restoring',
      /34/,
    ],
    [
      'one of a deleted cluster with its name is not',
      { ...result, clusterId: 'beef', createdAt: '2020-01-01T00:00:00Z' },
      'Rejected',
      /earlier cluster with this name.*set spec.source.moment.storeName.*: kubectl raftsman restore \S+ -n default revision \d+ --store \S+ --cluster-id beef$/,
    ],
    [
      'a refusal has both answers',
      gap,
      'Rejected',
      /revision 30 and revision 50.*members do not have it either: it is compacted/,
    ],
  ])('in that store, %s', (_, outcome, reason, message) => {
    const { complete } = decide(restoreInto(inPlace, deletion, turned), ended('r-verify-5', outcome));
    expect(complete).toMatchObject({ reason, message: expect.stringMatching(message) });
  });

  test('of several policies, the one that keeps changes longest names the store', () => {
    const all = [
      { storeName: 'none' },
      { storeName: 'week', changes: {} },
      { storeName: 'day', changes: { keepDays: 1 } },
    ];
    const storeOfChanges = (specs: readonly object[]) =>
      findChangesPolicy({ policies: { byIndex: () => specs.map((spec) => policyOf(spec)) } } as never, 'default/c')
        ?.spec.storeName;
    expect([storeOfChanges(all), storeOfChanges(all.slice(0, 1))]).toEqual(['week', undefined]);
  });
});

describe('keys that are put back', () => {
  const since = timestamp(now);
  const planning = { putBack: { step: 'Planning', since } } as const;
  const plan = { revision: 41, base: 50, acknowledge: 'abc', isAtomic: true, leftOut: [], warnings: [] };
  const planned = { ...plan, comesBack: [{ kind: 'Created', count: 2 }] };
  const writing = { moment: { revision: 41 }, putBack: { step: 'Writing', since, plan: 'abc', base: 50 } } as const;
  const locking = (restore: Live<RaftRestore>) =>
    cluster({ operation: { type: 'PutBack', holder: holderName(restore), since } });

  test.each([
    ['before the plan', planning],
    ['while the user decided', { ...writing, archive: { revision: 41 } }],
  ])('a moment that was compacted %s is looked for in the store of the changes', (_, before) => {
    const seen = { ...ended('r-put-1', missing('it is compacted')), changesStoreName: 's' };
    const { status } = decide(restoreInto(keys, deletion, before), seen);
    const { job, request } = decide(restoreInto(keys, deletion, status), seen);
    expect(job).toBe('r-put-2');
    const moment = 'moment' in before ? { kind: 'revision', revision: 41 } : { kind: 'beforeDeletion', key: '/a' };
    expect(request).toMatchObject({ prefix: 'default/c/', moment });
    expect(request).not.toHaveProperty('acknowledge');
  });

  test('the Job that writes reads the changes that the plan was made of', () => {
    const outcome = { key, checksum: checksumHex, changes: result.changes, putBack: planned };
    const { status, verified } = decide(
      restoreInto(keys, last, { ...planning, archive: { storeName: 's' } }),
      ended('r-put-1', outcome),
    );
    expect(status?.archive).toEqual(recorded);
    expect(verified).toBe(`archive "${key}" and 34 archived changes after it are whole, and lead to revision 41`);
    const restore = restoreInto(keys, last, { ...status, ...writing });
    expect(decide(restore, { target: locking(restore) }).request).toMatchObject({
      archive: { key, changes: { folder, until: 41 } },
      moment: { revision: 41 },
      acknowledge: { plan: 'abc' },
    });
  });
});

test.each([
  ['a new cluster', restoreOf(last)],
  ['keys', restoreInto(keys, last, { putBack: { step: 'Planning', since: timestamp(now) } })],
])('the Job that finds the last moment for %s learns what restores have given up', (_, restore) => {
  const past = {
    name: 'oops',
    uid: 'u',
    source: 'x',
    time: timestamp(now),
    lineage: 2,
    revision: 7,
    from: { lineage: 1, revision: 9 },
  };
  const { request } = decide(restore, { newestOf: cluster({ pastRestores: [past] }) });
  expect(request).toMatchObject({ hints: { restores: { all: [{ name: 'oops', restored: 7, replaced: 9 }] } } });
});

test('a restore holds its folder of changes until it ends', () => {
  const running = restoreOf(last, verified);
  const done = restoreOf(last, { ...verified, completionTime: timestamp(now) });
  expect(listFoldersInUse([running, running, restoreOf(last)], 'default.changes/c/')).toEqual([folder]);
  expect(listFoldersInUse([running], 'default.changes/d/')).toEqual([]);
  expect(listFoldersInUse([done], 'default.changes/c/')).toEqual([]);
});

test('the Job that looks for the last moment is told which revision was archived', () => {
  const report = { folder, archivedRevision: 41, safeUntil: now.toISOString() } as AnyRestoreObserved['report'];
  expect(decide(restoreInto(inPlace, last), { report }).request).toMatchObject({
    hints: { safe: { folder, revision: 41, time: now.getTime() } },
  });
});

describe('a source in another namespace', () => {
  const far = { clusterName: 'c', storeName: 's', namespace: 'production' };
  const fresh = restoreOf(last).spec.target;
  const cases = [fresh, inPlace, keys].flatMap((target): [object, Source][] => [
    [target, { moment: { ...far, last: true } }],
    [target, { newest: { ...far, verified: false } }],
  ]);
  const store = { ...storeOf(), spec: { ...storeOf().spec, archives: 'OwnNamespace' as const } };
  const local = {
    newestOf: cluster({
      pastRestores: [{ name: 'r', uid: 'r', time: timestamp(now), from: { revision: 9 }, to: { revision: 5 } }],
    } as never),
    report: { folder, archivedRevision: 41, safeUntil: timestamp(now) },
    revisions: [{ revision: 5, time: timestamp(now) }],
  } as unknown as Partial<AnyRestoreObserved>;
  const begun = (target: object, source: Source) =>
    restoreInto(target, source, target === keys ? { putBack: { step: 'Planning', since: timestamp(now) } } : {});

  test.each(cases)('is read without the facts of a local cluster with its name: %#', (target, source) => {
    const { request } = decide(begun(target, source), local);
    expect(request).toMatchObject({ prefix: 'production/c/' });
    expect(request).toEqual(decide(begun(target, source)).request);
  });

  test.each(cases)('is refused by a store with OwnNamespace: %#', (target, source) => {
    expect(decide(begun(target, source), { store })).toMatchObject({
      job: undefined,
      complete: { reason: 'Rejected', message: expect.stringContaining('spec.archives: OwnNamespace') },
    });
  });

  test('naming the own namespace changes nothing', () => {
    const own = { moment: { ...last.moment!, namespace: 'default' } };
    const { request } = decide(begun(fresh, own), { ...local, store });
    expect(request).toEqual(decide(begun(fresh, last), local).request);
    expect(request).not.toEqual(decide(begun(fresh, last)).request);
  });
});

describe.each([
  ['a store', last],
  ['the members', deletion],
])('the Job that finds a moment in %s', (_, source) => {
  const resources = { requests: { cpu: '1' }, limits: { cpu: '2' } };
  const target = clusterOf('c', { podTemplate: { resources } }, serving) as Live<RaftCluster>;
  const refusedPods = { 'uid-of-r-verify': 'exceeded quota: limits.cpu' };
  const create = (more = {}) =>
    decide(restoreInto(inPlace, source), { target, ...more }).actions.find((one) => one.kind === 'createJob')?.job;
  const existing = (job: ReturnType<typeof create>) => {
    const live = jobOf('r-verify', ownerOf('RaftRestore', 'r'), {}, {});
    return { jobs: [{ ...live, metadata: { ...live.metadata, annotations: job!.metadata.annotations } }] };
  };
  const withResources = (resources: object) => ({ spec: { template: { spec: { containers: [{ resources }] } } } });

  test("gets a member's CPU", () => {
    expect(create()).toMatchObject(withResources(resources));
    expect(create(existing(create()))).toBeUndefined();
  });

  test('gets the usual CPU if a quota refuses that, and keeps it', () => {
    const modest = create({ ...existing(create()), refusedPods });
    expect(modest).toMatchObject(withResources({ requests: { cpu: '10m' }, limits: { cpu: '500m' } }));
    expect(create(existing(modest))).toBeUndefined();
    expect(create({ ...existing(modest), refusedPods })).toBeUndefined();
  });
});
