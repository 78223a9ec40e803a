/**
 * Clients that write ConfigMaps through a kube-apiserver, and repeat each write until it is answered. So the final
 * objects are known.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { KubeClient } from '../../../src/kube/contract.ts';
import { type ConfigMap, configMaps } from '../../../src/kube/kinds.ts';
import { Chance } from '../../stress/soak/random.ts';

export class Churn {
  /** The expected value of each object. */
  readonly expected = new Map<string, string>();
  writes = 0;
  failures = 0;
  readonly #client: KubeClient;
  readonly #namespace: string;
  readonly #running: Promise<unknown>;
  #stopped = false;

  constructor(client: KubeClient, namespace: string, seed: number, writers = 4) {
    this.#client = client;
    this.#namespace = namespace;
    this.#running = Promise.all(Array.from({ length: writers }, (_, at) => this.#write(at, new Chance(seed + at))));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  async #write(writer: number, chance: Chance): Promise<void> {
    for (let turn = 0; !this.#stopped; turn++) {
      const name = `churn-${writer}-${chance.below(20)}`;
      const gone = this.expected.has(name) && chance.below(4) === 0;
      await this.#until(() => (gone ? this.#remove(name) : this.#apply(name, String(turn))));
      if (gone) this.expected.delete(name);
      else this.expected.set(name, String(turn));
      this.writes++;
      await delay(20);
    }
  }

  /** Repeats a write until it is answered. It may happen twice, which is no problem. */
  async #until(write: () => Promise<unknown>): Promise<void> {
    for (;;) {
      try {
        await write();
        return;
      } catch {
        this.failures++;
        await delay(100);
      }
    }
  }

  #apply(name: string, value: string): Promise<unknown> {
    const object: ConfigMap = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: this.#namespace },
      data: { value },
    };
    return this.#client.apply(configMaps, object, { timeoutMs: 10_000 });
  }

  #remove(name: string): Promise<unknown> {
    return this.#client.delete(configMaps, { name, namespace: this.#namespace }, { timeoutMs: 10_000 });
  }
}
