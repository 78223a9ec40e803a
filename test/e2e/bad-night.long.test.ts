/** What users do to a cluster on a bad night: restore with a change pending, try again, delete records, undo too late, and disarm the alarm. */

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { AlarmRequest_AlarmAction, AlarmType } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { shutId } from '../../src/lineage.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../until.ts';
import { digest, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, ready, removeNamespace } from './namespace.ts';
import { keepPods, orderRestore, outcomeOf, runRestore } from './restoring.ts';
import { onCluster } from './target.ts';

let kubectl: Kubectl;
beforeAll(async () => {
  kubectl = await newNamespace('e2e-bad-night');
});
afterAll(() => removeNamespace(kubectl));

describe.each(['Embedded', 'Etcd'])('%s', (type) => {
  const name = `night-${type.toLowerCase()}`;
  const [first, second] = [`first-${name}`, `second-${name}`];
  let cluster: LiveCluster;
  /** The data after each of three batches of writes. */
  const moments: { readonly revision: number; readonly digest: string }[] = [];

  const read = async () => {
    const { items, revision } = await until('the cluster to be read', () => onCluster(kubectl, name, readData));
    return { revision, digest: digest(items) };
  };
  const toMoment = (at: number) => ({ moment: { clusterName: name, revision: moments[at]!.revision } });
  const run = (restore: string, source: object) => runRestore(cluster, restore, source);
  const keptAside = async () => (await cluster.get()).status?.keptAside?.map(({ record }) => record);

  beforeAll(async () => {
    const spec = `spec:\n  engine: {type: ${type}}\n`;
    await kubectl.apply(
      example('cluster.yaml', { 'name: demo': `name: ${name}`, 'spec:\n': spec, 'size: 1Gi': 'size: 512Mi' }),
    );
    await ready(kubectl, name);
    cluster = await LiveCluster.of(kubectl, name);
    for (const batch of ['a', 'b', 'c']) {
      await onCluster(kubectl, name, (target) => writeData(target, batch, 30));
      moments.push(await read());
    }
  });
  afterAll(async () => {
    await cluster.close();
    await kubectl.run(['delete', 'raftcluster', name, '--wait=false']);
  });

  test('a small cluster is restored while a change of spec is held back, and the change goes on waiting', async () => {
    await cluster.edit({ engine: { flags: { 'max-txn-opps': '256' } } });
    await cluster.untilCondition('Progressing', { reason: 'EngineInvalid' }, patienceMs);
    expect(await run(first, toMoment(1))).toMatchObject({ reason: 'Succeeded' });
    expect((await read()).digest).toBe(moments[1]!.digest);
    await cluster.untilCondition('Progressing', { reason: 'EngineInvalid' }, patienceMs);
    await cluster.edit({ engine: { flags: null } });
    await cluster.untilCondition('Progressing', { reason: 'UpToDate' }, patienceMs);
    await cluster.calm(3);
  });

  test('a second try finds an earlier moment on the volumes', async () => {
    expect(await run(second, toMoment(0))).toMatchObject({ reason: 'Succeeded' });
    expect((await read()).digest).toBe(moments[0]!.digest);
  });

  test('a restore that is deleted and created again asks, and one that is deleted can be undone', async () => {
    await kubectl.run(['delete', 'raftrestore', first, second]);
    expect(await keptAside()).toEqual([`RaftRestore/${first}`, `RaftRestore/${second}`]);
    expect(await run(first, toMoment(1))).toMatchObject({ reason: 'NeedsAcknowledgement' });
    await kubectl.run(['delete', 'raftrestore', first]);
    expect(await run(`undo-${name}`, { undoOf: second })).toMatchObject({ reason: 'Succeeded' });
    expect((await read()).digest).toBe(moments[1]!.digest);
  });

  test('an undo of data that were given up is rejected, and touches no member', async () => {
    await cluster.calm(3);
    await kubectl.run(['annotate', 'raftrestore', `undo-${name}`, 'raftsman.dev/confirmed=yes']);
    const uids = async () => (await cluster.pods()).map(({ metadata }) => metadata.uid).sort();
    const before = await uids();
    expect(await run(`late-${name}`, { undoOf: `undo-${name}` })).toMatchObject({ reason: 'Rejected' });
    expect(await uids()).toEqual(before);
    await until(async () => (await keptAside())?.length === 2);
  });

  test('a write after `alarm disarm` in the middle stays: the members start with their untouched folders', async () => {
    const { revision } = await read();
    await onCluster(kubectl, name, (target) => writeData(target, 'd', 10));
    const { lineage = 1 } = (await cluster.get()).status ?? {};
    const release = await keepPods(cluster);
    let written: string;
    try {
      await orderRestore(cluster, `disarmed-${name}`, { moment: { clusterName: name, revision } });
      await cluster.until('to take up the restored data', patienceMs, ({ status }) => status?.lineage === lineage + 1);
      written = await onCluster(kubectl, name, async (target) => {
        const client = patientClient({ endpoints: [target.url], ...(target.tls && { tls: target.tls }) });
        const alarm = { memberID: BigInt(`0x${shutId}`).toString(), alarm: AlarmType.CORRUPT };
        await client.call(methods.alarm, { action: AlarmRequest_AlarmAction.DEACTIVATE, ...alarm });
        await client.put({ key: Buffer.from('after-disarm'), value: Buffer.from('x') }).finally(() => client.close());
        return digest((await readData(target)).items);
      });
    } finally {
      await release();
    }
    const { reason, message } = await outcomeOf(cluster, `disarmed-${name}`);
    expect([reason, message]).toEqual([
      'Failed',
      expect.stringMatching(/before the cluster was shut.*takes writes. Its data are as they were/),
    ]);
    await cluster.calm(3);
    expect((await read()).digest).toBe(written);
  });
});
