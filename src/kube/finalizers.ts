import type { KubeClient } from './contract.ts';
import { ApiError, isNotFound } from './errors.ts';
import { type KubeObject, keyOf, type Live, type ResourceType, refOf } from './objects.ts';

/** How often the list is read again if another client changes it at the same time. */
const TRIES = 5;

export function hasFinalizer(object: KubeObject, finalizer: string): boolean {
  return object.metadata.finalizers?.includes(finalizer) ?? false;
}

/**
 * Adds a finalizer to an object, and returns the object with it. Sends no request if the finalizer is there already, or
 * if the object is being deleted (the server forbids new finalizers then).
 */
export async function addFinalizer<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: Live<T>,
  finalizer: string,
): Promise<Live<T>> {
  if (object.metadata.deletionTimestamp !== undefined) return object;
  return (
    (await edit(client, type, object, (list) => (list.includes(finalizer) ? list : [...list, finalizer]))) ?? object
  );
}

/** Removes a finalizer, so that a deleted object may go. An object that is gone already needs nothing. */
export async function removeFinalizer<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: Live<T>,
  finalizer: string,
): Promise<void> {
  await edit(client, type, object, (list) => list.filter((other) => other !== finalizer));
}

/**
 * Changes the list under two tests: of the uid, so that no other object of that name is touched, and of the list as it
 * was read.
 */
async function edit<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: Live<T>,
  change: (finalizers: readonly string[]) => readonly string[],
): Promise<Live<T> | undefined> {
  const path = '/metadata/finalizers';
  let current: Live<T> | undefined = object;
  for (let attempt = 1; current !== undefined; attempt++) {
    if (current.metadata.uid !== object.metadata.uid) return undefined;
    const before: readonly string[] = current.metadata.finalizers ?? [];
    const after = change(before);
    if (after === before || after.length === before.length) return current;
    try {
      return await client.patch(type, refOf(keyOf(object)), [
        { op: 'test', path: '/metadata/uid', value: object.metadata.uid },
        ...(before.length > 0 ? [{ op: 'test' as const, path, value: before }] : []),
        // If there was no list, only the object's version can prove that nothing has changed.
        ...(before.length > 0
          ? []
          : [{ op: 'test' as const, path: '/metadata/resourceVersion', value: current.metadata.resourceVersion }]),
        after.length > 0 ? { op: 'add', path, value: after } : { op: 'remove', path },
      ]);
    } catch (error) {
      if (isNotFound(error)) return undefined;
      // A test that did not hold is 422; a write in between is 409.
      const raced = error instanceof ApiError && (error.status === 422 || error.status === 409);
      if (!raced || attempt >= TRIES) throw error;
      current = await client.find(type, refOf(keyOf(object)));
    }
  }
  return undefined;
}
