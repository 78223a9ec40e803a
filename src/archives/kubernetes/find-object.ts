/** Finds a Kubernetes, and one of its objects, in a history. What was deleted since the last compaction counts too. */
import { nearest } from '../../base/did-you-mean.ts';
import { ArchiveError } from '../format/types.ts';
import { runYielding } from '../state/digest/digest-file.ts';
import type { StateHistory } from '../state/state-history.ts';
import type { KindNames } from './built-in-resources.ts';
import { fieldAt } from './object-json.ts';
import {
  type CustomKinds,
  crdResource,
  findEtcdPrefixes,
  isBuiltInKind,
  isLandmarkKey,
  kindOfKey,
  matchesKind,
  normalizeEtcdPrefix,
  type ObjectKey,
  parseObjectKey,
  parseObjectName,
  qualifyResource,
} from './object-keys.ts';
import { OPENSHIFT_MAIN_PREFIX, OPENSHIFT_PREFIX } from './openshift-resources.ts';
import { decodeObject } from './stored-object.ts';

type Changes = Pick<StateHistory, 'changes'>;

export interface FindOptions {
  /** As the user typed it. Needed if the history has several Kubernetes. */
  readonly etcdPrefix?: string | undefined;
  /** What the caller's users type, for messages. Default: `--etcd-prefix` and `--in`. */
  readonly fields?: { readonly etcdPrefix: string; readonly namespace: string };
  readonly signal?: AbortSignal | undefined;
}

const flags = { etcdPrefix: '--etcd-prefix', namespace: '--in' };

const MAX_NAMED = 10;
const formatSome = (names: readonly string[]) =>
  names.slice(0, MAX_NAMED).join(', ') + (names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '');

const readKeys = (
  history: Changes,
  signal: AbortSignal | undefined,
  onKey: (key: string, read?: () => Buffer) => void,
) =>
  runYielding(
    history.changes((buffer, { keyAt, keyEnd }, _, isDeletion, readValue) =>
      onKey(buffer.toString('latin1', keyAt, keyEnd), isDeletion ? undefined : readValue),
    ),
    signal,
  );

/**
 * `found`: the results of `findEtcdPrefixes`. With `--etcd-servers-overrides`, an etcd has objects and no namespaces.
 * So a typed prefix counts without them, unless it looks like a mistake for a found one. `isUsed`: it has keys.
 */
function chooseEtcdPrefix(
  found: readonly string[],
  isUsed: boolean,
  { etcdPrefix, fields = flags }: FindOptions,
): string {
  if (etcdPrefix === undefined) {
    if (found.length === 0)
      throw new ArchiveError(
        'ARCHIVE_KUBERNETES_MISSING',
        `these data hold no Kubernetes: no key ends with /namespaces/kube-system. Select keys instead of objects. To read an etcd that has only some kinds, set ${fields.etcdPrefix}`,
      );
    if (found.length === 1) return found[0]!;
    throw new ArchiveError(
      'ARCHIVE_KUBERNETES_AMBIGUOUS',
      `these data hold ${found.length} Kubernetes clusters. Set ${fields.etcdPrefix} to one of: ${formatSome(found)}`,
    );
  }
  const prefix = normalizeEtcdPrefix(etcdPrefix);
  if (found.includes(prefix)) return prefix;
  if (prefix === OPENSHIFT_PREFIX && found.includes(OPENSHIFT_MAIN_PREFIX)) return OPENSHIFT_MAIN_PREFIX;
  if (found.every((other) => isUsed && !other.startsWith(prefix) && !prefix.startsWith(other))) return prefix;
  throw new ArchiveError(
    'ARCHIVE_KUBERNETES_MISSING',
    `these data hold no Kubernetes below ${prefix}. Set ${fields.etcdPrefix} to one of: ${formatSome(found)}`,
  );
}

export interface FoundKubernetes {
  /** With a slash at both ends. */
  readonly prefix: string;
  /** Of the last value of each CRD, also of a deleted one. */
  readonly customKinds: CustomKinds;
  /** If not, only the user has said that this is the prefix of a Kubernetes. */
  readonly hasNamespaces: boolean;
}

/** Reads the history once. */
export const findKubernetes = (history: Changes, options: FindOptions = {}): Promise<FoundKubernetes> =>
  survey(history, options, true, () => {});

