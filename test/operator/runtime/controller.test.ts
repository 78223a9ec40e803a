import { describe, expect, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { ApiError } from '../../../src/kube/errors.ts';
import { type ConfigMap, configMaps, type Secret, secrets } from '../../../src/kube/kinds.ts';
import type { KubeObject, Live } from '../../../src/kube/objects.ts';
import { createCache } from '../../../src/operator/runtime/cache.ts';
import { createController } from '../../../src/operator/runtime/controller.ts';
import { createMetrics } from '../../../src/operator/runtime/metrics.ts';
import type { Cache, ControllerDefinition, Watch } from '../../../src/operator/runtime/runtime-types.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { namespaceIsTerminating } from '../../kube/terminating.ts';
import { countTurns } from './turns.ts';

/** The pause between two reconciles of one key that changes ask for. */
const restMs = 100;

const meta = (name: string, version: number) => ({
  name,
  namespace: 'ns',
  uid: name,
  resourceVersion: `${version}`,
  creationTimestamp: '2030-01-01T00:00:00Z',
});
const configMap = (name: string, version = 1): Live<ConfigMap> => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: meta(name, version),
});
const secret = (name: string, owner: string, version = 1): Live<Secret> => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { ...meta(name, version), labels: { owner } },
});

function setUp(definition: Partial<ControllerDefinition<ConfigMap>>, watch?: Partial<Watch<Secret>>) {
  const ticks = new Set<() => void>();
  const clock = Object.assign(manualClock(), {
    ticks,
    everyMinute(tick: () => void) {
      ticks.add(tick);
      return () => ticks.delete(tick);
    },
  });
  const own = createCache(configMaps);
  const others = createCache(secrets);
  const lines: string[] = [];
  const metrics = createMetrics({ queues: () => [], caches: () => [], requests: () => 0 });
  const calls: string[] = [];
  const full: ControllerDefinition<ConfigMap> = {
    name: 'test',
    kind: configMaps,
    async reconcile(key) {
      calls.push(key);
      return {};
    },
    ...definition,
  };
  const watched: Watch<Secret> = {
    kind: secrets,
    keys: (object) => [`ns/${object.metadata.labels?.['owner']}`],
    ...watch,
  };
  const controller = createController({
    definition: full as unknown as ControllerDefinition,
    own: own as unknown as Cache<KubeObject>,
    watched: [{ watch: watched, cache: others as unknown as Cache<KubeObject> }],
    clock,
    log: createLog({ write: (line) => lines.push(line) }),
    metrics,
  });
  const stop = new AbortController();
  const cancel = new AbortController();
  let ended = false;
  return {
    clock,
    own,
    others,
    lines,
    calls,
    metrics,
    stop,
    cancel,
    run() {
      void controller.run(stop.signal, cancel.signal).then(() => {
        ended = true;
      });
    },
    ended: () => ended,
  };
}

