import { describe, expect, test } from '@jest/globals';
import { findWarnings } from '../../../../src/tools/put-back/objects/find-warnings.ts';
import { judgeObjects, type Present } from '../../../../src/tools/put-back/objects/leave-out.ts';
import type { ObjectFacts } from '../../../../src/tools/put-back/objects/object-facts.ts';
import { PastObjects } from '../../../../src/tools/put-back/objects/past-objects.ts';
import { defineWidgets, encrypt, madeAgain, readValue, store, terminating } from './stored-facts.ts';

const shop = store('namespaces/shop');

interface Story {
  /** At the moment, beside the Namespace and the object in question. All of them are selected. */
  readonly past?: readonly ObjectFacts[];
  /** Beside the Namespace. */
  readonly live?: readonly ObjectFacts[];
  readonly hasRestarted?: boolean;
  readonly isPlanned?: boolean;
}

/** Why the object is left out, or `back` and the warnings. */
function judge(object: ObjectFacts, { past: others = [], live = [], hasRestarted = false, isPlanned }: Story = {}) {
  const past = new PastObjects(new Map([shop, ...others, object].map((one) => [one.key, one])).values());
  const forms = [...Map.groupBy(live, ({ resource }) => resource)].map(([resource, some]) => {
    const [encryptions, versions] = [some.map((one) => one.encryption), some.flatMap((one) => one.version ?? [])];
    return [resource, { encryptions: new Set(encryptions), versions: new Set(versions), count: some.length }] as const;
  });
  const present: Present = {
    objects: new Map([shop, ...live].map((one) => [one.key, one])),
    addresses: new Map(live.flatMap(({ key, addresses = [] }) => addresses.map((one) => [one, [key]] as const))),
    forms: new Map(forms),
    hasRestarted,
  };
  const { comesBack, leftOut } = judgeObjects(past, past.all, present, isPlanned);
  expect(comesBack.has(object)).toBe(!leftOut.has(object));
  const warnings = findWarnings({ past, present, comesBack }).filter(({ kind }) =>
    [object.kind, 'Namespace'].includes(kind),
  );
  return leftOut.get(object) ?? ['back', ...warnings.map(({ reason }) => reason)].join(' ');
}

const config = store('configmaps/shop/app');
const deployment = store('deployments/shop/web');
const replicas = store('replicasets/shop/web-1', { owners: [deployment] });
const pod = store('pods/shop/web-1-a', { owners: [replicas] });
const labelled = (path: string, labels: object, more = {}) => store(path, { metadata: { labels }, ...more });
const slice = (by: string) => labelled('endpointslices/shop/web', { 'endpointslice.kubernetes.io/managed-by': by });
const endpoints = (address: object) => store('services/endpoints/shop/web', { subsets: [{ addresses: [address] }] });
const service = (name: string, spec: object) => store(`services/specs/shop/${name}`, { spec });
const complete = { status: { conditions: [{ type: 'Complete', status: 'True' }] } };
const ofRaftsman = { 'app.kubernetes.io/managed-by': 'raftsman' };

