/** The controller of users with a real etcd. The API server is replaced by a map of Secrets. */
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { OPERATOR_USER } from '../../../src/engines/engine.ts';
import type { Secret } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { encode } from '../../../src/operator/tls/authority.ts';
import { textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { formedStatus, namespace } from '../resources/objects.ts';
import { UsersWorld } from './users-world.ts';

const secured = (users?: boolean, more: object = {}) => ({
  engine: { type: 'Etcd', ...(users === undefined ? {} : { etcd: { users: { enabled: users } } }) },
  tls: { mode: 'Managed' },
  ...more,
});

describe('users of a cluster of etcd', () => {
  let etcd: SecuredEtcd;
  beforeEach(async () => {
    etcd = await SecuredEtcd.start();
  });
  afterEach(() => etcd.close());

  test('the operator does and reports nothing until a person turns them on: then it shows the command that adds it', async () => {
    const world = new UsersWorld(etcd, secured());
    expect(await world.look()).toBeUndefined();
    await etcd.enableByHand();
    expect(await world.look()).toBe('AuthenticationRequired');
    expect(world.message).toContain(
      'As root run: etcdctl user add raftsman-operator --no-password && etcdctl user grant-role raftsman-operator root',
    );
    expect(await world.look()).toBe('AuthenticationRequired');
    expect(world.events).toEqual(['AuthenticationRequired']);
    for (const words of ['user add raftsman-operator --no-password', 'user grant-role raftsman-operator root'])
      await etcd.ctl('anybody', '--user=root:secret', ...words.split(' '));
    expect(await world.look()).toBe('LeftAsTheyAre');
  });

  test('refused for long it tries rarely, and at once when members accept it again', async () => {
    const world = new UsersWorld(etcd, secured());
    await etcd.enableByHand();
    await world.look();
    expect(world.againMs).toBe(15_000);
    const refused = 'AuthenticationRequired';
    world.show({ UsersReady: refused, Progressing: refused });
    for (const [shutOutMs, againMs] of [
      [60_000, 60_000],
      [86_400_000, 600_000],
    ] as const) {
      await world.clock.advance(shutOutMs);
      await world.look();
      expect(world.againMs).toBe(againMs);
    }
    const before = world.cluster;
    world.show({ UsersReady: refused, Progressing: 'UpToDate' });
    expect(world.controller.changed!(before, world.cluster)).toBe(true);
    expect(world.controller.changed!(before, structuredClone(before))).toBe(false);
  });

  test('root’s password in the Secret lets the operator in, and a wrong one is reported', async () => {
    const world = new UsersWorld(etcd, secured());
    await etcd.enableByHand();
    world.put('c-root', 'wrong');
    expect(await world.look()).toBe('AuthenticationRequired');
    expect(world.message).toContain(`the password in Secret "c-root" is not root's`);
    world.put('c-root', 'secret');
    expect(await world.look()).toBe('LeftAsTheyAre');
    expect(world.events).toEqual(['AuthenticationRequired', 'UserAdded']);
  });

  test('users who added the clients’ certificate, when the operator had no other, need do nothing', async () => {
    const world = new UsersWorld(etcd, secured());
    await etcd.enableByHand();
    const { cert, key: secretKey } = etcd.as('c-client')[0]!.tls!;
    const data = {
      'tls.crt': encode(Buffer.from(cert!).toString()),
      'tls.key': encode(Buffer.from(secretKey!).toString()),
    };
    world.secrets.set('c-client-tls', {
      metadata: { name: 'c-client-tls', namespace },
      data,
    } as unknown as Live<Secret>);
    expect(await world.look()).toBe('AuthenticationRequired');
    for (const words of ['user add c-client --no-password', 'user grant-role c-client root'])
      await etcd.ctl('anybody', '--user=root:secret', ...words.split(' '));
    expect(await world.look()).toBe('LeftAsTheyAre');
    expect(await world.look()).toBe('LeftAsTheyAre');
    expect(world.events).toEqual(['AuthenticationRequired', 'UserAdded']);
  });

  test('with users from an archive, whose root has no password, the operator adds itself as root, since the cluster’s CA issues its certificate', async () => {
    const restored = { bootstrap: { restore: { storeName: 'archive', key: 'an/archive.snap' } } };
    for (const words of ['role add root', 'user add root --no-password', 'user grant-role root root', 'auth enable'])
      await etcd.ctl('anybody', ...words.split(' '));
    const { certificate, key: secretKey } = etcd.authority;
    const files = ['client', 'peer'].flatMap((realm) => [
      [`${realm}-ca.crt`, encode(certificate)],
      [`${realm}-ca.key`, encode(secretKey)],
    ]);
    const authority = { metadata: { name: 'c-ca', namespace }, data: Object.fromEntries(files) };
    for (const [spec, reason] of [
      [secured(), 'AuthenticationRequired'],
      [secured(undefined, restored), 'LeftAsTheyAre'],
    ] as const) {
      const world = new UsersWorld(etcd, spec);
      // Real members compare certificates with the real time.
      world.clock.setWall(Date.now());
      world.secrets.set('c-ca', authority as unknown as Live<Secret>);
      expect(await world.look()).toBe(reason);
      expect(world.events).toEqual([reason === 'LeftAsTheyAre' ? 'UserAdded' : reason]);
    }
  });

  test('on as the spec says, with a password that is made once; on again after a person turns them off; off as the spec says', async () => {
    const world = new UsersWorld(etcd, secured(true));
    expect(await world.look()).toBe('Enabled');
    const made = world.secrets.get('c-root')!;
    // It has no owner, since Argo CD would prune it.
    expect(made.metadata.labels).not.toHaveProperty(['app.kubernetes.io/instance']);
    expect(made.metadata.ownerReferences).toBeUndefined();
    const asRoot = `--user=root:${textAt(made, 'password')}`;
    expect(await etcd.ctl('anybody', asRoot, 'user', 'list')).toBe('raftsman-operator\nroot\n');
    await etcd.ctl('anybody', asRoot, 'auth', 'disable');
    expect(await world.look()).toBe('Enabled');
    await world.clock.advance(300_000);
    expect(await world.look()).toBe('Enabled');
    await expect(etcd.ctl('anybody', 'get', 'k')).rejects.toThrow(/permission denied/);
    expect(world.secrets.get('c-root')).toBe(made);
    world.order(secured(false));
    expect(await world.look()).toBe('Disabled');
    await etcd.ctl('anybody', 'get', 'k');
    expect(world.events).toEqual(['UsersEnabled', 'UsersEnabled', 'UsersDisabled']);
  });

  test('an existing root keeps its password, and the message says that it is not in the Secret', async () => {
    await etcd.ctl('anybody', 'user', 'add', 'root:secret');
    const world = new UsersWorld(etcd, secured(true));
    expect(await world.look()).toBe('Enabled');
    expect(world.message).toContain('no Secret "c-root" holds it');
    expect(world.secrets.size).toBe(0);
    expect(await etcd.ctl('anybody', '--user=root:secret', 'role', 'list')).toBe('root\n');
  });

  test('users are not turned on if that would lock out the operator, nor while the cluster is paused, but before it is complete', async () => {
    const world = new UsersWorld(etcd, secured(true));
    // Its own certificate does not exist yet.
    world.name = 'c-client';
    expect(await world.look()).toBeUndefined();
    world.name = OPERATOR_USER;
    world.order(secured(true, { paused: true }));
    expect(await world.look()).toBeUndefined();
    expect(await etcd.engine.users.areOn(etcd.as('anybody'))).toBe(false);
    // Clients of a new cluster wait for its users, and one member may never start.
    world.order(secured(true));
    world.cluster = { ...world.cluster, status: { ...formedStatus, formed: false } };
    expect(await world.look()).toBe('Enabled');
  });

  test('a certificate without a common name counts as keeping users off only while they are off', async () => {
    const tls = { mode: 'Secrets', secrets: { server: 's', peer: 'p', client: 'k' } };
    const world = new UsersWorld(etcd, secured(true, { tls }));
    world.name = '';
    expect(await world.look()).toBe('CertificateNameless');
    await etcd.enableByHand();
    expect(await world.look()).toBe('AuthenticationRequired');
    expect(world.message).toContain('has no common name');
  });

  test('with certificates of others the operator is the user that its certificate names', async () => {
    const tls = { mode: 'Secrets', secrets: { server: 's', peer: 'p', client: 'k' } };
    const world = new UsersWorld(etcd, secured(true, { tls }));
    world.name = 'ours';
    expect(await world.look()).toBe('Enabled');
    const password = textAt(world.secrets.get('c-root')!, 'password');
    expect(await etcd.ctl('anybody', `--user=root:${password}`, 'user', 'list')).toBe('ours\nroot\n');
  });
});

describe('users of a cluster of etcd without TLS', () => {
  let etcd: SecuredEtcd;
  beforeEach(async () => {
    etcd = await SecuredEtcd.start({ isSecure: false });
  });
  afterEach(() => etcd.close());
  const plain = (users?: boolean) => secured(users, { tls: { mode: 'Disabled' } });

  test('that a person turned on need root’s password in the Secret, and again after it was changed', async () => {
    const world = new UsersWorld(etcd, plain());
    await etcd.enableByHand();
    expect(await world.look()).toBe('AuthenticationRequired');
    expect(world.message).toContain(`kubectl create secret generic c-root --namespace ${namespace} --from-literal=`);
    world.put('c-root', 'secret');
    expect(await world.look()).toBe('LeftAsTheyAre');
    const root = { name: 'root', password: 'secret' };
    await etcd.engine.users.setRootPassword([{ url: etcd.urls[0]!, user: root }], 'another');
    expect(await world.look()).toBe('AuthenticationRequired');
    expect(world.message).toContain(`The password in Secret "c-root" is not root's`);
    // Polls of members must not try the wrong one again and again.
    expect(world.certificates.rootOf(world.cluster)).toBeUndefined();
    world.put('c-root', 'another');
    expect(await world.look()).toBe('LeftAsTheyAre');
  });

  test('stay off until a person chooses root’s password if root exists, and has no password', async () => {
    const world = new UsersWorld(etcd, plain(true));
    await etcd.ctl('', 'user', 'add', 'root', '--no-password');
    expect(await world.look()).toBe('RootSecretRequired');
    world.show({ UsersReady: 'RootSecretRequired' });
    expect(await world.look()).toBe('RootSecretRequired');
    await etcd.ctl('', 'put', 'k', 'v');
    world.put('c-root', 'chosen');
    expect(await world.look()).toBe('Enabled');
    await expect(etcd.ctl('', 'get', 'k')).rejects.toThrow(/user name is empty/);
    expect(await etcd.ctl('', '--user=root:chosen', 'user', 'list')).toBe('root\n');
  });

  test.each([true, false])(
    'that wait for root’s Secret keep clients out of restored data, unless they were off before: %s',
    async (wereOff) => {
      const world = new UsersWorld(etcd, plain(true));
      world.cluster = { ...world.cluster, status: { ...formedStatus, servedWithoutUsers: wereOff } };
      if (wereOff) await etcd.ctl('', 'user', 'add', 'root', '--no-password');
      expect(await world.look()).toBe(wereOff ? 'RootSecretRequired' : 'Enabled');
      if (!wereOff)
        await etcd.engine.users.turnOff([{ url: etcd.urls[0]!, user: world.certificates.rootOf(world.cluster) }]);
      world.secrets.clear();
      world.hold('RaftRestore', 'Opening', { wanted: 2, lineage: 2 });
      expect(await world.look()).toBe('RootSecretRequired');
      expect(world.users.mustBeOn(world.cluster)).toBe(!wereOff);
    },
  );

  test('an operator that starts lets no member be asked before it has read the password, and can turn users off', async () => {
    const world = new UsersWorld(etcd, plain(true));
    expect(await world.look()).toBe('Enabled');
    world.order(plain(false));
    world.show({ UsersReady: 'Enabled' });
    world.restart();
    expect(world.certificates.of(world.cluster)).toBeUndefined();
    expect(await world.look()).toBe('Disabled');
    expect(world.certificates.of(world.cluster)).toEqual({ kind: 'off' });
    await etcd.ctl('', 'get', 'k');
  });
});
