/** Which Secrets count as copies from another namespace. */
import { expect, test } from '@jest/globals';
import type { RaftClient } from '../../../../src/api/client.ts';
import type { Secret } from '../../../../src/kube/kinds.ts';
import { type Live, ownedBy } from '../../../../src/kube/objects.ts';
import { BROUGHT_BACK, CLUSTER, MANAGED_BY } from '../../../../src/operator/resources/labels.ts';
import { userNameOf } from '../../../../src/operator/users/clients/admit-client.ts';
import { findOrigin } from '../../../../src/operator/users/clients/copied-secret.ts';
import { meta, ownerOf } from '../../resources/objects.ts';

const clientIn = (namespace: string, cluster?: string) =>
  ({
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftClient',
    metadata: meta('api', { namespace }),
    spec: { cluster: { name: 'c', namespace: cluster } },
  }) as Live<RaftClient>;

const ours = { [MANAGED_BY]: 'raftsman' };
const restored = { ...ours, [BROUGHT_BACK]: 'night' };

/** Issued for a RaftClient in `from`, whose cluster is in `cluster`, and now in `namespace`. */
function secretOf(from: string, namespace: string, more: object = {}, cluster = from): Live<Secret> {
  const username = btoa(userNameOf(clientIn(from), 'password'));
  const data = { username, endpoints: btoa(`https://c-client.${cluster}.svc:2379`) };
  return { apiVersion: 'v1', kind: 'Secret', metadata: meta('api', { namespace, labels: restored, ...more }), data };
}

const copy = (more: object = {}) => secretOf('prod', 'staging', more);
const staging = clientIn('staging');
const [first, second] = ['a', 'b'].map((end) => `${'long'.repeat(9)}-${end}`) as [string, string];

// biome-ignore format: a table
const cases: readonly (readonly [string, Live<Secret>, Live<RaftClient> | undefined, string | undefined])[] = [
  ['a copy by Velero, before its RaftClient arrives', copy(), undefined, 'prod'],
  ['a copy by another tool, once its RaftClient has arrived', copy({ labels: ours }), staging, 'prod'],
  ['a Secret that a second restore has overwritten', copy({ ownerReferences: [ownedBy(staging)] }), staging, 'prod'],
  ['a copy whose cluster is in a third namespace', secretOf('shop', 'staging', {}, 'data'), clientIn('staging', 'data'), 'shop'],
  ['a copy between long namespaces that begin alike', secretOf(first, second), clientIn(second), first],
  ['no restore into the same namespace', secretOf('prod', 'prod'), undefined, undefined],
  ['no restore into the same long namespace', secretOf(first, first), clientIn(first), undefined],
  ['no Secret that rightly leads to another namespace', secretOf('shop', 'shop', {}, 'data'), clientIn('shop', 'data'), undefined],
  ['nor that one before its RaftClient arrives', secretOf('shop', 'shop', {}, 'data'), undefined, undefined],
  ['no copy that a user has made', copy({ labels: ours }), undefined, undefined],
  ['nor an applied one that came back', copy({ annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}' } }), undefined, undefined],
  ['no mirror that came back', copy({ annotations: { 'reflector.v1.k8s.emberstack.com/reflects': 'prod/api' } }), undefined, undefined],
  ['no Secret without our label', copy({ labels: { [BROUGHT_BACK]: 'night' } }), staging, undefined],
  ['no Secret of another owner', copy({ ownerReferences: [ownerOf('ExternalSecret', 'other')] }), staging, undefined],
  ['no Secret of a cluster', copy({ labels: { ...restored, [CLUSTER]: 'c' } }), staging, undefined],
  ['no Secret that is empty already', { ...copy(), data: undefined }, staging, undefined],
];

test.each(cases)('%s', (_, secret, client, origin) => expect(findOrigin(secret, client)).toBe(origin));
