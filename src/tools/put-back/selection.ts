/** What a user wants back. */
import type { KeysTarget, ObjectsTarget } from '../../api/put-back.ts';
import { PutBackError } from './put-back-way.ts';

export type KeySelection = Omit<KeysTarget, 'clusterName' | 'safetyStoreName'>;
export type ObjectSelection = Omit<ObjectsTarget, 'clusterName'>;

/** The target of a RaftRestore, without the names of cluster and store. */
export type PutBackSelection =
  | { readonly keys: KeySelection; readonly objects?: undefined }
  | { readonly objects: ObjectSelection; readonly keys?: undefined };

/** No selection stands for all keys or all objects. */
export function expectSelection({
  keys,
  objects,
}: {
  keys?: KeySelection;
  objects?: ObjectSelection;
}): PutBackSelection {
  if (keys !== undefined && objects === undefined) {
    if ((keys.prefix === undefined) === (keys.names === undefined))
      throw invalidSelection('selection.keys must have exactly one of prefix, names');
    return { keys };
  }
  if (objects === undefined || keys !== undefined)
    throw invalidSelection('selection must have exactly one of keys, objects');
  if ((objects.namespaces ?? objects.kinds ?? objects.names ?? findDeletionsEnd(objects)) === undefined)
    throw invalidSelection('selection.objects must have at least one of namespaces, kinds, names, deletedUntil');
  return { objects };
}

export type DeletionsEnd = { readonly revision: number } | { readonly time: number };

/** Undefined if the selection means the objects of one moment, and not the deletions of a period. */
export function findDeletionsEnd({
  deletedUntil,
  deletedUntilRevision,
}: ObjectSelection = {}): DeletionsEnd | undefined {
  if (deletedUntilRevision !== undefined) return { revision: deletedUntilRevision };
  return deletedUntil === undefined ? undefined : { time: Date.parse(deletedUntil) };
}

export const invalidSelection = (message: string): PutBackError =>
  new PutBackError('PUT_BACK_SELECTION_INVALID', message);
