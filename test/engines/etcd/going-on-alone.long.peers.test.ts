/** A majority of a cluster's disks is lost: etcds, in the containers of their pods. */
import { test } from '@jest/globals';
import { quickElections } from '../../setup/elections.ts';
import { surviveAlone } from '../survivors.ts';
import { formedEtcds } from './etcd-members.ts';
import { Pods } from './pods.ts';

test.each(['leader', 'follower'] as const)(
  'a %s goes on alone with all that is on its disk, and the others join it again',
  async (survivor) => {
    const pods = await Pods.of({ engine: { etcd: quickElections } });
    try {
      await surviveAlone(await formedEtcds(pods), survivor);
    } finally {
      await pods.close();
    }
  },
);
