import { expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../src/api/cluster.ts';
import type { Pod } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { patienceMs } from '../../setup/until.ts';
import { Day, storyMs } from '../day.ts';

const restarts = (pod: Live<Pod> | undefined) => pod?.status?.containerStatuses?.[0]?.restartCount ?? 0;
const idOf = (cluster: Live<RaftCluster>, member: string) => Day.ids(cluster).get(member);

/** Loses a member's data through `lose`, and waits until a new member with another ID has taken its place. */
async function replaced(day: Day, title: string, member: string, lose: () => Promise<void>): Promise<void> {
  const before = await day.cluster.get();
  const id = idOf(before, member);
  expect(id).toBeDefined();
  await day.step(title, async () => {
    await lose();
    await day.cluster.until(`to have another member in the place of ${member}`, patienceMs, (cluster) => {
      const now = idOf(cluster, member);
      return now !== undefined && now !== id;
    });
    await day.cluster.calm(3);
  });
  const after = await day.cluster.get();
  expect(after.status?.clusterId).toBe(before.status?.clusterId);
  for (const [other, known] of Day.ids(before)) if (other !== member) expect(idOf(after, other)).toBe(known);
}

/** Kills the member's process each time it starts. The kubelet waits longer each time before it restarts it. */
async function killedOften({ cluster }: Day, member: string, times: number): Promise<void> {
  const { uid } = (await cluster.pod(member))!.metadata;
  for (let n = 0; n < times; n++) {
    const before = restarts(await cluster.pod(member));
    await cluster.signal(member, 'SIGKILL');
    await cluster.until(`to have started ${member} again`, patienceMs, async () => {
      const pod = await cluster.pod(member);
      expect(pod?.metadata.uid).toBe(uid);
      return restarts(pod) > before;
    });
  }
}

async function podBack(day: Day, title: string, member: string): Promise<void> {
  const before = (await day.cluster.pod(member))!.metadata.uid;
  await day.step(title, async () => {
    await day.kubectl.run(['delete', 'pod', member, '--wait=false']);
    await day.cluster.until(`to have pod ${member} anew`, patienceMs, async () => {
      const pod = await day.cluster.pod(member);
      return pod !== undefined && pod.metadata.uid !== before;
    });
    await day.cluster.calm(3);
  });
}

export function losing(day: () => Day): void {
  test(
    'a deleted pod comes back as the member it was, follower or leader',
    async () => {
      const before = Day.ids(await day().cluster.get());
      await podBack(day(), 'a follower’s pod deleted', await day().cluster.follower());
      await podBack(day(), 'the leader’s pod deleted', await day().cluster.leader());
      expect(Day.ids(await day().cluster.get())).toEqual(before);
    },
    storyMs,
  );

  test(
    'when the leader is killed writes go on, and it comes back as the member it was',
    async () => {
      const leader = await day().cluster.leader();
      const before = restarts(await day().cluster.pod(leader));
      await day().step('kill -9 of the leader', async () => {
        await day().cluster.signal(leader, 'SIGKILL');
        await day().clients.more(100, patienceMs);
        await day().cluster.until('to have its process anew', patienceMs, async () => {
          return restarts(await day().cluster.pod(leader)) > before;
        });
        await day().cluster.calm(3);
      });
    },
    storyMs,
  );

  test(
    'a paused process that still holds its port is shown as hung, and serves again when it continues',
    async () => {
      const leader = await day().cluster.leader();
      let shown = 0;
      await day().step('SIGSTOP of the leader', async () => {
        const from = performance.now();
        await day().cluster.signal(leader, 'SIGSTOP');
        try {
          await day().cluster.untilMember(leader, 'Hung', 30_000);
          shown = (performance.now() - from) / 1000;
          await day().clients.more(100, patienceMs);
        } finally {
          await day().cluster.signal(leader, 'SIGCONT');
        }
        await day().cluster.calm(3);
      });
      process.stderr.write(`  ${day().engine.type}: hung member shown after ${shown.toFixed(1)} s\n`);
      // The benchmark has the aim, 10 s. Here, the machine may be busy with other tests.
      expect(shown).toBeLessThan(20);
    },
    storyMs,
  );

  test(
    'a member that ends after every start is shown as dead, keeps its place and its data, and serves again when the cause is gone',
    async () => {
      const { cluster } = day();
      const member = await cluster.follower();
      const before = Day.ids(await cluster.get());
      const disk = async () => (await cluster.disks()).find(({ metadata }) => metadata.name === `data-${member}`);
      const { uid } = (await disk())!.metadata;
      let shown = 0;
      await day().step('kill -9 of a follower, again and again', async () => {
        const from = performance.now();
        const dead = cluster.untilMember(member, 'Dead', 60_000).then(() => {
          shown = (performance.now() - from) / 1000;
        });
        await Promise.all([dead, killedOften(day(), member, 4)]);
        await day().clients.more(100, patienceMs);
        await cluster.calm(3);
      });
      process.stderr.write(`  ${day().engine.type}: dead member shown after ${shown.toFixed(1)} s\n`);
      // The benchmark has the aim, 10 s. Here, the machine may be busy with other tests.
      expect(shown).toBeLessThan(20);
      expect(Day.ids(await cluster.get())).toEqual(before);
      expect((await disk())?.metadata.uid).toBe(uid);
      expect(await day().compare()).toEqual([]);
      day().write();
    },
    storyMs,
  );

  test(
    'a member whose disk was deleted is removed, and a new one is added as a learner in its place',
    async () => {
      const member = await day().cluster.follower();
      await replaced(day(), 'a follower’s disk and pod deleted', member, async () => {
        await day().kubectl.run(['delete', `pvc/data-${member}`, `pod/${member}`, '--wait=false']);
      });
    },
    storyMs,
  );

  test(
    'a member with damaged data on its disk is replaced, and the others never take the damage over',
    async () => {
      const member = await day().cluster.follower();
      await replaced(day(), 'a follower’s data damaged', member, () => day().cluster.rot(member, day().engine.damage));
    },
    storyMs,
  );

  test(
    'draining a node evicts one member and no second one while the first is away',
    async () => {
      const { kubectl } = day();
      const node = (await day().cluster.pods())[0]!.spec.nodeName!;
      const before = new Set((await day().cluster.pods()).map(({ metadata }) => metadata.uid));
      await day().step('drain of the node that holds all three', async () => {
        const selector = `--pod-selector=app.kubernetes.io/instance=${day().cluster.name}`;
        const drain = ['drain', node, selector, '--ignore-daemonsets', '--delete-emptydir-data', '--timeout=10s'];
        try {
          // The node is cordoned, so evicted pods cannot return. The drain continues until the PodDisruptionBudget
          // stops it.
          await expect(kubectl.run(drain)).rejects.toThrow(/disruption budget|timed out|timeout/i);
          const left = (await day().cluster.pods()).filter(({ metadata }) => before.has(metadata.uid));
          expect(left).toHaveLength(2);
          await day().clients.more(100, patienceMs);
        } finally {
          await kubectl.run(['uncordon', node]);
        }
        await day().cluster.calm(3);
      });
    },
    storyMs,
  );
}
