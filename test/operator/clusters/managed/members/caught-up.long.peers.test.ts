/** The status of an idle etcd member that was cut off for so long that the leader sent it a snapshot. */
import { afterEach, test } from '@jest/globals';
import { type EtcdVersion, etcdVersions } from '../../../../../hack/kubernetes/parts.ts';
import { systemClock } from '../../../../../src/base/clock.ts';
import { keyOf } from '../../../../../src/kube/objects.ts';
import { MemberPolls } from '../../../../../src/operator/clusters/managed/members/ask-members.ts';
import type { Dependencies } from '../../../../../src/operator/resources/dependencies.ts';
import { SecuredEtcd } from '../../../../engines/etcd/secured.ts';
import { patientClient } from '../../../../etcd/client.ts';
import { until } from '../../../../setup/until.ts';
import { clusterOf, memberPod } from '../../../resources/objects.ts';

let etcd: SecuredEtcd | undefined;
afterEach(() => etcd?.close());

const versions: readonly EtcdVersion[] = [etcdVersions[0], etcdVersions[2], etcdVersions[3]];

test.each(versions)('etcd %s: it reports the new member list, and accepts writes again', async (version) => {
  const experimental = version.startsWith('3.5') ? 'experimental-' : '';
  const flags = ['--snapshot-count=500', `--${experimental}snapshot-catchup-entries=100`];
  etcd = await SecuredEtcd.start({ version, isSecure: false, count: 3, flags });
  const { engine, urls } = etcd;
  const members = urls.map((url) => ({ url }));
  const statuses = await Promise.all(members.map((one) => engine.status(one)));
  const at = statuses.findIndex(({ leaderId, memberId }) => leaderId !== memberId);
  const leader = members[statuses.findIndex(({ leaderId, memberId }) => leaderId === memberId)]!;
  const others = patientClient({ endpoints: urls.filter((_, each) => each !== at) });
  const own = patientClient({ endpoints: [urls[at]!] });
  const polls = new MemberPolls(
    {
      clock: systemClock,
      engine: () => engine,
      certificates: {
        endpoint: (_: unknown, { metadata }: { metadata: { name: string } }) => members[Number(metadata.name.slice(2))],
      },
    } as unknown as Dependencies,
    () => {},
  );
  try {
    const newcomer = { peerUrls: ['http://127.0.0.1:1'], learner: true };
    await until('a learner is added', async () => engine.addMember([leader], newcomer).then(() => true));
    const before = await until('it has heard of it', async () => {
      const status = await engine.status(members[at]!);
      return status.members.length === 4 && status;
    });
    etcd.pause(`m${at}`);
    // More entries than etcd keeps for a slow follower.
    const write = async (rounds: number) => {
      for (let round = 0; round < rounds; round++)
        await Promise.all(Array.from({ length: 100 }, (_, key) => others.put({ key: Buffer.from(`k${key}`) })));
    };
    await write(30);
    await engine.removeMember([leader], before.members.find(({ isLearner }) => isLearner)!.id);
    await write(30);
    etcd.goOn(`m${at}`);
    const { index } = await engine.status(leader);
    // Asked all the time, so also right before the snapshot arrives.
    let status = before;
    while (status.revision < 6001) status = await engine.status(members[at]!).catch(() => status);
    // When its keys are there, its member list follows soon.
    await until('it has the list', async () => (await engine.status(members[at]!)).members.length === 3, {
      withinMs: 5_000,
    });
    const cluster = clusterOf('c', { engine: { type: 'Etcd' } });
    const pods = members.map((_, ordinal) => memberPod('c', ordinal));
    polls.ask(cluster, pods);
    await until(
      'it has applied every entry',
      async () => {
        const status = polls.answers(keyOf(cluster)).get(`c-${at}`)?.status;
        return status !== undefined && status.appliedIndex >= index && status.appliedIndex === status.index;
      },
      { withinMs: 30_000 },
    );
    await own.put({ key: Buffer.from('own') });
  } finally {
    polls.close();
    own.close();
    others.close();
  }
});
