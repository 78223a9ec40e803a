/** A majority of a cluster's disks is lost: members of the embedded engine. */
import { test } from '@jest/globals';
import { surviveAlone } from '../engines/survivors.ts';
import { formedMembers } from './formed-members.ts';
import { TestCluster } from './members.ts';

test.each(['leader', 'follower'] as const)(
  'a %s goes on alone with all that is on its disk, and the others join it again',
  async (survivor) => {
    const cluster = await TestCluster.create(3);
    const members = await formedMembers(cluster);
    try {
      await surviveAlone(members, survivor);
    } finally {
      members.engine.close();
      await cluster.end();
    }
  },
);