test.each<[string, ObjectFacts, string]>([
  ['a ConfigMap', config, 'back'],
  ['a pod of a controller', pod, 'Generated'],
  ['a pod without owner', store('pods/shop/bare'), 'PodWithoutOwner'],
  ['the ephemeral claim of a pod', store('persistentvolumeclaims/shop/tmp', { owners: [pod] }), 'Generated'],
  ['a generated EndpointSlice', slice('endpointslice-controller.k8s.io'), 'Generated'],
  ['a mirrored EndpointSlice', slice('endpointslicemirroring-controller.k8s.io'), 'Generated'],
  ['an EndpointSlice of a user', slice('shop.test'), 'back'],
  [
    'labelled Endpoints',
    labelled('services/endpoints/shop/a', { 'endpoints.kubernetes.io/managed-by': 'x' }),
    'Generated',
  ],
  ['Endpoints that point to pods', endpoints({ targetRef: { kind: 'Pod' } }), 'Generated'],
  ['Endpoints of a user', endpoints({ ip: '192.0.2.1' }), 'back'],
  ['an Event', store('events/shop/a'), 'DescribesPresent'],
  ['a Lease', store('leases/shop/a'), 'DescribesPresent'],
  ['a Node', store('minions/a'), 'DescribesPresent'],
  ['a VolumeAttachment', store('volumeattachments/a'), 'DescribesPresent'],
  ['an IPAddress', store('ipaddresses/10.0.0.1'), 'DescribesPresent'],
  ['an allocation map', readValue('ranges/servicenodeports', 'k8s\0'), 'DescribesPresent'],
  ['a key with a lease', { ...config, hasLease: true }, 'Leased'],
  [
    'an object in deletion',
    store('configmaps/shop/a', { metadata: { deletionTimestamp: '2026-12-22T14:03:00Z' } }),
    'WasTerminating',
  ],
  ['a value that is cut off', readValue('configmaps/shop/a', 'k8s\0\n\x7f'), 'Damaged'],
  ['a value of another program', readValue('configmaps/shop/a', 'hello'), 'Damaged'],
  ['a value of another kind', store('configmaps/shop/a', { kind: 'Secret' }), 'Damaged'],
  ['a value of another name', store('configmaps/shop/a', { metadata: { name: 'b' } }), 'Damaged'],
  ['an encrypted pod', encrypt('pods/shop/a'), 'Generated'],
  ['an encrypted Service', encrypt('services/specs/shop/a'), 'Unreadable'],
  ['an encrypted volume', encrypt('persistentvolumes/a'), 'Unreadable'],
  ['an encrypted Job', encrypt('jobs/shop/a'), 'Unreadable'],
  ['a finished Job', store('jobs/shop/a', complete), 'back'],
  ['an unfinished Job', store('jobs/shop/a'), 'back JobRunsAgain'],
  ['a finished Job of Raftsman', labelled('jobs/shop/a', ofRaftsman, complete), 'back'],
  ['an unfinished Job of Raftsman', labelled('jobs/shop/a', ofRaftsman), 'WouldActAgain'],
  ['a LoadBalancer', service('a', { type: 'LoadBalancer' }), 'back LoadBalancerDeleted'],
  ['a node port', service('a', { ports: [{ nodePort: 30080 }] }), 'back NodePortUnreserved'],
  ['a webhook configuration', store('mutatingwebhookconfigurations/a'), 'back BackendNeeded'],
  [
    'an APIService of pods',
    store('apiregistration.k8s.io/apiservices/a', { spec: { service: {} } }),
    'back BackendNeeded',
  ],
])('by itself, %s', (_what, object, verdict) => {
  expect(judge(object)).toBe(verdict);
});

test.each(['RaftRestore', 'RaftRecovery', 'RaftCompaction'])('a %s comes back only if it had ended', (kind) => {
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
  const path = `raftsman.dev/${plural}/shop/a`;
  const definition = store(`apiextensions.k8s.io/customresourcedefinitions/${plural}.raftsman.dev`, {
    spec: { names: { kind }, scope: 'Namespaced', versions: [{ name: 'v1' }] },
    status: { storedVersions: ['v1'] },
  });
  const story = { past: [definition], live: [definition] };
  expect(judge(store(path, { kind }), story)).toBe('WouldActAgain');
  expect(judge(store(path, { kind, status: { startTime: 'then' } }), story)).toBe('WouldActAgain');
  expect(judge(store(path, { kind, status: { completionTime: 'then' } }), story)).toBe('back');
  expect(judge({ ...encrypt(path), kind }, { ...story, live: [definition, encrypt(`${path}2`)] })).toBe('Unreadable');
});

const account = store('serviceaccounts/shop/ci');
const token = store('secrets/shop/ci', {
  type: 'kubernetes.io/service-account-token',
  metadata: {
    annotations: { 'kubernetes.io/service-account.name': 'ci', 'kubernetes.io/service-account.uid': account.uid },
  },
});
const grandchild = store('configmaps/shop/deep', { owners: [replicas] });
const secret = store('secrets/shop/a');

