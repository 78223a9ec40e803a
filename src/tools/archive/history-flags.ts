/** The flags of the verbs that read a history: `log`, `get`, `diff`, `usage`, `put-back` and `export`. */

import type { Bound, Span } from '../../archives/moments/sample-snapshots.ts';
import { type FlagValues, parseChoice, parseOutput, UsageError } from './flag-table.ts';
import { type HistorySource, type MembersNamed, parseMembers, parseSource } from './source-flags.ts';
import { machineZone } from './time-zones.ts';
import { parseTime } from './typed-time.ts';

/** A moment. Undefined: the newest revision of the source. */
export type When = Bound | 'last' | 'before-deletion' | undefined;

export interface HistoryCommand {
  readonly source: HistorySource;
  /** Where the keys of encrypted archives are. */
  readonly keys: string | undefined;
}

/** Which changes `log` and the plugin's `changes` list, and how. */
export interface WantedChanges extends Span {
  /** Set by `--diff`. */
  readonly diff: { readonly withStatus: boolean } | undefined;
  readonly what: readonly string[];
}

export interface LogCommand extends SelectingCommand, WantedChanges {
  readonly verb: 'log';
  readonly json: boolean;
}

/** What a user has selected, as it was typed. Only the history tells whether `words` are keys or objects. */
export interface TypedSelection {
  readonly words: readonly string[];
  readonly prefix?: string | undefined;
  readonly namespaces: readonly string[];
  /** Another flag says that objects are meant. */
  readonly isOfObjects?: boolean;
  readonly etcdPrefix?: string | undefined;
}

export interface SelectingCommand extends HistoryCommand {
  readonly selection: TypedSelection;
  /** The file with an EncryptionConfiguration. */
  readonly encryptionConfig: string | undefined;
}

const manifestFlags = ['last-applied', 'for-replace', 'clean'] as const;

/** Which moment `get` prints, and how. */
export interface Printing {
  readonly at: When;
  readonly output: 'yaml' | 'json' | 'value' | undefined;
  /** The flag that asks for objects as manifests. */
  readonly manifest: (typeof manifestFlags)[number] | undefined;
}

export interface GetCommand extends SelectingCommand, Printing {
  readonly verb: 'get';
}

export interface DiffCommand extends SelectingCommand {
  readonly verb: 'diff';
  readonly since: When;
  readonly until: When;
  readonly output: 'yaml' | 'json' | undefined;
}

export const modes = ['Missing', 'Overwrite', 'Exact'] as const;

export interface PutBackCommand extends SelectingCommand {
  readonly verb: 'put-back';
  readonly at: When;
  /** Objects that were deleted later stay deleted. */
  readonly until: Bound | undefined;
  readonly into: MembersNamed;
  readonly mode: (typeof modes)[number] | undefined;
  /** The revision that the target had before the keys were put back. */
  readonly undo: number | undefined;
  readonly isConfirmed: boolean;
}

export interface ExportCommand extends HistoryCommand {
  readonly verb: 'export';
  readonly at: Bound | 'last';
  /** The path of the new file. */
  readonly to: string;
  readonly force: boolean;
  readonly withHistory: boolean;
  readonly raisesRevision: boolean;
}

export interface UsageCommand extends HistoryCommand {
  readonly verb: 'usage';
  readonly at: Bound | 'last' | undefined;
  readonly prefix: string | undefined;
  readonly json: boolean;
}

export function parseUsage(values: FlagValues, words: readonly string[], now: number): UsageCommand {
  const { keys, prefix, output } = values;
  const at = values.at === 'last' ? 'last' : parseBound('at', values, now, ', or last');
  const json = parseOutput(output, ['json']) === 'json';
  return { verb: 'usage', source: parseSource('usage', values, words), keys, at, prefix, json };
}

