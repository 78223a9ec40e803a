import { expect, test } from '@jest/globals';
import { BROUGHT_BACK } from '../../../../src/operator/resources/labels.ts';
import { withSalt } from '../../../../src/operator/restores/replacement/lineage-salt.ts';
import { clusterOf, restoreOf } from '../../resources/objects.ts';

const restored = clusterOf('c', {}, undefined, { labels: { [BROUGHT_BACK]: 'nightly' } });

test.each([
  ['none for a cluster whose members have data', clusterOf(), ['c-0'], undefined, undefined],
  ['one after all disks were lost', clusterOf(), [], undefined, 'uid-of-r'],
  ['one for a cluster that Velero has restored', restored, ['c-0'], undefined, 'uid-of-r'],
  ['one for each further lineage', restored, ['c-0'], { number: 2, salt: 'uid-of-r' }, 'uid-of-r'],
  ['none for a lineage that an earlier version has begun', restored, ['c-0'], { number: 3 }, undefined],
])('a salt: %s', (_, cluster, members, last, salt) => {
  const record = { ...restoreOf({ snapshotName: 'n' }), status: { replacement: { lineage: last } } };
  const next = { lineage: { number: 3 }, before: { lineage: 1, revision: 5, members } };
  expect(withSalt(next, record, cluster).lineage).toEqual({ number: 3, salt });
});
