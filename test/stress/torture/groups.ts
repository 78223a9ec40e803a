/**
 * Histories of a few keys each, which are used for some seconds. So each is short enough to be checked quickly, and
 * together they have everything that clients saw. When the time of a group is over, it is read once more, and written
 * to a file. Its final keys are compared at the end of the round.
 */
import { appendFileSync, createReadStream } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Chance } from '../soak/random.ts';
import {
  type Answer,
  afterAnswer,
  all,
  type Belief,
  hasChanged,
  isRead,
  type Operation,
  type Seen,
  type Transaction,
} from './operations.ts';

const liveGroups = 6;
const maxOperations = 150;
const maxAgeUs = 10_000_000;
/**
 * Each write without an answer may have been done at any time. With too many of them, the check would take too long.
 */
const maxUnknown = 6;
const linesAtOnce = 500;

export interface Group {
  readonly name: string;
  readonly born: number;
  readonly operations: Operation[];
  underWay: number;
  unknown: number;
  belief: Belief;
  /** Resolves when it has been read for the last time. */
  readonly closed: PromiseWithResolvers<void>;
}

/** The keys of each group at one revision. */
export type Contents = ReadonlyMap<string, readonly Seen[]>;

export interface History {
  readonly name: string;
  readonly operations: readonly Operation[];
}

/** The clock of a round, in whole microseconds. */
export const clock = (): (() => number) => {
  const origin = performance.now();
  return () => Math.round((performance.now() - origin) * 1000);
};

export interface GroupsOptions {
  readonly folder: string;
  readonly now: () => number;
  /** Reads a whole group, for as long as that takes. Rejects if nothing can be read any more. */
  readonly readAll: (group: Group) => Promise<Operation>;
}

export class Groups {
  readonly #options: GroupsOptions;
  readonly #live: Group[] = [];
  /** Those that were not read for the last time yet. */
  readonly #open = new Set<Group>();
  readonly #closing = new Set<Promise<void>>();
  /** The final keys of each group whose writes were all answered. */
  readonly settled = new Map<string, readonly Seen[]>();
  readonly #unsettled: string;
  /** Groups with writes that may still be done. */
  readonly unsettled = new Set<string>();
  /** The file with the revisions and times of all answers. */
  readonly answers: string;
  #answerLines: string[] = [];
  /** The revisions of all changes that were confirmed. */
  readonly changes: number[] = [];
  #born = 0;
  #batch = 0;
  #inBatch = 0;

  constructor(options: GroupsOptions) {
    this.#options = options;
    this.#unsettled = join(options.folder, 'unsettled.jsonl');
    this.answers = join(options.folder, 'answers.jsonl');
  }

  get now(): () => number {
    return this.#options.now;
  }

  /** How many groups wait for their last read. */
  get closing(): number {
    return this.#closing.size;
  }

  /** Whether clients may have written to this group. */
  isKnown(name: string): boolean {
    return this.settled.has(name) || this.unsettled.has(name);
  }

