/**
 * Clients that write all the time through the etcd protocol, and record what was acknowledged. At the end, all of it is
 * compared with the data of each member. They work with any engine.
 *
 * Every put has a key of its own and is never repeated. One that failed may have been applied or not, and both are
 * right. An acknowledged one must be there with its value, at the revision in the answer.
 */
import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient, type EtcdClientOptions } from '../../src/etcd/client.ts';
import { EtcdError } from '../../src/etcd/errors.ts';
import { until } from '../setup/until.ts';

export interface ClientsOptions {
  /** The endpoints for writer `n`, in the order in which to try them. Called again after each failure. */
  readonly endpoints: (writer: number) => readonly string[];
  /** Other settings of a connection, such as certificates. Called for each connection. */
  readonly connection?: () => Omit<EtcdClientOptions, 'endpoints' | 'deadlineMs'>;
  readonly writers?: number;
  /** The pause of a writer after each put, in milliseconds. */
  readonly paceMs?: number;
  /** The timeout of a put, in milliseconds. After it, the writer uses another endpoint. */
  readonly attemptMs?: number;
  /** The beginning of all keys. Values are derived from it. */
  readonly seed: string;
}

/** The result of a comparison. `wrong` is empty if no acknowledged write is lost, and no other data are there. */
export interface Comparison {
  readonly acknowledged: number;
  /** Puts without an answer that were applied. */
  readonly unansweredThere: number;
  readonly wrong: readonly string[];
  /** A hash of all data. It is equal on members with the same data. */
  readonly digest: string;
}

export interface CompareOptions {
  /** Only data up to this revision are expected, for a cluster that was restored from a snapshot. */
  readonly upTo?: number;
  readonly connection?: ClientsOptions['connection'];
}

/** A key as a member or an archive has it. */
export interface Found {
  readonly value: Uint8Array;
  readonly revision: number;
  readonly version: number;
}

const ascii = (text: string): Uint8Array => Buffer.from(text, 'latin1');
/** After this many puts, a writer reads its last one back, with a linearizable read. */
const readEvery = 16;
const page = 2000;

interface Writer {
  /** The revision of each acknowledged put, by its number. */
  readonly acknowledged: Map<number, number>;
  /** The numbers of puts without an answer. */
  readonly unanswered: Set<number>;
  next: number;
}

export class Clients {
  readonly #options: Required<Omit<ClientsOptions, 'connection'>> & Pick<ClientsOptions, 'connection'>;
  readonly #writers: readonly Writer[];
  /** The times of the acknowledgements, by `performance.now()`. */
  readonly #answers: number[] = [];
  readonly #stale: string[] = [];
  readonly #failures = new Map<string, number>();
  readonly #running: Promise<unknown>;
  #stopped = false;

