import { expect, test } from '@jest/globals';
import type { AnyCluster } from '../../../../src/api/cluster.ts';
import { createLog } from '../../../../src/base/log.ts';
import type { KubeClient } from '../../../../src/kube/contract.ts';
import type { KubeObject } from '../../../../src/kube/objects.ts';
import { twinOf } from '../../../../src/operator/clusters/external/twin.ts';
import { createViews, externalCluster } from '../../../../src/operator/resources/dependencies.ts';
import type { ExternalPolls } from '../../../../src/operator/resources/external-members/external-polls.ts';
import type { FilledCache } from '../../../../src/operator/runtime/cache.ts';
import { createManager } from '../../../../src/operator/runtime/manager.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { clusterOf } from '../../resources/objects.ts';

test('the twin of a cluster is found by its id, without a look at a thousand others', () => {
  const clock = manualClock();
  const manager = createManager({ client: {} as KubeClient, log: createLog({ level: 'error' }), clock });
  const views = createViews(manager, clock);
  const cache = manager.cache(externalCluster) as unknown as FilledCache<KubeObject>;
  const external = { external: { endpoints: ['http://etcd.example:2379'] } };
  const put = (name: string, clusterId: string, creationTimestamp: string) =>
    cache.upsert(clusterOf(name, external, { clusterId }, { creationTimestamp }));
  put('first', 'cafe', '2026-11-21T00:00:00Z');
  put('second', 'cafe', '2026-11-22T00:00:00Z');
  for (let n = 0; n < 1_000; n++) put(`other-${n}`, `${n}`, '2026-11-20T00:00:00Z');

  let looks = 0;
  const heard = () => {
    looks++;
    return [];
  };
  const list = (): never => {
    throw new Error('all clusters are looked at');
  };
  for (const view of [views.clusters, views.external]) Object.assign(view.cache, { list });
  const twin = (name: string) => {
    const cluster = views.external.cache.get(`default/${name}`)!;
    return twinOf(
      { views, external: { heard } as unknown as ExternalPolls },
      cluster,
      (cluster as AnyCluster).status?.clusterId,
    );
  };
  expect(twin('second')).toEqual({ name: 'default/first', isCertain: false });
  expect(looks).toBe(2);
  expect(twin('first')).toBeUndefined();
  expect(twin('other-7')).toBeUndefined();
});