// biome-ignore format: a table
test.each<[string, ObjectFacts, Story, string]>([
  ['exists', config, { live: [config] }, 'Exists'],
  ['was made again', config, { live: [madeAgain(config)] }, 'MadeAgain'],
  ['was made again, and that is being deleted', config, { live: [terminating(madeAgain(config))] }, 'MadeAgain'],
  ['is still being deleted', config, { live: [terminating(config)] }, 'back'],
  ['exists in a namespace that is being deleted', config, { live: [config, terminating(shop)] }, 'back NamespaceTerminating'],
  ['is gone from a namespace that was made again', config, { live: [madeAgain(shop)] }, 'back NamespaceMadeAgain'],
  ['is gone from a new namespace that is being deleted', config, { live: [terminating(madeAgain(shop))] }, 'NamespaceMissing'],
  ['was in a namespace in deletion', config, { past: [terminating(shop)], live: [terminating(shop)] }, 'NamespaceMissing'],
  ['has an owner that exists', replicas, { past: [deployment], live: [deployment] }, 'back'],
  ['has an owner that comes back', replicas, { past: [deployment] }, 'back'],
  ['exists, and is about to follow its owner', replicas, { past: [deployment], live: [replicas] }, 'back'],
  ['exists as an orphan', replicas, { past: [deployment], live: [{ ...replicas, owners: [] }] }, 'Exists'],
  ['had lost its owner', replicas, {}, 'OwnerMissing'],
  ['has an owner with a new uid', replicas, { past: [deployment], live: [madeAgain(deployment)] }, 'OwnerMissing'],
  ['has an owner whose owner has a new uid', grandchild, { past: [deployment, replicas], live: [madeAgain(deployment)] }, 'OwnerMissing'],
  ['has one of two owners left', store('secrets/shop/a', { owners: [deployment, config] }), { past: [config] }, 'back'],
  ['has an owner in another namespace', store('secrets/other/a', { owners: [config] }), { past: [config, store('namespaces/other')] }, 'OwnerMissing'],
  ['is a claim whose owner has a new uid', store('persistentvolumeclaims/shop/a', { owners: [deployment] }), { past: [deployment], live: [madeAgain(deployment)] }, 'back'],
  ['is a token whose account comes back', token, { past: [account] }, 'back'],
  ['is a token whose account has a new uid', token, { past: [account], live: [madeAgain(account)] }, 'OwnerMissing'],
  ['an earlier attempt has written', config, { live: [config], isPlanned: true }, 'back'],
  ['was made again since the plan', config, { live: [madeAgain(config)], isPlanned: true }, 'MadeAgain'],
  ['is a Secret that was made again since the plan', secret, { live: [madeAgain(secret)], isPlanned: true }, 'back'],
])('an object that %s', (_what, object, story, verdict) => {
  expect(judge(object, story)).toBe(verdict);
});

test.each([
  [{ clusterIP: '10.0.0.5' }, { clusterIP: '10.0.0.6' }, 'back'],
  [{ clusterIP: 'None' }, { clusterIP: 'None' }, 'back'],
  [{ clusterIP: '10.0.0.5' }, { clusterIP: '10.0.0.5' }, 'AddressTaken'],
  [{ clusterIPs: ['10.0.0.5', 'fd00::5'] }, { clusterIP: 'fd00::5' }, 'AddressTaken'],
  [{ ports: [{ nodePort: 30080 }] }, { ports: [{ port: 1 }, { nodePort: 30080 }] }, 'AddressTaken'],
  [{ healthCheckNodePort: 30080 }, { ports: [{ nodePort: 30080 }] }, 'AddressTaken'],
])('a Service with %j beside one with %j', (old, other, verdict) => {
  expect(judge(service('old', old), { live: [service('other', other)] })).toBe(verdict);
});

const claim = store('persistentvolumeclaims/shop/files', { spec: { volumeName: 'disk' } });
const volume = (policy: string, phase = 'Bound', uid = claim.uid) =>
  store('persistentvolumes/disk', {
    spec: { persistentVolumeReclaimPolicy: policy, claimRef: { uid } },
    status: { phase },
  });

