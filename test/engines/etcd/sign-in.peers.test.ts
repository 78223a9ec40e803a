/** Signing in by password, with a real etcd. */
import { expect, test } from '@jest/globals';
import { until } from '../../setup/until.ts';
import { Pods } from './pods.ts';
import { SecuredEtcd } from './secured.ts';

const root = { name: 'root', password: 'secret' };

test('a learner is asked with the token of a voter', async () => {
  const pods = await Pods.of({});
  const { engine } = pods;
  const [voter, learner] = [pods.endpoint('e-0'), pods.endpoint('e-1')];
  try {
    await pods.form(1);
    Object.assign(pods.config, { 'initial-cluster-state': 'existing', formed: 'true', joining: 'e-1' });
    await engine.addMember([voter], { peerUrls: [pods.peerUrl('e-1')], learner: true });
    pods.config['initial-cluster'] += `,e-1=${pods.peerUrl('e-1')}`;
    await pods.start('e-1');
    await engine.users.turnOn([voter], { rootPassword: root.password }, { timeoutMs: 60_000 });
    const isRefused = (error: { code: string }) => error.code === 'ENGINE_FORBIDDEN';
    await until('the learner has users', () => engine.status(learner).then(() => false, isRefused));
    const user = { ...root, otherUrls: () => [learner.url, pods.endpoint('e-2').url, voter.url] };
    expect(await engine.status({ ...learner, user }, { timeoutMs: 60_000 })).toMatchObject({ isLearner: true });
  } finally {
    await pods.close();
  }
});

test('polls get through although a sign-in takes longer than any of them may', async () => {
  const etcd = await SecuredEtcd.start({ isSecure: false, flags: ['--bcrypt-cost=12'] });
  try {
    await etcd.enableByHand();
    const endpoint = { url: etcd.urls[0]!, user: root };
    const poll = () => etcd.engine.status(endpoint, { timeoutMs: 100 }).catch(() => undefined);
    expect(await until('an answer', poll)).toMatchObject({ name: 'm0' });
  } finally {
    await etcd.close();
  }
});
