/**
 * Lets members of different versions work in one cluster. A member stops at a log entry of a kind that it does not
 * know, so a new kind is proposed only when every member knows it.
 *
 * Members tell each other their level when they connect. Once all levels are known, the lowest becomes the cluster's,
 * in the replicated state. It stays there while a member is down. If a member comes back with an older version, the new
 * kinds are refused for as long as it is connected.
 */
import { EtcdError } from '../../etcd/errors.ts';
import { status } from '../../etcd/status.ts';
import { knownLevel } from '../peers/member-level.ts';
import type { MemberId } from '../raft/types.ts';
import type { KvEntryKind } from './kv-entries.ts';
import type { MemberDirectory } from './member-directory.ts';

/**
 * The lowest level at which members can apply each kind of entry. A new kind gets a new level, which `knownLevel` is
 * raised to.
 */
const neededFor: Readonly<Record<KvEntryKind, number>> = {
  put: 0,
  deleteRange: 0,
  txn: 0,
  compact: 0,
  attributes: 0,
  peerUrls: 0,
  alarm: 0,
  leaseGrant: 1,
  leaseRevoke: 1,
  leaseExpire: 1,
  leaseCheckpoint: 1,
  users: 1,
  signIn: 1,
  door: 2,
  usersBehindDoor: 3,
};

/** What a client is told if it needs this level. */
const news: Readonly<Record<number, string>> = {
  1: 'leases and users can be used when all members know them',
  2: 'the alarm CORRUPT can be raised when all members know it',
  3: 'users can be changed behind the alarm CORRUPT when all members know how',
};

export interface ClusterLevelParts {
  readonly self: MemberId;
  readonly directory: () => Pick<MemberDirectory, 'members' | 'level'>;
  /** Undefined while there is no connection to that member. */
  readonly levelOf: (member: MemberId) => number | undefined;
}

export class ClusterLevel {
  readonly #parts: ClusterLevelParts;

  constructor(parts: ClusterLevelParts) {
    this.#parts = parts;
  }

  /**
   * The level to which the cluster's can be raised now. Undefined while a member is too old, or has not told its level.
   */
  get raised(): number | undefined {
    const common = Math.min(knownLevel, ...this.#others().map((id) => this.#parts.levelOf(id) ?? 0));
    return common > this.#parts.directory().level ? common : undefined;
  }

  /** Throws ETCD_MEMBER_TOO_OLD, which names the member that keeps the kind from being used. */
  expectKnown(kind: KvEntryKind): void {
    const needed = neededFor[kind];
    if (needed === 0) return;
    const others = this.#others();
    const old = others.find((id) => (this.#parts.levelOf(id) ?? needed) < needed);
    const tooOld = (why: string): EtcdError =>
      new EtcdError('ETCD_MEMBER_TOO_OLD', status.UNAVAILABLE, `raftsman: ${news[needed]}; ${why}`);
    if (old !== undefined) throw tooOld(`${this.#nameOf(old)} runs a version that has none: update it`);
    if (this.#parts.directory().level >= needed) return;
    const silent = others.find((id) => this.#parts.levelOf(id) === undefined);
    if (silent === undefined) throw tooOld('they are just agreeing on it: try again');
    throw tooOld(`${this.#nameOf(silent)} has not been heard yet: start it, or remove it from the cluster`);
  }

  #others(): MemberId[] {
    return [...this.#parts.directory().members.keys()].filter((id) => id !== this.#parts.self);
  }

  #nameOf(id: MemberId): string {
    const name = this.#parts.directory().members.get(id)?.name ?? '';
    return name === '' ? `member ${id}` : `member ${name}`;
  }
}
