/**
 * Clusters with users and without TLS, with a real API server and real members of both engines. The operator and its
 * Jobs sign in with root's password. The stand-in node has no DNS for programs other than ours, so there is one member
 * of etcd.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Endpoint } from '../../../src/engines/engine.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { authMethods } from '../../../src/etcd/methods.ts';
import { type Secret, secrets } from '../../../src/kube/kinds.ts';
import { textAt } from '../../../src/operator/tls/inspect-secret.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { dataAt, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('users-without-tls');
});
afterAll(async () => {
  await server?.stop();
});

const plain = { ...small, storage: { size: '1Gi' } };
const succeeded = { status: 'True', reason: 'Succeeded' } as const;
const target = { cluster: { name: 'c' } };
const shop = { name: 'shop', password: 'of the shop' };
const engines = [
  { engine: { type: 'Embedded' }, replicas: 3 },
  { engine: { type: 'Etcd', version: versions.etcd }, replicas: 1 },
] as const;

const asRoot = ({ node }: Ground, member: string, password: string): Endpoint => ({
  url: node.endpoint(member),
  user: { name: 'root', password },
});

async function using(endpoint: Endpoint, work: (client: EtcdClient) => Promise<unknown>): Promise<void> {
  const client = patientClient({ endpoints: [endpoint.url], user: endpoint.user });
  await work(client).finally(() => client.close());
}

const settled = (ground: Ground, replicas: number, reason = 'Enabled') =>
  ground.until(kinds.cluster, 'c', (one) => {
    const { conditions, readyReplicas, operation } = one?.status ?? {};
    const [progressing, users] = ['Progressing', 'UsersReady'].map((type) => findCondition(conditions, type));
    const isDone = progressing?.reason === 'UpToDate' && progressing.observedGeneration === one?.metadata.generation;
    return isDone && users?.reason === reason && readyReplicas === replicas && operation === undefined;
  });

/** Resolves to root's password. The first member is alone, so that the others join while users are on. */
async function startWithUsers(ground: Ground, { engine, replicas }: (typeof engines)[number]): Promise<string> {
  const { client, namespace } = ground;
  const users = { [engine.type.toLowerCase()]: { users: { enabled: true } } };
  await ground.create(kinds.cluster, 'c', { ...plain, replicas: 1, engine: { ...engine, ...users } });
  const { status } = await ground.condition(kinds.cluster, 'c', 'UsersReady', {});
  expect(findCondition(status?.conditions, 'UsersReady')?.reason).toBe('Enabled');
  await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { replicas } });
  await settled(ground, replicas);
  return textAt(await client.get(secrets, { namespace, name: 'c-root' }), 'password')!;
}

async function takeSnapshot(ground: Ground): Promise<void> {
  await volumeStore(ground);
  await ground.create(kinds.snapshot, 'good', { clusterName: 'c', storeName: 'archives' });
  await ground.condition(kinds.snapshot, 'good', 'Complete', { status: 'True' });
}

test.concurrent.each(engines)(
  '$engine.type: members join, a moment is restored, history is compacted, and a snapshot becomes a new cluster',
  (given) =>
    server.on(`plain-${given.engine.type.toLowerCase()}`, async (ground) => {
      const { client, namespace, node } = ground;
      const password = await startWithUsers(ground, given);
      const root = asRoot(ground, 'c-0', password);
      await using(root, (etcd) => put(etcd, 'first', 'one'));
      const before = await dataAt(root);
      await takeSnapshot(ground);
      await using(root, (etcd) => etcd.deleteRange({ key: Buffer.from('first') }));

      const moment = { clusterName: 'c', before: { deletionOf: 'first' } };
      await ground.create(kinds.restore, 'oops', { source: { moment }, target });
      await ground.condition(kinds.restore, 'oops', 'Complete', succeeded);
      expect(await dataAt(root)).toEqual(before);
      await expect(dataAt({ url: root.url })).rejects.toThrow(/user name is empty/);
      await ground.create(kinds.compaction, 'tidy', {
        clusterName: 'c',
        keepRevisions: 1,
        defragment: { minReclaimBytes: 1 },
      });
      await ground.condition(kinds.compaction, 'tidy', 'Complete', { status: 'True' });

      const newCluster = { name: 'copy', spec: { ...plain, replicas: 1, engine: given.engine } };
      await ground.create(kinds.restore, 'copy', { source: { snapshotName: 'good' }, target: { newCluster } });
      const waiting = await ground.condition(kinds.restore, 'copy', 'Complete', { reason: 'AuthenticationRequired' });
      expect(findCondition(waiting.status?.conditions, 'Complete')?.message).toContain(
        `kubectl create secret generic copy-root --namespace ${namespace}`,
      );
      // As `--from-file` makes it of a file with one line.
      const stringData = { password: `${password}\n` };
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'copy-root', namespace }, stringData };
      await client.create(secrets, secret as Secret);
      await ground.condition(kinds.restore, 'copy', 'Complete', succeeded);
      expect(await dataAt({ ...root, url: node.endpoint('copy-0') })).toEqual(before);
      await ground.create(kinds.snapshot, 'of-copy', { clusterName: 'copy', storeName: 'archives' });
      await ground.condition(kinds.snapshot, 'of-copy', 'Complete', { status: 'True' });
    }),
);

