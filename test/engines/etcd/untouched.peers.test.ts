/** What is left when a restore goes wrong: etcds, in the containers of their pods. */
import { test } from '@jest/globals';
import { takeUntouchedAndComeLate } from '../lineages.ts';
import { formedEtcds } from './etcd-members.ts';
import { Pods } from './pods.ts';

test('members go back to their untouched data, and one that cannot make new data joins the others', async () => {
  const pods = await Pods.of();
  try {
    await takeUntouchedAndComeLate(await formedEtcds(pods), 'ETCD_DATA_LOST');
  } finally {
    await pods.close();
  }
});
