import { expect, test } from '@jest/globals';
import { askForBackups, findBackups } from '../../../src/archives/moments/find-backups.ts';
import { StoreError } from '../../../src/archives/stores/store.ts';
import { ArchivedCluster, Bucket, minute } from '../changes/archived-cluster.ts';

const ask = ({ store }: Bucket, prefix = 'prod/demo/') =>
  findBackups(store, prefix, { signal: new AbortController().signal });

test('markers alone are no backup, but changes without a snapshot keep a cluster from starting empty', async () => {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket, 'c0');
  await cluster.archive();
  expect(await ask(bucket)).toEqual({ kind: 'None' });
  cluster.write('a=1');
  await cluster.archive();
  expect(await ask(bucket)).toMatchObject({ kind: 'Unclear', why: expect.stringContaining('no snapshot') });
});

test('the marker of an idle cluster counts as its last write, and another name has nothing', async () => {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket, 'c0');
  cluster.write('a=1');
  await cluster.archive();
  await cluster.snapshot({ isDated: true });
  cluster.now = 30;
  await cluster.archive();
  expect(await ask(bucket)).toMatchObject({ kind: 'One', clusterId: 'c0', datedAt: minute(30) });
  expect(await ask(bucket, 'prod/dem/')).toEqual({ kind: 'None' });
});

test('a store names its last revision and its other clusters, and a missing right differs from a wrong key', async () => {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket, 'c0');
  await cluster.write('a=1').snapshot({ isDated: true });
  await cluster.write('a=2').archive();
  expect(await ask(bucket)).toMatchObject({ spans: [{ id: 'c0', revision: 3 }] });
  const { store } = bucket;
  const askRenamed = () => askForBackups(store, 'prod/prod-demo/', { signal: new AbortController().signal });
  expect(await askRenamed()).toEqual({ kind: 'None', otherNames: ['demo'] });
  const refuse = (lacksRight: boolean) => () => {
    throw new StoreError('STORE_ACCESS_DENIED', 'no', { lacksRight });
  };
  store.get = refuse(true);
  await expect(askForBackups(store, 'prod/demo/', { signal: new AbortController().signal })).rejects.toThrow('no');
  store.list = refuse(true);
  expect(await askRenamed()).toEqual({ kind: 'Denied', why: 'no' });
  store.list = refuse(false);
  await expect(askRenamed()).rejects.toThrow('no');
});

test('a restored cluster continues the first, unless that has run beside it', async () => {
  const bucket = new Bucket();
  const first = new ArchivedCluster(bucket, 'c0');
  const writeAt = (cluster: ArchivedCluster, now: number) => {
    Object.assign(cluster, { now }).write(`a=${now}`);
    return cluster.snapshot({ isDated: true });
  };
  await writeAt(first, 1);
  const second = first.restore('c1', first.data.revision);
  second.descent = { since: new Date(minute(9)).toISOString(), isRestored: true };
  await writeAt(second, 10);
  await writeAt(second, 30);
  expect(await ask(bucket)).toMatchObject({ kind: 'One', clusterId: 'c1' });
  await writeAt(first, 20);
  expect(await ask(bucket)).toMatchObject({ kind: 'Unclear', histories: ['c1', 'c0'] });
});
