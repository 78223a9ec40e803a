/** What the members of a cluster replicate, and how entries change it. */
import type { EngineType } from '../../../../src/api/engine.ts';
import type { Fingerprint } from '../../../../src/base/fingerprint.ts';
import type { DeclaredUser, Member } from '../../../../src/engines/engine.ts';
import { profileOf } from '../../../../src/engines/register.ts';
import { append, type History, noWrites, upTo, type Write } from './history.ts';

export interface Users {
  readonly areOn: boolean;
  /** Grows with each change of users and roles. */
  readonly revision: number;
  readonly names: readonly string[];
  /** Those of `names` that were made for RaftClients. */
  readonly declared: Readonly<Record<string, DeclaredUser>>;
  readonly rootPassword?: string | undefined;
}

export interface State {
  readonly members: readonly Member[];
  /** The IDs of members that were removed. */
  readonly removed: readonly string[];
  readonly history: History;
  readonly revision: number;
  readonly compacted: number;
  /** What compactions have freed. */
  readonly freedBytes: number;
  /** The revision at which restored data began. */
  readonly raisedTo?: number;
  readonly isShut: boolean;
  /** The IDs of the members that have raised the alarm `NOSPACE` for their quota. */
  readonly withoutSpace: readonly string[];
  /**
   * Those of the engine `Embedded` that have raised it for their volumes. They lift it by themselves, unless they were
   * removed.
   */
  readonly withoutRoom: readonly string[];
  readonly users: Users;
}

/** What an entry of the log does. */
export type Change = (state: State) => State;

const EMPTY_BYTES = 20_480;

export const emptyState: State = {
  members: [],
  removed: [],
  history: noWrites,
  revision: 1,
  compacted: 0,
  freedBytes: 0,
  isShut: false,
  withoutSpace: [],
  withoutRoom: [],
  users: { areOn: false, revision: 1, names: [], declared: {} },
};

export const bytesInUse = ({ history, freedBytes }: State): number => EMPTY_BYTES + history.writtenBytes - freedBytes;
/** The IDs of the members with the alarm `NOSPACE`. */
export const fullMembersOf = ({ withoutSpace, withoutRoom }: State): string[] => [
  ...new Set([...withoutSpace, ...withoutRoom]),
];
export const takesWrites = (state: State): boolean => !state.isShut && fullMembersOf(state).length === 0;
export const votersOf = ({ members }: State): Member[] => members.filter(({ isLearner }) => !isLearner);
export const memberAt = ({ members }: State, peerUrl: string): Member | undefined =>
  members.find(({ peerUrls }) => peerUrls.includes(peerUrl));
/** A member publishes its address for clients once it is part of a majority. */
export const hasStarted = ({ clientUrls }: Member): boolean => clientUrls.length > 0;
export const hasRevision = (state: State, revision: number): boolean =>
  state.compacted <= revision && revision <= state.revision;

/**
 * `usersRevision`: that of the member which took the write. A member that is at a later one does not apply the write,
 * and tells no one of that.
 */
export const writing =
  (write: Write, usersRevision: number): Change =>
  (state) => {
    const { users, history, revision } = state;
    if (!takesWrites(state) || (users.areOn && usersRevision < users.revision)) return state;
    return { ...state, revision: revision + 1, history: append(history, revision + 1, write) };
  };

/** The end of a lease deletes its keys. That needs no room, so only the alarm that keeps clients out stops it. */
export const endingLease =
  (write: Write): Change =>
  (state) =>
    state.isShut
      ? state
      : { ...state, revision: state.revision + 1, history: append(state.history, state.revision + 1, write) };

export const changingUsers =
  (change: Partial<Users> = {}): Change =>
  (state) => ({ ...state, users: { ...state.users, ...change, revision: state.users.revision + 1 } });

/** A user that exists keeps its password. */
export const declaringUser =
  (user: DeclaredUser): Change =>
  (state) => {
    const { names, declared } = state.users;
    const kept = { ...(declared[user.name] ?? user), access: user.access };
    const change = { names: [...new Set([...names, user.name])], declared: { ...declared, [user.name]: kept } };
    return changingUsers(change)(state);
  };

export const removingUser =
  (name: string): Change =>
  (state) => {
    const { [name]: _, ...declared } = state.users.declared;
    return changingUsers({ names: state.users.names.filter((one) => one !== name), declared })(state);
  };

export const compacting =
  (revision: number): Change =>
  (state) => {
    const { writtenBytes, liveBytes } = upTo(state.history, revision);
    return { ...state, compacted: revision, freedBytes: writtenBytes - liveBytes };
  };

export const changingMember =
  (id: string, change: Partial<Member>): Change =>
  (state) => ({ ...state, members: state.members.map((one) => (one.id === id ? { ...one, ...change } : one)) });

export const removing =
  (id: string): Change =>
  (state) => ({
    ...state,
    members: state.members.filter((one) => one.id !== id),
    removed: [...state.removed, id],
  });

/**
 * The data of revision `until`, which now have the higher revision `raisedTo` and no past. Users do not go back with
 * keys.
 */
export function restoredState(from: State, until: number, raisedTo: number, isShut: boolean): State {
  const history = upTo(from.history, until);
  return compacting(raisedTo)({ ...emptyState, history, users: from.users, revision: raisedTo, raisedTo, isShut });
}

export function fingerprintOf({ history }: State, revision: number): Fingerprint {
  const { keys, hash } = upTo(history, revision);
  return { revision, keys, hash: hash.toString(16).padStart(8, '0').repeat(8) };
}

export function recordsHashOf(engine: EngineType, { history, raisedTo }: State, revision: number): number {
  const { hash } = upTo(history, revision);
  return revision === raisedTo ? profileOf(engine).raisedHash(hash, revision) : hash;
}
