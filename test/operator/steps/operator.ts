/** The operator's controllers of archives, with an API server in memory. They end at a given write. */
import type { ExternalCluster } from '../../../src/api/cluster.ts';
import { createLog } from '../../../src/base/log.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import { createApplier } from '../../../src/kube/apply.ts';
import type { EventRecorder } from '../../../src/kube/contract.ts';
import type { KubeObject, Live, ResourceType } from '../../../src/kube/objects.ts';
import { fleetPolicyController } from '../../../src/operator/backups/policy/fleet-controller.ts';
import { snapshotPolicyController } from '../../../src/operator/backups/policy/snapshot-policy.ts';
import { snapshotController } from '../../../src/operator/backups/snapshot/snapshot-controller.ts';
import { createViews, type Dependencies } from '../../../src/operator/resources/dependencies.ts';
import { type Polled, recoveryController } from '../../../src/operator/restores/recovery/recovery-controller.ts';
import { restoreController } from '../../../src/operator/restores/restore-controller.ts';
import { createCache, type FilledCache } from '../../../src/operator/runtime/cache.ts';
import { type Controller, createController } from '../../../src/operator/runtime/controller.ts';
import { createMetrics } from '../../../src/operator/runtime/metrics.ts';
import type { CacheOptions, ControllerDefinition, Manager } from '../../../src/operator/runtime/runtime-types.ts';
import type { ManualClock } from '../../base/manual-clock.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';
import { settings } from '../resources/objects.ts';
import type { ApiServer } from './api-server.ts';

/** The delay of its caches. */
const LAG_MS = 30;

export interface OperatorOptions {
  readonly server: ApiServer;
  readonly clock: ManualClock;
  readonly engine: Partial<Engine>;
  /** The operator's own namespace. */
  readonly operatorNamespace?: string | undefined;
  /** The operator ends after so many writes, before the next one reaches the server. */
  readonly writes?: number | undefined;
  readonly ended?: () => void;
  readonly events?: Pick<EventRecorder, 'record'>;
  /** What the controller of clusters would know of the members. Recoveries run only with it. */
  readonly polled?: Polled | undefined;
}

export class Operator {
  /** The names of its writes, in order. */
  readonly writes: string[] = [];
  /** The names of its refused writes. */
  readonly refused: string[] = [];
  readonly #stop = new AbortController();
  readonly #ends: (() => void)[] = [];

  constructor(options: OperatorOptions) {
    const { server, clock, engine, operatorNamespace, writes = Number.POSITIVE_INFINITY, ended = () => {} } = options;
    const { events, polled } = options;
    const { signal } = this.#stop;
    const log = createLog({ write: () => {} });
    const caches = new Map<string, FilledCache<KubeObject>>();
    const controllers = new Map<string, Controller>();
    const metrics = createMetrics({ queues: () => [], caches: () => [], requests: () => 0 });

    const cache = <T extends KubeObject>(type: ResourceType<T>, wanted: CacheOptions<T> = {}): FilledCache<T> => {
      const id = `${type.plural} ${wanted.labelSelector}`;
      const known = caches.get(id) as unknown as FilledCache<T> | undefined;
      known?.addIndexes(wanted.indexes ?? {});
      if (known) return known;
      const made = createCache(type, wanted);
      caches.set(id, made as unknown as FilledCache<KubeObject>);
      const [label = '', value] = wanted.labelSelector?.split('=') ?? [];
      const isIn = (object: Live | undefined): object is Live<T> =>
        object?.kind === type.kind && (value === undefined || object.metadata.labels?.[label] === value);
      made.replace(server.all(type.kind).filter(isIn), false);
      const leave = server.subscribe((before, after) => {
        if (isIn(after)) clock.after(LAG_MS, () => made.upsert(after));
        else if (isIn(before)) clock.after(LAG_MS, () => made.remove({ ...before, metadata: { ...before.metadata } }));
      });
      this.#ends.push(leave);
      return made;
    };
    const manager: Pick<Manager, 'cache' | 'enqueue'> = {
      cache,
      enqueue: (name, key, afterMs = 0) => controllers.get(name)?.queue.addAfter(key, afterMs),
    };
    const isAlive = () => {
      if (signal.aborted) throw new Error('the operator has ended');
    };
    const write = <T>(what: string, act: () => T): T => {
      isAlive();
      if (this.writes.length === writes) {
        this.end();
        ended();
      }
      isAlive();
      try {
        const answer = act();
        this.writes.push(what);
        return answer;
      } catch (error) {
        // Nothing changed, so it does not count as a write.
        this.refused.push(what);
        throw error;
      }
    };
    const client = server.client(write, isAlive);
    const deps: Dependencies = {
      ...fakeDependencies({ clock, engine, events, settings: { ...settings, operatorNamespace } as never }),
      client,
      applier: createApplier(client),
      manager: manager as Manager,
      views: createViews(manager as Manager, clock),
      fetchProgress: async () => '{"phase":"Saving","bytes":1}',
      external: { urls: ({ spec }: ExternalCluster) => spec.external.endpoints } as unknown as Dependencies['external'],
    };
    const add = <T extends KubeObject>(definition: ControllerDefinition<T>): void => {
      const watched = (definition.watches ?? []).map((watch) => ({ watch, cache: cache(watch.kind, watch.selector) }));
      const own = cache(definition.kind, definition.selector) as unknown as FilledCache<KubeObject>;
      const general = definition as unknown as ControllerDefinition;
      controllers.set(definition.name, createController({ definition: general, own, watched, clock, log, metrics }));
    };
    const snapshots = snapshotController(deps, () => {});
    const restores = restoreController(deps);
    add(snapshots.definition);
    add(snapshotPolicyController(deps));
    add(fleetPolicyController(deps));
    add(restores.definition);
    this.#ends.push(snapshots.close, restores.close);
    if (polled) {
      const recoveries = recoveryController(deps, polled);
      add(recoveries.definition);
      this.#ends.push(recoveries.close);
    }
    for (const controller of controllers.values()) void controller.run(signal, signal);
  }

  end(): void {
    this.#stop.abort();
    for (const end of this.#ends.splice(0)) end();
  }
}
