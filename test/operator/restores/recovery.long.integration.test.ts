/**
 * Clusters that lose the majority of their members, with a real API server and real members on a stand-in node. The
 * data are compared.
 */

import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftRecovery } from '../../../src/api/recovery.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { pods } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { until } from '../../setup/until.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-recovery');
});
afterAll(async () => {
  await server?.stop();
});

type Engine = 'Embedded' | 'Etcd';

/** The folder with a member's data on its disk. */
const dataOf = ({ node }: Ground, member: string, engine: Engine) =>
  join(node.disk(`data-${member}`), engine === 'Etcd' ? 'etcd' : 'member');

async function start(ground: Ground, engine: Engine): Promise<void> {
  await ground.create(kinds.cluster, 'c', {
    ...small,
    storage: { size: '1Gi' },
    replicas: 3,
    engine: { type: engine },
  });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
}

/** A new pod, as after the loss of a machine: only such a one looks at its disk before an etcd starts. */
const restart = ({ client, namespace }: Ground, name: string) => client.delete(pods, { namespace, name });

async function write(ground: Ground, from: number, to: number): Promise<void> {
  const client = clientOf(ground, 'c', 3);
  for (let key = from; key < to; key++) await put(client, `key-${key}`, `value ${key}`);
  client.close();
}

const messageOf = (recovery: Live<RaftRecovery> | undefined) =>
  recovery?.status?.conditions?.find(({ type }) => type === 'Complete')?.message ?? '';

const inState = (ground: Ground, name: string, state: string) =>
  ground.until(kinds.recovery, name, (one) => one?.status?.state === state);

/** What a user does with the line that the message has, and again if the facts have changed meanwhile. */
async function accept(ground: Ground, name: string): Promise<void> {
  const { client, namespace, get } = ground;
  await ground.until(kinds.recovery, name, (one) => one?.status?.acknowledge !== undefined);
  await until(async () => {
    const recovery = await get(kinds.recovery, name);
    if (recovery?.status?.startTime !== undefined) return true;
    const [, patch] = /--type merge -p '(.*)'$/.exec(messageOf(recovery)) ?? [];
    if (patch)
      await client.patch(kinds.recovery, { namespace, name }, JSON.parse(patch) as Readonly<Record<string, unknown>>);
    return false;
  });
}

test.concurrent.each<Engine>(['Embedded'])(
  '%s: two of three disks are lost, one for good. The cluster is back with all data, and what came back is kept and reported',
  async (engine) => {
    const ground = await server.ground(`lost-${engine.toLowerCase()}`);
    try {
      await start(ground, engine);
      await write(ground, 0, 100);
      const before = await everythingOf(ground, 'c-1');
      const holder = clientOf(ground, 'c', 3);
      await holder.call(methods.leaseGrant, { ID: '1', TTL: 600 });
      await holder.put({ key: Buffer.from('lock'), lease: '1' }).finally(() => holder.close());
      await until(async () => 'lock' in (await everythingOf(ground, 'c-1')));
      const away = `${ground.node.disk('data-c-2')}-elsewhere`;
      renameSync(dataOf(ground, 'c-2', engine), away);
      rmSync(dataOf(ground, 'c-0', engine), { recursive: true });
      for (const member of ['c-0', 'c-2']) await restart(ground, member);

      await ground.create(kinds.recovery, 'tonight', { clusterName: 'c' });
      const asked = (await inState(ground, 'tonight', 'NeedsAcknowledgement'))!;
      expect(asked.status).toMatchObject({
        best: 'c-1',
        mayLose: expect.stringMatching(/^writes of \d+ s$/),
        survivors: [{ member: 'c-1' }],
        others: [
          { member: 'c-0', stopped: 'Proven' },
          { member: 'c-2', stopped: 'Proven' },
        ],
      });
      expect((await ground.get(kinds.cluster, 'c'))?.status?.operation?.holder).toBeUndefined();
      await accept(ground, 'tonight');
      await ground.until(kinds.recovery, 'tonight', (one) => one?.status?.replacement !== undefined);
      renameSync(away, dataOf(ground, 'c-2', engine));

      const ended = await ground.condition(kinds.recovery, 'tonight', 'Complete', { status: 'True' });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      for (const member of ['c-0', 'c-1', 'c-2'])
        expect(valuesOf(await everythingOf(ground, member))).toEqual(valuesOf(before));
      await write(ground, 100, 101);
      expect(ended.status?.endedKeys).toBe(1);
      expect(ended.status?.returned).toMatchObject([{ member: 'c-2', lineage: 1, lacking: 0 }]);
      expect(existsSync(join(ground.node.disk('data-c-2'), 'before-1'))).toBe(true);
    } finally {
      await ground.stop();
    }
  },
);

