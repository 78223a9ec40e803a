/** A cache that shows only some objects of another one, in every method. */
import type { KubeObject, Live, ResourceType } from '../../kube/objects.ts';
import type { Cache } from './runtime-types.ts';

export function partOf<All extends KubeObject, Some extends All>(
  cache: Cache<All>,
  isIn: (object: All) => object is Some,
): Cache<Some> {
  const isLive = (object: Live<All>): object is Live<Some> => isIn(object);
  const only = (object: Live<All> | undefined) => (object !== undefined && isLive(object) ? object : undefined);
  const all = (objects: readonly Live<All>[]) => objects.filter(isLive);
  return {
    type: cache.type as ResourceType<Some>,
    toCached: (object) => cache.toCached(object) as Live<Some>,
    get synced() {
      return cache.synced;
    },
    get size() {
      return cache.list().filter(isIn).length;
    },
    get: (key) => only(cache.get(key)),
    list: () => all(cache.list()),
    keys: () => cache.keys().filter((key) => only(cache.get(key)) !== undefined),
    byIndex: (index, value) => all(cache.byIndex(index, value)),
    shrink: (key, to) => {
      if (only(cache.get(key))) cache.shrink(key, to as unknown as (object: Live<All>) => Live<All>);
    },
    subscribe: (listener) =>
      cache.subscribe((before, after) => {
        const was = only(before);
        const is = only(after);
        if (was ?? is) listener(was, is);
      }),
  };
}
