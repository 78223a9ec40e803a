import { expect, test } from '@jest/globals';
import { CLUSTER } from '../../../src/operator/resources/labels.ts';
import { describeDeletedCluster } from '../../../src/operator/screens/deleted-cluster.ts';
import { condition, diskOf, ownerOf, policyOf, snapshotOf, storeOf } from '../resources/objects.ts';

const taken = (name: string, storeName: string, completionTime: string, more = {}) =>
  snapshotOf(
    name,
    { storeName },
    { completionTime, conditions: [condition('Complete', 'True', 'Succeeded')], ...more },
  );
const first = taken('first', 's', '2026-11-22T01:00:00Z', { keys: 0 });
const disk = (more = {}) => diskOf('c', 0, 't', true, { labels: { [CLUSTER]: 'c' }, ...more });

function describeWith(more: Partial<Parameters<typeof describeDeletedCluster>[1]>) {
  const remains = { disks: [], snapshots: [first], policies: [], stores: [storeOf('s'), storeOf('other')], ...more };
  return describeDeletedCluster({ namespace: 'default', name: 'c' }, remains, Date.parse('2026-11-22T03:00:00Z'));
}

test.each([
  ['its disks', { disks: [disk()] }, 'Apply its RaftCluster again'],
  ['only its disks', { disks: [disk()], snapshots: [], stores: [] }, 'Apply its RaftCluster again'],
  ['no store', { stores: [] }, 'RaftSnapshotStore s, which is gone too. Apply that again first'],
  [
    'snapshots of Vault',
    { snapshots: [taken('v', 's', '2026-11-22T01:00:00Z', { engine: 'Vault' })] },
    'servers of Vault',
  ],
  ['no complete snapshot', { snapshots: [snapshotOf()] }, 'None of its snapshots can be restored'],
])('a cluster that has left %s gets no command that would wait or fail', (_, remains, words) => {
  const described = describeWith(remains);
  expect(described?.cure).toEqual({ words: expect.stringContaining(words) });
  expect(JSON.stringify(described)).not.toContain('kubectl');
});

test.each([
  ['no disk', {}],
  ['a disk that is being deleted', { disks: [disk({ deletionTimestamp: '2026-11-22T02:00:00Z' })] }],
  ['a disk that is deleted with its owner', { disks: [disk({ ownerReferences: [ownerOf('RaftCluster', 'c')] })] }],
  ['a claim that is of no member', { disks: [disk({ name: 'scratch' })] }],
  ['stores that the reader may not list', { stores: undefined }],
])('with %s, the commands ask for the size and the members', (_, remains) => {
  const { cure, snapshots } = describeWith(remains)!;
  expect([cure.command, snapshots[0]!.restoreCommand]).toEqual([
    'kubectl raftsman restore c -n default last moment --store s --size SIZE --replicas MEMBERS',
    'kubectl raftsman restore c -n default snapshot first --size SIZE --replicas MEMBERS',
  ]);
});

test('the command reaches the last archived moment, also if another store has a newer snapshot', () => {
  const changes = { anyMomentSince: '2026-11-22T01:00:00Z', safeUntil: '2026-11-22T02:30:00Z' };
  const conditions = [condition('ChangesArchived', 'False', 'ClusterNotFound')];
  const { cure } = describeWith({
    snapshots: [first, taken('by-hand', 'other', '2026-11-22T02:00:00Z')],
    policies: [policyOf({ changes: {} }, { changes, conditions })],
  })!;
  expect(cure.words).toContain('its last archived moment (2026-11-22 02:30:00 UTC or later)');
  expect(cure.command).toContain('last moment --store s ');
});

test('changes that ended before the newest snapshot do not choose the store', () => {
  const changes = { anyMomentSince: '2026-11-22T01:00:00Z', safeUntil: '2026-11-22T01:30:00Z' };
  const { cure } = describeWith({
    snapshots: [first, taken('by-hand', 'other', '2026-11-22T02:00:00Z')],
    policies: [policyOf({ changes: {}, suspend: true }, { changes })],
  })!;
  expect(cure.command).toContain('last moment --store other ');
});

test('if the store of the newest backup is gone, an older snapshot is only offered with its date', () => {
  const { cure, snapshots } = describeWith({ snapshots: [first, taken('new', 'gone', '2026-11-22T02:00:00Z')] })!;
  expect(cure).toEqual({ words: expect.stringContaining('RaftSnapshotStore gone, which is gone too') });
  expect(snapshots.map(({ restoreCommand }) => restoreCommand)).toEqual([
    undefined,
    expect.stringContaining('snapshot first'),
  ]);
});

test.each([[[]], [[disk()]]])('a drop that its policy reports comes before the cure', (disks) => {
  const keyDrops = [{ snapshotName: 'first', time: '2026-11-22T02:00:00Z', keysBefore: 200, keysAfter: 20 }];
  const { cure } = describeWith({ disks, policies: [policyOf({}, { keyDrops })] })!;
  expect(cure.words).toMatch(/^Its newest data are from after a drop from 200 to 20 keys\. Once it is back/);
  expect(cure.words).toContain(describeWith({ disks })!.cure.words);
});

test('a cluster that has left nothing has no page', () => {
  expect(describeWith({ snapshots: [] })).toBeUndefined();
});
