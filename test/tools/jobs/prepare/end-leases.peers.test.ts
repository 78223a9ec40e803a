/** A new etcd whose cluster has `endLeasesOnRestore`. */
import { copyFileSync, readFileSync } from 'node:fs';
import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { methods } from '../../../../src/etcd/methods.ts';
import { revokeLeases } from '../../../../src/tools/jobs/prepare/end-leases.ts';
import { makeMember } from '../../../../src/tools/jobs/prepare/new-member.ts';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { newFolder } from '../../../setup/folder.ts';

const folder = newFolder();
const [held, ended] = [join(folder, 'held.db'), join(folder, 'ended.db')];
const heldAt = 3;
const first = 1000;

beforeAll(async () => {
  const etcd = await startEtcd();
  const { client } = etcd;
  try {
    await client.put({ key: Buffer.from('kept') });
    await client.call(methods.leaseGrant, { ID: '1', TTL: 3600 });
    await client.put({ key: Buffer.from('leader'), lease: '1' });
    await writeFile(held, (await client.snapshot()).chunks);
    await client.call(methods.leaseRevoke, { ID: '1' });
    await writeFile(ended, (await client.snapshot()).chunks);
  } finally {
    await etcd.stop();
  }
});

test.each([
  ['a snapshot', held, undefined],
  ['a moment whose lease has ended before the snapshot', ended, heldAt],
])('the lock of %s exists only at the first revision', async (_, saved, until) => {
  const data = `${saved}.data`;
  const member = { name: 'real', initialCluster: 'real=http://127.0.0.1:1', token: 't', revision: first, until };
  await makeMember(data, { ...member, leaseLimit: 3600 }, async () =>
    copyFileSync(saved, join(data, 'member/snap/db')),
  );
  const etcd = await startEtcd({ 'data-dir': data });
  const keysAt = async (revision: number) => {
    const { kvs } = await etcd.client.range({ key: Buffer.from('a'), rangeEnd: Buffer.from('z'), revision });
    return kvs.map(({ key }) => Buffer.from(key).toString());
  };
  try {
    expect([await keysAt(first), await keysAt(0)]).toEqual([['kept', 'leader'], ['kept']]);
    expect((await etcd.client.call(methods.leaseLeases, {})).leases).toEqual([]);
  } finally {
    await etcd.stop();
  }
});

test('a database without leases stays as it is', async () => {
  const copy = join(folder, 'copy.db');
  copyFileSync(ended, copy);
  const file = await open(copy, 'r+');
  await revokeLeases(file, first, Infinity).finally(() => file.close());
  expect(readFileSync(copy).equals(readFileSync(ended))).toBe(true);
});
