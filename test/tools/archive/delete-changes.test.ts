import { expect, test } from '@jest/globals';
import { listChanges } from '../../../src/archives/changes/list-changes.ts';
import { ArchivedCluster, Bucket } from '../../archives/changes/archived-cluster.ts';
import { find, last, whole } from '../../archives/moments/find.ts';
import { archive } from './run.ts';

async function begin() {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  await cluster.write('a=1').skip().snapshot();
  await cluster.write('b=1', 'a=2').archive();
  const newest = await cluster.snapshot();
  await cluster.write('c=1').archive();
  const run = async (...flags: string[]) => ({
    ...(await archive('delete-changes', ...(await bucket.flags()), '--cluster=prod/demo', ...flags)),
    left: (await listChanges(bucket.store, 'prod.changes/')).map((one) => one.last),
  });
  return { bucket, cluster, newest, run };
}

test('it deletes only with --yes, and the last moment only with --force', async () => {
  const { bucket, cluster, run } = await begin();
  expect(await run('--force')).toMatchObject({ left: [4, 5], out: expect.stringContaining('would delete 2 objects') });
  expect(await run('--yes')).toMatchObject({
    left: [5],
    out: expect.stringContaining('changes stay unless you add --force'),
  });
  expect(await find(bucket, last)).toMatchObject(whole(cluster, 5));
  expect(await run('--yes', '--force')).toMatchObject({ status: 0, left: [] });
  expect(await find(bucket, last)).toMatchObject(whole(cluster, 4));
});

test('a damaged snapshot replaces no changes', async () => {
  const { bucket, newest, run } = await begin();
  await bucket.damage(newest);
  expect(await run('--yes')).toMatchObject({ status: 0, left: [4, 5] });
});

test('the changes that a restore has used stay until it has a snapshot', async () => {
  const { cluster, run } = await begin();
  await cluster.restore('c2', 3, 1e9).noteOrigin({ from: { id: 'c1', revision: 3 } });
  expect(await run('--yes')).toMatchObject({ status: 0, left: [4, 5] });
});

test.each([
  ['--cluster=prod/dem', 0],
  ['--cluster-id=c', 0],
  ['--cluster=prod', 2],
  ['--key=k', 2],
])('%s deletes nothing', async (flag, status) => {
  expect(await (await begin()).run('--yes', '--force', flag)).toMatchObject({ status, left: [4, 5] });
});
