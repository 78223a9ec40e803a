/**
 * What a recovery says and does before anything is changed: each mistake and each obstacle gets words that say the next
 * step.
 */

import { describe, expect, test } from '@jest/globals';
import type { AnyCluster, QuorumLoss, RaftCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import type { RaftRecovery, RecoveryStep } from '../../../../src/api/recovery.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { formatDisarmed } from '../../../../src/base/lineage.ts';
import type { MemberStatus } from '../../../../src/engines/engine.ts';
import type { Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { LINEAGE } from '../../../../src/operator/resources/labels.ts';
import type { Archived } from '../../../../src/operator/resources/stores/archived-changes.ts';
import { findFurthest } from '../../../../src/operator/restores/recovery/changes-instead.ts';
import { planRecovery } from '../../../../src/operator/restores/recovery/recovery-plan.ts';
import type { RecoveryObserved } from '../../../../src/operator/restores/recovery/recovery-types.ts';
import type { ReplacedMember } from '../../../../src/operator/restores/replacement/replaced-members.ts';
import {
  clusterOf,
  condition,
  diskOf,
  formedStatus,
  memberPod,
  now,
  recoveryOf,
  viewsOf,
} from '../../resources/objects.ts';

const loss: QuorumLoss = {
  since: '2026-11-22T02:13:26Z',
  message: 'c-0 and c-2 do not answer',
  members: [
    { name: 'c-0', answers: false, lastSeen: '2026-11-22T02:13:26Z' },
    { name: 'c-1', answers: true, index: 900, hasAllUntil: '2026-11-22T02:13:22Z' },
    { name: 'c-2', answers: false, lastSeen: '2026-11-22T02:13:26Z' },
  ],
};
const lost: RaftClusterStatus = { ...formedStatus, size: 3, revision: 800, quorumLoss: loss };

/** A pod on a node that Kubernetes has given up: its containers are as they were. */
const cutOff = (ordinal: number): Live<Pod> => {
  const pod = memberPod('c', ordinal, { ready: false });
  const containerStatuses = [{ name: 'member', ready: true, state: { running: {} } }];
  return { ...pod, spec: { nodeName: `node-${ordinal}` }, status: { ...pod.status, containerStatuses } };
};
/** A pod whose process ended, and cannot start again. */
const ended = (ordinal: number, message: string): Live<Pod> => {
  const pod = memberPod('c', ordinal, { ready: false });
  const state = { waiting: { reason: 'CrashLoopBackOff' } };
  const lastState = { terminated: { exitCode: 1, message } };
  return { ...pod, status: { ...pod.status, containerStatuses: [{ name: 'member', state, lastState }] } };
};

const ago = (seconds: number) => timestamp(new Date(now.getTime() - seconds * 1000));
/** A pod whose process runs, and is not ready. */
const waiting = (ordinal: number, seconds = 600): Live<Pod> => {
  const pod = memberPod('c', ordinal, { ready: false });
  const containerStatuses = [{ name: 'member', ready: false, state: { running: { startedAt: ago(seconds) } } }];
  return { ...pod, status: { ...pod.status, containerStatuses } };
};

const answersOf = (ordinals: readonly number[], more: Partial<MemberStatus> = {}): Map<string, MemberStatus> => {
  const all = [...viewsOf('c')].map(([name, { status }]) => [name, { ...status!, ...more }] as const);
  return new Map(all.filter(([name]) => ordinals.includes(Number(name.slice(2)))));
};
const alone = answersOf([1], { leaderId: undefined } as never);

function look(more: Partial<RecoveryObserved> = {}, spec: Partial<RaftRecovery['spec']> = {}) {
  const observed: RecoveryObserved = {
    recovery: recoveryOf(spec),
    cluster: clusterOf('c', {}, lost),
    pods: [cutOff(0), memberPod('c', 1, { ready: false }), cutOff(2)],
    answers: alone,
    ...more,
  };
  const { actions } = planRecovery(observed, now);
  const status = actions.flatMap((action) => (action.kind === 'status' ? [action.status] : []))[0];
  const complete = status?.conditions?.find(({ type }) => type === 'Complete');
  return { kinds: actions.map(({ kind }) => kind), status, reason: complete?.reason, message: complete?.message ?? '' };
}

describe('members that refuse to leave the data of a failed restore', () => {
  const keeps = (ordinal: number) => ended(ordinal, `raftsman node: NODE_DATA_LOST: ${formatDisarmed(2)}`);

  test.each([
    ['are the survivors if they are most', keeps(2), ['c-0', 'c-2'], true],
    ['leave the recovery to another survivor if they are few', cutOff(2), ['c-1'], false],
  ])('%s', (_, third, survivors, isTold) => {
    const { reason, message, status } = look({ pods: [keeps(0), waiting(1), third] });
    expect([reason, status!.survivors!.map(({ member }) => member)]).toEqual(['NeedsAcknowledgement', survivors]);
    expect(message.includes('keep the data of a failed restore')).toBe(isTold);
  });

  test('are the only ones that the recovery chooses from', () => {
    const operation = {
      type: 'Restore',
      holder: `RaftRecovery/${recoveryOf({}).metadata.name}`,
      since: ago(1),
    } as const;
    const seen = {
      pods: [keeps(0), waiting(1), keeps(2)],
      cluster: clusterOf('c', {}, { ...lost, lineage: 4, operation }),
      replaced: { members: [], pollingMs: 0, takesWrites: false },
    };
    const { status } = look(seen, { acknowledge: look(seen).status!.acknowledge });
    expect(status!.replacement).toMatchObject({ before: { lineage: 2 }, lineage: { members: ['c-0', 'c-2'] } });
  });
});

describe('archived changes', () => {
  const stored = { storeName: 's', revision: 9, safeUntil: '2026-11-22T02:13:24Z' };
  const source = 'spec: {source: {moment: {clusterName: c, storeName: s, revision: 9}}}';

  test('that go beyond the survivor are offered, and the value to acknowledge stays', () => {
    const { status, message } = look({ changes: stored });
    expect(status).toMatchObject({ archivedChanges: stored, acknowledge: look().status!.acknowledge });
    expect(message).toContain(
      `A restore may lose less: RaftSnapshotStore "s" has the cluster's changes up to revision 9, with all writes until 2026-11-22T02:13:24Z, and c-1 has revision 7. For that, create a RaftRestore with ${source}`,
    );
  });

  test.each([
    ['the survivor has that revision', { revision: 7 }, alone, false],
    ['the survivor has a lower one', { revision: 8, safeUntil: '2026-11-22T02:00:00Z' }, alone, true],
    ['a silent survivor is known to have later writes', { safeUntil: '2026-11-22T02:13:00Z' }, new Map(), false],
    ['a silent survivor is not', {}, new Map(), true],
  ])('are offered or not if %s', (_, changes, answers, isOffered) => {
    const { status, message } = look({ changes: { ...stored, ...changes }, answers });
    expect([status?.state, status?.archivedChanges !== undefined, message.includes('may lose less')]).toEqual([
      'NeedsAcknowledgement',
      isOffered,
      isOffered,
    ]);
  });

  test('are the way out if no member has data', () => {
    const members = loss.members.map(({ name }) => ({ name, answers: false }));
    const cluster = clusterOf('c', {}, { ...lost, quorumLoss: { ...loss, members } });
    const { reason, message } = look({ cluster, pods: [], answers: new Map(), changes: stored });
    expect(reason).toBe('NoSurvivor');
    expect(message).toContain(source);
  });

  const archived = { storeName: 's', policies: ['p'], everySeconds: 10, atRiskSeconds: 3, clusterId: 'cafe' };
  const usable = { ...archived, archivedRevision: 9, anyMomentSince: '2026-11-21T00:00:00Z' };
  test.each<[string, readonly Archived[], string | undefined]>([
    ['the store with the highest revision', [usable, { ...usable, storeName: 't', archivedRevision: 10 }], 't'],
    ['none of another lineage', [{ ...usable, clusterId: 'beef' }], undefined],
    ['none without a snapshot to build on', [{ ...archived, archivedRevision: 9 }], undefined],
    ['none behind a gap', [{ ...usable, report: { needsSnapshotAfter: 8 } as never }], undefined],
  ])('count from %s', (_, stores, storeName) => {
    const cluster = clusterOf('c', {}, { ...lost, clusterId: 'cafe' }) as RaftCluster;
    expect(findFurthest(cluster, stores)?.storeName).toBe(storeName);
  });
});

describe('a cluster that has lost a majority', () => {
  const { status, message, kinds } = look();
  const acknowledge = status!.acknowledge!;

  test('is not touched. The status says what is left, what may be lost, and which line accepts that', () => {
    expect(kinds).toEqual(['status', 'event']);
    expect(status).toMatchObject({
      state: 'NeedsAcknowledgement',
      best: 'c-1',
      mayLose: 'writes of 4 s',
      acknowledge: expect.stringMatching(/^lose-4s-[0-9a-f]{6}$/),
      survivors: [{ member: 'c-1', index: 900, revision: 7 }],
      others: [
        { member: 'c-0', stopped: 'Unproven', node: 'node-0' },
        { member: 'c-2', stopped: 'Unproven', node: 'node-2' },
      ],
    });
    expect(message).toContain(
      'c-1 has all that was acknowledged before 02:13:22 UTC. Writes from then to 02:13:26 may be lost',
    );
    expect(message).toContain('c-0 may still run on node node-0, and c-2 may still run on node node-2');
    expect(message).toContain(
      `kubectl patch raftrecovery y --namespace default --type merge -p '{"spec":{"acknowledge":"${acknowledge}"}}'`,
    );
  });

  test('is locked once the very value is accepted, and no other', () => {
    expect(look({}, { acknowledge }).kinds).toEqual(['lock']);
    const old = look({}, { acknowledge: 'lose-4s-000000' });
    expect([old.kinds, old.status?.acknowledge]).toEqual([['status', 'event'], acknowledge]);
    expect(old.message).toContain('spec.acknowledge is "lose-4s-000000", which stands for other facts than these');
  });

  const [first, second, third] = loss.members as [QuorumLoss['members'][0], QuorumLoss['members'][0], never];
  test.each<[string, Partial<RecoveryObserved>]>([
    [
      'the member that is left has more',
      {
        cluster: clusterOf(
          'c',
          {},
          { ...lost, quorumLoss: { ...loss, members: [first, { ...second, index: 901 }, third] } },
        ),
      },
    ],
    [
      'the majority was lost at another time',
      { cluster: clusterOf('c', {}, { ...lost, quorumLoss: { ...loss, since: '2026-11-22T02:13:40Z' } }) },
    ],
    [
      'a member is proven to have ended',
      {
        pods: [cutOff(0), ended(2, 'no data')],
        cluster: clusterOf('c', {}, { ...lost, members: [{ name: 'c-2', ready: false, state: 'Lost' }] }),
      },
    ],
    ['it is another cluster of that name', { cluster: clusterOf('c', {}, lost, { uid: 'another' }) }],
  ])('gets another value when %s', (_, more) => {
    expect(look(more).status?.acknowledge).toMatch(/^lose-/);
    expect(look(more).status?.acknowledge).not.toBe(acknowledge);
    expect(look(more, { acknowledge }).kinds).not.toContain('lock');
  });

  test('may lose an unknown amount if the operator has started since', () => {
    const members = loss.members.map(({ name, answers }) => ({ name, answers }));
    const { status } = look({ cluster: clusterOf('c', {}, { ...lost, quorumLoss: { message: 'x', members } }) });
    expect(status).toMatchObject({ mayLose: 'unknown', acknowledge: expect.stringMatching(/^lose-unknown-/) });
  });
});

const others = { ...loss, members: loss.members.map((one) => ({ ...one, answers: false })) };
const snapshot = { name: 'nightly', time: '2026-11-22T01:00:00Z' };
const held = { type: 'Restore', holder: 'RaftRestore/r', since: '2026-11-22T02:13:00Z' } as const;

describe('a member on a dead node is no survivor, and may still run, although the last report of its kubelet says that', () => {
  const unready = memberPod('c', 0, { ready: false });
  const containerStatuses = [{ name: 'member', ready: false, state: { running: {} } }];

  test.each<[string, Live<Pod>]>([
    ['it waits for the others', { ...unready, status: { ...unready.status, containerStatuses } }],
    ['it has crashed', ended(0, 'out of memory')],
  ])('%s', (_, pod) => {
    const pods = [{ ...pod, spec: { nodeName: 'node-0' } }, memberPod('c', 1, { ready: false }), cutOff(2)];
    expect(look({ pods }).reason).toBe('MembersStarting');
    const { status, message } = look({ pods, unreachable: new Set(['c-0', 'c-2']) });
    expect(status).toMatchObject({ state: 'NeedsAcknowledgement', survivors: [{ member: 'c-1' }] });
    expect(message).toContain('c-0 may still run on node node-0, and c-2 may still run on node node-2');
  });
});

test('a member on a dead node may still run, although its first start once came too early', () => {
  const lastState = { terminated: { exitCode: 1, message: 'raftsman node: NODE_DATA_LOST: its disk is empty' } };
  const pod = cutOff(0);
  const containerStatuses = [{ ...pod.status!.containerStatuses![0]!, lastState }];
  const pods = [{ ...pod, status: { ...pod.status, containerStatuses } }, cutOff(2)];
  expect(look({ pods }).message).toContain('c-0 may still run on node node-0');
});

describe('nothing is changed, and the message says the next step, if', () => {
  test.each<[string, Partial<RecoveryObserved>, string, string]>([
    ['a majority serves', { answers: answersOf([0, 1]) }, 'NotNeeded', 'there is nothing to recover'],
    [
      'the others run, and only the operator cannot reach them',
      { pods: [memberPod('c', 0), memberPod('c', 2)] },
      'MembersUnseen',
      'check NetworkPolicies and certificates',
    ],
    [
      'enough members are only starting',
      { pods: [ended(0, 'out of memory')] },
      'MembersStarting',
      'kubectl describe raftcluster c says what they wait for',
    ],
    [
      'no member has its data',
      {
        cluster: clusterOf('c', {}, { ...lost, quorumLoss: others, lastSnapshot: snapshot }),
        answers: new Map(),
        pods: [],
      },
      'NoSurvivor',
      'Its newest backup is RaftSnapshot "nightly" of 2026-11-22T01:00:00Z: create a RaftRestore',
    ],
    [
      'there is no such cluster',
      { cluster: undefined, others: [clusterOf('cc')] },
      'ClusterNotFound',
      'did you mean "cc"?',
    ],
    [
      'a restore is in progress',
      { cluster: clusterOf('c', {}, { ...lost, operation: held }) },
      'WaitingForOperation',
      'RaftRestore/r is in progress for RaftCluster "c": the recovery goes on after that',
    ],
    [
      'another recovery was faster',
      { cluster: clusterOf('c', {}, { ...lost, operation: { ...held, holder: 'RaftRecovery/x' } }) },
      'WaitingForOperation',
      'if it is still needed',
    ],
    ['the cluster is paused', { cluster: clusterOf('c', { paused: true }, lost) }, 'ClusterPaused', 'set spec.paused'],
    [
      'the cluster hibernates',
      { cluster: clusterOf('c', { replicas: 0 }, lost) },
      'ClusterHibernated',
      'spec.replicas',
    ],
    ['the cluster never served', { cluster: clusterOf('c', {}, {}) }, 'ClusterNotReady', 'has never served'],
    [
      'the operator does not run the cluster',
      { cluster: { ...clusterOf('c'), spec: { external: {} } } as unknown as Live<AnyCluster> },
      'ClusterIsExternal',
      'create a RaftRestore with spec.source.moment.last and spec.target.newCluster',
    ],
    [
      'the cluster is a Vault',
      { cluster: { ...clusterOf('c'), spec: { external: { engine: 'Vault' } } } as unknown as Live<AnyCluster> },
      'ClusterIsExternal',
      'Start a new Vault, and restore the newest snapshot into it: create a RaftRestore with spec.target.cluster',
    ],
  ])('%s', (_, more, reason, words) => {
    const { kinds, status, ...said } = look(more);
    expect(kinds).toEqual(['status', 'event']);
    expect(said.reason).toBe(reason);
    expect(said.message).toContain(words);
    expect(status?.acknowledge).toBeUndefined();
  });

  test('the members have only just been asked: their last answers may be older than the loss', () => {
    const { metadata, ...rest } = recoveryOf();
    const recovery = { ...rest, metadata: { ...metadata, creationTimestamp: '2026-11-22T02:13:55Z' } };
    expect(look({ recovery, answers: answersOf([0, 1]) }).reason).toBe('Looking');
  });

  test.each([
    [200, 'Looking'],
    [301, 'Rejected'],
  ])('the cluster has recorded no loss after %i seconds: %s', (seconds, reason) => {
    const { metadata, ...rest } = recoveryOf({}, { conditions: [condition('Complete', 'False', 'Looking')] });
    const recovery = { ...rest, metadata: { ...metadata, creationTimestamp: ago(seconds) } };
    expect(look({ recovery, cluster: clusterOf('c', {}, { ...formedStatus, conditions: [] }) }).reason).toBe(reason);
  });

  test('the majority comes back while the loss is being accepted: the lock is released', () => {
    const operation = { ...held, holder: 'RaftRecovery/y' };
    const { kinds, status } = look({
      cluster: clusterOf('c', {}, { ...formedStatus, operation }),
      answers: answersOf([0, 1]),
    });
    expect([kinds, status?.state]).toEqual([['status', 'event', 'lock'], 'NotNeeded']);
  });
});

test.each([
  ['at the revision that it was told, and has other data: clients are kept out', 0, 'DataDiffer'],
  ['at a higher revision, since its log had more than it had applied: clients are let in', 2, 'Opening'],
])('the survivor begins %s', (_, more, reason) => {
  const since = '2026-11-22T02:13:50Z';
  const lineage = { number: 2, revision: 1_000_000_007, members: ['c-1'], origin: { survivor: 'c-1' } };
  const replacement = { step: 'Renewing', since, lineage, before: { lineage: 1, revision: 7, hash: 'old' } } as const;
  const recovery = recoveryOf({}, { state: 'Renewing', startTime: since, best: 'c-1', replacement });
  const cluster = clusterOf('c', {}, { ...lost, operation: { ...held, holder: 'RaftRecovery/y' } });
  const alone = { memberId: '1a', isShut: true, voters: 1, listed: 1, hasLeader: true };
  const status = { ...alone, revision: lineage.revision + more };
  const members = [{ name: 'c-1', lineage: 2, status, data: { content: 'new' } }];
  expect(look({ recovery, cluster, replaced: { members, pollingMs: 0, takesWrites: false } }).reason).toBe(reason);
});

test('a disk without room for the new data is named, with what to do', () => {
  const lineage = { number: 2, members: ['c-1'], origin: { survivor: 'c-1' } };
  const replacement = {
    step: 'Renewing',
    since: '2026-11-22T02:13:50Z',
    lineage,
    before: { lineage: 1, revision: 7 },
  } as const;
  const recovery = recoveryOf({}, { state: 'Renewing', startTime: '2026-11-22T02:13:50Z', best: 'c-1', replacement });
  const operation = { ...held, holder: 'RaftRecovery/y' };
  const pods = [ended(1, 'ENOSPC: no space left on device, write')];
  const { message } = look({ recovery, pods, cluster: clusterOf('c', {}, { ...lost, operation }) });
  expect(message).toContain(
    'make it larger (kubectl edit pvc data-c-1), set spec.storage.size of the RaftCluster to the same size, and the recovery goes on',
  );
  const { status } = look({
    recovery: recoveryOf({}, { ...recovery.status, replacement: { ...replacement, since: ago(600), attempts: 1 } }),
    pods,
    cluster: clusterOf('c', {}, { ...lost, operation }),
    replaced: { members: [], pollingMs: 600_000, takesWrites: false },
  });
  expect(status?.replacement?.failure).toMatch(/make it larger \(kubectl edit pvc data-c-1\).* the same size$/);
});

describe('a recovery that cannot go on', () => {
  const before = { lineage: 1, revision: 7 };
  const choosing = { step: 'Choosing', before, lineage: { number: 2, origin: { logEnd: true } } } as const;
  const alone = { before, lineage: { number: 3, members: ['c-1'], origin: { survivor: 'c-1' } } };
  const planAfter = (
    minutes: number,
    step: Omit<RecoveryStep, 'since'>,
    members: readonly ReplacedMember[] = [],
    sizeBytes = 0,
  ) => {
    const since = timestamp(new Date(now.getTime() - minutes * 60_000));
    const survivors = [{ member: 'c-1' }];
    const recovery = recoveryOf({}, { state: step.step, startTime: since, survivors, replacement: { ...step, since } });
    const cluster = clusterOf(
      'c',
      {},
      { ...lost, sizeBytes, lineage: step.lineage?.number, operation: { ...held, holder: 'RaftRecovery/y' } },
    );
    return look({ recovery, cluster, replaced: { members, pollingMs: minutes * 60_000, takesWrites: false } });
  };

  test('starts the untouched folders if no member has data for ten minutes, and then releases the lock', () => {
    expect(planAfter(9, choosing).reason).toBe('NoSurvivor');
    const { replacement } = planAfter(10, choosing).status!;
    expect(replacement?.lineage).toEqual({ number: 3, origin: { untouched: 1 } });
    expect(planAfter(1, replacement!)).toMatchObject({ kinds: ['status', 'event', 'lock'], reason: 'Failed' });
  });

  test('gives a survivor with 5 GiB of data 35 minutes', () => {
    const choosesAgain = (minutes: number) =>
      planAfter(minutes, { step: 'Renewing', ...alone }, [], 5 * 2 ** 30).status?.replacement?.step === 'Choosing';
    expect([34, 35].map(choosesAgain)).toEqual([false, true]);
  });

  test('chooses again once, and then leaves the members to another recovery', () => {
    expect(planAfter(10, { step: 'Renewing', ...alone }).status?.replacement).toMatchObject({
      step: 'Choosing',
      attempts: 1,
    });
    const { replacement } = planAfter(10, { step: 'Renewing', ...alone, attempts: 1 }).status!;
    expect(planAfter(1, replacement!)).toMatchObject({
      reason: 'Failed',
      message: expect.stringContaining('No member starts until you create another RaftRecovery'),
    });
  });

  test('ends if its survivor does not let clients in', () => {
    expect(planAfter(1, { step: 'Opening', ...alone }).reason).toBe('Opening');
    expect(planAfter(2, { step: 'Opening', ...alone })).toMatchObject({
      kinds: ['status', 'event', 'lock'],
      reason: 'Failed',
    });
    const status = { memberId: '1a', revision: 9, isShut: false, voters: 1, listed: 1, hasLeader: true, isFull: true };
    expect(planAfter(0, { step: 'Opening', ...alone }, [{ name: 'c-1', lineage: 3, status }]).message).toContain(
      'create a RaftCompaction',
    );
  });

  test('is followed by one that does not wait for a majority that only says where its logs end', () => {
    const words = 'LOG_ENDS: the last entry of lineage 1 has term 2 and index 900';
    const pods = [0, 1, 2].map((ordinal) => ended(ordinal, words));
    expect(look({ pods, answers: new Map() }).reason).toBe('NeedsAcknowledgement');
  });
});

const silent = { cluster: clusterOf('c', {}, { ...lost, quorumLoss: others }), answers: new Map() };
const noData = 'LOG_DAMAGED: /var/lib/raftsman/member is damaged at byte 0: it holds no data';

describe('members that seem to be a majority, and elect no leader,', () => {
  const lookAfter = (seconds: number, more: Partial<RecoveryObserved> = {}) => {
    const { metadata, ...rest } = recoveryOf();
    const recovery = { ...rest, metadata: { ...metadata, creationTimestamp: ago(seconds) } };
    return look({ ...silent, recovery, pods: [waiting(1), waiting(2)], ...more });
  };

  test('get five minutes, since one may be a learner', () => {
    expect(lookAfter(299).reason).toBe('MembersStarting');
    expect(lookAfter(300)).toMatchObject({
      reason: 'NeedsAcknowledgement',
      message: expect.stringContaining('one may be a learner'),
    });
  });

  test.each([
    ['a member tells that they vote', { answers: alone }],
    ['no member is missing', { pods: [waiting(0), waiting(1), waiting(2)] }],
  ])('get any time if %s', (_, more) => {
    expect(lookAfter(3_600, more).reason).toBe('MembersStarting');
  });

  describe('while two of them crash, and do not say whether they have data,', () => {
    const crashing = (isMarked: boolean) => ({
      cluster: clusterOf('c', {}, lost),
      answers: alone,
      pods: [
        ended(0, 'raftsman node: NODE_FLAG_INVALID: x'),
        waiting(1),
        ended(2, 'raftsman node: NODE_FLAG_INVALID: x'),
      ],
      disks: [0, 1, 2].map((ordinal) => diskOf('c', ordinal, 'token', isMarked || ordinal === 1)),
    });

    test('get five minutes on claims without a mark, and are taken neither to have data nor to be empty', () => {
      const { reason, message } = lookAfter(299, crashing(false));
      expect(reason).toBe('MembersStarting');
      expect(message).toContain('c-0 and c-2 may have no data');
      expect(message).not.toContain('still have their data');
      expect(lookAfter(300, crashing(false)).status).toMatchObject({
        state: 'NeedsAcknowledgement',
        survivors: [{ member: 'c-0' }, { member: 'c-1' }, { member: 'c-2' }],
        others: [],
      });
    });

    test('get any time on claims that they have served from', () => {
      expect(lookAfter(3_600, crashing(true)).message).toContain('still have their data');
    });
  });

  describe('if that is the only member,', () => {
    const quorumLoss = { message: 'c-0 does not answer', members: [{ name: 'c-0', answers: false }] };
    const cluster = clusterOf('c', { replicas: 1 }, { ...lost, size: 1, quorumLoss });

    test('get five minutes while it runs, since its data may list members that a rollback has taken away', () => {
      expect(lookAfter(299, { cluster, pods: [waiting(0)] }).reason).toBe('MembersStarting');
      expect(lookAfter(300, { cluster, pods: [waiting(0)] })).toMatchObject({
        status: { state: 'NeedsAcknowledgement', mayLose: 'unknown' },
        message: expect.stringContaining('if Kubernetes was rolled back'),
      });
    });

    test('get any time while it crashes', () => {
      expect(lookAfter(3_600, { cluster, pods: [ended(0, 'out of memory')] }).reason).toBe('MembersStarting');
    });
  });
});

describe('a member that does not answer', () => {
  test('on a new claim is no survivor until it would have ended without data, and is not said to have what it had', () => {
    const members = others.members.map((one) => ({ ...one, lastSeen: ago(200) }));
    const cluster = clusterOf('c', {}, { ...lost, quorumLoss: { ...loss, members } });
    const disks = [diskOf('c', 1, 'token', false, { creationTimestamp: ago(100) })];
    const lookAfter = (seconds: number) => look({ ...silent, cluster, disks, pods: [waiting(1, seconds)] });
    expect(lookAfter(60)).toMatchObject({ reason: 'MembersStarting', status: { survivors: [] } });
    expect(lookAfter(90).status).toMatchObject({ best: 'c-1', mayLose: 'unknown' });
  });

  test('is no survivor if it has told an earlier recovery that its disk is empty', () => {
    expect(look({ ...silent, pods: [ended(1, noData)] }).reason).toBe('NoSurvivor');
  });

  test('says where its log ends before the cluster goes on with it', () => {
    const cluster = clusterOf(
      'c',
      {},
      { ...lost, quorumLoss: others, operation: { ...held, holder: 'RaftRecovery/y' } },
    );
    const seen = {
      ...silent,
      cluster,
      pods: [waiting(1)],
      replaced: { members: [], pollingMs: 0, takesWrites: false },
    };
    expect(look(seen, { acknowledge: look(seen).status!.acknowledge }).reason).toBe('Choosing');
  });
});

describe('data of an earlier lineage', () => {
  const logEnd = (lineage: number) => `LOG_ENDS: the last entry of lineage ${lineage} has term 3 and index 6`;
  const choose = (more: RaftClusterStatus, acknowledge = 'lose-4s-000000', second = noData, seconds = 60) => {
    const since = ago(seconds);
    const lineage = { number: 4, origin: { logEnd: true } };
    const replacement = { step: 'Choosing', since, lineage, before: { lineage: 3, revision: 800 } } as const;
    const survivors = ['c-0', 'c-1'].map((member) => ({ member, hasAllUntil: ago(38) }));
    return look({
      recovery: recoveryOf({ acknowledge }, { startTime: since, lostAt: loss.since, survivors, replacement }),
      cluster: clusterOf('c', {}, { ...lost, lineage: 4, operation: { ...held, holder: 'RaftRecovery/y' }, ...more }),
      pods: [ended(0, logEnd(2)), ended(1, second)].map((pod) => ({
        ...pod,
        metadata: { ...pod.metadata, annotations: { [LINEAGE]: '4' } },
      })),
    });
  };
  const first = { lineage: 1, revision: 16, since: ago(900), record: 'RaftRestore/r' };
  const restored = { name: 'r', uid: 'r', time: ago(800), source: 'x', lineage: 2, from: { lineage: 1, revision: 16 } };

  test.each<[string, RaftClusterStatus, object]>([
    ['those from before a restore that failed', { keptAside: [first] }, { aside: 1, until: 16 }],
    ['those of a restore that succeeded', { keptAside: [first], pastRestores: [restored] }, { survivor: 'c-0' }],
    ['those that clients wrote to', { keptAside: [first, { ...first, lineage: 2 }] }, { survivor: 'c-0' }],
    ['those of a recovery', { keptAside: [{ ...first, record: 'RaftRecovery/x' }] }, { survivor: 'c-0' }],
  ])('are used once an unknown loss is accepted: %s', (_, more, origin) => {
    const { status, message } = choose(more);
    expect(status).toMatchObject({ state: 'NeedsAcknowledgement', best: 'c-0', mayLose: 'unknown' });
    expect(message).toContain('the disk of c-1 is empty. c-0 has only');
    const { lineage } = choose(more, status!.acknowledge).status!.replacement!;
    expect(lineage).toMatchObject({ number: 5, members: ['c-0'], origin });
    expect(lineage?.revision).toBeGreaterThan(800);
  });

  test('are offered after a minute, and until the deadline of the step', () => {
    expect(choose({}, undefined, noData, 59).reason).toBe('Choosing');
    expect(choose({}, undefined, noData, 600).status?.replacement?.failure).toContain('no user has accepted these');
  });

  test('are not used if a member has those of the present one', () => {
    const { status } = choose({}, choose({}).status!.acknowledge, logEnd(3));
    expect(status).toMatchObject({ best: 'c-1', survivors: [{ member: 'c-1' }] });
  });
});

test('a recovery does not wait for a compaction, which cannot go on without a majority', () => {
  const operation = { type: 'Compaction', holder: 'RaftCompaction/x', since: '2026-11-22T02:13:00Z' } as const;
  expect(look({ cluster: clusterOf('c', {}, { ...lost, operation }) }).reason).toBe('NeedsAcknowledgement');
});

describe('members whose pods a quota refuses', () => {
  const message = 'Kubernetes does not create its pod: exceeded quota: few';
  const members = ['c-0', 'c-1', 'c-2'].map(
    (name) => ({ name, ready: false, obstacle: 'PodRefused', message }) as const,
  );
  const disks = (isMarked: boolean) => [0, 1, 2].map((ordinal) => diskOf('c', ordinal, 'token', isMarked));
  const two = {
    cluster: clusterOf('c', {}, { ...lost, members: members.toSpliced(1, 1) }),
    pods: [memberPod('c', 1, { ready: false })],
  };
  const quorumLoss = { ...loss, members: members.map(({ name }) => ({ name, answers: false })) };
  const all = { cluster: clusterOf('c', {}, { ...lost, members, quorumLoss }), pods: [], answers: new Map() };

  test.each([
    ['two', two],
    ['all', all],
  ])('%s of them: with whole disks the recovery names the quota, and offers no loss', (_, seen) => {
    const { reason, message, status } = look({ ...seen, disks: disks(true) });
    expect([reason, status?.acknowledge]).toEqual(['PodsRefused', undefined]);
    expect(message).toContain('exceeded quota: few');
    expect(message).not.toMatch(/switch|has its data any more/);
  });

  test('with new, empty claims the recovery asks, and says that the pods do not start', () => {
    const { reason, message } = look({ ...two, disks: disks(false) });
    expect(reason).toBe('NeedsAcknowledgement');
    expect(message).toContain('Kubernetes cannot start c-0 and c-2');
  });
});

describe('diverged members', () => {
  const stops = (ordinal: number) => ended(ordinal, 'raftsman node: NODE_DATA_DIVERGED: other entries');
  const lossWith = (...diverged: string[]): RaftClusterStatus => {
    const members = loss.members.map((member) =>
      diverged.includes(member.name) ? { name: member.name, answers: false, diverged: true } : member,
    );
    return { ...lost, quorumLoss: { ...loss, members } };
  };

  test.each([
    ['make no majority with a sound one', ['c-2'], [cutOff(0), waiting(1), stops(2)], ['c-1']],
    ['make none of their own', ['c-0', 'c-2'], [stops(0), waiting(1), stops(2)], ['c-1']],
    ['are the last resort', ['c-1'], [cutOff(0), stops(1), cutOff(2)], ['c-1']],
    ['are that even if they are most', ['c-1', 'c-2'], [cutOff(0), stops(1), stops(2)], ['c-1', 'c-2']],
  ])('%s', (_, diverged, pods, survivors) => {
    const isLastResort = diverged.includes('c-1');
    const cluster = clusterOf('c', {}, lossWith(...diverged));
    const { reason, message, status } = look({ cluster, pods, answers: isLastResort ? new Map() : alone });
    expect([reason, status!.survivors!.map(({ member }) => member)]).toEqual(['NeedsAcknowledgement', survivors]);
    expect(message.includes('c-1 has diverged')).toBe(isLastResort);
  });

  const choose = (soundWords: string) => {
    const lineage = { number: 2, origin: { logEnd: true } };
    const replacement = { step: 'Choosing', since: ago(5), lineage, before: { lineage: 1, revision: 800 } } as const;
    const pods = [ended(1, soundWords), ended(2, 'LOG_ENDS: the last entry of lineage 1 has term 9 and index 999')];
    return look({
      recovery: recoveryOf({}, { startTime: ago(5), survivors: [{ member: 'c-1' }], replacement }),
      cluster: clusterOf('c', {}, { ...lossWith('c-2'), lineage: 2, operation: { ...held, holder: 'RaftRecovery/y' } }),
      pods: pods.map((pod) => ({ ...pod, metadata: { ...pod.metadata, annotations: { [LINEAGE]: '2' } } })),
    }).status;
  };

  test('are not chosen for their longer logs, and never without a question', () => {
    const sound = 'LOG_ENDS: the last entry of lineage 1 has term 3 and index 6';
    expect(choose(sound)).toMatchObject({ state: 'Renewing', best: 'c-1' });
    expect(choose(noData)).toMatchObject({ state: 'NeedsAcknowledgement', best: 'c-2' });
  });
});

test('a recovery restarts no survivor whose claim is being deleted', () => {
  const disks = [diskOf('c', 1, 'token', true, { deletionTimestamp: ago(5) })];
  expect(look({ disks }, { acknowledge: look().status!.acknowledge })).toMatchObject({ reason: 'ClaimDeleted' });
});
