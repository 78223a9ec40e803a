import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { FIELD_MANAGER } from '../../../src/kube/contract.ts';
import { type ConfigMap, configMaps } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { createCache } from '../../../src/operator/runtime/cache.ts';
import { countTurns } from './turns.ts';

const configMap = (
  name: string,
  version: number,
  data: Record<string, string> = {},
  uid = `uid-${name}`,
): Live<ConfigMap> => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'ns', uid, resourceVersion: `${version}`, creationTimestamp: '2030-01-01T00:00:00Z' },
  data,
});

const byColour = { colour: (object: Live<ConfigMap>) => (object.data?.['colour'] ? [object.data['colour']] : []) };

describe('cache', () => {
  test('an older version never replaces a newer one, also where the digits grow longer', () => {
    const cache = createCache(configMaps);
    cache.upsert(configMap('a', 10, { v: 'new' }));
    cache.upsert(configMap('a', 9, { v: 'old' }));
    expect(cache.get('ns/a')?.data).toEqual({ v: 'new' });
    cache.replace([configMap('a', 8, { v: 'older' })], false);
    expect(cache.get('ns/a')?.data).toEqual({ v: 'new' });
  });

  test('a list of one namespace does not change the others, and the cache is synced after the lists of all', () => {
    const cache = createCache(configMaps, { namespace: 'ns,other' });
    const elsewhere = configMap('a', 2);
    cache.replace([configMap('a', 1)], false, 'ns');
    expect(cache.synced).toBe(false);
    cache.replace([{ ...elsewhere, metadata: { ...elsewhere.metadata, namespace: 'other' } }], false, 'other');
    expect(cache.synced).toBe(true);
    expect(cache.keys()).toEqual(['ns/a', 'other/a']);
    cache.replace([], false, 'ns');
    expect(cache.keys()).toEqual(['other/a']);
  });

  test('an object of which less is kept is whole again with its next change, and subscribers are told only of that', () => {
    const cache = createCache(configMaps);
    cache.upsert(configMap('a', 1, { v: 'x' }));
    const told: unknown[] = [];
    cache.subscribe((before, after) => told.push([before?.data, after?.data]));
    cache.shrink('ns/a', ({ data: _, ...rest }) => rest);
    cache.shrink('ns/b', ({ data: _, ...rest }) => rest);
    cache.replace([configMap('a', 1, { v: 'x' })], false);
    expect([cache.get('ns/a')?.data, cache.size, told]).toEqual([undefined, 1, []]);
    cache.upsert(configMap('a', 2, { v: 'x' }));
    expect(told).toEqual([[undefined, { v: 'x' }]]);
  });

  test('of the managed fields only the operator’s own part is kept', () => {
    const cache = createCache(configMaps);
    const entry = (manager: string, operation: 'Apply' | 'Update', subresource?: string) => ({
      manager,
      operation,
      ...(subresource && { subresource }),
      fieldsV1: { 'f:data': {} },
    });
    const ours = entry(FIELD_MANAGER, 'Apply');
    const others = [
      entry(FIELD_MANAGER, 'Apply', 'status'),
      entry(FIELD_MANAGER, 'Update'),
      entry('kubelet', 'Update'),
    ];
    const given = configMap('a', 1, { v: 'x' });
    cache.upsert({ ...given, metadata: { ...given.metadata, managedFields: [...others, ours] } });
    expect(cache.get('ns/a')).toEqual({ ...given, metadata: { ...given.metadata, managedFields: [ours] } });
  });

  test('objects with the same applied fields share the tree of their fields', () => {
    const cache = createCache(configMaps);
    const made = (name: string): Live<ConfigMap> => {
      const entry = { manager: FIELD_MANAGER, operation: 'Apply', fieldsV1: { 'f:data': { 'f:a': {} } } };
      const given = configMap(name, 1);
      return { ...given, metadata: { ...given.metadata, managedFields: [entry] } };
    };
    for (const name of ['a', 'b']) cache.upsert(made(name));
    const [a, b] = ['a', 'b'].map((name) => cache.get(`ns/${name}`)!.metadata.managedFields![0]!.fieldsV1);
    expect(a).toEqual({ 'f:data': { 'f:a': {} } });
    expect(b).toBe(a);
  });

  test('an object shares its equal parts with the one before it, or with its earlier version', () => {
    const cache = createCache(configMaps);
    cache.replace([configMap('a', 1, { v: 'x' }), configMap('b', 2, { v: 'x' })], false);
    const { data } = cache.get('ns/a')!;
    expect(cache.get('ns/b')!.data).toBe(data);
    cache.upsert(configMap('a', 3, { v: 'y' }));
    cache.upsert(configMap('b', 4, { v: 'x' }));
    expect(cache.get('ns/b')).toEqual(configMap('b', 4, { v: 'x' }));
    expect(cache.get('ns/b')!.data).toBe(data);
  });

  test('after a restored backup of etcd an older version replaces a newer one', () => {
    const cache = createCache(configMaps);
    cache.replace([configMap('a', 10, { v: 'new' })], false);
    cache.replace([configMap('a', 8, { v: 'restored' })], true);
    expect(cache.get('ns/a')?.data).toEqual({ v: 'restored' });
  });

  test('a relist reports the objects that were deleted while no watch was open', () => {
    const cache = createCache(configMaps);
    const told: [string | undefined, string | undefined][] = [];
    cache.replace([configMap('a', 1), configMap('b', 2)], false);
    cache.subscribe((before, after) => told.push([before?.metadata.name, after?.metadata.name]));
    cache.replace([configMap('b', 2), configMap('c', 5)], false);
    expect(told).toEqual([
      ['a', undefined],
      [undefined, 'c'],
    ]);
    expect(cache.keys()).toEqual(['ns/b', 'ns/c']);
  });

  test('an object replaced under the same name with another uid is reported as one deletion and one addition', () => {
    const cache = createCache(configMaps);
    cache.upsert(configMap('a', 1, {}, 'first'));
    const told: [string | undefined, string | undefined][] = [];
    cache.subscribe((before, after) => told.push([before?.metadata.uid, after?.metadata.uid]));
    cache.upsert(configMap('a', 7, {}, 'second'));
    expect(told).toEqual([
      ['first', undefined],
      [undefined, 'second'],
    ]);
  });

  test('the deletion of an earlier object of the same name does not remove the present one', () => {
    const cache = createCache(configMaps);
    cache.upsert(configMap('a', 7, {}, 'second'));
    cache.remove(configMap('a', 5, {}, 'first'));
    expect(cache.size).toBe(1);
    cache.remove(configMap('a', 8, {}, 'second'));
    expect(cache.size).toBe(0);
  });

  test('the same version again reports no change', () => {
    const cache = createCache(configMaps);
    cache.upsert(configMap('a', 3));
    let told = 0;
    cache.subscribe(() => told++);
    cache.upsert(configMap('a', 3));
    cache.replace([configMap('a', 3)], false);
    expect(told).toBe(0);
  });

  test('an index follows changes and deletions, and one added later contains the existing objects', () => {
    const cache = createCache(configMaps, { indexes: byColour });
    cache.replace(
      [configMap('a', 1, { colour: 'red' }), configMap('b', 2, { colour: 'red' }), configMap('c', 3)],
      false,
    );
    const names = (value: string) => cache.byIndex('colour', value).map((object) => object.metadata.name);
    expect(names('red')).toEqual(['a', 'b']);
    cache.upsert(configMap('a', 4, { colour: 'blue' }));
    expect([names('red'), names('blue')]).toEqual([['b'], ['a']]);
    cache.remove(configMap('b', 5));
    expect(names('red')).toEqual([]);
    cache.addIndexes({ initial: (object) => [object.metadata.name.slice(0, 1)] });
    expect(cache.byIndex('initial', 'c')).toHaveLength(1);
    expect(() => cache.byIndex('shape', 'x')).toThrow('no index shape');
  });

  test('is synced from the first complete list on', () => {
    const cache = createCache(configMaps);
    cache.upsert(configMap('a', 1));
    expect(cache.synced).toBe(false);
    cache.replace([], false);
    expect(cache.synced).toBe(true);
    expect(cache.size).toBe(0);
  });

  test('a transform drops unused fields before an object is kept', () => {
    const cache = createCache(configMaps, { transform: ({ data: _, ...rest }) => rest });
    cache.upsert(configMap('a', 1, { big: 'x' }));
    expect(cache.get('ns/a')?.data).toBeUndefined();
  });

  test('in whatever order versions arrive, the newest of each object stays and every index agrees with a scan', async () => {
    const step = fc.record({
      name: fc.constantFrom('a', 'b', 'c'),
      version: fc.integer({ min: 1, max: 120 }),
      colour: fc.constantFrom('red', 'blue', ''),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        const cache = createCache(configMaps, { indexes: byColour });
        const newest = new Map<string, number>();
        for (const { name, version, colour } of steps) {
          cache.upsert(configMap(name, version, { colour }));
          newest.set(name, Math.max(version, newest.get(name) ?? 0));
        }
        for (const [name, version] of newest) {
          expect(cache.get(`ns/${name}`)?.metadata.resourceVersion).toBe(`${version}`);
        }
        for (const colour of ['red', 'blue']) {
          const scanned = cache.list().filter((object) => object.data?.['colour'] === colour);
          expect(new Set(cache.byIndex('colour', colour))).toEqual(new Set(scanned));
        }
      }),
      { seed: 4 },
    );
  });

  test('while a long list is read, other tasks get their turn of the event loop', async () => {
    const turns = countTurns();
    const cache = createCache(configMaps);
    cache.subscribe(() => turns.work(0.2));
    const taken = cache.replace(
      Array.from({ length: 1_000 }, (_, n) => configMap(`c-${n}`, 1)),
      false,
    );
    expect(await turns.mostIn(1_000)).toBeLessThanOrEqual(200);
    await taken;
    expect(cache.synced).toBe(true);
  });
});
