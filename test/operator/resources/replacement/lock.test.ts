/** A cluster's lock whose holder no longer exists. */
import { expect, test } from '@jest/globals';
import { raftCompaction } from '../../../../src/api/kinds.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { clusterController } from '../../../../src/operator/clusters/managed/cluster-controller.ts';
import { holderEnded, isAbandonRecorded, recordAbandon } from '../../../../src/operator/resources/replacement/lock.ts';
import { fakeDependencies } from '../fake-dependencies.ts';
import { clusterOf, formedStatus, meta, view } from '../objects.ts';

const compaction = (status: object = {}): Live => {
  const { kind } = raftCompaction;
  return { apiVersion, kind, metadata: meta('x'), spec: { clusterName: 'c' }, status } as Live;
};
const lockedBy = (holder?: string) =>
  clusterOf('c', {}, { ...formedStatus, operation: { type: 'Compaction', holder, since: '2026-11-22T00:00:00Z' } });

test.each([
  ['runs', [compaction()], false],
  ['has ended without releasing it', [compaction({ completionTime: '2026-11-22T01:00:00Z' })], true],
  ['was deleted', [], true],
])('of a compaction that %s', (_, compactions, ended) => {
  const { views } = fakeDependencies({ views: { compactions: view(...compactions) } });
  expect(holderEnded(lockedBy('RaftCompaction/x'), views)).toBe(ended);
});

test('the cluster’s own changes have no such holder', () => {
  expect(holderEnded(lockedBy(), fakeDependencies().views)).toBe(false);
});

test('the cluster is reconciled again when the holder is deleted, and not at every change of the holder', () => {
  const { watches = [] } = clusterController(fakeDependencies()).definition;
  const watch = watches.find(({ kind }) => kind === raftCompaction)!;
  expect(watch.keys(compaction())).toEqual(['default/c']);
  expect(watch.changed?.(compaction(), compaction({ startTime: 'x' }))).toBe(false);
});

test('the sentence of an abandoned restore is a format, which the next operator reads', () => {
  const operation = {
    type: 'Restore',
    since: '2026-11-22T00:00:00Z',
    message: 'the cluster keeps the data that it has',
  } as const;
  expect(recordAbandon(compaction(), new Date(operation.since))).toMatchObject({ operation });
  expect(isAbandonRecorded(operation)).toBe(true);
  expect(isAbandonRecorded({ ...operation, message: 'clients are kept out' })).toBe(false);
});
