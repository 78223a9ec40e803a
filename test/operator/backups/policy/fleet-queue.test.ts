/**
 * One policy for many clusters, with a limit for snapshots at the same time. The controllers use a clock that the test
 * moves.
 */

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../../src/api/policy.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { createLog } from '../../../../src/base/log.ts';
import type { KubeClient } from '../../../../src/kube/contract.ts';
import { type KubeObject, keyOf, type Live, type ResourceType } from '../../../../src/kube/objects.ts';
import { fleetPolicyController } from '../../../../src/operator/backups/policy/fleet-controller.ts';
import { snapshotPolicyController } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { createViews, type Dependencies } from '../../../../src/operator/resources/dependencies.ts';
import { KeyCounts } from '../../../../src/operator/resources/key-drops/key-counts.ts';
import type { FilledCache } from '../../../../src/operator/runtime/cache.ts';
import { createController } from '../../../../src/operator/runtime/controller.ts';
import { createManager } from '../../../../src/operator/runtime/manager.ts';
import { createMetrics } from '../../../../src/operator/runtime/metrics.ts';
import type { ControllerDefinition } from '../../../../src/operator/runtime/runtime-types.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { clusterOf, condition, formedStatus, policyOf, storeOf } from '../../resources/objects.ts';

const minuteMs = 60_000;
/** The duration of each snapshot. */
const takesMs = 10_000;

/** The controllers of policies with caches that contain every write at once. Each snapshot succeeds after a while. */
function operator(clusters: number, fleetSpec: object) {
  const clock = manualClock(Date.parse('2026-11-22T02:14:00Z'));
  const log = createLog({ level: 'error' });
  const manager = createManager({ client: {} as KubeClient, log, clock });
  const views = createViews(manager, clock);
  const cacheOf = (type: ResourceType) => manager.cache(type) as unknown as FilledCache<KubeObject>;
  let version = 1_000;
  const put = <T extends KubeObject>(type: ResourceType, object: T): Live<T> => {
    const key = keyOf(object);
    const { uid = `uid-of-${key}`, creationTimestamp = timestamp(new Date(clock.now())) } = object.metadata;
    const metadata = { ...object.metadata, uid, creationTimestamp, resourceVersion: `${++version}` };
    const live = { ...object, metadata } as Live<T>;
    cacheOf(type).upsert(live);
    return live;
  };
  let running = 0;
  let most = 0;
  let taken = 0;
  const take = (type: ResourceType, snapshot: Live<RaftSnapshot>): void => {
    most = Math.max(most, ++running);
    const startTime = timestamp(new Date(clock.now()));
    const begun = put(type, { ...snapshot, status: { startTime } });
    clock.after(takesMs, () => {
      running--;
      taken++;
      const completionTime = timestamp(new Date(clock.now()));
      const conditions = [condition('Complete', 'True', 'Succeeded')];
      put(type, { ...begun, status: { startTime, completionTime, conditions } });
    });
  };
  let compared = 0;
  const client = {
    aheadMs: 0,
    create: async (type: ResourceType, object: KubeObject) => {
      const made = put(type, object);
      if (type.kind === 'RaftSnapshot') clock.after(10, () => take(type, made as Live<RaftSnapshot>));
      return made;
    },
    replace: async (type: ResourceType, object: KubeObject) => put(type, object),
    delete: async () => true,
  } as unknown as KubeClient;
  const deps = {
    client,
    applier: {
      apply: async () => {
        compared++;
        return false;
      },
    },
    events: { record: () => {} },
    clock,
    views,
    workers: 4,
    keys: new KeyCounts(),
    changes: { inStores: () => [] },
  } as unknown as Dependencies;

  const labels = { team: 'shop' };
  for (let n = 0; n < clusters; n++)
    put(views.clusters.cache.type, clusterOf(`c-${n}`, {}, formedStatus, { labels, uid: `c-${n}` }));
  put(views.stores.cache.type, storeOf());
  const fleet = policyOf(
    { clusterName: undefined, clusterSelector: { matchLabels: labels }, ...fleetSpec },
    undefined,
    {
      creationTimestamp: timestamp(new Date(clock.now())),
    },
  );
  put(views.policies.cache.type, fleet);
  const stop = new AbortController();
  const metrics = createMetrics({ queues: () => [], caches: () => [], requests: () => 0 });
  const run = (definition: ControllerDefinition): void => {
    const watched = (definition.watches ?? []).map((watch) => ({
      watch,
      cache: manager.cache(watch.kind, watch.selector),
    }));
    const own = cacheOf(definition.kind);
    void createController({ definition, own, watched, clock, log, metrics }).run(stop.signal, stop.signal);
  };
  run(snapshotPolicyController(deps) as unknown as ControllerDefinition);
  run(fleetPolicyController(deps) as unknown as ControllerDefinition);
  return {
    clock,
    parts: (): readonly Live<RaftSnapshotPolicy>[] => views.policies.cache.list(),
    get most() {
      return most;
    },
    get taken() {
      return taken;
    },
    get compared() {
      return compared;
    },
    stop: () => stop.abort(),
  };
}

/** With this clock no work pauses for the event loop, so all is done before the test's clock moves. */
beforeAll(() => {
  jest.spyOn(performance, 'now').mockReturnValue(0);
});
afterAll(() => {
  jest.restoreAllMocks();
});

test('a free place is used at once: a hundred snapshots take little longer than ten places need', async () => {
  const [clusters, places] = [100, 10];
  const run = operator(clusters, { schedule: '@yearly', maxConcurrent: places });
  const needed = (clusters / places) * takesMs;
  await run.clock.advance(1.1 * needed);
  run.stop();
  expect(run.taken).toBe(clusters);
  expect(run.most).toBe(places);
});

test('a policy that waits for its turn reports it, and when its next snapshot is due', async () => {
  const run = operator(3, { schedule: '*/15 * * * *', maxConcurrent: 1 });
  // The first snapshots end before the scheduled time.
  await run.clock.advance(minuteMs + 5_000);
  const said = run.parts().map(({ status }) => findCondition(status?.conditions, 'Ready')?.reason);
  run.stop();
  expect(said.sort()).toEqual(['Scheduled', 'WaitingForOthers', 'WaitingForOthers']);
  for (const { status } of run.parts()) expect(status?.nextScheduleTime).toBe('2026-11-22T02:30:00Z');
});

test('a change in the status of one policy does not lead to a comparison of the others', async () => {
  const run = operator(50, { schedule: '15 2 * * *' });
  await run.clock.advance(minuteMs / 2);
  const before = run.compared;
  expect(before).toBe(50);
  await run.clock.advance(2 * minuteMs);
  run.stop();
  // The first snapshot of each cluster, and a scheduled one.
  expect(run.taken).toBe(2 * 50);
  expect(run.compared).toBe(before);
});
