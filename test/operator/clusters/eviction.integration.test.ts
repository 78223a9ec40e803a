/** A2: an update takes a member only if its budget allows it, with a real API server and controller-manager. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { ApiError } from '../../../src/kube/errors.ts';
import { podDisruptionBudgets, pods } from '../../../src/kube/kinds.ts';
import { evictMember } from '../../../src/operator/clusters/managed/evict-member.ts';
import { until } from '../../setup/until.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('eviction');
});
afterAll(() => server?.stop());

const names = ['c-0', 'c-1', 'c-2'];
const untilAllowed = (ground: Ground, allowed: number) =>
  ground.until(podDisruptionBudgets, 'c', (one) => {
    const { disruptionsAllowed, currentHealthy } = (one?.status ?? {}) as Record<string, number>;
    return disruptionsAllowed === allowed && currentHealthy === 3;
  });

async function start(ground: Ground) {
  await ground.create(kinds.cluster, 'c', small);
  const cluster = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  await untilAllowed(ground, 1);
  const evict = async (name: string, client = ground.client) => {
    const budget = await ground.get(podDisruptionBudgets, 'c');
    const deps = {
      ...fakeDependencies({ views: { disruptionBudgets: { get: () => budget } } }),
      client,
      clock: ground.clock,
    };
    return evictMember(deps, cluster, (await ground.get(pods, name))!.metadata, new AbortController().signal);
  };
  return evict;
}

test.concurrent('an update evicts each member, so the API server weighs it against a drain', () =>
  server.on('update', async (ground) => {
    const { client, namespace } = ground;
    await start(ground);
    const stop = new AbortController();
    const { resourceVersion } = await client.list(pods, { namespace });
    await client.patch(
      kinds.cluster,
      { namespace, name: 'c' },
      { metadata: { annotations: { 'raftsman.dev/restart': '1' } } },
    );
    const evicted = new Map<string, boolean>();
    for await (const event of client.watch(pods, { namespace, resourceVersion, signal: stop.signal })) {
      if (event.type !== 'DELETED') continue;
      const { metadata, status } = event.object;
      evicted.set(
        metadata.name,
        status?.conditions?.some(({ reason }) => reason === 'EvictionByEvictionAPI') === true ||
          evicted.has(metadata.name),
      );
      if (evicted.size === 3) break;
    }
    stop.abort();
    expect(Object.fromEntries(evicted)).toEqual({ 'c-0': true, 'c-1': true, 'c-2': true });
  }));

test.concurrent('of several that ask at the same moment, one gets a member', () =>
  server.on('together', async (ground) => {
    const evict = await start(ground);
    const answers = await Promise.all(names.map((name) => evict(name)));
    expect(answers.map((one) => (typeof one === 'string' ? one : 'waits')).sort()).toEqual(['done', 'waits', 'waits']);
  }));

test.concurrent('where no eviction can succeed, the pod is to be deleted', () =>
  server.on('fallback', async (ground) => {
    const { client, namespace, clock } = ground;
    const evict = await start(ground);
    await ground.stopOperator();
    // A role without the right, a webhook, and a ValidatingAdmissionPolicy.
    for (const status of [403, 400, 422]) {
      const refusing = { ...client, create: () => Promise.reject(new ApiError('POST', status, {})) };
      expect(await evict('c-1', refusing)).toBe('delete');
    }

    const own = { namespace, name: 'c' };
    const { selector } = (await client.get(podDisruptionBudgets, own)).spec as { selector: object };
    const metadata = { namespace, name: 'theirs' };
    await client.create(podDisruptionBudgets, {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata,
      spec: { selector, maxUnavailable: 1 },
    });
    expect(await evict('c-1')).toBe('delete');
    await client.delete(podDisruptionBudgets, metadata);

    // As with a pod that never gets ready.
    await client.patch(podDisruptionBudgets, own, { spec: { maxUnavailable: null, minAvailable: 3 } });
    await untilAllowed(ground, 0);
    clock.aheadMs = 60_000;
    expect(await evict('c-1')).toBe('delete');

    clock.aheadMs = 0;
    await client.patch(podDisruptionBudgets, own, { spec: { maxUnavailable: 0, minAvailable: null } });
    await until('to delete', async () => (await evict('c-1')) === 'delete');
  }));
