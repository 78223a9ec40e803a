import { describe, expect, test } from '@jest/globals';
import type { RaftCluster, RaftClusterStatus } from '../../../src/api/cluster.ts';
import type { RaftCompaction, RaftCompactionStatus } from '../../../src/api/compaction.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { raftCompaction, withDefaults } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { MemberStatus } from '../../../src/engines/engine.ts';
import type { Live } from '../../../src/kube/objects.ts';
import {
  type CompactionObserved,
  planCompaction,
  wantsMembers,
} from '../../../src/operator/compaction/compaction-plan.ts';
import { type CompactionStep, type LiveView, nextWork } from '../../../src/operator/compaction/compaction-work.ts';
import { sampleOf } from '../../../src/operator/compaction/revision-history.ts';
import { isReading, OUTCOME, outcomeOf } from '../../../src/operator/resources/conditions/outcome.ts';
import { differing } from '../clusters/comparison/verdicts.ts';
import { clusterOf, condition, formedStatus, meta, snapshotOf, now as start } from '../resources/objects.ts';

const MiB = 1024 * 1024;
const mine = 'RaftCompaction/x';

function compactionOf(spec: object, status?: RaftCompactionStatus, more: object = {}): Live<RaftCompaction> {
  return withDefaults(raftCompaction, {
    apiVersion,
    kind: 'RaftCompaction',
    metadata: meta('x', more),
    spec: { clusterName: 'c', ...spec },
    ...(status === undefined ? {} : { status }),
  }) as Live<RaftCompaction>;
}

interface Size {
  readonly size: number;
  readonly inUse: number;
}

/** Three members, led by the given one. */
function liveOf(leader = 'c-0', sizes: Partial<Record<string, Size>> = {}, more: Partial<MemberStatus> = {}): LiveView {
  const id = (name: string) => `a${name.slice(-1)}`;
  const names = ['c-0', 'c-1', 'c-2'];
  const list = names.map((name) => ({ id: id(name), name, peerUrls: [], clientUrls: [], isLearner: false }));
  const present = names.map((name) => {
    const { size, inUse } = sizes[name] ?? { size: 100 * MiB, inUse: 100 * MiB };
    const status: MemberStatus = {
      memberId: id(name),
      clusterId: 'cafe',
      name,
      leaderId: id(leader),
      isLearner: false,
      term: 2,
      index: 5000,
      appliedIndex: 5000,
      revision: 900,
      sizeBytes: size,
      sizeInUseBytes: inUse,
      version: '3.6.18',
      members: list,
      alarms: [],
      errors: [],
      ...more,
    };
    return { name, status };
  });
  return { present, leader: present.find(({ name }) => name === leader)!, list };
}

interface Look extends Omit<Partial<CompactionObserved>, 'compaction' | 'cluster'> {
  readonly spec?: object;
  readonly metadata?: object;
  readonly status?: RaftCompactionStatus;
  readonly cluster?: Live<RaftCluster> | undefined;
  readonly clusterStatus?: Partial<RaftClusterStatus>;
}

function look({
  spec = { keepRevisions: 100 },
  metadata,
  status,
  clusterStatus,
  ...more
}: Look = {}): CompactionObserved {
  return {
    compaction: compactionOf(spec, status, metadata),
    cluster: clusterOf('c', {}, { ...formedStatus, ...clusterStatus }),
    readers: [],
    quotaBounds: 'sizeBytes',
    samples: [],
    live: liveOf(),
    ...more,
  } as CompactionObserved;
}

const says = (observed: CompactionObserved, now = start) => {
  const { actions, requeueAfterMs } = planCompaction(observed, now);
  const status = actions.find((action) => action.kind === 'status')?.status;
  return {
    kinds: actions.map((action) => (action.kind === 'lock' && !action.operation ? 'unlock' : action.kind)),
    condition: findCondition(status?.conditions, 'Complete'),
    status,
    step: actions.find((action) => action.kind === 'step')?.step,
    operation: actions.find((action) => action.kind === 'lock')?.operation,
    requeueAfterMs,
  };
};

/** The run with its outcome in the metadata, where the end is recorded first. */
function proven(compaction: Live<RaftCompaction>, status: RaftCompactionStatus): Live<RaftCompaction> {
  const annotations = { [OUTCOME]: outcomeOf(compaction, status) };
  return { ...compaction, metadata: { ...compaction.metadata, annotations } };
}

