/** When a policy with `nearQuota` creates compactions, and what it says if they do not help. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import type { AnyCluster } from '../../../src/api/cluster.ts';
import type { RaftCompaction, RaftCompactionPolicy } from '../../../src/api/compaction.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { raftCompactionPolicy, withDefaults } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { MemberStatus } from '../../../src/engines/engine.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { compactionRuns } from '../../../src/operator/backups/policy/compaction-policy.ts';
import { planPolicy } from '../../../src/operator/backups/policy/policy-plan.ts';
import { watchQuotas } from '../../../src/operator/compaction/near-quota-observe.ts';
import { planPolicyNearQuota, type SpaceObserved } from '../../../src/operator/compaction/near-quota-plan.ts';
import { judgeCluster, recordHealth } from '../../../src/operator/health/health.ts';
import { findQuotaGuard } from '../../../src/operator/resources/space/quota-guard.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';
import { clusterOf, condition, formedStatus, meta, now, view, viewsOf } from '../resources/objects.ts';

const MiB = 1 << 20;
const full = { alarms: [{ type: 'NoSpace', memberId: '0a' }] } as const;

const policyOf = (spec: object = {}, name = 'p', more = {}) =>
  withDefaults(raftCompactionPolicy, {
    apiVersion,
    kind: 'RaftCompactionPolicy',
    metadata: meta(name, more),
    spec: { clusterName: 'c', schedule: '@yearly', keepRevisions: 10, nearQuota: {}, ...spec },
  }) as Live<RaftCompactionPolicy>;

function using(percent: number, more: Partial<MemberStatus> = {}): Map<string, MemberStatus> {
  const sizes = { sizeBytes: percent * MiB, sizeInUseBytes: percent * MiB, quotaBytes: 100 * MiB, revision: 100 };
  return new Map([...viewsOf('c')].map(([name, { status }]) => [name, { ...status!, ...sizes, ...more }]));
}

/** A policy whose runs free nothing. */
class Story {
  policy: Live<RaftCompactionPolicy>;
  cluster: AnyCluster = clusterOf('c', { engine: { type: 'Etcd' } }, formedStatus);
  readonly runs: Live<RaftCompaction>[] = [];
  outcome = 'Succeeded';
  more: Partial<SpaceObserved> = {};
  refused: string | undefined;
  writes = 0;
  #ms = now.getTime();

  constructor(spec: object = {}) {
    this.policy = policyOf(spec);
  }

