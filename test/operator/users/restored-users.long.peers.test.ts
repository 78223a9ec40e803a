/**
 * Users while a restore replaces the data, with real members of both engines. A second cluster stands for the restored
 * data.
 *
 * @needs go history
 */
import { afterEach, describe, expect, test } from '@jest/globals';
import { OPERATOR_USER } from '../../../src/engines/engine.ts';
import { admitClients } from '../../../src/operator/resources/replacement/admit-clients.ts';
import { textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { describeUserChanges } from '../../../src/operator/users/users-messages.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { embedded, type Members } from './secured-members.ts';
import { type Secured, UsersWorld } from './users-world.ts';

const operator = [`user add ${OPERATOR_USER} --no-password`, `user grant-role ${OPERATOR_USER} root`];
const rootWith = (password: string) => ['role add root', `user add root:${password}`, 'user grant-role root root'];

const admit = ({ members, users, cluster }: UsersWorld) =>
  admitClients({ engine: () => members.engine, users }, cluster, members.as(OPERATOR_USER), {});

describe.each([
  ['Etcd', (): Promise<Members> => SecuredEtcd.start()],
  ['Embedded', embedded],
])('users of a cluster of %s whose data are replaced', (type, start) => {
  const started: Members[] = [];
  afterEach(() => Promise.all(started.splice(0).map((members) => members.close())));

  const specOf = (enabled?: boolean) => ({
    engine: { type, ...(enabled === undefined ? {} : { [type.toLowerCase()]: { users: { enabled } } }) },
    tls: { mode: 'Managed' },
  });

  /** Members on which a person has run these commands. */
  async function membersAfter(...commands: readonly string[]): Promise<Members> {
    const members = await start();
    started.push(members);
    for (const words of commands) await members.ctl('anybody', ...words.split(' '));
    return members;
  }

  const isOn = (members: Secured) => members.engine.users!.areOn(members.as(OPERATOR_USER));

  /** Goes through the steps up to `Comparing`. */
  async function restore(world: UsersWorld, restored: Members): Promise<void> {
    world.hold('RaftRestore', 'Shutting');
    await world.look();
    world.hold('RaftRestore', 'Replacing', { wanted: 2 });
    await world.look();
    await restored.engine.shut(restored.as(OPERATOR_USER));
    world.members = restored;
    world.hold('RaftRestore', 'Comparing', { wanted: 2, lineage: 2 });
    await world.look();
  }

  function open(world: UsersWorld): Promise<string | undefined> {
    world.hold('RaftRestore', 'Opening', { wanted: 2, lineage: 2 });
    return world.look();
  }

  test('nothing changes while a restore or a recovery holds the lock', async () => {
    const members = await membersAfter();
    const world = new UsersWorld(members, specOf(true));
    for (const [kind, step, lineages] of [
      ['RaftRestore', 'Verifying', {}],
      ['RaftRestore', 'Shutting', {}],
      ['RaftRecovery', 'Choosing', {}],
      ['RaftRestore', 'Replacing', { wanted: 2 }],
      ['RaftRestore', 'Comparing', { wanted: 2, lineage: 2 }],
      ['RaftRecovery', 'Renewing', { wanted: 3, lineage: 3 }],
      ['RaftRestore', 'Returning', { wanted: 4, lineage: 4 }],
      // The cache of clusters is behind.
      ['RaftRestore', 'Opening', { wanted: 5, lineage: 4 }],
    ] as const) {
      world.hold(kind, step, lineages);
      await world.look();
      expect([step, await members.ctl('anybody', 'user', 'list')]).toEqual([step, '']);
      expect(world.users.settled(world.cluster).isSettled).toBe(false);
    }
    world.release();
    expect(await world.look()).toBe('Enabled');
  });

  test('data from before users were enabled get them while clients are still kept out', async () => {
    const world = new UsersWorld(await membersAfter('user add ann:a'), specOf(true));
    expect(await world.look()).toBe('Enabled');
    expect(world.users.of(world.cluster, 2)).toMatchObject({ status: 'Unknown' });
    const restored = await membersAfter('user add bob:b');
    await restore(world, restored);
    expect(world.users.of(world.cluster)).toMatchObject({ status: 'Unknown', reason: 'Restoring' });
    expect(world.users.settled(world.cluster).isSettled).toBe(false);
    expect(await open(world)).toBe('Enabled');
    expect(world.users.settled(world.cluster)).toEqual({
      isSettled: true,
      changes: ['it brings back user "bob"', 'it takes away user "ann"'],
    });
    const asRoot = `--user=root:${textAt(world.secrets.get('c-root')!, 'password')}`;
    await expect(restored.ctl('anybody', 'get', 'k')).rejects.toThrow(/permission denied/);
    await expect(restored.ctl('anybody', asRoot, 'put', 'k', 'v')).rejects.toThrow(/corrupt cluster/);
  });

  test.each([
    ['the operator that saw the restore begin', false],
    ['an operator that has just started', true],
  ])('%s gives root the password of the Secret, and only once', async (_, restarts) => {
    const world = new UsersWorld(await membersAfter(...rootWith('new')), specOf(true));
    world.put('c-root', 'new');
    await world.look();
    const restored = await membersAfter(...rootWith('old'), ...operator, 'auth enable');
    await restore(world, restored);
    if (restarts) world.restart();
    expect(await open(world)).toBe('Enabled');
    expect(world.message).toContain('the password of root is in Secret "c-root"');
    expect(world.events).toContain('RootPasswordSet');
    await restored.ctl('anybody', '--user=root:new', 'user', 'list');
    await restored.engine.open(restored.as(OPERATOR_USER));
    world.release();
    world.put('c-root', 'mistyped');
    world.cluster = { ...world.cluster, metadata: { ...world.cluster.metadata, generation: 9 } };
    await world.look();
    expect(world.message).toContain('which is not the one in Secret');
    await restored.ctl('anybody', '--user=root:new', 'user', 'list');
  });

  test('a restore that is given up admits clients at once, although a person had turned users off', async () => {
    const members = await membersAfter();
    const world = new UsersWorld(members, specOf(true));
    await world.look();
    await members.engine.users!.turnOff(members.as(OPERATOR_USER));
    await members.engine.shut(members.as(OPERATOR_USER));
    world.hold('RaftRestore', 'Opening');
    await expect(admit(world)).rejects.toThrow('authentication is still off');
    await world.look();
    await admit(world);
    await members.engine.proveWrite(members.as(OPERATOR_USER));
  });

  test('a recovery admits no client while users cannot be turned on, until spec gives them up', async () => {
    const members = await membersAfter();
    const world = new UsersWorld(members, specOf(true));
    // Its own certificate does not exist yet.
    world.name = 'c-client';
    await members.engine.shut(members.as(OPERATOR_USER));
    world.hold('RaftRecovery', 'Opening', { wanted: 2, lineage: 2 });
    await world.look();
    await expect(admit(world)).rejects.toThrow('authentication is still off');
    await expect(members.ctl('anybody', 'put', 'k', 'v')).rejects.toThrow(/corrupt cluster/);
    world.order(specOf(false));
    world.hold('RaftRecovery', 'Opening', { wanted: 2, lineage: 2 });
    await admit(world);
    await members.ctl('anybody', 'put', 'k', 'v');
  });

  test('root keeps its password if the Secret was out of date before the restore', async () => {
    const old = await membersAfter(...rootWith('first'));
    const world = new UsersWorld(old, specOf(true));
    world.put('c-root', 'first');
    await world.look();
    await old.engine.users!.setRootPassword(old.as(OPERATOR_USER), 'second');
    const restored = await membersAfter(...rootWith('second'), ...operator, 'auth enable');
    await restore(world, restored);
    await open(world);
    expect(world.users.settled(world.cluster)).toEqual({ isSettled: true, changes: [] });
    await restored.ctl('anybody', '--user=root:second', 'user', 'list');
  });

  test('users that come back are turned off if spec says so, and are left on if spec says nothing', async () => {
    for (const enabled of [false, undefined]) {
      const world = new UsersWorld(await membersAfter(), specOf(enabled));
      await world.look();
      const restored = await membersAfter(...rootWith('old'), ...operator, 'auth enable');
      await restore(world, restored);
      expect(world.users.settled(world.cluster).isSettled).toBe(enabled === undefined);
      await open(world);
      expect(await isOn(restored)).toBe(enabled === undefined);
      const turned = enabled === undefined ? ['it turns authentication on'] : [];
      expect(world.users.settled(world.cluster)).toEqual({
        isSettled: true,
        changes: [...turned, `it brings back users "${OPERATOR_USER}", "root"`],
      });
    }
  });

  test('the operator becomes a user of data that refuse it, since it could not compare them otherwise', async () => {
    const world = new UsersWorld(await membersAfter(), specOf(true));
    const restored = await membersAfter(...rootWith('old'), 'auth enable');
    await restored.engine.shut(restored.as('root'));
    world.members = restored;
    world.hold('RaftRestore', 'Replacing', { wanted: 2, lineage: 2 });
    expect(await world.look()).toBe('AuthenticationRequired');
    // Only a person can go on, so clients do not wait.
    expect(await open(world)).toBe('AuthenticationRequired');
    expect(world.users.settled(world.cluster).isSettled).toBe(true);
    world.hold('RaftRestore', 'Replacing', { wanted: 2, lineage: 2 });
    world.put('c-root', 'old');
    await world.look();
    await restored.engine.recordsHash(restored.as(OPERATOR_USER)[0]!, 1);
  });
});

test('a message names at most ten users', () => {
  const names = Array.from({ length: 12 }, (_, at) => String.fromCharCode(97 + at));
  expect(describeUserChanges({ areOn: true, names }, { areOn: true, names: [] })).toEqual([
    'it takes away users "a", "b", "c", "d", "e", "f", "g", "h", "i", "j" and 2 more',
  ]);
});
