/** Which restores ask while a policy reports a drop in the number of keys. */
import { expect, test } from '@jest/globals';
import type { RaftRestore } from '../../../../src/api/restore.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import type { RestoreObserved } from '../../../../src/operator/restores/restore-types.ts';
import { askAfterDrop } from '../../../../src/operator/restores/source/after-drop.ts';
import { condition, now, policyOf, restoreOf, settings, snapshotOf } from '../../resources/objects.ts';

const drop = { snapshotName: 'full', time: '2026-11-22T02:00:09Z', keysBefore: 100, keysAfter: 0, revision: 101 };
const after = { revision: 102, clusterId: 'aa', startTime: '2026-11-22T02:00:00Z', completionTime: drop.time };
const newest = { clusterName: 'c', storeName: 's', verified: false };
const last = { clusterName: 'c', storeName: 's', last: true };

function ask(restore: Live<RaftRestore>, status: object = { keyDrops: [drop] }) {
  const observed: RestoreObserved = {
    restore,
    sourcePolicies: [policyOf({}, status)],
    inStore: [snapshotOf('empty', {}, after)],
    jobs: [],
    pods: [],
    disks: [],
    settings,
  };
  const plan = askAfterDrop(observed, now);
  return plan && (plan.actions.find((action) => action.kind === 'status')?.status ?? restore.status);
}

test.each<[string, RaftRestore['spec']['source'], boolean]>([
  ['the newest backup', { newest }, true],
  ['the last moment', { moment: last }, true],
  ['the last moment of that history', { moment: { ...last, clusterId: 'aa' } }, true],
  ['the last moment, with its own namespace named', { moment: { ...last, namespace: 'default' } }, true],
  ['the newest backup before a later time', { newest: { ...newest, notAfter: '2026-11-22T02:00:01Z' } }, true],
  ['the newest backup before the drop', { newest: { ...newest, notAfter: '2026-11-22T01:59:59Z' } }, false],
  ['a named snapshot', { snapshotName: 'empty' }, false],
  ['a named revision', { moment: { clusterName: 'c', revision: 102 } }, false],
  ['another history', { moment: { ...last, clusterId: 'bb' } }, false],
  ['another namespace', { newest: { ...newest, namespace: 'production' } }, false],
  ['another cluster', { newest: { ...newest, clusterName: 'd' } }, false],
])('%s: %j asks: %s', (_, source, asks) => {
  expect(ask(restoreOf(source)) !== undefined).toBe(asks);
});

test.each([
  ['was accepted', {}],
  ['came from a restore', { keyDrops: [{ ...drop, byRestore: true }] }],
  ['has its keys back', { keyDrops: [drop], returnedKeyDrops: [{ snapshotName: 'full', counted: true }] }],
])('a drop that %s raises no question, and answers none', (_, status) => {
  const restore = restoreOf({ newest });
  expect(ask(restore, status)).toBeUndefined();
  const asked = ask(restore);
  expect(ask({ ...restore, status: asked }, status)).toEqual(asked);
});

test('only its own value answers it, and the answer to the next question does not bring it back', () => {
  const restore = restoreOf({ newest });
  const answer = (acknowledge: string | undefined, status: RaftRestore['status']) =>
    ask({ ...restore, spec: { ...restore.spec, acknowledge }, status });
  const asked = ask(restore);
  expect(answer('yes', undefined)?.acknowledge).toBe(asked?.acknowledge);
  expect(answer('yes', asked)?.acknowledge).toBe(asked?.acknowledge);
  expect(answer(asked?.acknowledge, asked)).toBeUndefined();
  expect(answer('replace-1', { orderedFor: { uid: 'c', lineage: 1 }, acknowledge: 'replace-1' })).toBeUndefined();
});

test('a drop after the data were verified raises no question', () => {
  expect(ask(restoreOf({ newest }, { conditions: [condition('Verified', 'True', 'ArchiveWhole')] }))).toBeUndefined();
});
