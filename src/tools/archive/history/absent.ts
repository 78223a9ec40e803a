/** Says why `get` or `log` has found nothing, and where to look instead. */
import { findObject } from '../../../archives/kubernetes/find-object.ts';
import { findDeletions } from '../../../archives/moments/key-deletions.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { IsWanted } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import type { ReadPast } from './looking.ts';
import { narrowTo, type Selected } from './selection.ts';
import { formatText } from './shown-value.ts';

/** Throws for the first named key or object that is not among those that were found. */
export async function expectNamed(past: ReadPast, selected: Selected, found: readonly string[], signal: AbortSignal) {
  const name = selected.names.find((name) => !found.some(narrowTo(selected, name)));
  if (name === undefined) return;
  const isWanted = narrowTo(selected, name);
  const absent = `${selected.of === 'keys' ? 'key ' : ''}${formatText(name)} does not exist at revision ${past.revision}`;
  const began = (await findEarlierDeletions(past, isWanted, signal)).at(-1);
  if (began !== undefined) throw new Error(`${absent}: it was deleted at revision ${began}. Use --at before-deletion`);
  if (selected.of === 'keys') throw new Error(`${absent}. Use --prefix to list keys, or --at for another moment`);
  const { namespaces = [], etcdPrefix } = selected.selector;
  // Throws with the nearest names, if the history has no such object at all.
  await findObject(past.decrypted, name, { namespace: namespaces[0], etcdPrefix, signal });
  throw new Error(`${absent}, but at another one. Use --at`);
}

/**
 * An empty list would say that the objects have not changed, although the history may have none of them. For one name,
 * this throws with the nearest ones. Kinds and namespaces may rightly have no objects, so for these it only tells.
 */
export async function expectKnownObjects(
  history: ChangeHistory,
  selected: Selected,
  tell: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  if (selected.of === 'keys') return;
  if (selected.names.length !== 1) {
    let hasAny = false;
    const changes = history.changes((buffer, { keyAt, keyEnd }) => {
      hasAny ||= selected.isWanted(buffer.toString('latin1', keyAt, keyEnd));
    });
    await runYielding(changes, signal);
    if (!hasAny)
      tell('there are no such objects at any revision: check the kind and the namespace. One object is KIND/NAME');
    return;
  }
  const { namespaces = [], etcdPrefix } = selected.selector;
  const namespace = namespaces.length === 1 ? namespaces[0] : undefined;
  await findObject(history, selected.names[0]!, { namespace, etcdPrefix, signal });
}

export async function describeEmpty(past: ReadPast, { of, isWanted }: Selected, signal: AbortSignal): Promise<string> {
  const empty = `no such ${of} at revision ${past.revision}`;
  const deletions = await findEarlierDeletions(past, isWanted, signal);
  if (deletions.length === 0) return empty;
  const first = deletions[0]!;
  const last = deletions.at(-1)!;
  const when = first === last ? `at revision ${first}` : `from revision ${first} to ${last}`;
  return `${empty}. ${deletions.length === 1 ? '1 was' : `${deletions.length} were`} deleted ${when}: use --at with an earlier one`;
}

/** For each key that was deleted by then, the revision at which its last deletion began. Sorted. */
async function findEarlierDeletions({ decrypted, revision }: ReadPast, isWanted: IsWanted, signal: AbortSignal) {
  const deletions = await findDeletions(decrypted, 0, isWanted, signal);
  return [...deletions.values()]
    .flatMap((all) => all.findLast(({ ended }) => ended !== undefined && ended <= revision)?.began ?? [])
    .sort((a, b) => a - b);
}