  constructor(options: ClientsOptions) {
    this.#options = { writers: 4, paceMs: 10, attemptMs: 1000, ...options };
    this.#writers = Array.from({ length: this.#options.writers }, () => ({
      acknowledged: new Map(),
      unanswered: new Set(),
      next: 0,
    }));
    this.#running = Promise.all(this.#writers.map((writer, n) => this.#write(writer, n)));
  }

  get acknowledged(): number {
    return this.#answers.length;
  }

  /** The errors of failed puts, with their numbers, for messages. */
  get failures(): string {
    return [...this.#failures].map(([code, count]) => `${count} ${code}`).join(', ');
  }

  /** The highest revision of an acknowledged put. */
  get revision(): number {
    return Math.max(0, ...this.#writers.map(({ acknowledged }) => [...acknowledged.values()].at(-1) ?? 0));
  }

  /** The longest time between two acknowledged puts since `from`, in milliseconds. A present outage counts as well. */
  longestPauseMs(from: number): number {
    const begin = Math.max(
      this.#answers.findLastIndex((at) => at <= from),
      0,
    );
    const times = [...this.#answers.slice(begin), performance.now()];
    return times.slice(1).reduce((longest, at, n) => Math.max(longest, at - times[n]!), 0);
  }

  /** Resolves when `count` more puts have been acknowledged. */
  async more(count: number, withinMs?: number): Promise<void> {
    const before = this.acknowledged;
    await until(`${count} more puts`, () => this.acknowledged >= before + count, {
      withinMs,
      seen: () => `only ${this.acknowledged - before} (${this.failures})`,
    });
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  async #write(writer: Writer, n: number): Promise<void> {
    const { paceMs, attemptMs: deadlineMs, seed } = this.#options;
    let client: EtcdClient | undefined;
    for (let turn = n; !this.#stopped;) {
      if (client === undefined) {
        const endpoints = this.#options.endpoints(n);
        const endpoint = endpoints[turn % Math.max(endpoints.length, 1)];
        if (endpoint !== undefined)
          client = new EtcdClient({ ...this.#options.connection?.(), endpoints: [endpoint], deadlineMs });
      }
      const number = writer.next++;
      writer.unanswered.add(number);
      try {
        if (client === undefined) throw new Error('no endpoint');
        const response = await client.put({ key: ascii(keyFor(seed, n, number)), value: valueFor(seed, n, number) });
        this.#answers.push(performance.now());
        writer.unanswered.delete(number);
        writer.acknowledged.set(number, response.header!.revision);
        if (number % readEvery === 0) await this.#readBack(client, n, number);
        await delay(paceMs);
      } catch (error) {
        const code = error instanceof EtcdError ? error.code : String(error);
        this.#failures.set(code, (this.#failures.get(code) ?? 0) + 1);
        client?.close();
        client = undefined;
        turn++;
        // A member that has ended refuses at once. Without a pause, this would be a busy loop.
        await delay(Math.max(paceMs, 2));
      }
    }
    client?.close();
  }

  async #readBack(client: EtcdClient, n: number, number: number): Promise<void> {
    const key = keyFor(this.#options.seed, n, number);
    const { kvs, header } = await client.range({ key: ascii(key) });
    if (kvs.length === 0) this.#stale.push(`${key} was acknowledged, and a read at ${header!.revision} had it not`);
  }

  /** Reads all data from one member's own state, and compares them. The clients must be stopped first. */
  async compare(endpoint: string, options: CompareOptions = {}): Promise<Comparison> {
    const { seed } = this.#options;
    const found = new Map<string, Found>();
    const digest = createHash('sha256');
    const client = new EtcdClient({
      ...(options.connection ?? this.#options.connection)?.(),
      endpoints: [endpoint],
      // The comparison is not measured, and the machine may be busy.
      deadlineMs: 60_000,
    });
    try {
      if (options.upTo === undefined) await caughtUp(client, this.revision);
      for await (const kv of everything(client, seed)) {
        found.set(Buffer.from(kv.key).toString('latin1'), { ...kv, revision: kv.modRevision });
        digest.update(kv.key).update(`\0${kv.modRevision}\0${kv.version}\0`).update(kv.value);
      }
    } finally {
      client.close();
    }
    return { ...this.compareKeys(found, options.upTo), digest: digest.digest('hex').slice(0, 16) };
  }

  /** Compares the keys below the seed with what was acknowledged up to a revision. It ignores all other keys. */
  compareKeys(keys: ReadonlyMap<string, Found>, upTo = Number.POSITIVE_INFINITY): Omit<Comparison, 'digest'> {
    const { seed } = this.#options;
    const found = new Map([...keys].filter(([key]) => key.startsWith(`${seed}/`)));
    const wrong = [...this.#stale];
    let acknowledged = 0;
    let unansweredThere = 0;
    for (const [n, writer] of this.#writers.entries()) {
      for (const [number, revision] of writer.acknowledged) {
        const key = keyFor(seed, n, number);
        const there = found.get(key);
        found.delete(key);
        if (revision > upTo) {
          if (there) wrong.push(`${key} is there and was written at ${revision}, after ${upTo}`);
          continue;
        }
        acknowledged++;
        if (!there) wrong.push(`${key} was acknowledged at ${revision} and is missing`);
        else if (there.revision !== revision || there.version !== 1)
          wrong.push(`${key} was acknowledged at ${revision} and is at ${there.revision}, version ${there.version}`);
        else if (!sameBytes(there.value, valueFor(seed, n, number))) wrong.push(`${key} has another value`);
      }
      for (const number of writer.unanswered) {
        const key = keyFor(seed, n, number);
        const there = found.get(key);
        if (!there) continue;
        found.delete(key);
        unansweredThere++;
        if (!sameBytes(there.value, valueFor(seed, n, number))) wrong.push(`${key} has another value`);
      }
    }
    for (const key of found.keys()) wrong.push(`${key} is there and was never written`);
    return { acknowledged, unansweredThere, wrong: wrong.slice(0, 20) };
  }
}

const keyFor = (seed: string, writer: number, number: number): string =>
  `${seed}/${writer}/${String(number).padStart(8, '0')}`;

/** A binary value that depends only on the arguments. */
const valueFor = (seed: string, writer: number, number: number): Uint8Array =>
  createHash('sha512').update(`${seed} ${writer} ${number}`).digest();

const sameBytes = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;

/** A member may have entries in its log that it has not applied yet. */
async function caughtUp(client: EtcdClient, revision: number): Promise<void> {
  await until(`a member to get to revision ${revision}`, async () => {
    const { header } = await client.range({ key: Uint8Array.of(0), countOnly: true, serializable: true });
    return header!.revision >= revision;
  });
}

/** All keys below `seed` at one revision, from the member's own state. */
async function* everything(client: EtcdClient, seed: string) {
  const rangeEnd = ascii(`${seed}0`); // `0` follows `/`
  let key = ascii(`${seed}/`);
  let revision = 0;
  for (;;) {
    const { kvs, more, header } = await client.range({ key, rangeEnd, limit: page, revision, serializable: true });
    yield* kvs;
    const last = kvs.at(-1);
    if (!more || last === undefined) return;
    revision ||= header!.revision;
    key = Buffer.concat([last.key, Uint8Array.of(0)]);
  }
}
