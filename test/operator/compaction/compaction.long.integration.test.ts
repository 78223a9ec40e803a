/** Compactions and their policies with a real API server, and real members on a stand-in node. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { everythingOf } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-compaction');
});
afterAll(async () => {
  await server?.stop();
});

/** Of the written keys one in fifty stays, so that the compacted database is full of gaps. */
async function overwrite(client: EtcdClient, round: string): Promise<void> {
  const value = Buffer.alloc(2_000, round);
  for (let at = 0; at < 1_000; at += 10)
    await Promise.all(
      Array.from({ length: 10 }, (_, more) => {
        const key = (at + more) % 50 === 0 ? `${round}-${at}` : 'again';
        return client.put({ key: Buffer.from(key), value });
      }),
    );
}

async function formed(ground: Ground): Promise<EtcdClient> {
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 3 });
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  // A single endpoint, since with several ones a slow one is given up early.
  return patientClient({ endpoints: [ground.node.endpoint('c-0')] });
}

/** Long enough for a busy machine. Only a failing test waits so long. */
const defragment = { freeRatioPercent: 20, minReclaimBytes: 500_000 };
const complete = { status: 'True', reason: 'Succeeded' } as const;

test.concurrent('a compaction removes history and unused space, one member at a time and the leader last, under the cluster’s only lock', () =>
  server.on('compact', async (ground) => {
    const client = await formed(ground);
    const operations = new Set<string>();
    await overwrite(client, 'a');
    const before = await everythingOf(ground, 'c-0');
    const leader = (await ground.get(kinds.cluster, 'c'))!.status!.leader!;
    await ground.create(kinds.compaction, 'n', { clusterName: 'c', keepRevisions: 10, defragment });
    await ground.until(kinds.compaction, 'n', () => true);
    await until(async () => {
      const { status } = (await ground.get(kinds.cluster, 'c'))!;
      if (status?.operation?.holder) operations.add(`${status.operation.holder} ${status.operation.message}`);
      const run = await ground.get(kinds.compaction, 'n');
      return run?.status?.completionTime !== undefined;
    });
    const { status } = await ground.condition(kinds.compaction, 'n', 'Complete', complete);
    expect(status!.compactedRevision).toBe(status!.revision! - 10);
    for (const member of status!.members!) {
      expect(member).toMatchObject({ result: 'Defragmented', durationMilliseconds: expect.any(Number) });
      expect(member.sizeBytesBefore - member.sizeBytesAfter!).toBeGreaterThan(1_000_000);
      expect(member.sizeBytesAfter! - member.inUseBytesAfter!).toBeLessThan(10_000);
    }
    expect(status!.reclaimedBytes).toBeGreaterThan(3_000_000);
    expect([...operations].join('\n')).toMatch(/^RaftCompaction\/n /);
    const past = client.range({ key: Buffer.from('again'), revision: status!.compactedRevision! - 1 });
    await expect(past).rejects.toMatchObject({ code: 'ETCD_COMPACTED' });
    expect(await everythingOf(ground, 'c-0')).toEqual(before);
    const cluster = await ground.until(kinds.cluster, 'c', (one) => one?.status?.operation === undefined);
    await until(async () => (await ground.get(kinds.cluster, 'c'))!.status!.leader !== leader);
    expect(cluster?.status?.readyReplicas).toBe(3);
    await until(async () => {
      const told = await ground.events('n');
      return ['CompactionStarted', 'Compacted', 'LeaderMoved', 'CompactionCompleted'].every((one) =>
        told.includes(one),
      );
    });

    // A second run has nothing to free, and disturbs no member.
    await ground.create(kinds.compaction, 'again', { clusterName: 'c', keepRevisions: 10, defragment });
    const idle = await ground.condition(kinds.compaction, 'again', 'Complete', { ...complete, reason: 'NothingDone' });
    expect(idle.status?.members?.map(({ result }) => result)).toEqual(['Skipped', 'Skipped', 'Skipped']);
    client.close();
  }));

