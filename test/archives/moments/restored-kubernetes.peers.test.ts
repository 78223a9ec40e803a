import { expect, test } from '@jest/globals';
import { formatChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { writeChanges } from '../../../src/archives/changes/change-object.ts';
import { placeFor, useStore } from '../../tools/changes/following.ts';
import { fixedBump, startKubernetes } from './restored-etcd.ts';

useStore();

test('a raised revision begins a new folder, also if nothing else in the old one contradicts the etcd', async () => {
  const { place, follower, begin, write, restore } = await startKubernetes();
  await begin('first');
  await write('/registry/deployments/kube-system/coredns');
  await place.save();
  await restore([], fixedBump);
  const { clusterId = '', archivedRevision = 0 } = follower.report();
  await follower.stop();

  const other = await placeFor(place.cluster);
  const marker = { first: 4, last: 3, safeUntil: Date.now() };
  const folder = `${other.cluster.prefix}${clusterId}/`;
  const { chunks } = writeChanges({ ...marker, clusterId, engine: 'Etcd', changes: [], leases: new Map(), times: [] });
  await other.store.put(formatChangeKey({ ...marker, folder, random: '0123abcd' }), chunks);
  expect((await (await other.follow()).archives(archivedRevision)).folder).toBe(folder.replace(/\/$/, '-2/'));
});