describe('controller', () => {
  test('after the clock was set, the next minute wakes what is due by it, and nothing else', async () => {
    const { clock, own, calls, run, stop } = setUp({
      followsWallClock: true,
      async reconcile(key): Promise<{ requeueAfterMs: number }> {
        calls.push(key);
        return { requeueAfterMs: key === 'ns/soon' ? 300_000 : 600_000 };
      },
    });
    await own.replace([configMap('soon'), configMap('later')], false);
    run();
    await clock.advance(1_000);
    clock.setWall(clock.now() + 400_000);
    for (let minutes = 0; minutes < 2; minutes++) {
      for (const tick of clock.ticks) tick();
      await clock.advance(60_000);
    }
    expect(calls).toEqual(['ns/soon', 'ns/later', 'ns/soon']);
    stop.abort();
    await clock.advance(0);
    expect(clock.ticks.size).toBe(0);
  });

  test('begins with every existing object, and each change queues its key', async () => {
    const t = setUp({});
    t.own.replace([configMap('a'), configMap('b')], false);
    t.run();
    await t.clock.advance(0);
    expect(t.calls).toEqual(['ns/a', 'ns/b']);
    await t.clock.advance(restMs);
    t.own.upsert(configMap('b', 2));
    t.own.remove(configMap('a', 3));
    await t.clock.advance(0);
    expect(t.calls.slice(2)).toEqual(['ns/b', 'ns/a']);
  });

  test('a change does not wait for the existing objects that were queued at the start', async () => {
    const t = setUp({ workers: 1 });
    t.own.replace(
      ['a', 'b', 'c', 'd'].map((name) => configMap(name)),
      false,
    );
    t.run();
    t.own.upsert(configMap('d', 2));
    await t.clock.advance(0);
    expect(t.calls).toEqual(['ns/d', 'ns/a', 'ns/b', 'ns/c']);
  });

  test('a watched object queues its owner; after a change of owners both are queued', async () => {
    const t = setUp({});
    t.run();
    t.others.upsert(secret('s', 'first'));
    await t.clock.advance(restMs);
    t.others.upsert(secret('s', 'second', 2));
    await t.clock.advance(0);
    expect(t.calls).toEqual(['ns/first', 'ns/first', 'ns/second']);
  });

  test('a burst of changes leads to one reconcile at once, and one more after the pause', async () => {
    const t = setUp({});
    t.run();
    for (let version = 1; version <= 10; version++) {
      t.own.upsert(configMap('a', version));
      await t.clock.advance(5);
    }
    expect(t.calls).toEqual(['ns/a']);
    await t.clock.advance(restMs);
    expect(t.calls).toEqual(['ns/a', 'ns/a']);
  });

  test('changes of a watch that may wait are reconciled together', async () => {
    const t = setUp({}, { waitMs: 1_000 });
    t.run();
    for (let version = 1; version <= 20; version++) {
      t.others.upsert(secret('s', 'a', version));
      await t.clock.advance(90);
    }
    expect(t.calls).toEqual(['ns/a']);
    await t.clock.advance(1_000);
    expect(t.calls).toEqual(['ns/a', 'ns/a']);
  });

  test('a change that the watch ignores queues no key', async () => {
    const t = setUp({}, { changed: () => false });
    t.others.upsert(secret('s', 'a'));
    t.run();
    await t.clock.advance(restMs);
    t.others.upsert(secret('s', 'a', 2));
    await t.clock.advance(0);
    expect(t.calls).toEqual(['ns/a']);
  });

  test('nor does one that the controller ignores of its own kind; a new and a deleted object always do', async () => {
    const t = setUp({ changed: () => false });
    t.run();
    t.own.upsert(configMap('a'));
    await t.clock.advance(restMs);
    t.own.upsert(configMap('a', 2));
    await t.clock.advance(restMs);
    expect(t.calls).toEqual(['ns/a']);
    t.own.remove(configMap('a', 3));
    await t.clock.advance(0);
    expect(t.calls).toEqual(['ns/a', 'ns/a']);
  });

  test('an error is logged, counted and tried again with growing waits; other keys go on meanwhile', async () => {
    const at: number[] = [];
    const done: string[] = [];
    const t = setUp({
      async reconcile(key, { clock }) {
        if (key === 'ns/good') {
          done.push(key);
          return {};
        }
        at.push(clock.monotonic());
        if (at.length < 5) throw new TypeError('broken');
        return {};
      },
    });
    t.own.replace([configMap('bad'), configMap('good')], false);
    t.run();
    await t.clock.advance(1_000);
    expect(at).toEqual([0, 5, 15, 35, 75]);
    expect(done).toEqual(['ns/good']);
    expect(t.lines.filter((line) => line.includes('reconcile failed'))).toHaveLength(4);
    const metric = await t.metrics.registry.getSingleMetricAsString('raftsman_reconciles_total');
    expect(metric).toContain('result="error"} 4');
    expect(metric).toContain('result="success"} 2');
  });

  test('each reconcile has its own number in all of its log lines', async () => {
    const t = setUp({
      async reconcile(_, { log }) {
        log.info('looks');
        throw new Error('in vain');
      },
    });
    t.own.replace([configMap('a')], false);
    t.run();
    await t.clock.advance(5);
    const lines = t.lines.map((line) => JSON.parse(line)).filter(({ key }) => key === 'ns/a');
    expect(lines.map(({ reconcile }) => reconcile)).toEqual([1, 1, 2, 2]);
  });

  test('a reconcile that throws before its first await is handled the same way', async () => {
    let tries = 0;
    const t = setUp({
      reconcile() {
        tries++;
        if (tries === 1) throw new Error('at once');
        return Promise.resolve({});
      },
    });
    t.own.replace([configMap('a')], false);
    t.run();
    await t.clock.advance(100);
    expect(tries).toBe(2);
  });

  test('waits for the server’s Retry-After', async () => {
    const at: number[] = [];
    const t = setUp({
      async reconcile(_, { clock }) {
        at.push(clock.monotonic());
        if (at.length === 1) throw new ApiError('apply', 429, undefined, 4_000);
        return {};
      },
    });
    t.own.replace([configMap('a')], false);
    t.run();
    await t.clock.advance(10_000);
    expect(at).toEqual([0, 4_000]);
  });

  test('a namespace that is being deleted is no reason for an error in the log', async () => {
    const t = setUp({ reconcile: () => Promise.reject(namespaceIsTerminating) });
    t.own.replace([configMap('a')], false);
    t.run();
    await t.clock.advance(10_000);
    expect(t.lines).toEqual([expect.stringContaining('controller started')]);
  });

  test('requeueAfterMs reconciles again later, and success resets the waits', async () => {
    const at: number[] = [];
    const t = setUp({
      async reconcile(_, { clock }) {
        at.push(clock.monotonic());
        if (at.length === 2) throw new Error('once');
        return at.length === 1 ? { requeueAfterMs: 1_000 } : {};
      },
    });
    t.own.replace([configMap('a')], false);
    t.run();
    await t.clock.advance(5_000);
    expect(at).toEqual([0, 1_000, 1_005]);
  });

  test('one key is never reconciled twice at a time; different keys are, up to the number of workers', async () => {
    const active = new Set<string>();
    let most = 0;
    const t = setUp({
      workers: 3,
      async reconcile(key, { clock }) {
        expect(active.has(key)).toBe(false);
        active.add(key);
        most = Math.max(most, active.size);
        await new Promise<void>((resolve) => clock.after(100, resolve));
        active.delete(key);
        return {};
      },
    });
    t.own.replace(
      ['a', 'b', 'c', 'd', 'e'].map((name) => configMap(name)),
      false,
    );
    t.run();
    for (let version = 2; version < 20; version++) {
      for (const name of ['a', 'b', 'c', 'd', 'e']) t.own.upsert(configMap(name, version));
      await t.clock.advance(30);
    }
    await t.clock.advance(1_000);
    expect(most).toBe(3);
  });

  test('while a thousand objects are reconciled, other tasks get their turn of the event loop after ten milliseconds', async () => {
    const names = Array.from({ length: 1_000 }, (_, n) => `c-${n}`);
    const turns = countTurns();
    const t = setUp({
      async reconcile() {
        turns.work(1);
        return {};
      },
    });
    await t.own.replace(
      names.map((name) => configMap(name)),
      false,
    );
    t.run();
    // Work that began in the previous turn, and in this one.
    expect(await turns.mostIn(names.length)).toBeLessThanOrEqual(22);
  });

  test('a mapping that throws is logged and stops neither the cache nor the controller', async () => {
    const t = setUp(
      {},
      {
        keys() {
          throw new Error('no keys');
        },
      },
    );
    t.run();
    t.others.upsert(secret('s', 'a'));
    t.own.upsert(configMap('b'));
    await t.clock.advance(0);
    expect(t.calls).toEqual(['ns/b']);
    expect(t.lines.join()).toContain('could not name its keys');
  });

  test('a stop waits for running reconciles, and begins none of the queued ones', async () => {
    const begun: string[] = [];
    let finish = (): void => {};
    const t = setUp({
      workers: 1,
      reconcile: (key) => {
        begun.push(key);
        return new Promise((resolve) => {
          finish = () => resolve({});
        });
      },
    });
    t.own.replace([configMap('a'), configMap('b')], false);
    t.run();
    await t.clock.advance(0);
    t.stop.abort();
    await t.clock.advance(1_000);
    expect(t.ended()).toBe(false);
    finish();
    await t.clock.advance(0);
    expect(t.ended()).toBe(true);
    expect(begun).toEqual(['ns/a']);
  });
});
