import { expect, test } from '@jest/globals';
import { describeRestoredData } from '../../../src/operator/health/restore-words.ts';
import { formatUtc } from '../../../src/operator/health/time-words.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { backup, hoursAgo } from '../resources/backups.ts';
import { clusterOf, formedStatus, now, policyOf, restoreOf } from '../resources/objects.ts';

const at = (hours: number) => formatUtc(hoursAgo(hours));
const snapshot = backup('n', 9);
const archive = { storeName: 's', key: snapshot.status!.key! };
const inPlace = {
  pastRestores: [
    {
      name: 'r',
      uid: 'uid-of-r',
      time: hoursAgo(1),
      source: '',
      lineage: 2,
      revision: 7,
      from: { lineage: 1, revision: 9 },
    },
  ],
};
const automatic = {
  restoredFrom: archive,
  firstStart: { time: hoursAgo(2), stores: [], taken: { storeName: 's', time: hoursAgo(3) } },
};
const ofMoment = restoreOf(
  { moment: { clusterName: 'c', last: true } },
  { archive, moment: { revision: 7, time: hoursAgo(5) } },
);

function show(status: object, runs: ReturnType<typeof restoreOf>[], policies: ReturnType<typeof policyOf>[] = []) {
  const details = clusterDetails(
    clusterOf('c', {}, { ...formedStatus, ...status }),
    { runs: [snapshot, ...runs], policies, stores: [] },
    now.getTime(),
  );
  return clusterLines(details, now.getTime(), { columns: 200, toned: (_, text) => text, formatCommand: String }, []);
}

test.each([
  ['no restore', {}, [], undefined],
  ['a moment', inPlace, [ofMoment], `restored at ${at(1)} with the data of ${at(5)}`],
  [
    'a snapshot',
    inPlace,
    [restoreOf({ snapshotName: 'n' }, { archive })],
    `restored at ${at(1)} with the data of ${at(9)}`,
  ],
  ['a rebuild', automatic, [], `restored at ${at(2)} with the data of ${at(3)}, which autoRestore chose in store s`],
  ['a deleted RaftRestore', { ...automatic, ...inPlace }, [], `restored at ${at(1)} with the data of revision 7`],
])('what status says after %s', (_, status, runs, line) => {
  expect(show(status, runs).find((one) => one.startsWith('restored'))).toBe(line);
});

test('the earliest moment is from before the restore', () => {
  const changes = { anyMomentSince: hoursAgo(1), earlier: [{ from: hoursAgo(72), until: hoursAgo(3) }] };
  expect(show(inPlace, [], [policyOf({ changes: {} }, { changes })]).join('\n')).toMatch(
    /Earliest moment .*\(3 days ago\)$/,
  );
});

test('a restore ends with its keys, and with their time if that is known', () => {
  const done = restoreOf({ snapshotName: 'n' }, { archive, restored: { revision: 7, keys: 3, hash: '' } });
  expect(describeRestoredData(done, [snapshot])).toBe(`Restored 3 keys, as of ${at(9)}.`);
  expect(describeRestoredData(done, [])).toBe('Restored 3 keys.');
  expect(describeRestoredData(ofMoment, [], { keys: 1 })).toBe(
    'Restored the data of 2026-11-21 21:14:00 UTC. The cluster has 1 key now.',
  );
  expect(describeRestoredData(restoreOf({ undoOf: 'gone' }), [])).toBeUndefined();
});

test('a rebuild has one time for its data, and still names a store that was silent', () => {
  expect(show(automatic, [])).not.toContain('First start');
  const firstStart = { ...automatic.firstStart, stores: [{ name: 'far', message: 'no route' }] };
  const lines = show({ ...automatic, firstStart }, []);
  expect(lines.filter((line) => line.includes('the data of'))).toHaveLength(1);
  expect(lines).toContain('  Store far did not tell what it has: no route');
});

test.each([
  ['no pod has looked', {}, 'not known'],
  ['a pod has found no snapshot', { safeUntil: hoursAgo(1) }, 'none yet'],
])('the earliest moment if %s', (_, changes, words) => {
  expect(show({}, [], [policyOf({ changes: {} }, { changes })]).join('\n')).toContain(`Earliest moment  ${words}`);
});
