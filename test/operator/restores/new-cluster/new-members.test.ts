import { expect, test } from '@jest/globals';
import type { Alarm, MemberStatus } from '../../../../src/engines/engine.ts';
import { keyOf } from '../../../../src/kube/objects.ts';
import { inheritedAlarms, restoredMembers } from '../../../../src/operator/restores/new-cluster/new-members.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, condition, formedStatus, listOf, memberPod, restoreOf, viewsOf } from '../../resources/objects.ts';

test('members are asked for their data at the revision to which the restore has raised them', async () => {
  const [revision, expected] = [1_000_000_009, 1_000_000_007];
  const archive = { storeName: 's', key: 'k', revision: 7, keys: 5, hash: 'cafe' };
  const restore = restoreOf({ snapshotName: 'n' }, { archive });
  const status = { ...formedStatus, conditions: [condition('Ready', 'True', 'AllServe')] };
  const target = clusterOf('c2', { replicas: 1 }, status);
  const asked = Promise.withResolvers<number | undefined>();
  const deps = fakeDependencies({
    engine: {
      status: async () => ({ revision, memberId: '1', members: [], alarms: [] }) as unknown as MemberStatus,
      fingerprint: async (_endpoint, at = 0) => {
        asked.resolve(at);
        return { revision: at, keys: 5, hash: 'cafe' };
      },
    },
  });
  const members = restoredMembers(deps, () => {});
  members.poll(keyOf(restore), restore, target, [memberPod('c2', 0)]);
  expect(await asked.promise).toBe(expected);
  members.close();
});

const saying = (alarms: readonly Alarm[], members = listOf('c')): MemberStatus[] =>
  [...viewsOf('c', 0, 3, { alarms, members }).values()].flatMap(({ status }) => status ?? []);

const own: Alarm = { type: 'NoSpace', memberId: '1a' };
const foreign: Alarm = { type: 'NoSpace', memberId: 'beef' };
const ofNoMember: Alarm = { type: 'Corrupt', memberId: '0' };

test.each<[string, MemberStatus[], boolean, Alarm[]]>([
  ['of a member of this cluster is its own', saying([own]), false, []],
  ['of an unknown member came with the data, and is returned once', saying([own, foreign]), true, [foreign]],
  ['without a member came with the data while members start', saying([ofNoMember]), false, [ofNoMember]],
  ['without a member may be new once the cluster has served', saying([ofNoMember]), true, []],
  ['may be of any member while the answer has no member list', saying([foreign], []), true, []],
  ['is unknown without an answer', [], false, []],
])('an alarm: %s', (_, statuses, formed, inherited) => {
  expect(inheritedAlarms(statuses, formed)).toEqual(inherited);
});
