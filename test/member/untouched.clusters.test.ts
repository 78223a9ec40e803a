/** What is left when a restore goes wrong: members of the embedded engine. */
import { test } from '@jest/globals';
import { takeUntouchedAndComeLate } from '../engines/lineages.ts';
import { formedMembers } from './formed-members.ts';
import { TestCluster } from './members.ts';

test('members go back to their untouched data, and one that cannot make new data joins the others', async () => {
  const cluster = await TestCluster.create(3);
  const members = await formedMembers(cluster);
  try {
    await takeUntouchedAndComeLate(members, 'NODE_DATA_LOST');
  } finally {
    members.engine.close();
    await cluster.end();
  }
});
