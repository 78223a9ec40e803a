/**
 * One policy for twenty clusters, with a real API server. Only the controllers of policies run. The test writes the
 * statuses that members and Jobs would lead to.
 */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { createLog } from '../../../../src/base/log.ts';
import { createApplier } from '../../../../src/kube/apply.ts';
import { createClient } from '../../../../src/kube/client.ts';
import type { KubeObject, Live, ResourceType } from '../../../../src/kube/objects.ts';
import { fleetPolicyController } from '../../../../src/operator/backups/policy/fleet-controller.ts';
import { snapshotPolicyController } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { createViews, type Dependencies } from '../../../../src/operator/resources/dependencies.ts';
import { KeyCounts } from '../../../../src/operator/resources/key-drops/key-counts.ts';
import { createManager } from '../../../../src/operator/runtime/manager.ts';
import { until } from '../../../setup/until.ts';
import { condition } from '../../resources/objects.ts';
import { adjustableClock, kinds, type Plane, plane } from '../../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-fleet');
});
afterAll(async () => {
  await server?.stop();
});

const clusters = Array.from({ length: 20 }, (_, at) => `c${String(at).padStart(2, '0')}`);
const MAX_CONCURRENT = 8;

test('twenty clusters have their snapshots, eight at a time, and the policy summarizes them', async () => {
  const { client } = server;
  const namespace = await server.namespace('fleet');
  const create = async <T extends KubeObject>(type: ResourceType<T>, name: string, spec: object, more: object = {}) =>
    client.create(type, {
      apiVersion: 'raftsman.dev/v1alpha1',
      kind: type.kind,
      metadata: { name, namespace, ...more },
      spec,
    } as unknown as T);
  const say = <T extends KubeObject>(type: ResourceType<T>, object: Live<T>, status: object) =>
    client.replace(type, { ...object, status } as Live<T>, { subresource: 'status' });

  const labels = { team: 'shop' };
  const annotations = { 'raftsman.dev/skip-snapshots': 'true' };
  for (const [name, metadata] of [
    ...clusters.map((each) => [each, { labels }] as const),
    ['left-out', { labels, annotations }] as const,
    ['of-others', {}] as const,
  ])
    await say(kinds.cluster, await create(kinds.cluster, name, { storage: { size: '64Mi' } }, metadata), {
      formed: true,
    });
  const store = await create(kinds.store, 'archives', { volume: { claimName: 'archives' } });
  await say(kinds.store, store, { conditions: [condition('Ready', 'True', 'Reachable')] });

  const clock = adjustableClock();
  const operatorClient = createClient(server.connection);
  const log = createLog({ level: 'error', format: 'text' });
  const manager = createManager({ client: operatorClient, log, clock });
  const deps = {
    client: manager.client,
    applier: createApplier(manager.client),
    events: { record: () => {} },
    clock,
    views: createViews(manager, clock, namespace),
    workers: 4,
    namespace,
    keys: new KeyCounts(),
    changes: { inStores: () => [] },
  } as unknown as Dependencies;
  manager.add(snapshotPolicyController(deps));
  manager.add(fleetPolicyController(deps));
  const stop = new AbortController();
  const done = manager.start(stop.signal);
  try {
    await create(kinds.policy, 'nightly', {
      clusterSelector: { matchLabels: labels },
      storeName: 'archives',
      schedule: '0 0 1 1 *',
      maxConcurrent: MAX_CONCURRENT,
    });
    const policyOf = async () => client.get(kinds.policy, { namespace, name: 'nightly' });
    const parts = async () =>
      (await client.listAll(kinds.policy, { namespace, labelSelector: 'raftsman.dev/fleet=nightly' })).items;
    await until(async () => (await policyOf()).status?.clusters?.matching === 20 && (await parts()).length === 20);

    // Each cluster gets its first snapshot.
    const all = new Map<string, Live<RaftSnapshot>>();
    await until(async () => {
      const { items } = await client.listAll(kinds.snapshot, { namespace });
      for (const one of items) all.set(one.metadata.name, one);
      const running = items.filter(({ status }) => status?.completionTime === undefined);
      expect(running.length).toBeLessThanOrEqual(MAX_CONCURRENT);
      // Their Jobs end at once. That of one cluster fails.
      await Promise.all(
        running.map((one) => {
          const isGood = one.spec.clusterName !== 'c07';
          const [status, reason] = isGood ? (['True', 'Succeeded'] as const) : (['False', 'Failed'] as const);
          const time = timestamp(new Date(clock.now()));
          const said = { startTime: time, completionTime: time, conditions: [condition('Complete', status, reason)] };
          return say(kinds.snapshot, one, said);
        }),
      );
      return new Set(items.map(({ spec }) => spec.clusterName)).size === 20;
    });
    expect([...new Set([...all.values()].map(({ spec }) => spec.clusterName))].sort()).toEqual(clusters);

    // A change of the policy reaches all of them. Afterwards the operator sends no more requests.
    await client.patch(kinds.policy, { namespace, name: 'nightly' }, { spec: { suspend: true } });
    await until(async () => (await parts()).every(({ spec }) => spec.suspend === true));
    await until(async () => {
      const { status } = await policyOf();
      return status?.clusters?.backedUp === 19 && status.clusters.troubled[0]?.name === 'c07';
    });
    let before = -1;
    await until(async () => {
      const silent = operatorClient.requests === before;
      before = operatorClient.requests;
      if (!silent) await new Promise((wait) => setTimeout(wait, 1_000));
      return silent;
    });
    // The policy may be changed to one for a single cluster.
    const spec = { clusterSelector: null, maxConcurrent: null, clusterName: 'c00' };
    await client.patch(kinds.policy, { namespace, name: 'nightly' }, { spec });
    await until(async () => (await parts()).length === 0 && (await policyOf()).status?.clusters === undefined);
  } finally {
    stop.abort();
    await done;
    operatorClient.close();
  }
});
