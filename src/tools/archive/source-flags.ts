/** The flags and words that name an archive, or members. */
import { type FlagValues, UsageError } from './flag-table.ts';

/** The file that describes a store. */
export interface StoreFile {
  readonly manifest: string;
  /** Which of the file's stores. Default: the first. */
  readonly storeName?: string | undefined;
  readonly mount: string | undefined;
}

export const parseStoreFile = (manifest: string, { mount, 'store-name': storeName }: FlagValues): StoreFile => ({
  manifest,
  mount,
  ...(storeName !== undefined && { storeName }),
});

/** Where an archive is. */
export type TypedPlace =
  { readonly kind: 'file'; readonly path: string } | ({ readonly kind: 'store'; readonly key: string } & StoreFile);

/** Members of a cluster, and how to reach them. */
export interface MembersNamed {
  readonly endpoints: string;
  /** The etcd of this node. Its address and folder are filled in before the command runs. */
  readonly isLocal?: boolean;
  /** Undefined: detected by the members' answer. */
  readonly engine: string | undefined;
  /** Where the certificates for the endpoints are. */
  readonly tlsFolder: string | undefined;
  /** `NAME` or `NAME:PASSWORD`. */
  readonly user: string | undefined;
}

/** Where `log`, `get`, `diff`, `put-back` and `export` read a history. */
export type HistorySource =
  | TypedPlace
  /** The archives of a cluster, which is named NAMESPACE/NAME. */
  | (StoreFile & {
      readonly kind: 'cluster';
      readonly cluster: string;
      /** One of several histories under that name. */
      readonly clusterId: string | undefined;
    })
  | ({ readonly kind: 'members' } & MembersNamed);

export function parsePlace(verb: string, values: FlagValues, rest: readonly string[]): TypedPlace {
  const { store, key } = values;
  const [path, more] = rest;
  if (more !== undefined) throw new UsageError(`unexpected argument "${more}"`);
  if (store === undefined) {
    if (key !== undefined) throw new UsageError('--key needs --store. For the keys of encrypted archives, use --keys');
    for (const flag of ['mount', 'store-name'] as const)
      if (values[flag] !== undefined) throw new UsageError(`--${flag} needs --store`);
    if (!path) throw new UsageError(`${verb} needs a FILE, or --store and --key`);
    return { kind: 'file', path };
  }
  if (path !== undefined) throw new UsageError(`use either a file ("${path}") or --store and --key, not both`);
  if (!key) throw new UsageError('--store needs --key');
  return { kind: 'store', key, ...parseStoreFile(store, values) };
}

export function parseMembers({ endpoints, local, engine, user, 'tls-dir': tlsFolder }: FlagValues): MembersNamed {
  if (local && endpoints !== undefined) throw new UsageError('use --local or --endpoints, not both');
  return { endpoints: endpoints ?? '', ...(local && { isLocal: true }), engine, tlsFolder, user };
}

/** As `spec.source.moment.clusterId` of a RaftRestore takes it. */
export function parseClusterId(text: string | undefined): string | undefined {
  if (text === undefined || /^[0-9A-Za-z]{1,64}(-\d{1,15})?$/.test(text)) return text;
  throw new UsageError(`--cluster-id is "${text}": use the ID of a history, such as 8e9e05c52164694d`);
}

/** `files`: the words that may name a file. */
export function parseSource(verb: string, values: FlagValues, files: readonly string[]): HistorySource {
  const { cluster, store, key } = values;
  const members = values.local ? '--local' : values.endpoints === undefined ? undefined : '--endpoints';
  const clusterId = parseClusterId(values['cluster-id']);
  if (clusterId !== undefined && (cluster === undefined || members !== undefined))
    throw new UsageError('--cluster-id names a history in a store: use it with --store and --cluster');
  if (members !== undefined) {
    if (store !== undefined || files.length > 0)
      throw new UsageError(`${verb} reads ${members} or an archive, not both`);
    return { kind: 'members', ...parseMembers(values) };
  }
  if (cluster === undefined) {
    if (store === undefined && files.length === 0 && key === undefined)
      throw new UsageError(
        `${verb} needs a FILE, or --store and --key, or --store and --cluster, or --endpoints, or --local`,
      );
    if (store !== undefined && key === undefined) throw new UsageError('--store needs --key or --cluster');
    return parsePlace(verb, values, files);
  }
  if (!store) throw new UsageError('--cluster needs --store, the manifest of the RaftSnapshotStore with its archives');
  if (key !== undefined || files.length > 0) throw new UsageError(`${verb} reads the archives of --cluster, or --key`);
  parseCluster(cluster);
  return { kind: 'cluster', ...parseStoreFile(store, values), cluster, clusterId };
}

/** Undefined unless the text is NAMESPACE/NAME. */
export function splitCluster(typed: string): { readonly namespace: string; readonly cluster: string } | undefined {
  const [, namespace, cluster] = /^([^/]+)\/([^/]+)$/.exec(typed) ?? [];
  return namespace === undefined || cluster === undefined ? undefined : { namespace, cluster };
}

export function parseCluster(typed: string): { readonly namespace: string; readonly cluster: string } {
  const named = splitCluster(typed);
  if (named) return named;
  throw new UsageError(
    `--cluster is "${typed}": use NAMESPACE/NAME, such as default/${typed.includes('/') ? 'demo' : typed}`,
  );
}
