/**
 * The dependencies of controllers, for tests without an API server. A test gives the parts that it needs. The others
 * exist and do nothing: caches are empty, events are ignored, and the clock stands still.
 */

import { createLog } from '../../../src/base/log.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import type { Applier } from '../../../src/kube/apply.ts';
import type { EventRecorder, KubeClient } from '../../../src/kube/contract.ts';
import { UsersState } from '../../../src/operator/resources/clients/users-state.ts';
import type { Dependencies, Views } from '../../../src/operator/resources/dependencies.ts';
import { KeyCounts } from '../../../src/operator/resources/key-drops/key-counts.ts';
import { ArchivedChanges } from '../../../src/operator/resources/stores/archived-changes.ts';
import { TlsStates } from '../../../src/operator/resources/tls/tls-state.ts';
import type { Manager, ReconcileContext } from '../../../src/operator/runtime/runtime-types.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { now, settings, view } from './objects.ts';

/** Some of the functions of `T`, by their names. Each may accept and return less than the real one. */
type Some<T> = { readonly [K in keyof T]?: (...args: never[]) => unknown };

export interface Given extends Partial<Pick<Dependencies, 'clock' | 'settings' | 'users'>> {
  readonly client?: Some<KubeClient>;
  readonly applier?: Some<Applier>;
  readonly events?: Some<EventRecorder>;
  readonly manager?: Some<Manager>;
  /** The answers of all members, for every engine. */
  readonly engine?: Partial<Engine>;
  readonly certificates?: Some<TlsStates>;
  /** Each as `view` makes it, or only the parts that the test needs. */
  readonly views?: { readonly [V in keyof Views]?: object };
}

export function fakeDependencies(given: Given = {}): Dependencies {
  const { client = {}, applier = {}, events, manager, engine = {}, views, ...others } = given;
  const { clock = manualClock(now.getTime()) } = given;
  return {
    client,
    applier,
    events: { record: () => {}, ...events },
    manager: { enqueue: () => {}, ...manager },
    clock,
    settings,
    certificates: new TlsStates(),
    users: new UsersState(),
    changes: new ArchivedChanges(clock),
    keys: new KeyCounts(),
    manages: () => true,
    isReadable: () => true,
    engine: () => engine,
    views: { ...emptyViews(), ...views },
    workers: 1,
    clustersAtOnce: 3,
    settleMs: 10_000,
    ...others,
  } as unknown as Dependencies;
}

function emptyViews(): { readonly [V in keyof Views]: object } {
  return {
    clusters: view(),
    external: view(),
    clients: view(),
    stores: view(),
    snapshots: view(),
    policies: view(),
    fleets: view(),
    restores: view(),
    recoveries: view(),
    compactions: view(),
    compactionPolicies: view(),
    statefulSets: view(),
    services: view(),
    configMaps: view(),
    disruptionBudgets: view(),
    secrets: view(),
    credentials: view(),
    networkPolicies: view(),
    jobs: view(),
    pods: view(),
    disks: view(),
  };
}

/** The context that the runtime gives to a reconcile. */
export function contextOf({ clock }: Pick<Dependencies, 'clock'>): ReconcileContext {
  return { log: createLog({ level: 'error' }), clock, now: clock.now(), signal: new AbortController().signal };
}
