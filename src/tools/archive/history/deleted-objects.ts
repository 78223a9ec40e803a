/** Lists the objects of a Kubernetes that were deleted in a history, or are still `Terminating`. */

import type { FoundKubernetes } from '../../../archives/kubernetes/find-object.ts';
import { matchesSelector, type ObjectSelector, parseObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { findDeletions } from '../../../archives/moments/key-deletions.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { ChangeTime } from '../change-lines.ts';
import { makeTimeLookup } from './change-times.ts';
import type { Listing } from './list-changes.ts';
import { compareObjectNames, nameObject, type ObjectName } from './shown-value.ts';

/** The last deletion of an object. */
export interface DeletedObject extends ObjectName {
  /** Bytes as latin1. */
  readonly key: string;
  /** The path of its kind, such as `pods`. */
  readonly resource: string;
  readonly began: number;
  /** Undefined while it is `Terminating`. */
  readonly ended: number | undefined;
  /** Of `began`. */
  readonly time: ChangeTime | undefined;
  /** Undefined if its last value cannot be read. */
  readonly uid: string | undefined;
  readonly ownerUids: readonly string[];
  /** An object of that name exists again. */
  readonly isBack: boolean;
}

export interface DeletedOptions {
  readonly kubernetes: FoundKubernetes;
  /** Only deletions that had not ended by this revision. Default: all. */
  readonly after?: number | undefined;
  readonly selector?: ObjectSelector | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** In the order in which their deletions began. Reads the history twice. */
export async function listDeletedObjects(
  { history, times, lastDated }: Pick<Listing, 'history' | 'times' | 'lastDated'>,
  { kubernetes, after = 0, selector = {}, signal }: DeletedOptions,
): Promise<DeletedObject[]> {
  const isWanted = (key: string) => {
    const parsed = parseObjectKey(kubernetes.prefix, key);
    return parsed !== undefined && matchesSelector(selector, parsed, kubernetes);
  };
  const deletions = await findDeletions(history, after, isWanted, signal);
  const lastValues = new Map<string, Buffer>();
  const back = new Set<string>();
  const changes = history.changes((buffer, { keyAt, keyEnd }, revision, isDeletion, readValue) => {
    const key = buffer.toString('latin1', keyAt, keyEnd);
    const last = deletions.get(key)?.at(-1);
    if (last === undefined || isDeletion) return;
    if (last.ended !== undefined && revision >= last.ended) back.add(key);
    else lastValues.set(key, Buffer.from(readValue()));
  });
  await runYielding(changes, signal);
  const lookUpTime = makeTimeLookup(times, lastDated);
  return [...deletions]
    .map(([key, all]) => {
      const { began, ended } = all.at(-1)!;
      const value = lastValues.get(key);
      const stored = value && decodeObject(value, { key });
      const metadata = stored?.kind === 'object' ? stored.object.metadata : undefined;
      const ids = { uid: metadata?.uid, ownerUids: (metadata?.ownerReferences ?? []).map(({ uid = '' }) => uid) };
      const { resource } = parseObjectKey(kubernetes.prefix, key)!;
      return { ...nameObject(kubernetes, key, stored), key, resource, began, ended, ...ids, isBack: back.has(key) };
    })
    .sort((a, b) => a.began - b.began || compareObjectNames(a, b))
    .map((deleted) => ({ ...deleted, time: lookUpTime(deleted.began) }));
}
