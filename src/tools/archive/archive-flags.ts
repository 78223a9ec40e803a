/** Turns the arguments of `raftsman archive` into a command. */
import { products } from '../../api/external.ts';
import { isNamespaceName } from '../../api/names.ts';
import { archiveKey } from '../../archives/contract/archive-key.ts';
import { type SourceKind, sourceKinds } from '../../archives/format/sources/source.ts';
import { type Compression, compressions } from '../../archives/format/types.ts';
import { isArchiveKey } from '../../archives/stores/archive-key.ts';
import { type FlagValues, isVerb, parseFlags, parseOutput, parseVerb, UsageError, type Verb } from './flag-table.ts';
import {
  type DiffCommand,
  type ExportCommand,
  type GetCommand,
  type LogCommand,
  type PutBackCommand,
  parseDiff,
  parseExport,
  parseGet,
  parseLog,
  parsePutBack,
  parseUsage,
  type UsageCommand,
} from './history-flags.ts';
import { type KubeadmCommand, parseKubeadm } from './kubeadm-flags.ts';
import {
  type HistorySource,
  type MembersNamed,
  parseCluster,
  parseClusterId,
  parseMembers,
  parsePlace,
  parseSource,
  parseStoreFile,
  type StoreFile,
  splitCluster,
  type TypedPlace,
} from './source-flags.ts';

/** How many archives `list` shows. People do not read longer lists. */
export const lastByDefault = 100;

export interface SaveCommand extends MembersNamed {
  readonly verb: 'save';
  readonly place: TypedPlace;
  readonly cluster: string;
  readonly force: boolean;
  readonly compression: Compression | undefined;
  readonly keys: string | undefined;
  readonly keyId: string | undefined;
  /** The engine is Vault, and was called by this name. */
  readonly isOpenBao: boolean;
  /** A server of Nomad or Consul may send its own data, without a leader. */
  readonly isStale: boolean;
}

export interface DeleteChangesCommand {
  readonly verb: 'delete-changes';
  readonly source: Extract<HistorySource, { kind: 'cluster' }>;
  readonly keys: string | undefined;
  /** Also the changes that the last moment needs. */
  readonly force: boolean;
  readonly yes: boolean;
}

export type ArchiveCommand =
  | { readonly verb: 'help'; readonly topic?: Verb }
  | SaveCommand
  | { readonly verb: 'inspect' | 'verify'; readonly place: TypedPlace; readonly keys: string | undefined }
  | ListCommand
  | DeleteChangesCommand
  | LogCommand
  | GetCommand
  | DiffCommand
  | PutBackCommand
  | ExportCommand
  | KubeadmCommand
  | UsageCommand
  | {
      readonly verb: 'convert';
      readonly source: string;
      readonly from: SourceKind | undefined;
      readonly compression: Compression | undefined;
      readonly keys: string | undefined;
      readonly keyId: string | undefined;
      readonly place: TypedPlace;
    };

export function parseArchiveCommand(argv: readonly string[]): ArchiveCommand {
  const { values, positionals } = parseFlags(argv);
  const [word, ...rest] = positionals;
  const topic = word === 'help' ? rest[0] : word;
  if (values.help === true || word === 'help') return { verb: 'help', ...(isVerb(topic) && { topic }) };
  const verb = parseVerb(word, values);
  switch (verb) {
    case 'save':
      return parseSave(values, rest);
    case 'inspect':
    case 'verify':
      return { verb, place: parsePlace(verb, values, rest), keys: values.keys };
    case 'convert': {
      const [source, ...target] = rest;
      if (!source) throw new UsageError('convert needs a SOURCE and a FILE, or a SOURCE, --store and --key');
      return {
        verb,
        source,
        from: parseSourceKind(values.from),
        ...parsePacking(values),
        place: parsePlace(verb, values, target),
      };
    }
    case 'list':
      return parseList(values, rest);
    case 'delete-changes':
      return parseDeleteChanges(values, rest);
    case 'log':
      return parseLog(values, rest, Date.now());
    case 'get':
      return parseGet(values, rest, Date.now());
    case 'diff':
      return parseDiff(values, rest, Date.now());
    case 'usage':
      return parseUsage(values, rest, Date.now());
    case 'export':
      return parseExport(values, rest, Date.now());
    case 'restore-kubeadm':
      return parseKubeadm(values, rest, Date.now());
    case 'put-back':
      return parsePutBack(values, rest, Date.now());
  }
}