/** A cluster that carries out every step, and an operator that carries out plans. */
class Run {
  readonly steps: CompactionStep[] = [];
  readonly trail: string[] = [];
  cluster = clusterOf('c', {}, formedStatus);
  compaction: Live<RaftCompaction>;
  leader = 'c-0';
  now = start;
  readonly sizes: Record<string, Size>;
  readonly alarms: MemberStatus['alarms'] = [];
  more: Partial<CompactionObserved> = {};

  constructor(spec: object, sizes: Record<string, Size> = {}, alarms: MemberStatus['alarms'] = []) {
    this.compaction = compactionOf(spec);
    const full = { size: 100 * MiB, inUse: 100 * MiB };
    this.sizes = { 'c-0': full, 'c-1': full, 'c-2': full, ...sizes };
    this.alarms = alarms;
  }

  look(): CompactionObserved {
    const bytes = new Map(Object.entries(this.sizes).map(([name, { inUse }]) => [name, inUse]));
    return {
      compaction: this.compaction,
      cluster: this.cluster,
      readers: [],
      quotaBounds: 'sizeBytes',
      samples: [],
      live: liveOf(this.leader, this.sizes, { alarms: this.alarms, quotaBytes: 128 * MiB }),
      inUseBefore: bytes,
      ...this.more,
    };
  }

  once(): boolean {
    const { actions } = planCompaction(this.look(), this.now);
    for (const action of actions) {
      switch (action.kind) {
        case 'lock': {
          const { operation: _, ...status } = this.cluster.status ?? {};
          const operation = action.operation ? { operation: action.operation } : {};
          this.cluster = { ...this.cluster, status: { ...status, ...operation } };
          this.trail.push(action.operation ? `lock ${action.operation.message}` : 'unlock');
          break;
        }
        case 'status':
          this.compaction = { ...this.compaction, status: action.status };
          if (action.status.completionTime !== undefined) this.compaction = proven(this.compaction, action.status);
          break;
        case 'step':
          this.steps.push(action.step);
          this.trail.push(action.step.kind);
          this.perform(action.step);
      }
    }
    this.now = new Date(this.now.getTime() + 1000);
    return actions.length > 0;
  }

  perform(step: CompactionStep): void {
    const { status } = this.compaction;
    const facts: Partial<RaftCompactionStatus> = {};
    if (step.kind === 'compact')
      Object.assign(facts, {
        compactedRevision: step.revision,
        compactedAt: timestamp(this.now),
        history: step.history,
      });
    if (step.kind === 'moveLeader') this.leader = step.to;
    if (step.kind === 'defragment') {
      const { inUse } = this.sizes[step.member]!;
      this.sizes[step.member] = { size: inUse, inUse };
      const done = (member: { name: string }) => (member.name === step.member ? { result: 'Defragmented' } : {});
      Object.assign(facts, { members: status!.members!.map((member) => ({ ...member, ...done(member) })) });
    }
    if (step.kind === 'disarm') Object.assign(facts, { disarmed: true });
    this.compaction = { ...this.compaction, status: { ...status, ...facts } };
  }

  toEnd(): this {
    for (let turn = 0; this.once(); turn++) if (turn > 60) throw new Error(`goes on and on: ${this.trail.join(', ')}`);
    return this;
  }

  get complete() {
    return findCondition(this.compaction.status?.conditions, 'Complete');
  }
}

const holey = { size: 100 * MiB, inUse: 20 * MiB };
const defragment = { freeRatioPercent: 30, minReclaimBytes: 10 * MiB };

