import { describe, expect, test } from '@jest/globals';
import type { RaftCluster, RaftClusterStatus } from '../../../src/api/cluster.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { RaftRestore, RaftRestoreStatus } from '../../../src/api/restore.ts';
import type { Live } from '../../../src/kube/objects.ts';
import type { AnyRestoreObserved } from '../../../src/restores/restore-plan.ts';
import { planRestore } from '../../../src/restores/restore-plan.ts';
import { safetyName } from '../../../src/restores/source/safety-snapshot.ts';
import {
  clusterOf,
  completeJob,
  condition,
  diskOf,
  endedPod,
  formedStatus,
  jobOf,
  now,
  ownerOf,
  restoreOf,
  settings,
  snapshotOf,
} from '../../controllers/objects.ts';

const serving: RaftClusterStatus = {
  ...formedStatus,
  sizeBytes: 1_000_000,
  conditions: [condition('Available', 'True', 'QuorumServes')],
};
type Source = RaftRestore['spec']['source'];

function restoreInto(source: Source, status?: RaftRestoreStatus, cluster: object = {}): Live<RaftRestore> {
  const { spec, ...rest } = restoreOf(source, status);
  return { ...rest, spec: { ...spec, target: { cluster: { name: 'c', ...cluster } } } } as Live<RaftRestore>;
}

const moment: Source = { moment: { clusterName: 'c', before: { deletionOf: '/a' } } };

function look(more: Partial<AnyRestoreObserved> = {}): AnyRestoreObserved {
  return {
    restore: restoreInto(moment),
    target: clusterOf('c', {}, serving) as Live<RaftCluster>,
    jobs: [],
    pods: [],
    disks: [],
    inherited: [],
    proofs: new Map(),
    settings,
    ...more,
  };
}

const actionsOf = (observed: AnyRestoreObserved) => planRestore(observed, now).actions;
const completeIn = (observed: AnyRestoreObserved) => {
  const status = actionsOf(observed).find((action) => action.kind === 'status')?.status;
  return findCondition(status?.conditions, 'Complete');
};
const target = (spec: object, status: RaftClusterStatus = serving) =>
  ({ target: clusterOf('c', spec, status) as Live<RaftCluster> }) as const;