test.concurrent.each(engines)(
  '$engine.type: a restore in place revives a withdrawn login only if it is asked to',
  (given) =>
    server.on(`withdrawn-${given.engine.type.toLowerCase()}`, async (ground) => {
      const root = asRoot(ground, 'c-0', await startWithUsers(ground, given));
      const logins = [shop, { ...shop, password: 'changed' }, { name: 'former', password: 'gone' }];
      await using(root, async (etcd) => {
        await put(etcd, 'first', 'one');
        for (const user of [shop, logins[2]!]) {
          await etcd.call(authMethods.userAdd, { ...user, hashedPassword: '', options: undefined });
          await etcd.call(authMethods.userGrantRole, { user: user.name, role: 'root' });
        }
      });
      await takeSnapshot(ground);
      await using(root, async (etcd) => {
        await etcd.call(authMethods.userChangePassword, { ...logins[1]!, hashedPassword: '' });
        await etcd.call(authMethods.userDelete, { name: 'former' });
      });
      const [present, earlier] = [
        [false, true, false],
        [true, false, true],
      ];
      const refused = (error: Error) => (/authentication failed/.test(error.message) ? false : error.message);
      for (const [name, source, restoreUsers, works, backupUsers] of [
        ['back', { snapshotName: 'good' }, undefined, present, undefined],
        ['undo', { undoOf: 'back' }, undefined, present, undefined],
        ['asked', { snapshotName: 'good' }, true, earlier, 'Asked'],
        ['not-asked', { undoOf: 'asked' }, undefined, present, 'Undo'],
      ] as const) {
        await ground.create(kinds.restore, name, { source, target: { cluster: { name: 'c', restoreUsers } } });
        const { status } = await ground.condition(kinds.restore, name, 'Complete', succeeded);
        expect(status?.backupUsers).toBe(backupUsers);
        for (let at = 0; at < given.replicas; at++) {
          const url = ground.node.endpoint(`c-${at}`);
          expect(await Promise.all(logins.map((user) => dataAt({ url, user }).then(() => true, refused)))).toEqual(
            works,
          );
        }
      }
    }),
);

