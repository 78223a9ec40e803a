/** The one way back from an upgrade by Helm. The lists of its namespace and of each of its objects end with it. */
import { isDeepStrictEqual } from 'node:util';
import { formatObjectKey, qualifyResource } from '../../../archives/kubernetes/object-keys.ts';
import { formatKindAndName } from '../../put-back/name-list.ts';
import { listOverruled } from './change-author.ts';
import { findHelmWork, type HelmRelease, parseRecord, readRelease, type Upgrade } from './helm-release.ts';
import { formatReplaceAt, planObjectUndo, planPatch, readObjects, type Undoing, type UndoStep } from './object-undo.ts';
import {
  hasNewFields,
  isChangedSince,
  losesOwnValues,
  type ReleaseObject,
  readReleaseObjects,
} from './release-objects.ts';
import { formatObjectName, formatText } from './shown-value.ts';
import { formatCommand, toFlags } from './typed-command.ts';

/** The change that a list asks about. */
interface Lead extends HelmRelease {
  readonly at: number;
  /** If not, it is Helm's only if Helm was at work then. */
  readonly isCertain: boolean;
  /** The object has a way back of its own, for when the release has none. */
  readonly hasOwnUndo?: boolean;
}

/** The steps, in their order. None for keys, for most deletions, and for other lists of several objects. */
export async function planUndo(undoing: Undoing): Promise<UndoStep[]> {
  const { object, what, keyCount } = undoing.way;
  const lead = await findLead(undoing);
  const steps = lead ? await planReleaseUndo(undoing, lead) : [];
  const others = 'To undo another change, name its object, and add --diff. For deleted objects, add --what delete.';
  if (steps.length > 0) return keyCount > 1 ? [...steps, { words: others }] : steps;
  if (object && parseRecord(object) && what !== 'deleted')
    return [{ words: 'Helm keeps its releases in such records. Change them only through Helm.' }];
  const step = await planObjectUndo(undoing);
  return step ? [step] : [];
}

async function findLead({ history, way, signal }: Undoing): Promise<Lead | undefined> {
  const { object, what, change, revision, lastRecord } = way;
  if (lastRecord) return { ...lastRecord, isCertain: true };
  if (!object || way.keyCount > 1 || revision === undefined) return undefined;
  const isNew = what === 'created';
  // Only a replace gives an object that was created again its content.
  if (isNew && way.deletedAt !== undefined) return undefined;
  const at = revision + 1;
  const shown = what === 'changed' && change !== 'encrypted' ? change : undefined;
  const key = formatObjectKey(object.prefix, object);
  const [stored] =
    what === 'changed' ? [shown?.after] : await readObjects(history, isNew ? at : revision, [key], signal);
  const release = stored && readRelease(stored.object);
  // Controllers copy the annotations into the objects that they own. A change that only removes has no author.
  const author = shown?.author ?? (stored?.object.metadata.ownerReferences?.length ? 'owner' : undefined);
  if (!release || (author ?? 'helm') !== 'helm') return undefined;
  const overruled = shown ? listOverruled(shown.before.object, shown.after.object, 'helm') : [];
  const hasOwnUndo = what === 'deleted' || (overruled.length > 0 && !overruled.includes('helm'));
  return { ...release, at, isCertain: author === 'helm', hasOwnUndo };
}

async function planReleaseUndo(undoing: Undoing, lead: Lead): Promise<UndoStep[]> {
  const { history, way, where = '', signal } = undoing;
  const { prefix, etcdPrefix } = way.object!;
  const work = await findHelmWork(history, { ...lead, prefix }, signal);
  if (!work || !(lead.isCertain || work.isUnderway)) return [];
  const adviseHistory = (doubt: string): UndoStep[] => {
    const words = `No rollback of Helm's release ${formatText(lead.name)} is certain to help: ${doubt}. Before any rollback, bring deleted objects back, or Helm creates them empty. To list its revisions${where}:`;
    return lead.hasOwnUndo ? [] : [{ words, commands: [formatHelm(lead, 'history')] }];
  };
  if ('doubt' in work) return adviseHistory(work.doubt);
  if (!way.kubernetes) return adviseHistory('its other objects are read only if you name this one as KIND/NAME');
  const upgrade = { ...lead, ...work };
  const objects = await readReleaseObjects(history, { ...way.kubernetes, etcdPrefix }, upgrade, signal);
  if (!objects) return adviseHistory('one of its objects cannot be read');
  const spoilt = objects.find((part) => isChangedSince(part) || (part.before && !part.old));
  if (spoilt) {
    const name = formatObjectName({ namespace: undefined, ...spoilt.object });
    return adviseHistory(spoilt.old || !spoilt.before ? `${name} has changed again since` : `it would delete ${name}`);
  }
  const isSame = isDeepStrictEqual(upgrade.old.objects, upgrade.next.objects);
  const [first, ...others] = isSame
    ? await planPatches(undoing, upgrade, objects)
    : planRollback(undoing, upgrade, objects);
  const story = `Helm has upgraded release ${formatText(lead.name)} to its revision ${upgrade.number}.`;
  return first ? [{ ...first, words: `${story} ${first.words}` }, ...others] : [];
}

