/**
 * A user has added a member to an etcd of three (`etcdctl member add`) and never started it. Its vote counts
 * nevertheless.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ExternalCluster, RaftClusterStatus } from '../../../src/api/cluster.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { externalStatus } from '../../../src/operator/clusters/external/external-status.ts';
import { seenIn } from '../../../src/operator/resources/external-members/external-members.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { until } from '../../setup/until.ts';
import { formedStatus, meta, now } from '../resources/objects.ts';
import { formSettled, viewsFrom } from './managed/members/real-members.ts';
import { actionsOf, running } from './managed/scene.ts';

let pods: Pods;
let id: string;
const endpoints = ['e-0', 'e-1', 'e-2'].map((name) => () => pods.endpoint(name));

beforeAll(async () => {
  pods = await Pods.of();
  await formSettled(pods);
  const newcomer = { peerUrls: ['http://10.9.8.7:2380'], learner: false };
  await until('it is added', async () => {
    ({ id } = await pods.engine.addMember([pods.endpoint('e-0')], newcomer));
    return true;
  });
  for (const endpoint of endpoints)
    await until('all know it', async () => (await pods.engine.status(endpoint())).members.length === 4);
});
afterAll(() => pods?.close());

/** Three of four members serve. The status reports this at once, with the command that ends it. */
function expectTold(status: RaftClusterStatus | undefined): void {
  expect(status?.membersReady).toBe('3/4');
  const degraded = findCondition(status?.conditions, 'Degraded');
  expect(degraded).toMatchObject({ status: 'True', reason: 'ForeignMember' });
  const ready = findCondition(status?.conditions, 'Ready');
  expect(ready?.message).toMatch(new RegExp(`has never started.*etcdctl member remove ${id}`));
  expect(findCondition(status?.conditions, 'Available')?.status).toBe('True');
}

test('in a managed cluster no member may be evicted meanwhile', async () => {
  const { clusterId } = await pods.engine.status(endpoints[0]!());
  const spec = { engine: { type: 'Etcd' } };
  const status = { ...formedStatus, size: 3, clusterId };
  const actions = actionsOf(running({ spec, status, views: await viewsFrom(pods) }));
  expectTold(actions.find((action) => action.kind === 'status')?.status);
  const budget = actions.find((action) => action.kind === 'apply' && action.part === 'disruptionBudget');
  expect(budget).toMatchObject({ object: { spec: { maxUnavailable: 0 } } });
  expect(actions.find(({ kind }) => kind === 'step')).toBeUndefined();
});

test('in an external cluster', async () => {
  const answers = await Promise.all(
    endpoints.map(async (endpoint) => {
      const value = await pods.engine.status(endpoint());
      return [endpoint().url, { value, at: 1, failures: 0 }] as const;
    }),
  );
  const urls = answers.map(([url]) => url);
  const cluster = {
    metadata: meta('c'),
    spec: { external: { engine: 'Etcd', endpoints: urls } },
  } as unknown as Live<ExternalCluster>;
  const seen = seenIn({ endpoints: urls }, new Map(answers));
  expectTold(externalStatus({ cluster, seen, snapshots: [], policies: [], holderEnded: false }, now).status);
});
