/**
 * An annotated Secret sets root's password, with real members of both engines. The API server is replaced by a map of
 * Secrets.
 *
 * @needs go history
 */
import { afterEach, describe, expect, test } from '@jest/globals';
import { OPERATOR_USER } from '../../../src/engines/engine.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { embedded, type Members } from './secured-members.ts';
import { UsersWorld } from './users-world.ts';

const started: Pick<Members, 'close'>[] = [];
afterEach(() => Promise.all(started.splice(0).map((members) => members.close())));

const RECORD = 'c.used-root';
const CREATE = 'kubectl create secret generic c-root';

describe.each([
  ['Etcd', (): Promise<Members> => SecuredEtcd.start()],
  ['Embedded', embedded],
])('root’s password in a cluster of %s', (type, start) => {
  const spec = { engine: { type, [type.toLowerCase()]: { users: { enabled: true } } }, tls: { mode: 'Managed' } };

  /** Members as after a restore: root's password is in no Secret. */
  async function restored(root = 'root:lost'): Promise<Members> {
    const members = await start();
    started.push(members);
    const commands = ['role add root', `user add ${root}`, 'user grant-role root root'];
    commands.push(`user add ${OPERATOR_USER} --no-password`, `user grant-role ${OPERATOR_USER} root`, 'auth enable');
    for (const words of commands) await members.ctl('anybody', ...words.split(' '));
    return members;
  }

  const has = ({ members }: UsersWorld, password: string) =>
    members.engine.users!.isRootPassword(members.as(OPERATOR_USER), password);
  const changeByHand = ({ members }: UsersWorld, password: string) =>
    members.engine.users!.setRootPassword(members.as(OPERATOR_USER), password);

  test('is set only with the annotation, and once for each value, whichever record is lost', async () => {
    const world = new UsersWorld(await restored(), spec);
    await world.look();
    expect(world.message).toContain(CREATE);
    world.put('c-root', 'first');
    await world.look();
    expect([await has(world, 'lost'), world.message]).toEqual([true, expect.stringMatching(/one: kubectl annotate /)]);
    for (const password of ['first', 'second']) {
      world.put('c-root', password, true);
      await world.look();
      expect(await has(world, password)).toBe(true);
      expect(world.message).toMatch(/the password of root is in Secret "c-root"$/);
    }
    expect(world.events).toEqual(['RootPasswordSet', 'RootPasswordSet']);

    await changeByHand(world, 'mine');
    const expectKept = async (password: string) => {
      await world.look();
      expect([await has(world, password), world.message]).toEqual([true, expect.stringContaining('only once')]);
    };
    await world.clock.advance(300_000);
    await expectKept('mine');
    world.put('c-root', 'first', true);
    await expectKept('mine');
    // The namespace is lost, and the Secret comes back from Git.
    world.secrets.delete(RECORD);
    world.restart();
    await expectKept('mine');
    // The cluster is created again, with data from before the annotation.
    world.members = await restored();
    world.cluster = { ...world.cluster, metadata: { ...world.cluster.metadata, uid: 'another' } };
    await expectKept('lost');
    world.put('c-root', 'second', true);
    world.secrets.delete(RECORD);
    await expectKept('lost');
    expect(world.events).toHaveLength(2);
  });

  test('does not go back to a password that the Secret had before the annotation', async () => {
    const world = new UsersWorld(await restored('root:saved'), spec);
    world.put('c-root', 'saved');
    await world.look();
    expect(world.secrets.has(RECORD)).toBe(false);
    for (const isAnnotated of [false, true]) {
      world.put('c-root', 'newer', isAnnotated);
      await world.look();
    }
    world.restart();
    // `kubectl apply` of the saved Secret keeps the annotation.
    world.put('c-root', 'saved', true);
    await world.look();
    expect([await has(world, 'newer'), world.message]).toEqual([true, expect.stringContaining('only once')]);
  });

  test.each([
    ['keeps the password of the Secret', false, false, 'chosen'],
    ['does not set it again after a change by hand', true, false, 'lost'],
    ['does not set it again if the operator has missed its beginning', true, true, 'lost'],
  ])('in a restore in place, an annotated Secret %s', async (_, isChanged, restarts, expected) => {
    const world = new UsersWorld(await restored(), spec);
    world.put('c-root', 'chosen', true);
    await world.look();
    if (isChanged) await changeByHand(world, 'mine');
    world.hold('RaftRestore', 'Shutting');
    await world.look();
    world.members = await restored();
    if (restarts) world.restart();
    world.hold('RaftRestore', 'Opening', { wanted: 2, lineage: 2 });
    expect(await world.look()).toBe('Enabled');
    expect(await has(world, expected)).toBe(true);
  });

  test('is set in a restored cluster whose spec leaves users as they are, but not while it is paused', async () => {
    const world = new UsersWorld(await restored(), { engine: { type }, tls: spec.tls, paused: true });
    const status = { ...world.cluster.status, restoredFrom: { storeName: 's', key: 'k' } };
    world.cluster = { ...world.cluster, status };
    world.put('c-root', 'chosen', true);
    await world.look();
    expect(await has(world, 'lost')).toBe(true);
    world.cluster = { ...world.cluster, spec: { ...world.cluster.spec, paused: false } };
    expect(await world.look()).toBe('LeftAsTheyAre');
    expect(await has(world, 'chosen')).toBe(true);
  });

  test.each([
    ['root was created without one', 'root --no-password', 'chosen'],
    ['it is too long', 'root:lost', 'x'.repeat(100)],
  ])('is reported as refused if %s', async (_, root, password) => {
    const world = new UsersWorld(await restored(root), spec);
    world.put('c-root', password, true);
    expect(await world.look()).toBe('Enabled');
    expect(world.message).toContain('the members do not take that one');
    expect([world.events, world.secrets.has(RECORD)]).toEqual([[], false]);
  });
});

test('without TLS the operator signs in with the password that it has set, or with old-password until then', async () => {
  const etcd = await SecuredEtcd.start({ isSecure: false });
  started.push(etcd);
  const world = new UsersWorld(etcd, {
    engine: { type: 'Etcd', etcd: { users: { enabled: true } } },
    tls: { mode: 'Disabled' },
  });
  await world.look();
  world.put('c-root', 'first', true);
  expect(await world.look()).toBe('Enabled');
  await etcd.ctl('', '--user=root:first', 'user', 'list');
  expect(world.certificates.rootOf(world.cluster)?.password).toBe('first');

  world.put('c-root', 'second', true);
  world.restart();
  expect(await world.look()).toBe('AuthenticationRequired');
  const secret = world.secrets.get('c-root')!;
  world.secrets.set('c-root', { ...secret, data: { ...secret.data, 'old-password': btoa('first') } });
  expect(await world.look()).toBe('Enabled');
  await etcd.ctl('', '--user=root:second', 'user', 'list');
});
