import { test } from '@jest/globals';
import { formedEtcds } from '../../../engines/etcd/etcd-members.ts';
import { Pods } from '../../../engines/etcd/pods.ts';
import { findMomentsAside } from './moments-aside.ts';

test('moments are found in the lineages that members of etcd keep aside', async () => {
  const pods = await Pods.of();
  try {
    await findMomentsAside(await formedEtcds(pods));
  } finally {
    await pods.close();
  }
});