describe('a whole run', () => {
  test('locks, compacts, defragments followers, moves the leader, defragments it last, and releases the lock', () => {
    const run = new Run({ keepRevisions: 100, defragment }, { 'c-0': holey, 'c-1': holey, 'c-2': holey }).toEnd();
    expect(run.trail).toEqual([
      'lock deletes old revisions',
      'compact',
      'lock defragments c-1',
      'defragment',
      'lock defragments c-2',
      'defragment',
      'lock moves the leader to c-1',
      'moveLeader',
      'lock defragments c-0',
      'defragment',
      'unlock',
    ]);
    expect(run.steps[0]).toMatchObject({ revision: 800 });
    expect(run.complete).toMatchObject({ status: 'True', reason: 'Succeeded' });
    expect(run.compaction.status).toMatchObject({
      revision: 900,
      compactedRevision: 800,
      reclaimedBytes: 240 * MiB,
      members: [
        { name: 'c-0', sizeBytesBefore: 100 * MiB, inUseBytesBefore: 20 * MiB, sizeBytesAfter: 20 * MiB },
        { name: 'c-1', result: 'Defragmented' },
        { name: 'c-2', result: 'Defragmented' },
      ],
    });
    expect(run.cluster.status?.operation).toBeUndefined();
  });

  test('does not hand the lead to a member whose data differ', () => {
    const run = new Run({ defragment }, { 'c-0': holey });
    run.cluster = clusterOf('c', {}, { ...formedStatus, ...differing(['c-1']) });
    expect(run.toEnd().leader).toBe('c-2');
  });

  test('skips members with little unused space, with the reason', () => {
    const sizes = { 'c-1': { size: 100 * MiB, inUse: 75 * MiB }, 'c-2': { size: 15 * MiB, inUse: 6 * MiB } };
    const run = new Run({ defragment }, { 'c-0': holey, ...sizes }).toEnd();
    expect(run.trail).toEqual([
      'lock moves the leader to c-1',
      'moveLeader',
      'lock defragments c-0',
      'defragment',
      'unlock',
    ]);
    const of = (name: string) => run.compaction.status?.members?.find((member) => member.name === name);
    expect(of('c-1')).toMatchObject({
      result: 'Skipped',
      message: '25.0 % are free, less than defragment.freeRatioPercent (30 %)',
    });
    expect(of('c-2')?.message).toContain('9.0 MiB are free, less than defragment.minReclaimBytes (10.0 MiB');
  });

  test('without defragment changes only the history, and without anything to free nothing', () => {
    expect(new Run({ keepRevisions: 100 }, { 'c-1': holey }).toEnd().trail).toEqual([
      'lock deletes old revisions',
      'compact',
      'unlock',
    ]);
    const idle = new Run({ defragment }).toEnd();
    expect(idle.trail).toEqual([]);
    expect(idle.complete).toMatchObject({
      status: 'True',
      reason: 'NothingDone',
      message: expect.stringContaining('no member had enough free space'),
    });
  });

  test('with fewer revisions than are kept compacts nothing, with the reason', () => {
    const run = new Run({ keepRevisions: 900 }).toEnd();
    expect(run.trail).toEqual([]);
    expect(run.complete?.message).toContain('the cluster has 900 revisions');
  });

  test.each([
    ['NothingDone', { keepRevisions: 900 }],
    ['Succeeded', { keepRevisions: 100 }],
    ['Succeeded', { keepRevisions: 900, defragment }],
  ])('ends as %s with %j', (reason, spec) => {
    expect(new Run(spec, { 'c-1': holey }).toEnd().complete).toMatchObject({ status: 'True', reason });
  });

  test('is continued by an operator that restarts midway, which repeats no step', () => {
    const sizes = { 'c-0': holey, 'c-1': holey, 'c-2': holey };
    const whole = new Run({ keepRevisions: 100, defragment }, sizes).toEnd().steps;
    for (let turns = 1; turns < 14; turns++) {
      const run = new Run({ keepRevisions: 100, defragment }, sizes);
      for (let turn = 0; turn < turns; turn++) run.once();
      // A new operator has an empty memory.
      run.more = {};
      expect(run.toEnd().steps).toEqual(whole);
    }
  });
});

