/** How `changes` ends after a list of deletions: the commands that bring back the lost keys with their last values. */
import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import { quoteWord } from '../../../base/quote-word.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { formatBeforeDeletion, ONE_BY_ONE } from '../../../operator/health/key-drop-words.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { selectionLimits } from '../../put-back/keys/key-state.ts';
import type { KeySelection } from '../../put-back/selection.ts';
import { formatHistoryFlags } from '../flags/plugin-flags.ts';
import type { Session } from '../session.ts';
import type { ListedDrop } from './listed-drop.ts';
import { countSurvivors, type Deletions, findLoss, type Loss, type LostKey } from './lost-keys.ts';
import { selectPutBacks, toTypable } from './put-back-selections.ts';
import type { WholeHistory } from './whole-history.ts';

/** More keys than these get no command of their own. */
const FEW_KEYS = 5;

export interface LossFacts {
  readonly cluster: AnyCluster;
  readonly whole: WholeHistory;
  readonly deletions: Deletions;
  /** Set if the list is that of a drop which a policy has recorded. */
  readonly drop: ListedDrop | undefined;
}

/** Says nothing, and resolves to false, if no key is lost. */
export async function adviseOnLoss(session: Session, facts: LossFacts): Promise<boolean> {
  const { whole, deletions, drop } = facts;
  const loss = await findLoss(whole.history, deletions, session.signal);
  const unlisted = drop ? await countUnlisted(session, whole, drop) : 0;
  // A queue loses a few of the snapshot's keys all the time.
  const isDropUnlisted = drop !== undefined && unlisted * 10 > drop.keysBefore - drop.keysAfter;
  // Then the list may have nothing but such everyday deletions.
  const isOfDrop = !isDropUnlisted || loss?.current.some(({ created }) => created <= drop.revision);
  if (loss && isOfDrop) await advisePutBack(session, facts, loss);
  if (drop && unlisted > 0)
    session.screen.tell(
      `${counted(unlisted, 'key')} of RaftSnapshot ${drop.snapshotName} ${unlisted === 1 ? 'was' : 'were'} deleted before the list begins.`,
    );
  if (isDropUnlisted) adviseOnUnlisted(session, facts, drop);
  return loss !== undefined || isDropUnlisted;
}

/** The keys of the snapshot whose deletion is compacted. */
async function countUnlisted({ signal }: Session, { history }: WholeHistory, drop: ListedDrop): Promise<number> {
  if (history.oldest <= drop.revision) return 0;
  return Math.max(0, drop.keysBefore - (await countSurvivors(history, drop.revision, signal)));
}

async function advisePutBack(session: Session, { cluster, whole, deletions }: LossFacts, loss: Loss): Promise<void> {
  const { screen, flags, signal } = session;
  const { revision, current, older, lacking } = loss;
  // Without archived changes, a restore looks only at the members, unless it is given the store.
  const needsStore = whole.store !== undefined && (whole.changesStore === undefined || flags.store !== undefined);
  const where = formatHistoryFlags(flags) || (needsStore ? ` --store ${whole.store}` : '');
  const restore = (at: number, more: string) =>
    pluginCommand('restore', session.ref(cluster.metadata.name), `revision ${at}${more}${where}`);
  screen.tell(describeLoss(loss));
  const keys = [...current, ...older].map(({ key }) => key);
  const selections = await selectPutBacks(whole.history, revision, keys, signal);
  const all = describeWholeRestore(cluster);
  if (selections === undefined)
    screen.tell(
      `These keys are too many for put-backs, or have no common prefix. ${all.words}:`,
      restore(revision, all.flags),
    );
  else
    screen.tell(
      `To put them back${selections.length > 1 ? ', in several steps' : ''}. Keys that exist stay as they are:`,
      ...selections.map((selection) => restore(revision, formatSelection(selection))),
    );
  const putLast = ({ key, last }: LostKey) =>
    restore(last, formatSelection({ names: [toTypable(key).text], mode: 'Overwrite' }));
  const isFew = (some: readonly LostKey[]) =>
    some.length <= FEW_KEYS && some.every(({ key }) => toTypable(key).isWhole);
  // Keys that came and went within the list may be those of a queue.
  const lasting = lacking.filter(({ created }) => created < deletions.from);
  const named = [[...older, ...lacking], [...older, ...lasting], older].find(isFew) ?? [];
  // After a restore of all data, the members no longer have these revisions.
  if (named.length > 0 && selections)
    screen.tell('Then, for single keys that this revision lacks, or has older:', ...named.map(putLast));
}

