/**
 * `changes`: which keys were put and deleted, from a snapshot that a member sends and from the archived changes. Only
 * `--diff` prints values.
 *
 * The time beside a change is the last at which it had certainly not been made. That relies on clocks that agree to a
 * second, and on a pod for changes that catches up after a pause in less time than the pause took. The operator saves
 * times once a minute, so the newest changes may have none yet.
 */

import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { decryptHistory } from '../../../archives/kubernetes/decrypted-history.ts';
import { readEncryptionConfig } from '../../../archives/kubernetes/encryption-config.ts';
import { persistentVolumeClaims } from '../../../kube/kinds.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { CLUSTER } from '../../../operator/resources/labels.ts';
import { APPLY_AGAIN, HOW_TO_FILL_IN, isKeptDisk, TO_FILL_IN } from '../../../operator/screens/deleted-cluster.ts';
import type { ChangedObject } from '../../archive/change-lines.ts';
import { describeQuiet } from '../../archive/history/change-diffs.ts';
import { toKeyFilter } from '../../archive/history/key-filter.ts';
import { listChanges, spanOf, type UndoAdvice } from '../../archive/history/list-changes.ts';
import { isMixed, type Undoing } from '../../archive/history/object-undo.ts';
import { planUndo } from '../../archive/history/release-undo.ts';
import { HistorySelection } from '../../archive/history/selection.ts';
import { formatCommand, toFlags } from '../../archive/history/typed-command.ts';
import { parseSelection, parseWanted, type WantedChanges } from '../../archive/history-flags.ts';
import { parseBound } from '../flags/moment-words.ts';
import { formatHistoryFlags, type PluginCommand } from '../flags/plugin-flags.ts';
import { adviseOtherStores } from '../other-stores.ts';
import type { Session } from '../session.ts';
import { chooseLayout } from './change-layouts.ts';
import { findListedDrop } from './listed-drop.ts';
import { adviseOnLoss, formatSelection } from './loss-advice.ts';
import { explainUndated } from './member-history.ts';
import { formatObject, formatUndelete } from './object-words.ts';
import { adviseArchiving, openWholeHistory, type WholeHistory } from './whole-history.ts';

export async function changes(session: Session, { words: [name = '', ...words], flags }: PluginCommand): Promise<void> {
  const { screen, signal } = session;
  const wanted = parseWanted(flags, (flag) => parseBound(flag, flags[flag], session.now));
  const selection = parseSelection(flags, words);
  const decryption = readEncryptionConfig(flags['encryption-config']);
  const asksForLoss = wanted.since !== undefined && !wanted.what.includes('put') && words.length === 0;
  const drop = asksForLoss ? await findListedDrop(session, name, wanted.since) : undefined;
  // The advice on a loss also looks at other keys.
  const onlyKeys = asksForLoss ? undefined : toKeyFilter(selection);
  const whole = await openWholeHistory(session, name, 'changes', { ...wanted, onlyKeys }, drop?.nextArchive);
  const { cluster, close } = whole;
  try {
    const history = decryptHistory(whole.history, decryption);
    const selected = await new HistorySelection(selection, signal).in(history);
    const columns = screen.isTerminal ? screen.columns : Number.POSITIVE_INFINITY;
    const { way, quiet } = await listChanges(wanted, {
      ...whole,
      history,
      selected,
      decryption,
      isForPeople: !flags.output,
      chooseLayout: (longestKey, findObject) =>
        chooseLayout(flags, history, longestKey, columns, findObject, wanted.diff && selected),
      write: (text) => screen.write(text),
      note: screen.note,
      signal,
    });
    if (quiet > 0) screen.tell(describeQuiet(quiet));
    const { from, to, isShort } = await explainList(session, name, wanted, whole, way);
    if (flags.output) return;
    if (asksForLoss && cluster && selected.of === 'keys' && way?.object === undefined) {
      const isLost = await adviseOnLoss(session, {
        cluster,
        whole,
        deletions: { prefix: selected.prefix, from, to },
        drop,
      });
      if (way && !isLost && !isShort) screen.tell('Each of these keys exists again, or had a lease.');
    } else if (way && !(await adviseObjectUndo(session, name, cluster, { history, way, signal })))
      await adviseWayBack(session, name, cluster, way);
  } finally {
    await close();
  }
}

