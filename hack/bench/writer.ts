/**
 * Clients that write all the time, one for each member, at a steady pace, whether earlier writes were answered or not.
 * The longest time in which none of them got an answer is the outage of the cluster. It does not include how long a
 * client with a single endpoint needs to find another member. The clients run in a thread of their own, so that work of
 * the benchmark does not look like an outage. A hundred writes a second are enough to notice one, and leave the two
 * cores to the members.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { EtcdClient } from '../../src/etcd/client.ts';
import type { ClientTls } from '../../src/etcd/security.ts';

const everyMs = 10;
/** If a member has forwarded a put to a dead leader, it never answers. */
const attemptMs = 300;
/**
 * The most puts that wait for each member. Otherwise, those that pile up in an outage would delay the ones after it.
 */
const underWayAtMost = 20;
const key = Buffer.from('bench/outage');

/** The clock that all threads of a process share, in milliseconds. */
export const now = (): number => Number(process.hrtime.bigint()) / 1e6;

interface Asked {
  readonly endpoints: readonly string[];
  readonly tls: ClientTls | undefined;
}

export class Writer {
  readonly #worker: Worker;
  readonly #failed: Promise<never>;

  constructor(endpoints: readonly string[], tls?: ClientTls) {
    this.#worker = new Worker(new URL(import.meta.url), { workerData: { endpoints, tls } satisfies Asked });
    this.#failed = new Promise((_, reject) =>
      this.#worker
        .once('error', reject)
        .once('exit', (code) => reject(new Error(`the thread that writes has ended: ${code}`))),
    );
    this.#failed.catch(() => {});
  }

  /** The longest time without an answer since `from`, in milliseconds. A present outage counts as well. */
  longestGapMs(from: number): Promise<number> {
    const answer = new Promise<number>((resolve) => this.#worker.once('message', resolve));
    this.#worker.postMessage(from);
    return Promise.race([answer, this.#failed]);
  }

  /** Resolves when answers have come for `forMs` without a pause of `withinMs`. Rejects after `maxMs`. */
  async steady(forMs: number, withinMs: number, maxMs: number): Promise<void> {
    const end = now() + maxMs;
    for (;;) {
      const from = now();
      await delay(forMs);
      if ((await this.longestGapMs(from)) < withinMs) return;
      if (now() > end) throw new Error(`writes were not steady within ${maxMs / 1000} s`);
    }
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}

function write({ endpoints, tls }: Asked): void {
  const answers = [now()];
  const clients = endpoints.map((endpoint) => {
    const settings = { endpoints: [endpoint], deadlineMs: attemptMs };
    return { etcd: new EtcdClient(tls === undefined ? settings : { ...settings, tls }), underWay: 0 };
  });
  let turn = 0;
  setInterval(() => {
    const client = clients[turn % clients.length]!;
    const value = Buffer.from(`${turn++}`);
    if (client.underWay >= underWayAtMost) return;
    client.underWay++;
    client.etcd
      .put({ key, value })
      .then(
        () => answers.push(now()),
        () => {},
      )
      .finally(() => client.underWay--);
  }, everyMs);
  parentPort!.on('message', (from: number) => {
    const begin = answers.findLastIndex((at) => at <= from);
    const times = [...answers.slice(Math.max(begin, 0)), now()];
    parentPort!.postMessage(Math.max(...times.slice(1).map((at, n) => at - times[n]!)));
  });
}

if (!isMainThread) write(workerData as Asked);