  pick(chance: Chance): Group {
    while (this.#live.length < liveGroups) {
      const name = `g${this.#born++}`;
      const closed = Promise.withResolvers<void>();
      const group = { name, born: this.now(), operations: [], underWay: 0, unknown: 0, belief: new Map(), closed };
      this.#live.push(group);
      this.#open.add(group);
    }
    return chance.pick(this.#live);
  }

  onAnswer(group: Group, transaction: Transaction, client: number, call: number, answer: Answer): void {
    const end = this.now();
    group.operations.push({ ...transaction, client, call, return: end, answer });
    group.belief = afterAnswer(transaction, answer, group.belief);
    this.#note(transaction, call, end, answer);
    this.#retireWhenDue(group);
  }

  /** A read without an answer can be left out. */
  onUnknown(group: Group, transaction: Transaction, client: number, call: number): void {
    if (isRead(transaction)) return;
    group.operations.push({ ...transaction, client, call });
    group.unknown++;
    this.#retireWhenDue(group);
  }

  onIdle(group: Group): void {
    group.underWay--;
    if (group.underWay === 0 && !this.#live.includes(group)) this.#close(group);
  }

  /** Starts no more groups. Resolves when each has been read for the last time. */
  async end(): Promise<void> {
    for (const group of this.#live.splice(0)) if (group.underWay === 0) this.#close(group);
    while (this.#closing.size > 0) await Promise.all(this.#closing);
  }

  /** Adds a read of all groups, which took place from `call` to `end`, to their histories. */
  onReadOfAll(client: number, call: number, end: number, revision: number, contents: Contents): void {
    const transaction: Transaction = { kind: 'read of all', success: [{ do: 'get', key: all }] };
    for (const { name, born, operations } of this.#open) {
      if (born > call || operations.length === 0) continue;
      const answer = { revision, succeeded: true, results: [{ records: contents.get(name) ?? [] }] };
      operations.push({ ...transaction, client, call, return: end, answer });
    }
  }

  /**
   * Ends all groups, and resolves to their names when each has been read for the last time. Call this while no client
   * can write: writes without an answer will not be done any more then.
   */
  async cut(): Promise<ReadonlySet<string>> {
    const open = [...this.#open];
    for (const group of this.#live.splice(0)) if (group.underWay === 0) this.#close(group);
    await Promise.all(open.map(({ closed }) => closed.promise));
    return new Set([...this.settled.keys(), ...this.unsettled, ...open.map(({ name }) => name)]);
  }

  /** Other data have taken the place of all that these groups had. */
  onReplaced(names: ReadonlySet<string>, contents: Contents): void {
    for (const name of names) {
      this.unsettled.delete(name);
      this.settled.set(name, contents.get(name) ?? []);
    }
  }

  /** The file with the groups that have ended since the last call. */
  rotate(): string | undefined {
    this.#flush();
    if (this.#inBatch === 0) return undefined;
    this.#inBatch = 0;
    return this.#batchFile(this.#batch++);
  }

  /** The groups with unanswered writes, with their keys at the end of the round. */
  async *withLastRead(read: (group: string) => Operation): AsyncGenerator<History> {
    if (this.unsettled.size === 0) return;
    for await (const line of createInterface({ input: createReadStream(this.#unsettled) })) {
      const { name, operations } = JSON.parse(line) as History;
      if (!this.unsettled.has(name)) continue;
      yield { name, operations: [...operations, read(name)] };
    }
  }

  #batchFile(number: number): string {
    return join(this.#options.folder, `batch-${number}.jsonl`);
  }

  #retireWhenDue(group: Group): void {
    const at = this.#live.indexOf(group);
    const old = this.now() - group.born > maxAgeUs;
    if (at >= 0 && (old || group.operations.length >= maxOperations || group.unknown >= maxUnknown))
      this.#live.splice(at, 1);
  }

  #close(group: Group): void {
    const done = (): void => {
      this.#open.delete(group);
      group.closed.resolve();
    };
    if (group.operations.length === 0) {
      done();
      return;
    }
    const closed = this.#options.readAll(group).then((last) => {
      group.operations.push(last);
      this.#note(last, last.call, last.return!, last.answer!);
      const line = `${JSON.stringify({ name: group.name, operations: group.operations } satisfies History)}\n`;
      appendFileSync(this.#batchFile(this.#batch), line);
      this.#inBatch++;
      if (group.unknown > 0) {
        appendFileSync(this.#unsettled, line);
        this.unsettled.add(group.name);
      } else {
        this.settled.set(group.name, last.answer!.results[0]!.records!);
      }
      done();
    });
    const tracked: Promise<void> = closed.finally(() => this.#closing.delete(tracked));
    // `end` reports the error.
    tracked.catch(() => {});
    this.#closing.add(tracked);
  }

  #note(transaction: Transaction, call: number, end: number, answer: Answer): void {
    const changed = hasChanged(transaction, answer);
    if (changed) this.changes.push(answer.revision);
    this.#answerLines.push(JSON.stringify({ call, return: end, revision: answer.revision, changed }));
    if (this.#answerLines.length >= linesAtOnce) this.#flush();
  }

  #flush(): void {
    if (this.#answerLines.length > 0) appendFileSync(this.answers, `${this.#answerLines.join('\n')}\n`);
    this.#answerLines = [];
  }
}
