/** `get`: the keys or objects of a moment, from the members, or else from the store. */
import { ArchiveError } from '../../../archives/format/types.ts';
import { readEncryptionConfig } from '../../../archives/kubernetes/encryption-config.ts';
import { printMoment } from '../../archive/history/get.ts';
import { toNameFilter } from '../../archive/history/key-filter.ts';
import { lookInto, type ReadView } from '../../archive/history/looking.ts';
import { OpenedSource, type Source } from '../../archive/history/open-source.ts';
import { readPresent } from '../../archive/history/present-keys.ts';
import { parsePrinting, parseSelection } from '../../archive/history-flags.ts';
import { type Terminal, terminal } from '../../archive/terminal.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import { storeFor } from '../runs.ts';
import { Failure, type Session } from '../session.ts';
import { askMembers, fetchHistory } from './member-history.ts';
import { withArchives } from './store-history.ts';
import { chooseSources } from './whole-history.ts';

/** The members may have compacted it. */
const MAY_BE_OLDER = ['ARCHIVE_MOMENT_MISSING', 'ARCHIVE_OBJECT_MISSING'];

export async function getMoment(
  session: Session,
  { words: [name = '', ...words], flags }: PluginCommand,
): Promise<void> {
  const { screen, signal } = session;
  const printing = parsePrinting(flags, session.now);
  const selection = parseSelection(flags, words);
  const decryption = readEncryptionConfig(flags['encryption-config']);
  const io: Terminal = { ...terminal, stdout: (text) => screen.write(text), note: screen.note };
  const print = async (source: Source, present?: ReadView) => {
    const reading = { decryption, onlyKeys: toNameFilter(selection), isQuestion: true };
    await using opened = new OpenedSource(source, io, signal, reading);
    const looking = lookInto(opened, selection);
    await printMoment(looking, present ?? (await looking.open(printing.at)), printing);
  };
  const { found, changesStore, onlyStore } = await chooseSources(session, name);
  if (onlyStore === undefined && printing.at !== 'last') {
    const cluster = found ?? (await session.cluster(name));
    try {
      const present =
        printing.at === undefined
          ? await readPresent((ask) => askMembers(session, cluster, 'get', ask), selection, signal)
          : undefined;
      return await print({ kind: 'members', open: () => fetchHistory(session, cluster, 'get') }, present);
    } catch (error) {
      const isOlder = printing.at !== undefined && error instanceof ArchiveError && MAY_BE_OLDER.includes(error.code);
      if (!isOlder || flags.member !== undefined) throw error;
      if (changesStore === undefined)
        throw new Failure(`${error.message}. To look in the snapshots of ${name}, add --store with their store`);
    }
  }
  const store = onlyStore ?? changesStore ?? (await storeFor(session, name));
  const reading = { cluster: name, found, store, verb: 'get' };
  await withArchives(session, reading, (archives) => print({ kind: 'cluster', archives }));
}
