/** Each step of a restore in place ends, and leaves a cluster that serves or says what to do. */

import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { Replacement } from '../../../../src/api/restore.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { formatDisarmed, notShutWords, parseAlarmVerdict, pickRules } from '../../../../src/base/lineage.ts';
import { restoreDeadlines } from '../../../../src/operator/resources/replacement/deadlines.ts';
import { decodeRestoreState, type RestoreStep } from '../../../../src/operator/resources/replacement/restore-state.ts';
import type { ReplacedMember } from '../../../../src/operator/restores/replacement/replaced-members.ts';
import type { AnyRestoreObserved } from '../../../../src/operator/restores/restore-plan.ts';
import { planRestore } from '../../../../src/operator/restores/restore-plan.ts';
import { clusterOf, condition, formedStatus, now, recoveryOf, restoreOf, settings } from '../../resources/objects.ts';

const names = ['c-0', 'c-1', 'c-2'];
const before = { lineage: 1, revision: 90, members: names };
const restored = { number: 2, revision: 1_000_000_041, members: names, origin: { aside: 1, until: 41 } };
const returned = { number: 3, revision: 2_000_000_090, members: names, origin: { aside: 1, until: 90 } };
const revived = { number: 4, origin: { untouched: 1 } };
const failure = 'it broke';
const at = {
  Shutting: { step: 'Shutting' },
  Replacing: { step: 'Replacing', before, lineage: restored },
  Comparing: { step: 'Comparing', before, lineage: restored },
  Returning: { step: 'Returning', before, lineage: returned, failure },
  Rechecking: { step: 'Comparing', before, lineage: returned, failure },
  Reviving: { step: 'Returning', before, lineage: revived, failure },
  Opening: { step: 'Opening', before, lineage: restored },
} satisfies Record<RestoreStep, Omit<Replacement, 'since'>>;

const answer = { memberId: 'a', revision: restored.revision, isShut: true, voters: 3, listed: 3, hasLeader: true };
const clients = { total: 1, ready: 1, listed: [{ namespace: 'shop', name: 'vault' }] };
const runs = { status: answer, data: { hash: 7 } };
const crashes = { hasCrashed: true, obstacle: 'no space left on device' };

interface Look extends Partial<AnyRestoreObserved> {
  readonly seconds?: number;
  readonly members?: readonly Partial<ReplacedMember>[];
  readonly spec?: object;
  readonly metadata?: object;
  readonly reason?: string;
  readonly takesWrites?: boolean;
  readonly compared?: number;
  readonly sizeBytes?: number;
  readonly recorded?: Partial<Replacement>;
  readonly recordsHash?: number;
}

/** The next status of a restore that has been in this step for some seconds. By default no member answers. */
function planAfter(step: RestoreStep, look: Look = {}) {
  const {
    seconds = 1,
    members = [],
    spec = {},
    metadata,
    reason = at[step].step,
    takesWrites = false,
    compared,
    sizeBytes,
    recorded,
    recordsHash,
    ...more
  } = look;
  const replacement: Replacement = {
    ...at[step],
    compared,
    ...recorded,
    since: timestamp(new Date(now.getTime() - seconds * 1000)),
  };
  const conditions = [condition('Verified', 'True', 'Found'), condition('Complete', 'False', reason)];
  const made = restoreOf({ snapshotName: 'n' }, { conditions, archive: { revision: 41, recordsHash }, replacement });
  const restore = {
    ...made,
    metadata: { ...made.metadata, ...metadata },
    spec: { ...made.spec, target: { cluster: { name: 'c' } } },
  };
  const lineage = replacement.lineage?.number;
  const operation = { type: 'Restore', holder: 'RaftRestore/r', since: replacement.since } as const;
  const replaced = {
    members: names.map((name, ordinal) => ({
      name,
      lineage: lineage ?? 1,
      alarmVerdict: parseAlarmVerdict(members[ordinal]?.obstacle),
      ...members[ordinal],
    })),
    pollingMs: seconds * 1000,
    takesWrites,
  };
  const target = clusterOf('c', spec, { ...formedStatus, lineage, operation, sizeBytes, clients });
  const observed = {
    restore,
    target,
    replaced,
    jobs: [],
    pods: [],
    disks: [],
    inherited: [],
    fingerprints: new Map(),
    settings,
    ...more,
  };
  const status = planRestore(observed, now).actions.find((action) => action.kind === 'status')!.status;
  const complete = findCondition(status.conditions, 'Complete')!;
  // A new step names its state, and that is the state which 0.11.0 would find without the name.
  if (status.replacement!.since !== replacement.since)
    expect(status.replacement!.state).toBe(decodeRestoreState({ ...status.replacement!, state: undefined }).kind);
  return {
    ...status.replacement!,
    next: status.completionTime ? complete.reason : decodeRestoreState(status.replacement!).step,
    said: complete,
  };
}

