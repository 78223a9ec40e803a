/** Tests what users may do, over real gRPC. `user-authentication.peers.test.ts` compares the same calls with etcd. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { hashSync } from 'bcryptjs';
import type { EtcdClient, PasswordUser } from '../../../../src/etcd/client.ts';
import { authMethods } from '../../../../src/etcd/methods.ts';
import { Jwt } from '../../../../src/member/flags/jwt.ts';
import { openTokens, parseTokenOptions } from '../../../../src/member/flags/token-options.ts';
import type { AuthOptions } from '../../../../src/member/serve/users/user-authentication.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const root = { name: 'root', password: 'secret' };
const alice = { name: 'alice', password: 'wonder' };

let single: Single;
let clients: EtcdClient[];

const clientOf = (user?: PasswordUser): EtcdClient => {
  const client = patientClient({ endpoints: [single.url], ...(user && { user }) });
  clients.push(client);
  return client;
};

/** Starts a member with the user root, and with alice, who may read from a to b. */
async function begin(auth?: Partial<AuthOptions>): Promise<void> {
  clients = [];
  single = await startSingle({ auth });
  const nobody = clientOf();
  const add = ({ name, password }: PasswordUser) =>
    nobody.call(authMethods.userAdd, { name, password, options: undefined, hashedPassword: '' });
  await add(root);
  await add(alice);
  await nobody.call(authMethods.userGrantRole, { user: 'root', role: 'root' });
  await nobody.call(authMethods.roleAdd, { name: 'reader' });
  const perm = { permType: 0, key: bytes('a'), rangeEnd: bytes('b') } as const;
  await nobody.call(authMethods.roleGrantPermission, { name: 'reader', perm });
  await nobody.call(authMethods.userGrantRole, { user: 'alice', role: 'reader' });
  await nobody.call(authMethods.authEnable, {});
}

afterEach(async () => {
  for (const client of clients) client.close();
  await single.close();
});

describe('while users are on', () => {
  beforeEach(() => begin());

  test('a client without a name may do nothing', async () => {
    await expect(clientOf().put({ key: bytes('a') })).rejects.toMatchObject({ code: 'ETCD_USER_EMPTY' });
    await expect(clientOf().range({ key: bytes('a') })).rejects.toMatchObject({ code: 'ETCD_USER_EMPTY' });
  });

  test('a user reads what its roles permit, and writes nothing else', async () => {
    await clientOf(root).put({ key: bytes('a1'), value: bytes('v') });
    const client = clientOf(alice);
    expect((await client.range({ key: bytes('a'), rangeEnd: bytes('b') })).count).toBe(1);
    await expect(client.range({ key: bytes('a'), rangeEnd: bytes('c') })).rejects.toMatchObject({
      code: 'ETCD_PERMISSION_DENIED',
    });
    await expect(client.put({ key: bytes('a1') })).rejects.toMatchObject({ code: 'ETCD_PERMISSION_DENIED' });
    expect(single.keyValues.revision).toBe(2);
  });

  test('a wrong password, and an old one, are refused', async () => {
    const wrong = { ...alice, password: 'other' };
    await expect(clientOf(wrong).range({ key: bytes('a') })).rejects.toMatchObject({ code: 'ETCD_AUTH_FAILED' });
    const { token } = await clientOf().call(authMethods.authenticate, alice);
    await clientOf().range({ key: bytes('a') }, { token });
    const change = { ...alice, password: 'land', hashedPassword: '' };
    await clientOf(root).call(authMethods.userChangePassword, change);
    await expect(clientOf().range({ key: bytes('a') }, { token })).rejects.toMatchObject({ code: 'ETCD_AUTH_TOKEN' });
    await expect(clientOf(alice).range({ key: bytes('a') })).rejects.toMatchObject({ code: 'ETCD_AUTH_FAILED' });
    await clientOf({ ...alice, password: 'land' }).range({ key: bytes('a') });
  });
});

test('a password may be set as its bcrypt hash', async () => {
  await begin();
  const hashedPassword = Buffer.from(hashSync('known', 4)).toString('base64');
  const asRoot = clientOf(root);
  await asRoot.call(authMethods.userAdd, { name: 'dave', password: '', options: undefined, hashedPassword });
  await clientOf().call(authMethods.authenticate, { name: 'dave', password: 'known' });
  await asRoot.call(authMethods.userChangePassword, { name: 'alice', password: '', hashedPassword });
  await clientOf().call(authMethods.authenticate, { name: 'alice', password: 'known' });
  const change = { name: 'alice', password: '', hashedPassword: 'not base64' };
  await expect(asRoot.call(authMethods.userChangePassword, change)).rejects.toMatchObject({ code: 'ETCD_AUTH_FAILED' });
});

test('many wrong passwords do not slow down writes', async () => {
  await begin({ bcryptCost: 10 });
  const client = clientOf(root);
  await client.put({ key: bytes('a') });
  let checked = 0;
  const wrong = Array.from({ length: 10 }, () =>
    clientOf()
      .call(authMethods.authenticate, { ...alice, password: 'wrong' }, { deadlineMs: 50_000 })
      .catch((error: { readonly code?: string }) => {
        checked++;
        return error.code;
      }),
  );
  for (let i = 0; i < 20; i++) await client.put({ key: bytes('a') });
  expect(checked).toBeLessThan(10);
  expect(new Set(await Promise.all(wrong))).toEqual(new Set(['ETCD_AUTH_FAILED']));
});

test('signed tokens: hold the revision of the users at which they were given, and need no entry in the log', async () => {
  const folder = newFolder();

  const file = join(folder, 'key.pem');
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  await begin({ token: openTokens(parseTokenOptions(`jwt,sign-method=ES256,priv-key=${file}`)) });

  const before = single.keyValues.appliedIndex;
  const { token } = await clientOf().call(authMethods.authenticate, alice);
  expect(single.keyValues.appliedIndex).toBe(before);
  await clientOf().range({ key: bytes('a') }, { token });
  const asRoot = await clientOf().call(authMethods.authenticate, root);
  for (const name of ['one', 'two']) await clientOf().call(authMethods.roleAdd, { name }, { token: asRoot.token });
  await expect(clientOf().range({ key: bytes('a') }, { token })).rejects.toMatchObject({
    code: 'ETCD_AUTH_OLD_REVISION',
  });
});

test('a signed token of a revision that the member has not reached waits for it', async () => {
  const privateKey = Buffer.from('a secret');
  const jwt = new Jwt({ method: 'HS256', privateKey, publicKey: undefined, ttlSeconds: 60, now: Date.now });
  await begin({ token: { kind: 'jwt', jwt } });
  const { keyValues, driver } = single;
  // Another member has issued the token, after a change that has not arrived here yet.
  const token = jwt.issue({ user: 'alice', revision: keyValues.users.revision + 1 })!;
  Object.assign(driver, { linearize: () => keyValues.changeUsers(driver, { type: 'addRole', role: 'new' }, admin) });
  const admin = { user: 'root', revision: keyValues.users.revision };
  const { count } = await clientOf().range({ key: bytes('a'), serializable: true }, { token });
  expect([count, keyValues.users.roles]).toEqual([0, expect.arrayContaining(['new'])]);
});
