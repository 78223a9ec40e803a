/**
 * `spec.readOnly`. Every program opens its stores through this guard, so a caller that forgets the field still changes
 * nothing.
 */
import { type Store, StoreError } from './store.ts';

export function forbidChanges(store: Store): Store {
  const { location } = store;
  const refuse = async (key: string): Promise<never> => {
    throw new StoreError(
      'STORE_NOT_WRITABLE',
      `"${key}" is neither written nor deleted in ${location}, because spec.readOnly is true: use another store, or remove that field`,
    );
  };
  return {
    location,
    put: refuse,
    delete: refuse,
    // It deletes an archive that has no lock.
    confirmLock: refuse,
    get: (key, options) => store.get(key, options),
    readings: (key) => store.readings(key),
    head: (key, options) => store.head(key, options),
    list: (prefix, options) => store.list(prefix, options),
    check: (options) => store.check({ ...options, first: false, write: false, readOnly: true }),
    explainSilence: async (signal) => store.explainSilence?.(signal),
    close: () => store.close(),
  };
}