describe('the alarm NoSpace', () => {
  const alarms = [{ type: 'NoSpace', memberId: 'a1' }] as const;

  test('is disarmed once every member is clearly below its quota', () => {
    const run = new Run({ keepRevisions: 0, defragment }, { 'c-0': holey, 'c-1': holey, 'c-2': holey }, alarms).toEnd();
    expect(run.trail.slice(-3)).toEqual(['lock disarms the alarm NoSpace', 'disarm', 'unlock']);
    expect(run.complete?.message).toContain('the alarm NoSpace was disarmed');
  });

  test('keeps etcd from measuring the freed space: its members are defragmented whatever they report', () => {
    const run = new Run({ keepRevisions: 0, defragment }, {}, alarms).toEnd();
    expect(run.trail.filter((what) => what === 'defragment')).toHaveLength(3);
    expect(run.steps[1]).toMatchObject({ kind: 'defragment', why: 'the alarm NoSpace is active' });
    const counting = new Run({ keepRevisions: 0, defragment }, {}, alarms);
    counting.more = { quotaBounds: 'sizeInUseBytes' };
    expect(counting.toEnd().trail).not.toContain('defragment');
    const compacted = new Run({ defragment }, {}, alarms).toEnd();
    expect(compacted.trail.filter((what) => what === 'defragment')).toHaveLength(3);
  });

  test.each([
    [{ keepRevisions: 0 }, 'sizeBytes', true],
    [{ urgentBecause: 'it is full' }, 'sizeBytes', true],
    [{ keepRevisions: 1 }, 'sizeBytes', false],
    [{}, 'sizeBytes', false],
    [{ keepRevisions: 0 }, 'sizeInUseBytes', false],
  ] as const)('ends at 94 %% only for an etcd that may hold deletions: %j, %s', (spec, quotaBounds, ends) => {
    const run = new Run(spec, { 'c-1': { size: 120 * MiB, inUse: 120 * MiB } }, alarms);
    run.more = { quotaBounds };
    expect(run.toEnd().trail.includes('disarm')).toBe(ends);
  });

  test('stays while a member is near its quota, with what to do', () => {
    const full = { size: 127 * MiB, inUse: 127 * MiB };
    const run = new Run({ keepRevisions: 0 }, { 'c-1': full }, alarms).toEnd();
    expect(run.trail).not.toContain('disarm');
    expect(run.complete?.message).toContain('c-1 uses 127.0 MiB, more than 90 % of its quota: delete keys');
  });

  test.each([
    ['versions fill the heap', { heapShare: 0.91 }, /limit on versions.*NODE_OPTIONS/],
    ['a volume is full', { heapShare: 0, isDiskFull: true }, /data-c-0 is full. Raise spec.storage.size/],
  ])('stays while %s, since it would be back at once', (_, room, words) => {
    const live = liveOf('c-0', {}, { alarms, room: { versions: 1, ...room } });
    const input = { spec: { clusterName: 'c', disarm: true }, status: {}, live, samples: [], now: start };
    const quota = { bytes: 2 ** 31, bounds: 'sizeInUseBytes', raise: '' } as const;
    expect(nextWork({ ...input, quota })).toEqual({ kind: 'done', remarks: [expect.stringMatching(words)] });
  });

  test('depends on the size that the engine’s quota limits', () => {
    const gaps = { size: 127 * MiB, inUse: 20 * MiB };
    const run = new Run({ keepRevisions: 0 }, { 'c-1': gaps }, alarms);
    expect(run.toEnd().trail).not.toContain('disarm');
    const other = new Run({ keepRevisions: 0 }, { 'c-1': gaps }, alarms);
    other.more = { quotaBounds: 'sizeInUseBytes' };
    expect(other.toEnd().trail).toContain('disarm');
  });

  test('stays if the spec says so', () => {
    expect(new Run({ keepRevisions: 0, disarm: false }, {}, alarms).toEnd().trail).not.toContain('disarm');
  });

  test('uses the quota in the spec for members that do not report theirs', () => {
    const run = new Run({ keepRevisions: 0 }, {}, alarms);
    run.cluster = clusterOf('c', { engine: { type: 'Etcd', quotaBytes: 16 * MiB } }, formedStatus);
    run.more = { live: liveOf('c-0', run.sizes, { alarms }) };
    expect(run.toEnd().trail).not.toContain('disarm');
  });
});

describe('keepSeconds', () => {
  const hourAgo = new Date(start.getTime() - 3_600_000);
  const spec = { keepSeconds: 3600 };

  test('compacts to the revision at that time, and never further than is known', () => {
    const samples = [
      sampleOf(400, new Date(hourAgo.getTime() - 60_000)),
      sampleOf(500, new Date(start.getTime() - 60_000)),
    ];
    const held = {
      operation: { type: 'Compaction', holder: mine, since: timestamp(start), message: 'deletes old revisions' },
    } as const;
    expect(says(look({ spec, samples, clusterStatus: held })).step).toMatchObject({ kind: 'compact', revision: 400 });
  });

  test('waits for a revision that will be known soon, without the lock', () => {
    const soon = says(look({ spec, samples: [sampleOf(400, new Date(hourAgo.getTime() + 20_000))] }));
    expect(soon.condition).toMatchObject({ reason: 'WaitingForHistory' });
    expect(soon.requeueAfterMs).toBe(20_000);
    expect(soon.operation).toBeUndefined();
  });

  test('does not wait long: without a known revision nothing is compacted, and the rest is done', () => {
    const run = new Run({ keepSeconds: 3600, defragment }, { 'c-1': holey });
    run.more = { samples: [sampleOf(400, start)] };
    expect(run.toEnd().steps.map(({ kind }) => kind)).toEqual(['defragment']);
    expect(run.complete?.message).toContain(
      'nothing was compacted: the revision that was current 3600 s ago is known from 2026-11-22T03:14:00Z on',
    );
  });

  test('with higher revisions from an older cluster compacts at most to the newest of this one', () => {
    const samples = [sampleOf(5000, new Date(hourAgo.getTime() - 1000))];
    const run = new Run(spec);
    run.more = { samples };
    expect(run.toEnd().steps).toMatchObject([{ revision: 900 }]);
  });
});

