/** A cluster without `spec.autoRestore` is created again beside its backups, with real members and real Jobs. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { secrets } from '../../../../src/kube/kinds.ts';
import { status } from '../../../../src/tools/plugin/inspect/status.ts';
import { restore as restoreCommand } from '../../../../src/tools/plugin/restore/restore.ts';
import { start } from '../../../tools/plugin/typing.ts';
import { everythingOf } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../resources/plane.ts';
import { newCluster, restore, roomy } from '../changes/archiving.ts';
import {
  deleteCluster,
  into,
  listRestores,
  loseCluster,
  ready,
  removeStore,
  snapshot,
  waits,
  write,
} from './losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('without-auto-restore');
});
afterAll(() => server?.stop());

const policy = { clusterName: 'c', storeName: 's', schedule: '0 0 29 2 *' };

/** Leaves only the store, with an archive that has no RaftSnapshot. Resolves to its data. */
async function loseAllButStore(ground: Ground) {
  await Promise.all([volumeStore(ground, 's'), ground.create(kinds.cluster, 'c', roomy)]);
  await ready(ground);
  const data = await write(ground, 'before the loss');
  await snapshot(ground, 'last');
  await ground.client.delete(kinds.snapshot, { namespace: ground.namespace, name: 'last' });
  await ground.until(kinds.snapshot, 'last', (left) => !left);
  await loseCluster(ground);
  return data;
}

/** Types the command that `kubectl raftsman status` prints, and that begins with these words. */
async function typePrinted({ namespace }: Ground, begin: 'kubectl raftsman restore' | 'kubectl annotate') {
  const { printed } = await start({ server, namespace }, status, 'status c').ended;
  const lines = printed.split('\n').map((line) => line.trim());
  const words = lines.find((line) => line.startsWith(begin))!.split(' ');
  if (begin === 'kubectl annotate')
    await promisify(execFile)(await tool('kubectl'), [...words.slice(1), `--kubeconfig=${server.kubeconfig}`]);
  else await start({ server, namespace }, restoreCommand, words.slice(2).join(' '), { answer: 'y' }).ended;
}

test.concurrent('the printed restore brings the keys back, although the operator’s clock is an hour ahead', () =>
  server.on(
    'restored',
    async (ground) => {
      const data = await loseAllButStore(ground);
      // A busy machine must not use up the two seconds.
      const { monotonic } = ground.clock;
      const stoppedAt = monotonic();
      ground.clock.monotonic = () => stoppedAt;
      await ground.create(kinds.cluster, 'c', roomy);
      await waits(ground, 'LookingForBackup');
      await ground.create(kinds.policy, 'p', policy);
      ground.clock.monotonic = monotonic;
      expect((await waits(ground, 'BackupFound')).health?.state).toBe('NeedsYou');
      await typePrinted(ground, 'kubectl raftsman restore');
      expect((await ready(ground)).status!.firstStart).toBeUndefined();
      expect(await everythingOf(ground, 'c-0')).toEqual(data);

      await deleteCluster(ground);
      await ground.create(kinds.cluster, 'c', roomy);
      const { autoRestore, firstStart } = (await ready(ground)).status!;
      expect([autoRestore, firstStart, await everythingOf(ground, 'c-0')]).toEqual([undefined, undefined, data]);
    },
    { nodeAheadMs: 3_600_000 },
  ));

test.concurrent('a policy with a selector counts while no operator runs, and the printed annotation starts empty', () =>
  server.on('empty', async (ground) => {
    await loseAllButStore(ground);
    await ground.stopOperator();
    await ground.create(kinds.cluster, 'c', roomy);
    await ground.create(kinds.policy, 'all', { ...policy, clusterName: undefined, clusterSelector: {} });
    await ground.startOperator();
    await waits(ground, 'BackupFound');
    await typePrinted(ground, 'kubectl annotate');
    const { firstStart } = (await ready(ground)).status!;
    expect([firstStart?.acceptedUntil, firstStart?.missed]).toEqual([firstStart!.time, undefined]);
    expect([await everythingOf(ground, 'c-0'), await listRestores(ground)]).toEqual([{}, []]);
  }));

test.concurrent('a cluster that comes long before its policy waits, and the printed restore brings the keys back', () =>
  server.on('unnamed', async (ground) => {
    const data = await loseAllButStore(ground);
    await ground.create(kinds.cluster, 'c', roomy);
    await waits(ground, 'BackupFound');
    await typePrinted(ground, 'kubectl raftsman restore');
    await ready(ground);
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
  }));

test.concurrent('a store that comes too late reports the missed data, and the printed restore brings them back', () =>
  server.on('late', async (ground) => {
    const data = await loseAllButStore(ground);
    const applyStore = await removeStore(ground, 's');
    await ground.create(kinds.cluster, 'c', roomy);
    expect((await ready(ground)).status!.firstStart?.stores).toEqual([]);
    await applyStore();
    await ground.create(kinds.policy, 'p', policy);
    const told = await ground.until(kinds.cluster, 'c', (cluster) => cluster?.status?.firstStart?.missed !== undefined);
    expect(told!.status!.health).toMatchObject({ state: 'NeedsYou', summary: 'A store has data that it lacks' });
    // A first snapshot would make the empty cluster the newest in the store.
    expect(
      (await ground.condition(kinds.policy, 'p', 'Ready', { status: 'True' })).status?.lastSnapshotName,
    ).toBeUndefined();
    const [, clusterId] = /--cluster-id (\w+)/.exec(told!.status!.health!.command!)!;
    const source = { moment: { clusterName: 'c', storeName: 's', last: true, clusterId } };
    expect(await restore(ground, 'back', source, into)).toMatchObject({ reason: 'Succeeded' });
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
    await ground.until(kinds.cluster, 'c', (cluster) => cluster?.status?.firstStart === undefined);
  }));

test.concurrent('on the first day it waits only for its store, and a cluster that a restore creates never asks', () =>
  server.on('first', async (ground) => {
    await ground.create(kinds.policy, 'p', policy);
    await ground.create(kinds.cluster, 'c', roomy);
    const { conditions } = await waits(ground, 'StoreNotFound');
    expect(findCondition(conditions, 'Ready')!.message).toContain('kubectl edit raftsnapshotpolicy p');
    await volumeStore(ground, 's');
    expect((await ready(ground)).status!.firstStart?.stores).toMatchObject([{ name: 's' }]);
    const data = await write(ground, 'first');
    await snapshot(ground, 'first');
    await loseCluster(ground);
    expect(await restore(ground, 'r', { snapshotName: 'first' }, newCluster('c', {}))).toMatchObject({
      reason: 'Succeeded',
    });
    const { autoRestore, firstStart } = (await ready(ground)).status!;
    expect([autoRestore, firstStart, await everythingOf(ground, 'c-0')]).toEqual([undefined, undefined, data]);
  }));

test.concurrent('a RaftRestore without a store takes the policy’s, and members without TLS get root’s Secret', () =>
  server.on('users', async (ground) => {
    const data = await loseAllButStore(ground);
    await ground.create(kinds.policy, 'p', policy);
    await ground.create(kinds.cluster, 'c', { ...roomy, engine: { embedded: { users: { enabled: true } } } });
    await waits(ground, 'BackupFound');
    const ended = await restore(ground, 'r', { moment: { clusterName: 'c', last: true } }, into);
    expect(ended).toMatchObject({ reason: 'Succeeded', restored: { keys: Object.keys(data).length } });
    await ready(ground);
    expect(await ground.get(secrets, 'c-root')).toBeDefined();
  }));
