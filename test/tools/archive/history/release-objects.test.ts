/** Which values a rollback would lose, and which keys a list reads to know that. */
import { expect, test } from '@jest/globals';
import { toStored } from '../../../../src/tools/archive/history/helm-release.ts';
import { toKeyFilter } from '../../../../src/tools/archive/history/key-filter.ts';
import {
  isChangedSince,
  losesOwnValues,
  type ReleaseObject,
} from '../../../../src/tools/archive/history/release-objects.ts';

const widget = (spec: object, owners: Record<string, string> = {}) => {
  const managedFields = Object.entries(owners).map(([manager, field]) => ({
    manager,
    fieldsV1: { 'f:spec': { [`f:${field}`]: {} } },
  }));
  return { apiVersion: 'shop.test/v1', kind: 'Widget', metadata: { name: 'w', managedFields }, spec };
};
const byHelm = (spec: object) => widget(spec, { helm: 'a' });
const edited = (spec: object) => widget(spec, { helm: 'a', 'kubectl-edit': 'b' });

test.each([
  ['Helm has changed its own value', { a: 1 }, byHelm({ a: 1 }), byHelm({ a: 2 }), false],
  [
    'Kubernetes has rewritten another value',
    { a: 1, b: 0.5 },
    byHelm({ a: 1, b: '500m' }),
    byHelm({ a: 2, b: '500m' }),
    false,
  ],
  ['an empty value is not stored', { a: 1, b: '' }, byHelm({ a: 1 }), byHelm({ a: 1, b: 'x' }), false],
  ['a value of another program stays', { a: 1 }, edited({ a: 1, b: 1 }), edited({ a: 2, b: 1 }), false],
  ['another program changes its own value meanwhile', { a: 1 }, edited({ a: 1, b: 1 }), edited({ a: 1, b: 2 }), false],
  ['the chart takes over a value of another program', { a: 1 }, edited({ a: 1, b: 1 }), byHelm({ a: 1, b: 2 }), true],
  ['a value was removed by hand', { a: 1, b: 1 }, byHelm({ a: 1 }), byHelm({ a: 2, b: 1 }), true],
  ['a failed upgrade has not reached an edit', { a: 1, b: 1 }, edited({ a: 1, b: 2 }), edited({ a: 1, b: 2 }), true],
  ['a dropped object had an edit', { a: 1, b: 1 }, edited({ a: 1, b: 2 }), undefined, true],
])('whether a rollback loses values if %s', (_, spec, before, after, loses) => {
  const one = { old: widget(spec), before: { object: before }, after: after && { object: after } };
  expect(losesOwnValues(one as unknown as ReleaseObject)).toBe(loses);
});

const secret = (more: object) => ({ ...widget({}, { helm: 'a', rotator: 'b' }), kind: 'Secret', ...more });
const chart = { ...widget({}), kind: 'Secret', stringData: { user: 'ann' } };
const stored = (user: string, token: string) => ({ object: secret({ data: { user: btoa(user), token } }) });
const laterEdit = (b: number) => ({ object: edited({ a: 2, b: 1, c: b }) });

test.each([
  ['another program has renewed its token in a Secret', stored('ann', 'new'), false],
  ['a value of stringData was edited', stored('bob', 'old'), true],
])('whether an object has changed since the upgrade if %s', (_, newest, isChanged) => {
  const [old, same] = [toStored(chart), stored('ann', 'old')];
  const one = { old, next: old, before: same, after: same, newest } as unknown as ReleaseObject;
  expect([losesOwnValues(one), isChangedSince(one)]).toEqual([false, isChanged]);
});

test.each([
  [1, false],
  [2, true],
])('a replace overwrites no later value: %i, %s', (later, isChanged) => {
  const manifests = { old: widget({ a: 1, b: 1 }), next: widget({ a: 2, b: 1 }) };
  const one = {
    ...manifests,
    before: { object: edited({ a: 1, b: 2 }) },
    after: laterEdit(1),
    newest: laterEdit(later),
  };
  expect(isChangedSince(one as unknown as ReleaseObject)).toBe(isChanged);
});

test.each([
  [['deployment/web'], '/registry/configmaps/shop/state', true],
  [[], '/registry/clusterroles/reader', true],
  [[], '/registry/pods/shop/web-0', true],
  [['deployment/web'], '/registry/leases/kube-system/kube-scheduler', false],
  [['/shop/config'], '/shop/other', false],
])('the list of %j in a namespace keeps the archived changes of %s: %s', (words, key, isKept) => {
  expect(toKeyFilter({ words, namespaces: ['shop'] })!(key)).toBe(isKept);
});
