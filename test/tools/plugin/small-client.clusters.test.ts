/** The stand-in for etcdctl, with a real member. */
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { Failure } from '../../../src/tools/plugin/session.ts';
import { smallClient } from '../../../src/tools/plugin/small-client.ts';
import { patientClient } from '../../etcd/client.ts';
import { TestCluster } from '../../member/members.ts';

let cluster: TestCluster;
let client: EtcdClient;

const put = (key: string, value: string) => client.put({ key: Buffer.from(key), value: Buffer.from(value) });
/** More than two pages. */
const many = Array.from({ length: 205 }, (_, at) => `many/${`${at}`.padStart(3, '0')}`);

beforeAll(async () => {
  cluster = await TestCluster.create(1);
  await cluster.start();
  const { clientUrl } = cluster.members[0]!;
  // Jest gives each file its own copy of the variables.
  for (const name of Object.keys(process.env)) if (name.startsWith('ETCDCTL_')) delete process.env[name];
  process.env['ETCDCTL_ENDPOINTS'] = clientUrl;
  client = patientClient({ endpoints: [clientUrl] });
  await put('a/1', 'old');
  for (const key of ['a/1', 'a/2', 'a0']) await put(key, `value of ${key}`);
  await Promise.all(many.map((key) => put(key, key)));
});

afterAll(async () => {
  client?.close();
  await cluster?.end();
});

async function etcdctl(line: string): Promise<string[]> {
  const write = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  try {
    expect(await smallClient(line.split(' '))).toBe(0);
    return write.mock.calls
      .map(([chunk]) => `${chunk}`)
      .join('')
      .split('\n')
      .slice(0, -1);
  } finally {
    write.mockRestore();
  }
}

test.each([
  ['get a/1', ['a/1', 'value of a/1']],
  ['get a/', []],
  ['get a/ --prefix --keys-only', ['a/1', '', 'a/2', '']],
  ['get a/2 a1 --print-value-only', ['value of a/2', 'value of a0']],
  ['get a/1 --rev 2', ['a/1', 'old']],
  ['get  --prefix --limit 1', ['a/1', 'value of a/1']],
  ['get many/ --prefix --print-value-only', many],
  ['get many/ --prefix --print-value-only --limit 150', many.slice(0, 150)],
])('%s prints each key of its range once', async (line, lines) => {
  expect(await etcdctl(line)).toEqual(lines);
});

test('put writes a key, and del deletes only the keys that it is given', async () => {
  for (const key of ['x/', 'x/1', 'x/2', 'x0']) expect(await etcdctl(`put ${key} v`)).toEqual(['OK']);
  expect(await etcdctl('del x/')).toEqual(['1']);
  expect(await etcdctl('del x/ --prefix')).toEqual(['2']);
  expect(await etcdctl('get x --prefix')).toEqual(['x0', 'v']);
});

test('members are printed with their IDs in hexadecimal', async () => {
  const { name, peerUrl, clientUrl } = cluster.members[0]!;
  const id = BigInt((await client.memberList()).members[0]!.ID).toString(16);
  expect(await etcdctl('member list')).toEqual([`${id}, started, ${name}, ${peerUrl}, ${clientUrl}, false`]);
  expect(await etcdctl('endpoint status')).toEqual([expect.stringMatching(`^${clientUrl}, ${id}, .*, leader, `)]);
});

test.each([
  ['get', 'not understood'],
  ['del a b --prefix', 'not understood'],
  ['put a two words', 'not understood'],
  ['put a', '"put a" is not known'],
  ['watch a', '"watch a" is not known'],
  ['del a --prefx', 'did you mean --prefix?'],
  ['get a --rev last', 'take whole numbers'],
  ['get a --rev 99999', 'future revision'],
])('%s is refused in a sentence', async (line, words) => {
  const ended = etcdctl(line);
  await expect(ended).rejects.toThrow(words);
  await expect(ended).rejects.toBeInstanceOf(Failure);
});