describe('a run does not begin', () => {
  const growing = { operation: { type: 'ScaleUp', since: timestamp(start), message: 'x' } } as const;
  const other = { operation: { type: 'Compaction', holder: 'RaftCompaction/y', since: timestamp(start) } } as const;
  test.each<[string, Look]>([
    ['ClusterNotFound', { cluster: undefined }],
    ['ClusterNotReady', { clusterStatus: { formed: false } }],
    ['ClusterHibernated', { cluster: clusterOf('c', { replicas: 0 }, formedStatus) }],
    ['ClusterPaused', { cluster: clusterOf('c', { paused: true }, formedStatus) }],
    ['WaitingForOperation', { clusterStatus: growing }],
    ['WaitingForOperation', { clusterStatus: other }],
    ['WaitingForSnapshot', { readers: ['RaftSnapshot "nightly-1"'] }],
    ['SpecNotKnown', { metadata: { unknownFields: 'spec.dryRun is of a newer version' } }],
    ['MembersNotReady', { live: { waitsFor: 'no member that answers leads' } }],
  ])('%s: it gives the reason, takes no lock and changes no member', (reason, more) => {
    const { condition: said, kinds } = says({
      ...look(more),
      ...(more.cluster === undefined && 'cluster' in more ? { cluster: undefined } : {}),
    } as CompactionObserved);
    expect(said).toMatchObject({ status: 'False', reason });
    expect(kinds).toEqual(['status', 'event']);
  });

  test.each<[string, LiveView]>([
    ['is away', { ...liveOf(), present: liveOf().present.slice(0, 2) }],
    [
      'learns',
      {
        ...liveOf(),
        present: liveOf().present.map((one, at) =>
          at === 2 ? { ...one, status: { ...one.status, isLearner: true } } : one,
        ),
      },
    ],
    [
      'lags',
      {
        ...liveOf(),
        present: liveOf().present.map((one, at) =>
          at === 2 ? { ...one, status: { ...one.status, appliedIndex: 1 } } : one,
        ),
      },
    ],
    [
      'follows another',
      {
        ...liveOf(),
        present: liveOf().present.map((one, at) =>
          at === 2 ? { ...one, status: { ...one.status, leaderId: 'ff' } } : one,
        ),
      },
    ],
  ])('no member is defragmented while one %s; the history is compacted nevertheless', (_, live) => {
    const present = live.present.map((one) => ({ ...one, status: { ...one.status, sizeInUseBytes: 1 * MiB } }));
    const uneasy = { ...live, present };
    const inUseBefore = new Map(present.map(({ name, status }) => [name, status.sizeInUseBytes]));
    expect(says(look({ spec: { defragment }, live: uneasy, inUseBefore })).condition).toMatchObject({
      reason: 'MembersNotReady',
    });
    expect(says(look({ spec: { keepRevisions: 5, defragment }, live: uneasy })).operation).toMatchObject({
      holder: mine,
    });
  });
});

test('a snapshot is waited for while it reads, not while Kubernetes refuses its Job', () => {
  const running = { startTime: timestamp(start), conditions: [condition('Complete', 'False', 'Running')] };
  expect(isReading(snapshotOf('n', {}, running))).toBe(true);
  expect(isReading(snapshotOf('n', {}, { ...running, completionTime: timestamp(start) }))).toBe(false);
  expect(isReading(snapshotOf('n', {}, { conditions: running.conditions }))).toBe(false);
  const refused = { ...running, conditions: [condition('Complete', 'False', 'JobRefused')] };
  expect(isReading(snapshotOf('n', {}, refused))).toBe(false);
});

