/**
 * The keys under which kube-apiserver stores objects, and the words by which people select them. Keys are bytes as
 * latin1.
 */
import { builtInResources, type KindNames, pluralize } from './built-in-resources.ts';
import { OPENSHIFT_MAIN_PREFIX, OPENSHIFT_PREFIX, openShiftResources } from './openshift-resources.ts';

export interface ObjectKey {
  /** The path of its kind: `secrets`, `services/specs`, `shop.test/widgets`, or the absolute `/openshift.io/routes`. */
  readonly resource: string;
  readonly namespace?: string | undefined;
  readonly name: string;
}

/** An object is selected if it matches one entry of each list that has entries. */
export interface ObjectSelector {
  /** Without `kinds` and `names`, this also selects the Namespace objects themselves. */
  readonly namespaces?: readonly string[] | undefined;
  /** As for kubectl: `deployment`, `Deployment`, `deployments`, `deploy`, `deployments.apps`, `deployments.v1.apps`. */
  readonly kinds?: readonly string[] | undefined;
  /** `NAME` or `KIND/NAME`. */
  readonly names?: readonly string[] | undefined;
  readonly etcdPrefix?: string | undefined;
}

export const namespaceResource = 'namespaces';
export const crdResource = 'apiextensions.k8s.io/customresourcedefinitions';

/** Every Kubernetes has this key below its prefix. */
const landmark = `${namespaceResource}/kube-system`;

export const formatLandmark = (prefix: string): string => prefix + landmark;

export const usualPrefixes = ['/registry/', OPENSHIFT_MAIN_PREFIX];

/** kube-apiserver writes it outside of its prefix after five minutes, unless it never compacts. */
export const COMPACTION_KEY = 'compact_rev_key';

/** A Kubernetes has one of these. The last is for other prefixes. */
export const keysOfKubernetes = [...usualPrefixes.map(formatLandmark), COMPACTION_KEY];

/** A prefix as kube-apiserver reads its `--etcd-prefix`, with a slash at both ends: `/registry/`. */
export const normalizeEtcdPrefix = (prefix: string): string => `/${prefix}/`.replace(/\/+/g, '/');

const isOfOpenShift = (path: string) => path.startsWith(OPENSHIFT_PREFIX);

/** Whether the key is in the ranges of the Kubernetes with this prefix. OpenShift has two. */
export const isBelowPrefix = (prefix: string, key: string): boolean =>
  key.startsWith(prefix) || (prefix === OPENSHIFT_MAIN_PREFIX && isOfOpenShift(key));

/** Whether this may be the key of a Kubernetes' namespace `kube-system`. `findEtcdPrefixes` needs only these. */
export const isLandmarkKey = (key: string): boolean => key.startsWith('/') && key.endsWith(`/${landmark}`);

/** The prefix of each Kubernetes that has keys among these, sorted. */
export function findEtcdPrefixes(keys: Iterable<string>): string[] {
  const landmarks = [...new Set(keys)].filter(isLandmarkKey);
  const prefixes = landmarks.map((key) => key.slice(0, -landmark.length));
  // A ConfigMap kube-system in a namespace called "namespaces" has such a key too.
  const isObjectOfAnother = (own: string) =>
    prefixes.some((other) => {
      const key = other === own || !own.startsWith(other) ? undefined : parseObjectKey(other, own + landmark);
      return key !== undefined && (builtInResources.has(key.resource) || key.resource.includes('.'));
    });
  return prefixes.filter((prefix) => !isObjectOfAnother(prefix)).sort();
}

/**
 * Undefined for a key outside the prefix, or with too few or too many segments. `prefix` ends with a slash.
 * kube-apiserver's own records (`ranges/serviceips`, `masterleases/IP`) look like objects too.
 */
export function parseObjectKey(prefix: string, key: string): ObjectKey | undefined {
  if (!isBelowPrefix(prefix, key)) return undefined;
  const root = key.startsWith(prefix) ? '' : OPENSHIFT_PREFIX;
  const segments = Buffer.from(key.slice((root || prefix).length), 'latin1')
    .toString()
    .split('/');
  // The group of a custom resource always has a dot.
  const depth = segments[0] === (root ? 'oauth' : 'services') || segments[0]!.includes('.') ? 2 : 1;
  const rest = segments.slice(depth);
  if (rest.length < 1 || rest.length > 2 || segments.includes('')) return undefined;
  const resource = root + segments.slice(0, depth).join('/');
  return rest.length === 1 ? { resource, name: rest[0]! } : { resource, namespace: rest[0]!, name: rest[1]! };
}

