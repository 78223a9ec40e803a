/**
 * Checks permissions: the same users make the same calls to a real etcd and to Raftsman. etcd's answers are the
 * expected ones.
 */
import { once } from 'node:events';
import { Client, credentials, Metadata, type MethodDefinition } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { EtcdError } from '../../../../src/etcd/errors.ts';
import {
  AlarmRequest,
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
  WatchCreateRequest,
  WatchRequest,
  type WatchResponse,
} from '../../../../src/etcd/gen/rpc.ts';
import { authMethods, methods } from '../../../../src/etcd/methods.ts';
import { deleteOp, putOp, rangeOp, withDefaults } from '../../../../src/etcd/requests.ts';
import { SecuredEtcd } from '../../../engines/etcd/secured.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

/** Any call by a client with this token. */
type Call = (client: EtcdClient, token: string | undefined) => Promise<unknown>;

const call =
  <Q, R>(method: MethodDefinition<Q, R>, request: Q): Call =>
  (client, token) =>
    client.call(method, request, token === undefined ? {} : { token });

/** Only checks whether the call succeeds, since the answers of two clusters differ. */
const done =
  (asked: Call): Call =>
  async (client, token) => {
    await asked(client, token);
    return 'done';
  };

/** The value without the fields that differ between clusters. */
function comparable(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (value instanceof EtcdError) return { status: value.status, message: value.message.replace(/^http:\S+ /, '') };
  if (Array.isArray(value)) return value.map(comparable);
  if (typeof value !== 'object' || value === null) return value;
  const { clusterId: _, memberId: __, raftTerm: ___, ...rest } = value as Record<string, unknown>;
  return Object.fromEntries(Object.entries(rest).map(([key, inner]) => [key, comparable(inner)]));
}

const withPassword = (name: string, password: string) => ({
  name,
  password,
  options: undefined,
  hashedPassword: '',
});
const permission = (permType: 0 | 1 | 2, key: string, rangeEnd = '') => ({
  permType,
  key: bytes(key),
  rangeEnd: bytes(rangeEnd),
});

const change = {
  enable: call(authMethods.authEnable, {}),
  disable: call(authMethods.authDisable, {}),
  status: call(authMethods.authStatus, {}),
  addUser: (name: string, password = 'p') => call(authMethods.userAdd, withPassword(name, password)),
  addNamed: (name: string) => call(authMethods.userAdd, { ...withPassword(name, ''), options: { noPassword: true } }),
  deleteUser: (name: string) => call(authMethods.userDelete, { name }),
  password: (name: string, password: string) =>
    call(authMethods.userChangePassword, { name, password, hashedPassword: '' }),
  user: (name: string) => call(authMethods.userGet, { name }),
  users: call(authMethods.userList, {}),
  grantRole: (user: string, role: string) => call(authMethods.userGrantRole, { user, role }),
  revokeRole: (name: string, role: string) => call(authMethods.userRevokeRole, { name, role }),
  addRole: (name: string) => call(authMethods.roleAdd, { name }),
  deleteRole: (role: string) => call(authMethods.roleDelete, { role }),
  role: (role: string) => call(authMethods.roleGet, { role }),
  roles: call(authMethods.roleList, {}),
  grant: (name: string, perm?: ReturnType<typeof permission>) => call(authMethods.roleGrantPermission, { name, perm }),
  revoke: (role: string, key: string, rangeEnd = '') =>
    call(authMethods.roleRevokePermission, { role, key: bytes(key), rangeEnd: bytes(rangeEnd) }),
};

const range = (key: string, rangeEnd = '', more: Partial<RangeRequest> = {}): Call =>
  call(methods.range, withDefaults(RangeRequest, { key: bytes(key), rangeEnd: bytes(rangeEnd), ...more }));
const put = (key: string, more: Partial<PutRequest> = {}): Call =>
  call(methods.put, withDefaults(PutRequest, { key: bytes(key), value: bytes('v'), ...more }));
