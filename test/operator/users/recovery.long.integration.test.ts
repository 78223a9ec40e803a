/**
 * Users and RaftClients while a cluster recovers from the loss of its majority, with a real API server and real
 * members. The stand-in node has no DNS for programs other than ours, so the members are embedded ones.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { authMethods } from '../../../src/etcd/methods.ts';
import { pods, secrets } from '../../../src/kube/kinds.ts';
import { recoveryDeadlinesMs } from '../../../src/operator/resources/replacement/deadlines.ts';
import { until } from '../../setup/until.ts';
import { put, valueAt } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';
import { application, right, rightsOf, use } from './clients/application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('users-recovery');
});
afterAll(() => server?.stop());

const survivor = 'c-1';

async function start(ground: Ground, more: object = {}): Promise<void> {
  const engine = { embedded: { users: { enabled: true } } };
  await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 3, engine, ...more });
  await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'Enabled' });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

async function loseMajority({ client, namespace, node }: Ground): Promise<void> {
  for (const name of ['c-0', 'c-2']) {
    rmSync(join(node.disk(`data-${name}`), 'member'), { recursive: true });
    await client.delete(pods, { namespace, name });
  }
}

/** Accepts the loss, and again if the facts have changed meanwhile. */
async function recover(ground: Ground): Promise<void> {
  const { client, namespace } = ground;
  await ground.create(kinds.recovery, 'tonight', { clusterName: 'c' });
  await until(async () => {
    const { status } = (await ground.get(kinds.recovery, 'tonight'))!;
    const [, patch] =
      /--type merge -p '(.*)'$/.exec(findCondition(status?.conditions, 'Complete')?.message ?? '') ?? [];
    if (patch) await client.patch(kinds.recovery, { namespace, name: 'tonight' }, JSON.parse(patch));
    return status?.startTime !== undefined;
  });
}

test.concurrent('clients stay out of a recovered cluster for as long as authentication cannot be turned on', () =>
  server.on('stalled', async (ground) => {
    const { clock, operatorClient } = ground;
    await start(ground);
    const root = (await ground.get(secrets, 'c-root'))!;
    const stranger = { ...root, data: {} };
    const find = operatorClient.find.bind(operatorClient);
    const outage = jest
      .spyOn(operatorClient, 'find')
      .mockImplementation((type, ref, options) =>
        ref.name === 'c-root' ? Promise.reject(new Error('no answer')) : find(type, ref, options),
      );
    await use(ground, root, (etcd) => etcd.call(authMethods.authDisable, {}), survivor);
    await use(ground, stranger, (etcd) => put(etcd, 'first', 'one'), survivor);
    await loseMajority(ground);
    await recover(ground);

    const cause = 'authentication is still off';
    const write = () => use(ground, stranger, (etcd) => put(etcd, 'first', 'changed'), survivor);
    await ground.until(kinds.recovery, 'tonight', (one) =>
      findCondition(one?.status?.conditions, 'Complete')!.message.includes(cause),
    );
    await expect(write()).rejects.toThrow(/corrupt cluster/);
    jest.spyOn(clock, 'monotonic').mockImplementation(() => systemClock.monotonic() + clock.aheadMs);
    clock.aheadMs += recoveryDeadlinesMs.Opening;
    const { status } = await ground.condition(kinds.recovery, 'tonight', 'Failed', { status: 'True' });
    expect(findCondition(status?.conditions, 'Complete')?.message).toContain(cause);
    await expect(write()).rejects.toThrow(/corrupt cluster/);

    outage.mockRestore();
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await expect(write()).rejects.toThrow(/user name is empty/);
    expect(await use(ground, root, (etcd) => valueAt(etcd, 'first'), survivor)).toBe('one');
  }));

test.concurrent('RaftClients keep their Secrets through a recovery, and changes from the outage take effect', () =>
  server.on('clients', async (ground) => {
    await start(ground, { tls: {} });
    const named = (name: string) => application(ground, ground.namespace, name);
    const [api, json, gone, late] = [named('api'), named('json'), named('gone'), named('late')];
    for (const one of [api, gone]) await one.apply({ access: [right('/shop/')] });
    await json.apply({ access: [right('/shop/')], authentication: 'Password' });
    const before = [await api.secret(), await json.secret(), await gone.secret()];
    await use(ground, before[0]!, (etcd) => put(etcd, '/shop/kept', 'one'), survivor);
    await loseMajority(ground);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.quorumLoss !== undefined);
    await gone.delete();
    await json.apply({ access: [right('/shop/', 'Read')], authentication: 'Password' });
    await late.apply({ access: [right('/shop/')] });
    await late.reaches('ClusterNotReady');

    await recover(ground);
    await ground.condition(kinds.recovery, 'tonight', 'Complete', { status: 'True' });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    expect([await api.secret(), await json.secret()]).toEqual(before.slice(0, 2));
    const all = [...before, await late.secret()];
    for (const member of ['c-0', survivor, 'c-2']) {
      const rights = await Promise.all(all.map((secret) => rightsOf(ground, secret, '/shop/1', member)));
      expect(rights).toEqual(['rw', 'r-', '--', 'rw']);
      expect(await use(ground, before[1]!, (etcd) => valueAt(etcd, '/shop/kept'), member)).toBe('one');
    }
  }));