export function parseExport(values: FlagValues, words: readonly string[], now: number): ExportCommand {
  const {
    to,
    force = false,
    'with-history': withHistory = false,
    'raise-revision': raising = `${!withHistory}`,
  } = values;
  if (!['true', 'false'].includes(raising)) throw new UsageError(`--raise-revision is "${raising}": use true or false`);
  const raisesRevision = raising === 'true';
  if (!to || to === '-') throw new UsageError('export needs --to, the file to write, such as --to snapshot.db');
  if (withHistory && raisesRevision)
    throw new UsageError('--raise-revision removes the earlier revisions that --with-history keeps: use one of them');
  return { verb: 'export', ...parseWholeMoment('export', values, words, now), to, force, withHistory, raisesRevision };
}

/** For verbs that take all keys of one moment from a backup. */
export function parseWholeMoment(
  verb: string,
  values: FlagValues,
  words: readonly string[],
  now: number,
): Pick<ExportCommand, 'source' | 'keys' | 'at'> {
  if (words.length === 0 && values.store === undefined)
    throw new UsageError(`${verb} needs a FILE, or --store and --key, or --store and --cluster`);
  const at = parseWhen('at', values, now) ?? 'last';
  if (at === 'before-deletion')
    throw new UsageError(
      `${verb} takes a revision, a time or last. To find a deletion: raftsman archive log --what delete`,
    );
  return { source: parseSource(verb, values, words), keys: values.keys, at };
}

export function parseLog(values: FlagValues, words: readonly string[], now: number): LogCommand {
  const wanted = parseWanted(values, (flag) => parseBound(flag, values, now));
  const json = parseOutput(values.output, ['json']) === 'json';
  return { verb: 'log', ...parseSelecting('log', values, words), ...wanted, json };
}

/** `readBound`: the plugin takes the words that its `restore` takes. */
export function parseWanted(
  { what = 'put,delete', diff, 'with-status': withStatus = false }: Pick<FlagValues, 'what' | 'diff' | 'with-status'>,
  readBound: (flag: keyof Span) => Bound | undefined,
): WantedChanges {
  const kinds = what.toLowerCase().split(',');
  if (kinds.some((kind) => kind !== 'put' && kind !== 'delete'))
    throw new UsageError(`--what is "${what}": use put, delete or put,delete`);
  const bounds = { since: readBound('since'), until: readBound('until') };
  // --with-status makes sense only for a diff, so it implies one.
  return { ...bounds, what: kinds, diff: diff || withStatus ? { withStatus } : undefined };
}

export const parseGet = (values: FlagValues, words: readonly string[], now: number): GetCommand => ({
  verb: 'get',
  ...parsePrinting(values, now),
  ...parseSelecting('get', values, words),
});

export function parsePrinting(
  values: Pick<FlagValues, 'at' | 'output' | (typeof manifestFlags)[number]>,
  now: number,
): Printing {
  const [manifest, another] = manifestFlags.filter((flag) => values[flag]);
  if (another) throw new UsageError(`use --${manifest} or --${another}, not both`);
  const output = parseOutput(values.output, ['yaml', 'json', 'value']) ?? (manifest && 'yaml');
  if (manifest && output === 'value') throw new UsageError(`--${manifest} prints yaml or json: leave out -o value`);
  return { at: parseWhen('at', values, now), output, manifest };
}

export function parseDiff(values: FlagValues, words: readonly string[], now: number): DiffCommand {
  const selecting = parseSelecting('diff', values, words);
  if (values.since === undefined)
    throw new UsageError('diff needs --since, the moment to compare with, such as --since 2h');
  const since = parseWhen('since', values, now);
  const until = parseWhen('until', values, now);
  return { verb: 'diff', ...selecting, since, until, output: parseOutput(values.output, ['yaml', 'json']) };
}

