/** Which objects of the moment a selector means, and which come with them. */
import {
  type CustomKinds,
  isBuiltInKind,
  matchesKind,
  matchesSelector,
  type ObjectSelector,
  parseObjectName,
} from '../../../archives/kubernetes/object-keys.ts';
import { nearest } from '../../../base/did-you-mean.ts';
import { PutBackError } from '../put-back-way.ts';
import type { ObjectFacts } from './object-facts.ts';
import type { PastObjects } from './past-objects.ts';

export interface Selected {
  /** The matches, and all that was deleted with them: what they owned, and the objects of a Namespace or a CRD. */
  readonly wanted: ReadonlySet<ObjectFacts>;
  /** The Namespaces, CRDs, claims and volumes that these need. They bring nothing else. */
  readonly needed: ReadonlySet<ObjectFacts>;
}

/**
 * The present plays no part here. So a new plan after an interrupted run still finds the dependents of an owner that is
 * back.
 */
export function addRelated(
  past: PastObjects,
  matches: Iterable<ObjectFacts>,
  counts = (_one: ObjectFacts) => true,
): Selected {
  const children = new Map<ObjectFacts, ObjectFacts[]>();
  for (const object of past.all)
    for (const parent of past.findParents(object))
      if (!children.get(parent)?.push(object)) children.set(parent, [object]);
  const wanted = new Set(matches);
  for (const object of wanted) for (const child of children.get(object) ?? []) wanted.add(child);
  for (const object of wanted) if (!counts(object)) wanted.delete(object);
  const claims = [...wanted].flatMap((object) => past.findClaims(object));
  const needed = [...wanted, ...claims].flatMap((object) => [
    object,
    past.findNamespace(object),
    past.findDefinition(object),
    past.findVolume(object),
  ]);
  return {
    wanted,
    needed: new Set(needed.filter((object): object is ObjectFacts => object !== undefined && !wanted.has(object))),
  };
}

/**
 * Refuses a namespace, a kind or a name that matches nothing, also beside others that match: it is probably mistyped.
 */
export function findMatches(past: PastObjects, selector: ObjectSelector, customKinds: CustomKinds): ObjectFacts[] {
  const { namespaces = [], kinds = [], names = [] } = selector;
  const isMatch = (wanted: ObjectSelector, object: ObjectFacts) =>
    matchesSelector(wanted, object, { kind: object.kind, customKinds });
  // As with kubectl, a namespace does not hide a cluster-wide object that is named.
  const isSelected = (object: ObjectFacts) =>
    isMatch(object.namespace === undefined && names.length > 0 ? { kinds, names } : selector, object);
  const known = past.all.filter(({ kind }) => kind === 'Namespace').map(({ name }) => name);
  for (const name of namespaces)
    if (!known.includes(name)) throw nothingSelected(`no namespace ${name}`, nearest(name, known));
  const isCustomKind = (typed: string) =>
    [...customKinds.keys()].some((resource) => matchesKind(typed, { resource }, { customKinds }));
  for (const typed of kinds)
    if (
      !isBuiltInKind(typed) &&
      !isCustomKind(typed) &&
      !past.all.some((object) => isMatch({ kinds: [typed] }, object))
    )
      throw nothingSelected(
        `no kind ${typed}`,
        nearest(typed, [...new Set(past.all.map(({ kind }) => kind.toLowerCase()))]),
      );

  const matches = past.all.filter(isSelected);
  const where = namespaces.length === 0 ? '' : ` in ${namespaces.join(', ')}`;
  for (const typed of names) {
    if (matches.some((object) => isMatch({ names: [typed] }, object))) continue;
    const { kind, name } = parseObjectName(typed);
    const ofKind = past.all.filter((object) => isMatch({ kinds: kind === undefined ? kinds : [kind] }, object));
    const others = ofKind.map((object) => object.name).filter((other) => other !== name);
    throw nothingSelected(`no ${typed}${where}`, nearest(name, others));
  }
  if (matches.length === 0) throw nothingSelected(`no object of the kinds ${kinds.join(', ')}${where}`);
  return matches;
}

const nothingSelected = (what: string, near?: string) =>
  new PutBackError(
    'PUT_BACK_NOTHING_SELECTED',
    `there was ${what} at that moment. Check the spelling, and name a moment before the deletion`,
    { hint: near === undefined ? undefined : `Did you mean ${near}?` },
  );

/**
 * Encrypted objects that may have been deleted with a selected owner. They are not put back on a guess: one may be a
 * revoked token.
 */
export function findPerhapsOwned(past: PastObjects, { wanted }: Selected): ObjectFacts[] {
  const namespaces = new Set(
    [...wanted].filter((object) => object.content === 'readable').map((object) => object.namespace),
  );
  return past.all.filter(
    (object) => object.content === 'encrypted' && !wanted.has(object) && namespaces.has(object.namespace),
  );
}