/** With the same manifest, a rollback would change nothing. */
async function planPatches(undoing: Undoing, upgrade: Upgrade, objects: readonly ReleaseObject[]): Promise<UndoStep[]> {
  const commands: string[] = [];
  for (const { object, before, after } of objects.filter(losesOwnValues)) {
    const patch = before && after && (await planPatch(undoing, object, { before, after }, upgrade.ended));
    if (patch)
      commands.push(
        'command' in patch
          ? patch.command
          : formatReplaceAt(undoing, object, '--for-replace', upgrade.began - 1, before),
      );
  }
  const words = `That has overwritten values that did not come from Helm. ${adviseChart(upgrade)} To get them back${undoing.where ?? ''}:`;
  return commands.length > 0 ? [{ words, commands }] : [];
}

function planRollback(undoing: Undoing, upgrade: Upgrade & HelmRelease, objects: readonly ReleaseObject[]): UndoStep[] {
  const { number, began, ended, old } = upgrade;
  const { where = '' } = undoing;
  const formatReplace = ({ object, before }: ReleaseObject) =>
    formatReplaceAt(undoing, object, '--for-replace', began - 1, before!);
  const deleted = objects
    .filter(({ before, after, newest }) => before && !after && !newest)
    .map(({ object }) => object);
  // A command takes one namespace, and a Namespace only alone.
  const groups = [...Map.groupBy(deleted, (object) => object.namespace ?? object).values()];
  const overwritten = objects.filter(losesOwnValues);
  const force = old.isServerSide && overwritten.length > 0 ? ['--force-conflicts'] : [];
  const steps = [
    {
      words: 'First bring back the objects that it has deleted. A rollback would create them empty:',
      commands: groups.map((group) => undoing.formatUndelete(group, { since: began, until: ended })),
    },
    {
      words: `This reverts the whole release${where}, with all later upgrades:`,
      commands: [formatHelm(upgrade, 'rollback', `${number - 1}`, ...force)],
    },
    ...(!old.isServerSide && objects.some(({ before, next }) => before && !next)
      ? [planRepetition(objects, (part) => (overwritten.includes(part) ? [] : [formatReplace(part)]))]
      : []),
    {
      words: `Some values did not come from Helm. ${adviseChart(upgrade)} To get them back after the rollback:`,
      commands: overwritten.map(formatReplace),
    },
  ];
  return steps.filter(({ commands }) => commands?.length !== 0);
}

/**
 * An older Helm 3 refuses an object that exists, but is not in the present manifest. Its second rollback starts from
 * the manifest of the first, so it does not know what the upgrade has added.
 */
function planRepetition(objects: readonly ReleaseObject[], replace: (part: ReleaseObject) => string[]): UndoStep {
  const commands = objects.flatMap((part) => {
    const { object, old, next, before, after, newest } = part;
    if (before) return hasNewFields(part) ? replace(part) : [];
    const isKept = [next, newest?.object].some(
      (it) => it?.metadata.annotations?.['helm.sh/resource-policy'] === 'keep',
    );
    if (old || !after || isKept) return [];
    const name = formatKindAndName({ ...object, crd: qualifyResource(object) });
    return [
      formatCommand(['kubectl', 'delete', name, ...toFlags({ namespace: object.namespace }), '--ignore-not-found']),
    ];
  });
  const words = 'If an older Helm 3 fails with "no … found", repeat the rollback.';
  return commands.length === 0 ? { words } : { words: `${words} Then remove what the upgrade has added:`, commands };
}

const adviseChart = ({ next }: Upgrade): string =>
  `Put them into your chart's values, or the next upgrade ${next.isServerSide ? 'needs --force-conflicts' : 'overwrites them'}.`;

const formatHelm = ({ name, namespace }: HelmRelease, verb: string, ...more: string[]): string =>
  formatCommand(['helm', verb, name, ...more, '-n', namespace]);
