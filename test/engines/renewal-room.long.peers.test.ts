/** The room that members take for the data of a new lineage. */
import { test } from '@jest/globals';
import { formedMembers } from '../member/formed-members.ts';
import { TestCluster } from '../member/members.ts';
import { formedEtcds } from './etcd/etcd-members.ts';
import { Pods } from './etcd/pods.ts';
import { renewWithinRoom } from './lineages.ts';

test('etcds take no more than their profile says', async () => {
  const pods = await Pods.of();
  try {
    await renewWithinRoom(await formedEtcds(pods));
  } finally {
    await pods.close();
  }
});

test('members of the embedded engine take no more than their profile says', async () => {
  const cluster = await TestCluster.create(3);
  const members = await formedMembers(cluster);
  try {
    await renewWithinRoom(members);
  } finally {
    members.engine.close();
    await cluster.end();
  }
});
