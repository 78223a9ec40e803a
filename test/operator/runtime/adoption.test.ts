import { expect, test } from '@jest/globals';
import { isOrphan } from '../../../src/operator/runtime/adoption.ts';

const labels = { cluster: 'c' };
const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'theirs', uid: 'u' };

test.each([
  ['with our labels and no owner', true, {}],
  ['with further labels', true, { labels: { ...labels, team: 'shop' } }],
  ['with the labels of another cluster', false, { labels: { cluster: 'd' } }],
  ['without labels', false, { labels: {} }],
  ['with an owner that is no controller', false, { ownerReferences: [owner] }],
  ['that is being deleted', false, { deletionTimestamp: '2026-11-22T02:00:00Z' }],
])('an object %s may be taken back: %s', (_, expected, metadata) => {
  const object = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'c-ca', labels, ...metadata } };
  expect(isOrphan(object, labels)).toBe(expected);
});
