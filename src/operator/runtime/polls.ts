/**
 * Polls what no watch reports: members and running Jobs. Polls run beside the reconciles, a bounded number at a time
 * and each for a bounded time, so that one that hangs delays no other. A reconcile reads the last answers.
 */

import type { Clock } from '../../base/clock.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { Key } from '../../kube/objects.ts';
import { same } from './manifests.ts';

/**
 * Regular polls are limited to a hundred a second: if there are more than some hundred questions, each is asked less
 * often, but often enough to keep its connection. A question that is asked more than once a second waits for something,
 * and keeps its pace.
 */
const EACH_MS = 10;
const RAREST_MS = 20_000;
const HASTY_MS = 1_000;

/**
 * One unanswered poll may be chance. A member that missed two hangs or is cut off, whatever its pod's condition says.
 */
export const SILENT_AFTER = 2;

export interface Question<T> {
  /** Such as a pod's name. Of a group's questions with the same ID, only the last is asked. */
  readonly id: string;
  /** When it changes, the question is another one: earlier answers do not count. */
  readonly of: string;
  /** When it changes, the question is asked again at once; earlier answers count until then. */
  readonly again?: string;
  readonly ask: (signal: AbortSignal) => Promise<T>;
}

export interface PollAnswer<T> {
  readonly value?: T;
  /** When the value came, in milliseconds on the polls' own clock. */
  readonly at?: number;
  /** How many polls in a row have failed since. */
  readonly failures: number;
  /** When the first of these began, on the same clock as `at`. */
  readonly failingSince?: number;
  readonly error?: unknown;
}

export interface PollOptions<T> {
  readonly clock: Clock;
  /** How long an answer counts at most, in milliseconds; undefined: for good. */
  readonly everyMs: (answer: PollAnswer<T>) => number | undefined;
  readonly timeoutMs: number;
  readonly concurrency: number;
  /** Called when an answer differs from the one before. */
  readonly wake: (group: Key) => void;
}

interface Entry<T> {
  readonly group: Key;
  question: Question<T>;
  answer: PollAnswer<T>;
  /** When it is asked next. */
  beat: Beat<T> | undefined;
  asking: AbortController | undefined;
  waiting: boolean;
  /** Another poll was asked for during this one, whose answer may be outdated already. */
  stale?: boolean;
}

/**
 * The questions that are asked at one time. With a timer for each, V8 had to collect its old heap three times a minute.
 */
interface Beat<T> {
  readonly at: number;
  /** Includes those that have left the beat. */
  readonly entries: Entry<T>[];
  /** How many have not left. */
  size: number;
  readonly cancel: () => void;
}

export class Polls<T> {
  readonly #options: PollOptions<T>;
  readonly #groups = new Map<Key, Map<string, Entry<T>>>();
  readonly #waiting: Entry<T>[] = [];
  readonly #beats = new Map<number, Beat<T>>();
  #running = 0;
  /** How many questions there are. */
  #size = 0;
  #closed = false;

  constructor(options: PollOptions<T>) {
    this.#options = options;
  }

