/**
 * The state of one member, and the steps that all files of the core share: sending, changing roles, moving the commit
 * index. Elections, replication and reads are functions over it, each in a file of its own. What the comment of a field
 * says holds after every `step`.
 */
import { isSoleVoter, membersOf } from './configuration.ts';
import { Configurations } from './configurations.ts';
import { entrySize, type Log } from './log.ts';
import { decodeConfiguration } from './membership.ts';
import { Persists } from './persists.ts';
import { Progress } from './progress.ts';
import { Reads } from './reads.ts';
import type { Settings } from './settings.ts';
import {
  asIndex,
  type Configuration,
  type Entry,
  type EntryKind,
  type HardState,
  type Index,
  type MemberId,
  type Message,
  type Proposal,
  type RaftCommand,
  RaftError,
  type RestoredState,
  type Role,
  type SnapshotMeta,
  type Term,
} from './types.ts';

/** A message without what the core fills in itself. */
type Draft<M> = M extends Message ? Omit<M, 'from' | 'term'> & { readonly term?: Term } : never;

const noData = new Uint8Array(0);

export interface Transfer {
  readonly to: MemberId;
  /** The term of the leadership that is handed over. */
  readonly term: Term;
  elapsed: number;
}

export class Core {
  readonly settings: Settings;
  readonly id: MemberId;
  readonly log: Log;
  readonly persists = new Persists();
  /** Answers to this member's candidacy; empty on leaders and followers. */
  readonly votes = new Map<MemberId, boolean>();
  /** On a leader: exactly the other members of the newest configuration. Empty otherwise. */
  readonly progress = new Map<MemberId, Progress>();
  readonly reads = new Reads();

  /** Never goes back (D5), and is not less than the term of any entry in the log. */
  term: Term;
  /** Given once in a term: it changes only from null, or with the term. On a candidate or leader: `id`. */
  vote: MemberId | null;
  role: Role = 'follower';
  /** `id` on a leader and nowhere else; null on candidates and pre-candidates. */
  leader: MemberId | null = null;
  readonly configurations: Configurations;
  /** The newest durable snapshot, which lagging followers get. `snapshot.index <= log.commit`. */
  snapshot: SnapshotMeta;

  /**
   * Ticks since this follower heard of its leader or granted a vote. On a leader: since it counted its quorum, less
   * than T.
   */
  electionElapsed = 0;
  /**
   * Drawn from [T, 2T) at each reset (GR-09). Set again when the leader cannot be reached or has ended (election.ts).
   */
  electionTimeout = 0;
  /** Ticks since a leader's last heartbeats, less than `heartbeatTicks`. */
  heartbeatElapsed = 0;
  /** Ticks since this member became leader. Leases are measured in them. */
  leaderTicks = 0;
  /**
   * Ticks left, at most T, in which this member grants no vote, not even to itself. It has confirmed a leader's lease
   * (§6.4.1), or may have done so before it restarted. Only that leader can override this, by handing over leadership
   * (§3.10): it gives up its lease before.
   */
  voteBlockedTicks = 0;
  /**
   * The leader that this member followed, if its process has ended and no other leader is known. `leader` is null then.
   */
  ended: MemberId | null = null;
  /** The last request for a vote in this tick that this member ignored because it was in touch with a leader. */
  early: Extract<Message, { type: 'vote' }> | null = null;
  /** On a leader: the size of all entries after the commit index. 0 otherwise. */
  uncommittedBytes = 0;
  /** Leadership is being handed over, or was and its outcome is not known yet. `transfer.term <= term`. */
  transfer: Transfer | null = null;

  /** Its committed entries contradict those of a leader. It takes part in nothing any more. */
  hasDiverged = false;

  // Collected during one batch: empty, or null, after each `take`.
  commands: RaftCommand[] = [];
  /** Messages that may go out only when everything before them is durable. */
  afterPersist: Message[] = [];
  /** The log matches that of this term's leader through here. The leader is told once per batch. */
  acknowledge: Index | null = null;
  /** Proposals and reads for the member that leads at the end of the batch, which may be this one. */
  forwardProposals: Proposal[] = [];
  forwardReads: number[] = [];
  accepted: { term: Term; firstIndex: Index; ids: number[] } | null = null;

  constructor(settings: Settings, restored: RestoredState, log: Log, term: Term, vote: MemberId | null) {
    this.settings = settings;
    this.id = settings.id;
    this.log = log;
    this.term = term;
    this.vote = vote;
    this.snapshot = restored.snapshot;
    this.configurations = new Configurations(restored.snapshot);
    for (const entry of restored.entries) if (entry.index > restored.snapshot.index) this.#heed(entry);
    this.configurations.commit(log.commit);
    if (settings.leaseReads && term > 0) this.voteBlockedTicks = settings.electionTicks;
    this.resetElectionTimer();
  }

  /** The newest in the log, which counts whether it is committed or not. */
  get configuration(): Configuration {
    return this.configurations.latest.configuration;
  }