describe('a run that has begun', () => {
  const begun: RaftCompactionStatus = {
    startTime: timestamp(start),
    clusterId: 'cafe',
    revision: 900,
    compactedRevision: 800,
    compactedAt: timestamp(start),
    members: ['c-0', 'c-1', 'c-2'].map((name) => ({ name, sizeBytesBefore: 100 * MiB, inUseBytesBefore: 90 * MiB })),
    conditions: [condition('Complete', 'False', 'Running')],
  };
  const ended = { completionTime: timestamp(start), conditions: [condition('Complete', 'True', 'Succeeded')] };
  const lockedAt = (since: Date, member?: string) =>
    ({
      operation: {
        type: 'Compaction',
        holder: mine,
        since: timestamp(since),
        message: 'm',
        ...(member ? { member } : {}),
      },
    }) as const;
  const later = (seconds: number) => new Date(start.getTime() + seconds * 1000);
  const away = { waitsFor: 'no member that answers leads' };

  test('releases the lock if a member is away for long, so that it can be repaired', () => {
    const observed = look({ spec: { defragment }, status: begun, clusterStatus: lockedAt(start), live: away });
    expect(says(observed, later(30)).kinds).not.toContain('unlock');
    expect(says(observed, later(61)).kinds).toContain('unlock');
  });

  test('waits longer for a member that is being defragmented', () => {
    const observed = look({ spec: { defragment }, status: begun, clusterStatus: lockedAt(start, 'c-1'), live: away });
    expect(says(observed, later(300)).kinds).not.toContain('unlock');
    expect(says(observed, later(700)).kinds).toContain('unlock');
  });

  test('releases a lock that a wrong clock has dated into the future, so that a member can be repaired', () => {
    const clusterStatus = lockedAt(later(86_400));
    const observed = look({ spec: { defragment }, status: begun, clusterStatus, live: away });
    expect(says(observed).kinds).toContain('unlock');
    const skewed = look({ spec: { defragment }, status: begun, clusterStatus: lockedAt(later(5)), live: away });
    expect(says(skewed).kinds).not.toContain('unlock');
  });

  test('counts a member that was defragmented while its operator ended', () => {
    const done = { size: 20 * MiB, inUse: 20 * MiB };
    const observed = look({
      spec: { defragment },
      status: begun,
      inUseBefore: new Map(['c-0', 'c-1', 'c-2'].map((name) => [name, 20 * MiB])),
      clusterStatus: lockedAt(start, 'c-1'),
      live: liveOf('c-0', { 'c-0': done, 'c-1': done, 'c-2': { size: 100 * MiB, inUse: 99 * MiB } }),
    });
    expect(says(observed).status?.members).toMatchObject([
      { name: 'c-0', result: 'Skipped' },
      { name: 'c-1', result: 'Defragmented', sizeBytesBefore: 100 * MiB, sizeBytesAfter: 20 * MiB },
      { name: 'c-2', result: 'Skipped' },
    ]);
  });

  test('compares members only after a compaction has freed its space', () => {
    const sizes = { 'c-0': holey, 'c-1': holey, 'c-2': holey };
    const inUseBefore = new Map([
      ['c-0', 20 * MiB],
      ['c-1', 60 * MiB],
      ['c-2', 20 * MiB],
    ]);
    const observed = look({
      spec: { keepRevisions: 100, defragment },
      status: begun,
      clusterStatus: lockedAt(start),
      live: liveOf('c-0', sizes),
    });
    expect(says({ ...observed, inUseBefore }).condition?.reason).toBe('Settling');
    expect(says(observed).condition?.reason).toBe('Settling');
    inUseBefore.set('c-1', 20 * MiB);
    expect(says({ ...observed, inUseBefore }).operation).toMatchObject({ member: 'c-1' });
  });

  test('also if a user has compacted, without an event', () => {
    const observed = look({ spec: { defragment } });
    expect(says(observed)).toMatchObject({ kinds: ['status'], condition: { reason: 'Settling' } });
    const inUseBefore = new Map(['c-0', 'c-1', 'c-2'].map((name) => [name, 100 * MiB]));
    expect(says({ ...observed, inUseBefore }).status?.members).toMatchObject([{ result: 'Skipped' }, {}, {}]);
  });

  test('waits for a snapshot that began nevertheless', () => {
    const observed = look({ status: begun, clusterStatus: lockedAt(start), readers: ['RaftSnapshot "s"'] });
    expect(says(observed)).toMatchObject({
      kinds: ['status', 'event', 'unlock'],
      condition: { reason: 'WaitingForSnapshot' },
    });
  });

  test('tries a failed step again, and in the end fails and releases the lock', () => {
    const failure = { of: 'defragment', message: 'c-1: no answer within the deadline', isFinal: false } as const;
    const observed = look({ status: begun, clusterStatus: lockedAt(start) });
    expect(says({ ...observed, failure: { ...failure, count: 1 } })).toMatchObject({
      condition: { reason: 'Retrying' },
      requeueAfterMs: 10_000,
    });
    const last = says({ ...observed, failure: { ...failure, count: 3 } });
    expect(last).toMatchObject({
      condition: { status: 'False', reason: 'Failed' },
      kinds: ['status', 'event', 'unlock'],
    });
    expect(last.status?.completionTime).toBe(timestamp(start));
  });

  test('is rejected if the members never support its first step, and fails if it is a later one', () => {
    const failure = { of: 'compact', message: 'unknown service', isFinal: true, count: 1 } as const;
    const { compactedRevision: _, ...untouched } = begun;
    expect(says(look({ status: untouched, failure })).condition?.reason).toBe('Rejected');
    expect(says(look({ status: begun, failure })).condition?.reason).toBe('Failed');
  });

  test('does not change another cluster of the same name', () => {
    const observed = look({ status: begun, clusterStatus: { clusterId: 'beef' } });
    expect(says(observed)).toMatchObject({ condition: { reason: 'Failed', message: expect.stringContaining('beef') } });
  });

  test('does nothing but release the lock once it has ended, or is being deleted', () => {
    const done = compactionOf({ keepRevisions: 100 }, { ...begun, ...ended, observedGeneration: 1 });
    const compaction = proven(done, done.status!);
    expect(says({ ...look({ clusterStatus: lockedAt(start) }), compaction }).kinds).toEqual(['unlock']);
    expect(says({ ...look(), compaction }).kinds).toEqual([]);
    const observed = look({ clusterStatus: lockedAt(start) });
    const leaving = compactionOf({ keepRevisions: 1 }, begun, { deletionTimestamp: timestamp(start) });
    expect(says({ ...observed, compaction: leaving }).kinds).toEqual(['unlock']);
  });

  test('writes an end that only the status has into the metadata', () => {
    const status = { ...begun, ...ended, observedGeneration: 1 };
    expect(planCompaction(look({ status }), start)).toEqual({ actions: [{ kind: 'status', status }] });
  });

  test('that was created again gets its status back, without asking the members', () => {
    const { status: _, ...anew } = proven(compactionOf({ keepRevisions: 100 }), { ...begun, ...ended });
    const { live: __, ...observed } = { ...look(), compaction: anew as Live<RaftCompaction> };
    expect(wantsMembers(observed)).toBe(false);
    expect(says(observed)).toMatchObject({ kinds: ['status', 'event'], status: { compactedRevision: 800 } });
  });

  test('that a backup restored without its outcome is rejected', () => {
    const labels = { 'velero.io/restore-name': 'monday' };
    const observed = { ...look(), compaction: compactionOf({ keepRevisions: 100 }, undefined, { labels }) };
    expect(wantsMembers(observed)).toBe(false);
    expect(says(observed).condition).toMatchObject({
      reason: 'Rejected',
      message: expect.stringContaining('velero.io/restore-name'),
    });
  });

  test.each(['MembersBusy', 'AuthenticationRequired'] as const)('%s passes: it waits, however often', (refusal) => {
    const { compactedRevision: _, ...untouched } = begun;
    const failure = { of: 'compact', message: 'so say the members', isFinal: false, count: 99, refusal } as const;
    const observed = look({
      status: untouched,
      failure: { ...failure, retryMs: 600_000 },
      clusterStatus: lockedAt(start),
    });
    expect(says(observed)).toMatchObject({ condition: { reason: refusal }, requeueAfterMs: 600_000 });
    expect(says(observed).status?.completionTime).toBeUndefined();
    const unseen = look({ status: untouched, live: { waitsFor: 'so say the members', refusal } });
    expect(says(unseen).condition).toMatchObject({ reason: refusal, message: 'so say the members' });
  });

  test('sends no request without news', () => {
    const waits = look({ clusterStatus: { formed: false } });
    const { status } = says(waits);
    expect(planCompaction({ ...waits, compaction: { ...waits.compaction, status: status! } }, later(9))).toEqual({
      actions: [],
    });
  });
});

