import { describe, expect, test } from '@jest/globals';
import type { RaftCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { PutBack } from '../../../../src/api/put-back.ts';
import type { RaftRestore } from '../../../../src/api/restore.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import type { Job } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { holderName } from '../../../../src/operator/resources/replacement/lock.ts';
import { type AnyRestoreObserved, planRestore } from '../../../../src/operator/restores/restore-plan.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  clusterOf,
  completeJob,
  condition,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  jobPod,
  now,
  ownerOf,
  restoreOf,
  runningVerb,
  settings,
  snapshotOf,
} from '../../resources/objects.ts';

const since = timestamp(now);
const keys = { keys: { clusterName: 'c', prefix: '/shop/' } };
const planned = { plan: 'abc', base: 50, comesBack: [{ kind: 'Created', count: 2 }] };

function restoreAt(putBack: Partial<PutBack>, spec: object = {}, metadata: object = {}): Live<RaftRestore> {
  const restore = restoreOf(
    { moment: { clusterName: 'c', revision: 41 } },
    {
      conditions: [condition('Complete', 'False', 'Planning')],
      orderedFor: { uid: 'uid-of-c', lineage: 1 },
      archive: { revision: 41 },
      moment: { revision: 41 },
      putBack: { step: 'Writing', since, ...planned, ...putBack },
    },
  );
  return {
    ...restore,
    metadata: { ...restore.metadata, ...metadata },
    spec: { ...restore.spec, target: keys, ...spec },
  };
}

const locked = { operation: { type: 'PutBack', holder: holderName(restoreAt({})), since } } as const;

function decide(restore: Live<RaftRestore>, cluster: RaftClusterStatus = {}, more: Partial<AnyRestoreObserved> = {}) {
  const serving = { ...formedStatus, conditions: [condition('Available', 'True', 'QuorumServes')], ...cluster };
  const target = clusterOf('c', {}, serving) as Live<RaftCluster>;
  const nothing = { jobs: [], pods: [], disks: [], inherited: [], fingerprints: new Map() };
  const { actions } = planRestore({ restore, target, settings, ...nothing, ...more }, now);
  const status = actions.find((action) => action.kind === 'status')?.status;
  const kinds = actions.map((action) => (action.kind === 'lock' && !action.operation ? 'unlock' : action.kind));
  const { reason, message } = findCondition(status?.conditions, 'Complete') ?? {};
  return { actions, kinds, reason, message, putBack: status?.putBack, failureCode: status?.failureCode };
}

function withJob(status: Job['status'], message?: object, exitCode = 0) {
  const job = jobOf('r-put-1', ownerOf('RaftRestore', 'r'), status, runningVerb('put-back'));
  return {
    jobs: [job],
    pods: [message ? endedPod(job, JSON.stringify(message), exitCode) : jobPod(job, { phase: 'Running' })],
  };
}

const failing = (code: string, permanent: boolean) =>
  withJob(failedJob(), { error: { code, message: 'it fails', permanent } }, permanent ? 3 : 1);

describe('the question', () => {
  const asked = (restore: Live<RaftRestore>) =>
    decide(restore).actions.find((one) => one.kind === 'status')?.status.acknowledge;
  const acknowledge = asked(restoreAt({ step: 'Asking' }));

  test('its own value lets the plan be written', () => {
    expect(decide(restoreAt({ step: 'Asking' }, { acknowledge })).putBack?.step).toBe('Writing');
  });

  test.each([
    ['another plan', restoreAt({ step: 'Asking', plan: 'abd' }, { acknowledge })],
    ['another object of the same name', restoreAt({ step: 'Asking' }, { acknowledge }, { uid: 'later' })],
    ['the hash of the plan', restoreAt({ step: 'Asking' }, { acknowledge: 'abc' })],
  ])('is asked again for %s', (_, restore) => {
    expect(decide(restore)).toMatchObject({ reason: 'NeedsAcknowledgement', kinds: ['status', 'event'] });
  });

  test('ends once all data of the cluster are replaced', () => {
    expect(decide(restoreAt({ step: 'Asking' }, { acknowledge }), { lineage: 2 }).reason).toBe('Rejected');
  });
});

