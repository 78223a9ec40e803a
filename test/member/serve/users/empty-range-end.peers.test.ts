/**
 * A request may spell out an empty `range_end`, which encoders usually leave out. Before 3.5.37, 3.6.18 and 3.7.5, etcd
 * then checked the permission for one key, and read all keys from that one on.
 */
import type { MethodDefinition } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { defaultVersion } from '../../../../src/engines/etcd/releases.ts';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import type { RangeResponse } from '../../../../src/etcd/gen/rpc.ts';
import { authMethods, methods } from '../../../../src/etcd/methods.ts';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { patientClient } from '../../../etcd/client.ts';
import { startSingle } from '../../../etcd/single.ts';

const none = Buffer.alloc(0);
/** A field of protobuf with fewer than 128 bytes. */
const field = (number: number, bytes: Buffer): Buffer => Buffer.from([(number << 3) | 2, bytes.length, ...bytes]);
/** The start of a RangeRequest, and of a DeleteRangeRequest. */
const ownKey = Buffer.concat([field(1, Buffer.from('own')), field(2, none)]);
const keysIn = ({ kvs }: RangeResponse): string[] => kvs.map(({ key }) => Buffer.from(key).toString());

const servers = {
  'the default etcd': async () => {
    expect(versions.etcd).toBe(defaultVersion);
    const { url, stop } = await startEtcd({ 'bcrypt-cost': '4' });
    return { url, close: stop };
  },
  'the embedded engine': startSingle,
};

describe.each(Object.entries(servers))('%s, asked by a user with rights on one key', (_, start) => {
  let server: { readonly url: string; close(): Promise<void> };
  let root: EtcdClient;
  let user: EtcdClient;
  const send = <Q, R>(method: MethodDefinition<Q, R>, bytes: Buffer): Promise<R> =>
    user.call({ ...method, requestSerialize: () => bytes }, {} as Q);

  beforeAll(async () => {
    server = await start();
    const connectAs = (name: string) => patientClient({ endpoints: [server.url], user: { name, password: 'secret' } });
    const first = patientClient({ endpoints: [server.url] });
    for (const key of ['own', 'private']) await first.put({ key: Buffer.from(key) });
    for (const name of ['root', 'user']) {
      await first.call(authMethods.userAdd, { name, password: 'secret', options: undefined, hashedPassword: '' });
      await first.call(authMethods.roleAdd, { name });
      await first.call(authMethods.userGrantRole, { user: name, role: name });
    }
    const perm = { permType: 2, key: Buffer.from('own'), rangeEnd: none } as const;
    await first.call(authMethods.roleGrantPermission, { name: 'user', perm });
    await first.call(authMethods.authEnable, {}).finally(() => first.close());
    [root, user] = [connectAs('root'), connectAs('user')];
  });
  afterAll(async () => {
    for (const client of [root, user]) client?.close();
    await server?.close();
  });

  test('reads only that key', async () => {
    expect(keysIn(await send(methods.range, ownKey))).toEqual(['own']);
  });

  test('reads only that key in a transaction', async () => {
    const { responses } = await send(methods.txn, field(2, field(1, ownKey)));
    expect(responses.map(({ response }) => keysIn(response!.value as RangeResponse))).toEqual([['own']]);
  });

  test('deletes only that key', async () => {
    await send(methods.deleteRange, ownKey);
    expect(keysIn(await root.range({ key: Buffer.from([0]), rangeEnd: Buffer.from([0]) }))).toEqual(['private']);
  });
});
