/**
 * Watches the objects that each store names (Secrets, ConfigMaps, a claim) one by one. So the operator sees a change at
 * once, and never reads any other Secret. It keeps only what `describe` makes of each, by default its version.
 */

import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { KubeClient } from '../../../kube/contract.ts';
import { configMaps, persistentVolumeClaims, secrets } from '../../../kube/kinds.ts';
import type { Key, Live, ResourceType } from '../../../kube/objects.ts';
import { createReflector } from '../../../kube/reflector.ts';

const types: Readonly<Record<'Secret' | 'ConfigMap' | 'PersistentVolumeClaim', ResourceType>> = {
  Secret: secrets,
  ConfigMap: configMaps,
  PersistentVolumeClaim: persistentVolumeClaims,
};

export interface Reference {
  readonly kind: keyof typeof types;
  readonly namespace: string;
  readonly name: string;
}

interface Followed {
  readonly id: string;
  readonly stop: AbortController;
  /** The version of each object, once the server has answered; empty if there is no such object. */
  readonly versions: (string | undefined)[];
}

export class References {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #wake: (key: Key) => void;
  readonly #describe: (object: Live) => string;
  readonly #followed = new Map<Key, Followed>();

  constructor(
    client: KubeClient,
    clock: Clock,
    wake: (key: Key) => void,
    describe = ({ metadata }: Live) => metadata.resourceVersion,
  ) {
    this.#describe = describe;
    this.#client = client;
    this.#clock = clock;
    this.#wake = wake;
  }

  /** The versions of all objects that the store `key` names, once they are known. Each change wakes the store. */
  follow(key: Key, references: readonly Reference[], log: Log): string | undefined {
    const id = references.map(({ kind, name }) => `${kind} ${name}`).join();
    let followed = this.#followed.get(key);
    if (followed?.id !== id) {
      this.forget(key);
      followed = { id, stop: new AbortController(), versions: references.map(() => undefined) };
      this.#followed.set(key, followed);
      for (const [at, reference] of references.entries()) this.#watch(key, followed, at, reference, log);
    }
    const { versions } = followed;
    return versions.includes(undefined) ? undefined : versions.join();
  }

  #watch(key: Key, followed: Followed, index: number, { kind, namespace, name }: Reference, log: Log): void {
    const at = (version: string) => {
      if (followed.versions[index] === version || followed.stop.signal.aborted) return;
      followed.versions[index] = version;
      this.#wake(key);
    };
    void createReflector({
      client: this.#client,
      type: types[kind],
      selection: { namespace, fieldSelector: `metadata.name=${name}` },
      sink: {
        replace: ([object]) => at(object ? this.#describe(object) : ''),
        upsert: (object) => at(this.#describe(object)),
        remove: () => at(''),
      },
      log,
      clock: this.#clock,
    }).run(followed.stop.signal);
  }

  forget(key: Key): void {
    this.#followed.get(key)?.stop.abort();
    this.#followed.delete(key);
  }

  close(): void {
    for (const key of [...this.#followed.keys()]) this.forget(key);
  }
}
