/**
 * Tests real etcds with users: what they report to whom, how the operator becomes a user, and that it can do its work
 * then.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdVersion } from '../../../hack/kubernetes/parts.ts';
import { etcdVersions, oldestEtcd } from '../../../hack/kubernetes/parts.ts';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { OPERATOR_USER } from '../../../src/engines/engine.ts';
import { lettingIn } from '../../../src/engines/missing-rights.ts';
import { snapshotArchive } from '../../../src/engines/snapshot-archive.ts';
import { collect } from '../../archives/format/samples.ts';
import { SecuredEtcd } from './secured.ts';

const forbidden = { code: 'ENGINE_FORBIDDEN', reason: undefined };

let strangers = 0;

/** All requests that the operator and its Jobs send to members. */
async function work(etcd: SecuredEtcd, name: string): Promise<void> {
  const { engine } = etcd;
  const endpoints = etcd.as(name);
  const [first] = endpoints as [(typeof endpoints)[0]];
  const status = await engine.status(first);
  expect(status).toMatchObject({ errors: [], members: [{ name: 'm0' }] });
  expect(status.refusal).toBeUndefined();
  await engine.proveWrite(endpoints);
  expect((await engine.status(first)).revision).toBe(status.revision);
  // etcd derives a member's ID from its address and the current second, and never accepts the ID of a removed member
  // again. So each member here has a new address.
  const added = await engine.addMember(endpoints, { peerUrls: [`http://127.0.0.1:${++strangers}`], learner: true });
  await engine.removeMember(endpoints, added.id);
  await etcd.ctl(name, 'put', 'history', 'more');
  await engine.compact(endpoints, status.revision, { physical: true });
  await engine.defragment(first);
  await engine.disarm(endpoints, { type: 'NoSpace', memberId: status.memberId });
  const archive = await snapshotArchive(engine, endpoints, { cluster: 'c', now: new Date() });
  expect((await collect(archive.chunks)).length).toBeGreaterThan(0);
  archive.close();
}

