import { parseArgs } from 'node:util';
import { products } from '../../api/external.ts';
import { type SourceKind, sourceKinds } from '../../archives/format/sources/source.ts';
import { type Compression, compressions } from '../../archives/format/types.ts';
import { nearest } from '../../base/did-you-mean.ts';
import { flagFault } from '../../base/flag-errors.ts';
import type { ListCommand } from './list.ts';

/** How many archives `list` shows. People do not read longer lists. */
export const lastByDefault = 100;

/** Where an archive is. */
export type Place =
  | { readonly kind: 'file'; readonly path: string }
  | { readonly kind: 'store'; readonly manifest: string; readonly key: string; readonly mount: string | undefined };

/** Members of a cluster, and how to reach them. */
export interface MembersNamed {
  readonly endpoints: string;
  /** Undefined: detected by the members' answer. */
  readonly engine: string | undefined;
  /** Where the certificates for the endpoints are. */
  readonly tlsFolder: string | undefined;
}

/** A revision, or a time in milliseconds. */
export type Bound = { readonly revision: number } | { readonly time: number };

export interface LogCommand {
  readonly verb: 'log';
  readonly source:
    | Place
    /** The newest archive of a cluster, which is named NAMESPACE/NAME. */
    | {
        readonly kind: 'newest';
        readonly manifest: string;
        readonly mount: string | undefined;
        readonly cluster: string;
      }
    | ({ readonly kind: 'members' } & MembersNamed);
  readonly keys: string | undefined;
  readonly prefix: string;
  readonly since: Bound | undefined;
  readonly until: Bound | undefined;
  readonly what: readonly string[];
  readonly json: boolean;
}

export interface SaveCommand extends MembersNamed {
  readonly verb: 'save';
  readonly place: Place;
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

export type ArchiveCommand =
  | { readonly verb: 'help' }
  | SaveCommand
  | { readonly verb: 'inspect' | 'verify'; readonly place: Place; readonly keys: string | undefined }
  | ListCommand
  | LogCommand
  | {
      readonly verb: 'convert';
      readonly source: string;
      readonly from: SourceKind | undefined;
      readonly compression: Compression | undefined;
      readonly keys: string | undefined;
      readonly keyId: string | undefined;
      readonly place: Place;
    };

export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'CLI_USAGE';
}

const flags = {
  endpoints: { type: 'string' },
  cluster: { type: 'string' },
  engine: { type: 'string' },
  'tls-dir': { type: 'string' },
  force: { type: 'boolean' },
  stale: { type: 'boolean' },
  compression: { type: 'string' },
  from: { type: 'string' },
  store: { type: 'string' },
  key: { type: 'string' },
  keys: { type: 'string' },
  'key-id': { type: 'string' },
  mount: { type: 'string' },
  namespace: { type: 'string' },
  last: { type: 'string' },
  output: { type: 'string', short: 'o' },
  prefix: { type: 'string' },
  since: { type: 'string' },
  until: { type: 'string' },
  what: { type: 'string' },
  help: { type: 'boolean', short: 'h' },
} as const;

/** The flags that only some verbs accept. `--store` and the flags that belong to it are for all verbs. */
const own: Readonly<Record<Exclude<ArchiveCommand['verb'], 'help'>, readonly string[]>> = {
  save: ['endpoints', 'cluster', 'engine', 'tls-dir', 'force', 'stale', 'compression', 'key-id'],
  inspect: [],
  verify: [],
  convert: ['from', 'compression', 'key-id'],
  list: ['cluster', 'namespace', 'last', 'output'],
  log: ['endpoints', 'cluster', 'engine', 'tls-dir', 'prefix', 'since', 'until', 'what', 'output'],
};