test.each<[string, string, ObjectFacts[], string, string]>([
  ['Retain', 'is gone', [], 'back', 'back'],
  ['Retain', 'is released', [volume('Retain', 'Released')], 'Exists', 'back'],
  ['Retain', 'has another claim', [volume('Retain', 'Bound', 'other')], 'Exists', 'back ClaimLost'],
  ['Delete', 'is gone', [], 'VolumeDeleted', 'back ClaimLost'],
  ['Delete', 'is released', [volume('Delete', 'Released')], 'Exists', 'back VolumeReleased'],
  [
    'Delete',
    'is released and being deleted',
    [terminating(volume('Delete', 'Released'))],
    'VolumeDeleted',
    'back ClaimLost',
  ],
  ['Delete', 'is bound and being deleted', [terminating(volume('Delete'))], 'back', 'back'],
])('a volume with the policy %s that %s, and its claim', (policy, _what, live, ofVolume, ofClaim) => {
  const old = volume(policy);
  expect([judge(old, { past: [claim], live }), judge(claim, { past: [old], live })]).toEqual([ofVolume, ofClaim]);
});

test.each([
  ['is bound to it', volume('Delete'), 'back VolumeTerminating'],
  ['is bound to it and retained', volume('Retain'), 'back VolumeTerminating'],
  ['is released', volume('Delete', 'Released'), 'back ClaimLost'],
  ['has another claim', volume('Retain', 'Bound', 'other'), 'back ClaimLost'],
])('a claim whose volume was deleted first, and %s', (_what, now, verdict) => {
  const live = [terminating(now), terminating(claim)];
  expect(judge(claim, { past: [terminating(volume('Delete'))], live })).toBe(verdict);
});

const sealed = encrypt('secrets/shop/a');
const underKms = (path: string, keyId: string) => readValue(path, `k8s:enc:kms:v2:vault:\n\x01x\x12\x01${keyId}`);

// biome-ignore format: a table
test.each<[string, ObjectFacts, ObjectFacts[], string]>([
  ['a key that live ones use', sealed, [encrypt('secrets/other/b')], 'back OwnersUnknown'],
  ['another key', sealed, [encrypt('secrets/other/b', 'aescbc:v1:two')], 'EncryptionKeyUnused'],
  ['another provider', sealed, [encrypt('secrets/other/b', 'aesgcm:v1:one')], 'EncryptionKeyUnused'],
  ['a key that only another kind uses', sealed, [store('secrets/other/b'), encrypt('configmaps/other/b')], 'EncryptionKeyUnused'],
  ['no key, beside encrypted ones', secret, [encrypt('secrets/other/b')], 'EncryptionKeyUnused'],
  ['a key of a KMS that live ones use', underKms('secrets/shop/a', '1'), [underKms('secrets/other/b', '1')], 'back OwnersUnknown'],
  ['an older key of a KMS', underKms('secrets/shop/a', '1'), [underKms('secrets/other/b', '2')], 'EncryptionKeyUnused'],
  ['a key, that was changed since', sealed, [{ ...sealed, digest: 'other' }], 'Exists'],
  ['a key, that was put back before', sealed, [{ ...sealed, createRevision: 9 }], 'Exists'],
  ['a key, that was made again', sealed, [{ ...sealed, digest: 'other', createRevision: 9 }], 'MadeAgain'],
])('a Secret under %s', (_what, object, live, verdict) => {
  expect(judge(object, { live })).toBe(verdict);
});

const [early, late] = ['key-2026-12-29T01:05:00Z', 'key-2026-12-29T01:40:00Z'];
const underKey = (path: string, provider: string, name: string, random = '') =>
  readValue(path, `k8s:enc:${provider}:v1:${name}:${random.padEnd(64, '\xff')}`);

describe.each(['aescbc', 'aesgcm', 'secretbox', 'kms'])('names with colons, of %s', (provider) => {
  test.each([
    [early, late, 'EncryptionKeyUnused'],
    ['key:1', 'key:2', 'EncryptionKeyUnused'],
    ['key', 'key:2', 'EncryptionKeyUnused'],
    [`key:${early}`, 'key', 'EncryptionKeyUnused'],
    [early, early, 'back OwnersUnknown'],
  ])('a Secret under %s, beside two under %s', (then, now, verdict) => {
    const live = ['b', 'c'].map((name) => underKey(`secrets/other/${name}`, provider, now));
    expect(judge(underKey('secrets/shop/a', provider, then), { live })).toBe(verdict);
  });
});