test.concurrent('an etcd that has lost its majority to a member that never starts is recovered, without its locks', () =>
  server.on('stranger', async (ground) => {
    await ground.create(kinds.cluster, 'c', {
      ...small,
      storage: { size: '1Gi' },
      replicas: 1,
      engine: { type: 'Etcd' },
    });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const client = clientOf(ground, 'c', 1);
    await put(client, 'kept', 'yes');
    await client.call(methods.leaseGrant, { ID: '1', TTL: 600 });
    await client.put({ key: Buffer.from('lock'), lease: '1' });
    await client.call(methods.memberAdd, { peerURLs: ['http://127.0.0.1:1'], isLearner: false });
    client.close();
    const { status } = (await ground.until(kinds.cluster, 'c', (one) => one?.status?.quorumLoss !== undefined))!;
    expect(status?.health?.command).toContain('recover');
    expect(JSON.stringify(status?.conditions)).not.toContain('member remove');
    await ground.create(kinds.recovery, 'tonight', { clusterName: 'c' });
    await accept(ground, 'tonight');
    const ended = await ground.condition(kinds.recovery, 'tonight', 'Complete', { status: 'True' });
    expect(messageOf(ended)).toContain('deleted 1 key');
    expect(valuesOf(await everythingOf(ground, 'c-0'))).toEqual({ kept: 'yes' });
  }));

/** Revisions are higher than before. */
const valuesOf = (data: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(data).map(([key, value]) => [key, value.replace(/ @\d+$/, '')]));

test.concurrent('the operator ends at each step of a recovery, and the next one goes on', async () => {
  const ground = await server.ground('restarts');
  try {
    await start(ground, 'Embedded');
    await write(ground, 0, 10);
    const before = await everythingOf(ground, 'c-1');
    for (const member of ['c-0', 'c-2']) {
      rmSync(dataOf(ground, member, 'Embedded'), { recursive: true });
      await restart(ground, member);
    }
    await ground.create(kinds.recovery, 'tonight', { clusterName: 'c' });
    await accept(ground, 'tonight');
    const seen: (string | undefined)[] = ['NeedsAcknowledgement'];
    for (;;) {
      const found = await ground.until(kinds.recovery, 'tonight', (one) => !seen.includes(one?.status?.state));
      if (found?.status?.completionTime !== undefined) break;
      seen.push(found?.status?.state);
      await ground.stopOperator();
      await ground.startOperator();
    }
    expect(seen).toEqual(expect.arrayContaining(['Renewing', 'Growing']));
    expect(valuesOf(await everythingOf(ground, 'c-0'))).toEqual(valuesOf(before));
  } finally {
    await ground.stop();
  }
});

test.concurrent('a recovery that is not needed, has no cluster, or whose cluster is paused, says so and changes nothing', async () => {
  const ground = await server.ground('refused');
  try {
    await start(ground, 'Embedded');
    const { client, namespace } = ground;
    await ground.create(kinds.recovery, 'typo', { clusterName: 'cc' });
    await ground.create(kinds.recovery, 'healthy', { clusterName: 'c' });
    await ground.condition(kinds.recovery, 'typo', 'Complete', { reason: 'ClusterNotFound' });
    expect(messageOf(await ground.get(kinds.recovery, 'typo'))).toContain('(did you mean "c"?)');
    await inState(ground, 'healthy', 'NotNeeded');
    await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { paused: true } });
    await ground.create(kinds.recovery, 'paused', { clusterName: 'c' });
    await ground.condition(kinds.recovery, 'paused', 'Complete', { reason: 'ClusterPaused' });
    expect((await ground.get(kinds.cluster, 'c'))?.status?.lineage).toBeUndefined();
    await until(async () => (await ground.get(kinds.cluster, 'c'))?.status?.operation === undefined);
  } finally {
    await ground.stop();
  }
});