/** Without `--key`, an archive in a store gets a key that restores find, in the folder of `--cluster`. */
function parseSaveTarget(values: FlagValues, rest: readonly string[]): Pick<SaveCommand, 'place' | 'cluster'> {
  const { store, key, cluster: typed } = values;
  if (key !== undefined && `/${key}`.includes(`/${typed}/`) && !isArchiveKey(key))
    throw new UsageError(
      `--key is "${key}", and restores of ${typed} would not find it. Leave --key out, and write --cluster NAMESPACE/NAME`,
    );
  if (store === undefined || key !== undefined || rest.length > 0)
    return { place: parsePlace('save', values, rest), cluster: typed ?? '' };
  if (typed === undefined) throw new UsageError('--store needs --cluster NAMESPACE/NAME, or --key');
  const { namespace, cluster } = parseCluster(typed);
  if (![namespace, cluster].every(isNamespaceName))
    throw new UsageError(
      `--cluster is "${typed}": use names as in Kubernetes, of at most 63 lower-case letters, digits and "-"`,
    );
  const name = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const chosen = archiveKey({ namespace, cluster, name, uid: crypto.randomUUID() });
  return { place: { kind: 'store', key: chosen, ...parseStoreFile(store, values) }, cluster };
}

function parseSave(values: FlagValues, rest: readonly string[]): SaveCommand {
  const target = parseSaveTarget(values, rest);
  const { endpoints = '', force = false, stale: isStale = false } = values;
  const typed = values.engine?.toLowerCase();
  const isOpenBao = typed === 'openbao' || typed === 'bao';
  const product = isOpenBao ? 'Vault' : products.find((product) => product.toLowerCase() === typed);
  const engine = product ?? values.engine;
  // The commands of these products find their servers by a variable.
  if (!endpoints && !values.local && !product)
    throw new UsageError('save needs --endpoints, such as --endpoints http://127.0.0.1:2379, or --local');
  if (values.local && product) throw new UsageError(`--local finds an etcd: leave it out for ${product}`);
  if (isStale && product === 'Vault')
    throw new UsageError(
      '--stale is only for Nomad and Consul: Vault and OpenBao send no snapshot without an active server. Copy the data folder of a stopped server instead',
    );
  if (isStale && !product) throw new UsageError('--stale is only for --engine Nomad and --engine Consul: leave it out');
  return {
    verb: 'save',
    ...target,
    ...parseMembers(values),
    engine,
    force,
    isOpenBao,
    isStale,
    ...parsePacking(values),
  };
}

export interface ListCommand extends StoreFile {
  readonly verb: 'list';
  readonly namespace: string | undefined;
  readonly cluster: string | undefined;
  readonly clusterId?: string | undefined;
  readonly last: number;
  readonly json: boolean;
}

function parseList(values: FlagValues, [more]: readonly string[]): ListCommand {
  const { store, key, output, last = String(lastByDefault) } = values;
  if (more !== undefined) throw new UsageError(`unexpected argument "${more}"`);
  if (!store) throw new UsageError('list needs --store, the manifest of a RaftSnapshotStore');
  if (key !== undefined) throw new UsageError('list does not take --key: use --namespace and --cluster to filter');
  if (!/^[1-9]\d{0,6}$/.test(last)) throw new UsageError(`--last is "${last}": use the number of archives to show`);
  return {
    verb: 'list',
    ...parseStoreFile(store, values),
    ...parseListFilter(values),
    clusterId: parseClusterId(values['cluster-id']),
    last: Number(last),
    json: parseOutput(output, ['json']) === 'json',
  };
}

/** The other commands name a cluster as NAMESPACE/NAME, so people type that here too. */
function parseListFilter({ namespace, cluster }: FlagValues) {
  const named = splitCluster(cluster ?? '');
  if (named === undefined) return { namespace, cluster };
  if (namespace !== undefined && namespace !== named.namespace)
    throw new UsageError(
      `--cluster names the namespace ${named.namespace}, and --namespace says ${namespace}: leave out --namespace`,
    );
  return named;
}

function parseDeleteChanges(values: FlagValues, rest: readonly string[]): DeleteChangesCommand {
  const verb = 'delete-changes';
  const { cluster, key, keys, force = false, yes = false } = values;
  const source = cluster && key === undefined && rest.length === 0 ? parseSource(verb, values, rest) : undefined;
  if (source?.kind !== 'cluster')
    throw new UsageError(`${verb} needs --store and --cluster NAMESPACE/NAME, and takes no FILE or --key`);
  return { verb, source, keys, force, yes };
}

function parseSourceKind(from: string | undefined): SourceKind | undefined {
  if (from === undefined) return undefined;
  const kind = sourceKinds.find((known) => known === from);
  if (kind === undefined) throw new UsageError(`--from is "${from}": use ${sourceKinds.join(', ')}`);
  return kind;
}

function parsePacking({ compression, keys, 'key-id': keyId }: FlagValues) {
  const known = compressions.find((other) => other.toLowerCase() === compression?.toLowerCase());
  if (compression !== undefined && known === undefined)
    throw new UsageError(`--compression is "${compression}": use gzip or zstd`);
  return { compression: known, keys, keyId };
}
