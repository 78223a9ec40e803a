/**
 * How etcd ends on the data of a removed member. The kubelet keeps nothing of a log after status 0, and only its end
 * after a failure.
 */
import { expect, test } from '@jest/globals';
import { etcdVersions } from '../../../hack/kubernetes/parts.ts';
import { etcdProfile } from '../../../src/engines/etcd/etcd-profile.ts';
import { until } from '../../setup/until.ts';
import { kept } from '../kept.ts';
import { Pods } from './pods.ts';

test.each(etcdVersions)('each end of etcd %s on such data is recognized', async (version) => {
  const pods = await Pods.of({ version });
  try {
    await pods.form(1);
    const { engine } = pods;
    const first = [pods.endpoint('e-0')];
    const { id } = await engine.addMember(first, { peerUrls: [pods.peerUrl('e-1')], learner: true });
    Object.assign(pods.config, {
      'initial-cluster': `${pods.config['initial-cluster']},e-1=${pods.peerUrl('e-1')}`,
      'initial-cluster-state': 'existing',
      joining: 'e-1',
    });
    await pods.start('e-1');
    await until('the learner has started', async () => (await engine.members(first)).every(({ name }) => name !== ''));
    await engine.removeMember(first, id);
    await pods.ended('e-1');
    for (let restart = 0; restart < 8; restart++) {
      await pods.start('e-1');
      const status = (await pods.ended('e-1'))!;
      const message = status === 0 ? undefined : kept(pods.wholeLog('e-1'));
      const { verdict, mayBeRemoved } = etcdProfile.crash(message, status);
      expect([message, mayBeRemoved ?? verdict === 'removed']).toEqual([message, true]);
    }
  } finally {
    await pods.close();
  }
});
