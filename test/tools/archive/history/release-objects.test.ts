/** Which values a rollback would lose, and which keys a list reads to know that. */
import { expect, test } from '@jest/globals';
import { toKeyFilter } from '../../../../src/tools/archive/history/key-filter.ts';
import { losesOwnValues, type ReleaseObject } from '../../../../src/tools/archive/history/release-objects.ts';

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

test.each([
  [['deployment/web'], '/registry/configmaps/shop/state', true],
  [[], '/registry/clusterroles/reader', true],
  [[], '/registry/pods/shop/web-0', true],
  [['deployment/web'], '/registry/leases/kube-system/kube-scheduler', false],
  [['/shop/config'], '/shop/other', false],
])('the list of %j in a namespace keeps the archived changes of %s: %s', (words, key, isKept) => {
  expect(toKeyFilter({ words, namespaces: ['shop'] })!(key)).toBe(isKept);
});
