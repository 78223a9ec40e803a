import { expect, test } from '@jest/globals';
import { useStore } from '../../tools/changes/following.ts';
import { fixedBump, PODS, startKubernetes } from './restored-etcd.ts';

useStore();

test.each([
  ['a raised export', [], []],
  ["etcdutl's fixed bump", ['--raise-revision=false'], fixedBump],
  ['no bump', ['--raise-revision=false'], []],
  ['a fixed bump and another cluster ID', ['--raise-revision=false'], [...fixedBump, '--initial-cluster-token=other']],
])('a deleted folder and two rollbacks need no --cluster-id, with %s', async (_, raise, bump) => {
  const { place, follower, begin, write, replaceData, restore, list } = await startKubernetes();
  let count = 0;
  const flags = () => bump.map((flag) => flag.replace('other', `other${++count}`));
  await begin('first');
  await write('/registry/deployments/kube-system/coredns');
  await place.save();
  const early = await write(`${PODS}a`);
  await write('/registry/masterleases/192.0.2.1');
  await write(`${PODS}b`);

  await replaceData();
  await begin('second');
  const lost = await restore(raise, flags());
  expect(lost).toEqual({ pods: ['a', 'b'], err: expect.stringContaining('began empty, and never had a Deployment') });

  const good = await write(`${PODS}c`);
  await write('/registry/masterleases/192.0.2.1');
  await write(`${PODS}bad`);
  expect((await restore([...raise, '--at', good], flags())).pods).toEqual(['a', 'b', 'c']);
  await write(`${PODS}d`);
  expect((await restore([...raise, '--at', early], flags())).pods).toEqual(['a']);

  await write(`${PODS}e`);
  expect(await restore(raise, flags())).toEqual({
    pods: ['a', 'e'],
    err: expect.stringContaining('the same Kubernetes'),
  });
  const listed = await list();
  expect(listed).not.toContain('lost history');
  await follower.says('the earlier moments', ({ earlier = [] }) =>
    earlier.some(({ from, until }) => from <= early && early <= until),
  );
});
