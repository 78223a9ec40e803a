/**
 * The `kubectl patch` that undoes one change of an object. It fails if those fields have changed again, and leaves all
 * others alone.
 */
import { isDeepStrictEqual } from 'node:util';
import { findCleaningObstacle, LAST_APPLIED, withoutUpkeep } from '../../../archives/kubernetes/clean-object.ts';
import { fieldAt, formatJson, isJsonObject, type KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { type ObjectKey, pluralOfKey } from '../../../archives/kubernetes/object-keys.ts';
import type { DecodedObject } from '../../../archives/kubernetes/stored-object.ts';
import { escapeInJson } from '../change-lines.ts';
import { isSecret } from './shown-value.ts';
import { formatCommand, toFlags } from './typed-command.ts';

/** A person would not check a longer one, and some terminals would cut it. */
const MAX_PATCH_LENGTH = 4_000;
const ANNOTATIONS = '/metadata/annotations';

export interface ObjectChange {
  readonly before: DecodedObject;
  readonly after: DecodedObject;
  /** The program that has made it, if that is certain. */
  readonly author?: string | undefined;
}

export type ShownChange = ObjectChange | 'encrypted';

interface Operation {
  readonly op: 'test' | 'add' | 'remove' | 'replace';
  readonly path: string;
  readonly value?: unknown;
}

/** What the rest of the history tells of a changed object. */
interface Aftermath {
  /** The object at the newest revision, with its `resourceVersion`. */
  readonly newest?: KubernetesObject | undefined;
  /** No write has followed the change. */
  readonly isLast: boolean;
  /** Its CRD has a webhook that converts between versions. */
  readonly isConverted: boolean;
}

interface UndoPatch {
  readonly command: string;
  /** `kubectl apply` has made the change, and the patch leaves its record as it is. */
  readonly lacksLastApplied: boolean;
}

/**
 * `obstacle`: why there is no such command, as the beginning of a sentence. Undefined: the change has nothing to undo.
 */
export function formatUndoPatch(
  key: ObjectKey,
  change: ObjectChange,
  aftermath: Aftermath,
): UndoPatch | { readonly obstacle: string } | undefined {
  const obstacle = findObstacle(change, aftermath);
  if (obstacle) return { obstacle };
  const { apiVersion, metadata } = change.after.object;
  // The stored version changes with a CRD, and no patch may set it.
  const before = { ...withoutUpkeep(change.before.object), apiVersion };
  const operations = listUndo(before, withoutUpkeep(change.after.object), change.after.object, '');
  if (operations.length === 0) return undefined;
  if (operations.some(({ op, value }) => op === 'test' && hasNullItem(value)))
    return { obstacle: 'The API server cannot test a list that has null in it' };
  const found = listPatches(operations, change, aftermath)
    .map(({ all, lacksLastApplied }) => ({
      patch: escapeInJson(formatJson([{ op: 'test', path: '/metadata/uid', value: metadata.uid }, ...all])),
      lacksLastApplied,
    }))
    .find(({ patch }) => patch.length <= MAX_PATCH_LENGTH);
  if (found === undefined) return { obstacle: 'A patch would be too long' };
  return { command: formatPatchCommand(key, apiVersion, found.patch), lacksLastApplied: found.lacksLastApplied };
}

function findObstacle({ before, after }: ObjectChange, { isConverted }: Aftermath): string | undefined {
  if (isSecret(after.object)) return "A patch would show the Secret's values";
  if (findCleaningObstacle(before) ?? findCleaningObstacle(after))
    return 'This release cannot read the object as Kubernetes serves it, so a newer one may be needed';
  const isOfTwoVersions = isConverted && before.object.apiVersion !== after.object.apiVersion;
  return isOfTwoVersions ? 'A webhook has converted the object to another version' : undefined;
}

/**
 * The best comes first. One test of the object's version is shorter than those of long values, but any later write
 * fails it.
 */
function listPatches(operations: readonly Operation[], change: ObjectChange, { newest, isLast }: Aftermath) {
  const [old, now, last] = [change.before.object, change.after.object, newest].map(
    (object) => object?.metadata.annotations?.[LAST_APPLIED],
  );
  const version = { op: 'test', path: '/metadata/resourceVersion', value: newest?.metadata.resourceVersion } as const;
  const forms = [operations, ...(isLast ? [[version, ...operations.filter(({ op }) => op !== 'test')]] : [])];
  const path = joinPath(ANNOTATIONS, LAST_APPLIED);
  // After a later apply, the old record would lack that one's fields. The history may end before such an apply.
  const record = now !== undefined && now === last ? listWrites(old, now, path) : [];
  const guard: Operation[] = record.length > 0 ? [{ op: 'test', path, value: now }] : [];
  const isWhole = old === now || record.length > 0;
  return [
    ...forms.map((all) => ({
      all: [...all, ...(all === operations ? guard : []), ...record],
      lacksLastApplied: !isWhole,
    })),
    ...forms.map((all) => ({ all, lacksLastApplied: old !== now })),
  ];
}

function formatPatchCommand({ resource, name, namespace }: ObjectKey, apiVersion: string, patch: string): string {
  const [version, group] = apiVersion.split('/').reverse();
  const kind = [pluralOfKey({ resource }), ...(group === undefined ? [] : [version, group])].join('.');
  const where = namespace === undefined ? [] : ['-n', namespace];
  return formatCommand(['kubectl', 'patch', `${kind}/${name}`, ...where, ...toFlags({ type: 'json' }), '-p', patch]);
}

/** `stored`: `after` with the fields that a diff ignores. The patch must not replace a map that has some of those. */
function listUndo(before: unknown, after: unknown, stored: unknown, path: string): Operation[] {
  if (isDeepStrictEqual(before, after)) return [];
  // Others add their own entries to these maps.
  const isShared = /\/(annotations|labels)$|^\/(data|binaryData)$/.test(path) && isJsonObject(stored);
  const [old, now] = [before, after].map((value) => value ?? (isShared ? {} : undefined));
  if (!isJsonObject(old) || !isJsonObject(now))
    // For Kubernetes, a missing field passes the test for null.
    return [{ op: 'test', path, value: after ?? null }, ...listWrites(before, after, path)];
  return listNames(old, now).flatMap((name) =>
    listUndo(fieldAt(old, name), fieldAt(now, name), fieldAt(stored, name), joinPath(path, name)),
  );
}

/** For a value that the patch has tested as a whole. So the places in its lists are certain. */
function listWrites(before: unknown, after: unknown, path: string): Operation[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (before === undefined) return [{ op: 'remove', path }];
  if (after === undefined) return [{ op: 'add', path, value: before }];
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length)
    return before.flatMap((item, at) => listWrites(item, after[at], `${path}/${at}`));
  if (!isJsonObject(before) || !isJsonObject(after)) return [{ op: 'replace', path, value: before }];
  return listNames(before, after).flatMap((name) =>
    listWrites(fieldAt(before, name), fieldAt(after, name), joinPath(path, name)),
  );
}

const hasNullItem = (value: unknown): boolean =>
  (Array.isArray(value) && value.includes(null)) ||
  (typeof value === 'object' && Object.values(value ?? {}).some(hasNullItem));

const listNames = (...objects: readonly object[]): string[] => [...new Set(objects.flatMap(Object.keys))].sort();

const joinPath = (path: string, name: string): string => `${path}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;
