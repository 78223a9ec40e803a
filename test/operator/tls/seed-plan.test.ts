import { expect, test } from '@jest/globals';
import type { Secret } from '../../../src/kube/kinds.ts';
import { ownedBy } from '../../../src/kube/objects.ts';
import { clusterMarks } from '../../../src/operator/resources/labels.ts';
import { copyOf, markFirstStart, readCaFiles } from '../../../src/operator/resources/tls/ca-seed.ts';
import { lifetimeOf } from '../../../src/operator/tls/authority.ts';
import { authoritySecret } from '../../../src/operator/tls/issue-certificates.ts';
import { findOtherNamespace, planCopy, planSeeding, takesSeed } from '../../../src/operator/tls/seed-plan.ts';
import { newAuthority } from '../../../src/operator/tls/x509.ts';
import { clusterOf, namespace, now } from '../resources/objects.ts';
import { leafSecretOf } from './secrets.ts';

const managed = (more = {}) => ({ tls: { mode: 'Managed', managed: more } });
const named = managed({ seedSecret: 'mine' });
const deleted = { storage: { size: '1Gi', retention: { whenDeleted: 'Delete' } } };
const formed = { formed: true };
const cluster = clusterOf('c', managed());

function caOf(generation: number, mark?: string): Secret {
  const made = () => newAuthority('a', lifetimeOf(3650, now.getTime()));
  return authoritySecret(cluster, { current: { client: made(), peer: made() }, generation, since: 0 }, mark);
}
const [ca, older] = [caOf(2, markFirstStart(cluster)), caOf(1)];
const changed = (secret: Secret, metadata: object) => ({ ...secret, metadata: { ...secret.metadata, ...metadata } });
const theirs = ({ data }: Secret, name = 'mine') => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data });
const [copy, stale] = [copyOf(cluster, ca), copyOf(cluster, older)];
const setOf = (ownerReferences: object[]) => ({ metadata: { ownerReferences } }) as never;

test.each<[string, boolean, object | undefined, Secret | undefined, never?]>([
  ['a new cluster', true, undefined, undefined],
  ['one on retained disks that has waited for its seed', true, formed, undefined],
  ['one whose members have come back without its Secrets', true, undefined, undefined, setOf([])],
  ['one that has created a CA, and waits for its store', true, undefined, ca],
  ['one that has created its members', false, undefined, ca, setOf([ownedBy(cluster)])],
  ['one whose StatefulSet is created again', false, formed, ca],
  ['one whose CA a user has deleted', false, formed, undefined, setOf([ownedBy(cluster)])],
  ['one whose CA has come back from a backup', false, undefined, caOf(1, 'uid-of-the-earlier/')],
  ['one whose CA is of an earlier release', false, undefined, older],
])('%s takes a seed: %s', (_, takes, status, authority, statefulSet = undefined) => {
  expect(takesSeed(clusterOf('c', managed(), status), authority, statefulSet)).toBe(takes);
});

test.each<[string, boolean, object, object | undefined]>([
  ['one that has run', false, managed(), formed],
  ['one that names a seed', true, named, formed],
  ['one that has not formed', true, managed(), undefined],
])(
  'without its CA and its StatefulSet, but with its certificates, %s takes a seed unchecked: %s',
  (_, takes, spec, status) => {
    expect(takesSeed(clusterOf('c', spec, status), undefined, undefined, true)).toBe(takes);
  },
);

test.each<[string, object, Secret | undefined, object]>([
  ['none', managed(), undefined, { kind: 'none' }],
  ['a named one that is missing', named, undefined, { reason: 'SeedNotFound' }],
  ['an empty one', named, theirs({ ...ca, data: {} }), { reason: 'SeedInvalid' }],
  ['a copy from before a replacement', managed({ caGeneration: 2 }), stale, { state: { generation: 1 } }],
  ['one without annotations', managed({ caGeneration: 3 }), theirs(ca), { state: { generation: 3 } }],
  ["another cluster's copy", managed(), copyOf(clusterOf('d'), ca), { kind: 'none' }],
  ['the same, if the user names it', named, copyOf(clusterOf('d'), ca), { kind: 'take' }],
])('the seed: %s', (_, spec, seed, wanted) => {
  expect(planSeeding(clusterOf('c', spec), undefined, seed)).toMatchObject(wanted);
});

test('a seed is taken once, although the CA moves on, and again when it changes', () => {
  const moved = caOf(2, markFirstStart(cluster, stale));
  expect([stale, copy].map((seed) => planSeeding(cluster, moved, seed).kind)).toEqual(['none', 'take']);
});

test.each(['', '\n', '\n\n', '\r\n'])('files that end in %j are the same files', (end) => {
  const typed = Object.entries(ca.data!).map(([key, text]) => [key, btoa(atob(text).trim() + end)]);
  expect(readCaFiles({ ...ca, data: { ...Object.fromEntries(typed), note: 'AA==' } })).toEqual(ca.data);
});

const dropped = { unknownFields: 'spec.autoRestore was dropped' };

test.each<[string, string, object, Secret | undefined, { given?: Secret; status?: object; more?: object }]>([
  ['retained disks', 'write', {}, undefined, {}],
  ['autoRestore', 'write', { ...deleted, autoRestore: { storeName: 's' } }, undefined, {}],
  ['neither', 'none', deleted, undefined, {}],
  ['neither any more', 'delete', deleted, copy, {}],
  ['a dropped autoRestore', 'none', deleted, copy, { more: dropped }],
  ['a current copy', 'none', {}, copy, {}],
  ['a stale copy', 'write', {}, stale, {}],
  ['a saved copy before the first start', 'none', deleted, stale, { status: {} }],
  ["a user's Secret of that name", 'watch', {}, theirs(older, 'c-ca-seed'), {}],
  ['the same, without a need for it', 'none', deleted, theirs(older, 'c-ca-seed'), {}],
  ['a copy that a secret store owns', 'watch', {}, changed(stale, { ownerReferences: [{}] }), {}],
  ['a copy that the user names', 'none', managed({ seedSecret: 'c-ca-seed' }), stale, { given: stale }],
  ['a named seed', 'none', named, undefined, {}],
  ['a named seed that is missing', 'watch', named, copy, {}],
  ['a named seed that is out of date', 'write', named, stale, { given: theirs(older) }],
  ['a named seed that is current', 'delete', named, copy, { given: theirs(ca) }],
])('the copy, with %s: %s', (_, step, spec, there, { given, status = formed, more }) => {
  const one = clusterOf('c', { ...managed(), ...spec }, status, more);
  expect(planCopy({ cluster: one, authority: ca, there, given })).toBe(step);
});

test.each([
  ['its own namespace', namespace, undefined],
  ['another namespace', 'production', 'NameTaken'],
])('a cluster whose certificate has come back from %s', (_, from, reason) => {
  const server = leafSecretOf('server', { leaf: { hosts: [`c-client.${from}.svc`] } });
  const orphan = changed(server, { labels: clusterMarks('c'), ownerReferences: [] });
  expect(findOtherNamespace(cluster, orphan)?.reason).toBe(reason);
});
