import { test } from '@jest/globals';
import { formedEtcds } from '../../engines/etcd/etcd-members.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { putBackWithJobs } from './keys-stories.ts';

test('Jobs put keys back into etcd, undo that, and refuse bad input', async () => {
  const pods = await Pods.of();
  try {
    const members = await formedEtcds(pods);
    await putBackWithJobs(members).finally(() => members.engine.close());
  } finally {
    await pods.close();
  }
});