export function parseArchiveCommand(argv: readonly string[]): ArchiveCommand {
  const { values, positionals } = parseStrictly(argv);
  const [verb, ...rest] = positionals;
  if (values.help === true || verb === 'help') return { verb: 'help' };
  switch (verb) {
    case 'save': {
      refuseOthers(verb, values);
      const place = placeOf(verb, values, rest);
      const { endpoints = '', cluster = '', force = false, stale: isStale = false } = values;
      const typed = values.engine?.toLowerCase();
      const isOpenBao = typed === 'openbao' || typed === 'bao';
      const product = isOpenBao ? 'Vault' : products.find((one) => one.toLowerCase() === typed);
      const engine = product ?? values.engine;
      // The commands of these products find their servers by a variable.
      if (!endpoints && !product)
        throw new UsageError('save needs --endpoints, such as --endpoints http://127.0.0.1:2379');
      if (isStale && product === 'Vault')
        throw new UsageError(
          '--stale is only for Nomad and Consul: Vault and OpenBao send no snapshot without an active server. Copy the data folder of a stopped server instead',
        );
      if (isStale && !product)
        throw new UsageError('--stale is only for --engine Nomad and --engine Consul: leave it out');
      return {
        verb,
        place,
        endpoints,
        cluster,
        engine,
        tlsFolder: values['tls-dir'],
        force,
        isOpenBao,
        isStale,
        ...packingOf(values),
      };
    }
    case 'inspect':
    case 'verify':
      refuseOthers(verb, values);
      return { verb, place: placeOf(verb, values, rest), keys: values.keys };
    case 'convert': {
      refuseOthers(verb, values);
      const [source, ...target] = rest;
      if (!source) throw new UsageError('convert needs a SOURCE and a FILE, or a SOURCE, --store and --key');
      return {
        verb,
        source,
        from: kindOf(values.from),
        ...packingOf(values),
        place: placeOf(verb, values, target),
      };
    }
    case 'list':
      refuseOthers(verb, values);
      return listOf(values, rest);
    case 'log':
      refuseOthers(verb, values);
      return logOf(values, rest, new Date());
    case undefined:
      throw new UsageError('no command given: use save, inspect, verify, list, log or convert');
    default:
      throw new UsageError(`unknown command "${verb}": use save, inspect, verify, list, log or convert`);
  }
}

function listOf(values: ReturnType<typeof parseStrictly>['values'], [more]: readonly string[]): ListCommand {
  const { store, key, mount, namespace, cluster, output, last = String(lastByDefault) } = values;
  if (more !== undefined) throw new UsageError(`unexpected argument "${more}"`);
  if (!store) throw new UsageError('list needs --store, the manifest of a RaftSnapshotStore');
  if (key !== undefined) throw new UsageError('list does not take --key: use --namespace and --cluster to filter');
  if (!/^[1-9]\d{0,6}$/.test(last)) throw new UsageError(`--last is "${last}": use the number of archives to show`);
  return { verb: 'list', manifest: store, mount, namespace, cluster, last: Number(last), json: isJson(output) };
}

function isJson(output: string | undefined): boolean {
  if (output === undefined || output === 'json') return output === 'json';
  throw new UsageError(`--output is "${output}": use json, or leave it out`);
}

function logOf(values: ReturnType<typeof parseStrictly>['values'], rest: readonly string[], now: Date): LogCommand {
  const { keys, prefix = '', since, until, what = 'put,delete', output } = values;
  const kinds = what.split(',');
  const wrong = kinds.find((kind) => kind !== 'put' && kind !== 'delete');
  if (wrong !== undefined) throw new UsageError(`--what is "${what}": use put, delete or put,delete`);
  const source = logSourceOf(values, rest);
  const bounds = { since: boundOf('since', since, now), until: boundOf('until', until, now) };
  return { verb: 'log', source, keys, prefix, ...bounds, what: kinds, json: isJson(output) };
}

