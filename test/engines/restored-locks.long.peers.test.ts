/** Locks and elections of a real `etcdctl` through restores, with real members of both engines. */
import { afterAll, beforeAll, describe, test } from '@jest/globals';
import { formedMembers } from '../member/formed-members.ts';
import { TestCluster } from '../member/members.ts';
import { formedEtcds } from './etcd/etcd-members.ts';
import { Pods } from './etcd/pods.ts';
import {
  endLocksAtMoment,
  endLocksByArchive,
  LockedCluster,
  replaceUnopened,
  spareShortLeases,
} from './restored-locks.ts';

async function etcds() {
  const pods = await Pods.of();
  return { members: await formedEtcds(pods), close: () => pods.close() };
}

async function ours() {
  const cluster = await TestCluster.create(3);
  const members = await formedMembers(cluster);
  const close = async () => {
    members.engine.close();
    await cluster.end();
  };
  return { members, close };
}

describe.each([
  ['etcd', etcds],
  ['the embedded engine', ours],
])('leases of %s', (_, form) => {
  let cluster: LockedCluster;
  let close: () => Promise<void>;
  beforeAll(async () => {
    const formed = await form();
    [cluster, close] = [new LockedCluster(formed.members), formed.close];
  });
  afterAll(async () => {
    cluster?.close();
    await close?.();
  });

  test('end if a moment or its undo changes their keys, and their holders are told', () => endLocksAtMoment(cluster));
  test('end at a second attempt too, and stay if the cluster gets its old data back', () => replaceUnopened(cluster));
  test('end if a moment in an archive changes their keys', () => endLocksByArchive(cluster, true));
  test('end if a whole archive changes their keys, and come back if they had ended', () =>
    endLocksByArchive(cluster, false));
  test('stay if they are short and live with the same keys, unless members differ in that', () =>
    spareShortLeases(cluster));
});