test.concurrent('a compaction continues after the operator died with the lock, and a deleted one releases it', () =>
  server.on('crash', async (ground) => {
    const client = await formed(ground);
    await overwrite(client, 'a');
    await ground.create(kinds.compaction, 'n', { clusterName: 'c', keepRevisions: 0, defragment });
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.operation?.member !== undefined);
    await ground.stopOperator();
    const left = (await ground.get(kinds.cluster, 'c'))!.status!.operation;
    await ground.startOperator();
    const { status } = await ground.condition(kinds.compaction, 'n', 'Complete', complete);
    expect(status?.members?.map(({ result }) => result)).toEqual(['Defragmented', 'Defragmented', 'Defragmented']);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.operation === undefined);
    expect(left?.holder).toBe('RaftCompaction/n');

    // A run waits while another object has the cluster's lock. When it is deleted while it has the lock itself, it
    // releases it.
    await ground.stopOperator();
    const cluster = (await ground.get(kinds.cluster, 'c'))!;
    await ground.create(kinds.compaction, 'gone', { clusterName: 'c', keepRevisions: 0 });
    const operation = { type: 'Compaction', holder: 'RaftCompaction/gone', since: '2026-11-22T00:00:00Z' };
    await ground.client.replace(kinds.cluster, { ...cluster, status: { ...cluster.status, operation } } as never, {
      subresource: 'status',
    });
    await ground.client.delete(kinds.compaction, { namespace: ground.namespace, name: 'gone' });
    await ground.startOperator();
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.operation === undefined);
    client.close();
  }));

test.concurrent('a policy creates one when it is due, which knows the revision of some seconds ago, and keeps the result', () => {
  return server.on('policy', async (ground) => {
    const client = await formed(ground);
    await overwrite(client, 'a');
    ground.clock.toTheMinute();
    await ground.create(kinds.compactionPolicy, 'p', {
      clusterName: 'c',
      schedule: '* * * * *',
      keepSeconds: 5,
      failedHistoryLimit: 1,
    });
    await ground.condition(kinds.compactionPolicy, 'p', 'Ready', { status: 'True', reason: 'Scheduled' });
    // Its history of revisions may be up to a minute old, and so it compacts less.
    const compacted = async () => {
      const { items } = await ground.client.listAll(kinds.compaction, { namespace: ground.namespace });
      return items.find(({ status }) => status?.compactedRevision !== undefined);
    };
    await until(async () => (await compacted()) !== undefined);
    const run = (await compacted())!;
    const policy = await ground.until(
      kinds.compactionPolicy,
      'p',
      (one) => one?.status?.revisions?.some(({ revision }) => revision === run.status!.revision) ?? false,
    );
    const { clusterId } = policy!.status!;
    expect(run.metadata.labels).toMatchObject({ 'raftsman.dev/policy': 'p' });
    expect(run.status!.compactedRevision).toBeLessThanOrEqual(run.status!.revision!);
    expect(run.status!.compactedRevision).toBeGreaterThan(1);
    expect(clusterId).toBe((await ground.get(kinds.cluster, 'c'))!.status!.clusterId);
    client.close();
  });
});

test.concurrent('a cluster warns while its data are too large for its disks, and stops once they are compacted', () =>
  server.on('undersized', async (ground) => {
    const client = await formed(ground);
    for (let version = 0; version < 20; version++)
      await client.put({ key: Buffer.from('large'), value: Buffer.alloc(2 ** 20) });
    client.close();
    await ground.condition(kinds.cluster, 'c', 'Undersized', { reason: 'DiskLow' });
    await ground.create(kinds.compaction, 'room', { clusterName: 'c', keepRevisions: 1 });
    const { status } = (await ground.until(
      kinds.cluster,
      'c',
      (one) => !findCondition(one?.status?.conditions, 'Undersized'),
    ))!;
    expect(status!.sizeBytes).toBeLessThan(16 * 2 ** 20);
  }));
