import { createReadStream } from 'node:fs';
import { parseChangeKey } from '../../archives/changes/change-keys.ts';
import { describeChangeObject, readChanges } from '../../archives/changes/change-object.ts';
import { changesEngine, isTaken } from '../../archives/format/check.ts';
import { inHex } from '../../archives/format/checksum.ts';
import { type ConvertOptions, convertSource, convertToFile, verifyWritten } from '../../archives/format/convert.ts';
import { describeArchive } from '../../archives/format/describe.ts';
import { readBytes } from '../../archives/format/file.ts';
import { entriesIn } from '../../archives/format/products/contents.ts';
import { openSource } from '../../archives/format/sources/open.ts';
import type { ForeignSource } from '../../archives/format/sources/source.ts';
import { ArchiveError, type ArchiveSummary, type VerifyOptions } from '../../archives/format/types.ts';
import { openForeignFile } from '../../archives/state/foreign/foreign-file.ts';
import { openEtcdSource, unsealed } from '../../archives/state/foreign/foreign-source.ts';
import { verifyAnyForm } from '../../archives/state/verify-any-form.ts';
import type { Store } from '../../archives/stores/store.ts';
import { wordCuresForTerminal } from '../../base/cure-words.ts';
import { PutBackError } from '../put-back/put-back-way.ts';
import { type ArchiveCommand, parseArchiveCommand } from './archive-flags.ts';
import { escapeControls } from './change-lines.ts';
import { describeError } from './describe-error.ts';
import { UsageError } from './flag-table.ts';
import { KubeadmError } from './kubeadm/kubeadm-error.ts';
import { openNamedKeys } from './named-keys.ts';
import { showProgress } from './progress-line.ts';
import type { MembersNamed, TypedPlace } from './source-flags.ts';
import { nameOf, noteTo, openStoreAt, openTarget, refuseFolder, refuseTaken, storeKeyOf } from './target.ts';
import { endWithReader, outliveTerminal, type Terminal, terminal } from './terminal.ts';

const withLogins: Terminal = {
  ...terminal,
  findLogin: async (...given) => (await import('./logins/logins.ts')).findLogin(...given),
};

/**
 * `raftsman archive`. Exit status 0: it succeeded, and the archive is good; 1: it failed, or the archive is bad; 2:
 * wrong usage.
 */
export async function runArchive(
  argv: readonly string[],
  io: Terminal = withLogins,
  onLoaded: () => void = () => {},
): Promise<number> {
  using _words = wordCuresForTerminal();
  let command: ArchiveCommand;
  try {
    command = parseArchiveCommand(argv);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return refuseUsage(error, io);
  }
  // A restore that ends halfway leaves Kubernetes down. So it decides by itself what each Ctrl-C does.
  const mustFinish = command.verb === 'restore-kubeadm' && command.isConfirmed;
  if (io === withLogins) (mustFinish ? outliveTerminal : endWithReader)();
  const stop = new AbortController();
  const onSignal = () => stop.abort(new Error('interrupted'));
  for (const name of ['SIGINT', 'SIGTERM']) process[mustFinish ? 'on' : 'once'](name, onSignal);
  try {
    const run = (await commands[command.verb]()) as Running<ArchiveCommand['verb']>;
    if ('place' in command && command.place.kind === 'store') await import('./store-file.ts');
    onLoaded();
    using showing = showProgress(io, `raftsman archive ${command.verb}`);
    await run(await withLocalEtcd(command, showing), showing, stop.signal);
    return 0;
  } catch (error) {
    // Only the data tell whether some words fit together.
    if (error instanceof UsageError) return refuseUsage(error, io);
    // A message may quote names that others have written.
    const isCutOff = stop.signal.aborted && !(error instanceof KubeadmError);
    const message = isCutOff ? 'interrupted' : escapeControls(describeError(error, command));
    io.stderr(`raftsman archive ${command.verb}: ${message}\n`);
    if (error instanceof PutBackError && error.hint !== undefined) io.stderr(`${escapeControls(error.hint)}\n`);
    if (error instanceof KubeadmError) for (const line of error.details) io.stderr(`${escapeControls(line)}\n`);
    return 1;
  } finally {
    process.off('SIGINT', onSignal);
    process.off('SIGTERM', onSignal);
  }
}

