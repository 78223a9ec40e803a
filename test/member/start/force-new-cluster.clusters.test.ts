/** Tests `--force-new-cluster` on real processes, with and without a majority. */
import { readdir } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { until } from '../../setup/until.ts';
import { bytes, idOf, TestCluster, type TestMember, textOf } from '../members.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.create(3);
  await cluster.start();
});
afterAll(() => cluster.end());

const force = '--force-new-cluster';

async function keysOf(member: TestMember): Promise<string[]> {
  const { kvs } = await member.client.range({ key: bytes('k'), rangeEnd: bytes('l') });
  return kvs.map(({ key }) => textOf(key));
}

const put = (member: TestMember, key: string) => member.client.put({ key: bytes(key), value: bytes('v') });

test('one member goes on alone with every key, once, and its old cluster is left as it is', async () => {
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  await put(first, 'k1');

  // While the other members are running, the flag has no effect.
  await first.stop();
  first.start(force);
  await first.ready();
  expect(first.output).toContain('--force-new-cluster has no effect: a majority of the cluster is there');
  await first.stop();
  first.start();
  await first.ready();
  await put(first, 'k2');

  await Promise.all([second.stop('SIGKILL'), third.stop('SIGKILL')]);
  await first.stop('SIGKILL');
  first.start(force);
  await first.ready();
  expect(await keysOf(first)).toEqual(['k1', 'k2']);
  expect((await first.client.memberList()).members.map(({ name }) => name)).toEqual(['m0']);
  expect((await readdir(first.dataDir)).filter((name) => name.startsWith('member.replaced-'))).toHaveLength(1);
  await put(first, 'k3');

  // The other two have a majority, and continue without the first.
  second.start();
  third.start();
  await Promise.all([second.ready(), third.ready()]);
  await put(second, 'k4');
  expect(await keysOf(third)).toEqual(['k1', 'k2', 'k4']);
  expect(await keysOf(first)).toEqual(['k1', 'k2', 'k3']);
  await Promise.all([second.stop(), third.stop()]);

  // The flag has stayed in the manifest, and the cluster has grown again. The next restart must not break it up.
  const fourth = await cluster.grow(first, 'voter');
  await until('two voters', async () => (await first.client.memberList()).members.every(({ isLearner }) => !isLearner));
  await fourth.stop();
  await first.stop();
  first.start(force);
  await until('a word of the flag', async () => first.output.includes('it was set at the last start too'));
  fourth.start();
  await Promise.all([first.ready(), fourth.ready()]);
  expect((await first.client.memberList()).members).toHaveLength(2);
  expect(await idOf(first)).toBe(await idOf(first, fourth));
  expect(await keysOf(fourth)).toEqual(['k1', 'k2', 'k3']);
});
