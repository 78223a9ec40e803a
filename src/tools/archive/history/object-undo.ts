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
import type { UndoAdvice } from './list-changes.ts';
import { formatText } from './shown-value.ts';
import { toFlags } from './typed-command.ts';
import { formatUndoPatch, type ObjectChange } from './undo-patch.ts';

export interface UndoStep {
  readonly words: string;
  readonly commands?: readonly string[];
}

export interface Undoing {
  readonly history: ChangeHistory;
  readonly way: UndoAdvice;
  /** The command that prints an object from this history, with these flags. */
  formatGet(object: ChangedObject, flags: readonly string[]): string;
  /** The command that brings back these objects of one namespace, which were deleted within these revisions. */
  formatUndelete(objects: readonly ChangedObject[], span: { readonly since: number; readonly until: number }): string;
  readonly encryptionConfig: string | undefined;
  /** In which Kubernetes, as the end of a clause. */
  readonly where?: string;
  readonly signal: AbortSignal;
}

/**
 * Undefined unless the list is of one object, which was changed or created again, and for a change its lines were
 * shown.
 */
export async function planObjectUndo(undoing: Undoing): Promise<UndoStep | undefined> {
  const { way, where = '' } = undoing;
  const { object, what, change, lastRevision: at, deletedAt } = way;
  if (object === undefined || way.keyCount > 1 || what === 'deleted') return undefined;
  if (what === 'created') return deletedAt === undefined ? undefined : planAfterDeletion(undoing, object, deletedAt);
  if (change === undefined) return undefined;
  if (change === 'encrypted') return adviseKeys(undoing);
  const patch = await planPatch(undoing, object, change, at);
  if (patch === undefined)
    return {
      words:
        'The last write has changed only what Kubernetes keeps. To undo the last other change, leave out --with-status.',
    };
  const next = adviseNextApply(change, 'command' in patch && patch.lacksLastApplied);
  if ('obstacle' in patch) return planReplace(undoing, object, change, patch.obstacle, next);
  return {
    words: `${adviseEarlier(way)}${next}To undo the change of revision ${at}${where}:`,
    commands: [patch.command],
  };
}

const adviseEarlier = ({ changeCount }: UndoAdvice): string =>
  changeCount > 1 ? 'To undo an earlier change, add --until with its revision. ' : '';

/** Only the content tells which program has made a change, and so which undo is right. */
const adviseKeys = ({ encryptionConfig }: Undoing): UndoStep => ({
  words:
    encryptionConfig === undefined
      ? "The object is encrypted. To see its change and the undo, add --encryption-config with the API server's file."
      : 'No key in that file opens the object, so its undo is not known.',
});

function planReplace(
  undoing: Undoing,
  object: ChangedObject,
  { before }: ObjectChange,
  obstacle: string,
  next: string,
): UndoStep {
  const { way, where = '' } = undoing;
  return {
    words: `${adviseEarlier(way)}${next}${obstacle}. This replaces the whole object${where}, so it takes back revision ${way.lastRevision} and all later changes:`,
    commands: [formatReplaceAt(undoing, object, '--for-replace', way.lastRevision - 1, before)],
  };
}

/** As after `kubectl replace --force`, or a rollback by Helm. The object has another uid now. */
async function planAfterDeletion(undoing: Undoing, object: ChangedObject, deletedAt: number): Promise<UndoStep> {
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
  // A replace would remove the owners, and Kubernetes lets nobody replace a pod.
  if (object.resource === 'pods' || after.object.metadata.ownerReferences?.length)
    return { words: `${story} To get its earlier content, correct what has created it.` };
  return {
    words: `${story} This gives it its earlier content${where}, without owners:`,
    commands: [
      formatReplaceAt(undoing, object, '--clean', way.isLastDeletion ? 'before-deletion' : deletedAt - 1, before),
    ],
  };
}

export function formatReplaceAt(
  { formatGet, encryptionConfig }: Undoing,
  object: ChangedObject,
  manifest: '--for-replace' | '--clean',
  at: string | number,
  old: DecodedObject,
): string {
  const get = (flag: string) => formatGet(object, [...toFlags({ at, 'encryption-config': encryptionConfig }), flag]);
  return formatReplace(get, manifest, readLastApplied(old.object) !== undefined);
}

/** Whole sentences, each with a blank behind it. */
function adviseNextApply({ before, after }: ObjectChange, lacksLastApplied: boolean): string {
  const appliers = listAppliers(before.object, after.object).map(formatText).join(' and ');
  const record = "The patch leaves kubectl's record of the last apply as it is, so apply the corrected file after it. ";
  const conflicts = `This object is applied on the server side, by ${appliers}. Correct the file too, and add --force-conflicts to the next apply. `;
  return `${lacksLastApplied ? record : ''}${appliers && conflicts}`;
}

/** `at`: the revision by which the change was made. */
export async function planPatch({ history, signal }: Undoing, object: ChangedObject, change: ObjectChange, at: number) {
  const keys = [object, crdKeyOf(object)].map((named) => named && formatObjectKey(object.prefix, named));
  const [newest, crd] = (await readObjects(history, history.newest, keys, signal)).map((stored) => stored?.object);
  return formatUndoPatch(object, change, {
    newest,
    isLast: Number(newest?.metadata.resourceVersion) <= at,
    isConverted: fieldAt(crd, 'spec', 'conversion', 'strategy') === 'Webhook',
  });
}

/** Undefined for each that is absent or cannot be read. */
export async function readObjects(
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
