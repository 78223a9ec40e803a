/**
 * Carries out Raft's commands. Disk, network and state machine work beside each other, and each reports back. The
 * events of one turn of the event loop are passed to Raft together, and its commands taken once. So they share one
 * write, and one message to each peer.
 */
import type { Log } from '../../base/log.ts';
import type { WireMessage } from '../peers/message-codec.ts';
import { OnceLog } from '../peers/once-log.ts';
import type { PeerSender } from '../peers/peer-transport.ts';
import { Raft } from '../raft/raft.ts';
import {
  type Configuration,
  type HardState,
  type Index,
  type Message,
  type RaftCommand,
  type RaftConfig,
  RaftError,
  type RaftEvent,
  type RaftStatus,
  type RestoredState,
} from '../raft/types.ts';
import { Snapshots } from '../snapshots/snapshots.ts';
import { isProposable } from '../state/entry-check.ts';
import type { KeyValues } from '../state/kv.ts';
import { Addresses } from '../state/member-directory.ts';
import type { FolderSnapshotStore } from '../storage/snapshots.ts';
import type { Wal } from '../storage/wal.ts';
import { ApplyQueue } from './apply-queue.ts';
import { Transfers } from './leader-transfers.ts';
import { Reads } from './pending-reads.ts';
import { Proposals } from './proposals.ts';

export interface DriverOptions {
  readonly raft: RaftConfig;
  readonly restored: RestoredState;
  readonly wal: Wal;
  readonly store: FolderSnapshotStore;
  readonly keyValues: KeyValues;
  readonly log: Log;
  readonly tickMs: number;
  readonly electionMs: number;
  readonly requestTimeoutMs: number;
  /** Infinity: the number of entries makes no snapshot due. */
  readonly snapshotCount: number;
  readonly snapshotPeriodMs: number;
  /** Entries that keep everything else waiting for longer are logged with a warning. */
  readonly warningApplyMs?: number;
  /** A leader has become known, or is not known any more. */
  readonly onLeader: (leader: string | null) => void;
  /** Entries were applied, or a snapshot was installed: at most once in a turn that lasts milliseconds. */
  readonly onApplied?: () => void;
  /** `configuration` has changed. */
  readonly onConfiguration: () => void;
  /** Nothing can be relied on any more: the process must end. */
  readonly onFatal: (error: unknown) => void;
  /** Called with every command before it is carried out, for tests that watch what a cluster promises. */
  readonly observe?: (command: RaftCommand) => void;
}

export interface DriverCounters {
  leaderChanges: number;
  appliedEntries: number;
  ignoredMessages: number;
}

export class Driver {
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly snapshots: Snapshots;
  readonly transfers = new Transfers((to) => this.#step({ type: 'transferLeadership', to }));
  /** Addresses of members whose addition is in the log, perhaps not yet committed. */
  readonly addresses = new Addresses();
  readonly counters: DriverCounters = {
    leaderChanges: 0,
    appliedEntries: 0,
    ignoredMessages: 0,
  };
  /** Without the entries of the start, which the log drops in time. */
  readonly #options: Omit<DriverOptions, 'restored'>;
  readonly #raft: Raft;
  readonly #applyQueue: ApplyQueue;
  #transport: PeerSender | undefined;
  #ticker: NodeJS.Timeout | undefined;
  /**
   * The newest one handed to the disk. Every snapshot mark is written with it, because a mark counts only up to the
   * commit index.
   */
  #hardState: HardState;
  /** The newest disk work. When it is durable, so is everything that was handed to the disk before it. */
  #disk: Promise<void> | undefined;
  #applied: Index;
  #configuration: Configuration;
  /** The time, on this clock, up to which Raft has had its ticks. */
  #tickedUntil = performance.now();
  #turnDue = false;
  #stopped = false;
  readonly #complaints: OnceLog;

  constructor({ restored, ...options }: DriverOptions) {
    this.#options = options;
    this.#complaints = new OnceLog(options.log);
    const { keyValues, electionMs, requestTimeoutMs: timeoutMs } = options;
    this.#hardState = restored.hardState;
    this.#applied = restored.snapshot.index;
    this.#raft = new Raft(options.raft, restored);
    this.#configuration = this.#raft.status().configuration;
    this.addresses.learn(restored.entries);
    const now = (): number => performance.now();
    const hasLeader = (): boolean => this.#raft.leader !== null;
    const firstId = someId(options.raft.random);
    this.proposals = new Proposals({
      step: (id, payload) =>
        this.#step('change' in payload ? { type: 'change', id, ...payload } : { type: 'propose', id, data: payload }),
      hasLeader,
      now,
      timeoutMs,
      firstId,
    });
    const retryMs = electionMs / 2;
    this.reads = new Reads({
      step: (id) => this.#step({ type: 'readIndex', id }),
      hasLeader,
      now,
      timeoutMs,
      retryMs,
      firstId,
    });
    this.snapshots = new Snapshots({
      self: options.raft.id,
      store: options.store,
      wal: options.wal,
      keyValues,
      log: options.log,
      index: restored.snapshot.index,
      threshold: options.snapshotCount,
      periodMs: options.snapshotPeriodMs,
      random: options.raft.random,
      raft: this.#raft,
      applied: () => this.#applied,
      hardState: (commit) => {
        if (commit > this.#hardState.commit) this.#hardState = { ...this.#hardState, commit };
        return this.#hardState;
      },
      step: (event) => this.#step(event),
    });
    this.#applyQueue = new ApplyQueue({
      stateMachine: keyValues,
      onEntry: (entry) => {
        this.counters.appliedEntries++;
        this.proposals.onApplied(entry.index, entry.term);
      },
      onApplied: (index, growth) => {
        this.#applied = index;
        this.#step({ type: 'applied', index });
        this.reads.onApplied(index);
        this.snapshots.onApplied(growth);
        this.#options.onApplied?.();
      },
      install: (meta, durable) => this.snapshots.install(meta, durable),
      onInstalled: (meta) => {
        this.#applied = meta.index;
        this.proposals.onInstalled();
        this.reads.onApplied(meta.index);
        this.snapshots.onInstalled(meta);
        this.#options.onApplied?.();
        this.#step({ type: 'applied', index: meta.index });
      },
      onFailure: (error) => this.#fatal(error),
      onSlice: (index, tookMs) => {
        if (tookMs > (options.warningApplyMs ?? Number.POSITIVE_INFINITY))
          options.log.warn('entries took long to apply', { index, tookMs: Math.round(tookMs) });
      },
    });
    this.reads.onApplied(restored.snapshot.index);
  }

