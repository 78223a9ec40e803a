/** Reads what a plan needs of the running Kubernetes. It reads no whole cluster, and keeps no value. */
import {
  type CustomKinds,
  formatObjectKey,
  kindOfKey,
  parseObjectKey,
} from '../../../archives/kubernetes/object-keys.ts';
import type { StoredKey } from '../../../archives/state/records-at.ts';
import { runSideBySide } from '../../../base/side-by-side.ts';
import type { KeyRange, LiveKeys } from '../../../engines/live-keys.ts';
import { findLastingReason, isAlpha, isInUse, type LiveForms, type Present } from './leave-out.ts';
import { type Backend, type ObjectFacts, readFacts, serviceResource } from './object-facts.ts';
import type { PastObjects } from './past-objects.ts';

/** One Kubernetes among the keys of a cluster. */
export interface Kubernetes {
  readonly prefix: string;
  readonly customKinds: CustomKinds;
}

export function toFacts({ prefix, customKinds }: Kubernetes, stored: StoredKey): ObjectFacts | undefined {
  const place = parseObjectKey(prefix, stored.key);
  return place && readFacts(stored, place, kindOfKey(place, { customKinds }));
}

/** Each API server holds a Lease, under a new identity after each start. */
export const formatServerLeases = (prefix: string): string =>
  formatObjectKey(prefix, { resource: 'leases', namespace: 'kube-system', name: 'apiserver-' });

/** From this number of keys of one kind and namespace, one range is cheaper than a call for each. */
const MIN_FOR_RANGE = 32;

export class LiveObjects {
  readonly #live: LiveKeys;
  readonly #kubernetes: Kubernetes;
  readonly #revision: number | undefined;

  /** Without a revision, each read sees the present. */
  constructor(live: LiveKeys, kubernetes: Kubernetes, revision?: number) {
    this.#live = live;
    this.#kubernetes = kubernetes;
    this.#revision = revision;
  }

  /** What is under the keys of these objects. */
  async find(objects: Iterable<Pick<ObjectFacts, 'key'>>): Promise<Map<string, ObjectFacts>> {
    const keys = new Set([...objects].map(({ key }) => key));
    const folders = Map.groupBy(keys, (key) => key.slice(0, key.lastIndexOf('/') + 1));
    const ranges = [...folders].flatMap(([prefix, some]): KeyRange[] =>
      some.length < MIN_FOR_RANGE ? some.map((key) => ({ key })) : [{ prefix }],
    );
    const found = new Map<string, ObjectFacts>();
    await runSideBySide(ranges, async (range) => {
      for await (const object of this.#read(range, (key) => keys.has(key))) found.set(object.key, object);
    });
    return found;
  }

  async areReady(backends: readonly Backend[]): Promise<boolean> {
    for (const { namespace, name } of backends) {
      const prefix = formatObjectKey(this.#kubernetes.prefix, { resource: 'endpointslices', namespace, name: '' });
      let isReady = false;
      for await (const { readyService } of this.#read({ prefix })) isReady ||= readyService === name;
      if (!isReady) return false;
    }
    return true;
  }

  async readPresent(past: PastObjects, selected: readonly ObjectFacts[]): Promise<Present> {
    const related = selected.flatMap((object) =>
      [object, ...past.findParents(object), past.findVolume(object) ?? []].flat(),
    );
    const candidates = selected.filter((object) => findLastingReason(object) === undefined);
    const byResource = Map.groupBy(candidates, ({ resource }) => resource);
    const forms = new Map<string, LiveForms>();
    await runSideBySide([...byResource], async ([resource, some]) => {
      const found = await this.#readForms(resource, some);
      if (found.encryptions.size > 0) forms.set(resource, found);
    });
    return {
      objects: await this.find(related),
      addresses: byResource.has(serviceResource) ? await this.#readAddresses() : new Map(),
      forms,
      hasRestarted: await this.#hasRestarted(past),
    };
  }

  /** Stops as soon as live values have shown all forms that are asked for, which is usually at the first. */
  async #readForms(resource: string, asked: readonly ObjectFacts[]): Promise<LiveForms> {
    const askedEncryptions = [...new Set(asked.map(({ encryption }) => encryption))];
    const askedVersions = [...new Set(asked.filter(isAlpha).map(({ version }) => version!))];
    const encryptions = new Set<string>();
    const versions = new Set<string>();
    let count = 0;
    for await (const { content, encryption, version } of this.#readResource(resource)) {
      if (content === 'damaged') continue;
      count++;
      encryptions.add(encryption);
      if (version !== undefined) versions.add(version);
      if (
        askedEncryptions.every((encryption) => isInUse(encryption, encryptions)) &&
        askedVersions.every((version) => versions.has(version))
      )
        break;
    }
    return { encryptions, versions, count };
  }

  async #readAddresses(): Promise<Map<string, string[]>> {
    const holders = new Map<string, string[]>();
    for await (const { key, addresses = [] } of this.#readResource(serviceResource))
      for (const address of addresses) holders.set(address, [...(holders.get(address) ?? []), key]);
    return holders;
  }

  /** Also true if the API servers hold no Leases, since silence proves nothing. */
  async #hasRestarted(past: PastObjects): Promise<boolean> {
    let isSeen = false;
    for await (const lease of this.#read({ prefix: formatServerLeases(this.#kubernetes.prefix) })) {
      if (!lease.holder || lease.holder !== past.find(lease)?.holder) return true;
      isSeen = true;
    }
    return !isSeen;
  }

  #readResource(resource: string): AsyncIterable<ObjectFacts> {
    return this.#read({ prefix: formatObjectKey(this.#kubernetes.prefix, { resource, name: '' }) });
  }

  async *#read(range: KeyRange, isWanted = (_key: string) => true): AsyncIterable<ObjectFacts> {
    const revision = this.#revision;
    for await (const stored of this.#live.read(range, revision === undefined ? {} : { revision })) {
      const facts = isWanted(stored.key) ? toFacts(this.#kubernetes, stored) : undefined;
      if (facts !== undefined) yield facts;
    }
  }
}
