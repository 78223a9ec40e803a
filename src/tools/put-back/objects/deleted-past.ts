/** Reads objects as they were right before their deletions, each at a revision of its own. */
import { findDeletions } from '../../../archives/moments/key-deletions.ts';
import { type IsWanted, mapKeysAt } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { formatServerLeases, type Kubernetes, toFacts } from './live-objects.ts';
import type { ObjectFacts } from './object-facts.ts';
import { PastObjects } from './past-objects.ts';

export interface ObjectHistory {
  readonly history: ChangeHistory;
  readonly kubernetes: Kubernetes;
  readonly isWanted: IsWanted;
  readonly signal: AbortSignal;
}

export interface DeletedPast {
  /** Objects that were not deleted are as they were at the end. */
  readonly past: PastObjects;
  /**
   * By key: the last revision before the deletion of the object began, or that of an owner, its Namespace or its CRD.
   */
  readonly moments: ReadonlyMap<string, number>;
  /** The keys that were created and deleted once more. */
  readonly deletedAgain: ReadonlySet<string>;
}

/**
 * A put-back that overwrites a Terminating object cancels its deletion. The plan of its next attempt must still see
 * that.
 */
export const endAt = (history: ChangeHistory, newest: number): ChangeHistory => ({
  oldest: history.oldest,
  newest,
  changes: (onChange) =>
    history.changes((buffer, record, revision, isDeletion, readValue) => {
      if (revision <= newest) onChange(buffer, record, revision, isDeletion, readValue);
    }),
});

export const readObjectsAt = ({ history, kubernetes, isWanted, signal }: ObjectHistory, revision: number) =>
  mapKeysAt(history, revision, isWanted, (listed, read) => toFacts(kubernetes, { ...listed, value: read() }), signal);

/** For each key, the last value that it was given by its revision in `moments`. */
export async function readObjectsBy(
  { history, kubernetes, signal }: ObjectHistory,
  moments: ReadonlyMap<string, number>,
): Promise<Map<string, ObjectFacts>> {
  const found = new Map<string, ObjectFacts>();
  if (moments.size === 0) return found;
  await mapKeysAt(
    history,
    history.newest,
    (key) => moments.has(key),
    (listed, read) => {
      const facts = listed.modRevision <= moments.get(listed.key)! && toFacts(kubernetes, { ...listed, value: read() });
      if (facts) found.set(listed.key, facts);
    },
    signal,
  );
  return found;
}

/** By key: the stored values that these facts were read from. */
export async function readValues(
  history: ChangeHistory,
  objects: readonly ObjectFacts[],
  signal: AbortSignal,
): Promise<Map<string, Buffer>> {
  const revisions = new Map(objects.map(({ key, modRevision }) => [key, modRevision]));
  const values = new Map<string, Buffer>();
  await mapKeysAt(
    history,
    history.newest,
    (key) => revisions.has(key),
    ({ key, modRevision }, read) => {
      if (revisions.get(key) === modRevision) values.set(key, Buffer.from(read()));
    },
    signal,
  );
  return values;
}

/**
 * Takes the deletions that began after `start` and by `end`. Later changes play no part, so a longer history gives the
 * same. A key's first deletion counts: after it, a tool such as Argo CD may have created an empty object.
 */
export async function readDeletedPast(source: ObjectHistory, start: number, end: number): Promise<DeletedPast> {
  const { history, kubernetes, isWanted, signal } = source;
  const moments = new Map<string, number>();
  const deletedAgain = new Set<string>();
  for (const [key, all] of await findDeletions(endAt(history, end), start, isWanted, signal)) {
    const [first, second] = all.filter(({ began }) => start < began);
    if (first) moments.set(key, first.began - 1);
    if (second) deletedAgain.add(key);
  }
  // These Leases tell whether an API server has restarted since the earliest moment.
  const isServerLease = (key: string) => key.startsWith(formatServerLeases(kubernetes.prefix));
  const isOther = (key: string) => isWanted(key) && !moments.has(key) && !isServerLease(key);
  const objects = new Map([
    ...(await readObjectsAt({ ...source, isWanted: isOther }, end)),
    ...(await readObjectsBy(source, new Map([...moments].filter(([key]) => !isServerLease(key))))),
    ...(await readObjectsAt({ ...source, isWanted: isServerLease }, start)),
  ]);
  inheritMoments(new PastObjects(objects.values()), moments);
  const tooLate = [...moments].filter(([key, moment]) => (objects.get(key)?.modRevision ?? 0) > moment);
  for (const [key, object] of await readObjectsBy(source, new Map(tooLate))) objects.set(key, object);
  return { past: new PastObjects(objects.values()), moments, deletedAgain };
}

/** Controllers scale down and empty what a deleted parent has. So its deletion is the beginning of theirs. */
function inheritMoments(past: PastObjects, moments: Map<string, number>): void {
  for (let isChanged = true; isChanged;) {
    isChanged = false;
    for (const object of past.all)
      for (const parent of past.findParents(object)) {
        const [its, own = Number.POSITIVE_INFINITY] = [moments.get(parent.key), moments.get(object.key)];
        if (its === undefined || its >= own || its < object.createRevision) continue;
        moments.set(object.key, its);
        isChanged = true;
      }
  }
}