  /** Sets the questions of a group, in place of those before. An empty list forgets the group. */
  ask(group: Key, questions: readonly Question<T>[]): void {
    if (this.#closed) return;
    const before = this.#groups.get(group) ?? new Map<string, Entry<T>>();
    const unique = new Map(questions.map((question) => [question.id, question]));
    this.#size += unique.size - before.size;
    const after = new Map<string, Entry<T>>();
    const due: Entry<T>[] = [];
    for (const question of unique.values()) {
      const old = before.get(question.id);
      if (old && old.question.of === question.of) {
        if (old.question.again !== question.again) due.push(old);
        old.question = question;
        after.set(question.id, old);
        before.delete(question.id);
        continue;
      }
      const entry: Entry<T> = {
        group,
        question,
        answer: { failures: 0 },
        beat: undefined,
        asking: undefined,
        waiting: false,
      };
      after.set(question.id, entry);
      due.push(entry);
    }
    for (const entry of before.values()) this.#stop(entry);
    if (after.size === 0) this.#groups.delete(group);
    else this.#groups.set(group, after);
    for (const entry of due) this.#queue(entry);
  }

  /** Asks a group's questions again at once, after an action that changes the answers. */
  refresh(group: Key): void {
    for (const entry of this.#groups.get(group)?.values() ?? []) {
      if (entry.asking) entry.stale = true;
      else this.#queue(entry);
    }
  }

  answers(group: Key): ReadonlyMap<string, PollAnswer<T>> {
    return new Map([...(this.#groups.get(group) ?? [])].map(([id, { answer }]) => [id, answer]));
  }

  answer(group: Key, id: string): PollAnswer<T> | undefined {
    return this.#groups.get(group)?.get(id)?.answer;
  }

  close(): void {
    this.#closed = true;
    for (const entries of this.#groups.values()) for (const entry of entries.values()) this.#stop(entry);
    this.#groups.clear();
    this.#waiting.length = 0;
  }

  #stop(entry: Entry<T>): void {
    this.#leaveBeat(entry);
    entry.asking?.abort();
  }

  #queue(entry: Entry<T>): void {
    this.#leaveBeat(entry);
    if (entry.waiting) return;
    entry.waiting = true;
    this.#waiting.push(entry);
    this.#next();
  }

  #next(): void {
    while (this.#running < this.#options.concurrency) {
      const next = this.#waiting.shift();
      if (!next) return;
      next.waiting = false;
      if (this.#current(next) && !next.asking) void this.#run(next);
    }
  }

  #current(entry: Entry<T>): boolean {
    return !this.#closed && this.#groups.get(entry.group)?.get(entry.question.id) === entry;
  }

  #paced(every: number | undefined): number | undefined {
    return every === undefined || every < HASTY_MS ? every : Math.max(every, Math.min(RAREST_MS, this.#size * EACH_MS));
  }

  #askLater(entry: Entry<T>): void {
    const every = this.#paced(this.#options.everyMs(entry.answer));
    if (every === undefined) return;
    // All questions keep one beat: a process that wakes up for each of them takes twice the processor time.
    const now = this.#options.clock.monotonic();
    const at = (Math.floor(now / every) + 1) * every;
    entry.beat = this.#beats.get(at) ?? this.#newBeat(at, at - now);
    entry.beat.entries.push(entry);
    entry.beat.size += 1;
  }

  #newBeat(at: number, inMs: number): Beat<T> {
    const cancel = this.#options.clock.after(inMs, () => {
      this.#beats.delete(at);
      for (const entry of beat.entries) if (entry.beat === beat) this.#queue(entry);
    });
    const beat: Beat<T> = { at, entries: [], size: 0, cancel };
    this.#beats.set(at, beat);
    return beat;
  }

  #leaveBeat(entry: Entry<T>): void {
    const { beat } = entry;
    entry.beat = undefined;
    if (beat === undefined || --beat.size > 0) return;
    beat.cancel();
    if (this.#beats.get(beat.at) === beat) this.#beats.delete(beat.at);
  }

  async #run(entry: Entry<T>): Promise<void> {
    this.#running += 1;
    const { question } = entry;
    const asking = new AbortController();
    entry.asking = asking;
    const before = entry.answer;
    const began = this.#options.clock.monotonic();
    const limit = this.#options.clock.after(this.#options.timeoutMs, () =>
      asking.abort(new Error(`no answer within ${this.#options.timeoutMs} ms`)),
    );
    try {
      const value = await question.ask(asking.signal);
      entry.answer = { value, at: this.#options.clock.monotonic(), failures: 0 };
    } catch (error) {
      const cause = asking.signal.aborted ? (asking.signal.reason ?? error) : error;
      const failingSince = before.failingSince ?? began;
      entry.answer = { ...before, failures: before.failures + 1, failingSince, error: cause };
    } finally {
      limit();
      entry.asking = undefined;
      this.#running -= 1;
    }
    if (this.#current(entry)) {
      if (entry.stale || entry.question.again !== question.again) {
        entry.stale = false;
        this.#queue(entry);
      } else {
        this.#askLater(entry);
      }
      if (isNews(before, entry.answer)) this.#options.wake(entry.group);
    }
    this.#next();
  }
}

/**
 * A silence that goes on is news only if its cause changes: a member that hangs needs other help than one that does not
 * listen.
 */
function isNews<T>(before: PollAnswer<T>, after: PollAnswer<T>): boolean {
  if (after.failures > SILENT_AFTER) return causeOf(before.error) !== causeOf(after.error);
  return before.failures !== after.failures || !same(before.value, after.value);
}

/** Not the message, which can differ at each poll. */
const causeOf = (error: unknown) => (error instanceof EngineError ? `${error.code} ${error.reason}` : undefined);
