/** How to undo the last listed change of one object, so that its next deploy works as if that had not happened. */
import { isDeepStrictEqual } from 'node:util';
import { cleanObject, readLastApplied } from '../../../archives/kubernetes/clean-object.ts';
import { fieldAt } from '../../../archives/kubernetes/object-json.ts';
import { crdKeyOf, crdResource, formatObjectKey, namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { type DecodedObject, decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { readKeysAt } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { formatReplace } from '../../put-back/replace-command.ts';
import type { ChangedObject } from '../change-lines.ts';
import { listAppliers } from './change-author.ts';
import { findHelmRelease, type HelmRelease } from './helm-release.ts';
import type { UndoAdvice } from './list-changes.ts';
import { formatText } from './shown-value.ts';
import { formatCommand, toFlags } from './typed-command.ts';
import { type Aftermath, formatUndoPatch, type ObjectChange, type ShownChange } from './undo-patch.ts';

export interface Undo {
  readonly words: string;
  readonly command?: string;
}

export interface Undoing {
  readonly history: ChangeHistory;
  readonly way: UndoAdvice;
  /** Absent without `--diff`. */
  readonly change: ShownChange | undefined;
  /** The command that prints the object from this history, with these flags. */
  formatGet(flags: readonly string[]): string;
  readonly encryptionConfig: string | undefined;
  /** In which Kubernetes, as the end of a clause. */
  readonly where?: string;
  readonly signal: AbortSignal;
}

/**
 * Undefined unless the list is of one object, which was changed or created again, and for a change its lines were
 * shown.
 */
export async function planUndo(undoing: Undoing): Promise<Undo | undefined> {
  const { history, way, change, where = '', signal } = undoing;
  const { object, what, lastRevision: at, deletedAt } = way;
  if (object === undefined || way.keyCount > 1 || what === 'deleted') return undefined;
  if (what === 'created') return deletedAt === undefined ? undefined : planAfterDeletion(undoing, object, deletedAt);
  if (change === undefined) return undefined;
  if (change === 'encrypted') return adviseKeys(undoing);
  const release = await findHelmRelease(history, { prefix: object.prefix, at }, change, signal);
  if (release) return planRollback(release, at, where);
  const patch = formatUndoPatch(object, change, await readAftermath(history, object, at, signal));
  if (patch === undefined)
    return {
      words:
        'The last write has changed only what Kubernetes keeps. To undo the last other change, leave out --with-status.',
    };
  const next = adviseNextApply(change, 'command' in patch && patch.lacksLastApplied);
  if ('obstacle' in patch) return planReplace(undoing, change, patch.obstacle, next);
  return { words: `${adviseEarlier(way)}${next}To undo the change of revision ${at}${where}:`, command: patch.command };
}

const adviseEarlier = ({ changeCount }: UndoAdvice): string =>
  changeCount > 1 ? 'To undo an earlier change, add --until with its revision. ' : '';

/** Only the content tells which program has made a change, and so which undo is right. */
const adviseKeys = ({ encryptionConfig }: Undoing): Undo => ({
  words:
    encryptionConfig === undefined
      ? "The object is encrypted. To see its change and the undo, add --encryption-config with the API server's file."
      : 'No key in that file opens the object, so its undo is not known.',
});

function planRollback({ name, namespace, revision, isCertain }: HelmRelease, at: number, where: string): Undo {
  const made = isCertain
    ? `Helm has made the change of revision ${at}.`
    : `The change of revision ${at} has no author. Helm has probably made it, since its release was pending.`;
  if (revision === undefined)
    return {
      words: `${made} Undo it with helm rollback, which reverts the whole release. To find the release's revision before it${where}:`,
      command: formatCommand(['helm', 'history', name, '-n', namespace]),
    };
  return {
    words: `${made} This reverts the whole release${where}, with all later upgrades:`,
    command: formatCommand(['helm', 'rollback', name, `${revision}`, '-n', namespace]),
  };
}

function planReplace(undoing: Undoing, { before }: ObjectChange, obstacle: string, next: string): Undo {
  const { way, where = '' } = undoing;
  return {
    words: `${adviseEarlier(way)}${next}${obstacle}. This replaces the whole object${where}, so it takes back revision ${way.lastRevision} and all later changes:`,
    command: formatReplaceAt(undoing, '--for-replace', way.lastRevision - 1, before),
  };
}

/** As after `kubectl replace --force`. The object has another uid now. */
async function planAfterDeletion(undoing: Undoing, object: ChangedObject, deletedAt: number): Promise<Undo> {
  const { history, way, where = '', signal } = undoing;
  const story = `The object was deleted at revision ${deletedAt}, and created again.`;
  if ([namespaceResource, crdResource].includes(object.resource))
    return { words: `${story} To see which objects went with it, list them with --what delete.` };
  const key = formatObjectKey(object.prefix, object);
  const [[before], [after]] = [
    await readObjects(history, deletedAt - 1, [key], signal),
    await readObjects(history, way.lastRevision, [key], signal),
  ];
  if (before === undefined || after === undefined) return adviseKeys(undoing);
  if (isDeepStrictEqual(cleanObject(before), cleanObject(after))) return { words: `${story} It has the same content.` };
  const release = await findHelmRelease(history, { prefix: object.prefix, at: way.lastRevision }, { after }, signal);
  if (release) return planRollback(release, way.lastRevision, where);
  // A replace would remove the owners, and Kubernetes lets nobody replace a pod.
  if (object.resource === 'pods' || after.object.metadata.ownerReferences?.length)
    return { words: `${story} To get its earlier content, correct what has created it.` };
  return {
    words: `${story} This gives it its earlier content${where}, without owners:`,
    command: formatReplaceAt(undoing, '--clean', way.isLastDeletion ? 'before-deletion' : deletedAt - 1, before),
  };
}

function formatReplaceAt(
  { formatGet, encryptionConfig }: Undoing,
  manifest: '--for-replace' | '--clean',
  at: string | number,
  old: DecodedObject,
): string {
  const get = (flag: string) => formatGet([...toFlags({ at, 'encryption-config': encryptionConfig }), flag]);
  return formatReplace(get, manifest, readLastApplied(old.object) !== undefined);
}

/** Whole sentences, each with a blank behind it. */
function adviseNextApply({ before, after }: ObjectChange, lacksLastApplied: boolean): string {
  const appliers = listAppliers(before.object, after.object).map(formatText).join(' and ');
  const record = "The patch leaves kubectl's record of the last apply as it is, so apply the corrected file after it. ";
  const conflicts = `This object is applied on the server side, by ${appliers}. Correct the file too, and add --force-conflicts to the next apply. `;
  return `${lacksLastApplied ? record : ''}${appliers && conflicts}`;
}

async function readAftermath(
  history: ChangeHistory,
  object: ChangedObject,
  at: number,
  signal: AbortSignal,
): Promise<Aftermath> {
  const keys = [object, crdKeyOf(object)].map((named) => named && formatObjectKey(object.prefix, named));
  const [newest, crd] = (await readObjects(history, history.newest, keys, signal)).map((stored) => stored?.object);
  return {
    newest,
    isLast: newest?.metadata.resourceVersion === `${at}`,
    isConverted: fieldAt(crd, 'spec', 'conversion', 'strategy') === 'Webhook',
  };
}

/** Undefined for each that is absent or cannot be read. */
async function readObjects(
  history: ChangeHistory,
  revision: number,
  keys: readonly (string | undefined)[],
  signal: AbortSignal,
): Promise<(DecodedObject | undefined)[]> {
  const found = await readKeysAt(history, revision, (key) => keys.includes(key), signal);
  return keys.map((key) => {
    const last = found.get(key ?? '');
    const stored = last && decodeObject(last.value, last);
    return stored?.kind === 'object' ? stored : undefined;
  });
}

/**
 * A list with changes of several objects has no last change that is surely the mistake. One of deletions has its ways
 * back.
 */
export const isMixed = ({ object, keyCount, hasOnlyDeletions }: UndoAdvice): boolean =>
  object !== undefined && keyCount > 1 && !hasOnlyDeletions;
