/**
 * What users do to a cluster on a bad night: restore with a change pending, try again, delete records, undo too late,
 * and disarm the alarm.
 */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { timestamp } from '../../src/api/timestamp.ts';
import { shutId } from '../../src/base/lineage.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { condition, type Kubectl } from './kubectl.ts';
import type { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, removeNamespace } from './namespace.ts';
import {
  digestsOf,
  expectData,
  keepPods,
  keepShut,
  orderRestore,
  outcomeOf,
  runRestore,
  withBothEngines,
  writeBatch,
} from './restoring.ts';

let kubectl: Kubectl;
beforeAll(async () => {
  kubectl = await newNamespace('e2e-bad-night');
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
});
afterAll(() => removeNamespace(kubectl));

const succeeded = { reason: 'Succeeded' };
const keptAside = async (cluster: LiveCluster) => (await cluster.get()).status?.keptAside?.map(({ record }) => record);

/** Takes a wrong batch of writes back, by a restore with the cluster's name. */
async function takeBackMistake(cluster: LiveCluster) {
  const good = await writeBatch(cluster, 'good');
  const wrong = await writeBatch(cluster, 'wrong');
  expect(await runRestore(cluster, cluster.name, good.source)).toMatchObject(succeeded);
  await expectData(cluster, good);
  return { good, wrong };
}

test('a cluster with volumes of 512Mi is restored to a time of seconds ago, while a change of spec goes on waiting', () => {
  const story = async (cluster: LiveCluster) => {
    await writeBatch(cluster, 'earlier');
    const good = await writeBatch(cluster, 'good');
    // A time is met within one poll, which a busy machine may delay.
    const time = Date.now() + 15_000;
    await until('that time to pass', () => Date.now() > time + 1_000);
    await writeBatch(cluster, 'wrong');
    await cluster.edit({ engine: { flags: { 'max-txn-opps': '256' } } });
    await cluster.untilCondition('Progressing', { reason: 'EngineInvalid' }, patienceMs);
    const moment = { clusterName: cluster.name, time: timestamp(new Date(time)) };
    expect(await runRestore(cluster, cluster.name, { moment })).toMatchObject(succeeded);
    await cluster.untilCondition('Progressing', { reason: 'EngineInvalid' }, patienceMs);
    await cluster.edit({ engine: { flags: null } });
    await cluster.untilCondition('Progressing', { reason: 'UpToDate' }, patienceMs);
    await expectData(cluster, good);
  };
  return withBothEngines(kubectl, 'held', story, '512Mi');
});

test('a second try finds an earlier moment on the volumes, and confirming it gives up its undo, but not that of two other restores', () =>
  withBothEngines(kubectl, 'again', async (cluster) => {
    const earlier = await writeBatch(cluster, 'earlier');
    await takeBackMistake(cluster);
    expect(await runRestore(cluster, `${cluster.name}-second`, earlier.source)).toMatchObject(succeeded);
    await expectData(cluster, earlier);
    const later = await writeBatch(cluster, 'later');
    await writeBatch(cluster, 'wrong-again');
    expect(await runRestore(cluster, `${cluster.name}-third`, later.source)).toMatchObject(succeeded);
    await expectData(cluster, later);
    const [first, second, third] = ['', '-second', '-third'].map((end) => `RaftRestore/${cluster.name}${end}`);
    expect(await keptAside(cluster)).toEqual([first, second, third]);
    await kubectl.run(['annotate', second!, 'raftsman.dev/confirmed=yes']);
    const uids = async () => (await cluster.pods()).map(({ metadata }) => metadata.uid);
    const before = await uids();
    const undo = await runRestore(cluster, `${cluster.name}-undo`, { undoOf: `${cluster.name}-second` });
    expect(undo).toMatchObject({ reason: 'Rejected', message: expect.stringContaining('has the annotation') });
    expect(await uids()).toEqual(before);
    await until(async () => (await keptAside(cluster))?.length !== 3);
    expect(await keptAside(cluster)).toEqual([first, third]);
  }));

test('a restore that is deleted and created again asks, and one that is deleted can be undone', () =>
  withBothEngines(kubectl, 'deleted', async (cluster) => {
    const { name } = cluster;
    const { good, wrong } = await takeBackMistake(cluster);
    await kubectl.run(['delete', 'raftrestore', name]);
    expect(await runRestore(cluster, name, good.source)).toMatchObject({ reason: 'NeedsAcknowledgement' });
    await kubectl.run(['delete', 'raftrestore', name]);
    expect(await keptAside(cluster)).toEqual([`RaftRestore/${name}`]);
    expect(await runRestore(cluster, `${name}-undo`, { undoOf: name })).toMatchObject(succeeded);
    await expectData(cluster, wrong);
  }));

async function disarmAndWrite(cluster: LiveCluster): Promise<void> {
  const client = patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
  const alarm = { memberID: BigInt(`0x${shutId}`).toString(), alarm: AlarmType.CORRUPT };
  await client.call(methods.alarm, { action: AlarmRequest_AlarmAction.DEACTIVATE, ...alarm });
  await client.put({ key: Buffer.from('after-disarm'), value: Buffer.from('x') }).finally(() => client.close());
}

test('a write after `alarm disarm` in the middle stays: the members start with their untouched folders', () =>
  withBothEngines(kubectl, 'disarmed', async (cluster) => {
    const { source } = await writeBatch(cluster, 'good');
    await writeBatch(cluster, 'wrong');
    const release = await keepPods(cluster);
    let digests: string[];
    try {
      await orderRestore(cluster, cluster.name, source);
      await cluster.until('to take up the restored data', patienceMs, ({ status }) => status?.lineage === 2);
      await disarmAndWrite(cluster);
      digests = await digestsOf(cluster);
    } finally {
      await release();
    }
    const { reason, message } = await outcomeOf(cluster, cluster.name);
    expect([reason, message]).toEqual([
      'Failed',
      expect.stringMatching(/before the cluster was shut.*takes writes. Its data are as they were/),
    ]);
    await expectData(cluster, { digests });
  }));

test('a write after `alarm disarm` stays although the restore was cancelled, and the restore can be undone', () =>
  withBothEngines(kubectl, 'cancelled', async (cluster) => {
    const { name } = cluster;
    const { source } = await writeBatch(cluster, 'good');
    const before = await writeBatch(cluster, 'wrong');
    const releases = [await keepShut(cluster)];
    let digests: string[];
    try {
      await orderRestore(cluster, name, source);
      await until(
        'the restored members to run',
        async () => condition(await kubectl.get('raftrestore', name), 'Complete')?.reason === 'Comparing',
      );
      releases.push(await keepPods(cluster));
      await kubectl.run(['delete', 'raftrestore', name, '--wait=false']);
      await cluster.until('to go back', patienceMs, ({ status }) => status?.lineage === 3);
      await disarmAndWrite(cluster);
      digests = await digestsOf(cluster);
    } finally {
      for (const release of releases) await release();
    }
    await cluster.until('to end the restore', patienceMs, ({ status }) => status?.operation === undefined);
    await expectData(cluster, { digests });
    await writeBatch(cluster, 'later');
    expect(await runRestore(cluster, `${name}-undo`, { undoOf: name })).toMatchObject({ reason: 'Succeeded' });
    await expectData(cluster, before);
  }));
