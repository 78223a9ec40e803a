import { othersTurn } from '../../kube/event-loop.ts';
import { withoutOthersFields } from '../../kube/needs-apply.ts';
import { compareVersions, type Key, type KubeObject, keyOf, type Live, type ResourceType } from '../../kube/objects.ts';
import type { Sink } from '../../kube/reflector.ts';
import type { Cache, CacheOptions, IndexFunctions } from './runtime-types.ts';

type Listener<T extends KubeObject> = Parameters<Cache<T>['subscribe']>[0];

/** A cache, and the methods by which a reflector fills it. */
export interface FilledCache<T extends KubeObject> extends Cache<T>, Sink<T> {
  /** These objects and no others exist. If `namespace` is given, that is said of this namespace only. */
  replace(objects: readonly Live<T>[], rewound: boolean, namespace?: string): Promise<void>;
  /** Adds indexes that a later user needs; an index of the same name is kept as it is. */
  addIndexes(indexes: IndexFunctions<T>): void;
}

/**
 * How many objects of a list are stored in one go: they take less than the ten milliseconds after which other work has
 * its turn.
 */
const AT_ONCE = 64;

/**
 * Objects by key and by index. An object is never replaced by an older version of itself: what a controller has seen
 * once, it sees from then on.
 */
export function createCache<T extends KubeObject>(
  type: ResourceType<T>,
  options: CacheOptions<T> = {},
): FilledCache<T> {
  const objects = new Map<Key, Live<T>>();
  const indexes = new Map<string, { of: (object: Live<T>) => readonly string[]; keys: Map<string, Set<Key>> }>();
  const listeners = new Set<Listener<T>>();
  const { transform = (object: Live<T>) => object } = options;
  /**
   * The object that was stored last. The next one shares equal parts with it: neighbours in a list have most in common.
   */
  let latest: Live<T> | undefined;
  /** Where the first complete list is still missing: each namespace if there are several, else the whole. */
  const awaited = new Set<string | undefined>(severalIn(options.namespace) ?? [undefined]);

  const unindex = (key: Key, object: Live<T>): void => {
    for (const { of, keys } of indexes.values()) {
      for (const value of of(object)) {
        const set = keys.get(value);
        set?.delete(key);
        if (set?.size === 0) keys.delete(value);
      }
    }
  };

  const intoIndex = (
    index: { of: (object: Live<T>) => readonly string[]; keys: Map<string, Set<Key>> },
    key: Key,
    object: Live<T>,
  ) => {
    for (const value of index.of(object)) {
      const set = index.keys.get(value);
      if (set === undefined) index.keys.set(value, new Set([key]));
      else set.add(key);
    }
  };

  /** The transform comes first, because it may need the managed fields of all owners. Most of them are not kept. */
  const toCached = (object: Live<T>): Live<T> => withoutOthersFields(transform(object));

  const tell = (before: Live<T> | undefined, after: Live<T> | undefined, isWitnessed?: true): void => {
    for (const listener of listeners) listener(before, after, isWitnessed);
  };

  const put = (given: Live<T>, rewound: boolean): void => {
    const key = keyOf(given);
    const before = objects.get(key);
    const sameObject = before?.metadata.uid === given.metadata.uid;
    if (before !== undefined) {
      const order = compareVersions(given.metadata.resourceVersion, before.metadata.resourceVersion);
      // The same version again changes nothing. An older one is outdated: of this object, or of an earlier one with the
      // same name.
      if (sameObject && order === 0) return;
      if (order === -1 && !rewound) return;
      unindex(key, before);
    }
    const object = sharing(toCached(given), before ?? latest);
    latest = object;
    objects.set(key, object);
    for (const index of indexes.values()) intoIndex(index, key, object);
    if (before !== undefined && !sameObject) {
      // Another object of the same name: the old one is gone, even if no watch has reported that.
      tell(before, undefined);
      tell(undefined, object);
    } else {
      tell(before, object);
    }
  };

  const drop = (key: Key, isWitnessed?: true): void => {
    const before = objects.get(key);
    if (before === undefined) return;
    unindex(key, before);
    objects.delete(key);
    tell(before, undefined, isWitnessed);
  };

  const addIndexes = (more: IndexFunctions<T>): void => {
    for (const [name, of] of Object.entries(more)) {
      if (indexes.has(name)) continue;
      const index = { of, keys: new Map<string, Set<Key>>() };
      indexes.set(name, index);
      for (const [key, object] of objects) intoIndex(index, key, object);
    }
  };
  addIndexes(options.indexes ?? {});

  return {
    type,
    toCached,
    get synced() {
      return awaited.size === 0;
    },
    get size() {
      return objects.size;
    },
    get: (key) => objects.get(key),
    list: () => [...objects.values()],
    keys: () => [...objects.keys()],
    byIndex(name, value) {
      const index = indexes.get(name);
      if (index === undefined) throw new TypeError(`the cache of ${type.plural} has no index ${name}`);
      return [...(index.keys.get(value) ?? [])].map((key) => objects.get(key)!);
    },
    shrink(key, to) {
      const object = objects.get(key);
      if (object !== undefined) objects.set(key, to(object));
    },
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    addIndexes,
    async replace(given, rewound, namespace) {
      const present = new Set(given.map(keyOf));
      for (const [key, { metadata }] of [...objects])
        if (!present.has(key) && (namespace === undefined || metadata.namespace === namespace)) drop(key);
      for (const [at, object] of given.entries()) {
        if (at > 0 && at % AT_ONCE === 0) await othersTurn();
        put(object, rewound);
      }
      awaited.delete(namespace);
    },
    upsert: (object) => put(object, false),
    remove(object) {
      const before = objects.get(keyOf(object));
      if (before === undefined) return;
      // The deletion of an earlier object says nothing about the one that has its name now.
      const order = compareVersions(object.metadata.resourceVersion, before.metadata.resourceVersion);
      if (order === -1) return;
      drop(keyOf(object), true);
    },
  };
}

/** The namespaces of a selection that names more than one. */
export function severalIn(namespace: string | undefined): readonly string[] | undefined {
  return namespace?.includes(',') ? namespace.split(',') : undefined;
}

/** `value`, with all parts that `known` has as well taken from there, so that memory holds them once. Both are JSON. */
export function sharing<T>(value: T, known: unknown): T {
  if (value === known) return known as T;
  if (!isTree(value) || !isTree(known)) return value;
  const mine: Record<string, unknown> = value;
  const fields = Object.keys(mine);
  let isSame = Array.isArray(value) === Array.isArray(known) && fields.length === Object.keys(known).length;
  for (const field of fields) {
    const theirs = Object.hasOwn(known, field) ? known[field] : undefined;
    mine[field] = sharing(mine[field], theirs);
    isSame &&= theirs !== undefined && mine[field] === theirs;
  }
  return isSame ? (known as T) : value;
}

function isTree(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