describe('changes that are not archived yet', () => {
  const upTo = (archivedRevision?: number, clusterId = 'cafe') => [{ policy: 'p', clusterId, archivedRevision }];
  const runWith = (archiving: CompactionObserved['archiving'], alarms: MemberStatus['alarms'] = []) =>
    Object.assign(new Run({ keepRevisions: 100 }, {}, alarms), { more: { archiving } });

  test.each([
    ['the policy is behind', upTo(799)],
    ['the pod has not reported', upTo()],
    ['the report is of other data', upTo(5000, 'beef')],
    ['one of two stores is behind', [...upTo(900), ...upTo(799)]],
  ])('the run waits without the lock if %s, and goes on once they are archived', (_, archiving) => {
    const run = runWith(archiving).toEnd();
    expect([run.complete?.reason, run.trail]).toEqual(['WaitingForChanges', []]);
    run.more = { archiving: upTo(800) };
    expect(run.toEnd().steps).toMatchObject([{ kind: 'compact', revision: 800 }]);
  });

  test('on a busy cluster it waits only for the revision with which it began, and removes no more than is archived', () => {
    const run = runWith(upTo(700)).toEnd();
    run.more = { archiving: upTo(950), live: liveOf('c-0', {}, { revision: 2000 }) };
    expect(run.toEnd().steps).toMatchObject([{ kind: 'compact', revision: 950 }]);
  });

  test('it waits for an hour at most, and says what it gave up', () => {
    const run = runWith(upTo(700)).toEnd();
    run.now = new Date(start.getTime() + 3_599_000);
    expect(run.toEnd().steps).toEqual([]);
    expect(run.toEnd().steps).toMatchObject([
      { revision: 800, history: expect.stringContaining('waited for an hour') },
    ]);
  });

  test('a full cluster does not wait', () => {
    const [step] = runWith(upTo(700), [{ memberId: 'a0', type: 'NoSpace' }]).toEnd().steps;
    expect(step).toMatchObject({ revision: 800, history: expect.stringContaining('the cluster is full') });
  });
});

