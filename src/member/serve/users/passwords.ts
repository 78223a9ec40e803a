/** Hashes and checks passwords with bcrypt, one after the other, in a thread that exists while there is work. */
import { Worker } from 'node:worker_threads';
import { etcdError } from '../../../etcd/errors.ts';
import type { Done, Task } from './bcrypt-thread.ts';

/** With more than this many waiting, clients would give up before their turn. */
const MAX_WAITING = 1_000;
const idleMs = 30_000;

/** The thread's file is beside this one, or beside the bundle that holds this one. */
const source = new URL(import.meta.url.endsWith('.ts') ? './bcrypt-thread.ts' : './bcrypt-thread.mjs', import.meta.url);

interface Waiting {
  readonly resolve: (result: string | boolean) => void;
  readonly reject: (error: unknown) => void;
}

export class Passwords {
  readonly #cost: number;
  #thread: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;
  #lastId = 0;
  readonly #waiting = new Map<number, Waiting>();

  /** `cost`: its logarithm, 4 to 31. */
  constructor(cost: number) {
    this.#cost = cost;
  }

  /** `hash` and `matches` reject with `ETCD_TOO_MANY_REQUESTS` if too many calls wait. */
  async hash(password: string): Promise<string> {
    return (await this.#ask({ password, cost: this.#cost })) as string;
  }

  /** Also false if `hash` is not a valid hash. */
  async matches(password: string, hash: string): Promise<boolean> {
    return (await this.#ask({ password, hash })) as boolean;
  }

  stop(): void {
    this.#end(etcdError('ETCD_STOPPED'));
  }

  #ask(task: { password: string; cost: number } | { password: string; hash: string }): Promise<string | boolean> {
    if (this.#waiting.size >= MAX_WAITING) return Promise.reject(etcdError('ETCD_TOO_MANY_REQUESTS'));
    clearTimeout(this.#idle);
    this.#thread ??= this.#start();
    const id = ++this.#lastId;
    const { promise, resolve, reject } = Promise.withResolvers<string | boolean>();
    this.#waiting.set(id, { resolve, reject });
    this.#thread.postMessage({ id, ...task } satisfies Task);
    return promise;
  }

  #start(): Worker {
    const thread = new Worker(source);
    thread.unref();
    thread.on('message', ({ id, result }: Done) => {
      this.#waiting.get(id)?.resolve(result);
      this.#waiting.delete(id);
      if (this.#waiting.size === 0) this.#idle = setTimeout(() => this.#end(), idleMs).unref();
    });
    thread.on('error', (error) => {
      if (this.#thread === thread) this.#end(error);
    });
    return thread;
  }

  #end(error?: unknown): void {
    clearTimeout(this.#idle);
    void this.#thread?.terminate();
    this.#thread = undefined;
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
  }
}