  start(transport: PeerSender): void {
    this.#transport = transport;
    this.#tickedUntil = performance.now();
    this.snapshots.start((to) => transport.openSnapshotChannel(to));
    this.#ticker = setInterval(() => this.#tick(), this.#options.tickMs);
    this.#schedule();
  }

  status(): RaftStatus {
    return this.#raft.status();
  }

  get leader(): string | null {
    return this.#raft.leader;
  }

  /** The configuration in force: the newest in the log, committed or not. */
  get configuration(): Configuration {
    return this.#configuration;
  }

  get term(): number {
    return this.#raft.term;
  }

  get commit(): number {
    return this.#raft.commit;
  }

  /** Calls `onTime` with how long each run of committed entries took to apply. */
  timeApplying(onTime: (seconds: number) => void): void {
    this.#applyQueue.onTime = onTime;
  }

  receive(message: WireMessage): void {
    const proposals = message.type === 'propose' ? message.proposals : [];
    if (!proposals.every((proposal) => proposal.kind === 'change' || isProposable(proposal.data))) {
      this.#ignored(message.from, 'proposes what cannot be applied');
      return;
    }
    if (message.type === 'propose' && message.term < this.#raft.term) {
      // Meant for the leader of an earlier term. Its sender may already have proposed it again: see proposals.ts.
      const { from: to, to: from } = message;
      const ids = message.proposals.map(({ id }) => id);
      this.#transport?.send({
        type: 'proposeResponse',
        from,
        to,
        term: this.#raft.term,
        ids,
        firstIndex: null,
        reason: 'notLeader',
      });
      this.#schedule();
      return;
    }
    this.#step({ type: 'receive', message });
  }

  /** Starts an election if there is no leader. */
  campaign(): void {
    this.#step({ type: 'campaign' });
  }

  onUnreachable(member: Message['to']): void {
    this.#step({ type: 'unreachable', member });
  }

  onEnded(member: Message['to']): void {
    this.#step({ type: 'ended', member });
  }

  /**
   * Stops all activity; what was acknowledged is durable already. Resolves when disk and state machine are not used any
   * more.
   */
  async stop(): Promise<void> {
    this.#stopped = true;
    clearInterval(this.#ticker);
    this.transfers.abandon();
    await Promise.all([this.#applyQueue.stop(), this.snapshots.stop()]);
  }

  #tick(): void {
    this.#tickedUntil += this.#options.tickMs;
    this.#step({ type: 'tick' });
    this.proposals.expire();
    this.proposals.retry();
    this.reads.tick();
  }

  #step(event: RaftEvent): void {
    if (this.#stopped) return;
    try {
      this.#raft.step(event);
    } catch (error) {
      this.#fatal(error);
    }
    this.#schedule();
  }

  /**
   * Timers come late, and not at all while the process is stopped. Raft must not trust a lease for longer than it may
   * (§6.4.1).
   */
  #countLostTime(): void {
    const now = performance.now();
    if (now - this.#tickedUntil < this.#options.tickMs) return;
    this.#tickedUntil = now;
    this.#raft.step({ type: 'timeLost' });
  }

  /**
   * Runs the next turn at once if at most one entry is under way, because a lone client gains by every turn of the
   * event loop that it need not wait. Otherwise runs it after the next poll phase: what arrives meanwhile shares the
   * write to disk and to each peer (docs/internals/performance.md).
   */
  #schedule(): void {
    if (this.#turnDue || !this.#transport) return;
    this.#turnDue = true;
    setImmediate(() => {
      if (this.#raft.lastIndex - this.#applied <= 1) this.#turn();
      else setImmediate(() => this.#turn());
    });
  }

  #turn(): void {
    this.#turnDue = false;
    if (this.#stopped) return;
    this.reads.closeRound();
    try {
      this.#countLostTime();
      for (const command of this.#raft.take()) this.#execute(command);
    } catch (error) {
      this.#fatal(error);
    }
    this.#transport!.flush();
  }

  #execute(command: RaftCommand): void {
    const { proposals, reads } = this;
    this.#options.observe?.(command);
    switch (command.type) {
      case 'persist':
        this.#persist(command);
        break;
      case 'send':
        this.#send(command.message);
        break;
      case 'apply':
        this.#applyQueue.push({ type: 'apply', entries: command.entries });
        break;
      case 'proposalsAccepted':
        proposals.onAccepted(command.ids, command.term, command.firstIndex, this.#applied);
        break;
      case 'proposalsDropped':
        proposals.onDropped(command.ids, command.reason);
        break;
      case 'readReady':
        reads.onReady(command.ids, command.index);
        break;
      case 'readDropped':
        // `Reads` asks again after half an election timeout.
        break;
      case 'installSnapshot': {
        const durable = this.snapshots.beginInstall(command.meta);
        this.#after(durable, command.id, []);
        this.#applyQueue.push({ type: 'install', meta: command.meta, durable });
        break;
      }
      case 'sendSnapshot':
        void this.snapshots.send(command.message);
        break;
      case 'receiveSnapshot':
        this.snapshots.onWanted(command.message);
        break;
      case 'refuseSnapshot':
        this.snapshots.onRefused(command.message, command.reason);
        break;
      case 'compact':
        void this.snapshots.compact(command.through).catch(() => {});
        break;
      case 'roleChanged':
        this.#roleChanged(command);
        break;
      case 'transferEnded':
        this.#options.log.info('leadership transfer ended', { to: command.to, failure: command.failure });
        this.transfers.onEnded(command.to, command.failure);
        proposals.retry();
        break;
      case 'configurationChanged':
        this.#configuration = command.configuration;
        this.#options.log.info('configuration changed', {
          ...command.configuration,
          index: command.configurationIndex,
        });
        // The address of a new member is in the entry, which a command of the same batch hands to the disk.
        queueMicrotask(() => this.#options.onConfiguration());
        break;
      case 'diverged':
        this.#options.log.error("committed entries contradict the leader's", {
          leader: command.leader,
          index: command.index,
        });
        this.#fatal(new RaftError('RAFT_DIVERGED', `entry ${command.index} differs from that of ${command.leader}`));
        break;
      case 'ignored':
        this.#ignored(command.from, command.reason);
        break;
    }
  }

  #ignored(from: string, reason: string): void {
    this.counters.ignoredMessages++;
    this.#complaints.warn('ignored a message', { from, reason });
  }

  #send(message: Message): void {
    if (message.type === 'snapshot') throw new Error('a snapshot is sent on a connection of its own');
    const sent = this.#transport!.send(message);
    if (message.type !== 'propose') return;
    const ids = message.proposals.map(({ id }) => id);
    if (sent) this.proposals.onForwarded(ids, message.term);
    else this.proposals.onDropped(ids, 'noLeader');
  }

  #persist(command: Extract<RaftCommand, { type: 'persist' }>): void {
    const { id, hardState, entries, sync, messages } = command;
    if (hardState) this.#hardState = hardState;
    this.addresses.learn(entries);
    const written = this.#options.wal.append({ hardState: hardState ?? undefined, entries });
    // A commit index alone need not be durable. It only waits its turn, behind earlier disk work.
    if (sync || this.#disk === undefined) this.#after(written, id, messages);
    else this.#after(this.#disk, id, messages);
  }

  #after(disk: Promise<void>, id: number, messages: readonly Message[]): void {
    this.#disk = disk;
    disk.then(
      () => {
        if (this.#disk === disk) this.#disk = undefined;
        this.#durable(id, messages);
      },
      (error: unknown) => this.#fatal(error),
    );
  }

  #durable(id: number, messages: readonly Message[]): void {
    if (this.#stopped) return;
    for (const message of messages) this.#send(message);
    this.#step({ type: 'persisted', id });
  }

  #roleChanged({ role, term, leader }: Extract<RaftCommand, { type: 'roleChanged' }>): void {
    this.#options.log.info('role changed', { role, term, leader });
    if (leader !== null) this.counters.leaderChanges++;
    this.#options.onLeader(leader);
    if (leader === null) return;
    this.proposals.retry();
    this.reads.askAgain();
  }

  #fatal(error: unknown): void {
    if (this.#stopped) return;
    this.#stopped = true;
    clearInterval(this.#ticker);
    void this.#applyQueue.stop();
    this.#options.onFatal(error);
  }
}

/**
 * The first id for requests to other members. Answers to an earlier process of this member may still arrive, and none
 * of them must be taken for an answer to this process.
 */
const someId = (random: () => number): number => Math.floor(random() * 2 ** 32) * 2 ** 20;
