/** The objects at the chosen moment, and how they depend on each other. */
import { crdKeyOf, namespaceResource, type ObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import { claimResource, type ObjectFacts, volumeResource } from './object-facts.ts';

const formatPlace = ({ resource, namespace = '', name }: ObjectKey) => `${resource} ${namespace} ${name}`;

/** The number of the pod that a StatefulSet gives this claim. Undefined if it is no claim of its templates. */
export function findOrdinal(set: ObjectFacts, { resource, namespace, name }: ObjectKey): number | undefined {
  if (resource !== claimResource || namespace !== set.namespace) return undefined;
  const [, prefix = '', ordinal] = /^(.*-)(\d+)$/.exec(name) ?? [];
  return set.claims?.prefixes.includes(prefix) ? Number(ordinal) : undefined;
}

export class PastObjects {
  /** In the order of keys. */
  readonly all: readonly ObjectFacts[];
  readonly #byPlace = new Map<string, ObjectFacts>();
  /** By uid. An object whose uid cannot be read is here by kind, namespace and name. */
  readonly #asOwner = new Map<string, ObjectFacts>();

  constructor(objects: Iterable<ObjectFacts>) {
    this.all = [...objects].sort((object, other) => (object.key < other.key ? -1 : 1));
    for (const object of this.all) {
      this.#byPlace.set(formatPlace(object), object);
      this.#asOwner.set(object.uid ?? formatPlace({ ...object, resource: object.kind }), object);
    }
  }

  find(place: ObjectKey): ObjectFacts | undefined {
    return this.#byPlace.get(formatPlace(place));
  }

  /** Those that existed at the moment. */
  findOwners({ owners, namespace }: ObjectFacts): ObjectFacts[] {
    return owners.flatMap(({ kind: resource, name, uid }) => {
      const byName = [formatPlace({ resource, namespace, name }), formatPlace({ resource, name })];
      const owner = [uid, ...byName].map((id) => this.#asOwner.get(id)).find(Boolean);
      // Kubernetes looks for no owner in another namespace.
      return owner !== undefined && (owner.namespace ?? namespace) === namespace ? [owner] : [];
    });
  }

  /** A claim comes back without its owners. */
  findNeededOwners(object: ObjectFacts): ObjectFacts[] {
    return object.resource === claimResource ? [] : this.findOwners(object);
  }

  findNamespace({ namespace }: ObjectFacts): ObjectFacts | undefined {
    return namespace === undefined ? undefined : this.find({ resource: namespaceResource, name: namespace });
  }

  findDefinition(object: ObjectFacts): ObjectFacts | undefined {
    const place = crdKeyOf(object);
    return place && this.find(place);
  }

  findVolume({ volumeName }: ObjectFacts): ObjectFacts | undefined {
    return volumeName === undefined ? undefined : this.find({ resource: volumeResource, name: volumeName });
  }

  /** The claims of a StatefulSet's templates. By default, it does not own them. */
  findClaims(set: ObjectFacts): ObjectFacts[] {
    return set.claims?.prefixes.length ? this.all.filter((object) => findOrdinal(set, object) !== undefined) : [];
  }

  /** The objects whose deletion deletes this one. */
  findParents(object: ObjectFacts): ObjectFacts[] {
    return [...this.findOwners(object), this.findNamespace(object) ?? [], this.findDefinition(object) ?? []].flat();
  }
}
