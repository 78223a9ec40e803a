/**
 * Which leases end when other data replace those of a running cluster. A client that holds a lock or leads an election
 * watches only its lease. So a lease that loses or gains a key by the restore must end, or two clients would hold one
 * lock.
 *
 * Its keys must still be there when the members' data are compared. So a member only marks the lease, and `Engine.open`
 * revokes it through the log. The mark is a second lease without keys, whose id follows from the first one's. The lease
 * itself stays as it is: a client takes the time of its next keep-alive from the answer to the last one.
 *
 * A member cannot delete these keys by itself, as it does for `Lineage.endsLeases`: members may mark different leases
 * (`planLeaseEnds`).
 */
import { hash } from 'node:crypto';
import type { EndedLeases, Lineage } from '../../base/lineage.ts';

/** A key that was deleted and created again is another one: it has a new place in the queue of a lock. */
export interface LeasedKey {
  /** One character for each byte. */
  readonly key: string;
  readonly createRevision: number;
}

/** For each lease of a state, by its decimal id, what `encodeLeasedKeys` returns for its keys. */
export type KeysByLease = ReadonlyMap<string, string>;

export interface LeaseEnds {
  /** Leases that the new data begin without. They have no keys there. */
  readonly dropped: readonly string[];
  /** The ids of the marks to add. */
  readonly marks: readonly string[];
}

/** Longer than any restore keeps clients out. */
export const markSeconds = 86_400;

const noKeys = '';

export function encodeLeasedKeys(keys: Iterable<LeasedKey>): string {
  const named = Array.from(keys, ({ key, createRevision }) => `${createRevision} ${key}`);
  return named.length === 0 ? noKeys : JSON.stringify(named.sort());
}

const namesIn = (keys: string): string[] =>
  keys === noKeys ? [] : (JSON.parse(keys) as string[]).map((named) => named.slice(named.indexOf(' ') + 1));

/** Positive, as etcd's own ids are. */
export const markOf = (id: string): string =>
  String((hash('sha256', `raftsman ends lease ${id}`, 'buffer').readBigUInt64BE() >> 1n) | 1n);

/** The leases among these that have their mark among them, too. */
export const findMarked = (ids: ReadonlySet<string>): string[] => [...ids].filter((id) => ids.has(markOf(id)));

/** What the new data are compared with. */
export interface Earlier {
  /**
   * The member's own data that the new ones are made of, as they were at their end. Absent: the new data come from an
   * archive.
   */
  readonly source?: KeysByLease | undefined;
  /** The data of the lineage before. Absent: these are the source, or the member cannot read them. */
  readonly givenUp?: KeysByLease | undefined;
}

/** `ids`: the short leases that stay. */
export type Sparing = Pick<EndedLeases, 'spared'> & { readonly ids: ReadonlySet<string> };

/**
 * For `Lineage.sparesLeases`. `short`: the leases of the new data that would end. `living`: those of the replaced data,
 * if the member can read them as they were when clients were kept out.
 *
 * The others end outside the log, so members that spare different ones have different data, and the operator compares
 * `spared`. A member that cannot tell says so, because one that starts later may spare some.
 */
export function spareLeases(short: KeysByLease, living: KeysByLease | undefined): Sparing {
  const ids = new Set(short.keys().filter((id) => living?.get(id) === short.get(id)));
  if (ids.size > 0) return { ids, spared: hash('sha256', [...ids].sort().join()).slice(0, 16) };
  return living === undefined && short.size > 0 ? { ids, spared: 'unknown' } : { ids };
}

/**
 * Otherwise leases that have ended since come back with their keys, as in an undo. But see `findLockTakers`.
 * Where short leases stay, as with `endLeasesOnRestore: false`, a moment always marks them.
 */
function marksEnded({ origin, marksEndedLeases, endsLeasesUpTo }: Lineage): boolean {
  if (endsLeasesUpTo !== undefined) return marksEndedLeases === true;
  return origin !== undefined && 'archive' in origin && origin.until !== undefined;
}

/** If not, the new data need not be read. */
export const mayEndLeases = ({ source, givenUp }: Earlier, lineage: Lineage): boolean =>
  source !== undefined || (givenUp !== undefined && (givenUp.size > 0 || marksEnded(lineage)));

/**
 * `restored`: the data with which `lineage` begins.
 *
 * A member whose given-up data are damaged may mark fewer leases than the others. That does no harm, because all marks
 * go through the log in the end. A dropped lease does not, so only the source decides that, which is the same on all
 * members.
 */
export function planLeaseEnds(restored: KeysByLease, { source, givenUp }: Earlier, lineage: Lineage): LeaseEnds {
  const [dropped, marks]: [string[], string[]] = [[], []];
  const takesLock = findLockTakers(givenUp);
  for (const [id, keys] of restored) {
    const mark = markOf(id);
    if (restored.has(mark)) continue;
    const isCut = source !== undefined && keys !== (source.get(id) ?? noKeys);
    if (isCut && keys === noKeys) dropped.push(id);
    else if (isCut || takesLock(id, keys)) marks.push(mark);
    else if (givenUp !== undefined && differsFrom(givenUp, id, keys, lineage)) marks.push(mark);
  }
  return { dropped, marks };
}

/**
 * Tells whether a lease that has ended comes back with a key that a living lease has held since. Its former holder may
 * find its own name there, and act as the leader without an election.
 */
function findLockTakers(givenUp: KeysByLease = new Map()): (id: string, keys: string) => boolean {
  let leasedKeys: ReadonlySet<string> | undefined;
  return (id, keys) => {
    if (givenUp.has(id) || keys === noKeys) return false;
    // No client has seen a lease that still has its mark.
    leasedKeys ??= new Set([...givenUp].flatMap(([living, its]) => (givenUp.has(markOf(living)) ? [] : namesIn(its))));
    return namesIn(keys).some((name) => leasedKeys!.has(name));
  };
}

/** Whether the lease's holder knows other keys than these. */
function differsFrom(givenUp: KeysByLease, id: string, keys: string, lineage: Lineage): boolean {
  const before = givenUp.get(id);
  if (before === undefined) return keys !== noKeys && marksEnded(lineage);
  // A mark that is still there means that clients were never let in. The same keys are a second attempt, and other keys
  // are the way back.
  return givenUp.has(markOf(id)) ? keys === before : keys !== before;
}
