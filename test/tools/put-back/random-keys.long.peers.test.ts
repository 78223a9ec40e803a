import { test } from '@jest/globals';
import { formedEtcds } from '../../engines/etcd/etcd-members.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { putBackRandomHistories } from './keys-stories.ts';

test('etcd loses no write of a client while keys are put back and that is undone', async () => {
  const pods = await Pods.of();
  try {
    const members = await formedEtcds(pods);
    await putBackRandomHistories(members, [1, 2, 3]).finally(() => members.engine.close());
  } finally {
    await pods.close();
  }
});
