/** `changes`: which keys were put and deleted, from a snapshot that a member sends and from the archived changes. It prints no values. */
import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { pluginCommand } from '../../../operator/overview/cluster-state.ts';
import { quoteWord } from '../../../operator/overview/context-flag.ts';
import { listChanges, spanOf, type WantedChanges, type WayBack } from '../../archive/history/list-changes.ts';
import { UsageError } from '../flags/flag.ts';
import { parseBound } from '../flags/moment-words.ts';
import { formatHistoryFlags, type PluginCommand, type PluginFlags } from '../flags/plugin-flags.ts';
import type { Session } from '../session.ts';
import { chooseLayout } from './change-layouts.ts';
import { findListedDrop } from './listed-drop.ts';
import { adviseOnLoss } from './loss-advice.ts';
import { explainUndated } from './member-history.ts';
import { formatUndelete } from './object-words.ts';
import { adviseArchiving, openWholeHistory, type WholeHistory } from './whole-history.ts';

export async function changes(session: Session, { words: [name = ''], flags }: PluginCommand): Promise<void> {
  const { screen, signal } = session;
  const wanted = parseWanted(flags, session.now);
  const asksForLoss = wanted.since !== undefined && !wanted.what.includes('put');
  const drop = asksForLoss ? await findListedDrop(session, name, wanted.since) : undefined;
  const whole = await openWholeHistory(session, name, 'changes', wanted, drop?.nextArchive);
  const { history, times, lastDated, cluster, close } = whole;
  try {
    const { from, to, isShort } = spanOf(wanted, history, times);
    const room = screen.isTerminal ? screen.columns : Number.POSITIVE_INFINITY;
    const way = await listChanges(wanted, {
      history,
      times,
      lastDated,
      chooseLayout: (longestKey, findObject) => chooseLayout(flags, history, longestKey, room, findObject),
      write: (text) => screen.write(text),
      signal,
    });
    if (isShort || (way === undefined && wanted.since === undefined && history.oldest > 1))
      await explainBeginning(session, name, whole, isShort);
    if (flags.output) return;
    if (way === undefined)
      screen.tell(
        from <= to
          ? `There is no such change from revision ${from} to ${to}.`
          : `There is no such change. The newest revision is ${history.newest}.`,
      );
    if (way?.revision !== undefined) explainUndated(session, whole, way.revision + 1);
    if (way?.doubt) screen.tell(way.doubt);
    const deletions = { prefix: wanted.prefix, from, to };
    const isOfKeys = asksForLoss && cluster !== undefined && way?.object === undefined;
    const isAdvised = isOfKeys && (await adviseOnLoss(session, { cluster, whole, deletions, drop }));
    if (way && isOfKeys && !isAdvised) screen.tell('Each of these keys exists again, or had a lease.');
    else if (way && !isOfKeys) adviseWayBack(session, name, cluster, way);
  } finally {
    await close();
  }
}

/** Says why the list does not go further back. `isAsked`: the user wanted it to. */
async function explainBeginning(
  session: Session,
  name: string,
  { history, store, changesStore }: WholeHistory,
  isAsked: boolean,
): Promise<void> {
  const { screen } = session;
  const compacted = `Changes until revision ${history.oldest} are compacted.`;
  if (changesStore === undefined) {
    screen.tell(`${compacted} An older snapshot may have them.`);
    return adviseArchiving(session, name);
  }
  if (!isAsked) screen.tell(`${compacted} With --since, the list also has the archived ones.`);
  else if (store === undefined) screen.tell(compacted);
  else
    screen.tell(
      `The list begins after revision ${history.oldest}. If store ${store} has older changes, a gap or a restore is between them: add --until ${history.oldest - 1} to list those.`,
    );
}

/** The way that changes least comes first. */
function adviseWayBack(
  { screen, namespace, flags }: Session,
  name: string,
  cluster: AnyCluster | undefined,
  way: WayBack,
): void {
  const { revision, what, keys, object, words } = way;
  const named = { namespace, name };
  const ofHistory = formatHistoryFlags(flags);
  if (cluster && object && what === 'deleted')
    screen.tell(
      'To bring back only the last of these objects, and to list all deleted ones:',
      formatUndelete(named, object) + ofHistory,
      pluginCommand('undelete', named) + ofHistory,
    );
  if (revision === undefined) {
    screen.tell(words);
    return;
  }
  const restore = (more = '') => pluginCommand('restore', named, `revision ${revision}${more}${ofHistory}`);
  if (!cluster) {
    screen.tell(words, restore(' --size 10Gi'));
    return;
  }
  if (!object && keys) {
    const { names, prefix = '', mode } = keys;
    const some = names?.map((one) => ` --key=${quoteWord(one)}`).join('') ?? ` --prefix=${quoteWord(prefix)}`;
    screen.tell(
      'To undo the last change, and leave other keys as they are:',
      restore(some + (mode ? ` --mode ${mode}` : '')),
    );
  }
  if (isExternal(cluster)) return;
  screen.tell('A restore of all data also takes back every later write.');
  screen.tell(words, restore());
}

function parseWanted({ prefix = '', since, until, what = 'put,delete' }: PluginFlags, now: number): WantedChanges {
  const kinds = what.toLowerCase().split(',');
  if (kinds.some((kind) => kind !== 'put' && kind !== 'delete'))
    throw new UsageError(`--what is "${what}": use put, delete or put,delete`);
  return { prefix, since: parseBound('since', since, now), until: parseBound('until', until, now), what: kinds };
}