const remove = (key: string, rangeEnd = '', prevKv = false): Call =>
  call(methods.deleteRange, withDefaults(DeleteRangeRequest, { key: bytes(key), rangeEnd: bytes(rangeEnd), prevKv }));
const txn = (request: Partial<TxnRequest>): Call => call(methods.txn, withDefaults(TxnRequest, request));

const puts = (key: string, prevKv = false) => putOp({ key: bytes(key), prevKv });
const reads = (key: string, rangeEnd = '') => rangeOp({ key: bytes(key), rangeEnd: bytes(rangeEnd) });
const removes = (key: string, prevKv = false) => deleteOp({ key: bytes(key), prevKv });
const compares = (key: string) =>
  withDefaults(Compare, { key: bytes(key), targetUnion: { $case: 'version', value: 0 } });

/** The first answer to a watch: it was created, or why not. */
async function watch(url: string, key: string, rangeEnd: string, token: string | undefined): Promise<unknown> {
  const client = new Client(new URL(url).host, credentials.createInsecure());
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('token', token);
  const { path, requestSerialize, responseDeserialize } = methods.watch;
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
  try {
    stream.write(
      withDefaults(WatchRequest, {
        requestUnion: {
          $case: 'createRequest',
          value: withDefaults(WatchCreateRequest, { key: bytes(key), rangeEnd: bytes(rangeEnd) }),
        },
      }),
    );
    const [{ created, canceled, cancelReason }] = (await once(stream, 'data')) as [WatchResponse];
    return { created, canceled, cancelReason };
  } finally {
    stream.on('error', () => {});
    stream.cancel();
    client.close();
  }
}

