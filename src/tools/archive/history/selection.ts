/** Finds out what the words and flags of a user select in a history: plain keys, or objects of Kubernetes. */
import { ArchiveError } from '../../../archives/format/types.ts';
import { type FoundKubernetes, findKubernetes, findObject } from '../../../archives/kubernetes/find-object.ts';
import {
  matchesSelector,
  type ObjectSelector,
  parseObjectKey,
  parseObjectName,
} from '../../../archives/kubernetes/object-keys.ts';
import type { IsWanted } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { UsageError } from '../flag-table.ts';
import type { TypedSelection } from '../history-flags.ts';
import { toLatin1 } from './key-filter.ts';

interface Selecting {
  readonly isWanted: IsWanted;
  /** The keys, or the `KIND/NAME`s, that the user has named one by one. */
  readonly names: readonly string[];
}

interface SelectedKeys extends Selecting {
  readonly of: 'keys';
  /** Counts if there are no names. */
  readonly prefix: string;
}

export interface SelectedObjects extends Selecting {
  readonly of: 'objects';
  readonly selector: ObjectSelector;
  readonly kubernetes: FoundKubernetes;
}

export type Selected = SelectedKeys | SelectedObjects;

/** What one command selects. A command may read several histories, and looks at each only once for this. */
export class HistorySelection {
  readonly #typed: TypedSelection;
  readonly #signal: AbortSignal;
  readonly #found = new WeakMap<ChangeHistory, Selected>();

  constructor(typed: TypedSelection, signal: AbortSignal) {
    this.#typed = typed;
    this.#signal = signal;
  }

  async in(history: ChangeHistory): Promise<Selected> {
    const selected = this.#found.get(history) ?? (await select(this.#typed, history, this.#signal));
    this.#found.set(history, selected);
    return selected;
  }

  /** The key whose deletion `before-deletion` means: the one that is named, or else that of the one namespace. */
  readonly findKey = async (history: ChangeHistory): Promise<string> => {
    const { words, namespaces, etcdPrefix } = this.#typed;
    const selected = await this.in(history);
    const isOfNamespace = selected.names.length === 0 && namespaces.length === 1;
    const [name, more] = isOfNamespace ? [`namespace/${namespaces[0]}`] : selected.names;
    if (name === undefined || more !== undefined || namespaces.length > 1)
      throw new UsageError(
        `before-deletion needs exactly one KEY, KIND/NAME or --in NAMESPACE${words.length > 1 ? ', and got several' : ''}. For more, name a revision: raftsman archive log --what delete lists them`,
      );
    if (selected.of === 'keys') return name;
    const { key } = await findObject(history, name, { namespace: namespaces[0], etcdPrefix, signal: this.#signal });
    return Buffer.from(key, 'latin1').toString();
  };
}

/**
 * Without a flag that tells, words are keys if they begin with a slash, if the history has such a key, or if it has no
 * Kubernetes.
 */
async function select(typed: TypedSelection, history: ChangeHistory, signal: AbortSignal): Promise<Selected> {
  const { words, namespaces, etcdPrefix } = typed;
  const key = words.find((word) => word.startsWith('/'));
  if (namespaces.length > 0 || etcdPrefix !== undefined || typed.isOfObjects) {
    if (key !== undefined)
      throw new UsageError(`"${key}" is a key, and --in and --etcd-prefix select objects: use KIND/NAME with them`);
    return selectObjects(typed, await findKubernetes(history, { etcdPrefix, signal }));
  }
  if (words.length === 0 || key !== undefined) return selectKeys(typed);
  const first = Buffer.from(words[0]!);
  let isKey = false;
  const changes: ChangeHistory['changes'] = (onChange) =>
    history.changes((buffer, record, revision, isDeletion, readValue) => {
      const { keyAt, keyEnd } = record;
      isKey ||= keyEnd - keyAt === first.length && first.compare(buffer, keyAt, keyEnd) === 0;
      onChange(buffer, record, revision, isDeletion, readValue);
    });
  const kubernetes = await findKubernetes({ changes }, { signal }).catch((error: unknown) => {
    if (error instanceof ArchiveError && (isKey || error.code === 'ARCHIVE_KUBERNETES_MISSING')) return undefined;
    throw error;
  });
  return kubernetes === undefined || isKey ? selectKeys(typed) : selectObjects(typed, kubernetes);
}

/** Whether the user has named this key or object alone, and so fully that a list need not repeat it. */
export function isOneName(
  selected: Selected,
  object: { readonly namespace?: string | undefined } | undefined,
): boolean {
  if (selected.names.length !== 1) return false;
  return selected.of === 'keys' || object?.namespace === undefined || selected.selector.namespaces?.length === 1;
}

/** The test for one of the names. */
export function narrowTo(selected: Selected, name: string): IsWanted {
  if (selected.of === 'keys') return selectKeys({ words: [name] }).isWanted;
  return selectObjects({ words: [name], namespaces: selected.selector.namespaces ?? [] }, selected.kubernetes).isWanted;
}

function selectKeys({ words: names, prefix = '' }: Pick<TypedSelection, 'words' | 'prefix'>): SelectedKeys {
  const keys = new Set(names.map(toLatin1));
  const beginning = toLatin1(prefix);
  const isWanted: IsWanted = names.length > 0 ? (key) => keys.has(key) : (key) => key.startsWith(beginning);
  return { of: 'keys', names, prefix, isWanted };
}

function selectObjects(
  { words, namespaces, etcdPrefix }: Omit<TypedSelection, 'prefix'>,
  kubernetes: FoundKubernetes,
): SelectedObjects {
  const { kinds, names } = parseObjectWords(words);
  const selector = { namespaces, kinds, names, etcdPrefix };
  const { prefix, customKinds } = kubernetes;
  // Most keys fail this test, which is quicker than parsing them.
  const parts = (names.length > 0 ? names.map((name) => parseObjectName(name).name) : namespaces).map(toLatin1);
  const isWanted: IsWanted = (key) => {
    if (parts.length > 0 && !parts.some((part) => key.includes(part))) return false;
    const parsed = parseObjectKey(prefix, key);
    if (parsed === undefined) return false;
    // As kubectl does, this finds a named object that is in no namespace, whichever one is given.
    const isAnywhere = parsed.namespace === undefined && names.length > 0;
    return matchesSelector(isAnywhere ? { names } : selector, parsed, { customKinds });
  };
  return { of: 'objects', names, selector, kubernetes, isWanted };
}

/** As for kubectl: `KIND/NAME…`, or `KIND[,KIND…] [NAME…]`. */
function parseObjectWords(words: readonly string[]): { readonly kinds: string[]; readonly names: string[] } {
  const [first, ...more] = words;
  const wrong = words.find((word) => !/^[^/]+\/[^/]+$/.test(word));
  if (first === undefined || wrong === undefined) return { kinds: [], names: [...words] };
  if (words.some((word) => word.includes('/')))
    throw new UsageError(`"${wrong}" is not KIND/NAME, such as deployment/web. For the namespace, use --in`);
  const kinds = first.split(',');
  if (more.length === 0) return { kinds, names: [] };
  return { kinds: [], names: kinds.flatMap((kind) => more.map((name) => `${kind}/${name}`)) };
}
