/**
 * Makes the garbage collector of Kubernetes forget that owners were deleted. It remembers the last 500 absent owners,
 * and never asks for them again. So it would delete their dependents whenever it examines them, for example after a
 * scale-down.
 *
 * The collector examines each object that names an absent owner. Raftsman writes Roles without rules for that, since
 * they grant nothing.
 *
 * These Roles name more absent owners than the collector remembers, which pushes the old uids out. To test that, each
 * undeleted owner then gets such a Role as a dependent, and the collector has to keep it. If the test fails or cannot
 * run, as with encrypted Roles, only a restart of kube-controller-manager helps.
 */
import { createHash, randomUUID } from 'node:crypto';
import { COLLECTOR_PROBE } from '../../../api/put-back.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { crdKeyOf, formatObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import { OPENSHIFT_PREFIX } from '../../../archives/kubernetes/openshift-resources.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { type Kubernetes, LiveObjects, toFacts } from './live-objects.ts';
import { type ObjectFacts, type Owner, plain } from './object-facts.ts';
import type { PastObjects } from './past-objects.ts';

/** A few more than the collector remembers. */
const displacingOwners = 512;
const ownersPerProbe = 200;
/** The collector may need 30 s to learn of a kind. It sends about 20 requests a second, which all its work shares. */
const patience = { seconds: 60, secondsPerOwner: 0.25 };
const systemNamespace = 'kube-system';

const workloads = [
  'deployments',
  'replicasets',
  'statefulsets',
  'daemonsets',
  'jobs',
  'cronjobs',
  'controllers',
  `${OPENSHIFT_PREFIX}deploymentconfigs`,
  `${OPENSHIFT_PREFIX}buildconfigs`,
];

/** One way in which dependents name an object. The collector remembers each `apiVersion` apart. */
export interface Reference {
  readonly object: ObjectFacts;
  readonly owner: Owner;
}

/** Workloads and custom resources always count: the source may lack their dependents, or have them encrypted. */
export function listReferences(past: PastObjects, back: ReadonlySet<ObjectFacts>): Reference[] {
  const references = new Map<string, Reference>();
  const add = (object: ObjectFacts, owner: Owner) => {
    if (back.has(object) && owner.apiVersion) references.set(`${object.key} ${owner.apiVersion}`, { object, owner });
  };
  for (const owned of past.all)
    for (const owner of owned.owners)
      for (const object of past.findOwners({ ...owned, owners: [owner] })) add(object, owner);
  for (const object of back) {
    const { apiVersion, kind, name, uid } = object;
    if (uid && (workloads.includes(object.resource) || crdKeyOf(object))) add(object, { apiVersion, kind, name, uid });
  }
  return [...references.values()];
}

const inventOwner = (): Owner => ({ apiVersion: 'v1', kind: 'ConfigMap', name: COLLECTOR_PROBE, uid: randomUUID() });

/** The next attempt of a run that was killed replaces its probe. */
const nameProbe = (subject: string): string =>
  `${COLLECTOR_PROBE}-${createHash('sha256').update(subject).digest('hex').slice(0, 10)}`;

export class CollectorMemory {
  readonly #live: LiveKeys;
  readonly #kubernetes: Kubernetes;
  readonly #cluster: LiveObjects;
  readonly #pause: (milliseconds: number) => Promise<void>;

  constructor(live: LiveKeys, kubernetes: Kubernetes, pause: (milliseconds: number) => Promise<void>) {
    this.#live = live;
    this.#kubernetes = kubernetes;
    this.#cluster = new LiveObjects(live, kubernetes);
    this.#pause = pause;
  }

  /**
   * A busy collector may still have this dependent in its queue from the deletion, and would delete it again. A probe
   * queues behind it.
   */
  async awaitBacklog(dependent: ObjectFacts): Promise<void> {
    await this.#awaitAnswer(nameProbe(dependent.key));
  }

