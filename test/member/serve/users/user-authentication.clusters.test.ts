/**
 * Tests users on three real members with client certificates: tokens that are valid on other members and after a
 * restart, and names in certificates.
 */
import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../../hack/kubernetes/certificates.ts';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { authMethods } from '../../../../src/etcd/methods.ts';
import type { ClientTls } from '../../../../src/etcd/security.ts';
import { patientClient } from '../../../etcd/client.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { bytes, TestCluster, type TestMember } from '../../members.ts';
import { clientOf, MountedSecret, serving } from '../../tls-files.ts';

const authority = newAuthority('users');
const root = { name: 'root', password: 'secret' };
const key = bytes('k');

let folder: string;
let cluster: TestCluster;
const clients: EtcdClient[] = [];

/** A client of this member with a certificate for this name. */
function named(commonName: string, member: TestMember): EtcdClient {
  const { certificate, key } = issue(authority, { commonName });
  const tls: ClientTls = {
    ca: Buffer.from(authority.certificate),
    cert: Buffer.from(certificate),
    key: Buffer.from(key),
  };
  const client = patientClient({ endpoints: [member.clientUrl], tls });
  clients.push(client);
  return client;
}

async function turnOn(client: EtcdClient): Promise<void> {
  await client.call(authMethods.userAdd, { ...root, options: undefined, hashedPassword: '' });
  await client.call(authMethods.userGrantRole, { user: 'root', role: 'root' });
  await client.call(authMethods.authEnable, {});
}

beforeAll(async () => {
  folder = newFolder();
  const secret = await MountedSecret.create(join(folder, 'members'), {
    pair: serving(authority),
    authorities: [authority],
  });
  const tls = { flags: [...secret.flags('client'), ...secret.flags('peer')], client: clientOf(authority) };
  cluster = await TestCluster.create(3, [], 'users', tls);
  await cluster.start();
  const { client } = cluster.members[0]!;
  const reader = { name: 'reader', password: '', options: { noPassword: true }, hashedPassword: '' };
  await client.call(authMethods.userAdd, reader);
  await client.call(authMethods.roleAdd, { name: 'reads' });
  await client.call(authMethods.roleGrantPermission, {
    name: 'reads',
    perm: { permType: 0, key, rangeEnd: new Uint8Array() },
  });
  await client.call(authMethods.userGrantRole, { user: 'reader', role: 'reads' });
  await turnOn(client);
});

afterAll(async () => {
  for (const client of clients) client.close();
  await cluster?.end();
});

test('a token is valid on every member at once, also on one that has restarted', async () => {
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  for (let i = 0; i < 10; i++) {
    const { token } = await first.client.call(authMethods.authenticate, root);
    const answers = [second, third].map(({ client }) => client.range({ key, serializable: true }, { token }));
    await Promise.all(answers);
  }
  const { token } = await first.client.call(authMethods.authenticate, root);
  await second.stop();
  second.start();
  await second.ready();
  await second.client.put({ key }, { token });
  await third.client.put({ key }, { token });
  const { token: fresh } = await second.client.call(authMethods.authenticate, root);
  await second.client.put({ key }, { token: fresh });
});

test('a certificate names a user, and a token takes precedence over it', async () => {
  const member = cluster.members[2]!;
  const reader = named('reader', member);
  await reader.range({ key });
  await expect(reader.put({ key })).rejects.toMatchObject({ code: 'ETCD_PERMISSION_DENIED' });
  await expect(named('stranger', member).range({ key })).rejects.toMatchObject({ code: 'ETCD_PERMISSION_DENIED' });
  const { token } = await reader.call(authMethods.authenticate, root);
  await reader.put({ key }, { token });
});

test.each([
  ['its user is deleted', authMethods.userDelete, (name: string) => ({ name })],
  ['its user loses the role', authMethods.userRevokeRole, (name: string) => ({ name, role: 'reads' })],
] as const)('a watch outlives its token, and ends when %s', async (name, method, request) => {
  const admin = named('root', cluster.members[0]!);
  await admin.call(authMethods.userAdd, { name, password: 'old', options: undefined, hashedPassword: '' });
  await admin.call(authMethods.userGrantRole, { user: name, role: 'reads' });
  const client = named('stranger', cluster.members[1]!);
  const { token } = await client.call(authMethods.authenticate, { name, password: 'old' });
  const watch = await client.watch({ key }, { token });
  const next = async (): ReturnType<typeof watch.next> => watch.next().then((one) => (one.created ? next() : one));
  await admin.call(authMethods.userChangePassword, { name, password: 'new', hashedPassword: '' });
  await admin.put({ key });
  expect((await next()).events).toHaveLength(1);
  await admin.call(method as typeof authMethods.userDelete, request(name));
  await admin.put({ key });
  await expect(next()).rejects.toMatchObject({ code: 'ETCD_PERMISSION_DENIED' });
  watch.close();
});

test('a signed token stays valid after the member that gave it has ended; with an invalid key no member starts', async () => {
  const file = join(folder, 'key.pem');
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  await writeFile(file, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const flag = `--auth-token=jwt,sign-method=RS256,priv-key=${file},ttl=10m`;
  const alone = await TestCluster.create(1, [flag, '--bcrypt-cost=4'], 'jwt');
  try {
    const [member] = (await alone.start()).members as [TestMember];
    await turnOn(member.client);
    const { token } = await member.client.call(authMethods.authenticate, root);
    await member.stop();
    member.start();
    await until('ready', async () => (await member.http('/readyz')).status === 200);
    await member.client.put({ key }, { token });
    await member.stop();
    await writeFile(file, 'no key');
    member.start();
    expect(await member.ended()).toBe(2);
    expect(member.output).toMatch(/NODE_FLAG_INVALID: --auth-token: /);
  } finally {
    await alone.end();
  }
});