test.concurrent.each(engines)(
  '$engine.type: a snapshot in which root has an unknown password is restored with users.enabled, and else with old-password',
  (given) =>
    server.on(`older-${given.engine.type.toLowerCase()}`, async (ground) => {
      const { client, namespace } = ground;
      const patchSecret = (stringData: object) => client.patch(secrets, { namespace, name: 'c-root' }, { stringData });
      const old = await startWithUsers(ground, given);
      const [former, root] = [asRoot(ground, 'c-0', old), asRoot(ground, 'c-0', 'new')];
      await using(former, (etcd) => put(etcd, 'first', 'one'));
      await using(former, async (etcd) => {
        await etcd.call(authMethods.userAdd, { ...shop, hashedPassword: '', options: undefined });
        await etcd.call(authMethods.userGrantRole, { user: shop.name, role: 'root' });
      });
      const before = await dataAt(former);
      await takeSnapshot(ground);
      await ground.stopOperator();
      const change = { name: 'root', password: 'new', hashedPassword: '' };
      await using(former, (etcd) => etcd.call(authMethods.userChangePassword, change));
      await patchSecret({ password: 'new\n' });
      await using(root, (etcd) => put(etcd, 'wrong', 'value'));
      await ground.startOperator();

      const settings = given.engine.type.toLowerCase();
      const engine = { ...given.engine, [settings]: { users: { enabled: true } } };
      const newCluster = { name: 'copy', spec: { ...plain, ...given, engine } };
      for (const [name, into] of Object.entries({
        c: { cluster: { name: 'c', restoreUsers: true } },
        copy: { newCluster },
      })) {
        await ground.create(kinds.restore, name, { source: { snapshotName: 'good' }, target: into });
        const ended = await ground.until(kinds.restore, name, (one) => one?.status?.completionTime !== undefined);
        expect(findCondition(ended?.status?.conditions, 'Complete')).toMatchObject(succeeded);
        const password = textAt(await client.get(secrets, { namespace, name: `${name}-root` }), 'password')!.trim();
        for (let at = 0; at < given.replicas; at++) {
          const member = asRoot(ground, `${name}-${at}`, password);
          expect(await dataAt(member)).toEqual(before);
          expect(await dataAt({ ...member, user: shop })).toEqual(before);
          await expect(dataAt({ ...former, url: member.url })).rejects.toThrow(/authentication failed/);
          await expect(dataAt({ url: member.url })).rejects.toThrow(/user name is empty/);
        }
      }
      await using(root, (etcd) => put(etcd, 'second', 'two'));
      const after = await dataAt(root);

      await client.patch(
        kinds.cluster,
        { namespace, name: 'c' },
        { spec: { engine: { [settings]: { users: null } } } },
      );
      await settled(ground, given.replicas, 'LeftAsTheyAre');
      const withUsers = { source: { snapshotName: 'good' }, target: { cluster: { name: 'c', restoreUsers: true } } };
      await ground.create(kinds.restore, 'blind', withUsers);
      const failed = await ground.condition(kinds.restore, 'blind', 'Failed', { status: 'True' });
      expect(findCondition(failed.status?.conditions, 'Complete')?.message).toContain('under the key old-password');
      expect(await dataAt(root)).toEqual(after);

      await patchSecret({ 'old-password': old });
      await settled(ground, given.replicas, 'LeftAsTheyAre');
      await ground.create(kinds.restore, 'knowing', withUsers);
      await ground.condition(kinds.restore, 'knowing', 'Complete', succeeded);
      expect(await dataAt(root)).toEqual(before);
      await until(async () => (await ground.events('c')).includes('RootPasswordSet'));
    }),
);

test.concurrent.each(engines)(
  '$engine.type: users that wait for root’s Secret stay off through a restore, also if the operator restarts in it',
  (given) =>
    server.on(`waiting-${given.engine.type.toLowerCase()}`, async (ground) => {
      const { client, namespace, node } = ground;
      const secretRef = { namespace, name: 'c-root' };
      const anonymous = () => ({ url: node.endpoint('c-0') });
      await ground.create(kinds.cluster, 'c', { ...plain, ...given });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      await using(anonymous(), (etcd) => put(etcd, 'first', 'one'));
      const before = await dataAt(anonymous());
      // The snapshot has no root, so the operator could choose a password by itself.
      await takeSnapshot(ground);
      await using(anonymous(), async (etcd) => {
        await etcd.call(authMethods.userAdd, {
          name: 'root',
          password: 'lost',
          hashedPassword: '',
          options: undefined,
        });
        await put(etcd, 'wrong', 'value');
      });
      const engine = { [given.engine.type.toLowerCase()]: { users: { enabled: true } } };
      await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { engine } });
      await settled(ground, given.replicas, 'RootSecretRequired');

      const spec = { source: { snapshotName: 'good' }, target };
      await ground.create(kinds.restore, 'oops', spec);
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.lineage === 2);
      await ground.stopOperator();
      await ground.startOperator();
      await ground.condition(kinds.restore, 'oops', 'Complete', succeeded);
      expect(await dataAt(anonymous())).toEqual(before);
      await settled(ground, given.replicas, 'RootSecretRequired');
      expect(await client.find(secrets, secretRef)).toBeUndefined();

      const stringData = { password: 'chosen' };
      await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: secretRef, stringData });
      expect((await settled(ground, given.replicas))?.status).not.toHaveProperty('servedWithoutUsers');
      await ground.create(kinds.restore, 'again', spec);
      await ground.condition(kinds.restore, 'again', 'Complete', succeeded);
      await expect(dataAt(anonymous())).rejects.toThrow(/user name is empty/);
      expect(await dataAt(asRoot(ground, 'c-0', 'chosen'))).toEqual(before);
    }),
);
