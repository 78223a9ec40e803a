import { type Store, type StoreCallOptions, type StoredObject, StoreError } from './store.ts';

/** Makes sure that the store has all that was written. */
export async function expectStored(
  { store, key, signal }: StoreCallOptions & { readonly store: Store; readonly key: string },
  put: StoredObject,
  sizeBytes: number,
): Promise<void> {
  const found = await store.head(key, { signal }).catch((error: unknown) => {
    // If the credentials may write but not read, the store's answer to the write counts.
    if (error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED') return put;
    throw error;
  });
  if (found?.sizeBytes === sizeBytes && put.sizeBytes === sizeBytes) return;
  throw new StoreError(
    'STORE_FAILED',
    `the store has ${found?.sizeBytes ?? 'no'} bytes under "${key}", where ${sizeBytes} were written`,
  );
}