describe.each([...etcdVersions, oldestEtcd] as const)('etcd %s', (version: EtcdVersion) => {
  let etcd: SecuredEtcd;
  beforeAll(async () => {
    etcd = await SecuredEtcd.start({ version });
  });
  afterAll(() => etcd?.close());

  test('without users, every client with a certificate may do everything', async () => {
    const { users } = etcd.engine;
    await users.greet(etcd.as('anybody'));
    if (version !== oldestEtcd) expect(await users.areOn(etcd.as('anybody'))).toBe(false);
    expect(await users.rolesOf(etcd.as('anybody')[0]!)).toBeUndefined();
    await work(etcd, 'anybody');
  });

  test('if users were turned on by hand, a client without a user is told so, and is not taken for one that cannot reach the members', async () => {
    await etcd.enableByHand();
    const { engine } = etcd;
    const endpoints = etcd.as(OPERATOR_USER);
    const [first] = endpoints as [(typeof endpoints)[0]];
    // Patch releases of etcd differ in the rights that a status needs, so both answers are valid.
    const look = engine.status(first).then(
      ({ members }) => members.map(({ name }) => name).join(),
      (error: { readonly code?: string }) => error.code,
    );
    expect(['m0', 'ENGINE_FORBIDDEN']).toContain(await look);
    for (const call of [
      () => engine.users.greet(endpoints),
      () => engine.proveWrite(endpoints),
      () => engine.defragment(first),
      () => engine.addMember(endpoints, { peerUrls: ['http://127.0.0.1:1'], learner: true }),
      () => engine.openSnapshot(endpoints),
      () => engine.fingerprint(first),
    ])
      await expect(call()).rejects.toMatchObject(forbidden);
  });

  test('the operator knows which roles give it access, or that it has none', async () => {
    const { users } = etcd.engine;
    for (const words of ['user add reader:secret', 'role add reads', 'user grant-role reader reads'])
      await etcd.ctl('anybody', '--user=root:secret', ...words.split(' '));
    const [endpoint] = etcd.as('anybody') as [Endpoint];
    const as = (name: string, password: string) => users.rolesOf({ ...endpoint, user: { name, password } });
    expect(await as('root', 'secret')).toEqual({ name: 'root', roles: ['root'] });
    expect(await as('reader', 'secret')).toEqual({ name: 'reader', roles: ['reads'] });
    expect(await users.rolesOf(etcd.as('reader')[0]!)).toEqual({ name: 'reader', roles: ['reads'] });
    // A user without a password, who signs in with a certificate only.
    await etcd.ctl('anybody', '--user=root:secret', 'user', 'add', 'certified', '--no-password');
    expect(await users.rolesOf(etcd.as('certified')[0]!)).toEqual({ name: 'certified', roles: [] });
    await expect(as('certified', 'any')).rejects.toMatchObject(forbidden);
    await expect(as('root', 'wrong')).rejects.toMatchObject(forbidden);
    await expect(as('nobody', 'secret')).rejects.toMatchObject(forbidden);
    await expect(users.rolesOf(endpoint)).rejects.toMatchObject(forbidden);
    for (const name of ['reader', 'certified']) await etcd.ctl('anybody', '--user=root:secret', 'user', 'delete', name);
  });

  test('the single command gives the operator access, and all its work continues', async () => {
    for (const words of lettingIn(OPERATOR_USER).split(' && '))
      await etcd.ctl('anybody', '--user=root:secret', ...words.split(' ').slice(1));
    await work(etcd, OPERATOR_USER);
    if (version !== oldestEtcd) expect(await etcd.engine.users.areOn(etcd.as(OPERATOR_USER))).toBe(true);
  });

  test('the operator is still a user after the restore of a snapshot with users, whatever the cluster is called', async () => {
    const file = join(etcd.folder, 'saved.db');
    await etcd.ctl(OPERATOR_USER, 'snapshot', 'save', file);
    const restored = await SecuredEtcd.start({ version, snapshot: file });
    try {
      await work(restored, OPERATOR_USER);
      await expect(restored.engine.users.greet(restored.as('somebody'))).rejects.toMatchObject(forbidden);
    } finally {
      await restored.close();
    }
  });

  test('users can be turned off again, and on by the operator, which changes no user’s password', async () => {
    const { users } = etcd.engine;
    const endpoints = etcd.as(OPERATOR_USER);
    await users.turnOff(endpoints);
    await users.greet(etcd.as('anybody'));
    await users.turnOn(endpoints, { name: OPERATOR_USER, rootPassword: 'another' });
    await users.turnOn(endpoints, { name: OPERATOR_USER, rootPassword: 'another' });
    await expect(users.greet(etcd.as('anybody'))).rejects.toMatchObject(forbidden);
    expect(await etcd.ctl('anybody', '--user=root:secret', 'user', 'list')).toBe(`${OPERATOR_USER}\nroot\n`);
    await expect(users.letIn(etcd.as('x'), { name: 'x', rootPassword: 'another' })).rejects.toMatchObject(forbidden);
    await users.letIn(etcd.as('x'), { name: 'x', rootPassword: 'secret' });
    await users.greet(etcd.as('x'));
  });
});

test('the operator turns users on in a new cluster, also after an interruption', async () => {
  const etcd = await SecuredEtcd.start({});
  try {
    const { users } = etcd.engine;
    const endpoints = etcd.as(OPERATOR_USER);
    expect(await users.has(endpoints, 'root')).toBe(false);
    await etcd.ctl('anybody', 'user', 'add', 'root:made');
    expect(await users.has(endpoints, 'root')).toBe(true);
    await users.turnOn(endpoints, { name: OPERATOR_USER, rootPassword: 'made' });
    expect(await etcd.ctl('anybody', '--user=root:made', 'role', 'list')).toBe('root\n');
    await work(etcd, OPERATOR_USER);
  } finally {
    await etcd.close();
  }
});