function describeLoss({ revision, current, older, lacking }: Loss): string {
  const all = current.length + older.length + lacking.length;
  const lost = `${counted(all, 'key')} without a lease ${all === 1 ? 'is' : 'are'} still gone.`;
  if (all === current.length)
    return `${lost} Revision ${revision} has ${all === 1 ? 'its last value' : 'their last values'}.`;
  return `${lost} Revision ${revision} has the last values of ${current.length}, older values of ${older.length}, and lacks ${lacking.length}. If clients deleted some of them on purpose, repeat this command with the --prefix of the others.`;
}

/** For the end of a `restore` that puts keys back. */
export function formatSelection({ names, prefix = '', mode }: KeySelection): string {
  const keys = names?.map((name) => ` --key=${quoteWord(name)}`).join('') ?? ` --prefix=${quoteWord(prefix)}`;
  return mode ? `${keys} --mode ${mode}` : keys;
}

/**
 * A snapshot lacks the last values, so it comes only after all that may have them. A put-back leaves existing keys
 * alone.
 */
function adviseOnUnlisted(session: Session, facts: LossFacts, drop: ListedDrop): void {
  const { screen } = session;
  const named = session.ref(facts.cluster.metadata.name);
  const { unreadStore, changesStore } = facts.whole;
  const { lastBeforeGap, revision } = drop;
  if (unreadStore !== undefined) {
    const isArchived = changesStore !== undefined && drop.isArchived;
    screen.tell(
      `Store ${unreadStore} ${isArchived ? 'has' : 'may have'} their last values. Name one of the keys, and their prefix. ${ONE_BY_ONE}:`,
      formatBeforeDeletion(named) + (changesStore ? '' : ` --store ${unreadStore}`),
    );
    if (isArchived) return;
  }
  if (lastBeforeGap !== undefined) {
    screen.tell(
      `${unreadStore === undefined ? 'The' : 'That may fail, since the'} policy reports unbroken changes only until revision ${lastBeforeGap}. If the deletion began by then, list that part first:`,
      pluginCommand('changes', named, `--what delete --since ${revision + 1} --until ${lastBeforeGap}`),
    );
    adviseOlderValues(session, facts, drop, `revision ${lastBeforeGap}`, 'That revision lacks all later writes');
  } else if (drop.isHeld) {
    const only = unreadStore === undefined ? 'Only' : 'If the store lacks that deletion, only';
    const lack = `${only} that snapshot has them. It lacks all writes after revision ${revision}`;
    adviseOlderValues(session, facts, drop, `snapshot ${drop.snapshotName}`, lack);
  } else screen.tell('That snapshot was deleted. An older one may have the keys:', pluginCommand('snapshots', named));
}

function adviseOlderValues(
  session: Session,
  { cluster, deletions }: LossFacts,
  { keysBefore }: ListedDrop,
  source: string,
  lack: string,
): void {
  const restore = (more: string) => pluginCommand('restore', session.ref(cluster.metadata.name), source + more);
  const lacks = `${lack}: newer keys stay lost, and changed keys get older values.`;
  const prefix = deletions.prefix || '/';
  if (deletions.prefix === '' && keysBefore > selectionLimits.keys) {
    const { words, flags } = describeWholeRestore(cluster);
    session.screen.tell(`${lacks} Its keys are too many for one put-back. ${words}:`, restore(flags));
  } else
    session.screen.tell(`${lacks} To put back those that begin with ${prefix}:`, restore(formatSelection({ prefix })));
}

const describeWholeRestore = (cluster: AnyCluster) =>
  isExternal(cluster)
    ? { words: 'To get all data of that moment in a new cluster', flags: ' --into restored --size 10Gi' }
    : { words: 'A restore of all data brings them back, and takes back every later write', flags: '' };
