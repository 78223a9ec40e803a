/** Which leases a restore in place ends, and whose users it leaves. */
import { expect, test } from '@jest/globals';
import { chooseRules } from '../../../../src/operator/restores/in-place/choose-rules.ts';
import { clusterOf } from '../../resources/objects.ts';

const short = { endsLeasesUpTo: 600, sparesLeases: true };
const marks = { ...short, marksEndedLeases: true };
const keeps = { keepsUsers: true };
const undone = (more = {}, from = {}) => ({
  undoOf: 'r',
  status: { pastRestores: [{ name: 'r', from: { lineage: 1, ...from }, ...more }] },
});

test.each<[string, Record<string, unknown>, object, (string | undefined)?]>([
  ['a snapshot', {}, { ...marks, ...keeps }],
  ['a snapshot from before another restore', { archive: { clusterId: 'old' } }, { ...short, ...keeps }],
  ['endLeasesOnRestore: true', { spec: { endLeasesOnRestore: true } }, { endsLeases: true, ...keeps }],
  ['endLeasesOnRestore: false', { spec: { endLeasesOnRestore: false } }, keeps],
  ['restoreUsers', { restoreUsers: true }, marks, 'Asked'],
  [
    'no member with data',
    { status: { quorumLoss: { allDataLost: true } } },
    { ...marks, sparesLeases: undefined },
    'NoData',
  ],
  ['an earlier cluster', { archive: { clusterId: 'old', ofEarlierCluster: true } }, short, 'CreatedAgain'],
  ['users that are off only now', { archive: { usersOn: true }, usersOn: false }, marks, 'OnlyThenOn'],
  ['users that are still on', { archive: { usersOn: true }, usersOn: true }, { ...marks, ...keeps }],
  ['users of which no member has told', { archive: { usersOn: true } }, { ...marks, ...keeps }],
  ['the undo of a restore that kept the users', undone({ keptUsers: true }), { ...short, ...keeps }],
  ['the undo of a restore that replaced them', undone(), short, 'Undo'],
])('%s', (...[, { spec, status, archive, restoreUsers, undoOf, usersOn }, rules, backupUsers]) => {
  const target = clusterOf('c', spec as never, { clusterId: 'now', lineage: 2, ...(status as object) } as never);
  const restore = {
    spec: { source: { undoOf }, target: { cluster: { restoreUsers } } },
    status: { archive: { clusterId: 'now', ...(archive as object) } },
  };
  const goal = { origin: undoOf ? { aside: 1 } : { archive: {} } };
  const observed = { restore, target, replaced: { usersOn } };
  expect(chooseRules(observed as never, goal as never)).toEqual({ rules, backupUsers });
});
