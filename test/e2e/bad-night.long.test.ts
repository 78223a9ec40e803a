/** What users do to a cluster on a bad night: restore with a change pending, try again, delete records, undo too late, and disarm the alarm. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { timestamp } from '../../src/api/timestamp.ts';
import { shutId } from '../../src/base/lineage.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { diskNames } from '../../src/operator/resources/names.ts';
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
  newCluster,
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

test('a cluster with volumes of 512Mi is restored', () =>
  withBothEngines(kubectl, 'small', async (cluster) => void (await takeBackMistake(cluster)), '512Mi'));

test('a cluster is restored while a change of spec is held back, and the change goes on waiting', () =>
  withBothEngines(kubectl, 'held', async (cluster) => {
    const good = await writeBatch(cluster, 'good');
    await writeBatch(cluster, 'wrong');
    await cluster.edit({ engine: { flags: { 'max-txn-opps': '256' } } });
    await cluster.untilCondition('Progressing', { reason: 'EngineInvalid' }, patienceMs);
    expect(await runRestore(cluster, cluster.name, good.source)).toMatchObject(succeeded);
    await cluster.untilCondition('Progressing', { reason: 'EngineInvalid' }, patienceMs);
    await cluster.edit({ engine: { flags: null } });
    await cluster.untilCondition('Progressing', { reason: 'UpToDate' }, patienceMs);
    await expectData(cluster, good);
  }));

test('a second try finds an earlier moment on the volumes, and confirming it keeps the data of two other restores', () =>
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

test('an undo of data that were given up is rejected, and touches no member', () =>
  withBothEngines(kubectl, 'confirmed', async (cluster) => {
    const { name } = cluster;
    await takeBackMistake(cluster);
    await kubectl.run(['annotate', 'raftrestore', name, 'raftsman.dev/confirmed=yes']);
    const uids = async () => (await cluster.pods()).map(({ metadata }) => metadata.uid);
    const before = await uids();
    expect(await runRestore(cluster, `${name}-undo`, { undoOf: name })).toMatchObject({ reason: 'Rejected' });
    expect(await uids()).toEqual(before);
    await until(async () => !(await keptAside(cluster))?.length);
  }));

test('a time in the future is rejected, and one of seconds ago is met', () =>
  withBothEngines(kubectl, 'time', async (cluster) => {
    const at = (time: number) => ({ moment: { clusterName: cluster.name, time: timestamp(new Date(time)) } });
    await writeBatch(cluster, 'earlier');
    const good = await writeBatch(cluster, 'good');
    // A time is met within one poll, which a busy machine may delay.
    const time = Date.now() + 15_000;
    await until('that time to pass', () => Date.now() > time + 1_000);
    await writeBatch(cluster, 'wrong');
    const early = await runRestore(cluster, `${cluster.name}-future`, at(time + 3_600_000));
    expect(early).toMatchObject({ reason: 'Rejected', message: expect.stringContaining('is in the future') });
    expect(await runRestore(cluster, cluster.name, at(time))).toMatchObject(succeeded);
    await expectData(cluster, good);
  }));

test('a restore that waits leaves a cluster alone that was deleted and created again', () =>
  withBothEngines(kubectl, 'waiting', async (cluster, type) => {
    const { name } = cluster;
    await orderRestore(cluster, name, { snapshotName: name });
    await kubectl.untilCondition('raftrestore', name, { type: 'Complete', status: 'False' }, patienceMs);
    await kubectl.run(['delete', 'raftcluster', name, '--cascade=foreground']);
    await kubectl.run(['delete', 'pvc', '--ignore-not-found', ...diskNames(name, 3)]);
    await (await newCluster(kubectl, name, type)).close();
    const written = await writeBatch(cluster, 'new');
    await kubectl.apply(example('snapshot.yaml', { 'demo-first': name, 'clusterName: demo': `clusterName: ${name}` }));
    expect(await outcomeOf(cluster, name)).toMatchObject({ reason: 'Rejected' });
    await expectData(cluster, written);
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
