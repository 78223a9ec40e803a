/** One answer to "is it all right?": what the operator records, and what the page and the plugin conclude. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { MemberStatus, RaftClusterStatus } from '../../../src/api/cluster.ts';
import type { Condition } from '../../../src/api/conditions.ts';
import type { RaftRestore } from '../../../src/api/restore.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { changesHealth, recordHealth } from '../../../src/operator/health/health.ts';
import type { Policy, Run } from '../../../src/operator/health/rows.ts';
import { SKIP_SNAPSHOTS, VERIFIED_SNAPSHOT } from '../../../src/operator/resources/labels.ts';
import { clusterDetails, toListedCluster } from '../../../src/operator/screens/cluster-details.ts';
import {
  clusterOf,
  condition,
  formedStatus,
  now,
  policyOf,
  restoreOf,
  snapshotOf,
  storeOf,
} from '../resources/objects.ts';

const ago = (minutes: number) => timestamp(new Date(now.getTime() - minutes * 60_000));
const since = (minutes: number, ...conditions: Condition[]) =>
  conditions.map((one) => ({ ...one, lastTransitionTime: ago(minutes) }));

const ready = condition('Ready', 'True', 'MembersReady');
const notReady = condition('Ready', 'False', 'MembersNotReady');
const unavailable = condition('Available', 'False', 'QuorumLost');
const scales = [notReady, condition('Progressing', 'True', 'ScaleUp')];
const starts = [condition('Ready', 'False', 'MembersStarting'), condition('Progressing', 'True', 'StartingMembers')];
const unasked = { ...condition('Available', 'False', 'MembersUnseen'), status: 'Unknown' } as const;
const moving = [
  { name: 'c-1', ready: false, obstacle: 'CannotStart' as const, message: 'Multi-Attach error for volume' },
];
const restoring = [
  condition('Available', 'False', 'Restoring'),
  condition('Ready', 'False', 'Restoring'),
  condition('Progressing', 'True', 'Restoring'),
];
const held = (obstacle: MemberStatus['obstacle']) => [{ name: 'c-1', ready: false, obstacle, message: 'why' }];
const quorumLoss = { message: '', members: [] };

const snapshot = (reason: string, minutes: number, name = 'n') =>
  snapshotOf(name, {}, { conditions: [condition('Complete', 'False', reason)] }, { creationTimestamp: ago(minutes) });
const compaction = (reason: string, minutes: number) =>
  ({ ...snapshot(reason, minutes, 'k'), kind: 'RaftCompaction' }) as unknown as Run;
const restore = (reason: string, minutes: number, more: RaftRestore['status'] = {}): RaftRestore => {
  const made = restoreOf({ snapshotName: 'n' }, { conditions: [condition('Complete', 'False', reason)], ...more });
  const metadata = { ...made.metadata, creationTimestamp: ago(minutes) };
  return { ...made, metadata, spec: { ...made.spec, target: { cluster: { name: 'c' } } } };
};

interface Scene extends RaftClusterStatus {
  readonly runs?: readonly Run[];
  readonly policies?: readonly Policy[];
  readonly metadata?: object;
  readonly spec?: object;
}

const unarchived = (reason: string, minutes: number, spec: object = {}) => ({
  policies: [
    policyOf({ changes: {}, ...spec }, { conditions: since(minutes, condition('ChangesArchived', 'False', reason)) }),
  ],
});

const never = { lastSnapshot: undefined };
const logs = 'raftsman logs c';
const takeOne = 'raftsman snapshot c';

// biome-ignore format: a table
const scenes: [state: string, summary: string | undefined, command: string | undefined, scene: Scene][] = [
  ['Healthy', undefined, undefined, {}],
  ['Warning', 'No backup', takeOne, never],
  ['Healthy', 'Restore test', undefined, { ...never, metadata: { labels: { [VERIFIED_SNAPSHOT]: 'n' } } }],
  ['Changing', 'Restore test. Starting members', undefined, { ...never, conditions: since(1, ...starts), metadata: { labels: { [VERIFIED_SNAPSHOT]: 'n' } } }],
  ['Healthy', undefined, undefined, { ...never, metadata: { annotations: { [SKIP_SNAPSHOTS]: 'true' } } }],
  ['Hibernated', undefined, undefined, { ...never, spec: { replicas: 0 } }],
  ['Changing', 'Taking a backup', undefined, { ...never, runs: [snapshot('Running', 20)] }],
  ['Warning', 'No backup. Snapshot n waits: store not ready', 'describe raftsnapshotstore s', { ...never, runs: [snapshot('StoreNotReady', 2)] }],
  ['Warning', 'No backup: snapshots fail', logs, { ...never, conditions: [ready, condition('BackedUp', 'False', 'RunsFail')] }],
  ['Warning', 'Backups fail', logs, { conditions: [ready, condition('BackedUp', 'False', 'RunsFail')] }],
  ['Healthy', undefined, undefined, { snapshotDueTime: ago(59) }],
  ['Warning', 'The backup is overdue', takeOne, { snapshotDueTime: ago(61), nextSnapshotTime: ago(-5) }],
  ['Warning', 'The backup is overdue', takeOne, { nextSnapshotTime: ago(61) }],
  ['Warning', 'The backup is overdue', takeOne, { lastSnapshot: { name: 'old', time: ago(26 * 60) } }],
  ['Healthy', undefined, undefined, { lastSnapshot: { name: 'weekly', time: ago(72 * 60) }, snapshotDueTime: ago(-60) }],
  ['Healthy', undefined, undefined, { runs: [snapshot('StoreNotFound', 0)] }],
  ['Warning', 'Snapshot n is stuck: job starting for over 10 minutes', 'describe raftsnapshot n', { runs: [snapshot('JobStarting', 11)] }],
  ['Warning', 'Policy p: copies fail', 'describe raftsnapshotpolicy p', { policies: [policyOf({}, { conditions: [condition('Copied', 'False', 'CopiesFail')] })] }],
  ['Healthy', undefined, undefined, unarchived('StoreAway', 0)],
  ['Warning', 'Changes are not archived: store away', logs, unarchived('StoreAway', 1)],
  ['Warning', 'Changes are not archived: job refused', 'describe raftsnapshotpolicy p', unarchived('JobRefused', 1)],
  ['Healthy', undefined, undefined, unarchived('NeedsSnapshot', 9)],
  ['Warning', 'Changes are not archived: needs snapshot', 'raftsman snapshots c', unarchived('NeedsSnapshot', 11)],
  ['Healthy', undefined, undefined, unarchived('StoreAway', 11, { suspend: true })],

  ['Healthy', undefined, undefined, { runs: [compaction('WaitingForChanges', 59)] }],
  ['Warning', 'Compaction k is stuck: waiting for changes for over 60 minutes', 'describe raftcompaction k', { runs: [compaction('WaitingForChanges', 61)] }],
  ['Healthy', undefined, undefined, { runs: [compaction('MembersBusy', 9)] }],
  ['Warning', 'Compaction k waits: unheard', 'describe raftcompaction k', { runs: [compaction('Unheard', 0)] }],

  ['Changing', 'Scale up', undefined, { conditions: since(9, ...scales) }],
  ['Warning', 'It is stuck: scale up for over 10 minutes', logs, { conditions: since(11, ...scales) }],
  ['Changing', 'Scale up', undefined, { conditions: [...since(1, scales[0]!), ...since(40, scales[1]!)] }],
  ['Warning', 'It is stuck: pod ending for over 10 minutes', logs, { conditions: [ready, condition('Reconciling', 'True', 'PodEnding')] }],
  ['Changing', 'Starting members', undefined, { ...never, formed: false, conditions: since(0, ...starts), members: held('Unschedulable') }],
  ['Warning', 'Pods cannot be scheduled', 'describe pod c-1', { ...never, formed: false, members: held('Unschedulable'), conditions: since(1, ...starts, condition('BackedUp', 'False', 'ClusterNotReady')) }],
  ['Changing', 'Starting members', undefined, { ...never, formed: false, conditions: since(0, ...starts, unasked) }],
  ['Warning', 'The operator cannot ask its members', logs, { ...never, formed: false, conditions: since(1, ...starts, unasked) }],
  ['Warning', 'It is paused, and not ready', 'edit raftcluster c', { conditions: since(0, notReady, condition('Progressing', 'False', 'Paused')) }],
  ['Warning', 'The operator cannot ask its members', logs, { conditions: [ready, condition('Progressing', 'False', 'CertificateRefused')] }],
  ['Warning', 'Not all members serve', logs, { conditions: [notReady, condition('Degraded', 'True', 'MembersNotReady')] }],
  ['Warning', 'A change cannot go on', 'edit raftcluster c', { conditions: [ready, condition('Stalled', 'True', 'VersionRefused')] }],

  ['Changing', 'Restoring', undefined, { conditions: since(0, ...restoring) }],
  ['Changing', 'Restoring', undefined, { conditions: since(4, ...restoring), members: moving }],
  ['Down', 'The restore is stuck: a volume of c-1 is attached to another node', 'get volumeattachments', { conditions: since(6, ...restoring), members: moving }],
  ['Down', 'The restore is stuck: node n2 does not answer', 'get node n2', { sizeBytes: 5e9, conditions: since(1, ...restoring), members: [{ name: 'c-1', ready: false, node: 'n2', nodeSilent: true }] }],
  ['Changing', 'Restoring', undefined, { sizeBytes: 5e9, conditions: since(20, ...restoring), runs: [restore('Comparing', 20)] }],
  ['Changing', 'Scale up', undefined, { sizeBytes: 5e9, conditions: since(29, ...scales) }],
  ['Warning', 'It is stuck: scale up for over 30 minutes', logs, { sizeBytes: 5e9, conditions: since(31, ...scales) }],
  ['Down', 'The restore is stuck, and keeps clients out', logs, { conditions: since(2, ...restoring) }],
  ['Down', 'The restore is stuck: members cannot start', logs, { conditions: since(1, ...restoring), members: held('CannotStart') }],
  ['Warning', 'Restore r waits: volumes too small', 'edit raftcluster c', { runs: [restore('VolumesTooSmall', 0)] }],
  ['Warning', 'Restore r waits: needs acknowledgement', 'describe raftrestore r', { runs: [restore('NeedsAcknowledgement', 0)] }],
  ['Warning', 'Restore r is stuck: verifying for over 10 minutes', logs, { runs: [restore('Verifying', 11)] }],
  ['Healthy', undefined, undefined, { runs: [restore('Verifying', 11, { progress: { percent: 20, bytes: 9 } })] }],

  ['Down', 'It serves no client', logs, { conditions: [notReady, unavailable, condition('BackedUp', 'False', 'RunsFail')] }],
  ['Down', 'The majority is lost', 'raftsman recover c', { conditions: [unavailable], quorumLoss }],
  ['Down', 'The majority is lost: Kubernetes refuses pods', 'describe statefulset c', { conditions: [unavailable], quorumLoss, members: held('PodRefused') }],
  ['Down', 'It is full, and refuses writes', 'raftsman compact c', { alarms: [{ type: 'NoSpace', member: 'c-0', message: '' }] }],
];

function setUp({ runs = [], policies = [], metadata, spec, ...more }: Scene) {
  const status = { ...formedStatus, lastSnapshot: { name: 'good', time: ago(90) }, ...more };
  return {
    cluster: clusterOf('c', spec, status, metadata),
    status,
    related: { runs, policies, stores: [storeOf('other')] },
  };
}

test.each([
  ['Changing', 'its test still removes it', [{ apiVersion: 'v1', kind: 'RaftRestore', name: 'proof-n', uid: 'r' }]],
  ['NeedsYou', 'it has lost its test', undefined],
])('the cluster of a restore test that does not start is %s if %s', (state, _, ownerReferences) => {
  const metadata = { labels: { [VERIFIED_SNAPSHOT]: 'n' }, ownerReferences };
  const { cluster, status, related } = setUp({ ...never, conditions: since(60, ...starts), metadata });
  const { health } = recordHealth(cluster, status, related, now.getTime()).status;
  expect(health).toMatchObject({ state, summary: expect.stringMatching(/^Restore test\. It is stuck/) });
});

test.each(scenes)('%s: %s, %s', (state, summary, start, scene) => {
  const { cluster, status, related } = setUp(scene);
  const command = start && expect.stringContaining(`kubectl ${start}${start.startsWith('get ') ? '' : ' -n default'}`);
  expect(clusterDetails(cluster, related, now.getTime())).toMatchObject({ state, summary, command });
  const recorded = recordHealth(cluster, status, related, now.getTime()).status;
  const { about: _, ...health } = recorded.health;
  expect(health).toEqual({ state: state === 'Warning' ? 'NeedsYou' : state, summary, command });
  // A user who may list nothing but clusters gets the same answer.
  expect(toListedCluster({ ...cluster, status: recorded }, [], now.getTime())).toMatchObject({
    state,
    summary,
    command,
  });
});

test('a cluster without a status needs an operator', () => {
  expect(toListedCluster(clusterOf(), [], now.getTime())).toMatchObject({
    state: 'Warning',
    summary: 'No operator manages it',
  });
});

test('the recorded answer stays as it is until the time that it names, and never keeps itself alive', async () => {
  const holds = ([, , , scene]: (typeof scenes)[number], laterMs: number) => {
    const { cluster, status, related } = setUp(scene);
    const first = recordHealth(cluster, status, related, now.getTime());
    const time = Math.min(now.getTime() + laterMs, (first.changesAt ?? Number.POSITIVE_INFINITY) - 1);
    expect(recordHealth(cluster, first.status, related, time).status).toEqual(first.status);
    const none = { runs: [], policies: [] };
    expect(recordHealth(cluster, first.status, none, time)).toEqual(recordHealth(cluster, status, none, time));
  };
  await fc.assert(fc.property(fc.constantFrom(...scenes), fc.nat(3 * 86_400_000), holds), { seed: 45, numRuns: 300 });
});

describe('a change of a run wakes its cluster', () => {
  test.each([
    [false, snapshot('New', 0), snapshot('JobStarting', 0)],
    [false, snapshot('JobStarting', 0), snapshot('Running', 0)],
    [true, snapshot('New', 0), snapshot('StoreNotReady', 0)],
    [true, snapshot('JobStarting', 20), snapshot('Running', 20)],
    [true, restore('Verifying', 0), restore('VolumesTooSmall', 0)],
  ])('%s (%#)', (wakes, before, after) => {
    expect(changesHealth(before, after, now.getTime())).toBe(wakes);
  });
});

test('a store that refuses its key gives its cure once, and the advice is no log', () => {
  const fails = (type: string, reason = 'StoreNotReady') =>
    since(30, condition(type, 'False', reason, 'correct the key'));
  const policies = [
    policyOf({ changes: {} }, { conditions: [...fails('Ready'), ...fails('ChangesArchived', 'StoreAway')] }),
  ];
  const cluster = clusterOf('c', {}, { ...formedStatus, conditions: [ready, ...fails('BackedUp')] });
  const { troubles } = clusterDetails(
    cluster,
    { runs: [snapshot('StoreNotReady', 30)], policies, stores: [] },
    now.getTime(),
  );
  expect(troubles.map(({ message, command }) => [message, command])).toEqual([
    ['correct the key', 'kubectl describe raftsnapshotstore s -n default'],
    ['the store takes no snapshots either', 'kubectl describe raftsnapshotstore s -n default'],
  ]);
});

describe('the command at the end of a message', () => {
  const line = 'kubectl annotate raftcluster c a=b';
  const conditions = [
    ready,
    condition('Progressing', 'False', 'Refused'),
    condition('Stalled', 'True', 'Refused', `to restore now: ${line}`),
  ];
  const advice = [{ condition: 'Progressing', words: 'to restore now', steps: [{ command: line }] }];

  test.each([
    ['is advised if the operator has recorded it', { advice }, 'to restore now:', line],
    [
      'stays in the message if the status has only commands',
      { commands: [line] },
      `to restore now: ${line}`,
      'kubectl edit raftcluster c -n default',
    ],
    [
      'stays text if a webhook or a store has written it',
      {},
      `to restore now: ${line}`,
      'kubectl edit raftcluster c -n default',
    ],
  ])('%s', (_, recorded, message, command) => {
    const cluster = clusterOf('c', {}, { ...formedStatus, conditions, ...recorded });
    const { troubles } = clusterDetails(cluster, { runs: [], policies: [], stores: [] }, now.getTime());
    expect(troubles[0]).toMatchObject({ message, command });
  });
});
