import type { FastifyPluginAsync } from 'fastify';
import { pause, systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { KubeClient, ListSelection } from '../../kube/contract.ts';
import { createElection, type Election } from '../../kube/leader-election.ts';
import type { KubeObject, Live, ResourceType } from '../../kube/objects.ts';
import { createReflector, type Reflector } from '../../kube/reflector.ts';
import { createCache, type FilledCache, severalIn } from './cache.ts';
import { type Controller, createController } from './controller.ts';
import { createMetrics } from './metrics.ts';
import type { CacheOptions, ControllerDefinition, LeaderOptions, Manager, Runnable } from './runtime-types.ts';
import type { WallClock } from './wall-clock.ts';
import { WatchedNamespaces } from './watched-namespaces.ts';

export interface ManagerOptions {
  readonly client: KubeClient;
  readonly log: Log;
  readonly clock?: WallClock;
  readonly random?: () => number;
  /** Without it this process always leads. */
  readonly leader?: LeaderOptions;
  /** Health and metrics listen here, `host:port`; not at all when absent. */
  readonly httpAddress?: string;
  /** Further routes at that address. */
  readonly routes?: FastifyPluginAsync | undefined;
  /** Called with the address of health and metrics. */
  readonly listening?: (url: string) => void;
  /**
   * What readers of `/readyz` should know about a process that is ready, such as that another operator acts instead.
   */
  readonly remarks?: () => readonly string[];
  /** How long reconciles under way may take to end after a stop, before their signal aborts. Default: 5 000 ms. */
  readonly graceMs?: number;
}

/** A manager, and the client with which controllers write: it refuses every write once this process may not lead. */
export interface StartedManager extends Manager {
  readonly client: KubeClient;
  readonly namespaces: WatchedNamespaces;
}

interface Reflected {
  readonly cache: FilledCache<KubeObject>;
  /** One for each namespace if several are selected. */
  readonly reflectors: readonly Reflector[];
  /** It is filled by namespaces, of which some may be unreadable. */
  readonly isSplit: boolean;
  readonly transform: unknown;
  running: boolean;
}

export function createManager(options: ManagerOptions): StartedManager {
  const { client, log, clock = systemClock, random = Math.random, graceMs = 5_000 } = options;
  const caches = new Map<string, Reflected>();
  const controllers = new Map<string, Controller>();
  const namespaces = new WatchedNamespaces(log);
  const metrics = createMetrics({
    queues: () => [...controllers.values()].map(({ name, queue }) => [name, queue.length] as const),
    caches: () => [...caches.values()].map(({ cache }) => [resourceOf(cache.type), cache.size] as const),
    requests: () => client.requests,
  });
  const runnables: { readonly name: string; readonly runnable: Runnable }[] = [];
  let leader: string | undefined;
  const waiting = (holder: string, until: Date): void => {
    if (holder === leader) return;
    leader = holder;
    log.info('standing by: another operator pod holds the Lease', {
      lease: `${options.leader?.namespace}/${options.leader?.name}`,
      holder,
      unlessRenewedUntil: until,
    });
  };
  const election: Election | undefined =
    options.leader && createElection({ ...options.leader, client, log, clock, random, waiting });
  let life: AbortSignal | undefined;
  let leading = false;
  const running: Promise<void>[] = [];
  const begin = (entry: Reflected): void => {
    if (life === undefined || entry.running) return;
    entry.running = true;
    for (const reflector of entry.reflectors) running.push(reflector.run(life));
  };

  const cache = <T extends KubeObject>(type: ResourceType<T>, wanted: CacheOptions<T> = {}): FilledCache<T> => {
    const selection: ListSelection = {
      namespace: wanted.namespace,
      labelSelector: wanted.labelSelector,
      fieldSelector: wanted.fieldSelector,
    };
    const id = JSON.stringify([type.group, type.version, type.plural, selection]);
    let entry = caches.get(id);
    if (entry === undefined) {
      const made = createCache(type, wanted);
      const resource = resourceOf(type);
      const notify = (event: string): void => metrics.reflector.inc({ resource, event });
      const common = { client, type, log, clock, random, notify };
      const several = severalIn(selection.namespace);
      const reflectors = several?.map((namespace) => {
        const sink = {
          ...made,
          replace: (all: readonly Live<T>[], rewound: boolean) => made.replace(all, rewound, namespace),
        };
        return createReflector({
          ...common,
          sink,
          selection: { ...selection, namespace },
          listed: namespaces.add(namespace),
        });
      }) ?? [createReflector({ ...common, sink: made, selection })];
      entry = {
        cache: made as unknown as FilledCache<KubeObject>,
        reflectors,
        isSplit: several !== undefined,
        transform: wanted.transform,
        running: false,
      };
      caches.set(id, entry);
      begin(entry);
    } else if (wanted.transform !== undefined && wanted.transform !== entry.transform) {
      throw new TypeError(`the cache of ${type.plural} is shared and already has another transform`);
    }
    const found = entry.cache as unknown as FilledCache<T>;
    found.addIndexes(wanted.indexes ?? {});
    return found;
  };

  const add = <T extends KubeObject>(definition: ControllerDefinition<T>): void => {
    if (controllers.has(definition.name)) throw new TypeError(`there is already a controller ${definition.name}`);
    const watched = (definition.watches ?? []).map((watch) => ({ watch, cache: cache(watch.kind, watch.selector) }));
    const own = cache(definition.kind, definition.selector) as unknown as FilledCache<KubeObject>;
    const general = definition as unknown as ControllerDefinition;
    controllers.set(definition.name, createController({ definition: general, own, watched, clock, log, metrics }));
  };

  const listUnfilled = () => [...caches.values()].filter(({ cache, isSplit }) => !cache.synced && !isSplit);
  const waitingFor = (): string[] => [
    ...listUnfilled().map(({ cache }) => `the cache of ${cache.type.plural}`),
    ...namespaces.awaited.map((namespace) => `the objects of namespace ${namespace}`),
  ];

  /** Resolves once every cache is filled, including those that are created meanwhile. */
  const synced = async (signal: AbortSignal): Promise<void> => {
    const aborted = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
    while (!signal.aborted && waitingFor().length > 0) {
      const changed = Promise.withResolvers<void>();
      const leave = namespaces.subscribe(changed.resolve);
      const lists = listUnfilled().flatMap(({ reflectors }) => reflectors.map((reflector) => reflector.synced));
      await Promise.race([...lists, changed.promise, aborted]);
      leave();
    }
  };

  const lead = async (signal: AbortSignal): Promise<void> => {
    await synced(signal);
    if (signal.aborted) return;
    leading = true;
    metrics.leader.set(1);
    const stop = new AbortController();
    const cancel = new AbortController();
    const ending = (): void => {
      stop.abort();
      // If leadership is lost, nothing more may be done. If the process stops, reconciles under way may end well.
      if (election !== undefined && !election.leading) cancel.abort();
      else void pause(clock, graceMs).then(() => cancel.abort());
    };
    signal.addEventListener('abort', ending, { once: true });
    // If one part fails, all of them end: half an operator is of no use.
    const guarded = async (name: string, work: Promise<void>): Promise<void> => {
      try {
        await work;
      } catch (error) {
        log.error('a part of the operator failed', { part: name, error });
        ending();
        throw error;
      }
    };
    const parts = [...controllers.values()].map((controller) =>
      guarded(controller.name, controller.run(stop.signal, cancel.signal)),
    );
    for (const { name, runnable } of runnables) parts.push(guarded(name, runnable(stop.signal)));
    try {
      const ended = await Promise.allSettled(parts);
      const error = ended.find((result) => result.status === 'rejected');
      if (error !== undefined) throw error.reason;
      if (parts.length === 0) await new Promise<void>((resolve) => once(signal, resolve));
    } finally {
      signal.removeEventListener('abort', ending);
      leading = false;
      metrics.leader.set(0);
    }
  };

  return {
    metrics: metrics.registry,
    get leading() {
      return leading;
    },
    client: election === undefined ? client : client.fenced(() => election.assertLeading()),
    namespaces,
    cache,
    add,
    run: (name, runnable) => void runnables.push({ name, runnable }),
    enqueue(controller, key, afterMs = 0) {
      const found = controllers.get(controller);
      if (found === undefined) throw new TypeError(`there is no controller ${controller}`);
      found.queue.addAfter(key, afterMs);
    },
    async start(signal) {
      if (life !== undefined) throw new TypeError('the manager was started already');
      const own = new AbortController();
      life = own.signal;
      const { httpAddress } = options;
      const http =
        httpAddress === undefined
          ? undefined
          : await (await import('./http.ts')).serveHttp({
              address: httpAddress,
              metrics: metrics.registry,
              waitingFor,
              remarks: options.remarks,
              routes: options.routes,
            });
      if (http !== undefined) options.listening?.(http.url);
      for (const entry of caches.values()) begin(entry);
      try {
        if (election === undefined) await lead(signal);
        else await election.run(signal, lead);
      } finally {
        own.abort();
        await Promise.all(running);
        await http?.close();
      }
    },
  };
}

function once(signal: AbortSignal, then: () => void): void {
  if (signal.aborted) then();
  else signal.addEventListener('abort', then, { once: true });
}

function resourceOf(type: ResourceType): string {
  return type.group === '' ? type.plural : `${type.plural}.${type.group}`;
}