describe('an urgent compaction', () => {
  const urgent = { keepRevisions: 100, urgentBecause: 'c-0 uses 81 % of its quota' };
  const using = (mebibytes: number) => ({ 'c-0': { size: 125 * MiB, inUse: mebibytes * MiB } });

  test.each([
    ['compacts what is archived, without waiting', 110, 500, 500, 'later ones are kept'],
    ['keeps all history while nothing is archived', 110, undefined, undefined, 'later ones are kept'],
    ['gives up unarchived changes at 95 percent, and says so', 122, 500, 800, 'but the cluster is almost full'],
  ])('%s', (_, mebibytes, archivedRevision, revision, words) => {
    const run = new Run(urgent, using(mebibytes));
    run.more = { archiving: [{ policy: 'p', clusterId: 'cafe', archivedRevision }] };
    expect(run.toEnd().compaction.status?.compactedRevision).toBe(revision);
    expect(run.compaction.status?.history).toContain(words);
    expect(run.complete?.message).toContain(urgent.urgentBecause);
  });

  test('ends without defragmenting while a member is down, so that the next one can compact', () => {
    const run = new Run({ ...urgent, defragment: {} });
    const live = liveOf('c-0', { 'c-0': holey, 'c-1': holey });
    run.more = {
      live: { ...live, present: live.present.slice(0, 2) },
      inUseBefore: new Map([
        ['c-0', 0],
        ['c-1', 0],
      ]),
    };
    for (let second = 0; second < 20; second++) run.once();
    expect(run.steps.map(({ kind }) => kind)).toEqual(['compact']);
    expect(run.complete).toMatchObject({
      status: 'True',
      message: expect.stringContaining('not all members serve: c-2 does not answer'),
    });
  });

  test('waits for a restore that reads the history', () => {
    expect(says(look({ spec: urgent, readers: ['RaftRestore "r"'] })).condition?.reason).toBe('WaitingForSnapshot');
  });
});

test('a run that only defragments keeps the lock that it has just taken, although that look is too soon to compare sizes', () => {
  const run = new Run({ defragment: {} }, { 'c-0': holey, 'c-1': holey, 'c-2': holey });
  run.once();
  run.more = { inUseBefore: undefined };
  run.once();
  run.more = {};
  run.once();
  expect(run.trail).toEqual(['lock defragments c-1', 'defragment']);
});
