/**
 * Chooses the `--prefix` or `--key` of one or more put-backs, so that they cover some keys and each stays within the
 * limit.
 */
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { selectionLimits } from '../../put-back/keys/key-state.ts';
import type { KeySelection } from '../../put-back/selection.ts';

/** A person would not type more commands. With 16, keys can be split by a hexadecimal digit. */
const MAX_PUT_BACKS = 16;
/** With more, a prefix is easier to read. */
const FEW_NAMES = 5;
/** The most that a RaftRestore takes. */
const MAX_PREFIX_LENGTH = 1024;

/** The beginning of a key that a person can type. */
interface Typable {
  readonly text: string;
  readonly isWhole: boolean;
}

/** `key`: bytes as latin1. */
export function toTypable(key: string): Typable {
  const whole = Buffer.from(key, 'latin1').toString();
  const text = whole.slice(0, MAX_PREFIX_LENGTH).replace(/[\p{C}\ufffd].*/su, '');
  return { text, isWhole: text === whole };
}

/** `keys`: bytes as latin1. Undefined if only a restore of all data brings them back. */
export async function selectPutBacks(
  history: ChangeHistory,
  revision: number,
  keys: readonly string[],
  signal?: AbortSignal,
  limits = selectionLimits,
): Promise<KeySelection[] | undefined> {
  const chosen: KeySelection[] = [];
  for (let groups = [keys.map(toTypable)]; groups.length > 0;) {
    if (chosen.length + groups.length > MAX_PUT_BACKS) return undefined;
    const selections = groups.map(selectGroup);
    const sizes = await measure(history, revision, selections, signal);
    const next: Typable[][] = [];
    for (const [at, selection] of selections.entries()) {
      const { keys: count, nameBytes } = sizes[at]!;
      if (selection.prefix !== '' && count <= limits.keys && nameBytes <= limits.nameBytes) chosen.push(selection);
      else {
        const parts = splitGroup(groups[at]!, selection.prefix ?? '');
        if (parts.length === 1) return undefined;
        next.push(...parts);
      }
    }
    groups = next;
  }
  return chosen;
}

function selectGroup(group: readonly Typable[]): KeySelection {
  if (group.length <= FEW_NAMES && group.every(({ isWhole }) => isWhole))
    return { names: group.map(({ text }) => text) };
  let prefix = group[0]!.text;
  for (const { text } of group) while (!text.startsWith(prefix)) prefix = [...prefix].slice(0, -1).join('');
  return { prefix };
}

/** By the character after their common prefix. */
function splitGroup(group: readonly Typable[], prefix: string): Typable[][] {
  return [...Map.groupBy(group, ({ text }) => text.codePointAt(prefix.length)).values()];
}

/**
 * A put-back reads all keys with its prefix, not only the lost ones, and holds them while it goes through the history
 * up to its revision.
 */
async function measure(history: ChangeHistory, at: number, selections: readonly KeySelection[], signal?: AbortSignal) {
  const sizes = selections.map(({ prefix }) => ({
    beginning: prefix ? Buffer.from(prefix) : undefined,
    now: { keys: 0, nameBytes: 0 },
    most: { keys: 0, nameBytes: 0 },
  }));
  const changes = history.changes((buffer, { keyAt, keyEnd, version }, revision, isDeletion) => {
    const isCompacted = revision <= history.oldest;
    const changesCount = isDeletion ? !isCompacted : isCompacted || version === 1;
    if (revision > at || !changesCount) return;
    const { now, most } =
      sizes.find(
        ({ beginning }) => beginning?.compare(buffer, keyAt, Math.min(keyEnd, keyAt + beginning.length)) === 0,
      ) ?? {};
    if (!now || !most) return;
    const step = isDeletion ? -1 : 1;
    now.keys += step;
    now.nameBytes += step * (keyEnd - keyAt);
    most.keys = Math.max(most.keys, now.keys);
    most.nameBytes = Math.max(most.nameBytes, now.nameBytes);
  });
  if (sizes.some(({ beginning }) => beginning)) await runYielding(changes, signal);
  return sizes.map(({ most }) => most);
}
