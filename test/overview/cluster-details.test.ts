import { expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../src/api/cluster.ts';
import { clusterDetails, clusterLine } from '../../src/overview/cluster-details.ts';
import { fromNow } from '../../src/overview/time-words.ts';
import { clusterLines } from '../../src/plugin/cluster-lines.ts';
import { clusterOf, condition, formedStatus, now, snapshotOf } from '../controllers/objects.ts';

const ready = condition('Ready', 'True', 'MembersReady');
const notReady = condition('Ready', 'False', 'MembersNotReady');
const unavailable = condition('Available', 'False', 'QuorumLost');

test.each<[string, string | undefined, RaftClusterStatus]>([
  ['Healthy', undefined, {}],
  ['Changing', 'Scale up', { conditions: [notReady, condition('Progressing', 'True', 'ScaleUp')] }],
  ['Changing', 'Members not ready', { formed: false, conditions: [notReady, unavailable] }],
  [
    'Changing',
    'Restoring',
    { conditions: [condition('Available', 'False', 'Restoring'), condition('Progressing', 'True', 'Restoring')] },
  ],
  ['Warning', 'Not all members serve', { conditions: [notReady, condition('Degraded', 'True', 'MembersNotReady')] }],
  ['Warning', 'Backups fail', { conditions: [ready, condition('BackedUp', 'False', 'RunsFail')] }],
  ['Warning', 'A change cannot go on', { conditions: [ready, condition('Stalled', 'True', 'VersionRefused')] }],
  ['Warning', 'No operator manages it', { conditions: undefined }],
  ['Down', 'It serves no client', { conditions: [notReady, unavailable, condition('BackedUp', 'False', 'RunsFail')] }],
  ['Down', 'The majority is lost', { conditions: [unavailable], quorumLoss: { message: '', members: [] } }],
  ['Down', 'It is full, and refuses writes', { alarms: [{ type: 'NoSpace', member: 'c-0', message: '' }] }],
])('%s: %s', (state, summary, status) => {
  expect(clusterLine(clusterOf('c', {}, { ...formedStatus, ...status }), [], now.getTime())).toMatchObject({
    state,
    summary,
  });
});

test('a copy stands with its original, or alone once that is gone, and a bad archive is a trouble', () => {
  const complete = condition('Complete', 'True', 'Succeeded');
  const ended = (hour: number, ...more: (typeof complete)[]) => ({
    completionTime: `2026-11-22T0${hour}:00:00Z`,
    conditions: [complete, ...more],
  });
  const runs = [
    snapshotOf('old-copy', { copyOf: 'old', storeName: 'far' }, ended(2), {
      annotations: { 'raftsman.dev/taken-at': '2026-11-22T00:00:00Z' },
    }),
    snapshotOf('new', {}, ended(1, condition('Verified', 'False', 'ArchiveBad', 'it is cut short'))),
    snapshotOf('new-copy', { copyOf: 'new', storeName: 'far' }),
    snapshotOf('foreign', { clusterName: 'other' }, ended(1)),
  ];
  expect(
    clusterDetails(clusterOf('c', {}, formedStatus), { runs, policies: [], stores: [] }, now.getTime()),
  ).toMatchObject({
    state: 'Warning',
    troubles: [
      { message: 'RaftSnapshot "new": it is cut short', command: 'kubectl describe raftsnapshot new -n default' },
    ],
    snapshots: [
      { name: 'new', copies: [{ store: 'far', outcome: 'Running' }] },
      { name: 'old-copy', store: 'far', copies: [] },
    ],
    runs: [{ name: 'new-copy' }],
  });
});

test('after a restore, the screen says what is kept aside, and which backups are from before it', () => {
  const [since, until] = ['2026-11-22T02:00:00Z', '2026-11-22T07:14:00Z'];
  const cluster = clusterOf(
    'c',
    {},
    {
      ...formedStatus,
      lineage: 3,
      lastSnapshot: { name: 'good', time: '2026-11-22T01:44:00Z', beforeRestore: true },
      keptAside: [
        { lineage: 1, since, record: 'RaftRecovery/night', uid: 'y', sizeBytes: 2 ** 20 },
        { lineage: 2, since, until, record: 'RaftRestore/oops', uid: 'r', sizeBytes: 2 ** 30 },
      ],
      pastRestores: [
        { name: 'oops', uid: 'r', time: since, source: '', lineage: 3, from: { lineage: 2, revision: 9 } },
      ],
    },
  );
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  const runs = [snapshotOf('oops-before', {}, { conditions, completionTime: since, givenUpBy: 'oops' })];
  const details = clusterDetails(cluster, { runs, policies: [], stores: [] }, now.getTime());
  const lines = clusterLines(details, now.getTime(), { columns: 100, toned: (_, text) => text }, []);
  expect(lines.slice(lines.indexOf('Snapshots')).map((line) => line.trim().replaceAll(/ {2,}/g, ' | '))).toEqual([
    'Snapshots',
    'oops-before | 14 minutes ago | given up',
    'last backup: 30 minutes ago, from before the restore',
    '',
    'Kept aside on each volume',
    'before RaftRestore oops | 1.0 GiB | ends in 5 hours',
    'before RaftRecovery night | 1.0 MiB | until you confirm',
    '',
    'Next',
    'in 5 hours | Last chance to undo restore oops',
  ]);
});

test.each([
  ['2026-11-22T02:13:59Z', 'now'],
  ['2026-11-22T00:44:00Z', '90 minutes ago'],
  ['2026-11-25T02:14:00Z', 'in 3 days'],
])('%s is %s', (time, words) => {
  expect(fromNow(time, now.getTime())).toBe(words);
});