  /** Reconciles every ten seconds. */
  pass(seconds: number, answers: Map<string, MemberStatus>): this {
    for (const end = this.#ms + seconds * 1000; this.#ms < end; this.#ms += 10_000) {
      const { policy, cluster, runs } = this;
      const space = {
        cluster,
        answers,
        actingPolicy: 'p',
        rule: findQuotaGuard(cluster, [policy])!.rule,
        compactions: runs,
        archiving: [],
        samples: [],
        ...this.more,
      };
      const observed = { policy, runs, space, refused: { run: this.refused } };
      for (const action of planPolicy(compactionRuns, observed, new Date(this.#ms)).actions) {
        this.writes++;
        if (action.kind === 'status') this.policy = { ...policy, status: action.status };
        if (action.kind === 'create' && !this.refused) this.#run(action.run as unknown as RaftCompaction, answers);
      }
    }
    return this;
  }

  #run(run: RaftCompaction, answers: Map<string, MemberStatus>): void {
    const time = timestamp(new Date(this.#ms));
    const members = [...answers].map(([name, { sizeBytes, sizeInUseBytes }]) => ({
      name,
      sizeBytesBefore: sizeBytes,
      sizeBytesAfter: sizeBytes,
      inUseBytesBefore: sizeInUseBytes,
      inUseBytesAfter: sizeInUseBytes,
    }));
    const conditions = [condition('Complete', this.outcome === 'Succeeded' ? 'True' : 'False', this.outcome)];
    const completionTime = this.outcome.startsWith('Waiting') ? undefined : time;
    const metadata = meta(run.metadata.name, { creationTimestamp: time });
    this.runs.push({ ...run, metadata, status: { conditions, members, completionTime } });
  }

  get trouble(): string | undefined {
    const { status, reason, message } = findCondition(this.policy.status?.conditions, 'Degraded') ?? {};
    return status === 'True' ? `${reason}: ${message}` : undefined;
  }
}

test('a run is created at the threshold and not before, records why, and leaves the schedule alone', () => {
  const story = new Story().pass(600, using(79));
  expect([story.runs, story.writes]).toEqual([[], 1]);
  expect(story.pass(10, using(80)).runs).toMatchObject([
    {
      spec: {
        urgentBecause: expect.stringMatching(/^c-0 uses 80 % of its quota of 100/),
        disarm: true,
        defragment: { minReclaimBytes: 0 },
      },
    },
  ]);
  expect(story.policy.status?.lastScheduleTime).toBeUndefined();
});

test.each([
  ['what the policy keeps', {}, [10, undefined]],
  ['what nearQuota keeps', { nearQuota: { keepSeconds: 60 } }, [undefined, 60]],
  ['five minutes, if the policy only defragments', { keepRevisions: undefined }, [undefined, 300]],
  [
    'what nearQuota of such a policy keeps',
    { keepRevisions: undefined, nearQuota: { keepSeconds: 1 } },
    [undefined, 1],
  ],
])('it keeps %s', (_, given, kept) => {
  const { spec } = new Story(given).pass(10, using(99, full)).runs[0]!;
  expect([spec.keepRevisions, spec.keepSeconds]).toEqual(kept);
});

test('the embedded engine counts only the space in use, and is not defragmented', () => {
  const story = new Story();
  story.cluster = clusterOf('c', { engine: { type: 'Embedded' } }, formedStatus);
  expect(story.pass(10, using(90, { sizeInUseBytes: MiB })).runs).toEqual([]);
  expect(story.pass(10, using(90)).runs).toMatchObject([{ spec: { defragment: undefined } }]);
});

test('each member counts with its own quota', () => {
  const answers = using(45).set('c-2', using(45, { quotaBytes: 50 * MiB }).get('c-2')!);
  expect(new Story().pass(10, answers).runs[0]?.spec.urgentBecause).toMatch(/^c-2 uses 90 %/);
});

test('an unknown quota is reported, and the alarm still starts a run', () => {
  const story = new Story();
  story.cluster = { ...story.cluster, spec: { external: { engine: 'Etcd', endpoints: [] } } } as unknown as AnyCluster;
  expect(story.pass(10, using(99, { quotaBytes: undefined })).trouble).toMatch(/^QuotaUnknown/);
  expect(story.runs).toEqual([]);
  expect(story.pass(10, using(99, { quotaBytes: undefined, ...full })).runs).toHaveLength(1);
});

test('a run that cannot help is repeated only after keys were deleted, and the health leads to usage', () => {
  const story = new Story().pass(20, using(85));
  const { writes } = story;
  expect([story.pass(7200, using(85)).runs.length, story.writes]).toEqual([1, writes]);
  const related = { runs: [], policies: [story.policy] };
  const command = 'kubectl raftsman usage c -n default';
  expect(recordHealth(story.cluster, formedStatus, related, +now).status.health).toMatchObject({
    state: 'NeedsYou',
    summary: 'It is near its quota, and compaction cannot free enough',
    command,
  });
  const alarms = [{ type: 'NoSpace' as const, member: 'c-0', message: '' }];
  const { status } = recordHealth(story.cluster, { ...formedStatus, alarms }, related, +now);
  // Lists of clusters do not read policies.
  expect(judgeCluster({ ...story.cluster, status }, { runs: [], policies: [] }, +now)).toMatchObject({
    state: 'Down',
    troubles: [{ command: expect.stringContaining('"quotaBytes":4294967296') }],
  });

  expect(story.pass(10, using(85, { revision: 101 })).runs).toHaveLength(2);
  expect([story.pass(70, using(20)).trouble, story.policy.status?.nearQuota]).toEqual([undefined, undefined]);
});

test('a full cluster is looked at again while its only member restarts', () => {
  const { policy, cluster, runs } = new Story().pass(60, using(99, full));
  const space = { cluster, answers: new Map(), actingPolicy: 'p', compactions: runs, archiving: [], samples: [] };
  const { rule } = findQuotaGuard(cluster, [policy])!;
  expect(planPolicyNearQuota(policy, { ...space, rule }, now).looksAgain).toBe(true);
});

test('a full cluster is told to delete its old revisions, and only then to raise its quota', () => {
  const story = new Story().pass(60, using(99, full));
  expect(story.trouble).toMatch(/^HistoryFillsQuota/);
  expect(story.pass(60, using(99, { ...full, compactRevision: 100 })).trouble).toMatch(/^DataFillQuota/);
});

test('with new history the pauses double, but end when half of the room is used, or the alarm is raised', () => {
  const story = new Story();
  for (let n = 0; n < 360; n++) story.pass(10, using(84, { revision: 100 + n }));
  expect(story.runs).toHaveLength(9);
  expect(story.pass(10, using(91, { revision: 500 })).runs).toHaveLength(9);
  expect(story.pass(10, using(92, { revision: 501 })).runs).toHaveLength(10);
  expect(story.pass(10, using(92, { revision: 501, ...full })).runs).toHaveLength(11);
  story.pass(10, using(92, { revision: 502 }));
  expect(story.pass(10, using(92, { revision: 503, ...full })).runs).toHaveLength(11);
});

test('runs that fail are repeated less and less often', () => {
  const story = Object.assign(new Story(), { outcome: 'Failed' }).pass(3600, using(85));
  expect([story.runs.length, story.trouble]).toEqual([9, expect.stringMatching(/^RunsFail/)]);
});

test.each([
  ['a run that waits', { outcome: 'WaitingForSnapshot' }, 1, 'waits: WaitingForSnapshot'],
  ['unarchived changes', { more: { archiving: [{ policy: 's' }] } }, 1, '"s" has not archived'],
  ['an alarm without a cause', { more: { answers: using(5, full) } }, 1, 'a write that does not fit'],
  [
    'a full disk',
    { more: { answers: using(5, { ...full, room: { versions: 1, heapShare: 0, isDiskFull: true } }) } },
    1,
    'data-c-0, data-c-1, data-c-2 are full. Raise spec.storage.size',
  ],
  ['a refusal by Kubernetes', { refused: 'exceeded quota' }, 0, 'can be created: exceeded quota'],
  ['another policy', { more: { actingPolicy: 'older' } }, 0, '"older" already watches'],
  [
    'a member that is down',
    {
      cluster: clusterOf(
        'c',
        { engine: { type: 'Etcd' } },
        { ...formedStatus, members: [{ name: 'c-3', ready: false }] },
      ),
    },
    1,
    'while c-3 does not answer',
  ],
])('the policy reports %s', (_, given, runs, words) => {
  const story: Story = Object.assign(new Story(), given as object).pass(600, using(85));
  expect([story.runs.length, story.trouble]).toEqual([runs, expect.stringContaining(words)]);
});

test.each([
  [100, 2_000],
  [1_000, 10_000],
])('%d clusters that pass the threshold together wake each policy once, within %d ms', async (count, withinMs) => {
  const names = Array.from({ length: count }, (_, at) => `c${at}`);
  const clock = manualClock(now.getTime());
  const policies = names.map((name) => policyOf({ clusterName: name }, name));
  const byIndex = (_: string, key: string) => policies.filter(({ spec }) => `default/${spec.clusterName}` === key);
  const views = {
    clusters: view(...names.map((name) => clusterOf(name, {}, formedStatus))),
    compactionPolicies: { cache: { byIndex } },
  };
  let answers = using(10);
  let reads = 0;
  const members = () => {
    reads++;
    return answers;
  };
  const woken: string[] = [];
  const stop = new AbortController();
  const watching = watchQuotas(
    fakeDependencies({ clock, views }),
    { acts: () => true, members },
    { policy: (key) => woken.push(key), cluster: () => {} },
    stop.signal,
  );
  const wokenAt = async (percent: number) => {
    woken.length = 0;
    answers = using(percent);
    for (let ms = 0; ms < withinMs; ms += 1_000) {
      await clock.advance(1_000);
      await turn();
    }
    return woken.length;
  };
  expect([await wokenAt(79), await wokenAt(80), await wokenAt(81)]).toEqual([0, count, 0]);
  // Members answer no more often than this.
  expect(reads).toBe(4 * count);
  stop.abort();
  await watching;
});

/** Its members compact by themselves, and its policy only defragments. */
function besideFlag(): Story {
  const engine = { type: 'Etcd', flags: { 'auto-compaction-retention': '1m' } };
  return Object.assign(new Story({ keepRevisions: undefined }), { cluster: clusterOf('c', { engine }, formedStatus) });
}

test('a full etcd with the flag loses no revision, and gets another run once its members have compacted', () => {
  const story = besideFlag().pass(600, using(99, full));
  expect(story.runs).toMatchObject([{ spec: { keepSeconds: undefined, defragment: {}, disarm: true } }]);
  expect(story.pass(10, using(99, { ...full, compactRevision: 90 })).runs).toHaveLength(2);
});

test('a full embedded cluster gets another run once a client has compacted it', () => {
  const story = Object.assign(new Story(), { cluster: clusterOf('c', { engine: { type: 'Embedded' } }, formedStatus) });
  expect(story.pass(600, using(99, full)).pass(600, using(91, full)).runs).toHaveLength(1);
  expect(story.pass(10, using(90, full)).runs).toHaveLength(2);
});

test('under the alarm, the time that the last run has waited prolongs no pause', () => {
  const story = new Story().pass(60, using(99, full));
  const { status } = story.runs[0]!;
  const startTime = timestamp(new Date(Date.parse(status!.completionTime!) - 3_000_000));
  Object.assign(status!, { startTime, compactedAt: startTime });
  expect(story.pass(10, using(99, { ...full, revision: 101 })).runs).toHaveLength(2);
});

test('under the alarm, new history waits for 30 seconds, or as long as the last run took', () => {
  const story = new Story();
  let revision = 100;
  const countRuns = (seconds: number) => {
    const before = story.runs.length;
    for (let n = 0; n < seconds; n += 10) story.pass(10, using(99, { ...full, revision: revision++ }));
    return story.runs.length - before;
  };
  countRuns(600);
  expect(countRuns(300)).toBe(10);
  const { status } = story.runs.at(-1)!;
  for (const member of status!.members!.slice(0, 2)) Object.assign(member, { durationMilliseconds: 100_000 });
  expect([countRuns(170), countRuns(30)]).toEqual([0, 1]);
});

test('changes that are not archived hold up no run from 95 % on', () => {
  const story = Object.assign(new Story(), { more: { archiving: [{ policy: 's' }] } }).pass(600, using(94));
  expect([story.runs.length, story.pass(10, using(95)).runs.length]).toEqual([1, 2]);
});

test.each([
  ['a client has compacted since', 150, 1],
  ['only the operator compacts', 90, 2],
])('a file grows back beside a rule that deletes revisions, and %s', (_, compactRevision, runs) => {
  const story = defragmentTo(45, new Story());
  Object.assign(story.runs[0]!.status!, { compactedRevision: 90 });
  story.pass(10, using(82, { revision: 200, compactRevision }));
  expect([story.runs.length, /^FileGrowsBack/.test(story.trouble ?? '')]).toEqual([runs, runs === 1]);
});

/** A run has shrunk the files from 88 % of the quota to `percent`. */
function defragmentTo(percent: number, story = besideFlag()): Story {
  story.pass(10, using(88, { sizeInUseBytes: percent * MiB }));
  for (const member of story.runs.at(-1)!.status!.members!)
    Object.assign(member, { result: 'Defragmented', sizeBytesAfter: percent * MiB });
  return story.pass(120, using(percent));
}

test('a file that stays near the quota after a defragmentation has not grown back, and shrinks once clients free space', () => {
  const story = defragmentTo(82);
  expect(story.trouble).toMatch(/^DataFillQuota/);
  const before = story.runs.length;
  expect(story.pass(10, using(82, { sizeInUseBytes: 20 * MiB })).runs).toHaveLength(before + 1);
});

test('a file that has grown back is defragmented once more when clients free more space than before', () => {
  const story = defragmentTo(72).pass(60, using(88, { sizeInUseBytes: 70 * MiB }));
  expect([story.runs.length, story.trouble]).toEqual([1, expect.stringMatching(/^FileGrowsBack/)]);
  defragmentTo(20, story);
  expect([story.runs.length, story.trouble]).toEqual([2, undefined]);
  for (const inUse of [88, 20, 50, 88, 20]) story.pass(300, using(88, { sizeInUseBytes: inUse * MiB }));
  expect([story.runs.length, story.trouble]).toEqual([2, expect.stringMatching(/^FileGrowsBack/)]);
});

test('a file that only returns to its size before a defragmentation gets one steady warning, and no further run', () => {
  const story = defragmentTo(72);
  const troubles = new Set<string | undefined>();
  for (let n = 0; n < 60; n++)
    troubles.add(story.pass(10, using(88, { revision: 101 + n, sizeInUseBytes: (72 + (n % 3) * 6) * MiB })).trouble);
  expect([story.runs.length, ...troubles]).toEqual([1, expect.stringMatching(/^FileGrowsBack/)]);
  expect(story.pass(10, using(91, { revision: 200 })).runs).toHaveLength(2);
  expect(story.pass(10, using(88, { revision: 201, ...full })).runs).toHaveLength(3);
});

test('versions that fill the heap start a run far below the quota, and a run that cannot help advises more heap', () => {
  const story = new Story();
  story.cluster = clusterOf('c', {}, formedStatus);
  const holding = (heapShare: number) => using(5, { room: { versions: 1, heapShare } });
  expect(story.pass(60, holding(0.79)).runs).toEqual([]);
  for (let n = 0; n < 60; n++) story.pass(10, holding(0.81 + n / 10_000));
  expect(story.runs).toMatchObject([{ spec: { urgentBecause: 'c-0 uses 81 % of its limit on versions' } }]);
  expect(story.trouble).toMatch(/^DataFillQuota.*fill the heap.*NODE_OPTIONS/);
  expect(story.trouble).not.toContain('quotaBytes');
});