test.each(Object.entries(restoreDeadlines))('%s takes its exit after its deadline', (step, { deadlineMs, exit }) => {
  expect(planAfter(step as RestoreStep, { seconds: 20 }).next).toBe(step);
  expect(planAfter(step as RestoreStep, { seconds: deadlineMs / 1000 }).next).toBe(exit);
});

test.each([
  ['Replacing', 35],
  ['Comparing', 35],
  ['Reviving', 27],
  ['Opening', 2],
] as const)('with 5 GiB of data, %s may take %i minutes', (step, minutes) => {
  const sizeBytes = 5 * 2 ** 30;
  expect(planAfter(step, { sizeBytes, seconds: minutes * 60 - 2 }).next).toBe(step);
  expect(planAfter(step, { sizeBytes, seconds: minutes * 60 }).next).toBe(restoreDeadlines[step].exit);
});

test('members that crash end each attempt at once, with their last words', () => {
  const members = [runs, crashes, crashes];
  expect(planAfter('Replacing', { members })).toMatchObject({
    next: 'Returning',
    failure: 'c-1, c-2 did not start: no space left on device',
  });
  expect(planAfter('Returning', { members })).toMatchObject({ next: 'Reviving', failure, lineage: revived });
  expect(planAfter('Replacing', { members: [runs, runs, crashes] }).next).toBe('Comparing');
});

describe('a dead node', () => {
  const dead = { isSilent: true, node: 'n2' };
  /** It has told its hash, which is asked for only once. */
  const died = { ...dead, data: runs.data };

  test.each(['Replacing', 'Comparing'] as const)('%s counts no member that has stopped answering', (step) =>
    expect(planAfter(step, { seconds: 90, members: [runs, { data: runs.data }, {}] }).next).toBe(step),
  );

  test('a majority goes on without its member', () =>
    expect(planAfter('Replacing', { members: [runs, runs, died] }).next).toBe('Comparing'));

  test('without a majority the old data return at once, and do not wait for its member', () =>
    expect(planAfter('Replacing', { members: [runs, crashes, died] })).toMatchObject({
      next: 'Returning',
      failure: expect.stringContaining('c-2 is on node n2, which does not answer'),
      lineage: { members: ['c-0', 'c-1'] },
    }));
});

describe.each(['end', 'answer'] as const)('a pod that does not %s, without a mark of Kubernetes,', (what) => {
  const slow = (seconds: number) => ({ node: 'n2', overdue: { what, ms: seconds * 1000 } });
  const words = expect.stringMatching(
    `the pod of c-\\d does not ${what} on node n2. If "kubectl get node n2" shows Ready, wait. Only if it stays NotReady`,
  );

  test.each(['Replacing', 'Comparing', 'Reviving'] as const)('is named in %s, and waited for', (step) =>
    expect(planAfter(step, { seconds: 119, members: [{}, slow(119), slow(119)] })).toMatchObject({
      next: step,
      said: { message: words },
    }),
  );

  test('is given up after two minutes', () =>
    expect(planAfter('Replacing', { seconds: 120, members: [runs, crashes, slow(120)] })).toMatchObject({
      next: 'Returning',
      failure: words,
      lineage: { members: ['c-0', 'c-1'] },
    }));

  test.each([
    [599, 'Replacing'],
    [600, 'Returning'],
  ])('leads a single member after %i seconds to %s', (seconds, next) => {
    const recorded = { lineage: { ...restored, members: ['c-0'] } };
    expect(planAfter('Replacing', { seconds, recorded, members: [slow(seconds)] }).next).toBe(next);
  });
});

