/**
 * Clients that write all the time, one to each address that a cluster ever had. They note every write that is
 * acknowledged.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { patientClient } from '../etcd/client.ts';
import type { LiveCluster } from './live-cluster.ts';

export interface Acknowledged {
  /** Its value is the key itself. */
  readonly key: string;
  /** The ID of the cluster that has acknowledged it. */
  readonly clusterId: string;
  readonly revision: number;
  readonly sentAt: number;
  readonly at: number;
}

export const WRITTEN = 'all-the-time/';

/** The pauses of a writer, in milliseconds. They leave the processors to the members. */
const PAUSE_MS = { afterWrite: 50, afterFailure: 100 } as const;

export class Writers {
  readonly acknowledged: Acknowledged[] = [];
  /** For each write that was not acknowledged: its address, its time and its error. */
  readonly failures: string[] = [];
  readonly #deadlineMs: number;
  readonly #addresses = new Map<string, Promise<void>>();
  readonly #cluster: LiveCluster;
  readonly #finding: Promise<void>;
  #goesOn = true;

  constructor(cluster: LiveCluster, { deadlineMs = 3_000 } = {}) {
    this.#deadlineMs = deadlineMs;
    this.#cluster = cluster;
    this.#finding = this.#find();
  }

  async #find(): Promise<void> {
    while (this.#goesOn) {
      for (const url of [...this.#cluster.endpoints(0), ...this.#cluster.endpoints(1)])
        if (!this.#addresses.has(url)) this.#addresses.set(url, this.#write(url, this.#addresses.size));
      await delay(PAUSE_MS.afterFailure);
    }
  }

  async #write(url: string, writer: number): Promise<void> {
    let client: EtcdClient | undefined;
    for (let n = 0; this.#goesOn; n++) {
      client ??= patientClient({ endpoints: [url], deadlineMs: this.#deadlineMs, ...this.#cluster.connection() });
      const key = `${WRITTEN}${writer}/${String(n).padStart(6, '0')}`;
      const sentAt = Date.now();
      const answer = await client
        .put({ key: Buffer.from(key), value: Buffer.from(key) })
        .catch(
          (error: Error) => void this.failures.push(`${url} at ${new Date(sentAt).toISOString()}: ${error.message}`),
        );
      if (answer) {
        const { clusterId, revision } = answer.header!;
        this.acknowledged.push({ key, clusterId, revision, sentAt, at: Date.now() });
      } else {
        // A new client connects at once, where this one would wait longer and longer.
        client.close();
        client = undefined;
      }
      await delay(answer ? PAUSE_MS.afterWrite : PAUSE_MS.afterFailure);
    }
    client?.close();
  }

  async end(): Promise<void> {
    this.#goesOn = false;
    await this.#finding;
    await Promise.all(this.#addresses.values());
  }
}