export const formatObjectKey = (prefix: string, { resource, namespace, name }: ObjectKey): string =>
  (isOfOpenShift(resource) ? '' : prefix) +
  Buffer.from([resource, ...(namespace === undefined ? [] : [namespace]), name].join('/')).toString('latin1');

/** The key of the CRD of a custom resource. Undefined for a built-in resource. */
export function crdKeyOf({ resource }: Pick<ObjectKey, 'resource'>): ObjectKey | undefined {
  const [group, plural] = resource.split('/');
  const isCustom = plural !== undefined && !builtInResources.has(resource) && !isOfOpenShift(resource);
  return isCustom ? { resource: crdResource, name: `${plural}.${group}` } : undefined;
}

/** `PLURAL.GROUP`, for a resource whose kind alone may mean another one. */
export function qualifyResource({ resource }: Pick<ObjectKey, 'resource'>): string | undefined {
  const names = openShiftResources.get(resource);
  return names ? `${names.plural}.${names.group}` : crdKeyOf({ resource })?.name;
}

/** The names that CRDs give their resources, by the path of their keys: see `readCustomKinds`. */
export type CustomKinds = ReadonlyMap<string, KindNames>;

/** What is known of a custom resource beyond its key. Without either, its plural and a regular singular match. */
export interface KindHints {
  /** From the object's value. */
  readonly kind?: string | undefined;
  /** With these, short names match too. */
  readonly customKinds?: CustomKinds | undefined;
}

function namesOf(resource: string, { kind, customKinds }: KindHints): KindNames {
  const known = builtInResources.get(resource) ?? openShiftResources.get(resource) ?? customKinds?.get(resource);
  if (known !== undefined) return known;
  const [plural = '', group = ''] = resource.split('/').reverse();
  return { kind: kind ?? (group === '' ? plural : `${plural}.${group}`), plural, group, aliases: [] };
}

/**
 * The kind of a key whose value cannot be read: `Secret`. If no kind is known, the resource as kubectl takes it:
 * `widgets.shop.test`.
 */
export const kindOfKey = ({ resource }: Pick<ObjectKey, 'resource'>, hints: KindHints = {}): string =>
  namesOf(resource, hints).kind;

export const pluralOfKey = ({ resource }: Pick<ObjectKey, 'resource'>): string => namesOf(resource, {}).plural;

/** As with kubectl, a word without a group means the built-in kind, if there is one: `service` is not Knative's. */
const builtInWords = new Set([...builtInResources.values()].flatMap(listWords));

function listWords({ kind, plural, aliases }: KindNames): string[] {
  return [kind.toLowerCase(), plural, ...aliases];
}

/** Whether this word can only mean a built-in kind, so that no CRD needs to be read for it. */
export const isBuiltInKind = (typed: string): boolean =>
  [...builtInResources.keys()].some((resource) => matchesKind(typed, { resource }));

export function matchesKind(typed: string, { resource }: Pick<ObjectKey, 'resource'>, hints: KindHints = {}): boolean {
  const names = namesOf(resource, hints);
  const [word = '', ...after] = typed.toLowerCase().split('.');
  if (!listWords(names).includes(word) && pluralize(word) !== names.plural) return false;
  if (after.length === 0) return builtInResources.has(resource) || !builtInWords.has(word);
  const groups = [after, ...(/^v\d+((alpha|beta)\d+)?$/.test(after[0]!) ? [after.slice(1)] : [])];
  // kubectl also takes the first parts of a group: `roles.rbac`.
  return groups.some((group) => `${names.group}.`.startsWith(`${group.join('.')}.`));
}

/** `KIND/NAME` or `NAME`. No name of an object has a slash. */
export function parseObjectName(typed: string): { readonly kind?: string; readonly name: string } {
  const slash = typed.indexOf('/');
  return slash < 0 ? { name: typed } : { kind: typed.slice(0, slash), name: typed.slice(slash + 1) };
}

/** `etcdPrefix` is not looked at here: `parseObjectKey` has taken it off. */
export function matchesSelector(selector: ObjectSelector, key: ObjectKey, hints: KindHints = {}): boolean {
  const isKind = (typed: string) => matchesKind(typed, key, hints);
  const { namespaces = [], kinds = [], names = [] } = selector;
  const takesNamespace = key.resource === namespaceResource && kinds.length === 0 && names.length === 0;
  const namespace = takesNamespace ? key.name : key.namespace;
  const isName = (typed: string) => {
    const { kind, name } = parseObjectName(typed);
    return name === key.name && (kind === undefined || isKind(kind));
  };
  return (
    (namespaces.length === 0 || (namespace !== undefined && namespaces.includes(namespace))) &&
    (names.length === 0 || names.some(isName)) &&
    (kinds.length === 0 || kinds.some(isKind))
  );
}
