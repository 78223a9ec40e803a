import { test } from '@jest/globals';
import { formedMembers } from '../../../member/formed-members.ts';
import { TestCluster } from '../../../member/members.ts';
import { findMomentsAside } from './moments-aside.ts';

test('moments are found in the lineages that embedded members keep aside', async () => {
  const cluster = await TestCluster.create(3);
  try {
    const members = await formedMembers(cluster);
    await findMomentsAside(members).finally(() => members.engine.close());
  } finally {
    await cluster.end();
  }
});