function refuseUsage({ message }: UsageError, io: Terminal): number {
  io.stderr(`raftsman archive: ${escapeControls(message)} (raftsman archive --help lists the flags)\n`);
  return 2;
}

/** Fills in the members that `--local` and `--into local` stand for, and tells them. */
async function withLocalEtcd(command: ArchiveCommand, io: Terminal): Promise<ArchiveCommand> {
  const parts = { ...command } as { isLocal?: boolean; source?: MembersNamed; into?: MembersNamed };
  const local: Partial<MembersNamed> | undefined = [parts, parts.source, parts.into].find(
    (members) => members?.isLocal,
  );
  if (local === undefined) return command;
  const { distribution, endpoints, tlsFolder } = await (await import('./local-etcd.ts')).findLocalEtcd();
  const used = local.tlsFolder ?? tlsFolder;
  const folder = used === undefined ? '' : `, with the certificates in ${used}`;
  noteTo(io)(`using the etcd of ${distribution} at ${endpoints}${folder}`);
  const fill = <Members extends Partial<MembersNamed>>(members: Members): Members =>
    members.isLocal ? { ...members, endpoints, tlsFolder: members.tlsFolder ?? tlsFolder } : members;
  return fill({
    ...parts,
    ...(parts.source && { source: fill(parts.source) }),
    ...(parts.into && { into: fill(parts.into) }),
  }) as ArchiveCommand;
}

type Running<Verb> = (
  command: ArchiveCommand & { readonly verb: Verb },
  io: Terminal,
  signal: AbortSignal,
) => Promise<void>;

/** Each loads what it needs beyond reading a file. That is most of the program. */
const commands: { readonly [Verb in ArchiveCommand['verb']]: () => Promise<Running<Verb>> } = {
  help: async () => {
    const { formatHelp } = await import('./help-text.ts');
    return async ({ topic }, io) => io.stdout(formatHelp(topic));
  },
  save: async () => {
    const { save } = await import('./save.ts');
    return async (command, io, signal) =>
      io.stdout(`saved ${nameOf(command.place)}: ${formatSummary(await save(command, io, signal))}\n`);
  },
  inspect: async () => async (command, io, signal) =>
    io.stdout(`${describeArchive(await read(command, io, signal))}\n`),
  verify: async () => async (command, io, signal) =>
    io.stdout(`${nameOf(command.place)} is good: ${formatSummary(await read(command, io, signal))}\n`),
  convert: async () => convert,
  list: async () => (await import('./list.ts')).list,
  'delete-changes': async () => (await import('./delete-changes.ts')).deleteChanges,
  log: async () => (await import('./history/log.ts')).log,
  get: async () => (await import('./history/get.ts')).get,
  diff: async () => (await import('./history/diff.ts')).diff,
  'put-back': async () => (await import('./history/put-back.ts')).putBack,
  usage: async () => (await import('./usage/print-usage.ts')).printUsage,
  export: async () => (await import('./history/export.ts')).exportMoment,
  'restore-kubeadm': async () => (await import('./kubeadm/restore-kubeadm.ts')).restoreKubeadm,
};

async function convert(
  command: Extract<ArchiveCommand, { verb: 'convert' }>,
  io: Terminal,
  signal: AbortSignal,
): Promise<void> {
  const { source: path, from, place } = command;
  const { store, packing, keys } = await openTarget(command, io);
  try {
    await refuseFolder(place);
    await refuseTaken(place, store, 'choose another name', signal);
    const repacks = packing.key !== undefined || packing.compression === 'Zstd';
    const found = from === undefined || from === 'etcd' ? await openEtcdSource(path, signal) : undefined;
    const source = found ?? (await openSource(path, { signal, kind: from, keys, repacks }));
    try {
      for (const note of source.notes) io.stderr(`raftsman archive convert: ${note}\n`);
      const options = { ...packing, now: new Date(), signal };
      const summary =
        store === undefined
          ? await convertToFile(source, nameOf(place), options)
          : await convertToStore(source, store, storeKeyOf(place), options);
      io.stdout(`converted ${source.path} to ${nameOf(place)}: ${formatSummary(summary)}\n`);
    } finally {
      await source.close?.();
    }
  } finally {
    store?.close();
  }
}

