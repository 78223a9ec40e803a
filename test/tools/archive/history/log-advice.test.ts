/** Pastes the command that undoes the last change, and compares all keys with those of before. */
import { expect, test } from '@jest/globals';
import type { RequestOp } from '../../../../src/etcd/gen/rpc.ts';
import { deleteOp, putOp } from '../../../../src/etcd/requests.ts';
import { patientClient } from '../../../etcd/client.ts';
import { startSingle } from '../../../etcd/single.ts';
import { archive } from '../run.ts';

const put = (key: string, value = 'old') => putOp({ key: Buffer.from(key), value: Buffer.from(value) });
const remove = (from: string, to = '') => deleteOp({ key: Buffer.from(from), rangeEnd: Buffer.from(to) });
const many = Array.from({ length: 100 }, (_, at) => `/many/${at}`);

test.each<[string, RequestOp[]]>([
  ['three deleted keys', [remove('/shop/', '/shop0')]],
  ['more deleted keys than a command can name', [remove('/many/', '/many0')]],
  ['a transaction that creates, changes and deletes', [put('/shop/new'), put('other', 'wrong'), remove('/shop/a')]],
])('the advice of log undoes %s', async (_, mistake) => {
  const member = await startSingle();
  const client = patientClient({ endpoints: [member.url] });
  const readAll = async () => {
    const { kvs } = await client.range({ key: Buffer.alloc(1), rangeEnd: Buffer.alloc(1) });
    return kvs.map(({ key, value }) => `${Buffer.from(key)}=${Buffer.from(value)}`);
  };
  try {
    await client.txn({ success: ['/shop/a', '/shop/b', '/shop/c', 'other', ...many].map((key) => put(key)) });
    const before = await readAll();
    await client.txn({ success: mistake });
    const { out, err } = await archive('log', '--endpoints', member.url);
    await archive(.../raftsman archive (put-back .*)/.exec(out + err)![1]!.split(' '), '--yes');
    expect(await readAll()).toEqual(before);
  } finally {
    client.close();
    await member.close();
  }
});