async function survey(history: Changes, options: FindOptions, readsCrds: boolean, onKey: (key: string) => void) {
  const landmarks = new Set<string>();
  const crds = new Map<string, KindNames | undefined>();
  const typed = normalizeEtcdPrefix(options.etcdPrefix ?? '');
  let isUsed = false;
  await readKeys(history, options.signal, (key, readValue) => {
    isUsed ||= key.startsWith(typed);
    if (isLandmarkKey(key)) landmarks.add(key);
    if (readsCrds && readValue && key.includes(`/${crdResource}/`)) crds.set(key, readKindNames(readValue()));
    onKey(key);
  });
  const found = findEtcdPrefixes(landmarks);
  const prefix = chooseEtcdPrefix(found, isUsed, options);
  const own = [...crds].flatMap(([key, names]) => (names && key.startsWith(prefix + crdResource) ? [names] : []));
  return {
    prefix,
    hasNamespaces: found.includes(prefix),
    customKinds: new Map(own.map((names) => [`${names.group}/${names.plural}`, names])),
  };
}

function readKindNames(crd: Buffer): KindNames | undefined {
  const stored = decodeObject(crd);
  if (stored.kind !== 'object') return undefined;
  const group = fieldAt(stored.object, 'spec', 'group');
  const [kind, plural, singular, shortNames] = ['kind', 'plural', 'singular', 'shortNames'].map((name) =>
    fieldAt(stored.object, 'spec', 'names', name),
  );
  if (typeof group !== 'string' || typeof kind !== 'string' || typeof plural !== 'string') return undefined;
  return {
    kind,
    plural,
    group,
    aliases: [singular, shortNames].flat().filter((spelling) => typeof spelling === 'string'),
  };
}

export interface FoundObject extends ObjectKey {
  readonly prefix: string;
  /** Bytes as latin1. */
  readonly key: string;
  readonly kind: string;
}

/**
 * `typed`: `KIND/NAME` or `NAME`. Without `namespace`, the object may be in any one. A cluster-wide object is found in
 * spite of a namespace, as kubectl finds it. Reads the history once, and once more to say what was meant.
 */
export async function findObject(
  history: Changes,
  typed: string,
  options: FindOptions & { readonly namespace?: string | undefined } = {},
): Promise<FoundObject> {
  const { namespace, fields = flags } = options;
  const { kind, name } = parseObjectName(typed);
  const ending = `/${Buffer.from(name).toString('latin1')}`;
  const keys = new Set<string>();
  const { prefix, customKinds } = await survey(history, options, kind === undefined || !isBuiltInKind(kind), (key) => {
    if (key.endsWith(ending)) keys.add(key);
  });
  const isKind = (key: ObjectKey) => kind === undefined || matchesKind(kind, key, { customKinds });
  const isHere = (key: ObjectKey) => namespace === undefined || (key.namespace ?? namespace) === namespace;
  const named = [...keys].sort().flatMap((key) => {
    const parsed = parseObjectKey(prefix, key);
    return parsed?.name === name ? [{ ...parsed, prefix, key, kind: kindOfKey(parsed, { customKinds }) }] : [];
  });
  const found = named.filter((candidate) => isKind(candidate) && isHere(candidate));
  if (found.length === 1) return found[0]!;
  if (found.length > 1) {
    const isOneKind = found.every(({ resource }) => resource === found[0]!.resource);
    const advice = isOneKind ? `Name the namespace with ${fields.namespace}` : 'Name one as KIND/NAME';
    throw new ArchiveError(
      'ARCHIVE_OBJECT_AMBIGUOUS',
      `${typed} matches ${found.length} objects: ${formatSome(found.map(formatFound))}. ${advice}`,
    );
  }

  const others = new Map<string, ObjectKey>();
  await readKeys(history, options.signal, (key) => {
    const parsed = parseObjectKey(prefix, key);
    if (parsed && isHere(parsed) && isKind(parsed)) others.set(parsed.name, parsed);
  });
  const near = others.get(nearest(name, others.keys()) ?? '');
  const sameKind = named.filter(isKind);
  const meant = [
    ...(near ? [{ ...near, kind: kindOfKey(near, { customKinds }) }] : []),
    ...(sameKind.length > 0 ? sameKind : named),
  ];
  const advice =
    meant.length > 0
      ? `Did you mean ${formatSome(meant.map(formatFound))}?`
      : kind !== undefined && others.size > 0
        ? `To list those that it has, name only the kind, such as ${kind}`
        : 'Check kind, name and namespace. If it was deleted before the last compaction, use an older archive';
  const where = namespace === undefined ? '' : ` in namespace ${namespace}`;
  throw new ArchiveError('ARCHIVE_OBJECT_MISSING', `this source has no ${typed}${where}. ${advice}`);
}

/** As the user would type it. */
function formatFound({ resource, kind, name, namespace }: ObjectKey & { readonly kind: string }): string {
  const typed = qualifyResource({ resource }) ?? kind.toLowerCase();
  return `${typed}/${name}${namespace === undefined ? '' : ` in ${namespace}`}`;
}
