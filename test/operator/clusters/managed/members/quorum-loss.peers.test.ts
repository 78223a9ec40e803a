/**
 * What the operator claims of an etcd member that is left alone, held against the writes that the member really has.
 */
import { expect, test } from '@jest/globals';
import { systemClock } from '../../../../../src/base/clock.ts';
import type { Engine } from '../../../../../src/engines/engine.ts';
import type { Pod } from '../../../../../src/kube/kinds.ts';
import { keyOf, type Live } from '../../../../../src/kube/objects.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { MemberPolls } from '../../../../../src/operator/clusters/managed/members/ask-members.ts';
import { Pods } from '../../../../engines/etcd/pods.ts';
import { patientClient } from '../../../../etcd/client.ts';
import { quickElections } from '../../../../setup/elections.ts';
import { until } from '../../../../setup/until.ts';
import { fakeDependencies } from '../../../resources/fake-dependencies.ts';
import { condition, formedStatus } from '../../../resources/objects.ts';
import { running } from '../scene.ts';
import { named } from './real-members.ts';

const names = ['e-0', 'e-1', 'e-2'];

test.each(['the leader', 'a follower'])(
  '%s is left with everything from before the time that the status names',
  async (left) => {
    const members = await Pods.of({ engine: { etcd: quickElections } });
    const endpoint = (_: unknown, pod: Live<Pod>) => members.endpoint(pod.metadata.name.replace('c-', 'e-'));
    const engine: Partial<Engine> = {
      status: async (...asked) => named(members, await members.engine.status(...asked)),
      members: (...asked) => members.engine.members(...asked),
    };
    const polls = new MemberPolls(
      fakeDependencies({ clock: systemClock, engine, certificates: { endpoint } }),
      () => {},
    );
    const status = {
      ...formedStatus,
      clusterId: undefined,
      conditions: [condition('Available', 'True', 'QuorumServes')],
    };
    const scene = running({ spec: { engine: { type: 'Etcd' } }, status: status as never });
    const key = keyOf(scene.cluster);
    const client = patientClient({ endpoints: names.map((name) => members.endpoint(name).url) });
    /** When each write was acknowledged. */
    const acknowledged: number[] = [];
    let writes = true;
    try {
      await members.form(3);
      const writing = (async () => {
        while (writes) {
          const number = acknowledged.length;
          try {
            await client.put({ key: Buffer.from(`k${number}`), value: Buffer.from('v') });
            acknowledged.push(performance.now());
          } catch {
            // The write may have been done or not: it was not acknowledged.
          }
        }
      })();
      /** The acknowledged writes that this member has, by the operator's claim. */
      const claimedOf = (name: string) => {
        const now = performance.now();
        const ago = polls.lastHeard(key).get(name.replace('e-', 'c-'))?.hasAllMs ?? Infinity;
        return acknowledged.flatMap((at, number) => (at < now - ago ? [`k${number}`] : []));
      };
      await until('all members are known to have writes', async () => {
        polls.ask(scene.cluster, scene.pods);
        // A claim is up to two polls old. The first one may be from before the first write.
        return acknowledged.length > 500 && names.every((name) => claimedOf(name).length > 100);
      });
      const { leaderId } = await members.engine.status(members.endpoint('e-0'));
      const statuses = await Promise.all(names.map((name) => members.engine.status(members.endpoint(name))));
      const leader = names[statuses.findIndex(({ memberId }) => memberId === leaderId)]!;
      const survivor = left === 'the leader' ? leader : names.find((name) => name !== leader)!;
      await Promise.all(names.filter((name) => name !== survivor).map((name) => members.kill(name)));
      writes = false;
      client.close();
      await writing;
      const plan = () =>
        planCluster(
          { ...scene, views: polls.ask(scene.cluster, scene.pods), lastHeard: () => polls.lastHeard(key) },
          new Date(),
        ).actions.find((action) => action.kind === 'status')?.status.quorumLoss;
      await until('the status says that a majority is gone', async () => plan() !== undefined);
      expect(
        plan()
          ?.members.filter(({ answers }) => answers)
          .map(({ name }) => name),
      ).toEqual([survivor.replace('e-', 'c-')]);

      const claimed = claimedOf(survivor);
      const alone = patientClient({ endpoints: [members.endpoint(survivor).url] });
      const { kvs } = await alone.range({ key: Buffer.from('k'), rangeEnd: Buffer.from('l'), serializable: true });
      alone.close();
      const has = new Set(kvs.map((one) => Buffer.from(one.key).toString()));
      expect(claimed.length).toBeGreaterThan(100);
      expect(claimed.filter((name) => !has.has(name))).toEqual([]);
    } finally {
      writes = false;
      polls.close();
      await members.close();
    }
  },
);
