import type { Log } from '../../base/log.ts';
import { ApiError, isConflict, namespaceEnds } from '../../kube/errors.ts';
import { othersTurn } from '../../kube/event-loop.ts';
import type { Key, KubeObject, Live } from '../../kube/objects.ts';
import { keyOf } from '../../kube/objects.ts';
import type { RuntimeMetrics } from './metrics.ts';
import { createQueue, type WorkQueue } from './queue.ts';
import { exponential } from './rate-limiter.ts';
import type { Cache, ControllerDefinition, Watch } from './runtime-types.ts';
import type { WallClock } from './wall-clock.ts';

export interface ControllerOptions {
  readonly definition: ControllerDefinition;
  readonly own: Cache<KubeObject>;
  readonly watched: readonly { readonly watch: Watch; readonly cache: Cache<KubeObject> }[];
  readonly clock: WallClock;
  readonly log: Log;
  readonly metrics: RuntimeMetrics;
}

export interface Controller {
  readonly name: string;
  readonly queue: WorkQueue;
  /**
   * Works until `stop` aborts, then resolves when every reconcile under way has ended. `cancel` is the signal that
   * reconciles see. The caches must be synced.
   */
  run(stop: AbortSignal, cancel: AbortSignal): Promise<void>;
}

const WORKERS = 4;
/**
 * A pod that starts or ends causes some ten changes, most of them within a few hundred milliseconds
 * (docs/internals/performance.md).
 */
const REST_MS = 100;

export function createController(options: ControllerOptions): Controller {
  const { definition, own, watched, clock, metrics } = options;
  const { name, workers = WORKERS, restMs = REST_MS } = definition;
  const log = options.log.with({ controller: name });
  const labels = { controller: name };
  const queue = createQueue({
    clock,
    limiter: exponential(),
    restMs,
    waited: (milliseconds) => metrics.queueSeconds.observe(labels, milliseconds / 1000),
  });

  /** By the wall clock. */
  const dueTimes = new Map<Key, number>();
  const wakeDue = (): void => {
    for (const [key, time] of dueTimes) if (time <= clock.now()) queue.add(key);
  };

  /** Numbers the reconciles, so that the log can tell two of the same object apart. */
  let reconciles = 0;
  const reconcile = async (key: Key, cancel: AbortSignal): Promise<void> => {
    const lookLog = log.with({ key, reconcile: ++reconciles });
    const began = clock.monotonic();
    metrics.reconcilesActive.inc(labels);
    try {
      const now = clock.now();
      dueTimes.delete(key);
      const result = await definition.reconcile(key, { log: lookLog, clock, now, signal: cancel });
      queue.forget(key);
      const again = result?.requeueAfterMs;
      if (again !== undefined) queue.addAfter(key, again);
      if (again !== undefined && definition.followsWallClock) dueTimes.set(key, now + again);
      metrics.reconciles.inc({ controller: name, result: again === undefined ? 'success' : 'requeue' });
    } catch (error) {
      metrics.reconciles.inc({ controller: name, result: 'error' });
      if (cancel.aborted) return;
      const retryAfterMs = error instanceof ApiError ? error.retryAfterMs : undefined;
      const failures = queue.failures(key) + 1;
      // Conflicts are normal with optimistic writes. So are refusals in a namespace that is being deleted. Any other
      // error may be worth a person's look.
      if (isConflict(error)) lookLog.info('reconcile met a conflict; trying again', { failures });
      else if (namespaceEnds(error)) lookLog.debug('the namespace is being deleted', { failures });
      else lookLog.error('reconcile failed; trying again', { failures, error, stack: stackOf(error) });
      queue.addRateLimited(key, retryAfterMs);
    } finally {
      metrics.reconcilesActive.dec(labels);
      metrics.reconcileSeconds.observe(labels, (clock.monotonic() - began) / 1000);
    }
  };

  const work = async (stop: AbortSignal, cancel: AbortSignal): Promise<void> => {
    for (;;) {
      const key = await queue.take();
      if (key === undefined) return;
      // A reconcile that makes no request would go on to the next without a turn for other work.
      await othersTurn();
      try {
        // A key that is still queued at the end is left to the next leader, which begins by looking at every object.
        if (!stop.aborted) await reconcile(key, cancel);
      } finally {
        queue.done(key);
      }
    }
  };

  /** A mapping that throws must not stop the cache that calls it. */
  const keysOf = (watch: Watch, object: Live | undefined): readonly Key[] => {
    if (object === undefined) return [];
    try {
      return watch.keys(object);
    } catch (error) {
      log.error('a watch could not name its keys', { resource: watch.kind.plural, object: keyOf(object), error });
      return [];
    }
  };

  const changed = (
    watch: Pick<Watch, 'kind' | 'changed'>,
    before: Live | undefined,
    after: Live | undefined,
  ): boolean => {
    if (before === undefined || after === undefined || watch.changed === undefined) return true;
    try {
      return watch.changed(before, after);
    } catch (error) {
      log.error('a watch could not compare', { resource: watch.kind.plural, object: keyOf(after), error });
      return true;
    }
  };

  const follow = (): (() => void)[] => {
    const ends = [
      own.subscribe((before, after) => {
        const object = after ?? before;
        if (object !== undefined && changed(definition, before, after)) queue.add(keyOf(object));
      }),
    ];
    for (const { watch, cache } of watched) {
      const add = (key: Key): void => (watch.waitMs === undefined ? queue.add(key) : queue.addAfter(key, watch.waitMs));
      ends.push(
        cache.subscribe((before, after) => {
          if (!changed(watch, before, after)) return;
          for (const key of keysOf(watch, before)) add(key);
          for (const key of keysOf(watch, after)) add(key);
        }),
      );
    }
    if (definition.followsWallClock && clock.everyMinute) ends.push(clock.everyMinute(wakeDue));
    return ends;
  };

  /**
   * Existing objects count as new: level-based, so that a new leader misses nothing. What people change meanwhile comes
   * first.
   */
  const queueAll = async (): Promise<void> => {
    for (const key of own.keys()) queue.addLast(key);
    for (const { watch, cache } of watched) {
      for (const object of cache.list()) {
        for (const key of keysOf(watch, object)) queue.addLast(key);
        await othersTurn();
      }
    }
  };

  return {
    name,
    queue,
    async run(stop, cancel) {
      const ends = follow();
      const end = (): void => queue.shutDown();
      stop.addEventListener('abort', end, { once: true });
      if (stop.aborted) end();
      log.info('controller started', { workers, objects: own.size });
      try {
        // Before any work begins: an object that many others belong to is then reconciled once.
        await queueAll();
        await Promise.all(Array.from({ length: workers }, () => work(stop, cancel)));
      } finally {
        for (const leave of ends) leave();
        stop.removeEventListener('abort', end);
      }
    },
  };
}

function stackOf(error: unknown): string | undefined {
  // An answer of the API server is explained by its message. Only a fault in the operator needs the place.
  return error instanceof Error && !('code' in error) ? error.stack : undefined;
}