test('the way back of a failed restore ends no lease, and takes no other users', () => {
  const recorded = { lineage: { ...restored, endsLeasesUpTo: 600, marksEndedLeases: true, keepsUsers: true } };
  const { lineage } = planAfter('Replacing', { recorded, members: [runs, crashes, crashes] });
  expect(pickRules(lineage!)).toEqual({});
});

test.each([
  [1, 'Returning'],
  [2, 'Opening'],
])('if ended leases and clients have made %i revisions, a cancelled restore goes to %s', (more, next) => {
  const member = { status: { ...answer, revision: restored.revision + more }, endedKeys: 5 };
  const recorded = { lineage: { ...restored, endsLeasesUpTo: 600 } };
  expect(planAfter('Replacing', { recorded, members: [member], metadata: { deletionTimestamp: 'x' } }).next).toBe(next);
});

test('without a majority it ends with the way to a recovery', () =>
  expect(planAfter('Reviving', { seconds: 120 }).said.message).toMatch(
    /^it broke.*no majority.*RaftRecovery with spec: {clusterName: c}$/,
  ));

test('a recovery that waits for the lock makes it take the shortest way back, unless the members have a majority', () => {
  const recoveries = [recoveryOf({}, { state: 'Looking' })];
  expect(planAfter('Replacing', { seconds: 60, recoveries }).next).toBe('Reviving');
  expect(planAfter('Reviving', { seconds: 60, recoveries }).next).toBe('Failed');
  expect(planAfter('Replacing', { seconds: 60, recoveries, members: [{ status: answer }] }).next).toBe('Replacing');
});

test('a full quota ends it at once, and it can be undone', () => {
  const { next, said, undoUntil } = planAfter('Opening', {
    members: [{ status: { ...answer, isShut: false, isFull: true } }],
  });
  expect([next, undoUntil]).toEqual(['Failed', '2026-11-23T02:14:00Z']);
  expect(said.message).toMatch(/hold the restored data.*create a RaftCompaction.*undoOf: r/);
});

test.each([
  ['Shutting', 'Opening'],
  ['Replacing', 'Returning'],
  ['Comparing', 'Returning'],
  ['Opening', 'Opening'],
] as const)('deleted in %s, it goes to %s', (step, next) =>
  expect(planAfter(step, { metadata: { deletionTimestamp: 'x' } }).next).toBe(next),
);

test('data that a client has written to, after it disarmed the alarm, are not taken back', () => {
  const members = [{ status: { ...answer, isShut: false } }];
  expect(planAfter('Replacing', { members, metadata: { deletionTimestamp: 'x' } })).toMatchObject({
    next: 'Opening',
    lineage: restored,
  });
});

test('data that a client has written to before they were found equal are no success, and can be undone', () => {
  const opened = { status: { ...answer, isShut: false } };
  const members = [7, 7, 8].map((hash) => ({ ...opened, data: { hash, content: `content ${hash}` } }));
  const { next, compared, said } = planAfter('Comparing', { members });
  expect([next, said.message]).toEqual(['Opening', expect.stringMatching(/^the data of c-2 differ/)]);
  expect(planAfter('Opening', { takesWrites: true, compared })).toMatchObject({
    next: 'Failed',
    undoUntil: '2026-11-23T02:14:00Z',
    said: { message: expect.stringMatching(/not known to be equal.*etcdctl endpoint hashkv.*undoOf: r/) },
  });
});

test('data of a member that does not answer and whose pod is ready are not taken back: clients may write to it', () =>
  expect(planAfter('Replacing', { seconds: 600, members: [{ isReady: true }] }).next).toBe('Opening'));

