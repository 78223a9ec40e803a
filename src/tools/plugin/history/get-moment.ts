/** `get`: the keys or objects of a moment, from the members, or else from the store. */
import { ArchiveError } from '../../../archives/format/types.ts';
import { readEncryptionConfig } from '../../../archives/kubernetes/encryption-config.ts';
import { printMoment } from '../../archive/history/get.ts';
import { toNameFilter } from '../../archive/history/key-filter.ts';
import { lookInto, type ReadView } from '../../archive/history/looking.ts';
import { type NamedSource, OpenedSource, type SourceAccess } from '../../archive/history/open-source.ts';
import { readPresent } from '../../archive/history/present-keys.ts';
import { parsePrinting, parseSelection } from '../../archive/history-flags.ts';
import { type Terminal, terminal } from '../../archive/terminal.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import { storeFor } from '../runs.ts';
import { Failure, type Session } from '../session.ts';
import { askMembers, fetchHistory } from './member-history.ts';
import { withStore } from './store-history.ts';
import { chooseSources } from './whole-history.ts';

/** The members may have compacted it. */
const MAY_BE_OLDER = ['ARCHIVE_MOMENT_MISSING', 'ARCHIVE_OBJECT_MISSING'];

export async function getMoment(
  session: Session,
  { words: [name = '', ...words], flags }: PluginCommand,
): Promise<void> {
  const { screen, signal, namespace } = session;
  const printing = parsePrinting(flags, session.now);
  const selection = parseSelection({ ...flags, in: flags.in === undefined ? undefined : [flags.in] }, words);
  const file = flags['encryption-config'];
  const decryption = file === undefined ? undefined : await readEncryptionConfig(file);
  const io: Terminal = {
    ...terminal,
    stdout: (text) => screen.write(text),
    note: (text) => screen.tell(`Note: ${text}.`),
  };
  const print = async (source: NamedSource, access: SourceAccess, present?: ReadView) => {
    const onlyKeys = toNameFilter(selection);
    const opened = new OpenedSource(source, io, signal, { ...access, decryption, onlyKeys, isQuestion: true });
    const looking = lookInto(opened, { selection, decryption, isStore: source.kind === 'cluster' }, io, signal);
    try {
      await printMoment(looking, present ?? (await looking.open(printing.at)), printing);
    } finally {
      await opened.close();
    }
  };
  const { found, changesStore, onlyStore } = await chooseSources(session, name);
  if (onlyStore === undefined && printing.at !== 'last') {
    const cluster = found ?? (await session.cluster(name));
    try {
      const members = {
        kind: 'members',
        endpoints: '',
        engine: undefined,
        tlsFolder: undefined,
        user: undefined,
      } as const;
      const present =
        printing.at === undefined
          ? await readPresent((ask) => askMembers(session, cluster, 'get', ask), selection, signal)
          : undefined;
      return await print(members, { openMembers: () => fetchHistory(session, cluster, 'get') }, present);
    } catch (error) {
      const isOlder = printing.at !== undefined && error instanceof ArchiveError && MAY_BE_OLDER.includes(error.code);
      if (!isOlder || flags.member !== undefined) throw error;
      if (changesStore === undefined)
        throw new Failure(`${error.message}. To look in the snapshots of ${name}, add --store with their store`);
    }
  }
  const store = onlyStore ?? changesStore ?? (await storeFor(session, name));
  const archives = { kind: 'cluster', cluster: `${namespace}/${name}`, clusterId: flags['cluster-id'] } as const;
  await withStore(session, { cluster: name, store, verb: 'get' }, (access) => print(archives, access));
}
