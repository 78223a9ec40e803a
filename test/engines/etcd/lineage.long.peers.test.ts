/** The other minor versions of etcd that members run, when another state takes the place of their data. */
import { test } from '@jest/globals';
import { etcdVersions } from '../../../hack/kubernetes/parts.ts';
import { joinWithoutData, returnWithOldData, takeUpAndGiveBack } from '../lineages.ts';
import { formedEtcds } from './etcd-members.ts';
import { Pods } from './pods.ts';

const [, , five, seven] = etcdVersions;

test.each([five, seven])(
  'members of etcd %s take up an earlier state of their own data, give it back, restart and join',
  async (version) => {
    const pods = await Pods.of({ version });
    try {
      const members = await formedEtcds(pods);
      await takeUpAndGiveBack(members);
      await returnWithOldData(members, /cluster ID mismatch/);
      await joinWithoutData(members, 'ETCD_DATA_LOST');
    } finally {
      await pods.close();
    }
  },
);