test('the time of a pause does not count', () => {
  expect(planAfter('Replacing', { seconds: 900, spec: { paused: true } })).toMatchObject({
    next: 'Replacing',
    said: { reason: 'ClusterPaused' },
  });
  expect(planAfter('Replacing', { seconds: 900, reason: 'ClusterPaused' })).toMatchObject({
    next: 'Replacing',
    since: timestamp(now),
  });
});

describe('members that began with', () => {
  const comparing = (revisions: readonly number[], seconds = 1, member = runs, lineage = restored) => {
    const reports = revisions.map((authRevision, ordinal) => {
      const begunWith = { lineage: 2, authRevision, usersOn: true };
      return [names[ordinal]!, { freeBytes: 0, presentBytes: 0, aside: [], isOld: true, begunWith }] as const;
    });
    const volumes = { reports: new Map(reports), silent: names.slice(revisions.length), isPending: false };
    return planAfter('Comparing', { members: revisions.map(() => member), volumes, seconds, recorded: { lineage } });
  };

  test('the same users let clients in', () =>
    expect(comparing([5, 5, 5])).toMatchObject({ next: 'Opening', compared: 3 }));

  test('different users go on without the one that lacks changes', () =>
    expect(comparing([386, 382, 386])).toMatchObject({
      next: 'Replacing',
      lineage: { number: 3, members: ['c-0', 'c-2'], origin: { aside: 2, until: restored.revision } },
      before,
    }));

  test('different users keep what a client has written after it disarmed the alarm', () => {
    const written = { ...runs, status: { ...answer, isShut: false, revision: restored.revision + 1 } };
    expect(comparing([386, 382, 386], 1, written)).toMatchObject({ next: 'Opening', lineage: restored, compared: 0 });
  });

  test('different users end all leases again, and do not take their deleted keys for writes of a client', () => {
    const ended = { ...runs, status: { ...answer, revision: restored.revision + 1 } };
    const lineage = { ...restored, endsLeases: true };
    expect(comparing([386, 382, 386], 1, ended, lineage)).toMatchObject({
      next: 'Replacing',
      lineage: { number: 3, endsLeases: true },
    });
  });

  test('the same users go on without one that is late, whose users are unknown', () =>
    expect(comparing([5, 5], 20)).toMatchObject({ next: 'Replacing', lineage: { members: ['c-0', 'c-1'] } }));
});

describe('members without users that have spared', () => {
  const lineage = { ...restored, origin: { archive: { storeName: 's', key: 'k' } }, endsLeasesUpTo: 600 };
  const comparing = (spared: readonly (string | undefined)[], member = runs) => {
    const report = { freeBytes: 0, presentBytes: 0, aside: [], isOld: false };
    const reports = new Map(spared.map((each, ordinal) => [names[ordinal]!, { ...report, spared: each }]));
    const volumes = { reports, silent: names.slice(spared.length), isPending: false };
    const recorded = { lineage: { ...lineage, sparesLeases: true } };
    return planAfter('Comparing', {
      members: spared.map(() => member),
      volumes,
      seconds: 20,
      recorded,
      recordsHash: 7,
    });
  };

  test.each([
    ['the same leases', ['a', 'a', 'a']],
    ['no lease, as those of 0.11.0 do,', [undefined, undefined, undefined]],
    ['no lease, while one is late,', [undefined, undefined]],
  ])('%s let clients in', (_, spared) => expect(comparing(spared).next).toBe('Opening'));

  test.each([
    ['different leases', ['a', 'b', 'a']],
    ['leases, while one reports none,', ['a', 'a', undefined]],
    ['leases, while one is late,', ['a', 'a']],
    ['none for lack of their old data, while one is late,', ['unknown', 'unknown']],
  ])('%s begin one more lineage that ends all short leases', (_, spared) => {
    const { next, lineage: further } = comparing(spared);
    const origin = { aside: 2, until: restored.revision };
    expect([next, further]).toMatchObject(['Replacing', { number: 3, members: names.slice(0, spared.length), origin }]);
    expect(pickRules(further!)).toEqual({ endsLeasesUpTo: 600 });
  });

  test('different leases are still compared with the archive in one more lineage', () =>
    expect(comparing(['a', 'b', 'a'])).toMatchObject({ next: 'Replacing', expectedHash: 7 }));

  test('different leases keep what a client has written after it disarmed the alarm', () => {
    const written = { ...runs, status: { ...answer, isShut: false } };
    expect(comparing(['a', 'b', 'a'], written)).toMatchObject({ next: 'Opening', compared: 0 });
  });
});

