/**
 * Compares the requests of clients and their answers with the log. The log gives all changes one order, and a read
 * comes after the last entry that was applied when it was answered. This order must match what clients saw
 * (linearizability): a request that was answered before another one was made comes before it. Each change occurs once,
 * and refused ones do not occur. Every answer must follow from the changes before it.
 */
import { CompactionRequest, DeleteRangeRequest, PutRequest, TxnRequest } from '../../../src/etcd/gen/rpc.ts';
import type { Entry } from '../../../src/member/raft/types.ts';
import { decodeEntry } from '../../../src/member/state/kv-entries.ts';
import type { Call } from './plan.ts';
import { Violation } from './violation.ts';

/** The value of a key at some point. */
export interface Held {
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}

/** The result of a change. */
export interface Outcome {
  readonly revision: number;
  readonly succeeded?: boolean;
  readonly deleted?: number;
}

export interface Operation {
  readonly name: string;
  readonly call: Call;
  readonly key: string;
  /** The operation must come after this entry, which a client already knew when it made the request. */
  readonly floor: number;
  state: 'asked' | 'answered' | 'refused' | 'unknown';
  /** The position of its entry. For a read, that of the last applied entry. */
  position: number | undefined;
  outcome: Outcome | undefined;
  /** For reads only. */
  seen: Held | undefined;
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

export class History {
  readonly operations: Operation[] = [];
  /** By the process and sequence number in the entry. */
  readonly #byTag = new Map<string, Operation>();
  readonly #positions = new Map<string, number>();
  #known = 0;

  /** The newest entry that a client knows of. */
  get known(): number {
    return this.#known;
  }

  ask(name: string, call: Call, key: string): Operation {
    const operation: Operation = {
      name,
      call,
      key,
      floor: this.#known,
      state: 'asked',
      position: undefined,
      outcome: undefined,
      seen: undefined,
    };
    this.operations.push(operation);
    return operation;
  }

  /** The operation has proposed this entry. */
  tag(operation: Operation, data: Uint8Array): void {
    const { process, sequence } = decodeEntry(0, data);
    this.#byTag.set(`${process}:${sequence}`, operation);
  }

  /** Called when a committed entry is seen for the first time. */
  committed(entry: Entry): void {
    if (entry.kind !== 'normal') return;
    const { process, sequence } = decodeEntry(entry.index, entry.data);
    const tag = `${process}:${sequence}`;
    const before = this.#positions.get(tag);
    const operation = this.#byTag.get(tag);
    const name = operation?.name ?? `an entry of process ${process}`;
    if (before !== undefined) throw new Violation(`${name} is in the log twice, at ${before} and at ${entry.index}`);
    this.#positions.set(tag, entry.index);
    if (!operation) return;
    operation.position = entry.index;
    if (operation.state === 'refused') throw new Violation(`${name} was refused and is in the log at ${entry.index}`);
    if (entry.index <= operation.floor) {
      throw new Violation(`${name} stands at ${entry.index}, before what was known when it was asked for`);
    }
  }

  answered(operation: Operation, outcome: Outcome): void {
    operation.state = 'answered';
    operation.outcome = outcome;
    const { position, name } = operation;
    if (position === undefined) throw new Violation(`${name} was acknowledged and is not committed`);
    this.#known = Math.max(this.#known, position);
  }

  read(operation: Operation, position: number, seen: Held | undefined): void {
    operation.state = 'answered';
    operation.position = position;
    operation.seen = seen;
    if (position < operation.floor) {
      throw new Violation(
        `${operation.name} saw the state at ${position}, and ${operation.floor} was known when it was asked for`,
      );
    }
    this.#known = Math.max(this.#known, position);
  }

  refused(operation: Operation): void {
    operation.state = 'refused';
    if (operation.position !== undefined) {
      throw new Violation(`${operation.name} was refused and is in the log at ${operation.position}`);
    }
  }

  /** Applies all entries, and checks every answer on the way. Returns the final state. */
  replay(entries: readonly Entry[]): Model {
    const model = new Model();
    const reads = this.operations.filter(({ call, state }) => call === 'read' && state === 'answered');
    reads.sort((one, other) => one.position! - other.position!);
    const byPosition = new Map(this.operations.filter(({ call }) => call !== 'read').map((one) => [one.position, one]));
    let next = 0;
    const readThrough = (position: number): void => {
      for (; next < reads.length && reads[next]!.position! <= position; next++) checkRead(reads[next]!, model);
    };
    readThrough(0);
    for (const entry of entries) {
      const outcome = model.apply(entry);
      const operation = byPosition.get(entry.index);
      if (operation?.state === 'answered' && outcome) checkOutcome(operation, outcome);
      readThrough(entry.index);
    }
    if (next < reads.length) throw new Violation(`${reads[next]!.name} saw what was never committed`);
    for (const { name, state, position, call } of this.operations) {
      if (call === 'read' || state !== 'answered') continue;
      if (position === undefined || position > entries.length) throw new Violation(`acknowledged ${name} is lost`);
    }
    return model;
  }
}

function checkRead({ name, key, seen, position }: Operation, model: Model): void {
  const [expected, found] = [model.keys.get(key), seen].map((held) => JSON.stringify(held ?? null));
  if (expected !== found) throw new Violation(`${name} saw ${found} at ${position}, where there is ${expected}`);
}

function checkOutcome({ name, outcome, position }: Operation, expected: Outcome): void {
  for (const [what, value] of Object.entries(expected)) {
    const found = outcome![what as keyof Outcome];
    if (found !== value) throw new Violation(`${name} at ${position}: ${what} ${found}, where it must be ${value}`);
  }
}

/** The state in its simplest form. */
export class Model {
  revision = 1;
  readonly keys = new Map<string, Held>();

  apply(entry: Entry): Outcome | undefined {
    if (entry.kind !== 'normal') return undefined;
    const { kind, payload } = decodeEntry(entry.index, entry.data);
    switch (kind) {
      case 'put':
        this.#put(PutRequest.decode(payload));
        return { revision: this.revision };
      case 'deleteRange': {
        const deleted = this.#delete(DeleteRangeRequest.decode(payload));
        return { revision: this.revision, deleted };
      }
      case 'txn':
        return this.#txn(TxnRequest.decode(payload));
      case 'compact':
        // A compaction changes nothing at the newest revision.
        CompactionRequest.decode(payload);
        return undefined;
      default:
        return undefined;
    }
  }

  #put({ key, value }: PutRequest): void {
    const before = this.keys.get(text(key));
    this.revision++;
    this.keys.set(text(key), {
      value: text(value),
      createRevision: before?.createRevision ?? this.revision,
      modRevision: this.revision,
      version: (before?.version ?? 0) + 1,
    });
  }

  #delete({ key }: DeleteRangeRequest): number {
    if (!this.keys.delete(text(key))) return 0;
    this.revision++;
    return 1;
  }

  /** Clients here send only transactions with one comparison, and one operation for each result. */
  #txn({ compare, success, failure }: TxnRequest): Outcome {
    const [{ key, targetUnion } = {}] = compare;
    const held = this.keys.get(text(key!));
    const succeeded =
      targetUnion?.$case === 'value'
        ? held?.value === text(targetUnion.value)
        : (held?.modRevision ?? 0) === (targetUnion?.value ?? 0);
    const [operation] = succeeded ? success : failure;
    if (operation?.request?.$case === 'requestPut') this.#put(operation.request.value);
    if (operation?.request?.$case === 'requestDeleteRange') this.#delete(operation.request.value);
    return { revision: this.revision, succeeded };
  }
}
