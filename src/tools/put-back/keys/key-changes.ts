/** Which keys a put-back or its undo changes. It reads only lists of facts, and writes nothing. */
import type { LeftOutReason } from '../../../api/put-back-reasons.ts';
import type { KeySelection } from '../selection.ts';
import { expectFew, type KeyFacts } from './key-state.ts';

export type Mode = NonNullable<KeySelection['mode']>;

/** Undefined: the key does not exist. */
export interface PlannedChange {
  readonly key: string;
  readonly from: KeyFacts | undefined;
  readonly to: KeyFacts | undefined;
}

export interface Changes {
  readonly changes: readonly PlannedChange[];
  readonly leftOut: readonly { readonly key: string; readonly reason: LeftOutReason }[];
}

type Listed = AsyncIterable<KeyFacts> | Iterable<KeyFacts>;

/** Counts what it keeps, so that too large a selection is refused before memory ends. */
class ChangeList implements Changes {
  readonly changes: PlannedChange[] = [];
  readonly leftOut: { key: string; reason: LeftOutReason }[] = [];
  #nameBytes = 0;

  add(change: PlannedChange, reason?: LeftOutReason): void {
    const { key } = change;
    if (reason === undefined) this.changes.push(change);
    else this.leftOut.push({ key, reason });
    this.#nameBytes += key.length;
    expectFew(this.changes.length + this.leftOut.length, this.#nameBytes);
  }
}

/** Also returns how many keys `past` has. */
export async function findChanges(
  past: Listed,
  atBase: Listed,
  mode: Mode,
): Promise<Changes & { readonly selected: number }> {
  const wanted = new Map<string, KeyFacts>();
  for await (const key of past) wanted.set(key.key, key);
  const selected = wanted.size;
  const list = new ChangeList();
  // A put would make a key with a lease permanent, and a lease that has ended would fail the whole transaction.
  const add = (change: PlannedChange) =>
    list.add(change, change.from?.hasLease || change.to?.hasLease ? 'Leased' : undefined);
  for await (const from of atBase) {
    const { key } = from;
    const to = wanted.get(key);
    wanted.delete(key);
    if (to === undefined ? mode !== 'Exact' : to.digest === from.digest) continue;
    if (mode === 'Missing' && !from.hasLease && !to?.hasLease) list.add({ key, from, to }, 'OtherValue');
    else add({ key, from, to });
  }
  for (const to of wanted.values()) add({ key: to.key, from: undefined, to });
  return { changes: list.changes, leftOut: list.leftOut, selected };
}

/**
 * `made`: the changes that a put-back planned at the revision `madeAt`. Each key that still has their value gets the
 * one of before.
 */
export async function findUndoChanges(
  made: readonly PlannedChange[],
  madeAt: number,
  atBase: Listed,
): Promise<Changes> {
  const open = new Map(made.map((change) => [change.key, change]));
  const list = new ChangeList();
  const consider = ({ key, from: before, to: ours }: PlannedChange, now: KeyFacts | undefined) => {
    open.delete(key);
    if (now?.digest === before?.digest || (now !== undefined && now.modRevision <= madeAt)) return;
    const isOurs = now?.digest === ours?.digest;
    list.add({ key, from: now, to: before }, now?.hasLease ? 'Leased' : isOurs ? undefined : 'ChangedSince');
  };
  for await (const now of atBase) {
    const change = open.get(now.key);
    if (change !== undefined) consider(change, now);
  }
  for (const change of open.values()) consider(change, undefined);
  return list;
}
