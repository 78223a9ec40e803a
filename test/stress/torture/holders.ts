/**
 * Clients that hold leases, each with a key, and keep them alive through any member. A lease must not end before the
 * time that the last answer promised. When it is no longer kept alive, it must end at some time.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../../src/etcd/client.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { KeepAliveStream } from '../../member/serve/lease/keep-alive-stream.ts';
import { Chance } from '../soak/random.ts';
import type { Place } from './load.ts';

export interface HoldersOptions {
  readonly count: number;
  readonly seed: number;
  readonly places: () => readonly Place[];
  readonly onViolation: (what: string) => void;
}

export const leasePrefix = 'lease/';
const ttl = 5;
const deadlineMs = 2000;
const pauseMs = 200;

export class Holders {
  readonly #options: HoldersOptions;
  readonly #running: Promise<unknown>;
  /** The number of leases so far. */
  held = 0;
  renewed = 0;
  /** Which data the cluster has. */
  #lineage = 1;
  #ended = false;

  constructor(options: HoldersOptions) {
    this.#options = options;
    const holders = Array.from({ length: options.count }, (_, n) =>
      this.#hold(n, new Chance(options.seed + n * 15_485_863)),
    );
    this.#running = Promise.all(holders);
  }

  /** Resolves when no client keeps a lease alive any more. */
  async end(): Promise<void> {
    this.#ended = true;
    await this.#running;
  }

  /** Other data take the place of the cluster's. They may lack the leases that clients hold. */
  onReplaced(): void {
    this.#lineage++;
  }

  async #hold(n: number, chance: Chance): Promise<void> {
    while (!this.#ended) {
      const { endpoint } = chance.pick(this.#options.places());
      const etcd = new EtcdClient({ endpoints: [endpoint], deadlineMs });
      // Without an answer, the client was promised nothing.
      await this.#one(Buffer.from(`${leasePrefix}${n}`), etcd, chance).catch(() => {});
      etcd.close();
      await delay(pauseMs);
    }
  }

  async #one(key: Uint8Array, etcd: EtcdClient, chance: Chance): Promise<void> {
    let asked = performance.now();
    const lineage = this.#lineage;
    const { ID, TTL } = await etcd.call(methods.leaseGrant, { TTL: ttl, ID: '0' });
    let promised = asked + TTL * 1000;
    const expectAlive = (isAlive: boolean, what: string): void => {
      const early = promised - performance.now();
      if (isAlive || early <= 0 || lineage !== this.#lineage) return;
      this.#options.onViolation(`lease ${ID} ended at least ${Math.ceil(early)} ms before its time: ${what}`);
    };
    await etcd.put({ key, value: Buffer.from(ID), lease: ID });
    this.held++;
    for (let times = chance.below(8); times > 0 && !this.#ended; times--) {
      await delay(chance.below((ttl * 1000) / 2));
      asked = performance.now();
      const left = await this.#renew(ID, chance);
      if (left !== undefined) expectAlive(left > 0, 'a member knows it no more');
      if (left !== undefined && left > 0) {
        promised = asked + left * 1000;
        this.renewed++;
      }
      const { kvs } = await etcd.range({ key });
      expectAlive(kvs[0]?.lease === ID, 'its key is gone');
    }
    if (chance.below(3) === 0) await etcd.call(methods.leaseRevoke, { ID });
  }

  /** Undefined if there was no answer. */
  async #renew(id: string, chance: Chance): Promise<number | undefined> {
    const stream = new KeepAliveStream(chance.pick(this.#options.places()).endpoint);
    try {
      const answer = stream.renew(id).then(({ TTL }) => TTL);
      return await Promise.race([answer, delay(deadlineMs, undefined, { ref: false })]);
    } catch {
      return undefined;
    } finally {
      stream.close();
    }
  }
}