async function convertToStore(
  source: ForeignSource,
  store: Store,
  key: string,
  options: ConvertOptions,
): Promise<ArchiveSummary> {
  const { signal } = options;
  const writing = convertSource(source, options);
  await store.put(key, writing.chunks, { signal, sizeHint: source.meta.size });
  try {
    return await verifyWritten(writing.summary(), (await store.get(key, { signal })).chunks, options);
  } catch (error) {
    await store.delete(key);
    throw error;
  }
}

type Reading = Extract<ArchiveCommand, { verb: 'inspect' | 'verify' }>;

async function read(command: Reading, io: Terminal, signal: AbortSignal): Promise<ArchiveSummary> {
  const { place } = command;
  const summary = await verifyAtPlace(command, io, signal);
  if (summary.foreign?.sealed === false) io.stderr(`raftsman archive: ${nameOf(place)} ${unsealed}\n`);
  return summary;
}

async function verifyAtPlace(
  { place, keys: named }: Reading,
  io: Terminal,
  signal: AbortSignal,
): Promise<ArchiveSummary> {
  const own = await openNamedKeys(named);
  if (place.kind === 'file') {
    const onProgress = ({ bytes }: { readonly bytes: number }) => io.onProgress?.(bytes);
    const found = await openForeignFile(place.path, { signal, onProgress });
    await found?.close();
    if (found !== undefined) return found.summary;
    await refuseFolder(place);
    const open = async () => createReadStream(place.path, { highWaterMark: readBytes });
    return verifyWhole(open, place, { signal, keys: own, onProgress });
  }
  const { store, keys } = await openStoreAt(place, io);
  try {
    const open = async () => (await store.get(place.key, { signal })).chunks;
    return await verifyWhole(open, place, { signal, keys: own ?? keys });
  } finally {
    store.close();
  }
}

/** Reads an object of changes a second time, for its records: only its metadata tell what it is. */
async function verifyWhole(
  open: () => Promise<AsyncIterable<Uint8Array>>,
  place: TypedPlace,
  options: Pick<VerifyOptions, 'keys' | 'signal' | 'onProgress'>,
): Promise<ArchiveSummary> {
  const summary = await verifyAnyForm(await open(), options).catch(rethrowWithName(place));
  if (summary.meta.raftsman?.engine !== changesEngine) return summary;
  const name = place.kind === 'store' ? parseChangeKey(place.key) : undefined;
  const changes = await readChanges(await open(), { ...options, name }).catch(rethrowWithName(place));
  await changes.close();
  return changes.summary;
}

/** Adds the name of the archive to an error that only says what is wrong. */
function rethrowWithName(place: TypedPlace): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof ArchiveError)) throw error;
    throw new ArchiveError(error.code, `${nameOf(place)}: ${error.message}`, { cause: error });
  };
}

function formatSummary({ meta, sizeBytes, checksum, foreign, contents }: ArchiveSummary): string {
  const facts = meta.raftsman;
  const file = `${sizeBytes} bytes, sha-256=${inHex(checksum)}`;
  if (facts?.engine === changesEngine) return `${describeChangeObject(meta)}, ${file}`;
  const entries = contents?.kinds ? ` with ${entriesIn(contents.kinds)} entries` : '';
  const data =
    facts === undefined
      ? contents
        ? `${contents.product} state${entries}`
        : 'not of Raftsman'
      : isTaken(facts)
        ? `${facts.keys} ${facts.keys === 1 ? 'key' : 'keys'} at revision ${facts.revision}`
        : `${facts.engine} state of ${meta.size} bytes`;
  return `${foreign === undefined ? '' : `${foreign.form}, `}${data}, index ${meta.index}, term ${meta.term}, ${file}`;
}
