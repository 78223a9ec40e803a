/**
 * Writes objects through a kube-apiserver while members of its storage die. At the end, the members' data are compared
 * with what was written, and with what readers and watchers saw.
 */
import { isDeepStrictEqual } from 'node:util';
import { createLog } from '../../../src/base/log.ts';
import type { KubeClient } from '../../../src/kube/contract.ts';
import { type ConfigMap, configMaps } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { createReflector } from '../../../src/kube/reflector.ts';
import { until } from '../../setup/until.ts';
import { Churn } from './churn.ts';
import { PrintedWatch } from './printed-watch.ts';
import type { StorageMembers } from './storage.ts';

export interface TrialOptions {
  readonly client: KubeClient;
  readonly storage: StorageMembers;
  readonly kubectl: string;
  readonly kubeconfig: string;
  /** An existing namespace that no other client writes to. */
  readonly namespace: string;
  readonly seed: number;
}

type Versions = ReadonlyMap<string, string>;

const versionsOf = (objects: Iterable<Live<ConfigMap>>): Versions =>
  new Map([...objects].map(({ metadata }) => [metadata.name, metadata.resourceVersion]));

export class Trial {
  readonly churn: Churn;
  readonly #options: TrialOptions;
  readonly #watch: PrintedWatch;
  readonly #informed = new Map<string, Live<ConfigMap>>();
  readonly #over = new AbortController();
  readonly #reflecting: Promise<void>;

  constructor(options: TrialOptions) {
    this.#options = options;
    const { client, kubectl, kubeconfig, namespace, seed } = options;
    const informed = this.#informed;
    const reflector = createReflector({
      client,
      type: configMaps,
      selection: { namespace },
      log: createLog({ write: () => {} }),
      retryMs: [100, 1000],
      sink: {
        replace(objects) {
          informed.clear();
          for (const object of objects) informed.set(object.metadata.name, object);
        },
        upsert: (object) => informed.set(object.metadata.name, object),
        remove: (object) => informed.delete(object.metadata.name),
      },
    });
    this.#reflecting = reflector.run(this.#over.signal);
    this.#watch = new PrintedWatch(kubectl, kubeconfig, namespace);
    this.churn = new Churn(client, namespace, seed);
  }

  /** `kill -9` of the leader while clients write, and its restart. */
  async killLeader(): Promise<void> {
    const { storage } = this.#options;
    await this.#more(50);
    const leader = await storage.leader();
    await storage.killMember(leader);
    await this.#more(50);
    storage.startMember(leader);
    await until('all members hold the same', () => storage.compared());
  }

  async #more(count: number): Promise<void> {
    const wanted = this.churn.writes + count;
    await until(`${count} more writes`, async () => this.churn.writes >= wanted);
  }

  /** Ends the writers, and returns what is lost or stale. */
  async end(): Promise<readonly string[]> {
    await this.churn.stop();
    try {
      return await this.#compare();
    } finally {
      this.#over.abort();
      this.#watch.end();
      await this.#reflecting;
    }
  }

  async #compare(): Promise<readonly string[]> {
    const { client, storage, namespace } = this.#options;
    // Reads the storage directly, since kube-apiserver may answer from its cache.
    const stored = await storage.revisions(`/registry/configmaps/${namespace}/`);
    const { items, resourceVersion } = await client.list(configMaps, { namespace });
    const cached = await client.list(configMaps, { namespace, resourceVersion, resourceVersionMatch: 'NotOlderThan' });
    const written = items.filter(({ metadata }) => metadata.name.startsWith('churn-'));
    const wrong = [
      ...differences('a list', versionsOf(items), stored),
      ...differences('a list from the cache', versionsOf(cached.items), stored),
      ...differences(
        'what was written',
        this.churn.expected,
        new Map(written.map(({ metadata, data }) => [metadata.name, data!['value']!])),
      ),
    ];
    // Watchers may get the last events a moment later.
    await until('the watchers have seen all', async () => this.#unseen(stored).length === 0).catch(() => {});
    return [...wrong, ...this.#unseen(stored)];
  }

  #unseen(stored: Versions): readonly string[] {
    const printed = new Map([...stored.keys()].map((name) => [name, this.#watch.last.get(name) ?? 'nothing']));
    return [
      ...differences('the informer', versionsOf(this.#informed.values()), stored),
      ...differences('kubectl get --watch', printed, stored),
    ];
  }
}

function differences(who: string, has: Versions, stored: Versions): readonly string[] {
  if (isDeepStrictEqual(has, stored)) return [];
  const names = [...new Set([...has.keys(), ...stored.keys()])].filter((name) => has.get(name) !== stored.get(name));
  return names.map(
    (name) => `${who}: ${name} is ${has.get(name) ?? 'missing'}, and ${stored.get(name) ?? 'not there'}`,
  );
}
