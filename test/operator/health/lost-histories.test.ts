import { expect, test } from '@jest/globals';
import { listLostHistories } from '../../../src/operator/health/lost-histories.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { clusterOf, condition, formedStatus, now, snapshotOf } from '../resources/objects.ts';

const conditions = [condition('Complete', 'True', 'Succeeded')];
const taken = (clusterId: string, keys: number, startTime: string) =>
  snapshotOf(
    `of-${clusterId}`,
    { storeName: 's' },
    { clusterId, keys, startTime, completionTime: startTime, conditions },
  );
const earlier = (id: string, keys = 3, day = 1) => taken(id, keys, `2020-01-0${day}T00:00:00Z`);
const own = (id: string) => taken(id, 0, now.toISOString());
const of = (kubernetesId: string, one: ReturnType<typeof taken>) => ({
  ...one,
  status: { ...one.status, kubernetesId },
});
const clusterWith = (status: object) => clusterOf('c', {}, { ...formedStatus, clusterId: 'b', ...status });

test.each([
  ['was created again', {}, [earlier('a'), own('b')], undefined, ['a']],
  ['was lost twice', {}, [earlier('a'), earlier('d', 1, 2)], undefined, ['d', 'a']],
  ['went back from a restore', { lineage: 3, clusterId: 'e' }, [earlier('a'), own('b')], undefined, ['a']],
  ['was restored in place', { pastRestores: [{}] }, [earlier('a')], undefined, []],
  ['began with an archive', { restoredFrom: {} }, [earlier('a')], undefined, []],
  ['has kept its volumes', {}, [earlier('a'), earlier('b', 3, 2)], undefined, []],
  ['has the same Kubernetes', {}, [earlier('a'), of('k', earlier('a', 3, 2)), of('k', own('b'))], undefined, []],
  ['has another Kubernetes', {}, [of('j', earlier('a')), of('k', own('b'))], undefined, ['a']],
  [
    'went back to its second Kubernetes of three',
    {},
    [of('j', earlier('a')), of('k', earlier('d', 3, 2)), of('l', earlier('e', 3, 3)), of('k', own('b'))],
    undefined,
    ['a'],
  ],
  ['follows an empty one', {}, [earlier('a', 0)], undefined, []],
  ['follows one whose keys may be in its changes', {}, [earlier('a', 0)], 's', ['a']],
])('the lost histories of a cluster that %s', (_, status, snapshots, changesStore, ids) => {
  expect(listLostHistories(clusterWith(status), snapshots, changesStore).map((one) => one.clusterId)).toEqual(ids);
});

test('status marks the snapshots of a lost history, and has the command that restores it', () => {
  const around = { runs: [earlier('a'), own('b')], policies: [], stores: [] };
  const screen = { columns: 80, toned: (_: unknown, text: string) => text, formatCommand: (line: string) => line };
  const lines = clusterLines(clusterDetails(clusterWith({}), around, now.getTime()), now.getTime(), screen, []);
  expect(lines).toContain('  kubectl raftsman restore c -n default last moment --store s --cluster-id a');
  expect(lines.filter((line) => line.includes('lost history'))).toEqual([expect.stringContaining('of-a')]);
});