function logSourceOf(
  values: ReturnType<typeof parseStrictly>['values'],
  rest: readonly string[],
): LogCommand['source'] {
  const { endpoints, cluster, store, key, mount, engine, 'tls-dir': tlsFolder } = values;
  if (endpoints !== undefined) {
    if (store !== undefined || rest.length > 0) throw new UsageError('log reads --endpoints or an archive, not both');
    return { kind: 'members', endpoints, engine, tlsFolder };
  }
  if (cluster === undefined) return placeOf('log', values, rest);
  if (!store) throw new UsageError('--cluster needs --store, the manifest of the RaftSnapshotStore with its archives');
  if (key !== undefined || rest.length > 0) throw new UsageError('log reads the newest archive of --cluster, or --key');
  if (!/^[^/]+\/[^/]+$/.test(cluster))
    throw new UsageError(`--cluster is "${cluster}": use NAMESPACE/NAME, such as default/${cluster}`);
  return { kind: 'newest', manifest: store, mount, cluster };
}

const unitMs = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/** A revision, a time, or how long ago it was. */
function boundOf(flag: string, text: string | undefined, now: Date): Bound | undefined {
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return { revision: Number(text) };
  if (/^(\d{1,9}[smhd])+$/.test(text)) {
    const parts = [...text.matchAll(/(\d+)([smhd])/g)];
    const ago = parts.reduce((sum, [, count, unit]) => sum + Number(count) * unitMs[unit as keyof typeof unitMs], 0);
    return { time: now.getTime() - ago };
  }
  const time = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number.NaN;
  if (!Number.isNaN(time)) return { time };
  throw new UsageError(
    `--${flag} is "${text}": use a revision, a time such as 2026-12-21T18:00:00Z, or 30m, 2h or 1d for a time ago`,
  );
}

function refuseOthers(verb: keyof typeof own, values: Readonly<Record<string, unknown>>): void {
  const wrong = Object.values(own)
    .flat()
    .find((name) => values[name] !== undefined && !own[verb].includes(name));
  if (wrong !== undefined) throw new UsageError(`${verb} does not take --${wrong}`);
}

function kindOf(from: string | undefined): SourceKind | undefined {
  if (from === undefined) return undefined;
  const kind = sourceKinds.find((known) => known === from);
  if (kind === undefined) throw new UsageError(`--from is "${from}": use ${sourceKinds.join(', ')}`);
  return kind;
}

interface PackingFlags {
  readonly compression?: string | undefined;
  readonly keys?: string | undefined;
  readonly 'key-id'?: string | undefined;
}

function packingOf({ compression, keys, 'key-id': keyId }: PackingFlags) {
  const known = compressions.find((one) => one.toLowerCase() === compression?.toLowerCase());
  if (compression !== undefined && known === undefined)
    throw new UsageError(`--compression is "${compression}": use gzip or zstd`);
  return { compression: known, keys, keyId };
}

interface PlaceFlags {
  readonly store?: string | undefined;
  readonly key?: string | undefined;
  readonly mount?: string | undefined;
}

function placeOf(verb: string, { store, key, mount }: PlaceFlags, rest: readonly string[]): Place {
  const [path, more] = rest;
  if (more !== undefined) throw new UsageError(`unexpected argument "${more}"`);
  if (store === undefined) {
    if (key !== undefined) throw new UsageError('--key needs --store. For the keys of encrypted archives, use --keys');
    if (mount !== undefined) throw new UsageError('--mount needs --store');
    if (!path) throw new UsageError(`${verb} needs a FILE, or --store and --key`);
    return { kind: 'file', path };
  }
  if (path !== undefined) throw new UsageError(`use either a file ("${path}") or --store and --key, not both`);
  if (!key) throw new UsageError('--store needs --key');
  return { kind: 'store', manifest: store, key, mount };
}

function parseStrictly(argv: readonly string[]) {
  try {
    return parseArgs({ args: [...argv], options: flags, allowPositionals: true, strict: true });
  } catch (error) {
    throw new UsageError(flagFault(error, (name) => nearest(name, Object.keys(flags))));
  }
}
