/**
 * The members, with their names and addresses: part of the replicated state. Who votes is in Raft's configuration
 * instead. An entry that changes the configuration also carries the change for this directory (`MembershipAction`).
 */
import { parseFields } from '../../base/parse-json.ts';
import { etcdError } from '../../etcd/errors.ts';
import { type ClusterMember, peerUrlsFrom } from '../peers/member-ids.ts';
import { decodeConfiguration, isId } from '../raft/membership.ts';
import { asMemberId, type Entry, type MemberId } from '../raft/types.ts';
import { KvError } from './kv-errors.ts';

export interface KnownMember {
  /** Empty until the member has started and published its name. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** Added as a voter. It is a learner first, and the leader promotes it when it has caught up. */
  readonly toVote: boolean;
}

export type MembershipAction =
  | { readonly type: 'add'; readonly id: MemberId; readonly peerUrls: readonly string[]; readonly toVote: boolean }
  | { readonly type: 'promote'; readonly id: MemberId }
  | { readonly type: 'remove'; readonly id: MemberId };

/** What a snapshot keeps. A stored one may lack `removed`, and its members `peerUrls` and `toVote`. */
interface Attachment {
  readonly members: Readonly<Record<string, KnownMember>>;
  readonly removed: readonly string[];
  /** Without it, a member of 0.11.0 that gets this snapshot would refuse leases and users while another is down. */
  readonly level: 3;
}

export class MemberDirectory {
  readonly #members = new Map<MemberId, KnownMember>();
  readonly #removed = new Set<MemberId>();

  /** The directory when a cluster begins: no member has started. */
  static of(genesis: readonly ClusterMember[]): MemberDirectory {
    const directory = new MemberDirectory();
    for (const { id, peerUrls } of genesis) directory.#members.set(id, unstarted(peerUrls, true));
    return directory;
  }

  /** Throws `KV_SNAPSHOT_ATTACHMENT`. */
  static from(attachment: unknown, genesis: readonly ClusterMember[]): MemberDirectory {
    const { members, removed } = (attachment ?? {}) as Partial<Attachment>;
    if (typeof members !== 'object' || members === null) {
      throw new KvError('KV_SNAPSHOT_ATTACHMENT', 'the snapshot lists no members: it was not made by this program');
    }
    const directory = removed === undefined ? MemberDirectory.of(genesis) : new MemberDirectory();
    for (const [id, member] of Object.entries(members)) {
      if (!isId(id)) throw new KvError('KV_SNAPSHOT_ATTACHMENT', `the snapshot has a member of the id "${id}"`);
      const known = directory.#members.get(asMemberId(id)) ?? unstarted([], true);
      directory.#members.set(asMemberId(id), { ...known, ...member });
    }
    for (const id of removed ?? []) directory.#removed.add(asMemberId(id));
    return directory;
  }

  get members(): ReadonlyMap<MemberId, KnownMember> {
    return this.#members;
  }

  get attachment(): Attachment {
    const sorted = [...this.#members].sort(([a], [b]) => (a < b ? -1 : 1));
    return { members: Object.fromEntries(sorted), removed: [...this.#removed].sort(), level: 3 };
  }

  wasRemoved(id: MemberId): boolean {
    return this.#removed.has(id);
  }

  hasStarted(id: MemberId): boolean {
    return (this.#members.get(id)?.name ?? '') !== '';
  }

  withUrls(peerUrls: readonly string[]): MemberId | undefined {
    const wanted = [...peerUrls].sort().join();
    for (const [id, member] of this.#members) if ([...member.peerUrls].sort().join() === wanted) return id;
    return undefined;
  }

  /** Whether a member other than `except` has one of these addresses. */
  sharesUrls(peerUrls: readonly string[], except?: MemberId): boolean {
    return [...this.#members].some(
      ([id, member]) => id !== except && member.peerUrls.some((url) => peerUrls.includes(url)),
    );
  }

  perform(action: MembershipAction): void {
    const { id } = action;
    switch (action.type) {
      case 'add':
        this.#members.set(id, unstarted(action.peerUrls, action.toVote));
        break;
      case 'promote':
        this.#change(id, { toVote: true });
        break;
      case 'remove':
        this.#members.delete(id);
        this.#removed.add(id);
        break;
    }
  }

  /** Does nothing if this is no member (any more). */
  publish(id: MemberId, name: string, clientUrls: readonly string[]): void {
    this.#change(id, { name, clientUrls });
  }

  /** Throws an `EtcdError`. */
  move(id: MemberId, peerUrls: readonly string[]): void {
    if (!this.#members.has(id)) throw etcdError('ETCD_MEMBER_NOT_FOUND');
    if (this.sharesUrls(peerUrls, id)) throw etcdError('ETCD_PEER_URL_EXISTS');
    this.#change(id, { peerUrls });
  }

  #change(id: MemberId, part: Partial<KnownMember>): void {
    const member = this.#members.get(id);
    if (member) this.#members.set(id, { ...member, ...part });
  }
}

const unstarted = (peerUrls: readonly string[], toVote: boolean): KnownMember => ({
  name: '',
  peerUrls,
  clientUrls: [],
  toVote,
});

/**
 * What a configuration entry carries: the change for the directory, and the caller that waits for it (see
 * kv-entries.ts).
 */
export interface ChangeContext {
  readonly process: number;
  readonly sequence: number;
  readonly action: MembershipAction;
}

export const encodeContext = (context: ChangeContext): string => JSON.stringify(context);

/** Undefined if a leader left a joint configuration by itself, and for anything that no member writes. */
export function decodeContext(text: string): ChangeContext | undefined {
  const { process, sequence, action } = parseFields(text) as Partial<ChangeContext>;
  if (typeof process !== 'number' || typeof sequence !== 'number' || !isId(action?.id)) return undefined;
  switch (action.type) {
    case 'add':
      return peerUrlsFrom(action.peerUrls) === undefined ? undefined : { process, sequence, action };
    case 'promote':
    case 'remove':
      return { process, sequence, action };
    default:
      return undefined;
  }
}

/**
 * The members' addresses from the entries that added them: the directory has them only once these entries are applied.
 */
export class Addresses {
  readonly #urls = new Map<MemberId, readonly string[]>();

  learn(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry.kind !== 'configuration') continue;
      const action = decodeContext(decodeConfiguration(entry.data)?.context ?? '')?.action;
      if (action?.type === 'add') this.#urls.set(action.id, action.peerUrls);
    }
  }

  of(member: MemberId): readonly string[] | undefined {
    return this.#urls.get(member);
  }

  /** The member that was added last with one of these addresses. */
  with(peerUrls: readonly string[]): MemberId | undefined {
    return [...this.#urls].findLast(([, urls]) => urls.some((url) => peerUrls.includes(url)))?.[0];
  }
}
