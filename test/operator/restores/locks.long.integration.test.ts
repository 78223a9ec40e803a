/**
 * No restore hands a lock to its former holder. The stand-in node has no DNS for programs other than ours, so there is
 * one member of etcd.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { persistentVolumeClaims, pods } from '../../../src/kube/kinds.ts';
import { until } from '../../setup/until.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('locks');
});
afterAll(() => server?.stop());

const complete = { status: 'True', reason: 'Succeeded' } as const;

describe.each([
  { engine: { type: 'Embedded' }, replicas: 3 },
  { engine: { type: 'Etcd', version: versions.etcd }, replicas: 1 },
])('$engine.type', (base) => {
  const { replicas } = base;
  const spec = { ...small, ...base, storage: { size: '1Gi' } };
  const on = (name: string, work: (ground: Ground) => Promise<void>) =>
    server.on(`${name}-${base.engine.type.toLowerCase()}`, work);

  async function asClient<T>(ground: Ground, work: (client: ReturnType<typeof clientOf>) => Promise<T>): Promise<T> {
    const client = clientOf(ground, 'c', replicas);
    return work(client).finally(() => client.close());
  }
  const hold = (ground: Ground, key: string, ID: string, TTL = 3600) =>
    asClient(ground, async (client) => {
      await client.call(methods.leaseGrant, { ID, TTL });
      await client.put({ key: Buffer.from(key), value: Buffer.from(ID), lease: ID });
    });
  const expire = (ground: Ground, ID: string) => asClient(ground, (client) => client.call(methods.leaseRevoke, { ID }));

  async function expectKeys(ground: Ground, ...keys: string[]): Promise<void> {
    // A read through the log, after which each member has all that the restore has done.
    await asClient(ground, (client) => put(client, 'plain', `${keys}`));
    for (let at = 0; at < replicas; at++) {
      const read = () => everythingOf(ground, `c-${at}`);
      const data = await until(async () => (await read())['plain']?.startsWith(`${keys} @`) && read());
      expect(Object.keys(data)).toEqual(keys);
    }
  }

  async function restore(ground: Ground, name: string, source: object, target: object = { cluster: { name: 'c' } }) {
    await ground.create(kinds.restore, name, { source, target });
    await ground.condition(kinds.restore, name, 'Complete', complete);
  }

  /** In the snapshot, lease 1 has the lock, and lease 2 another key. */
  async function begin(ground: Ground, more = {}): Promise<void> {
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...spec, ...more });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await asClient(ground, (client) => put(client, 'kept', 'yes'));
    await hold(ground, 'leader', '1');
    await hold(ground, 'session', '2');
    await ground.create(kinds.snapshot, 'old', { clusterName: 'c', storeName: 'archives' });
    await ground.condition(kinds.snapshot, 'old', 'Complete', complete);
  }

  const readRevision = async (ground: Ground) =>
    (await asClient(ground, (client) => client.range({ key: Buffer.from('kept') }))).header!.revision;

  async function loseCluster(ground: Ground): Promise<void> {
    const { client, namespace, node } = ground;
    await client.delete(kinds.cluster, { namespace, name: 'c' });
    for (let at = 0; at < replicas; at++) {
      await ground.until(pods, `c-${at}`, (one) => one === undefined);
      await client.delete(persistentVolumeClaims, { namespace, name: `data-c-${at}` });
      await ground.until(persistentVolumeClaims, `data-c-${at}`, (one) => one === undefined);
      node.eraseDisk(`data-c-${at}`);
    }
  }

  test.concurrent('by default only undisturbed leases stay, a clone keeps all, and a lost cluster returns above its revisions', () =>
    on('default', async (ground) => {
      await begin(ground);
      await hold(ground, 'lock', '5', 600);
      await hold(ground, 'service', '6', 600);
      await ground.create(kinds.snapshot, 'locked', { clusterName: 'c', storeName: 'archives' });
      await ground.condition(kinds.snapshot, 'locked', 'Complete', complete);
      await expire(ground, '1');
      await expire(ground, '5');
      await hold(ground, 'lock', '7', 600);
      const source = { snapshotName: 'locked' };
      const readEnded = async (name: string) => (await ground.get(kinds.restore, name))?.status?.endedKeys;
      await restore(ground, 'back', source);
      await expectKeys(ground, 'kept', 'plain', 'service', 'session');
      const { message } = findCondition((await ground.get(kinds.restore, 'back'))?.status?.conditions, 'Complete')!;
      expect(message).toContain('which deleted 1 key. Restart services that register themselves');
      await restore(ground, 'undo', { undoOf: 'back' });
      await expectKeys(ground, 'kept', 'plain', 'service', 'session');
      expect([await readEnded('back'), await readEnded('undo')]).toEqual([1, 1]);

      await restore(ground, 'clone', source, { newCluster: { name: 'clone', spec: { ...spec, replicas: 1 } } });
      expect(Object.keys(await everythingOf(ground, 'clone-0'))).toEqual([
        'kept',
        'leader',
        'lock',
        'service',
        'session',
      ]);

      const seen = await readRevision(ground);
      await ground.create(kinds.snapshot, 'later', { clusterName: 'c', storeName: 'archives' });
      await ground.condition(kinds.snapshot, 'later', 'Complete', complete);
      for (const name of ['back', 'undo'])
        await ground.client.delete(kinds.restore, { namespace: ground.namespace, name });
      await loseCluster(ground);
      await restore(ground, 'again', source, { newCluster: { name: 'c', spec } });
      await expectKeys(ground, 'kept', 'leader', 'plain', 'session');
      expect(await readEnded('again')).toBe(2);
      expect(await readRevision(ground)).toBeGreaterThan(seen);
    }));

  test.concurrent('with endLeasesOnRestore false, a lock that has changed hands is free after a snapshot and after an undo, and other keys come back', () =>
    on('hands', async (ground) => {
      await begin(ground, { endLeasesOnRestore: false });
      await expire(ground, '1');
      await expire(ground, '2');
      await hold(ground, 'leader', '3');
      await restore(ground, 'back', { snapshotName: 'old' });
      await expectKeys(ground, 'kept', 'plain', 'session');
      await hold(ground, 'leader', '4');
      await restore(ground, 'undo', { undoOf: 'back' });
      await expectKeys(ground, 'kept', 'plain');
    }));

  test.concurrent('with endLeasesOnRestore, an old snapshot does not bring back a leader that has expired', () =>
    on('expired', async (ground) => {
      await begin(ground, { endLeasesOnRestore: true });
      await expire(ground, '1');
      await restore(ground, 'back', { snapshotName: 'old' });
      await expectKeys(ground, 'kept', 'plain');
      await restore(ground, 'undo', { undoOf: 'back' });
      await expectKeys(ground, 'kept', 'plain');
    }));

  test.concurrent('with endLeasesOnRestore, the old leader is gone before clients are let in', () =>
    on('early', async (ground) => {
      await begin(ground, { endLeasesOnRestore: true });
      const read = () => asClient(ground, (client) => client.range({ key: Buffer.from('leader'), serializable: true }));
      for (const [name, source] of [
        ['back', { snapshotName: 'old' }],
        ['undo', { undoOf: 'back' }],
      ] as const) {
        const before = (await read()).header!.clusterId;
        const readNew = () => read().then((answer) => answer.header!.clusterId !== before && answer);
        const [first] = await Promise.all([
          until('the first answer from the new data', readNew, { everyMs: 5 }),
          restore(ground, name, source),
        ]);
        expect(first.kvs).toEqual([]);
        await expectKeys(ground, 'kept', 'plain');
      }
      if (replicas === 1) return;
      // A member that joins gets ids that its flags do not tell.
      await ground.client.patch(kinds.cluster, { namespace: ground.namespace, name: 'c' }, { spec: { replicas: 5 } });
      expect(
        Object.keys(
          await until(async () => {
            const data = await everythingOf(ground, 'c-3');
            return 'plain' in data && data;
          }),
        ),
      ).toEqual(['kept', 'plain']);
    }));

  test.concurrent('with endLeasesOnRestore, no client of a cluster that restores itself ever sees the old leader', () =>
    on('automatic', async (ground) => {
      await begin(ground);
      await loseCluster(ground);
      await ground.create(kinds.cluster, 'c', {
        ...spec,
        endLeasesOnRestore: true,
        autoRestore: { storeName: 'archives' },
      });
      const first = await until('the first answer', () => everythingOf(ground, 'c-0'), { everyMs: 20 });
      expect(Object.keys(first)).toEqual(['kept']);
      const { status } = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      await ground.condition(kinds.restore, status!.autoRestore!.restoreName!, 'Complete', complete);
      expect(
        (await asClient(ground, (etcd) => etcd.call(methods.leaseLeases, {}))).leases.map(({ ID }) => ID),
      ).not.toContain('1');
      await hold(ground, 'leader', '1');
      await expectKeys(ground, 'kept', 'leader', 'plain');
    }));
});
