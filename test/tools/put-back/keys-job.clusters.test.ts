import { test } from '@jest/globals';
import { formedMembers } from '../../member/formed-members.ts';
import { TestCluster } from '../../member/members.ts';
import { putBackWithJobs } from './keys-stories.ts';

test('Jobs put keys back into embedded members, undo that, and refuse bad input', async () => {
  const cluster = await TestCluster.create(3);
  try {
    const members = await formedMembers(cluster);
    await putBackWithJobs(members).finally(() => members.engine.close());
  } finally {
    await cluster.end();
  }
});
