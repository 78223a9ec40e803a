/** The plans of compactions, carried out on real members of etcd: their databases shrink, and writers hardly notice. */
import { describe, expect, test } from '@jest/globals';
import type { RaftCompaction, RaftCompactionStatus } from '../../../src/api/compaction.ts';
import { raftCompaction, withDefaults } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { Live } from '../../../src/kube/objects.ts';
import type { LiveMembers } from '../../../src/operator/clusters/managed/members/ask-members.ts';
import { performStep } from '../../../src/operator/compaction/compaction-actions.ts';
import { planCompaction } from '../../../src/operator/compaction/compaction-plan.ts';
import { verdict } from '../../archives/format/samples.ts';
import { Clients } from '../../clients/clients.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { patientClient } from '../../etcd/client.ts';
import { clusterOf, formedStatus, meta } from '../resources/objects.ts';

const MiB = 1024 * 1024;

async function liveOf(pods: Pods, names: readonly string[]): Promise<LiveMembers> {
  const { engine } = pods;
  const present = await Promise.all(
    names.map(async (name) => ({
      name,
      endpoint: pods.endpoint(name),
      status: await engine.status(pods.endpoint(name)),
    })),
  );
  const leader = present.find(({ status }) => status.leaderId === status.memberId)!;
  const endpoints = present.map(({ endpoint }) => endpoint);
  return { engine, present, leader, endpoints, list: await engine.members(endpoints) };
}

/** The controller's work, without an API server. */
async function compact(
  pods: Pods,
  names: readonly string[],
  spec: object,
): Promise<RaftCompaction & { trail: string[] }> {
  let cluster = clusterOf('e', {}, { ...formedStatus, clusterId: '' });
  let compaction = withDefaults(raftCompaction, {
    apiVersion,
    kind: 'RaftCompaction',
    metadata: meta('x'),
    spec: { clusterName: 'e', ...spec },
  }) as Live<RaftCompaction>;
  const trail: string[] = [];
  let inUseBefore: Map<string, number> | undefined;
  const wrote = (status: RaftCompactionStatus) => {
    compaction = { ...compaction, status };
  };
  for (let turn = 0; compaction.status?.completionTime === undefined; turn++) {
    if (turn > 200) throw new Error(`goes on and on: ${trail.join(', ')}`);
    const live = await liveOf(pods, names);
    const { clusterId } = live.leader.status;
    cluster = { ...cluster, status: { ...cluster.status, clusterId } };
    const observed = { compaction, cluster, readers: [], samples: [], quotaBounds: 'sizeBytes' as const, live };
    const { actions, requeueAfterMs = 0 } = planCompaction(
      { ...observed, ...(inUseBefore ? { inUseBefore } : {}) },
      new Date(),
    );
    inUseBefore = new Map(live.present.map(({ name, status }) => [name, status.sizeInUseBytes]));
    for (const action of actions) {
      if (action.kind === 'lock') cluster = { ...cluster, status: { ...cluster.status, operation: action.operation } };
      if (action.kind === 'status') wrote(action.status);
      if (action.kind !== 'step') continue;
      trail.push(action.step.kind === 'defragment' ? `defragment ${action.step.member}` : action.step.kind);
      const signal = AbortSignal.timeout(60_000);
      const { facts } = await performStep(action.step, live, compaction.status ?? {}, systemClock, signal);
      wrote({ ...compaction.status, ...facts });
    }
    await new Promise((done) => setTimeout(done, requeueAfterMs));
  }
  return { ...compaction, trail };
}

describe('etcd', () => {
  test('three members free their unused space one after the other, the leader last, while clients write', async () => {
    const pods = await Pods.of();
    const names = ['e-0', 'e-1', 'e-2'];
    try {
      await pods.form(3);
      const client = patientClient({ endpoints: names.map((name) => pods.endpoint(name).url) });
      for (let at = 0; at < 25; at++) await client.put({ key: Buffer.from('large'), value: new Uint8Array(MiB) });
      const { leader } = await liveOf(pods, names);

      const clients = new Clients({
        endpoints: () => names.map((name) => pods.endpoint(name).url),
        seed: 'w',
        paceMs: 1,
      });
      const before = performance.now();
      const defragment = { freeRatioPercent: 30, minReclaimBytes: 5 * MiB };
      const { status, trail } = await compact(pods, names, { keepRevisions: 0, defragment });
      await clients.more(10);
      await clients.stop();

      expect(trail[0]).toBe('compact');
      expect(trail.slice(-2)).toEqual(['moveLeader', `defragment ${leader.name}`]);
      for (const member of status!.members!) {
        expect(member.result).toBe('Defragmented');
        // A member that had not applied the last of the 25 values was a little smaller.
        expect(member.sizeBytesBefore).toBeGreaterThan(20 * MiB);
        expect(member.sizeBytesAfter).toBeLessThan(10 * MiB);
      }
      expect(status!.reclaimedBytes).toBeGreaterThan(45 * MiB);
      for (const name of names) expect((await clients.compare(pods.endpoint(name).url)).wrong).toEqual([]);
      expect(clients.longestPauseMs(before)).toBeLessThan(10_000);
      client.close();
    } finally {
      await pods.close();
    }
  });

  test('a member that refused writes because of its quota accepts them again', async () => {
    const pods = await Pods.of({ engine: { quotaBytes: 32 * MiB } });
    try {
      await pods.form(1);
      const client = patientClient({ endpoints: [pods.endpoint('e-0').url] });
      const put = () => client.put({ key: Buffer.from('k'), value: new Uint8Array(MiB) });
      while ((await verdict(put())) === 'good');
      const { trail, status } = await compact(pods, ['e-0'], {
        keepRevisions: 0,
        defragment: { freeRatioPercent: 10, minReclaimBytes: 0 },
      });
      expect(trail).toEqual(['compact', 'defragment e-0', 'disarm']);
      expect(status).toMatchObject({ disarmed: true });
      await put();
      client.close();
    } finally {
      await pods.close();
    }
  });

  test.each([
    ['the same', { keepRevisions: 0 }],
    ['no', {}],
  ])(
    'members without space that a user has compacted accept writes again: asked for %s compaction',
    async (_, history) => {
      const pods = await Pods.of({ engine: { quotaBytes: 32 * MiB } });
      const names = ['e-0', 'e-1', 'e-2'];
      try {
        await pods.form(3);
        const client = patientClient({ endpoints: names.map((name) => pods.endpoint(name).url) });
        const put = () => client.put({ key: Buffer.from('k'), value: new Uint8Array(MiB) });
        while ((await verdict(put())) === 'good');
        const { leader, endpoints } = await liveOf(pods, names);
        await pods.engine.compact(endpoints, leader.status.revision);
        const defragment = { freeRatioPercent: 50, minReclaimBytes: 0 };
        const { status } = await compact(pods, names, { ...history, defragment });
        expect(status).toMatchObject({ disarmed: true, members: Array(3).fill({ result: 'Defragmented' }) });
        await put();
        client.close();
      } finally {
        await pods.close();
      }
    },
  );
});
