/** What a follower knows of a history beside its changes. Every object carries it, for the next pod. */
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { traitsSchema } from '../../archives/kubernetes/kubernetes-traits.ts';
import type { UsersStamp } from '../../engines/change-feed.ts';

/** A change that was received within this time counts as dated. */
export const MAX_LATE_MS = 15_000;
const MAX_STRETCHES = 32;

const time = Type.Number({ minimum: 0, maximum: Date.UTC(9999, 0) });
const stretch = Type.Object({ from: time, until: time });

const schema = Type.Object({
  /**
   * Raft's index minus the revision. Each revision of an etcd takes an entry of its log, so this never falls within a
   * history. A restore keeps the revision and begins a new log, which lowers it, and later writes do not raise it.
   */
  surplus: Type.Optional(Type.Number()),
  /** A snapshot from before `since` may have other users. */
  users: Type.Optional(Type.Object({ isOn: Type.Boolean(), digest: Type.String(), since: time })),
  /** The changes of these stretches were received late, so their times are not known. The oldest first. */
  undated: Type.Optional(Type.Array(stretch)),
  /**
   * What the etcd held when the folder began, if that follows another. Until it has a snapshot, only this tells a
   * restore from a loss.
   */
  kubernetes: Type.Optional(traitsSchema),
  /** How large the changes are: see growth.ts. */
  growth: Type.Optional(Type.Array(Type.Object({ first: Type.Number(), bytes: Type.Number({ minimum: 0 }) }))),
});

export type Stretch = Type.Static<typeof stretch>;
export type HistoryNotes = Type.Static<typeof schema>;

export const parseNotes = (value: unknown): HistoryNotes => (Check(schema, value) ? value : {});

/** Leaves out what has expired. Times after `kept` are of a clock that was ahead: no snapshot would be late enough. */
export function limitNotes({ surplus, users, undated, growth, kubernetes }: HistoryNotes, kept: Stretch): HistoryNotes {
  return {
    surplus,
    growth,
    kubernetes,
    users: users && { ...users, since: Math.min(users.since, kept.until) },
    undated: undated
      ?.filter(({ from, until }) => until > kept.from && from < kept.until)
      .map(({ from, until }) => ({ from, until: Math.min(until, kept.until) })),
  };
}

export function withSurplus(notes: HistoryNotes, surplus: number): HistoryNotes {
  return { ...notes, surplus: Math.max(surplus, notes.surplus ?? surplus) };
}

export function withUsers(notes: HistoryNotes, stamp: UsersStamp, now: number): HistoryNotes {
  const { users } = notes;
  if (users?.isOn === stamp.isOn && users.digest === stamp.digest) return notes;
  // At the first look, an earlier snapshot may be from before authentication was turned on.
  return { ...notes, users: { ...stamp, since: users === undefined && !stamp.isOn ? 0 : now } };
}

export function withUndated(notes: HistoryNotes, next: Stretch): HistoryNotes {
  return { ...notes, undated: joinStretches([...(notes.undated ?? []), next]).slice(-MAX_STRETCHES) };
}

/** The oldest first, and none touches another. */
export function joinStretches(stretches: readonly Stretch[]): Stretch[] {
  const joined: Stretch[] = [];
  for (const { from, until } of stretches.toSorted((a, b) => a.from - b.from)) {
    const last = joined.at(-1);
    if (last !== undefined && from <= last.until) last.until = Math.max(last.until, until);
    else joined.push({ from, until });
  }
  return joined;
}
