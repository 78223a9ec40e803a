/**
 * Members that share one log, without network and disk. The test decides which one leads, which ones know that, and
 * what their clocks say.
 */
import { createLog } from '../../../../src/base/log.ts';
import { asMemberId, type EntryKind } from '../../../../src/member/raft/types.ts';
import { LeaseCounters } from '../../../../src/member/serve/lease/lease-counters.ts';
import { type LeaseQuestion, Lessor } from '../../../../src/member/serve/lease/lessor.ts';
import { KeyValues } from '../../../../src/member/state/kv.ts';
import { ManualClock } from '../../manual-clock.ts';

export const electionMs = 1000;

interface LogEntry {
  readonly term: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** Lets all work continue that waits for no timer. */
export const settle = async (): Promise<void> => {
  for (let n = 0; n < 3; n++) await new Promise((done) => setImmediate(done));
};

export class Replicas {
  readonly entries: LogEntry[] = [];
  readonly all: readonly Replica[];
  term = 0;
  leader: Replica;

  constructor(size: number, checkpointMs?: number) {
    this.all = Array.from({ length: size }, (_, n) => new Replica(this, n, checkpointMs));
    this.leader = this.all[0]!;
    this.elect(this.leader);
    for (const replica of this.all) replica.learn();
  }

  /** Makes this member the leader. The others do not know it until they `learn`. */
  elect(replica: Replica): void {
    this.term++;
    this.leader = replica;
    this.append({ kind: 'noop', data: new Uint8Array(0) });
    replica.learn();
  }

  append(entry: Omit<LogEntry, 'term'>): void {
    this.entries.push({ ...entry, term: this.term });
  }

  /** All members that know the leader apply the log. */
  async apply(): Promise<void> {
    for (let before = -1; before !== this.entries.length;) {
      before = this.entries.length;
      for (const replica of this.all) if (replica.term === this.term) replica.apply();
      await settle();
    }
  }
}

export class Replica {
  readonly id;
  readonly clock = new ManualClock();
  readonly counters = new LeaseCounters();
  readonly keyValues: KeyValues;
  readonly lessor: Lessor;
  readonly #replicas: Replicas;
  term = 0;
  #leader: string | undefined;
  /** Reads that are not confirmed by a quorum yet. */
  readonly #unconfirmed: (() => void)[] = [];
  /** The member learns late that its reads are confirmed. */
  #isSlow = false;
  readonly #confirmed: (() => void)[] = [];

  constructor(replicas: Replicas, n: number, checkpointMs: number | undefined) {
    this.#replicas = replicas;
    this.id = asMemberId(`${n + 1}`);
    this.keyValues = new KeyValues({ process: n + 1 });
    const driver = {
      memberId: this.id,
      leaderId: () => this.#leader,
      term: () => this.term,
      commitIndex: () => this.keyValues.appliedIndex,
      propose: (data: Uint8Array) => replicas.append({ kind: 'normal', data }),
      linearize: () => new Promise<void>((resolve) => this.#read(resolve)),
    };
    const { keyValues, clock, counters } = this;
    const log = createLog({ write: () => {} });
    this.lessor = new Lessor({ keyValues, driver, clock, counters, log, electionMs, checkpointMs });
    keyValues.watchLeases((id) => this.lessor.onLease(id));
  }

  /** Tells the member which one leads, and in which term. */
  learn(): void {
    this.term = this.#replicas.term;
    this.#leader = this.#replicas.leader.id;
    this.lessor.onChange();
    this.apply();
    for (const resolve of this.#unconfirmed.splice(0)) resolve();
  }

  apply(): void {
    const { entries } = this.#replicas;
    for (let index = this.keyValues.appliedIndex; index < entries.length; index++) {
      const { term, data, kind } = entries[index]!;
      this.keyValues.apply(index + 1, term, data, kind);
    }
    this.lessor.onChange();
  }

  /**
   * Resolves to seconds, -1 if there is no such lease, or undefined if this member does not lead. It takes as long as
   * the member's clock needs.
   */
  ask(kind: LeaseQuestion['kind'], id: string): Promise<number | undefined> {
    return new Promise((answer) => void this.lessor.take([{ kind, id, answer }]));
  }

  set isSlow(isSlow: boolean) {
    this.#isSlow = isSlow;
    if (isSlow) return;
    for (const resolve of this.#confirmed.splice(0)) resolve();
  }

  #read(resolve: () => void): void {
    if (this.term !== this.#replicas.term) this.#unconfirmed.push(resolve);
    else if (this.#isSlow) this.#confirmed.push(resolve);
    else {
      this.apply();
      resolve();
    }
  }
}