test.each(['aescbc', 'aesgcm', 'secretbox'])('a colon among the random bytes of %s makes no other key', (provider) => {
  for (const name of ['key', early])
    for (const random of [':', 'x:', 'a:b:', '\xff:']) {
      const live = [underKey('secrets/other/b', provider, name)];
      expect(judge(underKey('secrets/shop/a', provider, name, random), { live })).toBe('back OwnersUnknown');
    }
});

test.each(['aesgcm', 'secretbox'])(
  'if the only live value of %s fits two names, the user is asked for another',
  (provider) => {
    const [old, live] = [
      underKey('secrets/shop/a', provider, 'key'),
      underKey('secrets/other/b', provider, 'key', 'x:'),
    ];
    expect(() => judge(old, { live: [live] })).toThrow('Create any Secret');
    expect(judge(old, { live: [live, underKey('secrets/other/c', provider, 'key')] })).toBe('back OwnersUnknown');
  },
);

test('the length of a value of aescbc shows where the name of its key ends', () => {
  const live = [underKey('secrets/other/b', 'aescbc', 'key', '2:')];
  expect(judge(underKey('secrets/shop/a', 'aescbc', 'key:2'), { live })).toBe('EncryptionKeyUnused');
  expect(judge(underKey('secrets/shop/a', 'aescbc', 'key'), { live })).toBe('back OwnersUnknown');
});

test.each<[string, ObjectFacts, Story, string]>([
  ['the only encrypted Secret', sealed, {}, 'Create any Secret (kubectl create secret'],
  [
    'the only plain Secret, after a restart of the API server',
    secret,
    { hasRestarted: true },
    'that are not encrypted',
  ],
  ['an encrypted claim', encrypt('persistentvolumeclaims/shop/a'), {}, 'encrypts its persistentvolumeclaims'],
])('%s is refused, since workloads would start without it', (_what, object, story, message) => {
  expect(() => judge(object, story)).toThrow(message);
});

const widget = (version: string) => store('shop.test/widgets/shop/a', { apiVersion: `shop.test/${version}` });
const both = defineWidgets(['v1', 'v1beta1']);
const converting = defineWidgets(['v1', 'v1beta1'], { conversion: { strategy: 'Webhook' } });
const alpha = (name: string) => store(`mutatingadmissionpolicies/${name}`, { apiVersion: 'a/v1alpha1' });

// biome-ignore format: a table
test.each<[string, ObjectFacts, Story, string]>([
  ['its CRD comes back', widget('v1beta1'), { past: [both] }, 'back'],
  ['its CRD was made again', widget('v1'), { past: [both], live: [madeAgain(both)] }, 'back'],
  ['its CRD has dropped the version', widget('v1beta1'), { past: [both], live: [defineWidgets()] }, 'VersionDropped'],
  ['its CRD has another scope', widget('v1'), { past: [both], live: [defineWidgets(['v1'], { scope: 'Cluster' })] }, 'DefinitionMissing'],
  ['its CRD was in deletion', widget('v1'), { past: [terminating(both)] }, 'DefinitionMissing'],
  ['a webhook converts it', widget('v1beta1'), { past: [converting] }, 'back BackendNeeded'],
  ['it is encrypted, and may have a dropped version', encrypt('shop.test/widgets/shop/a'), { past: [both], live: [defineWidgets(), encrypt('shop.test/widgets/shop/b')] }, 'VersionDropped'],
  ['no live object has its built-in alpha version', alpha('a'), {}, 'VersionDropped'],
  ['a live object has its built-in alpha version', alpha('a'), { live: [alpha('b')] }, 'back'],
])('the version of an object, if %s', (_what, object, story, verdict) => {
  expect(judge(object, story)).toBe(verdict);
});