  get configurationIndex(): Index {
    return this.configurations.latest.index;
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.commit };
  }

  get alone(): boolean {
    return isSoleVoter(this.configuration, this.id);
  }

  /**
   * Whether an entry of this term is committed. Before that, a new leader does not know which of the inherited entries
   * are (thesis §3.6.2, §6.4).
   */
  get committedInTerm(): boolean {
    return this.log.term(this.log.commit) === this.term;
  }

  /**
   * The meta of a snapshot of the state as applied through `index`, with the committed configuration. Undefined if the
   * log does not know the term of `index`.
   */
  metaAt(index: Index): SnapshotMeta | undefined {
    const { configuration, index: configurationIndex } = this.configurations.committed;
    const term = this.log.term(index);
    return term === undefined ? undefined : { index, term, configuration, configurationIndex };
  }

  emit(command: RaftCommand): void {
    this.commands.push(command);
  }

  /** For messages that may go out before anything is durable. */
  send(draft: Draft<Message>): void {
    this.commands.push({ type: 'send', message: this.#address(draft) });
  }

  /** For messages that may go out only when everything that was decided so far is durable. */
  sendAfterPersist(draft: Draft<Message>): void {
    this.afterPersist.push(this.#address(draft));
  }

  #address(draft: Draft<Message>): Message {
    return { ...draft, from: this.id, term: draft.term ?? this.term } as Message;
  }

  /** Also takes back all that this batch would have sent. */
  diverge(leader: MemberId, index: Index): void {
    this.hasDiverged = true;
    this.commands = [{ type: 'diverged', leader, index }];
  }

  resetElectionTimer(): void {
    const { electionTicks, random } = this.settings;
    this.electionElapsed = 0;
    this.electionTimeout = electionTicks + Math.floor(random() * electionTicks);
  }

  /**
   * A higher term begins without a vote (GR-14). The election timer keeps running: only the leader's messages and
   * granted votes restart it (GR-09). A former leader has no timer running, so it starts one.
   */
  becomeFollower(term: Term, leader: MemberId | null): void {
    if (term !== this.term) {
      this.term = term;
      this.vote = null;
      this.acknowledge = null;
    }
    if (this.role === 'leader') this.#leaveLeadership();
    this.role = 'follower';
    this.leader = leader;
    if (leader !== null) this.ended = null;
    this.votes.clear();
  }

  #leaveLeadership(): void {
    this.resetElectionTimer();
    this.reads.voidLease();
    this.progress.clear();
    this.uncommittedBytes = 0;
    for (const { from, ids } of this.reads.drain()) this.#dropReads(from, ids);
  }

  #dropReads(from: MemberId | null, ids: readonly number[]): void {
    if (from === null) this.emit({ type: 'readDropped', ids });
    else this.send({ type: 'readIndexResponse', to: from, ids, index: null });
  }

  /** Changes only the role, and not the term, so that a member that cannot win does not disturb the others (§9.6). */
  becomePreCandidate(): void {
    this.role = 'preCandidate';
    this.leader = null;
    this.votes.clear();
    this.votes.set(this.id, true);
    this.resetElectionTimer();
  }

  /**
   * Stands for election in the next term (GR-11). Its own vote counts when it is durable, so it is not among the votes
   * yet.
   */
  becomeCandidate(): void {
    this.role = 'candidate';
    this.leader = null;
    this.term = (this.term + 1) as Term;
    this.vote = this.id;
    this.acknowledge = null;
    this.votes.clear();
    this.resetElectionTimer();
  }

  /** Expects the other members' logs to end where its own does, and appends an empty entry of the new term (GR-13). */
  becomeLeader(): void {
    this.role = 'leader';
    this.leader = this.id;
    this.ended = null;
    this.votes.clear();
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.leaderTicks = 0;
    this.reads.newTerm();
    this.#followMembers();
    this.uncommittedBytes = this.log.sizeBetween(this.log.commit, this.log.last);
    this.append('noop', noData);
  }

  /** Adds and removes progress as the newest configuration says: a leader replicates to all its members. */
  #followMembers(): void {
    const members = membersOf(this.configuration);
    for (const id of this.progress.keys()) if (!members.includes(id)) this.progress.delete(id);
    for (const id of members) {
      if (id === this.id || this.progress.has(id)) continue;
      const progress = new Progress(asIndex(this.log.last + 1), this.settings);
      // A new member counts as active until the next count. Otherwise a leader could step down because of a voter that
      // it has just added.
      progress.recentlyActive = this.log.lastTerm === this.term;
      this.progress.set(id, progress);
    }
  }

  /** A leader's own append. Returns the entry's position. */
  append(kind: EntryKind, data: Uint8Array): Index {
    const index = asIndex(this.log.last + 1);
    const entry: Entry = { term: this.term, index, kind, data };
    this.push(entry);
    this.uncommittedBytes += entrySize(entry);
    return index;
  }

  /** Every entry comes into the log here, since configurations count from then on. */
  push(entry: Entry): void {
    this.log.push(entry);
    this.#heed(entry);
  }

  #heed(entry: Entry): void {
    if (entry.kind !== 'configuration') return;
    const decoded = decodeConfiguration(entry.data);
    if (decoded === null) {
      throw new RaftError('RAFT_STATE_INVALID', `the configuration in entry ${entry.index} makes no sense`);
    }
    this.configurations.append(entry.index, decoded.configuration);
    if (this.role !== 'leader') return;
    this.reads.voidLease();
    this.#followMembers();
  }

  truncate(index: Index): void {
    this.persists.truncated(index);
    this.log.truncate(index);
    this.configurations.truncate(index);
  }

  commitTo(index: Index): void {
    const { log } = this;
    const commit = asIndex(Math.min(index, log.last));
    if (commit <= log.commit) return;
    if (this.role === 'leader') {
      this.uncommittedBytes = Math.max(0, this.uncommittedBytes - log.sizeBetween(log.commit, commit));
    }
    log.commit = commit;
    this.configurations.commit(commit);
  }
}