describe('the Job that writes', () => {
  test('waits for another operation, and is created only under the lock', () => {
    const operation = { type: 'Compaction', holder: 'RaftCompaction/k', since } as const;
    expect(decide(restoreAt({}), { operation })).toMatchObject({
      reason: 'WaitingForOperation',
      kinds: ['status', 'event'],
    });
    expect(decide(restoreAt({})).kinds).toEqual(['lock']);
    const { kinds, putBack, actions } = decide(restoreAt({}), locked);
    expect([kinds, putBack?.mayHaveWritten]).toEqual([['status', 'createJob'], true]);
    expect(findRequest(actions)).toMatchObject({ acknowledge: { plan: 'abc', base: 50 } });
  });

  test('is followed by three more if it dies, and then the restore says that a part may be written', () => {
    const dead = failing('ENGINE_UNAVAILABLE', false);
    expect(decide(restoreAt({ lost: 2 }), locked, dead).putBack).toMatchObject({ step: 'Writing', round: 1, lost: 3 });
    const last = decide(restoreAt({ lost: 3, mayHaveWritten: true }), locked, dead);
    expect(last).toMatchObject({
      reason: 'Failed',
      message: expect.stringContaining('may have been written'),
      failureCode: 'ENGINE_UNAVAILABLE',
    });
    expect(last.kinds).toContain('unlock');
  });

  test('ends the restore with its code if another try is pointless', () => {
    const end = decide(restoreAt({ mayHaveWritten: true }), locked, failing('PUT_BACK_NO_ROOM', true));
    expect(end).toMatchObject({ reason: 'Failed', failureCode: 'PUT_BACK_NO_ROOM' });
  });

  test('fails the restore, and says what to restart, if the garbage collector may remember an owner', () => {
    const written = { count: 2, alreadyThere: 0, keptNewer: 0, goneAgain: 0, changedByOthers: 0 };
    const putBack = {
      revision: 41,
      base: 50,
      acknowledge: 'abc',
      comesBack: [],
      isAtomic: true,
      leftOut: [],
      written: { ...written, lastRevision: 60 },
      warnings: [{ reason: 'RestartNeeded', count: 1 }],
    };
    const end = decide(restoreAt({ mayHaveWritten: true }), locked, withJob(completeJob, { key: '', putBack }));
    expect(end).toMatchObject({ reason: 'Failed', failureCode: 'PUT_BACK_RESTART_NEEDED', putBack: { written } });
    expect(end.message).toMatch(/^restart kube-controller-manager now/);
    expect(end.kinds).toContain('unlock');
  });

  test('finishes if the restore is deleted, and none begins then', () => {
    const deleted = restoreAt({}, {}, { deletionTimestamp: since });
    expect(decide(deleted, locked, withJob({})).kinds).toEqual(['status']);
    expect(decide(deleted, locked)).toMatchObject({ reason: 'Rejected', kinds: ['unlock', 'status', 'event'] });
  });

  test('is stopped if a recovery takes the lock', () => {
    const operation = { type: 'Restore', holder: 'RaftRecovery/y', since } as const;
    expect(decide(restoreAt({}), { operation }, withJob({})).kinds).toEqual(['deleteJob']);
  });

  test('of objects stays for a day, also if the operator restarts right after the end', () => {
    const written = { count: 2, alreadyThere: 0, keptNewer: 0, goneAgain: 0, changedByOthers: 0 };
    const restore = restoreAt(
      { job: 'r-put-1', written },
      { target: { objects: { clusterName: 'c', namespaces: ['shop'] } } },
    );
    const status = {
      ...restore.status,
      completionTime: since,
      conditions: [condition('Complete', 'True', 'Succeeded')],
    };
    const { actions } = decide({ ...restore, status }, {}, withJob(completeJob, {}));
    expect(actions).toContainEqual({ kind: 'expireJob', name: 'r-put-1', seconds: 24 * 3600 });
  });
});

describe('the search for objects', () => {
  const day = (number: number) => `2020-01-0${number}T00:00:00Z`;
  const snapshots = [1, 2, 3, 4].map((at) =>
    snapshotOf(
      `day-${at}`,
      { storeName: at === 1 ? 'far' : 's' },
      {
        key: `key-${at}`,
        revision: 10 * at,
        clusterId: at === 2 ? 'b' : 'a',
        completionTime: day(at),
        conditions: [
          condition('Complete', 'True', 'Succeeded'),
          condition('Verified', at === 4 ? 'False' : 'True', 'Tested'),
        ],
      },
    ),
  );
  const before = { deletionOf: 'ns/shop' };
  const missing = 'ARCHIVE_MOMENT_MISSING';

  test.each<[object, string, string]>([
    [{ before }, missing, 's key-3 key-2 key-1'],
    [{ before }, 'PUT_BACK_NOTHING_SELECTED', 's key-3 key-2 key-1'],
    [{ time: day(2) }, missing, 's key-2 key-1'],
    [{ revision: 19 }, missing, 's key-1'],
    [{ before, storeName: 's' }, missing, 'key-3 key-2'],
    [{ before, storeName: 's', clusterId: 'b' }, missing, 'key-2'],
    [{ before, storeName: 's' }, 'ARCHIVE_HISTORY_AMBIGUOUS', ''],
    [{ last: true, storeName: 's' }, missing, ''],
    [{ before }, 'PUT_BACK_OBJECT_EXISTS', ''],
  ])('for %j continues after %s in: %s', (moment, code, expected) => {
    const spec = {
      source: { moment: { clusterName: 'c', ...moment } },
      target: { objects: { clusterName: 'c', namespaces: ['shop'] } },
    };
    const restore = restoreAt({ step: 'Planning' }, spec);
    const places: unknown[] = [];
    for (
      let status: RaftRestore['status'] = { ...restore.status, archive: undefined, moment: undefined };
      places.length < 9;
    ) {
      const { actions } = decide({ ...restore, status }, {}, { ...failing(code, true), snapshots });
      const next = actions.find((one) => one.kind === 'status')!.status;
      if (next.completionTime) break;
      places.push(next.archive?.key ?? next.archive?.storeName);
      status = { ...next, putBack: { ...next.putBack!, round: 0 } };
    }
    expect(places.join(' ')).toBe(expected);
  });
});
