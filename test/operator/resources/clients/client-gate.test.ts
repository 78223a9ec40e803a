import { expect, test } from '@jest/globals';
import { ownedBy } from '../../../../src/kube/objects.ts';
import { admitsClients, isAwaitingUsers, shutService } from '../../../../src/operator/resources/clients/client-gate.ts';
import { BROUGHT_BACK } from '../../../../src/operator/resources/labels.ts';
import { observeUsers, recall } from '../../../../src/operator/users/users-observe.ts';
import { fakeDependencies } from '../fake-dependencies.ts';
import { clusterOf, memberPod, meta, view } from '../objects.ts';

const withUsers = (enabled?: boolean, status?: object) =>
  clusterOf('c', { engine: { embedded: enabled === undefined ? {} : { users: { enabled } } } }, status);
const cluster = withUsers(true);
const serviceWith = (more: object) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: meta('c-client', more),
  spec: { selector: { a: 'b' } },
});
const labels = { [BROUGHT_BACK]: 'night' };
const [own, orphan] = [serviceWith({ labels, ownerReferences: [ownedBy(cluster)] }), serviceWith({})];
const restored = serviceWith({ labels });
const report = (status: 'True' | 'False', reason: string) => ({ users: { status, reason, message: '' } });

test.each<[boolean | undefined, string, object]>([
  [true, 'nothing is known of the users', {}],
  [true, 'the cluster has formed on kept disks', { cluster: withUsers(true, { formed: true }) }],
  [true, 'users wait for a person', report('False', 'RootSecretRequired')],
  [true, 'members refuse the operator, which then cannot remove a user', report('False', 'AuthenticationRequired')],
  [true, 'the operator has only just entered', report('True', 'LeftAsTheyAre')],
  [true, 'Velero has created the Service, and no member is ready', { service: restored }],
  [true, 'the Service is still shut', { service: shutService(own), pods: [memberPod('c', 0)] }],
  [false, 'users are on', report('True', 'Enabled')],
  [false, 'users are on behind a shut Service', { service: shutService(own), ...report('True', 'Enabled') }],
  [undefined, 'spec leaves users as they are', { cluster: withUsers() }],
  [undefined, 'spec turns users off', { cluster: withUsers(false), service: shutService(own) }],
  [undefined, 'the Service has served this cluster', { service: own }],
  [undefined, 'a deletion has left the Service on purpose', { service: orphan }],
  [undefined, 'a Service from Velero serves already', { service: restored, pods: [memberPod('c', 0)] }],
  [undefined, 'the cluster has served without users', { cluster: withUsers(true, { servedWithoutUsers: true }) }],
])('clients wait: %s, if %s', (expected, _, given) => {
  expect(isAwaitingUsers({ cluster, service: undefined, pods: [], users: undefined, ...given })).toBe(expected);
});

test('only a Service that exists, and is not shut, admits clients', () => {
  expect([own, shutService(own), undefined].map(admitsClients)).toEqual([true, false, false]);
});

test.each([
  ['present', 'its own StatefulSet', cluster, 'uid-of-set'],
  ['absent', 'a StatefulSet that is gone', cluster, 'uid-of-earlier-set'],
  ['absent', 'the StatefulSet of a deleted cluster', clusterOf('c', {}, undefined, { uid: 'earlier' }), 'uid-of-set'],
])('to the users of a new cluster, members are %s if they belong to %s', (members, _, owner, uid) => {
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet' };
  const metadata = meta('c', { uid: 'uid-of-set', ownerReferences: [ownedBy(owner)] });
  const member = memberPod('c', 0);
  const ownerReferences = [{ ...set, name: 'c', uid, controller: true }];
  const pods = { byIndex: () => [{ ...member, metadata: { ...member.metadata, ownerReferences } }] };
  const deps = fakeDependencies({ views: { pods, statefulSets: view({ ...set, metadata }) } });
  expect(observeUsers(deps, cluster, recall(deps, cluster, undefined)).observed.members).toBe(members);
});
