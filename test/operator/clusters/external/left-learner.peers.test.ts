/** A learner that is the only remaining member of an etcd. It still names the leader that it had. */
import { expect, test } from '@jest/globals';
import type { ExternalCluster } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { etcdProfile } from '../../../../src/engines/etcd/etcd-profile.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { externalStatus } from '../../../../src/operator/clusters/external/external-status.ts';
import { observeMembers } from '../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { judgeQuorum } from '../../../../src/operator/clusters/managed/members/quorum.ts';
import { leadership } from '../../../../src/operator/clusters/managed/shared-status.ts';
import { seenIn } from '../../../../src/operator/resources/external-members/external-members.ts';
import { Pods } from '../../../engines/etcd/pods.ts';
import { quickElections } from '../../../setup/elections.ts';
import { until } from '../../../setup/until.ts';
import { clusterOf, memberPod, meta } from '../../resources/objects.ts';

test('does not make a cluster available whose voters are gone', async () => {
  const pods = await Pods.of({ engine: { etcd: quickElections } });
  const { engine } = pods;
  const [voter, learner] = [pods.endpoint('e-0'), pods.endpoint('e-1')];
  try {
    await pods.form(1);
    Object.assign(pods.config, { 'initial-cluster-state': 'existing', formed: 'true', joining: 'e-1' });
    await engine.addMember([voter], { peerUrls: [pods.peerUrl('e-1')], learner: true });
    pods.config['initial-cluster'] += `,e-1=${pods.peerUrl('e-1')}`;
    await pods.start('e-1');
    await until('it learns', async () => (await engine.status(learner)).isLearner);
    await pods.kill('e-0');
    // Longer than any other member needs to notice it.
    await new Promise((done) => setTimeout(done, 2.5 * quickElections.electionMilliseconds));
    const status = await engine.status(learner);
    const answers = new Map([
      [voter.url, { failures: 9, error: new Error('no connection') }],
      [learner.url, { value: status, at: 1, failures: 0 }],
    ]);
    const cluster = {
      metadata: meta('c'),
      spec: { external: { engine: 'Etcd', endpoints: [] } },
    } as unknown as Live<ExternalCluster>;
    const seen = seenIn({ endpoints: [voter.url, learner.url] }, answers);
    const theirs = externalStatus(
      { cluster, seen, snapshots: [], policies: [], holderEnded: false },
      new Date(),
    ).status;
    expect(theirs.leader).toBeUndefined();
    expect(findCondition(theirs.conditions, 'Available')).toMatchObject({ status: 'False', reason: 'QuorumLost' });
    const ours = observeMembers({
      cluster: clusterOf('e'),
      size: 2,
      pods: [memberPod('e', 1)],
      views: new Map([['e-1', { status, failures: 0 }]]),
      formed: true,
      crash: etcdProfile.crash,
    });
    expect(judgeQuorum(ours)).toBe('lost');
    expect(leadership(ours).leader).toBeUndefined();
  } finally {
    await pods.close();
  }
});
