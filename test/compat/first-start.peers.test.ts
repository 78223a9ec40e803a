/** Tests how a later start uses the flags and data of the first one, with a real etcd and with Raftsman. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { startMembers } from '../clients/engines.ts';
import { bytes, programIn, run, TestCluster, textOf } from '../member/members.ts';
import { mainFile } from '../setup/program.ts';

let cluster: TestCluster;
afterEach(() => cluster.end());

test.each(['etcd', 'embedded'] as const)(
  '%s: a member with data accepts another name, and ignores the other flags of its first start',
  async (engine) => {
    cluster = await startMembers(engine);
    const [first, second] = cluster.members;
    await first!.client.put({ key: bytes('a'), value: bytes('1') });
    const { members: before } = await first!.client.memberList();
    await first!.stop();
    first!.start('--name=renamed', '--initial-cluster-token=another', '--initial-cluster=renamed=http://127.0.0.1:1');
    await first!.ready();
    const { members } = await second!.client.memberList();
    const expected = before.map((member) => (member.name === first!.name ? { ...member, name: 'renamed' } : member));
    expect(members).toEqual(expected);
    const { kvs } = await first!.client.range({ key: bytes('a') });
    expect(kvs.map(({ value }) => textOf(value))).toEqual(['1']);
  },
);

test('the data directory of an etcd is recognized and not called damaged, is not changed, and can be converted', async () => {
  cluster = await TestCluster.create(1);
  const [member] = cluster.members;
  member!.program = [await tool('etcd')];
  await cluster.start();
  for (let i = 0; i < 100; i++) await member!.client.put({ key: bytes(`k${i % 70}`), value: bytes(`v${i}`) });
  const all = { key: bytes('k'), rangeEnd: bytes('l') };
  const { kvs: data } = await member!.client.range(all);
  await member!.stop();
  const before = await readdir(member!.dataDir);

  const { code, stderr } = await run(['node', ...member!.args]);
  expect([code, stderr.split('\n')]).toEqual([1, [expect.stringContaining('NODE_DATA_OF_ETCD'), '']]);
  expect(await readdir(member!.dataDir)).toEqual(before);
  const [, words] = /`raftsman (archive convert [^`]*)`/.exec(stderr)!;
  const archive = join(cluster.folder, 'etcd.tar.gz');
  expect(await run(words!.replace('etcd.tar.gz', archive).split(' '))).toMatchObject({ code: 0 });
  member!.program = programIn(mainFile);
  member!.start(`--data-dir=${join(cluster.folder, 'new')}`, `--restore-archive=${archive}`);
  await member!.ready();
  const { kvs } = await member!.client.range(all);
  const plain = (list: typeof kvs) => list.map(({ key, value, version }) => [textOf(key), textOf(value), version]);
  expect(plain(kvs)).toEqual(plain(data));
});
