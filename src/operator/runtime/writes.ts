/** How controllers write: only what differs, and never over an object that has another owner. */

import type { KubeClient } from '../../kube/contract.ts';
import { isAlreadyExists, isConflict } from '../../kube/errors.ts';
import {
  controllerOf,
  type KubeObject,
  keyOf,
  type Live,
  type Manifest,
  type ObjectRef,
  ownedBy,
  type ResourceType,
  refOf,
} from '../../kube/objects.ts';
import type { Latest } from './latest.ts';

/** The name that the operator needs for an object is taken by an object with another owner. */
export class NameTakenError extends Error {
  readonly code = 'CONTROLLER_NAME_TAKEN';
  constructor(object: KubeObject) {
    const owner = controllerOf(object);
    super(
      `${object.kind} "${object.metadata.name}" is in the way and belongs to ${owner ? `${owner.kind} "${owner.name}"` : 'something else'}: delete it, or use another name`,
    );
    this.name = 'NameTakenError';
  }
}

interface WithStatus<S> extends KubeObject {
  readonly status?: S;
}

/**
 * Replaces the status of `object` as it was read. The API server refuses this (409 Conflict) if another client has
 * written since.
 */
export async function writeStatus<S, T extends WithStatus<S>>(
  client: KubeClient,
  type: ResourceType<T>,
  latest: Latest<T>,
  object: Live<T>,
  status: S,
): Promise<Live<T>> {
  const { unknownFields: _, ...metadata } = object.metadata;
  const written = await client.replace<T>(type, { ...object, metadata, status }, { subresource: 'status' });
  latest.wrote(written);
  return written;
}

/** Creates an object once. One that has this name already counts as created if it has the same owner. */
export async function createOnce<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  latest: Latest<T>,
  owner: Live,
  manifest: Manifest,
): Promise<'created' | 'there'> {
  try {
    latest.wrote(await client.create<T>(type, manifest as unknown as T));
    return 'created';
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    const there = await client.find<T>(type, refOf(keyOf(manifest)));
    // Deleted between the two requests: the next reconcile creates it.
    if (there === undefined) throw error;
    if (controllerOf(there)?.uid !== ownedBy(owner).uid) throw new NameTakenError(there);
    latest.wrote(there);
    return 'there';
  }
}

/**
 * Deletes the object with this uid, and after it what it owns. One that was created again under the same name has
 * another uid, and stays.
 */
export async function deleteCascading(
  client: KubeClient,
  type: ResourceType,
  ref: ObjectRef,
  uid: string,
  signal?: AbortSignal,
): Promise<void> {
  try {
    await client.delete(type, ref, { propagationPolicy: 'Background', preconditions: { uid }, signal });
  } catch (error) {
    if (!isConflict(error)) throw error;
  }
}
