/** An operator's caches, filled by hand, and the metrics that it serves. */

import { Registry } from '@prometheus-io/client';
import { createLog } from '../../../../src/base/log.ts';
import type { KubeClient } from '../../../../src/kube/contract.ts';
import type { KubeObject, Live } from '../../../../src/kube/objects.ts';
import { statusesIn } from '../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { createViews } from '../../../../src/operator/resources/dependencies.ts';
import { ArchivedChanges } from '../../../../src/operator/resources/stores/archived-changes.ts';
import type { FilledCache } from '../../../../src/operator/runtime/cache.ts';
import { createManager } from '../../../../src/operator/runtime/manager.ts';
import { registerMetrics } from '../../../../src/operator/start/metrics/metrics.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { now, viewsOf } from '../../resources/objects.ts';

export interface Caches {
  put(...objects: readonly Live<KubeObject>[]): void;
  remove(object: Live<KubeObject>): void;
  /** Whether the operator leads. */
  acts: boolean;
  /** Fields that members add to their usual answer. */
  answer: object;
  /** The served values by series, as `name{label="value"}`. */
  scrape(): Promise<Map<string, number>>;
  readonly registry: Registry;
  readonly changes: ArchivedChanges;
  readonly clock: ReturnType<typeof manualClock>;
}

export function filledCaches(): Caches {
  const clock = manualClock(now.getTime());
  const manager = createManager({ client: {} as KubeClient, log: createLog({ level: 'error' }), clock });
  const views = createViews(manager, clock);
  const byKind = new Map(
    [
      // The caches of whole objects behind the views.
      { cache: manager.cache(views.clusters.cache.type) },
      { cache: manager.cache(views.policies.cache.type) },
      views.stores,
      views.snapshots,
      views.restores,
      views.compactions,
      views.compactionPolicies,
    ].map(({ cache }) => [cache.type.kind, cache as unknown as FilledCache<KubeObject>]),
  );
  const registry = new Registry();
  const caches: Caches = {
    put: (...objects) => {
      for (const object of objects) byKind.get(object.kind)!.upsert(object);
    },
    remove: (object) => byKind.get(object.kind)!.remove(object),
    acts: true,
    answer: { sizeBytes: 20, sizeInUseBytes: 10, quotaBytes: 100 },
    scrape: async () => seriesOf(await registry.metrics()),
    registry,
    changes: new ArchivedChanges(clock),
    clock,
  };
  const members = (cluster: string) => statusesIn(viewsOf(cluster.split('/')[1]!, 0, 3, caches.answer));
  registerMetrics(registry, {
    views,
    acts: () => caches.acts,
    members,
    archived: (key) => caches.changes.inStores(key),
    clock,
  });
  return caches;
}

/** The labels keep the order in which they are served. */
export function seriesOf(text: string): Map<string, number> {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const at = line.lastIndexOf(' ');
      return [line.slice(0, at), Number(line.slice(at + 1))];
    }),
  );
}
