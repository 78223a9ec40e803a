import { expect, test } from '@jest/globals';
import type { ObjectSelector } from '../../../../src/archives/kubernetes/object-keys.ts';
import { ObjectsWay } from '../../../../src/tools/put-back/objects/objects-way.ts';
import { PastObjects } from '../../../../src/tools/put-back/objects/past-objects.ts';
import { addRelated, findMatches, findPerhapsOwned } from '../../../../src/tools/put-back/objects/select-objects.ts';
import { defineWidgets, encrypt, formatName, kubernetes, store } from './stored-facts.ts';

const deployment = store('deployments/shop/web');
const widget = store('shop.test/widgets/other/db');
const past = new PastObjects([
  store('namespaces/shop'),
  deployment,
  store('replicasets/shop/web-1', { owners: [deployment] }),
  store('persistentvolumeclaims/shop/files', { spec: { volumeName: 'disk' } }),
  store('persistentvolumes/disk'),
  encrypt('secrets/shop/sealed'),
  store('namespaces/other'),
  defineWidgets(),
  widget,
  store('configmaps/other/web', { owners: [widget] }),
]);
const select = (selector: ObjectSelector) => addRelated(past, findMatches(past, selector, kubernetes.customKinds));
const format = (some: Iterable<Parameters<typeof formatName>[0]>) => [...some].map(formatName).sort().join(' ');

const shop = 'Deployment/web Namespace/shop PersistentVolumeClaim/files ReplicaSet/web-1 Secret/sealed';
const crd = 'CustomResourceDefinition/widgets.shop.test';

test.each<[ObjectSelector, string, string]>([
  [{ namespaces: ['shop'] }, shop, 'PersistentVolume/disk'],
  [{ names: ['ns/shop'] }, shop, 'PersistentVolume/disk'],
  [{ namespaces: ['shop'], names: ['web'] }, 'Deployment/web ReplicaSet/web-1', 'Namespace/shop'],
  [{ names: ['web'] }, 'ConfigMap/web Deployment/web ReplicaSet/web-1', 'Namespace/other Namespace/shop'],
  [{ kinds: ['rs'] }, 'ReplicaSet/web-1', 'Namespace/shop'],
  [{ kinds: ['wd'] }, 'ConfigMap/web Widget/db', `${crd} Namespace/other`],
  [{ names: ['crd/widgets.shop.test'] }, `ConfigMap/web ${crd} Widget/db`, 'Namespace/other'],
  [{ namespaces: ['shop'], names: ['pv/disk'] }, 'PersistentVolume/disk', ''],
])('%j takes what was deleted with the matches, and only what these need', (selector, wanted, needed) => {
  const selected = select(selector);
  expect([format(selected.wanted), format(selected.needed)]).toEqual([wanted, needed]);
});

test.each<[ObjectSelector, string, string | undefined]>([
  [
    { namespaces: ['shop', 'otter'] },
    'there was no namespace otter at that moment. Check the spelling',
    'Did you mean other?',
  ],
  [
    { namespaces: ['shop'], names: ['pvc/files', 'deploy/wep'] },
    'no deploy/wep in shop at that moment. Check the spelling',
    'Did you mean web?',
  ],
  [
    { namespaces: ['other'], names: ['deploy/web'] },
    'no deploy/web in other at that moment. Check the spelling',
    undefined,
  ],
  [{ kinds: ['cronjob'] }, 'no object of the kinds cronjob', undefined],
  [
    { namespaces: ['shop'], kinds: ['deploy', 'secrte'] },
    'no kind secrte at that moment. Check the spelling',
    'Did you mean secret?',
  ],
])('%j is refused, since a part of it matches nothing', (selector, message, hint) => {
  expect(() => select(selector)).toThrow(expect.objectContaining({ message: expect.stringContaining(message), hint }));
});

test('a kind that exists may have no object, beside one that has', () => {
  expect(format(select({ namespaces: ['shop'], kinds: ['rs', 'cronjob', 'wd'] }).wanted)).toBe('ReplicaSet/web-1');
});

test.each([
  [{}, 'would take every object'],
  [{ namespaces: [], kinds: [], names: [], etcdPrefix: '/registry' }, 'would take every object'],
  [{ deletedUntil: 'noon' }, 'use a time such as'],
])('%j is refused before anything is read', (selection, message) => {
  expect(() => new ObjectsWay(selection, new AbortController().signal)).toThrow(message);
});

test.each([
  ['deploy/web', 'Secret/sealed'],
  ['wd/db', ''],
  ['ns/shop', ''],
])('beside %s, these encrypted objects may have had a selected owner: %j', (name, perhaps) => {
  expect(format(findPerhapsOwned(past, select({ names: [name] })))).toBe(perhaps);
});