  /** Returns the objects that exist, and that the collector may still take for deleted. */
  async refresh(references: readonly Reference[]): Promise<ObjectFacts[]> {
    if (references.length === 0) return [];
    const name = nameProbe(references[0]!.owner.uid);
    const isAtWork = await this.#awaitAnswer(name);
    let unproven = references;
    // The collector keeps an owner in mind that it was asked for in between. So there is a second round.
    for (let round = 0; isAtWork && round < 2 && unproven.length > 0; round++) {
      if (!(await this.#probe(systemNamespace, name, Array.from({ length: displacingOwners }, inventOwner)))) break;
      unproven = await this.#findUnproven(name, await this.#keepPresent(unproven));
    }
    return [...new Set((await this.#keepPresent(unproven)).map(({ object }) => object))];
  }

  async #awaitAnswer(name: string): Promise<boolean> {
    return (await this.#readsPlainRoles()) && (await this.#probe(systemNamespace, name, [])) !== undefined;
  }

  async #findUnproven(name: string, references: readonly Reference[]): Promise<Reference[]> {
    const unproven = new Set(references);
    for (const [namespace, all] of Map.groupBy(references, ({ object }) => object.namespace ?? systemNamespace))
      for (let from = 0; from < all.length; from += ownersPerProbe) {
        const some = all.slice(from, from + ownersPerProbe);
        const kept = await this.#probe(
          namespace,
          name,
          some.map(({ owner }) => owner),
        );
        if (!kept) return [...unproven];
        for (const reference of some) if (kept.has(reference.owner.uid)) unproven.delete(reference);
      }
    return [...unproven];
  }

  async #keepPresent(references: readonly Reference[]): Promise<Reference[]> {
    const present = await this.#cluster.find(references.map(({ object }) => object));
    return references.filter(({ object, owner }) => {
      const now = present.get(object.key);
      return now !== undefined && !now.isTerminating && (now.uid ?? owner.uid) === owner.uid;
    });
  }

  /** One value that the API server cannot read would make every list of Roles fail. */
  async #readsPlainRoles(): Promise<boolean> {
    const prefix = formatObjectKey(this.#kubernetes.prefix, {
      resource: 'roles',
      namespace: systemNamespace,
      name: '',
    });
    for await (const stored of this.#live.read({ prefix })) {
      const role = toFacts(this.#kubernetes, stored);
      if (role?.content === 'readable' && role.encryption === plain && !role.isGenerated) return true;
    }
    return false;
  }

  /** The uids of those owners that the collector takes for present. Undefined if it does not answer. */
  async #probe(namespace: string, name: string, owners: readonly Owner[]): Promise<Set<string> | undefined> {
    const key = formatObjectKey(this.#kubernetes.prefix, { resource: 'roles', namespace, name });
    // The collector removes all absent owners at once. When this one is gone, it has judged the others.
    const absent = inventOwner();
    const creationTimestamp = timestamp(new Date());
    const metadata = { name, namespace, uid: randomUUID(), creationTimestamp, ownerReferences: [...owners, absent] };
    const value = Buffer.from(JSON.stringify({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata }));
    await this.#remove(key);
    try {
      const { found } = await this.#live.change([{ key, value, ifModRevision: 0 }]);
      if (!found[0]!.isWritten && !found[0]!.instead?.value.equals(value)) return undefined;
      for (let left = patience.seconds + patience.secondsPerOwner * owners.length; left > 0; left -= 0.25) {
        await this.#pause(250);
        const now = (await this.#cluster.find([{ key }])).get(key);
        if (now !== undefined && now.uid !== metadata.uid) return undefined;
        const kept = new Set(now?.owners.map(({ uid }) => uid));
        if (!kept.has(absent.uid)) return kept;
      }
      return undefined;
    } finally {
      await this.#remove(key);
    }
  }

  async #remove(key: string): Promise<void> {
    for await (const { modRevision } of this.#live.read({ key })) {
      const { found } = await this.#live.change([{ key, value: undefined, ifModRevision: modRevision }]);
      if (!found[0]!.isWritten) await this.#remove(key);
    }
  }
}