describe('before the data of a cluster are replaced', () => {
  test.each<[string, Partial<AnyRestoreObserved>, string, RegExp]>([
    ['there must be a cluster', { target: undefined as never }, 'ClusterNotFound', /"c" does not exist/],
    ['it must not be paused', target({ paused: true }), 'ClusterPaused', /goes on once it is not/],
    ['it must run', target({ replicas: 0 }), 'ClusterHibernated', /goes on once it runs/],
    ['it must have formed', target({}, { ...serving, formed: false }), 'ClusterNotReady', /goes on after that/],
    [
      'nothing else may change it',
      target({}, { ...serving, operation: { type: 'ScaleUp', since: '2026-11-22T02:00:00Z' } }),
      'WaitingForOperation',
      /ScaleUp/,
    ],
    [
      'it must have a majority',
      target({}, { ...serving, conditions: [condition('Available', 'False', 'QuorumLost', '1 of 3 serve')] }),
      'QuorumLost',
      /1 of 3 serve.*newCluster/,
    ],
    [
      'its volumes must have room for the old and the new data',
      { disks: [{ ...diskOf('c', 0, 't'), status: { capacity: { storage: '64Mi' } } }] as never },
      'VolumesTooSmall',
      /64.0 MiB: set spec.storage.size/,
    ],
  ])('%s', (_, more, reason, words) => {
    const complete = completeIn(look(more));
    expect(complete).toMatchObject({ status: 'False', reason });
    expect(complete?.message).toMatch(words);
  });

  test('a Job looks for the moment in the members’ own history, and what it finds is recorded', () => {
    const [, create] = actionsOf(look()).filter(({ kind }) => kind !== 'event');
    expect(create).toMatchObject({ kind: 'createJob' });
    expect(JSON.stringify(create)).toContain('--before-deletion-of=/a');
    const job = jobOf('r-verify', ownerOf('RaftRestore', 'r'), completeJob);
    const result = { key: '', revision: 41, keys: 7, hash: 'h', recordsHash: 5, oldestRevision: 3, newestRevision: 90 };
    const pods = [endedPod(job, JSON.stringify(result))];
    const status = actionsOf(look({ jobs: [job], pods })).find((action) => action.kind === 'status')?.status;
    expect(status).toMatchObject({ archive: { revision: 41, keys: 7, hash: 'h' }, moment: { revision: 41 } });
    expect(findCondition(status?.conditions, 'Verified')?.message).toMatch(/still have revision 41, with 7 keys/);
  });

  test('a cluster that is deleted in the middle holds up nothing', () => {
    const replacement = { step: 'Replacing', since: '2026-11-22T02:14:00Z', lineage: { number: 2 } } as const;
    const deleted = clusterOf('c', {}, serving, { deletionTimestamp: '2026-11-22T02:14:00Z' }) as Live<RaftCluster>;
    const restore = restoreInto(moment, { replacement });
    for (const target of [undefined as never, deleted])
      expect(completeIn(look({ restore, target }))).toMatchObject({ reason: 'Failed' });
  });

  test('the members of one cluster cannot tell the past of another', () => {
    const restore = restoreInto({ moment: { clusterName: 'other', last: true } });
    expect(completeIn(look({ restore }))).toMatchObject({
      reason: 'Rejected',
      message: expect.stringMatching(/storeName.*other/),
    });
  });

  test('a snapshot of the present data is taken first where a store is named for it', () => {
    const verified = { conditions: [condition('Verified', 'True', 'Found')], archive: { revision: 41 } };
    const restore = restoreInto(moment, verified, { safetyStoreName: 's' });
    expect(actionsOf(look({ restore }))).toContainEqual(
      expect.objectContaining({
        kind: 'createSnapshot',
        snapshot: expect.objectContaining({ spec: { clusterName: 'c', storeName: 's' } }),
      }),
    );
    const annotations = { 'raftsman.dev/restore-uid': restore.metadata.uid };
    const failed = { completionTime: 'x', conditions: [condition('Complete', 'False', 'Failed', 'disk full')] };
    const safety = snapshotOf(safetyName('r'), {}, failed, { annotations });
    expect(completeIn(look({ restore, safety }))).toMatchObject({
      reason: 'Failed',
      message: expect.stringMatching(/disk full/),
    });
  });

  test.each<[string, RaftRestoreStatus | undefined, string, RegExp]>([
    ['that does not exist', undefined, 'RestoreNotFound', /RaftRestore "first" does not exist/],
    ['that still runs', { startTime: 'x' }, 'WaitingForRestore', /is undone after that/],
    ['that replaced nothing', { completionTime: 'x' }, 'Rejected', /has not replaced the data/],
    [
      'whose data are not kept any more',
      replacedBy({ undoUntil: '2026-11-21T00:00:00Z' }),
      'Rejected',
      /kept the data .* until 2026-11-21/,
    ],
    [
      'that is not the last one',
      replacedBy({ lineage: { number: 3 } }),
      'Rejected',
      /replaced again after .*, and only the last RaftRestore can be undone/,
    ],
  ])('a restore %s cannot be undone', (_, status, reason, words) => {
    const restore = restoreInto({ undoOf: 'first' });
    const undone = status && { ...restoreInto(moment, status), metadata: { ...restore.metadata, name: 'first' } };
    const complete = completeIn(
      look({ restore, ...target({}, { ...serving, lineage: 2 }), ...(undone && { undone }) }),
    );
    expect(complete).toMatchObject({ reason });
    expect(complete?.message).toMatch(words);
  });
});

function replacedBy(more: object): RaftRestoreStatus {
  const replacement = {
    step: 'Opening' as const,
    since: 'x',
    lineage: { number: 2 },
    before: { lineage: 1, revision: 90 },
    undoUntil: '2026-11-23T00:00:00Z',
    ...more,
  };
  return { completionTime: 'x', replacement };
}