export function parsePutBack(values: FlagValues, words: readonly string[], now: number): PutBackCommand {
  const selecting = parseSelecting('put-back', values, words);
  const { local, into: endpoints = local && 'local', undo, yes: isConfirmed = false } = values;
  if (!endpoints)
    throw new UsageError(
      'put-back needs --into, the members to write to, such as --into https://127.0.0.1:2379 or --into local',
    );
  const { selection } = selecting;
  if (selection.words.length + selection.namespaces.length === 0 && !selection.prefix && values.until === undefined)
    throw new UsageError('put-back needs to know what to put back: name a KEY, --prefix, KIND/NAME or --in NAMESPACE');
  const mode = parseChoice('mode', values.mode, modes);
  if (undo !== undefined && !isRevision(undo))
    throw new UsageError(`--undo is "${undo}": use the revision that put-back printed`);
  const { tlsFolder, user, engine } = parseMembers(values);
  const into = {
    endpoints,
    ...(endpoints === 'local' && { isLocal: true }),
    // With members as the source, --engine is theirs.
    engine: selecting.source.kind === 'members' ? undefined : engine,
    tlsFolder: values['into-tls-dir'] ?? tlsFolder,
    user: values['into-user'] ?? user,
  };
  const until = parseBound('until', values, now);
  // The newest revision of the running members lacks what they have lost.
  const usual = local && until === undefined ? 'before-deletion' : undefined;
  const moments = { at: parseWhen('at', values, now) ?? usual, until };
  return { verb: 'put-back', ...selecting, ...moments, into, mode, undo: undo ? Number(undo) : undefined, isConfirmed };
}

/** The first word is a file, unless flags name the source. */
function parseSelecting(verb: string, values: FlagValues, typed: readonly string[]): SelectingCommand {
  const { keys, prefix, until, 'encryption-config': encryptionConfig } = values;
  const files = (values.endpoints ?? values.store ?? values.local) === undefined ? typed.slice(0, 1) : [];
  const isOfObjects = verb === 'put-back' && until !== undefined && prefix === undefined;
  const namespaces = [values.in ?? [], values.namespace ?? []].flat();
  const selection = { ...parseSelection({ ...values, in: namespaces }, typed.slice(files.length)), isOfObjects };
  return { source: parseSource(verb, values, files), keys, selection, encryptionConfig };
}

export function parseSelection(
  values: Pick<FlagValues, 'prefix' | 'etcd-prefix'> & { readonly in?: string | readonly string[] },
  words: readonly string[],
): TypedSelection {
  const { prefix, 'etcd-prefix': etcdPrefix } = values;
  const namespaces = [values.in ?? []].flat().flatMap((list) => list.split(','));
  // An unset variable of a shell must not select everything.
  if (namespaces.includes('')) throw new UsageError('--in is empty: name a namespace');
  if (words.includes('')) throw new UsageError('an argument is empty: name a KEY or KIND/NAME');
  if (prefix !== undefined && words.length > 0) throw new UsageError(`use either --prefix or "${words[0]}", not both`);
  if (prefix !== undefined && (namespaces.length > 0 || etcdPrefix !== undefined))
    throw new UsageError('--prefix selects keys, and --in and --etcd-prefix select objects of Kubernetes: use one way');
  return { words, prefix, namespaces, etcdPrefix };
}

type MomentFlag = 'at' | 'since' | 'until';

const isRevision = (text: string): boolean => /^\d{1,15}$/.test(text);

function parseWhen(flag: MomentFlag, values: FlagValues, now: number): When {
  const text = values[flag];
  if (text === 'last' || text === 'before-deletion') return text;
  return parseBound(flag, values, now, ', or before-deletion, or last');
}

/** A revision, a time, or how long ago it was. `others`: the end of the message that lists these. */
function parseBound(flag: MomentFlag, { [flag]: text }: FlagValues, now: number, others = ''): Bound | undefined {
  if (text === undefined) return undefined;
  if (isRevision(text)) return { revision: Number(text) };
  try {
    const found = parseTime(text.trim().replace(/\s+/g, ' '), now, machineZone(), { isUnbounded: true });
    if (found !== undefined) return { time: found.time };
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`--${flag}: ${error.message}`) : error;
  }
  throw new UsageError(
    `--${flag} is "${text}": use a revision, a time such as 2026-12-21T18:00:00Z, or 30m, 2h or 1d for a time ago${others}`,
  );
}
