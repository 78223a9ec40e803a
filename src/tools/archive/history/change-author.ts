/** Names the program that has made a change, from the object's `managedFields`. No name is better than a wrong one. */
import { isDeepStrictEqual } from 'node:util';
import {
  fieldAt,
  isJsonObject,
  type JsonObject,
  type KubernetesObject,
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

function listEntries(object: KubernetesObject | undefined): JsonObject[] {
  const entries = object?.metadata['managedFields'];
  return Array.isArray(entries) ? entries.filter(isJsonObject) : [];
}

const identify = (entry: JsonObject): string =>
  JSON.stringify(['manager', 'operation', 'subresource', 'apiVersion'].map((field) => entry[field] ?? ''));

/** `had` and `has`: the fields that an entry owns. The other two are the values at that place of the object. */
function gainsChanged(had: unknown, has: unknown, before: unknown, after: unknown): boolean {
  if (!isJsonObject(has) || isDeepStrictEqual(before, after)) return false;
  const steps = Object.keys(has).filter((step) => step !== '.');
  if (steps.length === 0) return had === undefined;
  return steps.some((step) => gainsChanged(fieldAt(had, step), has[step], follow(before, step), follow(after, step)));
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
