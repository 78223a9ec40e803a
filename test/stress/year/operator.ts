/** Carries out the operator's real plans for stores, the policy and the cluster's status. */

import { setCondition } from '../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { takeInventory } from '../../../src/archives/stores/namespace-contents.ts';
import type { KnownArchive } from '../../../src/archives/stores/survey-archives.ts';
import { HOUR_MS, MINUTE_MS } from '../../../src/base/time-units.ts';
import { planPolicy } from '../../../src/operator/backups/policy/policy-plan.ts';
import {
  needsSpaceInStore,
  snapshotObstacle,
  snapshotRuns,
} from '../../../src/operator/backups/policy/snapshot-policy.ts';
import { listExpected, planMarks, type Sightings } from '../../../src/operator/backups/store/archive-marks.ts';
import { planRewind } from '../../../src/operator/backups/store/rewind-plan.ts';
import { backedUp, findDueTime, lastSnapshot } from '../../../src/operator/resources/backups/cluster-backups.ts';
import { COPIED_BY, POLICY } from '../../../src/operator/resources/labels.ts';
import { readySince, storeFor } from '../../../src/operator/resources/stores/store-readiness.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { findContradiction } from '../../operator/health/screens.ts';
import { patched } from '../../operator/resources/backups.ts';
import { condition, formedStatus, namespace } from '../../operator/resources/objects.ts';
import { createRecord, deleteRecord, expireRecord, keepLedgers } from './jobs.ts';
import { checkNotEarly, tryStoreKeys } from './key-trials.ts';
import { checkExpiry } from './lost-data.ts';
import type { ModelStore } from './model-store.ts';
import type { State } from './state.ts';

export async function checkStore(state: State, store: ModelStore): Promise<void> {
  const reason = store.isAway ? 'Unreachable' : store.hasRoom(1) ? 'Reachable' : 'Full';
  const ready = { type: 'Ready', status: reason === 'Reachable' ? 'True' : 'False', reason, message: reason } as const;
  const conditions = [...setCondition(store.resource.status?.conditions, ready, state.date)];
  store.resource = { ...store.resource, status: { ...store.resource.status, conditions } };
  if (ready.status === 'False') return;
  keepLedgers(state);
  const listOwn = () => state.snapshots.filter(({ spec }) => spec.storeName === store.name);
  const expected = listExpected(listOwn());
  const recent = { store: store.resource.metadata.uid, since: new Date(store.resource.status!.records!.since) };
  const { presence, contents } = await takeInventory(store.open(), { namespace, expected, recent });
  const sightings = { keys: expected.map(({ key }) => key), presence };
  settleRewind(state, store, sightings, contents?.recent ?? []);
  for (const { snapshot, status, event } of planMarks(store.resource, listOwn(), sightings, state.date)) {
    state.records.set(snapshot.metadata.name, { ...snapshot, status });
    state.tell(`${snapshot.metadata.name}: ${event?.reason}`);
  }
  if (state.replacesKeys) await tryStoreKeys(state, store);
  store.unseen.archives = false;
}

function settleRewind(state: State, store: ModelStore, sightings: Sightings, recent: readonly KnownArchive[]): void {
  const { resource } = store;
  const { snapshots, policy, watchedSince } = state;
  const around = { snapshots, policies: [policy], watchedSince, earlier: [], account: undefined };
  const plan = planRewind({ ...around, store: resource, ledger: resource.status!.records!, sightings, recent });
  for (const one of plan.returned) {
    createRecord(state, one);
    state.tell(`${one.metadata.name} gets its record back`);
  }
  for (const { metadata } of plan.dropped) deleteRecord(state, metadata.name);
  store.resource = { ...resource, status: { ...resource.status, records: plan.ledger } };
  store.comparedUntil = state.time;
}

function observeCluster({ cluster, isAsleep, clusterId, restores }: State): State['cluster'] {
  const conditions = ['Ready', 'Available'].map((type) => condition(type, 'True', 'MembersReady'));
  return {
    ...cluster,
    spec: { ...cluster.spec, replicas: isAsleep ? 0 : 3 },
    status: { ...formedStatus, clusterId, conditions, ...(restores > 0 && { lineage: restores }) },
  };
}

/** Returns when the policy is due again. */
export function reconcilePolicy(state: State): number {
  const { policy, snapshots, home, far, now } = state;
  const labelled = (label: string) => snapshots.filter((one) => one.metadata.labels?.[label] === policy.metadata.name);
  const runs = labelled(POLICY);
  const obstacle = snapshotObstacle(policy, observeCluster(state), home.resource);
  const [found, since] = [storeFor('write', far.resource, far.resource.metadata), readySince(far.resource)];
  const observed = {
    policy,
    runs,
    obstacle,
    ofCluster: snapshots,
    copies: {
      made: labelled(COPIED_BY),
      obstacles: new Map(found.reason ? [[far.name, found]] : []),
      readySince: new Map(since ? [[far.name, since]] : []),
    },
    needed: new Set(snapshots.flatMap(({ spec, status }) => (status?.completionTime ? [] : (spec.copyOf ?? [])))),
    full: needsSpaceInStore(policy, home.resource, runs, obstacle),
    restoredClusterId: state.restores > 0 && !state.isAsleep ? state.clusterId : undefined,
  };
  const { actions, requeueAfterMs = Number.POSITIVE_INFINITY } = planPolicy(snapshotRuns, observed, state.date);
  for (const action of actions) {
    if (action.kind === 'delete') checkExpiry(state, action.name);
    if (action.kind === 'delete' && !observed.full) checkNotEarly(state, action.name);
    if (action.kind === 'create' || action.kind === 'copy') createRecord(state, action.run as unknown as RaftSnapshot);
    else if (action.kind === 'delete') expireRecord(state, action.name);
    else if (action.kind === 'patch')
      state.records.set(action.name, patched(state.records.get(action.name)!, action.patch));
    else if (action.kind === 'status') state.policy = { ...policy, status: action.status };
  }
  // A plan asks for a look every ten minutes, which would make a year slow. Longer pauses end a little late instead.
  if (requeueAfterMs < 10 * MINUTE_MS) return now + Math.ceil(requeueAfterMs / 1000) * 1000;
  const { nextScheduleTime = '', consecutiveFailures } = state.policy.status ?? {};
  const next = Date.parse(nextScheduleTime) || Number.POSITIVE_INFINITY;
  return consecutiveFailures && !obstacle ? Math.min(next, now + 3 * HOUR_MS) : next;
}

/** What HEALTH, the plugin and the web UI show. */
export function show(state: State) {
  const { snapshots, clusterId, date } = state;
  const [cluster, policies] = [observeCluster(state), [state.policy]];
  const observed = { cluster, policies, snapshots };
  const status = {
    ...cluster.status,
    conditions: [...setCondition(cluster.status?.conditions, backedUp(observed, clusterId, date)!, date)],
    lastSnapshot: lastSnapshot(observed, clusterId),
    snapshotDueTime: findDueTime(observed, clusterId),
  };
  const stores = state.stores.map(({ resource }) => resource);
  const seen = [{ ...cluster, status }, { runs: snapshots, policies, stores }, state.now] as const;
  return { ...clusterDetails(...seen), status, findContradiction: () => findContradiction(...seen) };
}