test('the result counts the members that were compared', () =>
  expect(planAfter('Opening', { takesWrites: true, compared: 2 }).said.message).toMatch(
    /^2 of the 3 members .* The others join them/,
  ));

describe('members find that a client had ended the alarm', () => {
  const members = names.map(() => ({ hasCrashed: true, obstacle: `it cannot be used (${notShutWords})` }));

  test('in the restored data, which they take back with the writes in them', () => {
    const lineage = { ...returned, origin: { aside: 2, until: restored.revision } };
    const { next, said: _, ...recorded } = planAfter('Replacing', { members, recorded: { lineage } });
    expect([next, recorded.lineage]).toEqual(['Reviving', { number: 4, origin: { untouched: 2 } }]);
    const ended = planAfter('Opening', { recorded: { ...recorded, step: 'Opening' }, takesWrites: true });
    expect([ended.next, ended.said.message]).toEqual([
      'Failed',
      expect.stringMatching(/hold the restored data.*undoOf/),
    ]);
  });

  test('in the data from before, to which they return', () => {
    expect(planAfter('Returning', { members }).lineage).toEqual(revived);
  });
});

describe('members refuse a way back, because a client has ended the alarm', () => {
  const keeps = (lineage: number) => ({ hasCrashed: true, obstacle: `it cannot be used (${formatDisarmed(lineage)})` });
  const returnsFrom = { lineage: 2, members: names };
  const alone = { returnsFrom: { lineage: 2, members: ['c-0'] } };

  test('each way back has a record of the restored data', () => {
    const members = [crashes, crashes];
    expect(planAfter('Replacing', { members })).toMatchObject({ next: 'Returning', returnsFrom });
    expect(planAfter('Returning', { members, recorded: alone })).toMatchObject({ next: 'Reviving', ...alone });
  });

  test.each<[string, RestoreStep, Look, number | undefined, string | undefined]>([
    ['most keep the restored data', 'Returning', { members: [keeps(2), keeps(2), runs] }, 2, undefined],
    [
      'an earlier version has begun the way back',
      'Returning',
      { members: [keeps(2), keeps(2)], recorded: {} },
      2,
      undefined,
    ],
    ['their only member keeps them', 'Returning', { members: [keeps(2), runs, runs], recorded: alone }, 2, undefined],
    ['one keeps them, and the others may still start', 'Returning', { members: [keeps(2)] }, undefined, failure],
    ['one keeps them, and the others never start', 'Reviving', { members: [keeps(2)], seconds: 130 }, 2, undefined],
    ['most have left them', 'Returning', { members: [keeps(2), runs, runs] }, undefined, failure],
    ['most have left them, and have no room', 'Returning', { members: [keeps(2), crashes, crashes] }, 1, failure],
    ['most keep the returned data', 'Reviving', { members: [keeps(3), keeps(3)] }, 3, failure],
  ])('%s', (_, step, look, untouched, said) => {
    const next = planAfter(step, { recorded: { returnsFrom }, ...look });
    expect([next.lineage?.origin?.untouched, next.failure]).toEqual([untouched, said]);
  });

  test('a deleted restore waits until the members run again', () => {
    const metadata = { deletionTimestamp: timestamp(now) };
    expect(planAfter('Reviving', { metadata, recorded: { failure: undefined }, compared: 0 }).next).toBe('Reviving');
  });
});

test.each([
  ['Succeeded', 3],
  ['Failed', 0],
])('a restore that ends as %s with the restored data names the RaftClients', (reason, compared) => {
  const members = names.map(() => ({ status: { ...answer, isShut: false } }));
  const { said } = planAfter('Opening', { members, takesWrites: true, compared });
  expect(said.reason).toBe(reason);
  expect(said.message).toContain('need a restart now. These RaftClients may be affected: shop/vault. ');
});
