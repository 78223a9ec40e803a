/** Names the program that has made a change, from the object's `managedFields`. No name is better than a wrong one. */
import { isDeepStrictEqual } from 'node:util';
import { withoutUpkeep } from '../../../archives/kubernetes/clean-object.ts';
import {
  fieldAt,
  isJsonObject,
  type JsonObject,
  type KubernetesObject,
  listAt,
  parseJson,
} from '../../../archives/kubernetes/object-json.ts';

/** For an entry's whole seconds, and for clocks that differ a little. */
const SLACK_MS = 5_000;

/**
 * The manager of the only entry that has gained a changed field, or a later time. `before`: undefined for a new object.
 * `madeAfter`: the change is later than this time.
 */
export function findAuthor(
  before: KubernetesObject | undefined,
  after: KubernetesObject,
  madeAfter = 0,
): string | undefined {
  const earlier = new Map(listEntries(before).map((entry) => [identify(entry), entry]));
  const [author, another] = listEntries(after).filter((entry) => {
    const old = earlier.get(identify(entry));
    const isLater = Date.parse(String(entry['time'])) > Date.parse(String(old?.['time']));
    return isLater || gainsChanged(old?.['fieldsV1'], entry['fieldsV1'], before, after);
  });
  // A put-back writes an object with its old entries.
  if (Date.parse(String(author?.['time'])) < madeAfter - SLACK_MS) return undefined;
  const manager = author?.['manager'];
  return another === undefined && typeof manager === 'string' && manager !== '' ? manager : undefined;
}

/** The programs that apply these objects on the server side. A patch takes fields from them. */
export function listAppliers(...objects: readonly KubernetesObject[]): string[] {
  const applies = objects
    .flatMap(listEntries)
    .filter((entry) => entry['operation'] === 'Apply' && !entry['subresource']);
  return [...new Set(applies.map((entry) => String(entry['manager'])))];
}

/** The programs that own more than a part of the status. */
export const listManagers = (object: KubernetesObject): string[] =>
  listEntries(object).flatMap((entry) => (entry['subresource'] === 'status' ? [] : [String(entry['manager'])]));

/** The programs that have lost a field by this change. `author` counts if it has changed one of its own. */
export function listOverruled(before: KubernetesObject, after: KubernetesObject, author?: string): string[] {
  const left = listEntries(after).filter((entry) => entry['manager'] !== author);
  const later = new Map(left.map((entry) => [identify(entry), entry['fieldsV1']]));
  const [old, now] = [before, after].map(withoutUpkeep);
  return listEntries(before)
    .filter((entry) => gainsChanged(later.get(identify(entry)), entry['fieldsV1'], old, now, true))
    .map((entry) => String(entry['manager']));
}

const listEntries = (object: KubernetesObject | undefined): JsonObject[] =>
  listAt(object, 'metadata', 'managedFields').filter(isJsonObject);

const identify = (entry: JsonObject): string =>
  JSON.stringify(['manager', 'operation', 'subresource', 'apiVersion'].map((field) => entry[field] ?? ''));

/**
 * `had` and `has`: the fields that an entry owns. The next two are the values at that place of the object.
 * `skipsMaps`: the program that has created a map owns it, also when others own all that is in it.
 */
function gainsChanged(had: unknown, has: unknown, before: unknown, after: unknown, skipsMaps = false): boolean {
  if (!isJsonObject(has) || isDeepStrictEqual(before, after)) return false;
  const steps = Object.keys(has).filter((step) => step !== '.');
  if (steps.length === 0) return had === undefined && !(skipsMaps && isJsonObject(before));
  return steps.some((step) =>
    gainsChanged(fieldAt(had, step), has[step], follow(before, step), follow(after, step), skipsMaps),
  );
}

/** A step is `f:` and a field's name, `k:` and the keys of a list's item, or `v:` and an item itself. */
function follow(value: unknown, step: string): unknown {
  const text = step.slice(2);
  if (step.startsWith('f:')) return fieldAt(value, text);
  if (!Array.isArray(value)) return undefined;
  let wanted: unknown;
  try {
    wanted = parseJson(text);
  } catch {
    return undefined;
  }
  if (!step.startsWith('k:') || !isJsonObject(wanted)) return value.find((item) => isDeepStrictEqual(item, wanted));
  const keys = Object.entries(wanted);
  return value.find((item) => keys.every(([name, key]) => fieldAt(item, name) === key));
}