describe('users beside a real etcd', () => {
  let real: SecuredEtcd;
  let ours: Single;
  let clients: { readonly real: EtcdClient; readonly ours: EtcdClient };
  /** The tokens from both servers, by name. */
  const tokens = new Map<string, { readonly real: string | undefined; readonly ours: string | undefined }>();

  beforeAll(async () => {
    real = await SecuredEtcd.start({ isSecure: false });
    ours = await startSingle();
    const clientOf = (url: string): EtcdClient => patientClient({ endpoints: [url] });
    clients = { real: clientOf(real.urls[0]!), ours: clientOf(ours.url) };
  });
  afterAll(async () => {
    clients?.real.close();
    clients?.ours.close();
    await ours?.close();
    await real?.close();
  });

  async function same(what: unknown, asked: Call, who = 'nobody'): Promise<unknown> {
    const answer = async (side: 'real' | 'ours'): Promise<unknown> =>
      comparable(await asked(clients[side], tokens.get(who)?.[side]).catch((error: unknown) => error));
    const [theirs, own] = await Promise.all([answer('real'), answer('ours')]);
    expect({ what, who, answer: own }).toEqual({ what, who, answer: theirs });
    return theirs;
  }

  async function signIn(name: string, password: string): Promise<void> {
    const ask = async (client: EtcdClient): Promise<string> =>
      (await client.call(authMethods.authenticate, { name, password })).token;
    tokens.set(name, { real: await ask(clients.real), ours: await ask(clients.ours) });
  }

  test('while users are off: every change and every refusal, and the resulting users and roles', async () => {
    const steps: Record<string, Call> = {
      'nothing yet': change.status,
      'no root': change.enable,
      'off already': change.disable,
      'a user that does not exist signs in': call(authMethods.authenticate, { name: 'root', password: 'p' }),
      'a user without a name': change.addUser(''),
      root: change.addUser('root', 'secret'),
      'root again': change.addUser('root'),
      'root without its role': change.enable,
      'an unknown role': change.grantRole('root', 'none'),
      'root is granted without a role of that name': change.grantRole('root', 'root'),
      'granted twice': change.grantRole('root', 'root'),
      'not there': change.role('root'),
      'a role without a name': change.addRole(''),
      'the role root': change.addRole('root'),
      'the role root again': change.addRole('root'),
      'root permits all': change.role('root'),
      alice: change.addUser('alice', 'wonder'),
      bob: change.addUser('bob', 'builder'),
      carol: change.addNamed('carol'),
      'a password for a user without one': change.password('carol', 'x'),
      'a password for an unknown user': change.password('none', 'x'),
      'a password that is too long': change.addUser('long', 'x'.repeat(73)),
      readers: change.addRole('readers'),
      writers: change.addRole('writers'),
      'no permission': change.grant('readers'),
      'an empty key': change.grant('readers', permission(0, '')),
      'an end before the beginning': change.grant('readers', permission(0, 'b', 'a')),
      'a range without keys': change.grant('readers', permission(0, 'b', 'b')),
      'for an unknown role': change.grant('none', permission(0, 'a')),
      'read a to c': change.grant('readers', permission(0, 'a', 'c')),
      'read c to e': change.grant('readers', permission(0, 'c', 'e')),
      'write a to b': change.grant('writers', permission(1, 'a', 'b')),
      'both for one key': change.grant('writers', permission(2, 'k')),
      'all from x on': change.grant('writers', permission(2, 'x', '\0')),
      'one key becomes readable only': change.grant('writers', permission(0, 'k')),
      'and both again': change.grant('writers', permission(2, 'k')),
      'revoke what was not granted': change.revoke('writers', 'a'),
      'revoke from an unknown user': change.revoke('none', 'a'),
      'what writers have': change.role('writers'),
      'alice reads': change.grantRole('alice', 'readers'),
      'bob reads': change.grantRole('bob', 'readers'),
      'bob writes': change.grantRole('bob', 'writers'),
      'what bob is': change.user('bob'),
      'carol writes': change.grantRole('carol', 'writers'),
      'carol writes no more': change.revokeRole('carol', 'writers'),
      'carol cannot write less': change.revokeRole('carol', 'writers'),
      'an unknown user is read': change.user('none'),
      'an unknown user is removed': change.deleteUser('none'),
      'no role goes': change.deleteRole('none'),
      'all users': change.users,
      'all roles': change.roles,
      'as many changes': change.status,
    };
    for (const [what, step] of Object.entries(steps)) await same(what, step);
    for (const key of ['a1', 'b1', 'k', 'x1', 'z']) await same(key, put(key));
    for (const ID of ['7', '8']) await same(['lease', ID], done(call(methods.leaseGrant, { ID, TTL: 600 })));
    await same('a key that alice reads', put('a5', { lease: '7' }));
    await same('a key that only root reads', put('z5', { lease: '8' }));
  });

  test('while users are on: the rights of each user', async () => {
    await same('on', change.enable);
    await same('on already', change.enable);
    for (const token of ['', 'nonsense', 'a.b.c']) tokens.set(`token "${token}"`, { real: token, ours: token });
    await signIn('alice', 'wonder');
    await signIn('bob', 'builder');
    // Root comes last. By then, the calls that it allows were refused to the others.
    await signIn('root', 'secret');
    const authenticate = (name: string, password: string) => call(authMethods.authenticate, { name, password });
    for (const [name, password] of [
      ['alice', 'wrong'],
      ['alice', ''],
      ['carol', 'x'],
      ['none', 'x'],
      ['', ''],
    ] as const)
      await same(['signing in', name, password], authenticate(name, password));

    const calls: Record<string, Call> = {
      'reads a key': range('a1'),
      'reads one of its own member': range('a1', '', { serializable: true }),
      'reads across two permissions': range('a', 'e'),
      'reads further': range('a', 'f'),
      'reads backwards': range('d', 'b'),
      'reads backwards from outside': range('g', 'b'),
      'reads all': range('\0', '\0'),
      'reads from x on': range('x', '\0'),
      'reads from y on': range('y', '\0'),
      'writes a key': put('a1'),
      'writes what it may read': put('b1'),
      'writes and reads what was there': put('a1', { prevKv: true }),
      'writes one that it may only write, and reads it': put('a2', { prevKv: true }),
      'writes from x on': put('x1', { prevKv: true }),
      'removes a key': remove('a3'),
      'removes a key and reads it': remove('a3', '', true),
      'removes too much': remove('a', 'c'),
      'compares what it may not read': txn({ compare: [compares('z')], success: [reads('a1')] }),
      'reads in a transaction': txn({ compare: [compares('a1')], success: [reads('a1')] }),
      'writes in a branch': txn({ compare: [compares('a1')], success: [puts('a1')] }),
      'writes in the branch that is not taken': txn({ compare: [compares('none')], failure: [puts('z')] }),
      'reads in the branch that is not taken': txn({ success: [reads('a1')], failure: [reads('z')] }),
      'removes in a branch, and reads it': txn({ success: [removes('k', true)] }),
      'removes in a branch': txn({ success: [removes('z')] }),
      'writes within a transaction within one': txn({
        success: [{ request: { $case: 'requestTxn', value: withDefaults(TxnRequest, { success: [puts('z')] }) } }],
      }),
      'binds a key to a lease': put('a6', { lease: '7' }),
      'binds a key to a lease with keys of others': put('a6', { lease: '8' }),
      'asks how long a lease has': done(call(methods.leaseTimeToLive, { ID: '8', keys: false })),
      'asks for the keys of a lease': done(call(methods.leaseTimeToLive, { ID: '7', keys: true })),
      'asks for the keys of a lease of others': done(call(methods.leaseTimeToLive, { ID: '8', keys: true })),
      'asks for leases': done(call(methods.leaseLeases, {})),
      'asks for a lease': done(call(methods.leaseGrant, { ID: '0', TTL: 600 })),
      'ends a lease that is not there': done(call(methods.leaseRevoke, { ID: '99' })),
      'ends a lease with keys of others': done(call(methods.leaseRevoke, { ID: '8' })),
      'asks for users': change.users,
      'asks for roles': change.roles,
      'asks whether users are on': change.status,
      'asks for alice': change.user('alice'),
      'asks for a user without a name': change.user(''),
      'asks for a role': change.role('readers'),
      'asks for a role that is not there': change.role('none'),
      'makes a user': change.addUser('alice'),
      'changes a password': change.password('none', 'x'),
      'grants a role': change.grantRole('none', 'readers'),
      'removes the role root': change.deleteRole('root'),
      'removes root': change.deleteUser('root'),
      'takes the role root from root': change.revokeRole('root', 'root'),
      'asks for members': done(call(methods.memberList, { linearizable: true })),
      'changes members': call(methods.memberRemove, { ID: '1' }),
      'asks for the status': done(call(methods.status, {})),
      'asks for alarms': done(call(methods.alarm, withDefaults(AlarmRequest))),
      'ends alarms': done(call(methods.alarm, withDefaults(AlarmRequest, { action: 2, alarm: 1 }))),
      'asks for a hash': done(call(methods.hashKv, { revision: 0 })),
      defragments: done(call(methods.defragment, {})),
      'hands leadership over': call(methods.moveLeader, { targetID: '1' }),
      compacts: done(call(methods.compact, { revision: 1, physical: false })),
    };
    const seen = new Set<string>();
    for (const who of ['nobody', ...tokens.keys()])
      for (const [what, asked] of Object.entries(calls)) {
        const answer = (await same(what, asked, who)) as { readonly message?: string } | undefined;
        seen.add(answer?.message ?? 'done');
      }
    const ranges = [
      ['a1', ''],
      ['a', 'e'],
      ['a', 'f'],
      ['z', ''],
      ['', '\0'],
    ] as const;
    for (const [who, { real: theirs, ours: own }] of [
      ['nobody', { real: undefined, ours: undefined }] as const,
      ...tokens,
    ])
      for (const [key, end] of ranges) {
        const expected = await watch(real.urls[0]!, key, end, theirs);
        expect({ who, key, end, told: await watch(ours.url, key, end, own) }).toEqual({
          who,
          key,
          end,
          told: expected,
        });
      }
    // Equal answers only prove something if each kind of refusal occurred.
    expect([...seen]).toEqual(
      expect.arrayContaining([
        'done',
        'etcdserver: user name is empty',
        'etcdserver: invalid auth token',
        'etcdserver: permission denied',
        'etcdserver: invalid auth management',
      ]),
    );
  });

  test('tokens and rights after changes', async () => {
    const steps: [string, Call, string][] = [
      ['root takes a role', change.revokeRole('bob', 'writers'), 'root'],
      ['bob writes no more', put('a1'), 'bob'],
      ['bob still reads', range('a1'), 'bob'],
      ['root changes a password', change.password('alice', 'land'), 'root'],
      ['the old token is worth nothing', range('a1'), 'alice'],
      ['nor the old password', call(authMethods.authenticate, { name: 'alice', password: 'wonder' }), 'nobody'],
      ['root removes a role', change.deleteRole('readers'), 'root'],
      ['bob reads no more', range('a1'), 'bob'],
      ['what bob is left', change.user('bob'), 'bob'],
      ['root removes bob', change.deleteUser('bob'), 'root'],
      ['bob is gone', range('a1'), 'bob'],
      ['how many changes', change.status, 'root'],
      ['users go off', change.disable, 'root'],
      ['everybody may', put('z'), 'nobody'],
      ['an old token does no harm', range('z'), 'root'],
      ['on again', change.enable, 'nobody'],
      ['tokens are older', range('z'), 'root'],
    ];
    for (const [what, asked, who] of steps) await same(what, asked, who);
    await signIn('root', 'secret');
    await same('off', change.disable, 'root');
  });

  test('the same answers to 600 random changes', async () => {
    const name = fc.constantFrom('root', 'alice', 'dave', 'erin', '');
    const role = fc.constantFrom('root', 'readers', 'writers', 'others', '');
    // Each key always has the same end. If two permissions had the same key and different ends, etcd would not replace
    // the second one.
    const span = fc.constantFrom(['a', 'c'], ['b', ''], ['c', 'd'], ['d', '\0'], ['e', 'a']) as fc.Arbitrary<
      [string, string]
    >;
    const kind = fc.constantFrom(0, 1, 2) as fc.Arbitrary<0 | 1 | 2>;
    const step = fc.oneof(
      name.map((one) => ['add user', one, change.addUser(one)] as const),
      name.map((one) => ['delete user', one, change.deleteUser(one)] as const),
      name.map((one) => ['user', one, change.user(one)] as const),
      name.map((one) => ['password', one, change.password(one, 'q')] as const),
      role.map((one) => ['add role', one, change.addRole(one)] as const),
      role.map((one) => ['delete role', one, change.deleteRole(one)] as const),
      role.map((one) => ['role', one, change.role(one)] as const),
      fc.tuple(name, role).map((of) => ['grant role', of, change.grantRole(...of)] as const),
      fc.tuple(name, role).map((of) => ['revoke role', of, change.revokeRole(...of)] as const),
      fc.tuple(role, kind, span).map((of) => ['grant', of, change.grant(of[0], permission(of[1], ...of[2]))] as const),
      fc.tuple(role, span).map((of) => ['revoke', of, change.revoke(of[0], ...of[1])] as const),
      fc.constant(['status', '', change.status] as const),
    );
    for (const [at, [what, of, asked]] of (await fc.sample(step, { seed: 19, numRuns: 600 })).entries())
      await same([at, what, of], asked);
  });
});
