import { test } from '@jest/globals';
import { formedMembers } from '../../member/formed-members.ts';
import { TestCluster } from '../../member/members.ts';
import { putBackRandomHistories } from './keys-stories.ts';

test('embedded members lose no write of a client while keys are put back and that is undone', async () => {
  const cluster = await TestCluster.create(3);
  try {
    const members = await formedMembers(cluster);
    await putBackRandomHistories(members, [1, 2, 3]).finally(() => members.engine.close());
  } finally {
    await cluster.end();
  }
});
