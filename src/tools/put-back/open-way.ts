/** Chooses the way for a selection. */
import { KeysWay, type Undo } from './keys/keys-way.ts';
import type { PutBackWay } from './put-back-way.ts';
import { invalidSelection, type PutBackSelection } from './selection.ts';

export async function openWay(
  { keys, objects }: PutBackSelection,
  signal: AbortSignal,
  undo?: Undo,
): Promise<PutBackWay> {
  if (keys !== undefined) return new KeysWay(keys, signal, undo);
  if (undo !== undefined)
    throw invalidSelection('only keys have an undo. Delete objects with kubectl, so that their finalizers run');
  const { ObjectsWay } = await import('./objects/objects-way.ts');
  return new ObjectsWay(objects, signal);
}
