/** Root works around the operator, with a real member. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { authMethods } from '../../../src/etcd/methods.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { isDeclaredName } from '../../../src/operator/users/clients/admit-client.ts';
import { until } from '../../setup/until.ts';
import { kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { roomy } from '../restores/changes/archiving.ts';
import { application, right, rightsOf, use } from './clients/application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('by-hand');
});
afterAll(() => server?.stop());

test('a deleted user and disabled authentication are repaired soon, and events tell both', () =>
  server.on('by-hand', async (ground) => {
    await volumeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', { ...roomy, tls: {}, engine: { embedded: { users: { enabled: true } } } });
    const api = application(ground, ground.namespace, 'api');
    await api.apply({ access: [right('/a/')] });
    const secret = await api.secret();
    await ground.create(kinds.policy, 'p', { clusterName: 'c', storeName: 's', schedule: '0 0 1 1 *', changes: {} });
    await ground.condition(kinds.policy, 'p', 'ChangesArchived', { status: 'True' });
    const operator = (await ground.get(secrets, 'c-operator-tls'))!;
    await use(ground, operator, async (etcd) => {
      const { users } = await etcd.call(authMethods.userList, {});
      await etcd.call(authMethods.userDelete, { name: users.find(isDeclaredName)! });
    });
    await until(async () => (await rightsOf(ground, secret, '/a/1')) === 'rw');
    expect(await ground.events('c')).toContain('UserWasDeleted');
    expect(await ground.events('c')).not.toContain('UsersWereDisabled');

    await use(ground, operator, (etcd) => etcd.call(authMethods.authDisable, {}));
    await until(async () => (await ground.events('c')).includes('UsersWereDisabled'));
    expect(await rightsOf(ground, secret, '/b/1')).toBe('--');
  }));