/** Says what the list lacks, and returns its revisions. */
async function explainList(
  session: Session,
  name: string,
  wanted: WantedChanges,
  whole: WholeHistory,
  way: UndoAdvice | undefined,
) {
  const { screen, flags } = session;
  const { history } = whole;
  const { from, to, isShort } = spanOf(wanted, history, whole);
  if (isShort || (way === undefined && wanted.since === undefined && history.oldest > 1))
    await explainBeginning(session, name, whole, isShort);
  if (isShort || (way === undefined && wanted.since !== undefined))
    await adviseOtherStores(session, name, whole.changesStore);
  if (flags.output) return { from, to, isShort };
  if (way === undefined)
    screen.tell(
      from <= to
        ? `There is no such change from revision ${from} to ${to}.`
        : `There is no such change. The newest revision is ${history.newest}.`,
    );
  if (way?.revision !== undefined) explainUndated(session, whole, way.revision + 1);
  if (way?.caveat) screen.tell(way.caveat);
  return { from, to, isShort };
}

/** Resolves to false for keys, deletions and a deleted cluster, which have other ways back. */
async function adviseObjectUndo(
  { screen, namespace, flags }: Session,
  name: string,
  cluster: WholeHistory['cluster'],
  undoing: Pick<Undoing, 'history' | 'way' | 'signal'>,
): Promise<boolean> {
  const { way } = undoing;
  const { object } = way;
  if (object === undefined) return false;
  const format = (verb: string, objects: readonly ChangedObject[], words: readonly string[]) =>
    pluginCommand(verb, { namespace, name }, `${formatObject(...objects)} ${formatCommand(words)}`) +
    formatHistoryFlags(flags);
  const steps = await planUndo({
    ...undoing,
    formatGet: (wanted, words) => screen.formatCommand(format('get', [wanted], words)),
    formatUndelete: (objects, span) => screen.formatCommand(format('undelete', objects, toFlags(span))),
    encryptionConfig: flags['encryption-config'],
    where: `, in the Kubernetes whose data ${name} holds`,
  });
  for (const { words, commands = [] } of steps) screen.tellForElsewhere(words, ...commands);
  if (steps.length > 0) return true;
  if (way.what === 'changed' && !flags['with-status'] && (way.keyCount > 1 || !flags.diff))
    // The same span, since the last write alone is often one of the status, which a diff only counts.
    screen.tell(
      'To see what has changed in the last of these objects, and how to undo that:',
      format('changes', [object], [...toFlags({ since: flags.since, until: flags.until }), '--diff']),
    );
  // Nothing can be put back into a cluster that is gone. It needs a restore.
  if (!cluster) return false;
  if (isMixed(way))
    screen.tell(
      'To list deleted objects, and bring them back:',
      pluginCommand('undelete', { namespace, name }) + formatHistoryFlags(flags),
    );
  return way.what !== 'deleted' || isMixed(way);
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
async function adviseWayBack(
  session: Session,
  name: string,
  cluster: AnyCluster | undefined,
  way: UndoAdvice,
): Promise<void> {
  const { screen, namespace, flags } = session;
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
  if (cluster && object) return;
  const restore = (more = '') => pluginCommand('restore', named, `revision ${revision}${more}${ofHistory}`);
  if (!cluster) {
    const disks = await session.visible(persistentVolumeClaims, { labelSelector: `${CLUSTER}=${name}` });
    // A restore would wait for these disks.
    if (disks.some(isKeptDisk)) screen.tell(`RaftCluster "${name}" is gone. ${APPLY_AGAIN} Then list this again.`);
    else
      screen.tell(`The command below creates the cluster again. ${HOW_TO_FILL_IN} ${words}`, restore(` ${TO_FILL_IN}`));
    return;
  }
  if (keys) screen.tell('To undo the last change, and leave other keys as they are:', restore(formatSelection(keys)));
  if (isExternal(cluster)) return;
  screen.tell('A restore of all data also takes back every later write.');
  screen.tell(words, restore());
}
